#!/usr/bin/env bats
# `doctor` and `rescue` on data directories of etcd 3.6 and 3.7, which Debian does
# not package.  tests/data/etcd-data-dirs/README.md records what those releases
# do with the damage that is staged here.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	PATH=$etcd_root/${BUILD:-build}:$PATH
	export TMPDIR=$BATS_TEST_TMPDIR
	cd "$BATS_TEST_TMPDIR" || return 1
}

unpack() { # VERSION
	echo "etcd $1"
	rm -rf m1 m2 m3 rescued.*
	tar -xf "$etcd_root/tests/data/etcd-data-dirs/etcd-$1.tar.zst" --strip-components=1
}

# Expect these distinct codes of findings, and these steps.
doctor() { # EXIT CODES ACTIONS DIR...
	run "-$1" lifeboat doctor --json "${@:4}"
	echo "$output"
	[ "$(jq -r '[.findings[].code] | unique | join(" ")' <<<"$output")" = "$2" ]
	[ "$(jq -r '[.next[].action] | join(" ")' <<<"$output")" = "$3" ]
}

# Run a rescue, and compare its result with what the running members reported.
rescues_everything() { # COMMAND
	rm -f rescued.*
	eval "$1 --json" >report.json
	jq -e --slurpfile live expected.json '$live[0] as $l | .lostData == false and
		[.hashKv, .revision, .keys] == [$l.hash_kv, $l.revision, $l.keys]' report.json
}

follow_rescue() { rescues_everything "$(jq -r '.next[-1].command' <<<"$output")"; }

@test "intact directories have no findings, and show their version" {
	for version in 3.6.14 3.7.1; do
		unpack $version
		doctor 0 "" start-etcd m1 m2 m3
		[ "$(jq -r '[.directories[].etcdVersion] | unique[]' <<<"$output")" = "${version%.*}" ]
		run -0 lifeboat doctor m1
		[[ $output == *"no damage was found"*"m1: Raft index 28"[78]", written by etcd ${version%.*}"* ]]
	done
}

@test "data that a restore has replaced is not started" {
	unpack 3.7.1
	mkdir -p lifeboat-restore/1
	mv m1 lifeboat-restore/1/old
	doctor 0 directory-copy "check-members rescue" lifeboat-restore/1/old
}

@test "a rescue replays the WAL, from all members, one member or one WAL" {
	for version in 3.6.14 3.7.1; do
		unpack $version
		rescues_everything "lifeboat rescue m1 m2 m3 --output rescued.db"
		jq -e '.replayedEntries == 25 and .verdict == "confirmed"' report.json
		rescues_everything "lifeboat rescue m3 --output rescued.db"
		rescues_everything "lifeboat rescue m1/member/wal --output rescued.db"
	done
}

@test "a damaged minority is replaced, and a damaged majority is rescued" {
	for version in 3.6.14 3.7.1; do
		unpack $version
		dd if=/dev/zero of=m2/member/snap/db bs=4096 count=2 conv=notrunc
		doctor 3 database-invalid "start-etcd replace-member" m1 m2 m3
		rm -r m3/member/wal
		doctor 3 "database-invalid wal-behind" rescue m1 m2 m3
		follow_rescue
	done
}

@test "without member/snap, etcd 3.6 rebuilds its database, but 3.7 does not start" {
	unpack 3.6.14
	rm -r m?/member/snap
	doctor 0 "database-rebuilt raft-snapshot-unneeded" start-etcd m1 m2 m3

	unpack 3.7.1
	rm -r m1/member/snap m2/member/snap
	truncate -s 0 m3/member/snap/*
	run -3 lifeboat doctor --json m1 m2 m3
	jq -e '[.findings[].code] == [range(3) | "database-behind"] and
		all(.next[]; .action != "start-etcd")' <<<"$output"
	follow_rescue
}

@test "after the WAL was purged, etcd 3.7 needs no .snap file, but 3.6 does" {
	purge() {
		rm m1/member/snap/*.snap
		# The name of its first segment shows where a WAL starts.
		mv m1/member/wal/*.wal m1/member/wal/0000000000000001-0000000000000064.wal
	}
	unpack 3.7.1
	purge
	doctor 0 "" start-etcd m1
	unpack 3.6.14
	purge
	doctor 3 raft-snapshot-lost "check-members rescue" m1
}
