#!/usr/bin/env bats
# Change logs are copied to destinations, checked against each snapshot, and
# replayed in drills.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	log=
	D=$BATS_TEST_TMPDIR
	version=$(etcd_versions | tail -n 1)
	etcd=$(etcd_bin "$version")/etcd
	etcd_start m "$version" "$etcd_dir/m" --unsafe-no-fsync
	snap_to m
	mkdir "$D/nas"
	export LIFEBOAT_PLACES=$D/c.yml AWS_SHARED_CREDENTIALS_FILE=$D/none
	set_destinations
}

teardown() {
	etcd_teardown
	[ -z "$log" ] || cat "$log"
}

set_destinations() { # DESTINATION...: as YAML maps
	local IFS=,

	printf 'dir: %s\nplaces: [%s]\n' "$folder" "$*" >"$D/c.yml"
}

daemon() { # ARG...
	snap_run daemon --config "$D/c.yml" --creation 12h --jitter 0s \
		--node m --listen 127.0.0.1:0 "$@"
	until_true logged following
}

stop_daemon() {
	kill -TERM "$daemon"
	wait "$daemon"
}

probe() { "$probe" "${to[@]}" "$@"; }
put() { probe put "$@" | cut -d = -f 2; }      # KEY VALUE -> its revision
metric() { curl -s "$(metrics_url)/metrics" | sed -n "s/^lifeboat_$1 //p"; }
is_recorded() { [ "$(metric changes_revision)" -ge "$1" ]; } # REVISION
has() { "$restore" ls "$1" "${@:3}" 2>/dev/null | grep -qw "$2"; } # FILE KEY
taken() { [ "$(grep -c verdict=verified "$log")" -ge "$1" ]; } # COUNT
newest() { find "${1:-$folder}" -name '*.changes' | sort | tail -n 1; }

snapshot() {
	local n

	n=$(grep -c verdict=verified "$log" || true)
	kill -USR1 "$daemon"
	until_true taken $((n + 1))
}

# Flip a bit in the second-to-last payload.
corrupt() { # FILE
	python3 - "$1" <<-'END'
	import struct, sys
	with open(sys.argv[1], "r+b") as f:
	    b = f.read()
	    at, all = 64 + struct.unpack_from("<I", b, 40)[0], []
	    while at < len(b):
	        n = struct.unpack_from("<I", b, at + 4)[0]
	        all += [at + 48] * (n > 0)
	        at += 48 + n
	    f.seek(all[-2])
	    f.write(bytes([b[all[-2]] ^ 1]))
	END
}

# ---- destinations

at_risk_for() { # DESTINATION SECONDS
	local is

	is=$(metric "place_changes_at_risk_seconds{place=\"$1\"}")
	[ "${is%.*}" -ge "$2" ]
}

@test "a reload keeps the time at risk of a destination that is down" {
	: >"$D/file"
	set_destinations "{at: $D/file/down, name: down}"
	daemon
	until_true at_risk_for down 3
	set_destinations "{at: $D/file/new, name: new}" "{at: $D/file/down, name: down}"
	kill -HUP "$daemon"
	until_true logged reloaded
	at_risk_for down 3
}

has_one_window() {
	curl -s "$(metrics_url)/healthz.json" |
		jq -e '.moments | length == 1 and .[0].from <= .[0].until'
}

