#!/usr/bin/env bats
# Which snapshots are trusted and which are kept: damage that is found later,
# named snapshots, and snapshots from before a restore.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

metric() { # URL LINE
	curl -s "$1/metrics" | grep -Fqx "$2"
}

# Flip one bit of a snapshot. A second call restores it.
flip() { # NAME
	python3 - "$folder/$1.tar.zst" <<-'END'
	import sys
	with open(sys.argv[1], "r+b") as f:
	    f.seek(1000)
	    b = f.read(1)[0]
	    f.seek(1000)
	    f.write(bytes([b ^ 4]))
	END
}

# Print the verdict and note that `list` reports for a snapshot.
listed() { # NAME [OPTION...]
	"$snapshotd" list --dir "$folder" --json "${@:2}" |
		jq -r --arg n "$1.tar.zst" \
			'.[] | select(.file == $n) | "\(.verdict) \(.note)"'
}

@test "damage found by verify is recorded until the file is intact again" {
	save --name a
	flip a
	[ "$(listed a)" = "verified " ]
	run -3 "$snapshotd" verify --dir "$folder" a
	[[ $(listed a) == "damaged "*" (verify, 20"* ]]
	run -0 "$snapshotd" list --dir "$folder"
	[[ $output == *"a.tar.zst  damaged "*"(verify, 20"* ]]
	# The record applies to the content, not the name, and survives a copy.
	cp -r "$folder" "$BATS_TEST_TMPDIR/copy"
	[[ $(folder=$BATS_TEST_TMPDIR/copy; listed a) == damaged* ]]
	rm "$BATS_TEST_TMPDIR"/copy/a.tar.zst
	(folder=$BATS_TEST_TMPDIR/copy; save --name a)
	[ "$(folder=$BATS_TEST_TMPDIR/copy; listed a)" = "verified " ]
	# Simulate a read error that was only temporary.
	flip a
	[[ $(listed a) == damaged* ]]
	run -0 "$snapshotd" verify --dir "$folder" a
	[ "$(listed a)" = "verified " ]
	[ "$(find "$folder" -name '*.remark' | wc -l)" -eq 0 ]
}

@test "the verification record of a deleted file is removed" {
	save --name a
	flip a
	run -3 "$snapshotd" verify --dir "$folder" a
	touch -d '2 days ago' "$folder/.a.tar.zst.remark"
	cp -p "$folder/.a.tar.zst.remark" "$folder/.gone.tar.zst.remark"
	cp "$folder/.a.tar.zst.remark" "$folder/.to-come.tar.zst.remark"
	save --name b
	[ "$(find "$folder" -name '*.remark' -printf '%f\n' | sort)" = \
		$'.a.tar.zst.remark\n.to-come.tar.zst.remark' ]
}

@test "a save keeps the temporary files that another process may be writing" {
	cd "$folder"
	touch .lifeboat-1.part ..a.tar.zst.rows.part .lifeboat-1.db.part
	touch -d '2 days ago' ..drill.json.part
	save --name b
	[ "$(find . -name '*.part')" = ./.lifeboat-1.db.part ]
}

@test "damage is reported even if it cannot be recorded" {
	save --name a
	flip a
	mkdir "$folder/.a.tar.zst.remark"
	run -3 --separate-stderr "$snapshotd" verify --dir "$folder" a
	[[ $output == *damaged* ]]
	[[ $stderr == *"warning: cannot write the verification record: "* ]]
}

@test "a failed drill continues with the next intact snapshot" {
	save --name good
	save --name worse
	save --name worst
	flip worse
	flip worst
	run -3 --separate-stderr "$snapshotd" drill --dir "$folder" \
		--etcd "$etcd"
	[[ ${lines[0]} == "etcd does not start from worst.tar.zst: cannot build a data directory: "* ]]
	[[ ${lines[1]} == "etcd does not start from worse.tar.zst: cannot build a data directory: "* ]]
	[[ ${lines[2]} == "etcd "*" starts from good.tar.zst: 300 keys "* ]]
	[ "$stderr" = "lifeboat-snapshotd: etcd does not start from the newest snapshot; the newest usable one is 'good.tar.zst'" ]
	[[ $(listed worst) == "damaged cannot build a data directory: "*" (drill, 20"* ]]
	[[ $(listed worse) == "damaged "* ]]
	# The intact snapshot now counts as the newest.
	run -0 --separate-stderr "$snapshotd" drill --dir "$folder" --json \
		--etcd "$etcd"
	[ "$(jq -r '"\(.file) \(.failed | length)"' <<<"$output")" = \
		"good.tar.zst 0" ]
	flip worst
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd" worst
	[ "$(listed worst)" = "verified " ]
}

@test "an etcd that never starts does not mark any snapshot as damaged" {
	save --name a
	save --name b
	run -1 "$snapshotd" drill --dir "$folder" --etcd /bin/false
	[ "$(listed a)$(listed b)" = "verified verified " ]
}

