#!/usr/bin/env bats
# undelete finds a deletion on mock hosts that have the backups of a real etcd.
# shellcheck disable=SC2154  # set by run, lib.sh and hosts.bash

load ../scripts/mock/hosts
load lib.sh

# Back up a Secret that is encrypted with keys.yml, and its deletion.
back_up() (
	local key

	etcd_setup
	trap etcd_teardown EXIT
	etcd_start s "$(etcd_versions | tail -n 1)" "$etcd_dir/s" --unsafe-no-fsync
	etcd_ctl_at s put /registry/namespaces/shop \
		'{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}'
	"$bin/lifeboat" snapshot save first -d "$1" --endpoints "$(etcd_url s)"
	key=$(printf '30%.0s' {1..32})
	{
		printf 'k8s:enc:aescbc:v1:k:%016d' 0
		printf '{"apiVersion":"v1","kind":"Secret","data":{"p":"YQ=="}}' |
			openssl enc -aes-256-cbc -K "$key" -iv "${key:32}"
	} | "$(etcd_bin "$(etcd_versions | tail -n 1)")/etcdctl" \
		--endpoints "$(etcd_url s)" put /registry/secrets/shop/login
	"$bin/lifeboat" snapshot save monday -d "$1" --endpoints "$(etcd_url s)"
	etcd_ctl_at s del --prefix /registry/
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url s)" "$1" 3 4
)

@test "next to a cluster.yml, undelete finds the deletion and the keys" {
	rm "$MOCK_DIR"/snapshots/*
	back_up "$MOCK_DIR/snapshots"
	jq --arg c "resources: [{providers: [{aescbc: {keys: [{name: k,
		secret: $(printf '%032d' 0 | base64)}]}}]}]" \
		'.encryption = $c' cluster.lifeboat >state
	cat state >cluster.lifeboat
	echo 'dir: gone' >c.yml
	LIFEBOAT_CONFIG=c.yml run --separate-stderr "$bin/lifeboat" undelete -n shop
	echo "$stderr"
	[[ $status -eq 0 && $output == *"kind: Namespace"*YQ==* ]]
	[[ $stderr == *"using the state just before, at revision 3"* ]]

	# A snapshot on the hosts is not mistaken for a resource type.
	LIFEBOAT_CONFIG=c.yml run -0 "$bin/lifeboat" undelete monday -n shop
	[[ $output == *YQ==* && $output != *"resource type"* ]]
}
