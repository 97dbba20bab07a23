#!/usr/bin/env bats
# The life of a cluster, managed only through `lifeboat` and its `rke` link. The
# other lab tests call the backends by their own names. After `make dist`, this
# file uses the static executable, without the separate agents next to it.
# shellcheck disable=SC2154,SC1091

setup_file() {
	local program

	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	mkdir bin
	program=$root/build/dist/$(dpkg --print-architecture)/lifeboat
	if [ "$program" -nt "$root/build/lifeboat" ]; then
		cp "$program" bin
	else
		ln -s "$root/build/lifeboat" bin
	fi
	ln -s lifeboat bin/rke
	[ -L bin/lifeboat ] || echo "# using the static executable" >&3
	"$lab" up --for $$ --masters 3 --workers 0 >&2
	recipe 3 0 | sed '/: m[23]}/s/controlplane, //; /: m1}/s/etcd/&, worker/' >cluster.yml
	echo '  kube-api: {secrets_encryption_config: {enabled: true}}' >>cluster.yml
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	long "one more cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

lifeboat() { "$lab" run "$PWD/bin/lifeboat" "$@"; }
rke() { "$lab" run "$PWD/bin/rke" "$@"; }

# shellcheck disable=SC2034  # for eventually()
eventually_tries=60

price() { kubectl -n shop get configmap prices -o 'jsonpath={.data.tea}'; }

@test "rke up creates a cluster" {
	lifeboat cluster check --hosts
	rke up --config cluster.yml
	run -0 eventually lifeboat cluster status
	[[ $output == *"no problems found"* ]]
	kubectl wait --for condition=Ready node/m1
	lifeboat cert list --json | jq -e '.certificates | length > 5'
}

@test "objects are read and recovered from the backups on the hosts" {
	kubectl create namespace shop
	kubectl -n shop create configmap prices --from-literal=tea=3
	rke etcd snapshot-save --name shop
	run -0 lifeboat snapshot list --cluster cluster.yml
	[[ $output == *shop.tar.zst*verified* ]]
	kubectl delete namespace shop
	run -0 lifeboat ls shop -n shop --cluster cluster.yml
	[[ $output == *prices* ]]
	run -0 lifeboat get shop configmap/prices -n shop --cluster cluster.yml
	[[ $output == *'tea: "3"'* ]]
	run -0 lifeboat log latest namespaces --cluster cluster.yml
	[[ $output == *"namespaces/shop"*"is being deleted"* ]]
	lifeboat undelete shop -n shop --cluster cluster.yml >shop.yml
	kubectl apply --server-side -f shop.yml
	[ "$(price)" = 3 ]
}

in_daemon() { "$lab" ssh root@m1 docker exec etcd-rolling-snapshots /usr/bin/lifeboat "$@"; }
is_deleted() { in_daemon log ns/bank | grep ' delete '; }

@test "undelete needs only the namespace, in the daemon's container and next to cluster.yml" {
	kubectl create namespace bank
	kubectl -n bank create secret generic pin --from-literal=pin=a
	kubectl delete namespace bank
	eventually is_deleted
	in_daemon undelete -n bank | grep 'pin: "\?YQ=='
	in_daemon log secret/pin -n bank --patch | grep -F '+ data.pin: (hidden)'

	# The lab's own machine may have a snapshot directory.
	echo 'dir: absent' >absent.yml
	run -0 "$lab" run env -u KUBECONFIG LIFEBOAT_CONFIG=absent.yml bin/lifeboat \
		undelete -n bank --apply --yes
	[[ $output == *kube_config_cluster.yml*"just before"*"created secrets/pin"* ]]
	[ "$(kubectl -n bank get secret pin -o 'jsonpath={.data.pin}')" = YQ== ]
}

@test "rke etcd snapshot-restore returns to the snapshot" {
	kubectl -n shop patch configmap prices -p '{"data": {"tea": "4"}}'
	rke etcd snapshot-restore --name shop
	[ "$(price)" = 3 ]
}

@test "rke cert rotate replaces a certificate" {
	serial() { jq -r '.certificates["kube-scheduler"].cert' cluster.lifeboat |
		openssl x509 -noout -serial; }
	before=$(serial)
	rke cert rotate --service kube-scheduler
	[ "$(serial)" != "$before" ]
}

@test "the runbook recovers from quorum loss" {
	kubectl -n shop patch configmap prices -p '{"data": {"tea": "5"}}'
	"$lab" kill m2
	"$lab" kill m3
	source "$root/tests/etcd/pages.sh"
	run -1 eval "$(step 1 docs/runbook.md '1. Check the members')"
	[[ $output == *quorum* ]]
	sed -i '/hostname_override: m[23]/d' cluster.yml
	eval "$(step 2 docs/runbook.md 'Quorum is lost')"
	[ "$(price)" = 5 ]
}

@test "rke remove stops the cluster and keeps the snapshots" {
	rke remove --force
	run -0 "$lab" ssh root@m1 docker ps -q
	[ -z "$output" ]
	"$lab" ssh root@m1 test -f /opt/rke/etcd-snapshots/shop.tar.zst
}
