#!/usr/bin/env bats
# The daemon notices lost and damaged backups, repairs them, and is healthy only
# while a recovery would work.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

setup() {
	one_setup
	lifeboat=${snapshotd%/*}/lifeboat
	cd "$D" || return 1
	mkdir nas
	export LIFEBOAT_CONFIG=$D/snapshotd.yml AWS_EC2_METADATA_DISABLED=true
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none"
	age-keygen -o key 2>/dev/null
	read_back=24h
}

configure() { # DESTINATION...: as the content of YAML maps
	local each list=

	for each; do list+="{$each, changes_every: 200ms},"; done
	printf '%s\n' "destinations: [${list%,}]" "dir: $folder" 'node: m' \
		"recipients: [$(age-keygen -y key)]" \
		"reconcile: {every: 1s, read_back: $read_back}" >snapshotd.yml
}

start() {
	snap_run daemon --config "$LIFEBOAT_CONFIG" --interval 365d --listen 127.0.0.1:0
	until_true logged 'verdict=verified'
}

start_with() { # DESTINATION...
	configure "$@"
	start
	recovers_a_new_write
}

status_is() { curl -s "$(metrics_url)/healthz.json" | jq -e "$1" >/dev/null; }
count() { grep -c -e "$1" "$log" || true; }
counts() { [ "$(count "$1")" -ge "$2" ]; }
has() { [ "$("$lifeboat" get "$1" /probe -o raw -i key 2>/dev/null)" = "$2" ]; }
only() { find "$1" -maxdepth 1 -name "$2" | sort | tail -n 1; } # DIR PATTERN
flip_at() { printf damage | dd of="$2" bs=1 seek="$1" conv=notrunc status=none; }

# Each destination must report the write, and must then really have it.
recovers_a_new_write() {
	local revision name value=$RANDOM$RANDOM

	revision=$(etcd_ctl_at one put /probe "$value" -w json | jq .header.revision)
	until_true status_is ".healthy and all(.destinations[]?; .revision >= $revision)"
	for name in $(curl -s "$(metrics_url)/healthz.json" | jq -r '.destinations[]?.name'); do
		until_true has "$name:latest" "$value"
	done
	until_true has "$folder/latest" "$value"
}

# A reload finishes the current change log file.
next_log() {
	local n

	n=$(count following)
	kill -HUP "$daemon"
	until_true counts following $((n + 1))
	recovers_a_new_write
}

# Write a value that takes more than 3 KiB in the change log.
put_noise() {
	local revision

	revision=$(etcd_ctl_at one put /noise "$(openssl rand -hex 4000)" -w json |
		jq .header.revision)
	until_true status_is "all(.destinations[]; .revision >= $revision)"
}

drill() { "$lifeboat" snapshot drill --destination "$1" -i key --etcd "$etcd"; }

start_peer() { # SCENARIO
	python3 "$BATS_TEST_DIRNAME/peer/store.py" "$1" "$store" \
		>port 2>peer.log </dev/null 3>&- &
	snap_register peer $!
	disown $!
	until_true test -s port
	AWS_ENDPOINT_URL=http://127.0.0.1:$(<port)
}

@test "an emptied directory and an emptied bucket are filled again" {
	snap_store
	start_with "name: nas, url: $D/nas" 'name: s3, url: s3://bucket/a'
	next_log
	first=$("$lifeboat" snapshot list "$folder" --json | jq '.[0].revision')
	find nas -mindepth 1 -delete
	RCLONE_CONFIG=none "$("$etcd_root/scripts/object-store" --list)/rclone" -q \
		delete --s3-endpoint "$store" --s3-env-auth --s3-provider Other :s3:bucket
	until_true status_is 'all(.destinations[]; .repaired >= 3 and .unrepaired == 0)'
	recovers_a_new_write
	for name in nas s3; do
		logged "copy-repaired destination=$name file=.*age reason=.it was missing"
		cmp <("$lifeboat" log $name:latest -i key --json | jq .revision) \
			<("$lifeboat" log "$folder/latest" -i key --json | jq .revision)
		"$lifeboat" ls $name:latest -i key --revision $((first + 1)) >/dev/null
	done
	status_is '.destinations[0].warnings | any(test("uploaded again"))'
}

@test "a restarted daemon uploads a lost change log again, but not a pruned one" {
	start_with "name: nas, url: $D/nas"
	lost=$(only nas '*.changes')
	sleep 1         # for a later date in the next file's name
	next_log
	etcd_kill_and_drain daemon
	# After a clock jump, a node keeps logs whose copies the others have pruned.
	pruned=20200101T000000Z-m-r000000000001.changes
	mv "$lost" "$folder/$pruned"
	touch -d 2020-01-01 "$folder/$pruned"
	snap_run daemon --config "$LIFEBOAT_CONFIG" --interval 365d --listen 127.0.0.1:0
	until_true cmp -s "$lost" "$folder/${lost#nas/}"
	[ -e "$folder/$pruned" ]
	[ ! -e "nas/$pruned" ]
	rm "$folder/$pruned"
	recovers_a_new_write
}

@test "truncated copies are replaced, and reading back finds a flipped bit" {
	read_back=1s
	start_with "name: nas, url: $D/nas"
	changes=$(only nas '*.changes')
	next_log
	snapshot=$(only nas '*.age')
	truncate -s -100 "$snapshot" "$changes"
	until_true counts copy-repaired 2
	cmp "$snapshot" "$folder/${snapshot#nas/}"
	cmp "$changes" "$folder/${changes#nas/}"
	recovers_a_new_write

	cp -p "$snapshot" flipped
	flip_at 900 flipped
	touch -r "$snapshot" flipped
	mv flipped "$snapshot"
	until_true logged 'copy-repaired .*its content differs'
	cmp "$snapshot" "$folder/${snapshot#nas/}"
	"$lifeboat" snapshot verify --destination nas -i key
}

@test "a change log whose damage a drill has found is repaired" {
	snap_store
	start_with "name: nas, url: $D/nas" 'name: s3, url: s3://bucket/a'
	# In a directory, the daemon rewrites the end of a growing file without a drill.
	put_noise
	finished=$(only nas '*.changes')
	next_log
	put_noise
	recovers_a_new_write
	flip_at 2000 "$finished"
	flip_at 2000 "$(find store/bucket/a/.pieces -type f -size +3k)"
	for name in nas s3; do
		run -3 drill $name
		until_true logged "copy-repaired destination=$name file=.*changes .*damaged"
		status_is '.healthy | not'
		# A listing during the repair finds a gap, which is reported first.
		until_true status_is '.reason | test("last drill .* failed")'
		until_true has $name:latest "$(etcd_ctl_at one get /probe --print-value-only)"
		drill $name
	done
	recovers_a_new_write
}

# Only the daemon uses the proxy, which denies it a damaged segment of the log.
fail_read_back() {
	local segment

	snap_store
	touch denied
	DENIED_FILE=$D/denied start_peer denying
	start_with 'name: s3, url: s3://bucket/a'
	AWS_ENDPOINT_URL=$store
	put_noise
	recovers_a_new_write
	segment=$(find store/bucket/a/.pieces -type f -size +3k)
	flip_at 2000 "$segment"
	echo "GET .*/${segment##*/}" >denied
	run -3 drill s3
	until_true logged 'ship-failed .*[dD]enied'
}

@test "reading back a change log is repeated after a failure" {
	fail_read_back
	: >denied
	until_true logged 'copy-repaired .*changes .*damaged'
	until_true has s3:latest "$(etcd_ctl_at one get /probe --print-value-only)"
	drill s3
	recovers_a_new_write
}

@test "a change log that cannot be read back does not stop the uploads" {
	long "it waits for several retries"
	fail_read_back
	put_noise
	[ "$(count copy-repaired)" -eq 0 ]
	status_is '.healthy | not'
}

@test "no repair is reported if the original is deleted meanwhile" {
	snap_store
	echo 'DELETE .*\.age|POST .*delete' >denied
	DENIED_FILE=$D/denied start_peer pausing
	start_with 'name: s3, url: s3://bucket/a'
	snapshot=$(only "$folder" '*.age')
	truncate -s -100 "store/bucket/a/${snapshot##*/}"
	until_true grep -q 'played for pause' peer.log
	logged copy-damaged
	rm "$snapshot"
	: >denied
	until_true counts 'copied .*snapshots=1' 2
	recovers_a_new_write
	[ "$(count 'copy-repaired .*age')" -eq 0 ]
}

@test "a destination is unhealthy while a gap keeps it from restoring its newest state" {
	start_with "name: nas, url: $D/nas"
	first=$(only nas '*.changes')
	next_log
	etcd_kill_and_drain daemon
	"$lifeboat" status --destination nas
	rm "$first"
	run -1 "$lifeboat" status --destination nas
	[[ $output == *"cannot restore its newest state"* ]]
	run ! "$lifeboat" ls nas:latest -i key
}

@test "a damaged original does not replace its copy" {
	read_back=1s
	start_with "name: nas, url: $D/nas"
	snapshot=$(only nas '*.age')
	sha256sum "$snapshot" >before
	# The damage happens in the second in which the file was written.
	original=$folder/${snapshot#nas/}
	written=$(stat -c %Y "$original")
	flip_at 900 "$original"
	touch -d "@$written.999999999" "$original"
	until_true logged 'snapshot-needed'
	until_true counts 'verdict=verified' 2
	recovers_a_new_write
	sha256sum -c before
	[ "$(count copy-repaired)" -eq 0 ]
}

@test "an append-only destination with a damaged copy gets a new snapshot" {
	start_with "name: nas, url: $D/nas, append_only: true"
	snapshot=$(only nas '*.age')
	truncate -s 500 "$snapshot"
	until_true status_is '(.healthy | not) and (.reason | test("can restore nothing"))'
	until_true logged 'snapshot-needed .*a destination cannot restore'
	recovers_a_new_write
	[ "$(stat -c %s "$snapshot")" -eq 500 ]
	[ "$(count destination-unusable)" -eq 1 ]
	status_is '.destinations[0].warnings | any(test("damaged snapshots: 1"))'
}

@test "deleting the local backups fails the health, until they are replaced" {
	start_with "name: nas, url: $D/nas"
	rm "$folder"/*
	etcd_ctl_at one put /meanwhile 1
	until_true status_is '(.healthy | not) and (.reason | test("gone or damaged"))'
	recovers_a_new_write
	logged 'follow-failed .*was deleted'
}

@test "the change log continues after its current or an earlier file is deleted" {
	snap_store
	start_with "name: nas, url: $D/nas" 'name: s3, url: s3://bucket/a'
	first=$(only "$folder" '*.changes')
	next_log
	rm "$(only "$folder" '*.changes')"
	recovers_a_new_write
	recovers_a_new_write
	rm "$first"
	until_true logged 'snapshot-needed .*lacks a part of the change log'
	recovers_a_new_write
}

@test "a job that keeps deleting causes no upload loop" {
	long "it deletes for ten seconds"
	start_with "name: nas, url: $D/nas"
	for _ in {1..100}; do
		rm -f nas/*.age
		sleep 0.1
	done
	until_true status_is '(.healthy | not) and .destinations[0].unrepaired >= 1'
	# The pauses double, from one second.
	repairs=$(count 'copy-repaired .*age')
	((repairs >= 1 && repairs <= 8))
	[ "$(count 'snapshot name')" -le 2 ]
}

@test "credentials that cannot delete or list are reported once" {
	long "it waits for several retries"
	start_minio
	DENIED_FILE=$D/denied start_peer denying
	echo 'DELETE .*\.age|POST .*delete' >denied
	configure 'name: s3, url: s3://bucket/a'
	echo 'retention: {count: 1, at_least: 1, age: 0}' >>snapshotd.yml
	start
	sleep 1
	recovers_a_new_write
	kill -USR1 "$daemon"
	until_true logged 'copy-failed .*[dD]enied'
	recovers_a_new_write
	sleep 3
	[ "$(count copy-failed)" -eq 1 ]
	[ "$(grep -c '^PUT .*\.age$' peer.log)" -eq 2 ]

	echo 'GET .*prefix=' >denied
	until_true counts copy-failed 2
	kill -USR1 "$daemon"
	until_true counts 'verdict=verified' 3
	until_true counts copy-failed 3
	sleep 3
	[ "$(count copy-failed)" -eq 3 ]
	[ "$(count snapshot-needed)" -eq 0 ]
	"$lifeboat" status --listen "$(metrics_url | cut -c 8-)" |
		grep 'contents of a destination are unknown'
}

@test "a destination that hangs delays no snapshot, and fails after the grace period" {
	long "it speeds up the daemon's clock"
	start_minio
	configure "name: nas, url: $D/nas" 'name: s3, url: s3://bucket/a'
	kill -STOP "$(head -n 1 "$etcd_dir/servers/minio")"
	snap_need_preload
	LD_PRELOAD=$(faketime_library libfaketimeMT.so.1) FAKETIME='+0 x50' snap_run daemon \
		--config "$LIFEBOAT_CONFIG" --interval 365d --listen 127.0.0.1:0 \
		--connect-timeout 10m --call-timeout 10m --pitr-window 0
	until_true logged 'copied .*snapshots=1.*destination=nas'
	until_true status_is "(.healthy | not) and (.reason | test(\"'s3' cannot be read\"))"
	kill -CONT "$(head -n 1 "$etcd_dir/servers/minio")"
	until_true status_is '.healthy and .destinations[1].recoverable'
}

# Write ./mounting, which runs COMMAND in a namespace where the share is mounted.
with_share() { # COMMAND
	unshare -m true 2>/dev/null || skip "mount namespaces are not allowed"
	printf '#!/bin/sh\nexec unshare -m sh -c %q sh %q "$@"\n' \
		'mount -t tmpfs none nas && exec "$@"' "$1" >mounting
	chmod +x mounting
	configure "name: nas, url: $D/nas"
}

@test "an unmount just before the share is opened is noticed" {
	local pid

	with_share env
	./mounting "$snapshotd" save "${to[@]}"
	# The open() call waits until the tracer is killed.
	./mounting strace -Dfqq -o trace -P "$D/nas" -e inject=openat:delay_enter=100s \
		"$snapshotd" save "${to[@]}" >out 2>&1 3>&- &
	pid=$!
	snap_register save $pid
	until_true grep -qs openat trace
	nsenter -m -t $pid umount -l "$D/nas"
	kill -KILL "$(awk '$1 == "TracerPid:" && $2 > 0 { print $2 }' /proc/$pid/status)"
	if wait $pid; then false; fi
	grep "'$D/nas' is not mounted" out
	[ -z "$(ls -A nas)" ]
}

@test "the mount point of an unmounted share is not filled" {
	with_share "$snapshotd"
	snapshotd=$D/mounting start
	until_true status_is '.destinations[0].recoverable'
	nsenter -m -t "$daemon" umount -l "$D/nas"
	until_true logged "copy-failed .*'$D/nas' is not mounted"
	[ "$(count copy-failed)" -eq 1 ]
	kill -HUP "$daemon"
	until_true logged "ship-failed .*'$D/nas' is not mounted"
	[ -z "$(ls -A nas)" ]
	nsenter -m -t "$daemon" mount -t tmpfs none "$D/nas"
	until_true counts 'copied .*snapshots=1' 2
}

@test "another cluster in the destination is reported before and after the start" {
	configure "name: nas, url: $D/nas"
	check() { "$lifeboat" daemon check "${to[@]}" --json 2>/dev/null | jq .sharedDestinations; }
	[ "$(check)" -eq 0 ]
	start
	recovers_a_new_write
	[ "$(check)" -eq 0 ]
	# A new node of the same cluster has no snapshots.
	mkdir new staging
	"$lifeboat" daemon check "${to[@]}" --dir new | grep 'the configuration is valid'

	etcd_start staging "$(etcd_versions | tail -n 1)" "$D/etcd" --unsafe-no-fsync
	other=(--endpoints "$(etcd_urls staging)" --dir staging --node staging)
	run -0 "$lifeboat" daemon check "${other[@]}"
	[[ $output == *"has backups of another cluster"*"node m)"* ]]
	"$lifeboat" snapshot save "${other[@]}" --to nas
	until_true logged 'destination-shared .*node staging'
	until_true status_is '.destinations[0].other_cluster'
	[ "$(check)" -eq 1 ]
	[ "$(count destination-shared)" -eq 1 ]

	run -4 "$lifeboat" ls nas:latest -i key
	[[ $output == *"--timeline 1-"*": revisions 1 to 1, "*"of node staging"* ]]
	status_is '(.healthy | not) and (.reason | test("ambiguous.*new, empty prefix"))'
	run -1 "$lifeboat" status --destination nas
	[[ $output == *"new, empty prefix"* ]]
	mkdir empty
	configure "name: nas, url: $D/empty"
	next_log
	"$lifeboat" status --destination nas
	[ "$(count snapshot-needed)" -eq 0 ]
}

# Refuse to read all snapshots, and then only the oldest one, $snapshot.
promise_follows_readable_snapshots() { # ERROR_CODE
	snap_store
	touch denied
	DENIED_FILE=$D/denied DENIED_CODE=$1 start_peer denying
	start_with 'name: s3, url: s3://bucket/a'
	echo 'GET .*\.age$' >denied
	until_true status_is '.destinations[0].stale'
	# The grace period has only begun.
	run -0 curl -fs "$(metrics_url)/status"
	[[ $output == *"might be impossible"* && $output != *"s3: restores"* ]]
	run -1 "$lifeboat" status --destination s3
	# Unreadable old snapshots do no harm next to a readable one.
	snapshot=$(only "$folder" '*.age')
	echo "GET .*/${snapshot##*/}" >denied
	kill -USR1 "$daemon"
	until_true status_is '.destinations[0].healthy'
	recovers_a_new_write
}

@test "a restore is promised only while a snapshot in the bucket can be read" {
	promise_follows_readable_snapshots AccessDenied
	run -1 "$lifeboat" snapshot prune --destination s3 --dry-run
	[[ $output == *"${snapshot##*/}"* ]]
}

@test "archived snapshots promise no restore, but do not prevent pruning" {
	promise_follows_readable_snapshots InvalidObjectState
	run -0 "$lifeboat" snapshot prune --destination s3 --dry-run
	[[ $output == *"${snapshot##*/}  archived; a lifecycle rule"* ]]
}

@test "a copy in a bucket with Object Lock is repaired by a new version" {
	long "another store"
	start_minio
	make_locked
	start_with 'name: s3, url: s3://locked'
	snapshot=$(only "$folder" '*.age')
	head -c 500 "$snapshot" >short
	s3_curl -T short -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
		-H "Content-MD5: $(openssl md5 -binary short | base64)" \
		"$store/locked/${snapshot##*/}"
	until_true logged copy-repaired
	s3_curl -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$store/locked/${snapshot##*/}" |
		cmp - "$snapshot"
	recovers_a_new_write
}
