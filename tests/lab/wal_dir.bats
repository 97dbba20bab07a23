#!/usr/bin/env bats
# Diagnose and restore a cluster whose etcd has a separate WAL directory.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --masters 3 --workers 0 >&2
	recipe 3 0 | sed '/: m1}/s/etcd/&, worker/
		s|snapshot: true, .*24h|snapshot: false, extra_args: {wal-dir: /wal/log},\
    extra_binds: ["/var/lib/etcd-wal:/wal"]|' >cluster.yml
	lifeboat cluster up >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	long "one more cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

lifeboat() { "$lab" run "$root/build/lifeboat" "$@"; }

@test "a cluster is restored from its separate WAL directories" {
	kubectl create configmap last-write
	for host in m1 m2 m3; do
		"$lab" ssh root@$host docker stop -t 0 etcd
		"$lab" ssh root@$host test ! -e /var/lib/etcd/member/wal
	done
	run -1 lifeboat doctor --json
	[ "$(jq -r '[.findings[].code] | unique[]' <<<"$output")" = member-down ]

	for host in m1 m2 m3; do
		"$lab" ssh root@$host dd if=/dev/zero of=/var/lib/etcd/member/snap/db \
			bs=4096 count=4
	done
	run -3 lifeboat doctor
	echo "$output"
	[[ $output == *"lifeboat restore cluster latest"* && $output != *"WAL is missing"* ]]
	run -0 lifeboat restore cluster latest
	echo "$output"
	[[ $output == *"source: the members' databases and WALs"* ]]
	kubectl get configmap last-write
	kubectl create configmap afterwards
	for host in m1 m2 m3; do
		"$lab" ssh root@$host test ! -e /var/lib/etcd/member/wal
	done
}
