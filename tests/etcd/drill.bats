#!/usr/bin/env bats
# lifeboat-snapshotd drill: starting real etcd servers from snapshots.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

# Check that only snapshots, change logs, locks and records remain.
nothing_left() {
	[ -z "$(find "$folder" -mindepth 1 ! -name '*.tar.zst' ! -name '.*.lock' \
		! -name .drill.json ! -name '.*.remark' ! -name '*.changes' \
		! -name .timeline)" ]
	# Other test files may be running drills at the same time.
	for pid in $(pgrep -f -- "$etcd --name=drill"); do
		[[ $(readlink "/proc/$pid/cwd") != "$folder"* ]]
	done
}

@test "each version of etcd starts from a snapshot" {
	save
	for v in $(etcd_versions); do
		run -0 --separate-stderr "$snapshotd" drill --dir "$folder" --json \
			--etcd "$(etcd_bin "$v")/etcd"
		[ "$(jq -r '"\(.version) \(.keys)"' <<<"$output")" = "$v 300" ]
		nothing_left
	done
}

@test "a snapshot dated in the future does not count as the newest" {
	snap_faketime +2000d save --name in-the-future
	[ "$status" -eq 0 ]
	save --name now
	run -0 --separate-stderr "$snapshotd" drill --dir "$folder" --json \
		--etcd "$etcd"
	[ "$(jq -r .file <<<"$output")" = now.tar.zst ]
}

@test "a snapshot taken after a restore can be drilled" {
	save --name before
	start_on new "$folder/before.tar.zst" --bump-revision 1000000 \
		--mark-compacted
	snap_to new
	save --name after --new-cluster
	etcd_kill new
	run -0 --separate-stderr "$snapshotd" drill --dir "$folder" after --json \
		--etcd "$etcd"
	[ "$(jq .keys <<<"$output")" -eq 300 ]
}

@test "a drill that cannot run reports why and leaves nothing behind" {
	run -6 "$snapshotd" drill --dir "$folder" --etcd "$etcd"
	[[ $output == *"no verified snapshot in "* ]]
	save --name good
	run -6 "$snapshotd" drill --dir "$folder" none --etcd "$etcd"
	run -6 "$snapshotd" drill --dir "$folder" --etcd /none/etcd
	[[ $output == *"set the path of etcd"* ]]
	install <(echo '#!/none/loader') "$BATS_TEST_TMPDIR/etcd-without-loader"
	run -6 "$snapshotd" drill --dir "$folder" --etcd "$BATS_TEST_TMPDIR/etcd-without-loader"
	[[ $output == *"dynamic loader or interpreter is missing"* ]]
	ln -s "$etcd" "$BATS_TEST_TMPDIR/own-etcd"
	env -C "$BATS_TEST_TMPDIR" "$snapshotd" drill --etcd ./own-etcd \
		--dir "$(realpath --relative-to "$BATS_TEST_TMPDIR" "$folder")"
	run -1 "$snapshotd" drill --dir "$folder" --etcd /bin/false
	cp "$folder/good.tar.zst" "$folder/bad.tar.zst"
	printf x | dd of="$folder/bad.tar.zst" bs=1 seek=3000 conv=notrunc status=none
	run -3 "$snapshotd" drill --dir "$folder" bad --etcd "$etcd"
	[[ $output == *"cannot build a data directory"* ]]
	nothing_left
}

# Run a drill with an etcd that runs the shell CODE once, and then works.
etcd_failing_once() { # CODE
	cat >"$BATS_TEST_TMPDIR/etcd" <<-END
	#!/bin/sh
	if mkdir "$BATS_TEST_TMPDIR/failed" 2>/dev/null; then $1; fi
	exec "$etcd" "\$@"
	END
	chmod +x "$BATS_TEST_TMPDIR/etcd"
	rm -rf "$BATS_TEST_TMPDIR/failed"
	run "$snapshotd" drill --dir "$folder" --etcd "$BATS_TEST_TMPDIR/etcd"
}

