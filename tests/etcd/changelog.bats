#!/usr/bin/env bats
# The change log: watching etcd, and recording changes between snapshots.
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
}

teardown() {
	etcd_teardown
	[ -z "$log" ] || cat "$log"
}

# Replace the server m with a new one of VERSION, and set $URL.
serve() { # VERSION [OPTION...]: as for etcd_start
	[ ! -e "$etcd_dir/servers/m" ] || etcd_kill m
	etcd_start m "$1" "$etcd_dir/$1" --unsafe-no-fsync "${@:2}"
	URL=$(etcd_url m)
}

probe() {
	run "$probe" --endpoints "$URL" "$@"
	echo "probe $*: $status: ${output:0:400}"
}

# ---- the watch

# Puts, range deletes, transactions and a lease. One message is 2 MiB.
write_mixed_changes() {
	local lease

	probe fill 200 100
	probe delete fill/00000007
	etcd_ctl_at m del fill/0000001 fill/0000002 >/dev/null
	lease=$(etcd_ctl_at m lease grant 600)
	LEASE=${lease#lease } LEASE=${LEASE%% *}
	etcd_ctl_at m put --lease "$LEASE" leased value >/dev/null
	# Puts a, deletes "leased" and puts b, in one revision.
	curl -sSf "$URL/v3/kv/txn" --data '{"success": [
		{"requestPut": {"key": "YQ==", "value": "MQ=="}},
		{"requestDeleteRange": {"key": "bGVhc2Vk"}},
		{"requestPut": {"key": "Yg==", "value": "Mg=="}}]}'
	probe fill 40 150000
}

