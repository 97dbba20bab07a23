#!/usr/bin/env bats
# `daemon run --once` as a CronJob runs it: with an empty directory every time.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034,SC2119,SC2120

load one
load ping

setup() {
	one_setup
	lifeboat=$etcd_root/${BUILD:-build}/lifeboat
	cd "$D" || return 1
	mkdir far
	printf '%s\n' 'node: job' 'retention: {count: 2, at_least: 1, age: 0}' \
		"destinations: [{name: far, url: $D/far}]" >job.yml
}

job() { # COMMAND... OPTION...
	"$lifeboat" "$@" --config job.yml --dir "$(mktemp -d -p "$D")" "${to[@]}"
}

once() { job daemon run --once "$@"; }

copies() { # JQ-FILTER
	"$lifeboat" snapshot list --config job.yml --destination far --json | jq -r "$1"
}

earlier_value() { # KEY
	"$lifeboat" get latest "$1" -o raw --config job.yml --destination far --timeline "$first"
}

write() { # SERVER COUNT
	for ((n = 0; n < $2; n++)); do etcd_ctl_at "$1" put "key$n" $RANDOM$RANDOM >/dev/null; done
}

start_own() { # [OPTION...]
	etcd_start own "$(etcd_versions | tail -n 1)" "$D/own" --unsafe-no-fsync "$@"
	snap_to own
}

restart_empty() {
	etcd_stop own
	rm -r "$(etcd_home own)/data"
	etcd_relaunch own
	etcd_wait own
}

# Set $before to the value of key0, and $first to its timeline.
back_up_and_lose() {
	start_own
	write own 5
	before=$(etcd_ctl_at own get key0 --print-value-only)
	run -0 once
	first=$(copies '.[0].timeline')
	restart_empty
}

@test "each run copies a verified snapshot of one timeline, and prunes" {
	for _ in 1 2 3; do
		write one 1
		sleep 1         # retention counts the snapshots of one second as one
		run -0 once --listen "$(etcd_url one | cut -d / -f 3)"
		[[ $output == *"info  health ok=true"* ]]
		[[ $output != *" warn "* && $output != *" error "* ]]
	done
	[ "$(copies 'map(.verdict) | join(" ")')" = "verified verified" ]
	[ "$(for f in far/*.tar.zst; do manifest "$f" .timeline.id; done | uniq | wc -l)" -eq 1 ]
	run ! compgen -G 'far/*.changes'
}

@test "a failed snapshot or copy fails the run and the ping, despite recent copies" {
	ping_to /check
	cat c.yml >>job.yml
	run -0 once
	run -1 "$lifeboat" daemon run --once --config job.yml --dir "$folder" \
		--endpoints "127.0.0.1:$(etcd_ports 1)"
	[[ $output == *"error health ok=false"*"no snapshot was taken"* ]]
	mv far gone
	run -1 once
	[[ $output == *"error health ok=false"*"destination 'far' was not updated"* ]]
	[ "$(cut -d ' ' -f 1 pings | xargs)" = "/check /check/fail /check/fail" ]
}

