#!/usr/bin/env bats
# A large etcd is not asked to hash its keys. Its members are compared with the
# snapshot later, using the hashes that they compute during compaction.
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

# Print the versions that store compaction hashes: the newest, or all with
# LIFEBOAT_LONG.
versions_with_hashes() {
	etcd_installed | grep -v -e '^3\.4\.' -e '^3\.5\.[0-4]$' |
		tail -n "${LIFEBOAT_LONG:++}1"
}

# Start three members with too much data to be hashed immediately.
start_three() { # VERSION
	etcd_cluster_start "$1" "$etcd_dir/c-$1" 3 --unsafe-no-fsync
	snap_to m1 m2 m3
	"$probe" "${to[@]}" fill 700 100000
}

kill_three() { for m in m1 m2 m3; do etcd_kill $m; done; }

hashes() { # how often the members have hashed all their keys
	for m in m1 m2 m3; do
		curl -s "$(etcd_url $m)/metrics" |
			sed -n 's/^etcd_mvcc_hash_rev_duration_seconds_count //p'
	done | paste -sd ' '
}

revision() {
	etcd_ctl_at m1 endpoint status -w json |
		grep -o '"revision":[0-9]*' | head -n 1 | cut -d : -f 2
}

# Write KEY, then compact at the revision before that write.
compact() { # KEY
	local at

	at=$(revision)
	etcd_ctl_at m1 put "$1" "$at" >/dev/null
	"$probe" "${to[@]}" compact "$at" >/dev/null
}

# Kubernetes records the revision of each compaction in this key.
compact_like_kubernetes() { compact compact_rev_key; }

# Compact repeatedly until the file "enough" exists. Do so only while a snapshot
# is pending, because etcd keeps the hashes of only ten compactions.
compact_on() {
	while [ ! -e "$BATS_TEST_TMPDIR/enough" ]; do
		if compgen -G "$folder/.*.rows" >/dev/null; then
			compact more
			sleep 2
		else
			sleep 0.1
		fi
	done
}

# Run COMMAND while etcd is compacted repeatedly.  On a slow machine, standard error
# also has progress lines.
compacting() { # COMMAND...
	compact_on 3>&- &
	run --separate-stderr "$@"
	touch "$BATS_TEST_TMPDIR/enough"
	wait $!
	rm "$BATS_TEST_TMPDIR/enough"
	echo "$*: $status: $output $stderr"
}

prove() { "$snapshotd" prove --dir "$folder" "${to[@]}" "$@"; }

verdict() { # NAME
	"$snapshotd" list --dir "$folder" --json |
		jq -r --arg n "$1" '.[] | select(.file == $n) | .verdict'
}