# The rows from a watch must produce the server's own hash.
watched_is_stored() {
	local hash revision

	probe hash
	hash=${output#hash=} hash=${hash%% *} revision=${output##*=}
	probe watch 2 "$revision"
	[ "$status" -eq 0 ]
	[[ ${lines[1]} == "rows="*" last=$revision hash=$hash" ]]
}

@test "a watch returns the rows of the server's database" {
	for v in $(etcd_versions); do
		serve "$v"
		write_mixed_changes
		watched_is_stored
		probe lease "$LEASE"
		[ "$output" = ttl=600 ]
		etcd_ctl_at m lease revoke "$LEASE"
		probe lease "$LEASE"
		[ "$output" = ttl=0 ]
	done
}

watch_begun() { [ -s "$D/out" ]; }

@test "a watch survives idle periods, and stops on a signal or with its server" {
	for v in $(etcd_versions); do
		serve "$v"
		probe put a 1
		"$probe" --endpoints "$URL" --idle-ms 300 watch 0 4 \
			>"$D/out" 2>&1 3>&- &
		pid=$!
		until_true watch_begun
		sleep 1
		probe put a 2
		probe put a 3
		wait "$pid"
		[[ $(cat "$D/out") == "cluster="*" revision=2"*"rows=2 last=4 hash="* ]]
		for how in TERM KILL; do
			rm "$D/out"
			"$probe" --endpoints "$URL" watch 0 99 >"$D/out" 2>&1 3>&- &
			pid=$!
			until_true watch_begun
			if [ $how = TERM ]; then kill $pid; else etcd_kill m; fi
			code=0
			wait "$pid" || code=$?
			[ "$code" -eq 1 ]
		done
		grep "remote: $URL: connection lost" "$D/out"
	done
}

@test "a watch reports compaction and an invalid token" {
	for v in $(etcd_versions); do
		serve "$v"
		for i in {1..9}; do probe put a "$i"; done
		probe compact 7
		probe watch 5 10
		[ "$status" -eq 4 ]
		[[ $output == *"refused: $URL: watch: etcd has compacted the changes before revision 7"* ]]
		[[ $output == *"compacted=1 token=0"* ]]
		probe watch 8 10
		[ "$status" -eq 0 ]
		etcd_ctl_at m user add root:secret
		etcd_ctl_at m auth enable
		probe watch 8 10
		[[ $output == *": etcd cancelled the watch: etcdserver: "*"compacted=0"* ]]
		echo secret >"$D/password"
		probe --user root --password-file "$D/password" watch 8 10
		[ "$status" -eq 0 ]
	done
}

# ---- the daemon

daemon() { # ARG...
	snap_run daemon --creation 12h --jitter 0s --listen 127.0.0.1:0 "$@"
}

stop_cleanly() {
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
}

metric() { curl -s "$(metrics_url)/metrics" | sed -n "s/^lifeboat_$1 //p"; }
is_recorded() { [ "$(metric changes_revision)" = "$1" ]; } # REVISION
changes() { find "$folder" -name '*.changes' | wc -l; }
followed() { logged 'following'; }
has_verified() { logged 'verdict=verified'; }

# Start the server m and a daemon that watches it.
begin() { # [OPTION...]: as for etcd_start
	serve "$(etcd_versions | tail -n 1)" "$@"
	snap_to m
	daemon
	until_true followed
	until_true has_verified
}

@test "the change log starts before the first snapshot, and resumes after kills" {
	begin
	[ "$(changes)" -eq 1 ]
	# The log started before the snapshot, so no second one is needed.
	[ "$(grep -n -m 1 following "$log" | cut -d: -f1)" -lt \
		"$(grep -n -m 1 verdict=verified "$log" | cut -d: -f1)" ]
	probe fill 500 100
	until_true is_recorded 5
	for who in daemon m; do
		probe put a "$who"
		last=${output#revision=}
		until_true is_recorded "$last"
		etcd_kill_parent $who
		if [ $who = m ]; then etcd_relaunch m; etcd_wait m; fi
		etcd_kill_parent daemon
		daemon
		until_true followed
		logged "following.*after=$last"
		run ! logged changes-missed
		run ! logged 'reason=first'
	done
	stop_cleanly
	[ "$(find "$folder" -name '*.tar.zst' | wc -l)" -eq 1 ]
	[ "$(changes)" -ge 3 ]
	run -0 "$snapshotd" list --dir "$folder"
	[[ ${lines[-1]} == "recovery window: from 20"*" until 20"* ]]
	# Change log files are not mistaken for snapshots.
	run -0 "$snapshotd" list --dir "$folder" --json
	[ "$(jq length <<<"$output")" -eq 1 ]
	run -0 "$snapshotd" prune --dry-run --dir "$folder"
	[[ $output != *.changes* ]]
}

put_many() { # COUNT: one revision each
	curl -sS -Z --parallel-max 20 --data '{"key": "aw==", "value": "dg=="}' \
		"$URL/v3/kv/put?n=[1-$1]" >/dev/null 2>&1
}

# Write 20 MB. The daemon estimates a backlog from the database size, which etcd
# updates only when it commits the next batch of writes.
put_large() {
	probe fill 20 1000000
	until_true is_larger_than 20000000
}

is_larger_than() { # BYTES
	probe status
	[[ $output =~ db_size=([0-9]+) ]] && ((BASH_REMATCH[1] > $1))
}

# Run the daemon's consistency check: snapshot plus log must match etcd's hash.
log_matches_etcd() {
	kill -USR1 "$daemon"
	until_true logged changes-proven
	run ! logged changes-missed
	[ "$(metric changes_holes_total)" = 0 ]
}

@test "a small backlog is read through the watch, even if it is one message" {
	begin
	stop_cleanly
	probe fill 6 1000000
	put_many 1200
	daemon
	until_true followed
	until_true is_recorded 1207
	log_matches_etcd
	run ! logged 'changes-backfilled\|follow-failed'
	stop_cleanly
}

@test "a large backlog is read from a snapshot, so etcd's writers are not blocked" {
	begin
	for backlog in put_large ${LIFEBOAT_LONG:+"put_many 5100"}; do
		probe put a 1
		last=${output#revision=}
		until_true is_recorded "$last"
		stop_cleanly
		$backlog
		probe delete fill/00000007
		daemon
		until_true logged "changes-backfilled after=$last .*source=$URL"
		probe put b 1
		until_true is_recorded "${output#revision=}"
		log_matches_etcd
	done
	stop_cleanly
	run -0 --separate-stderr "$restore" ls "$folder/latest" --revision 5
	[[ $output == *fill/00000002* && $output != *fill/00000003* ]]
}

@test "a large backlog from another history is not appended" {
	begin
	probe put a 1
	until_true is_recorded 2
	stop_cleanly
	etcd_kill m
	rm -r "$(etcd_home m)/data"
	etcd_relaunch m
	etcd_wait m
	probe put a other
	put_large
	daemon
	until_true logged 'changes-missed.*after=2.*different data at revision 2'
	run ! logged changes-backfilled
	stop_cleanly
}

@test "compacted history comes from a stored snapshot, or is a logged gap" {
	begin
	probe put a 1
	until_true is_recorded 2
	stop_cleanly
	for i in 3 4 5; do probe put "key$i" 1; done
	save
	probe put key6 1
	probe compact 5
	daemon
	until_true logged 'changes-backfilled after=2 until=5 source=.*tar.zst'
	until_true is_recorded 6
	run ! logged changes-missed
	stop_cleanly
	run -0 "$restore" log "$folder"
	[[ $output == *key3*key4*key5*key6* ]]
	for i in 7 8 9; do probe put a $i; done
	probe compact 8
	daemon
	until_true logged 'changes-missed.*after=6.*compacted the history after revision 6'
	until_true has_verified
	[ "$(metric changes_holes_total)" = 1 ]
	# A log that has no changes yet is also resumed.
	stop_cleanly
	probe put a 10
	daemon
	until_true is_recorded 10
	logged 'following.*after=9'
	run ! logged changes-missed
	stop_cleanly
}

@test "a mass delete is recorded, even as the last revision before a restart" {
	long "100,000 keys"
	serve "$(etcd_versions | tail -n 1)"
	snap_to m
	probe fill 100000 0
	last=$((${output#revision=} + 1))
	daemon
	until_true has_verified
	# On a busy machine the request times out, but etcd still applies it.
	etcd_ctl_at m del --prefix fill/ || true
	until_true is_recorded $last
	stop_cleanly
	probe put a 1
	daemon
	until_true is_recorded $((last + 1))
	run ! logged changes-missed
	stop_cleanly
	[ "$("$restore" log "$folder" --expand | grep -c delete)" -eq 100000 ]
}

now() { date -u +%Y-%m-%dT%H:%M:%S.%3NZ; }
covers() { "$restore" ls "$1/latest" --at "$2" >/dev/null 2>&1; } # DIRECTORY TIME

@test "changes recorded late have a time range, and --at prefers another node" {
	mkdir "$D/other"
	begin
	own=$daemon
	folder=$D/other snap_run other --node other --listen off --jitter 0s
	until_true has_verified
	probe put before 1
	until_true covers "$folder" "$(now)"
	kill "$own"
	wait "$own"
	probe put missed 1
	until_true covers "$D/other" "$(now)"
	at=$(now)
	# Nothing is written, yet the recovery window keeps up.
	until_true covers "$D/other" "$at"
	stop_cleanly
	daemon
	until_true is_recorded 3
	stop_cleanly
	run -0 --separate-stderr "$restore" log "$folder" --until "$at"
	[[ ${lines[1]} == *" 3  create "*"missed  (between 20"*" and 20"*")" ]]
	run -0 --separate-stderr "$restore" log "$folder" --json
	jq -e --arg at "$at" '.earliestTime < $at and $at < .time' <<<"${lines[1]}"
	run -0 --separate-stderr "$restore" ls "$folder/latest" --at "$at"
	[[ $output == *before* && $output != *missed* ]]
	[[ $stderr == *"warning: "*"revisions 3 to 3 were recorded late"* ]]
	cp "$D"/other/*.{changes,tar.zst} "$folder"
	run -0 --separate-stderr "$restore" ls "$folder/latest" --at "$at"
	[[ $output == *missed* && $stderr != *warning* ]]
}

# Grant leases FIRST to LAST for TTL seconds, and put a key for each at once.
put_leased() { # FIRST LAST TTL
	jq -nr --arg url "$URL/v3/lease/grant" "[range($1; $2 + 1) |
		\"url=\(\$url)\ndata={\\\"ID\\\":\(.),\\\"TTL\\\":$3}\"] |
		join(\"\nnext\n\")" | curl -sS -Z --config - >/dev/null
	jq -nc "{success: [range($1; $2 + 1) |
		{requestPut: {key: (\"leased/\(.)\" | @base64), lease: .}}]}" |
		curl -sSf --data @- "$URL/v3/kv/txn" >/dev/null
}

ttls_known() { # REVISION
	run --separate-stderr "$restore" status "$folder/latest" --revision "$1"
	[[ $status -eq 0 && $stderr != *"the TTL of"* ]]
}

@test "leases keep their TTL, however many there are" {
	long "thousands of leases"
	begin -- --max-txn-ops 5000
	put_leased 1 1100 3600
	# TTLs that are still queued are recorded after the restart.
	until_true is_recorded 2
	stop_cleanly
	daemon
	until_true ttls_known 2
	# An ID that is granted again has its new TTL.
	etcd_ctl_at m lease revoke 1
	put_leased 1 1 7200
	until_true is_recorded 4
	stop_cleanly
	put_leased 2000 2000 3600
	etcd_ctl_at m lease revoke "$(printf %x 2000)"
	daemon
	until_true is_recorded 6
	stop_cleanly
	run -0 --separate-stderr "$restore" status "$folder/latest" --revision 5
	[[ $stderr == *"warning: the TTL of 1 lease was not recorded"* ]]
	start_on back "$folder/latest" --revision 4
	for lease in 1:7200 2:3600 44c:3600; do
		run -0 etcd_ctl_at back lease timetolive "${lease%:*}"
		[[ $output == *"granted with TTL(${lease#*:}s)"* ]]
	done
}

@test "a snapshot is taken right after a restore, as the base of the change log" {
	begin
	probe put a 1
	until_true is_recorded 2
	kill -USR1 "$daemon"
	until_true logged 'snapshot name=.* rev=2'
	first=$(find "$folder" -name '*2.tar.zst')
	etcd_stop m
	rm -r "$(etcd_home m)/data"
	"$restore" data-dir "$first" --data-dir "$(etcd_home m)/data"
	etcd_relaunch m
	until_true logged 'changes-missed.*etcd has a different cluster ID'
	until_true logged 'earlier snapshots are from cluster'
	stop_cleanly
}

watched_member() { # print the member that the daemon watches
	local url m

	url=$(sed -n 's/.*following endpoint=\([^ ]*\) .*/\1/p' "$log" | tail -n 1)
	for m in m1 m2 m3; do
		[ "$(etcd_url $m)" != "$url" ] || echo $m
	done
}

# Write through a member that is not being watched, once it has a leader.
put_elsewhere() { # VALUE
	local m

	for m in m1 m2 m3; do
		if [ "$m" != "$(watched_member)" ] && etcd_alive $m; then
			until_true etcd_ctl_at $m put a "$1"
			return
		fi
	done
}

@test "the daemon watches another member when one fails" {
	long "another cluster"
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/three" 3 \
		--unsafe-no-fsync
	snap_to m1 m2 m3
	daemon
	until_true followed
	put_elsewhere 1
	until_true is_recorded 2
	first=$(watched_member)
	etcd_kill "$first"
	put_elsewhere 2
	until_true is_recorded 3
	etcd_relaunch "$first"
	etcd_wait "$first"
	# A hung member does not even close the connection.
	second=$(watched_member)
	[ "$second" != "$first" ]
	etcd_pause "$second"
	put_elsewhere 3
	until_true is_recorded 4
	etcd_resume "$second"
	run ! logged changes-missed
	stop_cleanly
}

@test "the change log can be disabled" {
	serve "$(etcd_versions | tail -n 1)"
	snap_to m
	daemon --changes 0
	until_true has_verified
	[ -z "$(metric changes_revision)" ]
	run -0 curl -s "$(metrics_url)/status"
	[[ $output == *"change log disabled"* ]]
	stop_cleanly
	[ "$(changes)" -eq 0 ]
}

@test "the change log is encrypted like snapshots" {
	serve "$(etcd_versions | tail -n 1)"
	snap_to m
	age-keygen -o "$D/key" 2>/dev/null
	daemon --recipients "$(age-keygen -y "$D/key")"
	until_true followed
	probe put secret plain-text-value
	until_true is_recorded 2
	stop_cleanly
	# A backfill needs no key.
	probe put secret plain-text-value
	probe fill 20 1000000
	TMPDIR=$D daemon --recipients "$(age-keygen -y "$D/key")"
	until_true logged 'changes-backfilled after=2 until=23'
	stop_cleanly
	run -0 --separate-stderr "$restore" log "$folder" --identity "$D/key"
	[ ${#lines[@]} -eq 22 ]
	run ! grep -q plain-text-value "$folder"/*.changes
	grep -q age-encryption.org "$folder"/*.changes
}

@test "old change logs are pruned, and a full disk stops recording with an error" {
	begin
	probe put a 1
	until_true is_recorded 2
	stop_cleanly
	cp "$(find "$folder" -name '*.changes')" \
		"$folder/20200101T000000Z-x-r000000000002.changes"
	touch -d '2 days ago' "$folder"/2020*.changes
	sleep 1
	daemon --changes 1s
	until_true followed
	kill -USR1 "$daemon"
	until_true logged 'changes-pruned.*files=1'
	stop_cleanly
	[ "$(changes)" -eq 2 ]
	daemon --reserve 1000TiB
	until_true followed
	probe put a 2
	until_true logged 'follow-failed.*the disk is too full'
	stop_cleanly
}
