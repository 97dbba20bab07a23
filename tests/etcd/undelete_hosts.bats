#!/usr/bin/env bats
# undelete and log read mock hosts that have the backups of a real etcd.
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
	mkdir early
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url s)" early 3 3 b
	etcd_ctl_at s del --prefix /registry/
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url s)" "$1" 3 4
)

prepare() {
	rm "$MOCK_DIR"/snapshots/*
	back_up "$MOCK_DIR/snapshots"
	jq --arg c "resources: [{providers: [{aescbc: {keys: [{name: k,
		secret: $(printf '%032d' 0 | base64)}]}}]}]" \
		'.encryption = $c' cluster.lifeboat >state
	cat state >cluster.lifeboat
	echo 'dir: gone' >c.yml
	export LIFEBOAT_CONFIG=c.yml
}

@test "next to a cluster.yml, undelete finds the deletion, the keys and the kubeconfig" {
	prepare
	run --separate-stderr "$bin/lifeboat" undelete -n shop
	echo "$stderr"
	[[ $status -eq 0 && $output == *"kind: Namespace"*YQ==* ]]
	[[ $stderr == *"using the state just before, at revision 3"* ]]

	# A snapshot on the hosts is not mistaken for a resource type.
	run -0 "$bin/lifeboat" undelete monday -n shop
	[[ $output == *YQ==* && $output != *"resource type"* ]]

	# The daemon's container has the backups and a copy of the state.
	mkdir -p host/etc/kubernetes/lifeboat
	cp cluster.lifeboat host/etc/kubernetes/lifeboat
	LIFEBOAT_HOST_ROOT=$PWD/host run -0 "$bin/lifeboat" undelete -n shop \
		--dir "$MOCK_DIR/snapshots"
	[[ $output == *"keys in $PWD/host/etc/"*YQ==* ]]

	# The error names the file that was chosen.
	unset KUBECONFIG
	echo '{}' >kube_config_cluster.yml
	HOME=$PWD run -2 "$bin/lifeboat" undelete -n shop --apply
	[[ $output == *"'kube_config_cluster.yml' is not a kubeconfig"* ]]
	HOME=$PWD run -2 "$bin/lifeboat" undelete -n shop --apply --context other
	[[ $output == *".kube/config' does not exist"* ]]
	KUBECONFIG=mine run -2 "$bin/lifeboat" undelete -n shop --apply
	[[ $output == *"'mine' does not exist"* ]]
}

@test "log follows the hosts, and takes previous versions from their snapshots" {
	long
	prepare
	run -0 "$bin/lifeboat" log -n shop --patch --show-secrets --from-revision 4
	[[ $output == *"delete"*"- data.p: "* && $output != *"not available"* ]]

	mkdir later
	mv "$MOCK_DIR"/snapshots/*.changes later
	mv early/* "$MOCK_DIR/snapshots"
	"$bin/lifeboat" log --follow >"$BATS_TEST_TMPDIR/follow.out" 2>&1 3>&- &
	started+=("$!")
	await printed follow 'create .*secrets/login'
	run ! printed follow delete
	mv later/* "$MOCK_DIR/snapshots"
	await printed follow 'delete .*secrets/login'
	[ "$(grep -c create "$BATS_TEST_TMPDIR/follow.out")" -eq 1 ]
}