@test "no failure of etcd marks an intact snapshot as damaged" {
	save --name one
	save --name two
	# shellcheck disable=SC2016  # for the script
	for failure in 'kill -KILL $$' 'kill -TERM $$' \
		'echo "write wal: no space left on device"; exit 1'; do
		etcd_failing_once "$failure"
		[ "$status" -eq 1 ]
		[[ $output == *"the drill is inconclusive"* ]]
		run -0 "$snapshotd" list --dir "$folder"
		[[ $output != *damaged* ]]
	done
	etcd_failing_once 'echo "panic: invalid page type"; exit 2'
	[ "$status" -eq 3 ]
	run -0 "$snapshotd" list --dir "$folder"
	[[ $output != *damaged* ]]
	nothing_left
}

@test "an unusable key file marks nothing, and damage is still recorded" {
	cd "$D"
	umask 077
	age-keygen -o key
	age-keygen -y key >public
	head -c -9 key >truncated
	touch empty
	save --name a --recipients "$(<public)"
	for key in public truncated empty; do
		run -2 "$snapshotd" drill --dir "$folder" --etcd "$etcd" --identity $key
		run -2 "${snapshotd%-*}-restore" verify "$folder"/a.* --identity $key
	done
	"$snapshotd" drill --dir "$folder" --etcd "$etcd" --identity key
	truncate -s -1 "$folder"/a.*
	run -3 "$snapshotd" drill --dir "$folder" --etcd "$etcd" --identity key
	run -6 "$snapshotd" drill --dir "$folder" --etcd "$etcd" --identity key
	[[ $output == *"marked as damaged"* ]]
}

@test "latest names the newer snapshot that it skips" {
	cd "$D"
	save --name old
	etcd_ctl_at one put extra 1
	etcd_ctl_at one del extra
	save --name new
	printf xx | dd of="$folder/new.tar.zst" bs=1 seek=3000 conv=notrunc status=none
	run -3 "$snapshotd" verify --dir "$folder"
	for command in 'snapshot info latest' 'restore data-dir latest --data-dir data'; do
		# shellcheck disable=SC2086  # several words
		run -3 "${snapshotd%-*}" $command --dir "$folder"
		[[ $output == *"'new.tar.zst' is damaged"*"use --revision "* ]]
		# shellcheck disable=SC2086
		run -0 "${snapshotd%-*}" $command --dir "$folder" --revision "${output##* }"
	done
	for command in 'snapshot extract latest parts' 'snapshot verify latest -q' \
		"snapshot drill --etcd $etcd"; do
		# shellcheck disable=SC2086  # several words
		run -0 "${snapshotd%-*}" $command --dir "$folder"
		[[ $output == *"skips the newer snapshot 'new.tar.zst', which is damaged"* ]]
	done
	run -0 "${snapshotd%-*}" snapshot info old --dir "$folder"
	[[ $output != *skips* ]]
}

@test "the daemon drills the newest snapshot on a schedule" {
	snap_run daemon --drill-every 1s --etcd "$etcd" --listen 127.0.0.1:0
	until_true logged ' drill name=.*keys=300'
	until_true logged 'listen=127'
	curl -s "$(metrics_url)/metrics" | grep 'lifeboat_drill_ok 1'
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
	nothing_left

	# The result survives a restart.
	snap_run daemon --drill-every 1d --etcd "$etcd" --listen 127.0.0.1:0
	until_true logged 'listen=127'
	curl -s "$(metrics_url)/metrics" | grep 'lifeboat_drill_ok 1'
	run ! logged ' drill name='
	kill -TERM "$daemon"
	snap_wait
}

@test "a failed drill fails the health check" {
	save
	snap_run daemon --drill-every 1d --etcd /bin/false --listen 127.0.0.1:0
	until_true logged 'drill-failed.*etcd exited'
	run -0 curl -s "$(metrics_url)/healthz"
	[[ $output == "failing: the restore drill failed"* ]]
	kill -TERM "$daemon"
	snap_wait
}