# The new etcd has almost as many revisions, so a listing alone shows no loss.
@test "an etcd that restarted empty fails every run until the reset is accepted" {
	start_own
	write own 12
	run -0 once
	kept=$(echo far/*.tar.zst)
	restart_empty
	for _ in {1..10}; do etcd_ctl_at own put only $RANDOM; done
	for _ in 1 2 3; do
		run -1 once
		[[ $output == *"health ok=false"*"etcd lost its data"* ]]
		write own 3
	done
	run -4 "$lifeboat" get latest only -o raw --config job.yml --destination far
	[[ $output == *"etcd lost its data"* ]]
	run -0 job snapshot save --accept-reset
	write own 1
	run -0 once
	[ -e "$kept" ]
}

@test "an etcd that clients have refilled gets one warning, and a new timeline" {
	back_up_and_lose
	write own 9
	run -0 once
	[[ $output == *" warn "*"history has changed since revision 6"*"restarted empty"* ]]
	[ "$(earlier_value key0)" = "$before" ]
	write own 1
	run -0 once
	[[ $output != *"history has changed"* ]]
}

@test "an etcd that was found empty still fails after it has outgrown its old revision" {
	back_up_and_lose
	run -1 once
	write own 9
	run -1 once
	[[ $output == *"etcd lost its data"* ]]
	[ "$(earlier_value key0)" = "$before" ]
}

@test "a snapshot that is not verified fails the run" {
	long "three members, and an election"
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$D/three" 3 --unsafe-no-fsync
	snap_to m1 m2 m3
	run -0 once
	run -0 "$lifeboat" status --config job.yml --destination far
	[[ $output != *"no backups from"* ]]
	etcd_kill m3
	until_true write m1 1
	run -1 once
	[[ $output == *"health ok=false"*"is not verified"* ]]
}

@test "a restore ends the alarm about lost data" {
	start_own
	write own 12
	run -0 once
	"$lifeboat" snapshot export far/latest etcd.db --safe-revision now
	restart_empty
	run -1 once
	restore_with_same_id own etcd.db
	run -0 once
	"$lifeboat" get latest key11 -o raw --config job.yml --destination far
}

# Write more than the lost data had, and check the next backup.
continues() {
	write own 12
	before=$(etcd_ctl_at own get key0 --print-value-only)
	sleep 1                 # snapshots are named and dated to the second
	run -0 once
	[ "$("$lifeboat" get far/latest key0 -o raw)" = "$before" ]
}

# Restore the timeline $first, with a new cluster ID.
restore_first() {
	local peer

	peer=$(grep -z -A 1 -x -- --initial-advertise-peer-urls "$(etcd_home own)/args" |
		tail -z -n 1 | tr -d '\0')
	etcd_stop own
	rm -r "$(etcd_home own)/data"
	"$lifeboat" restore data-dir far/latest --timeline "$first" --safe-revision now \
		--data-dir "$(etcd_home own)/data" --name own --initial-cluster "own=$peer" \
		--initial-advertise-peer-urls "$peer"
	etcd_relaunch own
	etcd_wait own
}

# Check that a run reports the loss, and that the hint leads to the last data.
reports_loss() { # [COMMAND THAT RUNS `once`...]
	sleep 1
	run -1 "$@" once
	sleep 1
	[[ $output == *"health ok=false"*"etcd lost its data"* && $output != *"another cluster"* ]]
	run -4 "$lifeboat" get latest key0 -o raw --config job.yml --destination far
	[[ $output =~ with\ --timeline\ ([0-9]+-[0-9a-f]{8}) ]]
	first=${BASH_REMATCH[1]}
	[ "$(earlier_value key0)" = "$before" ]
}

@test "the loss of a restored etcd is not taken for an earlier loss" {
	back_up_and_lose
	reports_loss
	job snapshot save --accept-reset
	for _ in 1 2; do
		restore_first
		continues
		restart_empty
		reports_loss
	done
	for _ in 1 2 3; do
		write own 8
		reports_loss
	done
	job snapshot save --accept-reset
	continues
}

@test "every loss is reported, in a random sequence of restores and accepted resets" {
	local seed=${ONCE_SEED:-1}

	long "ten losses"
	roll() { ((seed = (seed * 1103515245 + 12345) % 2 ** 31, dice = seed / 65536 % $1, 1)); }
	start_own
	continues
	for _ in {1..10}; do
		restart_empty
		roll 3 && write own $dice
		reports_loss
		roll 4 && echo "step $dice"
		case $dice in
		0) restore_first ;;
		1) job snapshot save --accept-reset ;;
		2) "$lifeboat" snapshot export far/latest "$seed.db" --timeline "$first" \
			--safe-revision now
			restore_with_same_id own "$seed.db" ;;
		3) continue ;;
		esac
		continues
	done
}

@test "an accepted reset stays apart from the lost data while the clock goes back" {
	snap_need_preload
	back_up_and_lose
	reports_loss snap_faketime -5m
	run -1 snap_faketime -5m once
	[[ $output == *"restarted empty after revision 6;"* ]]
	sleep 1
	snap_faketime -5m job snapshot save --accept-reset
	write own 4
	before=$(etcd_ctl_at own get key0 --print-value-only)
	run -0 snap_faketime -5m once
	restart_empty
	reports_loss snap_faketime -10m
}

@test "signed runs continue one timeline, and notice a loss without the age key" {
	"$lifeboat" key create --identity backup.key --signing-key-file signing.key
	printf '%s\n' "recipients: $(age-keygen -y backup.key)" \
		"signing_key_file: $D/signing.key" >>job.yml
	start_own
	write own 12
	run -0 once
	"$lifeboat" get far/latest key11 -o raw --identity backup.key
	restart_empty
	for _ in {1..10}; do etcd_ctl_at own put only $RANDOM; done
	run -1 once
	[[ $output == *"health ok=false"*"etcd lost its data"* ]]
}

@test "another cluster with the same prefix and node name fails the run" {
	run -0 once
	start_own
	run -1 once
	[[ $output == *"health ok=false"*"another cluster"* ]]
}

@test "overlapping runs leave a usable destination, and cannot share a directory" {
	run -0 once
	write one 1
	once >first.log 2>&1 3>&- &
	run once
	wait $! || grep 'health ok=false' first.log
	[[ $status -eq 0 || $output == *"health ok=false"* ]]
	write one 1
	run -0 once
	"$lifeboat" snapshot verify --config job.yml --destination far

	snap_run daemon --listen off
	until_true logged started
	run -5 "$lifeboat" daemon run --once --config job.yml --dir "$folder" "${to[@]}"
}

@test "SIGTERM fails the run" {
	etcd_pause one
	"$lifeboat" daemon run --once --dir "$folder" "${to[@]}" --call-timeout 60s \
		>log 2>&1 3>&- &
	log=log
	until_true logged started
	kill $!
	wait $! || status=$?
	etcd_resume one
	[ "$status" -eq 1 ]
	logged 'health ok=false.*interrupted'
}

@test "a secret of root is accepted if only the group of the process can read it" {
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	# The other user cannot enter the parents of these directories.
	reads() { # OWNER MODE
		chown "$1" pod/url
		chmod "$2" pod/url
		env -C pod setpriv --reuid 1001 --regid 1001 --groups 2002 \
			/proc/self/fd/4 daemon check --config /proc/self/fd/5 --dir /proc/self/cwd \
			--ping-url-file url "${to[@]}" 4<"$lifeboat" 5<empty.yml
	}
	install -d -o 1001 pod
	install -m 644 /dev/stdin empty.yml <<<'node: pod'
	echo http://127.0.0.1:1/check >pod/url
	reads 0:1001 440
	reads 0:2002 440
	for refused in '0:1001 444' '0:1001 460' '1002:1001 440'; do
		# shellcheck disable=SC2086  # two arguments
		run -2 reads $refused
		[[ $output == *"accessible by users other than its owner"* ]]
	done
}

@test "a job compares a large etcd at once, because nothing could do so later" {
	long "a large database"
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$D/three" 3 --unsafe-no-fsync
	snap_to m1 m2 m3
	"$probe" "${to[@]}" fill 700 100000
	run -0 once
	write m1 1
	run -0 job snapshot save
	[ "$(copies 'map(.verdict) | join(" ")')" = "verified verified" ]
}

@test "a CronJob keeps its retention rules over ten days, with a pause and a restore" {
	long "forty runs"
	snap_need_preload
	sed -i 's/^retention: .*/retention: {age: 24h, daily: 4, at_least: 1}/' job.yml
	start_own
	for ((hours = 240; hours >= 0; hours -= 6)); do
		((hours > 210 || hours < 180)) || continue
		if ((hours == 150)); then
			"$lifeboat" snapshot export far/latest etcd.db --safe-revision now
			restore_with_same_id own etcd.db
			before=$(copies length)
		fi
		write own 1
		touch started
		snap_faketime "-${hours}h" once --cron '0 */6 * * *'
		find far -type f -newer started -exec touch -d "$hours hours ago" {} +
	done
	copies '.[].file'
	[ "$(copies 'all(.verdict == "verified")')" = true ]
	# The last day has four or five runs, and up to three more days have one.
	[ $(($(copies length) - before)) -ge 6 ]
	[ $(($(copies length) - before)) -le 9 ]
	"$lifeboat" status --config job.yml --destination far
	[ "$("$lifeboat" get latest key0 -o raw --config job.yml --destination far)" = \
		"$(etcd_ctl_at own get key0 --print-value-only)" ]
}