@test "the daemon's drill finds the intact snapshot, and health reports the damage" {
	save --name good
	etcd_put_noise one later 1000
	save --name bad
	flip bad
	snap_run daemon --drill-every 1d --etcd "$etcd" --listen 127.0.0.1:0
	until_true logged ' drill name=good.tar.zst'
	logged 'drill-failed name=bad.tar.zst cause=damaged error="cannot build a data directory'
	url=$(metrics_url)
	run -0 curl -s "$url/healthz"
	[[ $output == "failing: the restore drill failed: cannot build a data directory: "* ]]
	until_true metric "$url" 'lifeboat_archives{verdict="damaged"} 1'
	metric "$url" "lifeboat_snapshot_last_verified_revision $(manifest \
		"$folder/good.tar.zst" .database.revision)"
	[[ $(listed bad) == "damaged "* ]]
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}


# Print prune's plan, "keep NAME REASON" or "remove ...", without the summary.
plan() { # [OPTION...]
	"$snapshotd" prune --dir "$folder" --dry-run --keep 1 --keep-at-least 1 \
		--retention 0 "$@" | sed '$d' | tr -s ' '
}

@test "named snapshots are kept, unless delete_named is set" {
	for name in before-upgrade "daily-$(date +%F)" "" ""; do
		save ${name:+--name "$name"}
		sleep 1.1
	done
	auto=$(basename "$(saved)")
	run -0 plan
	[[ $output == *"keep before-upgrade.tar.zst named"* ]]
	[[ $output == *"keep daily-"*".tar.zst named"* ]]
	[[ $output == *"keep $auto newest 1 verified" ]]
	[ "$(grep -c ^remove <<<"$output")" -eq 1 ]
	run -0 "$snapshotd" list --dir "$folder"
	[[ $output == *"before-upgrade.tar.zst "*" KiB  named"* ]]
	[ "$(grep -c named <<<"$output")" -eq 2 ]

	# It can be set in the configuration file or on the command line.
	echo 'retention: {delete_named: true}' >"$BATS_TEST_TMPDIR/c.yml"
	run -0 plan --config "$BATS_TEST_TMPDIR/c.yml"
	[ "$(grep -c ^remove <<<"$output")" -eq 3 ]
	"$snapshotd" pin --dir "$folder" before-upgrade
	run -0 plan --delete-named
	[[ $output == *"keep before-upgrade.tar.zst pinned"* ]]
	[ "$(grep -c ^remove <<<"$output")" -eq 2 ]
}

@test "after a restore, the daemon continues with the new cluster" {
	etcd_start old "$(etcd_versions | tail -n 1)" "$BATS_TEST_TMPDIR/old" \
		--unsafe-no-fsync
	snap_to old
	"$probe" "${to[@]}" fill 10 10
	snap_run daemon --creation 1d --keep 1 --keep-at-least 1 --retention 0 \
		--listen 127.0.0.1:0
	until_true logged 'snapshot name=.*verdict=verified'
	url=$(metrics_url)
	first=$(find "$folder" -name '*.tar.zst')

	# Restore the snapshot at the same addresses.
	etcd_stop old
	rm -r "$(etcd_home old)/data"
	"$restore" data-dir "$first" --data-dir "$(etcd_home old)/data"
	etcd_relaunch old
	etcd_wait old
	sleep 1.1
	kill -USR1 "$daemon"
	until_true logged 'warning text="the cluster ID is .*, but earlier snapshots are from cluster .*; this is expected after a restore'
	until_true metric "$url" 'lifeboat_archives_of_other_clusters 1'
	run -0 curl -s "$url/healthz"
	[[ $output == ok:* ]]
	[ -e "$first" ]

	# Retention applies only to the new cluster, and the warning is not
	# repeated.
	sleep 1.1
	kill -USR1 "$daemon"
	until_true logged 'pruned '
	[ -e "$first" ]
	[ "$(grep -c 'the cluster ID is' "$log")" -eq 1 ]
	run -0 "$snapshotd" list --dir "$folder"
	[ "$(grep -c 'from another cluster' <<<"$output")" -eq 1 ]
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd" --json
	[ "$folder/$(jq -r .file <<<"$output")" != "$first" ]
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd" "$(basename "$first")"
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}

take_snapshot() { # request a snapshot in a new second, and wait for it
	local n

	n=$(grep -c 'snapshot name=.*verdict=verified' "$log" || true)
	sleep 1.1
	kill -USR1 "$daemon"
	until_true more_than "$n"
}

more_than() {
	[ "$(grep -c 'snapshot name=.*verdict=verified' "$log")" -gt "$1" ]
}

marked() { # count the snapshots from before a restore
	"$snapshotd" list --dir "$folder" | grep -c 'from before a restore'
}

