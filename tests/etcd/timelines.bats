#!/usr/bin/env bats
# After a restore, data loss or change log damage, Lifeboat returns the data
# that the operator asked for or reports that it cannot.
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
	etcd_start m "$version" "$etcd_dir/m" --unsafe-no-fsync -- \
		--initial-cluster-token etcd-cluster --election-timeout 500
	snap_to m
	export LIFEBOAT_PLACES=$D/none
}

teardown() {
	etcd_teardown
	[ -z "$log" ] || cat "$log"
}

start_daemon() {
	snap_run daemon --creation 12h --jitter 0s --node m \
		--listen 127.0.0.1:0
	until_true logged following
}

stop_daemon() {
	kill -TERM "$daemon"
	wait "$daemon"
}

put() { # KEY...
	local key

	for key; do "$probe" "${to[@]}" put "$key" 1 >/dev/null; done
}

keys_of() { # ARG...: the keys that `ls` prints, on one line
	"$restore" ls "$@" --json 2>/dev/null |
		jq -rs 'flatten | map(.key) | join(" ")'
}

is() { [ "$(keys_of "${@:2}")" = "$1" ]; } # KEYS ARG...
is_logged() { "$restore" log "$folder" 2>/dev/null | grep -qw -e "$1"; } # KEY
listed() { "$snapshotd" list --dir "${2:-$folder}" --json | jq -r "$1"; }
# The list also shows a snapshot that is still being written.
has_snapshots() { # COUNT
	[ "$(listed 'map(select(.file | endswith(".part") | not)) | length')" -ge "$1" ]
}
metric() { curl -s "$(metrics_url)/metrics" | sed -n "s/^lifeboat_$1 //p"; }
metric_is() { [ "$(metric "$1")" = "$2" ]; }