@test "a snapshot is verified at a later compaction, without hashing all keys" {
	for v in $(versions_with_hashes); do
		start_three "$v"
		save --name large
		[ "$status" -eq 0 ]
		[ "$verdict" = unproven ]
		[ "$stderr" = "lifeboat-snapshotd: the consistency check is deferred until etcd's next compactions; the daemon or 'lifeboat snapshot compare' completes it" ]
		[ "$(verdict large.tar.zst)" = unproven ]
		compacting prove
		[ "$status" -eq 0 ]
		[[ "$output" == "large.tar.zst
verified: equal on all members up to revision "* ]]
		[ "$(verdict large.tar.zst)" = verified ]
		[ "$(hashes)" = "0 0 0" ]
		[ ! -e "$folder/.large.tar.zst.rows" ]
		run prove
		[ "$output" = "no snapshot has a pending consistency check" ]
		# The same in one command, for an archive that cannot be
		# decrypted here.
		compacting "$snapshotd" save --dir "$folder" "${to[@]}" \
			--name sealed --wait-proof 60s --recipients \
			age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj
		[ "$status" -eq 0 ]
		[[ "$output" == *"
verified: equal on all members up to revision "* ]]
		[ "$(verdict sealed.tar.zst.age)" = verified ]
		[ "$(hashes)" = "0 0 0" ]
		kill_three
		rm -rf "$folder"; mkdir "$folder"
	done
}

@test "Kubernetes' compact_rev_key avoids waiting for another compaction" {
	long "another large database"
	start_three "$(versions_with_hashes | tail -n 1)"
	save --name noted
	compact_like_kubernetes
	compact_like_kubernetes
	run prove
	[[ "$output" == *"
verified: equal on all members up to revision "* ]]
}

@test "a snapshot of a fully compacted etcd is reported as not compared" {
	long "another large database"
	start_three "$(versions_with_hashes | tail -n 1)"
	"$probe" "${to[@]}" compact "$(revision)"
	save --name compacted
	etcd_ctl_at m1 put more 1
	compact_like_kubernetes
	compact_like_kubernetes
	run prove
	[[ "$output" == *"not compared: no member still has a compaction hash that covers the snapshot"* ]]
	[ "$(verdict compacted.tar.zst)" = unproven ]
}

@test "a restarted member has no hash, and is not asked to compute one" {
	long "another large database"
	start_three "$(versions_with_hashes | tail -n 1)"
	save --name restarted
	compact_like_kubernetes
	etcd_stop m2
	etcd_restart m2
	etcd_wait m1 m2 m3
	compact_like_kubernetes
	run prove --wait-proof 1s
	[ "$status" -eq 1 ]
	[ "$output" = "lifeboat-snapshotd: snapshots still pending: 1 (not compared with m2: it was restarted and has no compaction hash)" ]
	[ "$(hashes)" = "0 0 0" ]
	[ "$(verdict restarted.tar.zst)" = unproven ]
}

# Change a byte of a value in a stopped member's database.
change_value() { # NAME TEXT
	python3 - "$(etcd_home "$1")/data/member/snap/db" "$2" <<-'END'
	import sys
	data = bytearray(open(sys.argv[1], "rb").read())
	at = data.find(sys.argv[2].encode())
	assert at > 0, "the value is not there"
	while at > 0:
	    data[at] ^= 1
	    at = data.find(sys.argv[2].encode(), at)
	open(sys.argv[1], "wb").write(data)
	END
}

@test "a member with different data is detected by its compaction hash" {
	long "another large database"
	start_three "$(versions_with_hashes | tail -n 1)"
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
	etcd_stop m2
	change_value m2 THE-VALUE-THAT-CHANGES
	etcd_restart m2
	etcd_wait m1 m2 m3
	snap_to m1
	save --name differs
	[ "$status" -eq 0 ]
	snap_to m1 m2 m3
	compacting prove
	[ "$status" -eq 3 ]
	[[ "$output" == "differs.tar.zst
verified: different data up to revision "*" on m2" ]]
	[[ $stderr == *"lifeboat-snapshotd: members hold different data" ]]
	[ "$(verdict differs.tar.zst)" = verified ]
	"$snapshotd" list --dir "$folder" --json |
		jq -e '.[0] | .differentMembers == 1 and (.note | contains("on m2"))'
	[ "$(hashes)" = "0 0 0" ]
}

has_metric() { curl -s "$(metrics_url)/metrics" | grep -xF "$1" >/dev/null; }

is_verified() { [ "$(verdict "$1")" = verified ]; }

@test "the daemon compares pending snapshots, including those from before its start" {
	long "another large database"
	start_three "$(versions_with_hashes | tail -n 1)"
	save --name before
	snap_run daemon --creation 12h --listen 127.0.0.1:0 --log-level info
	# The daemon takes a snapshot of its own as the base of its change log.
	until_true logged 'snapshot name=.* verdict=unproven'
	own=$(basename "$(ls "$folder"/2*.tar.zst)")
	compact_like_kubernetes
	compact_like_kubernetes
	for name in before.tar.zst "$own"; do
		until_true logged "compared name=$name"
		logged "compared name=$name verdict=verified"
		is_verified "$name"
	done
	until_true has_metric 'lifeboat_archives_waiting 0'
	has_metric 'lifeboat_archives{verdict="verified"} 2'
	curl -sf "$(metrics_url)/healthz"
	[ "$(hashes)" = "0 0 0" ]
	kill "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}

@test "without compaction hashes, members are compared by reading all their keys" {
	long "another large database"
	start_three "$(etcd_installed | head -n 1)"
	save --name old
	[ "$status" -eq 0 ]
	[ "$stderr" = "lifeboat-snapshotd: warning: not compared: the other members are too large to hash without blocking clients; use 'lifeboat snapshot save --full-compare'" ]
	[ ! -e "$folder/.old.tar.zst.rows" ]
	save --name whole --full-proof
	[ "$status" -eq 0 ]
	[ "$verdict" = verified ]
	[ -z "$stderr" ]
	[ "$(hashes)" = "0 0 0" ]
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
	etcd_stop m2
	change_value m2 THE-VALUE-THAT-CHANGES
	etcd_restart m2
	etcd_wait m1 m2 m3
	snap_to m1
	save --name differs --full-proof
	[ "$status" -eq 3 ]
	[[ "$stderr" == *"warning: member m2 holds different data: hash "* ]]
	[ "$(hashes)" = "0 0 0" ]
}

save_hours_ago() { # HOURS [OPTION...]
	snap_faketime "-$1h" save "${@:2}"
	touch -d "$1 hours ago" "$(saved)"
}

@test "hourly snapshots that are compared once a day stay healthy, and are pruned" {
	long "another large database"
	start_three "$(etcd_installed | head -n 1)"
	save_hours_ago 20 --full-compare
	verified=$(saved)
	for hours in 5 4 3 2 1; do save_hours_ago $hours; done
	mkdir "$BATS_TEST_TMPDIR/nas"
	config=$BATS_TEST_TMPDIR/snapshotd.yml
	echo "destinations: [{url: $BATS_TEST_TMPDIR/nas}]" >"$config"
	start() {
		snap_run daemon --interval 1h --retention 150m --listen 127.0.0.1:0 \
			--config "$config" --full-compare-at "0 $(date -ud 12hours +%-H) * * *"
		until_true logged following
		kill -USR1 "$daemon"
		until_true logged 'snapshot name=.* verdict=unproven'
		until_true has_current_copy
	}
	has_current_copy() {
		curl -s "$(metrics_url)/healthz.json" |
			jq -e '(.destinations[0].lag_ms // 1e9) < 60000'
	}
	start
	curl -sf "$(metrics_url)/healthz"
	[ "$(grep -c ' pruned ' "$log")" -ge 2 ]
	[ -e "$verified" ]
	etcd_kill daemon

	# The daily comparison must still happen.
	rm "$verified" "$folder"/*.changes
	save_hours_ago 60 --full-compare
	start
	curl -s "$(metrics_url)/healthz" | grep 'failing: the last verified snapshot is 2d'
}