@test "the daemon also continues after a restore that keeps the cluster ID" {
	long "timelines.bats also keeps the cluster ID"
	etcd_start old "$(etcd_versions | tail -n 1)" "$BATS_TEST_TMPDIR/old" \
		--unsafe-no-fsync -- --initial-cluster-token etcd-cluster
	snap_to old
	"$probe" "${to[@]}" fill 10 10
	# After a single write, a restored etcd looks like a new one.
	for i in {1..5}; do "$probe" "${to[@]}" put early "$i"; done
	etcd_ctl_at old snapshot save "$BATS_TEST_TMPDIR/base.db"
	mkdir "$BATS_TEST_TMPDIR/nas"
	echo "places: [{name: nas, at: $BATS_TEST_TMPDIR/nas," \
		"retention: {count: 9}}]" >"$BATS_TEST_TMPDIR/c.yml"
	# A change log would trigger an additional snapshot.
	snap_run daemon --creation 1d --keep 2 --keep-at-least 1 --retention 0 \
		--listen 127.0.0.1:0 --config "$BATS_TEST_TMPDIR/c.yml" --changes 0
	until_true more_than 0
	url=$(metrics_url)
	for i in 1 2 3; do
		etcd_ctl_at old put k "$i"
		take_snapshot
	done
	until_true metric "$url" 'lifeboat_archives{verdict="verified"} 2'
	until_true nas_has 4
	before=$(sums "$folder" | grep 'zst$')

	restore_with_same_id old "$BATS_TEST_TMPDIR/base.db"
	take_snapshot
	until_true logged 'warning text="etcd was restored or lost data: it is back at revision 7, and the newest snapshot is at 10'
	until_true metric "$url" 'lifeboat_archives_of_other_clusters 2'
	run -0 curl -s "$url/healthz"
	[[ $output == ok:* ]]

	# Retention applies only to new snapshots, and the warning is not
	# repeated.
	take_snapshot
	take_snapshot
	until_true logged_pruned 3
	(cd "$folder" && sha256sum -c <<<"$before")
	[ "$(grep -c 'was restored' "$log")" -eq 1 ]
	[ "$(marked)" -eq 2 ]
	[ "$(find "$folder" -name '*.zst' | wc -l)" -eq 4 ]
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd" --json
	[ "$(jq -r .revision <<<"$output")" -eq 7 ]
	# Copies are marked too, even those of snapshots that were pruned
	# locally.
	until_true nas_has 7
	until_true nas_marked 4
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}

nas_has() { [ "$(find "$BATS_TEST_TMPDIR/nas" -name '*.zst' | wc -l)" -eq "$1" ]; }
nas_marked() {
	[ "$(folder=$BATS_TEST_TMPDIR/nas; marked)" -eq "$1" ]
}
logged_pruned() { [ "$(grep -c 'pruned name' "$log")" -ge "$1" ]; }

leads() { [ "$(etcd_ctl_at "$1" endpoint status | cut -d , -f 5)" = " true" ]; }

@test "a lagging member is not mistaken for a restore" {
	long "another cluster"
	etcd_cluster_start "$(etcd_versions | tail -n 1)" \
		"$BATS_TEST_TMPDIR/three" 3 --unsafe-no-fsync -- \
		--election-timeout 30000
	members=(m1 m2 m3)
	for n in 0 1 2; do
		! leads "${members[n]}" || break
	done
	# Put the leader first, and the member that will lag last.
	members=("${members[n]}" "${members[(n + 1) % 3]}" "${members[(n + 2) % 3]}")
	etcd_pause "${members[2]}"
	# Write more than the connection to it can buffer.
	for i in {1..30}; do
		etcd_put_noise "${members[0]}" "k$i" 1000000
	done
	snap_to "${members[@]:0:2}"
	save --slow-timeout 1s
	[ "$status" -eq 0 ]
	# The member is now isolated, but has not noticed yet.
	etcd_pause "${members[0]}"
	etcd_pause "${members[1]}"
	etcd_resume "${members[2]}"
	snap_to "${members[2]}"
	save
	[ "$status" -eq 1 ]
	[[ $stderr == *"below revision 31 of the newest snapshot, and no quorum is available to confirm it: "* ]]
	snap_run daemon --creation 1d --listen off
	until_true logged ' next '
	kill -USR1 "$daemon"
	until_true logged 'snapshot-failed cause=remote.* no quorum is available'
	etcd_resume "${members[0]}"
	etcd_resume "${members[1]}"
	kill -USR1 "$daemon"
	until_true logged 'snapshot name='
	run ! logged 'was restored'
	run ! marked
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}

@test "health fails at once when snapshots are refused, and gives the reason" {
	snap_run daemon --creation 1d --listen 127.0.0.1:0 --reserve 1000TiB
	until_true logged snapshot-failed
	run -0 curl -s "$(metrics_url)/healthz"
	[[ $output == "failing: snapshots are refused: not enough space in "* ]]
	metric "$(metrics_url)" 'lifeboat_snapshot_refused 1'
}
