#!/usr/bin/env bats
# `restore cluster latest` on mock hosts that have the files of a real etcd
# cluster, whose members were all killed.
# shellcheck disable=SC2154  # set by run, lib.sh and hosts.bash

load ../scripts/mock/hosts
load lib.sh

# Create the files once.  The snapshot has only the first ten of twenty keys.
crash_cluster() (
	dir=$BATS_FILE_TMPDIR/crashed
	[ ! -e "$dir/hash" ] || return 0
	etcd_setup
	trap etcd_teardown EXIT
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$dir" 3 -- \
		--heartbeat-interval 100 --election-timeout 1000
	mkdir "$dir/snapshots"
	for i in {1..20}; do
		etcd_put_noise m1 "key$i" 3000
		[ "$i" -ne 10 ] || "$bin/lifeboat" snapshot save ten \
			--dir "$dir/snapshots" --endpoints "$(etcd_urls m1 m2 m3)"
		[ "$i" -ne 17 ] || etcd_ctl_at m1 compact --physical 17
	done
	await has_all_keys m2
	await has_all_keys m3
	etcd_ctl_at m1 endpoint hashkv -w json | jq '.[0].HashKV.hash' >"$dir/hash"
)

has_all_keys() { [ -n "$(etcd_ctl_at "$1" get key20 --consistency s --keys-only)" ]; }

give_member() { # HOST MEMBER
	mkdir -p "$MOCK_DIR/$1/var/lib"
	cp -r "$BATS_FILE_TMPDIR/crashed/$2/data" "$MOCK_DIR/$1/var/lib/etcd"
	# The mock is slow at sending the preallocated zeros.
	truncate -s '<1M' "$MOCK_DIR/$1"/var/lib/etcd/member/wal/*
}

zero() { # HOST PATTERN FIRST-BLOCK BLOCKS
	dd if=/dev/zero of="$(compgen -G "$MOCK_DIR/$1/var/lib/etcd/member/$2")" \
		bs=4096 seek="$3" count="$4" conv=notrunc status=none
}

prepare() {
	etcd_installed >/dev/null
	crash_cluster
	add_control_plane
	rm "$MOCK_DIR"/snapshots/*
	mkdir tmp
}

dry_run() { TMPDIR=$PWD/tmp "$bin/lifeboat" restore cluster latest --dry-run "$@"; }

# The data that was sent to the hosts is what etcd served.
has_every_write() {
	tar -xOf "$MOCK_DIR/$h1/upload.tar" >staged.db
	[ "$(restore data-dir staged.db --json --data-dir staged | jq .hash_kv)" = \
		"$(cat "$BATS_FILE_TMPDIR/crashed/hash")" ]
	[ -z "$(ls -A tmp)" ]
}

@test "members with different damage give every acknowledged write" {
	prepare
	give_member "$h1" m1
	give_member "$h2" m2
	give_member "$h3" m3
	zero "$h1" snap/db 0 2
	zero "$h2" 'wal/*.wal' 12 1
	rm "$MOCK_DIR/$h3/var/lib/etcd/member/snap/db"
	run -0 dry_run
	[[ $output == *"no acknowledged write is lost"*"source: the members' "* ]]
	has_every_write
	run ! requested 'start etcd'
}

@test "a snapshot fills the gaps of the only member that is left" {
	prepare
	give_member "$h1" m1
	rm "$MOCK_DIR/$h1/var/lib/etcd/member/snap/db"
	zero "$h1" 'wal/*.wal' 3 1
	run -3 dry_run
	[[ $output == *"data loss"*"--accept-loss"* ]]
	cp "$BATS_FILE_TMPDIR"/crashed/snapshots/ten.* "$MOCK_DIR/snapshots"
	run -0 dry_run
	[[ $output == *"not a quorum"*"at revision 21; the backups end at revision 11"* ]]
	has_every_write
}

@test "a snapshot that no WAL continues does not hide lost keys" {
	long "another cluster"
	prepare
	give_member "$h1" m1
	grep -abo key5 "$MOCK_DIR/$h1/var/lib/etcd/member/snap/db" >offsets
	while IFS=: read -r offset _; do
		zero "$h1" snap/db $((offset / 4096)) 1
	done <offsets
	zero "$h1" 'wal/*.wal' 1 9
	cp "$BATS_FILE_TMPDIR"/crashed/snapshots/ten.* "$MOCK_DIR/snapshots"
	run -3 dry_run
	[[ $output == *"ten.tar.zst was not used"*"verdict: keys missing"* ]]
	give_member "$h2" m2
	run -0 dry_run
	has_every_write
}

@test "the copies do not fill the operator's disk" {
	prepare
	give_member "$h1" m1
	unshare -rm true 2>/dev/null || skip "cannot create a mount namespace"
	# shellcheck disable=SC2016  # expanded by that shell
	run -1 unshare -rm sh -c 'mount -t tmpfs -o size=200m tmpfs tmp &&
		TMPDIR=$PWD/tmp "$0" restore cluster latest --dry-run' "$bin/lifeboat"
	[[ $output == *"not enough disk space on this machine"*"set TMPDIR"* ]]
}
