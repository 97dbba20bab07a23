#!/usr/bin/env bats
# Which member a snapshot is taken from, and how it is compared with the live
# cluster. The clusters have three members and use TLS.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC2034

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
}

teardown() { etcd_teardown; }

member_id() { # NAME: in hex, as in the manifest
	printf '%x\n' "$(etcd_ctl_at "$1" endpoint status -w json |
		tr -d '\n' | grep -o '"member_id":[0-9]*' | head -n 1 |
		cut -d : -f 2)"
}

leader() {
	local m

	for m in m1 m2 m3; do
		[ "$(leader_of $m)" != "$(member_id $m)" ] || echo $m
	done
}

leader_of() { # NAME
	printf '%x\n' "$(etcd_ctl_at "$1" endpoint status -w json |
		grep -o '"leader":[0-9]*' | head -n 1 | cut -d : -f 2)"
}

start_three() { # VERSION [OPTION...]
	etcd_cluster_start "$1" "$etcd_dir/c-$1" 3 --tls --unsafe-no-fsync \
		"${@:2}"
	snap_to m1 m2 m3
	"$probe" "${to[@]}" fill 200 200
}

kill_three() { for m in m1 m2 m3; do etcd_kill $m; done; }

results() { # FILE: print one line per member, such as "m1 equal"
	manifest "$1" '.members[] | "\(.name) \(.result)"' | sort
}

# Change a byte of a value in the database FILE, which must not be open. Pages
# have no checksum, so etcd does not notice.
change_value() { # FILE TEXT
	python3 - "$1" "$2" <<-'END'
	import sys
	data = bytearray(open(sys.argv[1], "rb").read())
	at = n = 0
	while True:
	    at = data.find(sys.argv[2].encode(), at)
	    if at < 0:
	        break
	    data[at] ^= 1
	    at, n = at + 1, n + 1
	assert n > 0, "the value is not there"
	open(sys.argv[1], "wb").write(data)
	END
}