@test "the recovery window opens when the change log reaches the snapshot" {
	daemon
	until_true taken 1
	has_one_window
	rm "$folder"/*.tar.zst
	pkill -STOP -P "$daemon"
	n=$(put one 1)
	snapshot
	run ! has_one_window
	pkill -CONT -P "$daemon"
	until_true is_recorded "$n"
	has_one_window
}

@test "a directory and a bucket each restore everything after the host is lost" {
	long "store_contract.bats has a shorter form"
	snap_store
	set_destinations "{at: $D/nas, name: nas}" \
		"{at: 's3://bucket/a', name: s3, changes_every: 300ms}"
	daemon
	until_true taken 1
	for key in one two three; do
		n=$(put $key 1)
		until_true has nas:latest $key
		until_true has s3:latest $key
	done
	[ "$(find "$D/store/bucket/a/.pieces" -type f | wc -l)" -ge 2 ]
	curl -s "$(metrics_url)/healthz.json" | jq -e '(.moments | length) == 1 and
		[.changes.places[].name] == ["nas", "s3"]'
	[ -n "$(metric 'place_changes_at_risk_seconds{place="s3"}')" ]
	[[ $(curl -s "$(metrics_url)/status") == *"nas: restores from "* ]]
	etcd_kill_and_drain daemon
	etcd_kill m
	rm -r "$folder"
	has "$D/nas/latest" three
	run -0 "$restore" log "$D/nas"
	[ ${#lines[@]} -eq 3 ]
	run -0 "$restore" log s3://bucket/a
	[ ${#lines[@]} -eq 3 ]
	for place in nas s3; do
		has $place:latest two --revision $((n - 1))
		run ! has $place:latest three --revision $((n - 1))
		run -0 "$snapshotd" list --config "$D/c.yml" --place $place
		[[ ${lines[-2]} == "1 snapshot, "* && ${lines[-1]} == "recovery window: "* ]]
		[ ${#lines[@]} -eq 4 ]
		run -0 "$restore" log $place:
		[[ ${lines[-1]} == *" $n  create "*three* ]]
	done
}

is_merged() { cmp -s "$1" "$2/${1##*/}"; } # FILE DESTINATION
has_no_pieces() { [ -z "$(find "$1" -type f -path "*${2##*/}?*")" ]; } # DESTINATION FILE

@test "the pieces of a closed log are merged, and kept if append_only is set" {
	snap_store
	set_destinations "{at: 's3://bucket/a', name: a, changes_every: 300ms}" \
		"{at: 's3://bucket/b', changes_every: 1h, append_only: true}" \
		"{at: $D/nas, snapshots_only: true}"
	daemon
	until_true taken 1
	put one 1
	until_true has a:latest one
	# The last changes are uploaded at shutdown, whatever the interval.
	until_true is_recorded "$(put two 1)"
	stop_daemon
	has s3://bucket/b/latest two
	first=$(newest)
	daemon
	until_true is_merged "$first" "$D/store/bucket/a"
	until_true has_no_pieces "$D/store/bucket/a" "$first"
	stop_daemon
	daemon
	until_true is_merged "$first" "$D/store/bucket/b"
	run ! has_no_pieces "$D/store/bucket/b" "$first"
	put three 1
	until_true has a:latest three
	has a:latest one
	[ -z "$(newest "$D/nas")" ]
}

@test "damage to a local log never replaces its intact copies" {
	snap_store
	set_destinations "{at: $D/nas, name: nas}" \
		"{at: 's3://bucket/a', name: s3, changes_every: 300ms}"
	daemon
	until_true taken 1
	for key in one two three; do until_true is_recorded "$(put $key 1)"; done
	stop_daemon
	corrupt "$(newest)"
	daemon
	until_true logged 'pieces-stay.*damaged'
	put four 1
	for place in nas s3; do
		until_true has $place:latest four
		has $place:latest two --revision 3
		run -0 "$snapshotd" verify --config "$D/c.yml" --place $place
	done
}

@test "an unavailable destination blocks no other, and catches up later" {
	mkdir "$D/other"
	set_destinations "{at: $D/nas, name: nas}" "{at: $D/other, name: other}"
	daemon
	put one 1
	until_true has nas:latest one
	until_true has other:latest one
	stop_daemon
	# Simulate a power failure during a write.
	first=$(newest)
	head -c 20 /dev/zero | dd of="$(newest "$D/nas")" conv=notrunc bs=1 \
		seek=$(($(stat -c %s "$first") - 20))
	mv "$D/nas" "$D/away"
	daemon
	until_true logged 'ship-failed place=nas'
	put two 1
	until_true has other:latest two
	curl -s "$(metrics_url)/healthz.json" | jq -e '.changes.places[0].why != ""'
	mv "$D/away" "$D/nas"
	until_true has nas:latest two
	is_merged "$first" "$D/nas"
	[ "$(grep -c ship-failed "$log")" -eq 1 ]
}

@test "the daemon reports at exit which destination lacks changes" {
	: >"$D/file"
	set_destinations "{at: $D/nas, name: nas}" "{at: $D/file/down, name: down}"
	daemon
	until_true is_recorded "$(put one 1)"
	until_true has nas:latest one
	stop_daemon
	logged 'ship-incomplete destination=down ms=.*error=.*/file/down'
	run ! logged 'ship-incomplete destination=nas'
}

@test "a different file with the same name is not overwritten" {
	daemon
	until_true is_recorded "$(put one 1)"
	stop_daemon
	own=$(newest)
	daemon
	stop_daemon
	cp "$(newest)" "$D/nas/${own##*/}"
	sums "$D/nas" >"$D/before"
	set_destinations "{at: $D/nas}"
	daemon
	until_true logged 'ship-failed.*the destination has a different file with this name'
	sums "$D/nas" | grep changes | cmp - "$D/before"
}

@test "old change logs are pruned at a destination, except those of other clusters" {
	folder=$D/nas snap_run stranger --creation 12h --listen off
	until_true logged following
	stop_daemon
	old=20200101T000000Z-x-r000000000002.changes
	mv "$(newest "$D/nas")" "$D/nas/$old"
	etcd_start m2 "$version" "$etcd_dir/m2"
	snap_to m2
	set_destinations "{at: $D/nas}"
	daemon --changes 1s
	until_true logged 'copied place'
	cp "$(newest)" "$D/nas/${old/x/y}"
	touch -d '2 days ago' "$D/nas"/2020*
	snapshot
	until_true test ! -e "$D/nas/${old/x/y}"
	[ -e "$D/nas/$old" ]
}

# ---- consistency checks

@test "each snapshot checks the preceding change log, and so does verify" {
	daemon
	until_true taken 1
	for round in 1 2; do
		probe fill 300 100
		probe delete fill/00000007
		n=$(put a 1)
		put a 2
		etcd_ctl_at m del fill/0000001 fill/0000002
		[ $round -eq 1 ] || probe compact "$n"
		snapshot
		until_true eval "[ \$(grep -c changes-proven '$log') -eq $round ]"
	done
	[ "$(metric changes_proof_ok)" = 1 ]
	until_true is_recorded "$(put b 1)"
	stop_daemon
	run -0 "$snapshotd" verify --dir "$folder"
	[ "$(grep -c 'changes  *ok .*replaying .* reproduces 2' <<<"$output")" -eq 2 ]
	[[ $output == *"1 later revision intact"* ]]
}

@test "a change log that does not match etcd is detected, and a new one starts" {
	daemon
	until_true taken 1
	put a 1
	until_true is_recorded "$(put a 2)"
	stop_daemon
	# The cluster ID and last revision are the same, but the data differs.
	etcd_kill m
	rm -r "$(etcd_home m)/data"
	etcd_relaunch m
	etcd_wait m
	put a other
	put a 2
	daemon
	logged 'following.*after=3'
	put a other
	run ! logged changes-missed
	snapshot
	until_true logged 'changes-wrong.*does not reproduce'
	[ "$(metric changes_proof_ok)" = 0 ]
	[[ $(curl -s "$(metrics_url)/healthz") == "failing: replaying the change log of m does not reproduce"* ]]
	until_true eval "[ \$(grep -c following '$log') -eq 2 ]"
	stop_daemon
	run -3 "$snapshotd" verify --dir "$folder" --json
	jq -e '.[0] | .verdict == "verified" and .changes.result == "failed"' \
		<<<"$output"
}

@test "an encrypted change log is checked only with the key" {
	age-keygen -o "$D/key" 2>/dev/null
	set_destinations "{at: $D/nas, name: nas}"
	daemon --recipients "$(age-keygen -y "$D/key")"
	until_true taken 1
	put one 1
	snapshot
	until_true logged changes-read
	put two 1
	until_true has nas:latest two --identity "$D/key"
	run -0 "$snapshotd" verify --dir "$folder"
	[[ $output == *"encrypted and not compared"* ]]
	run -0 "$snapshotd" verify --dir "$folder" --identity "$D/key"
	[[ $output == *"replaying "*" reproduces 2"* ]]
}

# ---- damage and drills

@test "replay stops at damage, or continues with another node's change log" {
	set_destinations "{at: $D/nas, name: nas}"
	mkdir "$D/second"
	folder=$D/second snap_run second --config "$D/c.yml" --creation 12h \
		--node n --listen off
	until_true taken 1
	daemon
	until_true taken 1
	for key in one two three; do
		until_true is_recorded "$(put $key 1)"
		until_true has "$D"/second/*.zst $key --revision "$(metric changes_revision)"
	done
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd"
	[[ $output == *" and 3 revisions after it: 3 keys at revision 4"* ]]
	stop_daemon
	until_true is_merged "$(newest "$D/second")" "$D/nas"
	etcd_kill second
	corrupt "$(newest)"
	run -3 "$restore" ls latest
	[[ $output == *"after revision 2 is damaged"*"use --revision 2" ]]
	run -0 --separate-stderr "$restore" ls latest --revision 2
	[[ $output == *one* && $output != *two* ]]
	run -6 "$restore" ls latest --revision 4
	run -3 "$snapshotd" verify --dir "$folder"
	run -3 "$snapshotd" drill --dir "$folder" --etcd "$etcd"
	[[ $output == *"the snapshot passed the drill, but its change log did not"* ]]
	[[ $("$snapshotd" list --dir "$folder") == *" verified "* ]]
	for node in m n; do
		cp -r "$D/nas" "$D/whole"
		corrupt "$D/nas"/*-$node-*.changes
		has nas:latest three
		has nas:latest two --revision 3
		rm -r "$D/nas"
		mv "$D/whole" "$D/nas"
	done
}

@test "setting the clock back leaves no gap" {
	daemon
	until_true taken 1
	for key in one two three; do
		until_true is_recorded "$(put $key 1)"
		stop_daemon
		# Name the first file as if the clock had been years ahead.
		f=$(basename "$(newest)")
		[ $key != one ] || mv "$folder/$f" "$folder/2099${f:4}"
		daemon
	done
	run ! logged changes-missed
	until_true is_recorded "$(put four 1)"
	has latest four
}