# Print the time in the name of the last file, in seconds.
start_time() { # FILE...
	local name=${*: -1}

	name=${name##*/}
	date -ud "${name:0:8} ${name:9:2}:${name:11:2}:${name:13:2}" +%s
}

wipe() {
	etcd_kill m
	rm -r "$(etcd_home m)/data"
	etcd_relaunch m
	etcd_wait m
}

@test "health fails until a new timeline has a snapshot" {
	local lock

	put a b c
	start_daemon
	until_true logged verdict=verified
	etcd_ctl_at m snapshot save "$D/base.db"
	put old
	until_true is_logged old
	exec {lock}>>"$folder/.save.lock"
	flock "$lock"
	restore_with_same_id m "$D/base.db"
	until_true metric_is healthy 0
	curl -s "$(metrics_url)/healthz" | grep 'new timeline .* has no usable snapshot'
	flock -u "$lock"
	kill -USR1 "$daemon"
	until_true metric_is healthy 1
	put d
	until_true is 'a b c d' "$folder/latest"
}

@test "after a restore that keeps the cluster ID, each timeline has its own data" {
	put a
	start_daemon
	until_true has_snapshots 1
	put b
	etcd_ctl_at m snapshot save "$D/base.db"
	put old1 old2 old3
	kill -USR1 "$daemon"
	until_true has_snapshots 2
	put old4
	until_true is_logged old4
	before=$(date -u +%FT%T.%3NZ)
	put old5
	until_true is_logged old5

	restore_with_same_id m "$D/base.db"
	until_true has_snapshots 3
	is "a b" "$folder/latest"
	put new1 new2
	until_true is "a b new1 new2" "$folder/latest"
	stop_daemon

	mapfile -t ids < <(listed '.[].timeline' | uniq)
	[[ ${#ids[@]} -eq 2 && ${ids[0]} == 1-* && ${ids[1]} == 2-* ]]
	is "a b old1 old2 old3 old4 old5" "$folder/latest" --timeline "${ids[0]}"
	is "a b old1 old2 old3 old4" "$folder/latest" --at "$before"
	run -4 "$restore" ls "$folder/latest" --revision 4
	[[ $output == *"revision 4 is ambiguous"*"${ids[1]}"*"${ids[0]}"* ]]
	is "a b old1" "$folder/latest" --revision 4 --timeline 1
	is "a b new1" "$folder/latest" --revision 4 --timeline 2
	is "a b old1 old2 old3 old4" "$folder/latest" --revision 7
	run -6 "$restore" ls "$folder/latest" --revision 7 --timeline 2
	run -6 "$restore" ls "$folder/latest" --timeline 3
	# A named snapshot continues on its own timeline.
	is "a b old1" "$folder/$(listed '.[0].file')" --revision 4
	run -2 "$restore" ls "$folder/$(listed '.[0].file')" --timeline 1

	run -0 "$snapshotd" list --dir "$folder"
	[[ ${lines[1]} == "timeline ${ids[0]}: revisions 2 to 8, "* ]]
	[[ ${lines[4]} == "timeline ${ids[1]}: revisions 3 to 5, "*restore ]]
	run -0 "$restore" log "$folder"
	[[ $output == *old5*"--- timeline ${ids[1]}: "*new1* ]]
	run -0 --separate-stderr "$restore" log "$folder" --timeline 2 --json
	[ "$(jq -r '.timeline + .key' <<<"$output" | xargs)" = \
		"${ids[1]}new1 ${ids[1]}new2" ]
	run -0 "$snapshotd" verify --dir "$folder"
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$(etcd_bin "$version")/etcd"
}

@test "the snapshot after a restore waits longer for a larger database" {
	long "a large database"
	start_daemon
	until_true has_snapshots 1
	"$probe" "${to[@]}" fill 400 100000
	etcd_ctl_at m snapshot save "$D/base.db"
	put old
	until_true is_logged old
	restore_with_same_id m "$D/base.db"
	until_true logged snapshot-deferred
	put new
	until_true has_snapshots 2
	chain=$(start_time "$folder"/*.changes)
	[ $(($(start_time "$folder"/*.tar.zst) - chain)) -ge 3 ]
	"$restore" ls "$folder/latest" | grep -qw new
}

@test "a restore is noticed although etcd has passed its old revision" {
	put a
	etcd_ctl_at m snapshot save "$D/base.db"
	start_daemon
	until_true has_snapshots 1
	put old1 old2
	until_true is_logged old2
	stop_daemon
	restore_with_same_id m "$D/base.db"
	put new1 new2 new3
	save
	[ "$(listed '[.[].restoredSince] | join(" ")')" = "true false" ]
	is "a new1 new2 new3" "$folder/latest"
	is "a old1 old2" "$folder/latest" --timeline 1

	# Without a snapshot in between, the change log writer notices it.
	start_daemon
	put new4
	until_true is_logged new4
	stop_daemon
	restore_with_same_id m "$D/base.db"
	put x1 x2 x3 x4 x5
	start_daemon
	until_true is "a x1 x2 x3 x4 x5" "$folder/latest"
	is "a new1 new2 new3 new4" "$folder/latest" --timeline 2
}

@test "a restored etcd with a high Raft index does not rejoin an earlier timeline" {
	long "another restore"
	put a
	etcd_ctl_at m snapshot save "$D/base.db"
	put old1 old2
	save --name first
	restore_with_same_id m "$D/base.db"
	put between
	save --name second --allow-lower-revision
	restore_with_same_id m "$D/base.db"
	# Leases advance the Raft index, but not the revision.
	for _ in {1..10}; do etcd_ctl_at m lease grant 600; done
	put new1 new2 new3
	save --name third
	[ "$(listed '[.[].timeline] | unique | length')" -eq 3 ]
	is "a new1" "$folder/latest" --revision 3 --timeline 3
	# The evidence outlives the snapshot that found it.
	save --name fourth
	rm "$folder"/third.*
	[ "$(listed '[.[].timeline] | unique | length')" -eq 3 ]
}

# Restore twice from a revision that only the change log of timeline 1 has passed.
check_second_restore() { # KEY...: written after that restore
	put a
	start_daemon
	until_true has_snapshots 1
	etcd_ctl_at m snapshot save "$D/base.db"
	put old1 old2
	until_true is_logged old2
	stop_daemon
	restore_with_same_id m "$D/base.db"
	save --name second --allow-lower-revision
	put between1 between2 between3 between4
	save --name third
	restore_with_same_id m "$D/base.db"
	for _ in {1..10}; do etcd_ctl_at m lease grant 600; done
	put "$@"
	save --name fourth --allow-lower-revision
	[ "$(listed '[.[].timeline] | unique | length')" -eq 3 ]
	# Snapshots of the same second are listed by revision, so it may not be last.
	is "a $*" "$folder/latest" \
		--timeline "$(listed '.[] | select(.file == "fourth.tar.zst").timeline')"
	is "a old1 old2" "$folder/latest" --timeline 1
}

@test "a restored etcd does not rejoin a timeline whose change log has other rows" {
	check_second_restore new1 new2 new3
}

@test "a restored etcd does not rejoin a timeline whose change log is ahead" {
	long "another restore"
	check_second_restore new1
}

@test "nodes that share a destination show one timeline for each history" {
	mkdir "$D/nas" "$D/second" "$D/third"
	put a b c d e a b c d e a b c d e
	etcd_ctl_at m snapshot save "$D/base.db"
	put old1 old2 old3
	save --node m --to "$D/nas"
	put old4
	folder=$D/second save --node n --to "$D/nas"
	[ "$(listed '[.[].timeline] | unique | length' "$D/nas")" -eq 1 ]
	sleep 1.1                       # snapshots are dated to the second
	restore_with_same_id m "$D/base.db"
	put new1
	# A new node has no record of the earlier history.
	folder=$D/third save --node o --to "$D/nas"
	[ "$(listed '[.[].timeline] | unique | length' "$D/nas")" -eq 2 ]
	save --node m --to "$D/nas" --allow-lower-revision
	[ "$(listed '[.[].timeline] | unique | length' "$D/nas")" -eq 2 ]
	is "a b c d e new1" "$D/nas/latest"
	is "a b c d e old1 old2 old3 old4" "$D/nas/latest" \
		--timeline "$(listed '.[0].nodeTimeline')"
}

@test "an etcd that restarts empty fails health until it is restored" {
	put a b c
	start_daemon
	until_true has_snapshots 1
	put d
	until_true is_logged d
	good=$(listed '.[0].file')
	wipe
	until_true metric_is data_lost 1
	logged data-lost
	run -0 curl -s -w '%{http_code}' "$(metrics_url)/healthz"
	[[ $output == "failing: etcd lost its data"*"revision 5 "*"$good"*503 ]]
	# Neither more writes nor a second loss clear the alert.
	put k1 k2 k3 k4 k5 k6
	until_true is_logged k6
	save
	[[ $stderr == *"etcd lost its data"* ]]
	wipe
	until_true has_snapshots 4
	run -4 "$restore" data-dir "$folder/latest" --data-dir "$D/new"
	[[ $output == *"etcd lost its data"*"$good"*"--timeline 1-"* ]]
	[ ! -e "$D/new" ]
	run -4 "$snapshotd" drill --dir "$folder"
	metric_is data_lost 1

	etcd_stop m
	rm -r "$(etcd_home m)/data"
	"$restore" data-dir "$folder/latest" --timeline 1 \
		--data-dir "$(etcd_home m)/data"
	etcd_relaunch m
	until_true metric_is data_lost 0
	is "a b c d" "$folder/latest"
	# The restore changed the cluster ID, but the first window remains.
	put e
	until_true is "a b c d e" "$folder/latest"
	"$snapshotd" list --dir "$folder" >"$D/list"
	grep '^recovery window: from .*(timeline 1-' "$D/list"
	grep "^recovery window: from .*(timeline $(listed '.[-1].timeline'))" "$D/list"
	is "a b c d" "$folder/latest" --timeline 1
}

@test "an outage that outlasts the retries does not hide a loss of data" {
	put a b c
	snap_run daemon --creation 12h --jitter 0s --node m --retries 0 \
		--listen 127.0.0.1:0
	until_true has_snapshots 1
	until_true logged following
	etcd_stop m
	kill -USR1 "$daemon"
	until_true logged 'after 0 failed retries'
	wipe
	until_true metric_is data_lost 1
}

@test "an emptied etcd that outgrows the lost data unobserved has not returned to it" {
	put a b c d e f
	save
	wipe
	put k1
	start_daemon
	until_true has_snapshots 2
	put k2
	until_true is_logged k2
	stop_daemon
	put k{3..20}
	cp -a "$folder" "$D/copy"

	folder=$D/copy save
	[[ $stderr == *"etcd lost its data"* ]]
	start_daemon
	until_true is_logged k20
	run ! logged changes-missed
	metric_is data_lost 1
	is "a b c d e f" "$folder/latest" --timeline 1
}

@test "the operator can accept a reset" {
	mkdir "$D/nas"
	put a b c
	start_daemon
	until_true has_snapshots 1
	save --to "$D/nas"
	wipe
	until_true metric_is data_lost 1
	put fresh
	save --to "$D/nas"
	[[ $stderr == *"warning: etcd lost its data"* ]]
	run -4 "$restore" ls "$D/nas/latest"
	save --to "$D/nas" --accept-reset
	until_true metric_is data_lost 0
	[[ $(curl -s "$(metrics_url)/healthz") == ok:* ]]
	is fresh "$folder/latest"
	is fresh "$D/nas/latest"
}

@test "a data directory that returns, or an older copy of it, is not data loss" {
	data=$(etcd_home m)/data
	replace_data() { # DIRECTORY
		etcd_stop m
		mv "$data" "$D/replaced$((++n))"
		[ -z "$1" ] || mv "$1" "$data"
		etcd_relaunch m
		etcd_wait m
	}
	put a b c d e f
	"$probe" "${to[@]}" compact 7
	etcd_stop m
	cp -a "$data" "$D/copy"
	etcd_relaunch m
	etcd_wait m
	put g
	save
	replace_data ''
	put empty
	save --allow-lower-revision
	run -4 "$restore" ls "$folder/latest"
	replace_data "$D/replaced1"
	save
	is "a b c d e f g" "$folder/latest"
	replace_data "$D/copy"
	save --allow-lower-revision
	is "a b c d e f" "$folder/latest"
}

# Roll back a restore that raised the revision.  No snapshot has a revision in
# common with the old data, which is compacted.
check_rollback() {
	data=$(etcd_home m)/data
	put a
	save
	put b c
	"$probe" "${to[@]}" compact 4
	etcd_stop m
	mv "$data" "$D/old"
	"$restore" data-dir "$folder/latest" --data-dir "$data" \
		--bump-revision 1000000 --mark-compacted
	etcd_relaunch m
	etcd_wait m
	put aborted
	save --allow-lower-revision --new-cluster
	[ "$status" -eq 0 ]
	etcd_stop m
	rm -r "$data"
	mv "$D/old" "$data"
	etcd_relaunch m
	etcd_wait m
	put d
	save --allow-lower-revision --new-cluster
	[ "$status" -eq 0 ]
	[[ $stderr != *"etcd lost its data"* ]]
	[[ $(keys_of "$folder/latest") == *"a b c d" ]]
}

@test "a rollback to compacted data is not data loss" {
	long "the next test also rolls back"
	check_rollback
}

@test "a rollback to a compacted Kubernetes cluster is not data loss" {
	etcd_ctl_at m put /registry/namespaces/kube-system \
		'{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system","uid":"u1"}}'
	check_rollback
}

@test "the change log of a node that returns to its timeline needs no snapshot" {
	data=$(etcd_home m)/data
	mkdir "$D/nas"
	put a a a a a a a a a a a a a a a a a a a a
	etcd_ctl_at m snapshot save "$D/base.db"
	restore_with_same_id m "$D/base.db"
	start_daemon
	until_true has_snapshots 1
	etcd_stop m
	mv "$data" "$D/data"
	etcd_relaunch m
	until_true has_snapshots 2
	etcd_stop m
	rm -r "$data"
	mv "$D/data" "$data"
	etcd_relaunch m
	until_true has_snapshots 3
	# The destination has the snapshot of another node in place of these.
	folder=$D/nas save --node n
	put b c
	until_true is_logged c
	stop_daemon
	cp "$folder"/*.changes "$D/nas"
	is "a b c" "$D/nas/latest"
	is "a b" "$D/nas/latest" --revision 22
}

@test "the newest state is never older than the newest snapshot" {
	start_daemon
	until_true has_snapshots 1
	put a
	until_true is_logged a
	stop_daemon
	put b
	save
	is "a b" "$folder/latest" --at latest
}

overwrite() { # FILE OFFSET
	printf X | dd of="$1" bs=1 seek="$2" conv=notrunc status=none
}

@test "a damaged or unreadable change log is reported" {
	start_daemon
	until_true has_snapshots 1
	put a
	until_true is_logged a
	stop_daemon
	start_daemon
	for key in b c; do
		put $key
		until_true is_logged $key
		at=${at:-$(date -u +%FT%T.%3NZ)}
	done
	stop_daemon
	file=$(find "$folder" -name '*.changes' | sort | tail -n 1)
	cp "$file" "$D/intact"

	# In the file header, and in the header of the first section.
	for offset in 20 65; do
		overwrite "$file" $offset
		run -3 "$restore" ls "$folder/latest"
		[[ $output == *"${file##*/}"*"use --revision 2" ]]
		is a "$folder/latest" --revision 2
		run -0 --separate-stderr "$restore" log "$folder"
		[[ $stderr == *"warning: "*"${file##*/}"* ]]
		run -0 --separate-stderr "$snapshotd" list --dir "$folder"
		[[ $stderr == *"warning: "*"${file##*/}"* ]]
		run -3 "$snapshotd" verify --dir "$folder"
		cp "$D/intact" "$file"
	done

	# A time within a damaged file is not answered from the file before it.
	start_daemon
	put d
	until_true is_logged d
	stop_daemon
	overwrite "$file" 65
	run -6 "$restore" ls "$folder/latest" --at "$at"
	[[ $output == *"warning: "*"${file##*/}"* ]]
	cp "$D/intact" "$file"
	rm "$(find "$folder" -name '*.changes' | sort | tail -n 1)"

	# An unreadable file must not result in older data.
	chmod 0 "$file"
	reader=()
	[ "$(id -u)" -ne 0 ] || reader=(setpriv --bounding-set
		'-dac_override,-dac_read_search')
	run -1 "${reader[@]}" "$restore" ls "$folder/latest"
	[[ $output == *"after revision 2"*"${file##*/}' is unreadable"* && $output != *--revision* ]]
	run -0 "${reader[@]}" "$restore" ls "$folder/latest" --revision 2
	run -1 "${reader[@]}" "$restore" log "$folder"
	run -1 "${reader[@]}" "$snapshotd" verify --dir "$folder"
}