@test "the snapshot comes from a follower, and all members are compared" {
	for v in $(etcd_versions); do
		start_three "$v"
		lead=$(leader)
		[ -n "$lead" ]
		for i in 1 2 3; do
			save --json --name "n$i"
			[ "$status" -eq 0 ]
			[ "$(jq -r .verdict <<<"$output")" = verified ]
			[ "$(jq -r .etcd.memberName <<<"$output")" != "$lead" ]
			[ "$(jq '[.members[] | select(.result == "equal")] |
				length' <<<"$output")" -eq 3 ]
		done
		# The leader is used if it is the only endpoint.
		snap_to "$lead"
		save --json --name leader
		[ "$(jq -r .etcd.memberName <<<"$output")" = "$lead" ]
		[ "$(jq -r .verdict <<<"$output")" = verified ]
		kill_three
		rm -rf "$folder"; mkdir "$folder"
	done
}

@test "a member that is down is named, and the snapshot is unproven" {
	for v in $(etcd_versions); do
		start_three "$v"
		etcd_kill m2
		etcd_wait m1 m3
		save --name down
		[ "$status" -eq 0 ]
		[ "$verdict" = unproven ]
		[[ "$stderr" == *"warning: member m2 could not be compared: $(etcd_url m2): cannot connect: Connection refused"* ]]
		[ "$(results "$folder/down.tar.zst")" = "m1 equal
m2 not_compared
m3 equal" ]
		[ "$(manifest "$folder/down.tar.zst" .verdict)" = unproven ]
		[[ "$(manifest "$folder/down.tar.zst" '.members[1].reason,
			.members[0].reason, .members[2].reason')" == \
			*"Connection refused"* ]]
		run "$snapshotd" verify --dir "$folder" down
		[ "$status" -eq 0 ]
		# Without a quorum there is no leader, and no snapshot.
		etcd_kill m3
		until_true no_leader m1
		save --name lost
		[ "$status" -ne 0 ]
		[[ "$stderr" == *"$(etcd_url m1) has no leader"* ]]
		[[ "$stderr" == *"hint: if quorum is permanently lost, 'lifeboat snapshot save --without-leader'"* ]]
		[ ! -e "$folder/lost.tar.zst" ]
		no_parts "$folder"
		save --name last --without-leader
		[ "$status" -eq 0 ]
		[ "$verdict" = unproven ]
		[ "$(results "$folder/last.tar.zst")" = "m1 equal
m2 not_compared
m3 not_compared" ]
		kill_three
		empty_folder
	done
}

no_leader() { [ "$(leader_of "$1")" = 0 ]; }

@test "a member with different data is named, the snapshot is kept, and save exits 3" {
	for v in $(etcd_versions); do
		start_three "$v"
		etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
		lead=$(leader)
		# Read from a member other than the one that has diverged.
		bad=m1; [ "$lead" != m1 ] || bad=m2
		etcd_stop $bad
		change_value "$(etcd_home $bad)/data/member/snap/db" \
			THE-VALUE-THAT-CHANGES
		etcd_restart $bad
		etcd_wait m1 m2 m3
		snap_to m1 m2 m3
		good=; for m in m1 m2 m3; do
			[ $m = $bad ] || good=${good:-$m}
		done
		snap_to "$good"
		save --name differs
		[ "$status" -eq 3 ]
		[ "$verdict" = verified ]
		[[ "$stderr" == *"warning: member $bad holds different data: hash "*" differs from the snapshot's hash "*" at revision "* ]]
		[[ "$stderr" == *"lifeboat-snapshotd: members hold different data; the snapshot is usable, because a quorum confirms it"* ]]
		[ "$(results "$folder/differs.tar.zst" |
			grep different)" = "$bad different" ]
		[ "$(results "$folder/differs.tar.zst" |
			grep -c equal)" -eq 2 ]
		[ "$(manifest "$folder/differs.tar.zst" .verdict)" = verified ]
		run "$snapshotd" list --dir "$folder"
		[[ "$output" == *"differs.tar.zst"*" verified "*"different data on $bad"* ]]
		# If the diverged member is read, the other two differ from the
		# snapshot.
		snap_to $bad
		save --name bad
		[ "$status" -eq 3 ]
		[ "$(results "$folder/bad.tar.zst" | grep -c different)" -eq 2 ]
		[ "$verdict" = diverged ]
		[[ "$stderr" == *"lifeboat-snapshotd: members hold different data; the snapshot is kept and marked diverged" ]]
		run -0 --separate-stderr "$snapshotd" verify --dir "$folder" latest
		[[ "$output" == "latest: "*" verified: "* ]]
		# A follower is read before the leader, and is then outvoted.
		snap_to $bad "$(leader)"
		save --name retried
		[ "$status" -eq 3 ]
		[ "$verdict" = verified ]
		[ "$(results "$folder/retried.tar.zst" |
			grep different)" = "$bad different" ]
		no_parts "$folder"
		kill_three
		empty_folder
	done
}

diverged_members() {
	curl -s "$(metrics_url)/metrics" | grep -x "lifeboat_members_diverged $1"
}

@test "health fails while a member differs, and latest works without it" {
	start_three "$(etcd_versions | tail -n 1)"
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
	etcd_stop m3
	cp -a "$(etcd_home m3)/data" "$BATS_TEST_TMPDIR/intact"
	change_value "$(etcd_home m3)/data/member/snap/db" THE-VALUE-THAT-CHANGES
	etcd_restart m3
	etcd_wait m1 m2 m3
	snap_to m1
	snap_run daemon --creation 1d --listen 127.0.0.1:0 --changes 0
	until_true logged 'verdict=verified'
	until_true diverged_members 1
	run -0 curl -s "$(metrics_url)/healthz"
	[[ $output == "failing: etcd members have diverged: "*" on m3" ]]
	# The other two still have quorum while the member is down.
	etcd_stop m3
	etcd_wait m1 m2
	etcd_ctl_at m1 put newer value
	save --name without
	[ "$status" -eq 0 ]
	[ "$verdict" = unproven ]
	run -0 "$restore" status "$folder/latest" --json
	[ "$(jq .revision <<<"$output")" = \
		"$(manifest "$folder/without.tar.zst" .database.revision)" ]
	cp "$BATS_TEST_TMPDIR/intact/member/snap/db" \
		"$(etcd_home m3)/data/member/snap/db"
	etcd_restart m3
	etcd_wait m1 m2 m3
	kill -USR1 "$daemon"
	until_true diverged_members 0
	curl -fs "$(metrics_url)/healthz"
	etcd_kill daemon
}

@test "concurrent writes do not affect the consistency check" {
	long "a large database under load"
	for v in $(etcd_versions); do
		start_three "$v"
		"$probe" "${to[@]}" fill 4000 5000
		touch "$BATS_TEST_TMPDIR/go"
		(while [ -e "$BATS_TEST_TMPDIR/go" ]; do
			"$probe" "${to[@]}" fill 300 100 >/dev/null || break
		done) 3>&- &
		for i in 1 2 3; do
			save --name "busy-$i"
			[ "$status" -eq 0 ]
			[ "$verdict" = verified ]
		done
		rm "$BATS_TEST_TMPDIR/go"
		wait
		a=$(manifest "$folder/busy-1.tar.zst" .database.revision)
		b=$(manifest "$folder/busy-3.tar.zst" .database.revision)
		[ "$a" -lt "$b" ]
		kill_three
		empty_folder
	done
}

learner_responds() {
	[ "$(etcd_ctl_at m4 endpoint status -w json 2>/dev/null |
		grep -c '"isLearner":true')" -eq 1 ]
}

@test "a learner is neither read nor counted" {
	long "another cluster, with four members"
	for v in $(etcd_versions); do
		start_three "$v"
		etcd_add_learner "$v" "$etcd_dir/c-$v" https
		until_true learner_responds
		snap_to m4
		save
		[ "$status" -eq 4 ]
		[ "$stderr" = "lifeboat-snapshotd: no member to take a snapshot from: $(etcd_url m4) is a learner, which may lag behind" ]
		snap_to m4 m1
		save --name l
		[ "$status" -eq 0 ]
		[ "$(manifest "$folder/l.tar.zst" .etcd.memberName)" = m1 ]
		[ "$(manifest "$folder/l.tar.zst" '.members | length')" -eq 3 ]
		[ "$(manifest "$folder/l.tar.zst" .verdict)" = verified ]
		[[ "$stderr" == *"warning: $(etcd_url m4) is a learner, which may lag behind"* ]]
		kill_three
		etcd_kill m4
		empty_folder
	done
}

@test "a CORRUPT alarm blocks the snapshot" {
	long "failures.bats also reports alarms"
	for v in $(etcd_versions); do
		# The option lost its prefix with 3.6.
		option=--corrupt-check-time
		"$(etcd_bin "$v")/etcd" --help 2>&1 | grep -q -e " $option" ||
			option=--experimental-corrupt-check-time
		start_three "$v" -- $option=1s
		etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
		save --name before
		[ "$status" -eq 0 ]
		before=$(sums "$folder")
		lead=$(leader)
		bad=m1; [ "$lead" != m1 ] || bad=m2
		etcd_stop $bad
		change_value "$(etcd_home $bad)/data/member/snap/db" \
			THE-VALUE-THAT-CHANGES
		etcd_restart $bad
		until_true alarm CORRUPT "$lead"
		save
		[ "$status" -eq 4 ]
		[[ "$stderr" == "lifeboat-snapshotd: the cluster has a CORRUPT alarm (reported by "*")
hint: the members have different data; determine which is correct before taking snapshots" ]]
		[ "$before" = "$(sums "$folder")" ]
		no_parts "$folder"
		kill_three
		empty_folder
	done
}

alarm() { # KIND NAME
	etcd_ctl_at "$2" alarm list 2>/dev/null | grep -q "alarm:$1"
}

@test "a NOSPACE alarm is a warning" {
	for v in $(etcd_versions); do
		etcd_start s "$v" "$etcd_dir/n-$v" --unsafe-no-fsync \
			-- --quota-backend-bytes 2000000
		snap_to s
		run "$probe" "${to[@]}" fill 4000 10000
		[ "$status" -ne 0 ]
		save --name full
		[ "$status" -eq 0 ]
		[ "$verdict" = verified ]
		[ "$stderr" = "lifeboat-snapshotd: warning: the cluster has a NOSPACE alarm and rejects writes" ]
		[ "$(manifest "$folder/full.tar.zst" '.warnings[0]')" = \
		  "the cluster has a NOSPACE alarm and rejects writes" ]
		etcd_kill s
		empty_folder
	done
}

# Replace the server's data directory with an earlier copy.
roll_back() { # NAME
	etcd_stop "$1"
	rm -rf "$(etcd_home "$1")/data"
	cp -a "$BATS_TEST_TMPDIR/old" "$(etcd_home "$1")/data"
	etcd_restart "$1"
	etcd_wait "$1"
}

@test "a revision below the newest snapshot's, or another cluster, is refused" {
	for v in $(etcd_versions); do
		etcd_start s "$v" "$etcd_dir/r-$v" --unsafe-no-fsync
		snap_to s
		"$probe" "${to[@]}" fill 10 10
		etcd_stop s
		rm -rf "$BATS_TEST_TMPDIR/old"
		cp -a "$(etcd_home s)/data" "$BATS_TEST_TMPDIR/old"
		etcd_restart s
		etcd_wait s
		for i in 1 2 3; do etcd_ctl_at s put k "$i"; done
		save --name newer
		[ "$status" -eq 0 ]
		roll_back s
		before=$(sums "$folder")
		save --name older
		[ "$status" -eq 4 ]
		[ "$stderr" = "lifeboat-snapshotd: $(etcd_url s) is at revision 2, below revision 5 of the newest snapshot
hint: a quorum confirms that etcd was restored or lost data; run 'lifeboat snapshot save --allow-lower-revision' once; the earlier snapshots are kept" ]
		[ "$before" = "$(sums "$folder")" ]
		no_parts "$folder"
		save --name older --allow-lower-revision
		[ "$status" -eq 0 ]
		[ "$(manifest "$folder/older.tar.zst" .database.revision)" -eq 2 ]
		# This snapshot is now the newest.
		save --name again
		[ "$status" -eq 0 ]
		etcd_start other "$v" "$etcd_dir/o-$v" --unsafe-no-fsync \
			-- --initial-cluster-token another
		etcd_ctl_at other put k v
		snap_to other
		before=$(sums "$folder")
		save --name stranger
		[ "$status" -eq 4 ]
		[[ "$stderr" == "lifeboat-snapshotd: $(etcd_url other) belongs to cluster "*", but the existing snapshots are from cluster "*"
hint: a restore changes the cluster ID; run 'lifeboat snapshot save --new-cluster' once, or use another directory" ]]
		[ "$before" = "$(sums "$folder")" ]
		snap_to s other
		save --name both
		[ "$status" -eq 4 ]
		[[ "$stderr" == "lifeboat-snapshotd: $(etcd_url s) belongs to cluster "*" and $(etcd_url other) to cluster "* ]]
		snap_to other
		save --name stranger --new-cluster
		[ "$status" -eq 0 ]
		save --name stranger-again
		[ "$status" -eq 0 ]
		etcd_kill s
		etcd_kill other
		empty_folder
	done
}
