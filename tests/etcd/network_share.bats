#!/usr/bin/env bats
# Snapshot and data directories on a network share with few file system
# features, and unusual databases from real servers.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	snap_need_preload
	share=$etcd_root/${BUILD:-build}/tests/etcd/share.so
}

teardown() { etcd_teardown; }

# Run a program for which every file system behaves like such a share.
on_share() { LD_PRELOAD=$share "$@"; }

@test "save, pin, prune and restore on a share" {
	local v file d=$etcd_dir/etcd option

	v=$(etcd_versions | tail -n 1)
	etcd_start m "$v" "$etcd_dir" --unsafe-no-fsync
	snap_to m
	"$probe" "${to[@]}" fill 500 700
	for _ in 1 2; do
		"$probe" "${to[@]}" fill 1 10
		sleep 1.1
		on_share "$snapshotd" save --dir "$folder" "${to[@]}"
	done
	[ "$(find "$folder" -name '*.tar.zst' | wc -l)" -eq 2 ]
	no_parts "$folder"
	"$snapshotd" verify --dir "$folder"
	on_share "$snapshotd" prune --dir "$folder" --keep 1 \
		--retention 0 --keep-at-least 1
	file=$(find "$folder" -name '*.tar.zst')
	[ -f "$file" ]
	"$snapshotd" verify "$file"

	mkdir -m 750 "$d"
	for option in "" --compact; do
		# shellcheck disable=SC2086  # may be empty
		on_share "$restore" data-dir "$file" --data-dir "$d" $option
		[ "$(ls -A "$d")" = member ]
		[ "$(stat -c %a "$d")" = 750 ]
		run ! on_share "$restore" data-dir "$file" --data-dir "$d"
		[[ $output == *"is not empty"* ]]
		rm -r "$d/member"
	done
	on_share "$restore" data-dir "$file" --data-dir "$d" \
		--wal-dir "$etcd_dir/wal"
	[ "$(find "$d" "$etcd_dir/wal" -name '*lifeboat*' | wc -l)" -eq 0 ]
}

# The database has more rows than are kept in memory.
@test "a large database can be checked on a share" {
	on_share "$etcd_root/${BUILD:-build}/tests/unit/db/mvcc/row_index_test"
}

# bbolt stores up to four of them in one page, here the last four.
@test "adjacent values of 10 MiB are not reported as damage" {
	local v file i

	long "a large database"
	v=$(etcd_versions | tail -n 1)
	etcd_start m "$v" "$etcd_dir" --unsafe-no-fsync -- \
		--max-request-bytes 10485760
	snap_to m
	for i in 1 2 3 4 5 6 7 8; do etcd_put_noise m "k$i" 10400000; done
	save
	[ "$status" -eq 0 ]
	"$snapshotd" list --dir "$folder" | grep ' verified '
	"$snapshotd" verify --dir "$folder"
	file=$(find "$folder" -name '*.tar.zst')
	"$restore" data-dir "$file" --data-dir "$etcd_dir/d" --compact
}
