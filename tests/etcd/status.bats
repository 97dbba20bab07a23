#!/usr/bin/env bats
# Every form of the status, with real daemons: the command, HTTP, the page in a
# browser, --destination and --ssh.
# run, lib.sh and snap.bash set variables, and jq has its own.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031

load one
load status
load pages.sh

setup() {
	one_setup
	lifeboat=$etcd_root/${BUILD:-build}/lifeboat
	cd "$D" || return 1
	mkdir nas
}

new_recipient() { age-keygen 2>/dev/null | age-keygen -y; }

reports() { # ADDRESS JQ-FILTER
	curl -s "http://$1/healthz.json" | jq -e "$2" >/dev/null
}

# Start a daemon that copies to nas/, and set $at to its address.
start_daemon() { # NODE DESTINATION-NAME [OPTION...]
	folder=$D/$1
	mkdir -p "$folder"
	jq -n --arg name "$2" --arg url "$D/nas" --arg every "${check_every-1s}" \
		'{destinations: [{$name, $url}], reconcile: {$every}}' >"$1.yml"
	snap_run "daemon-$1" --config "$1.yml" --node "$1" --jitter 0s \
		--listen 127.0.0.1:0 "${@:3}"
	until_true logged 'verdict=verified'
	at=$(metrics_url)
	at=${at#http://}
	until_true reports "$at" '.destinations[0].nodes | any(.snapshot_time)'
}

# Check that every form of the status has this result.
all_agree() { # true|false
	local code=1 http=503 word=failing metric=0 heading=Failing

	[ "$1" = false ] || code=0 http=200 word=ok metric=1 heading=Healthy
	run -"$code" "$lifeboat" status --listen "$at"
	[[ $output == "health     $word: "* ]]
	run -"$code" "$lifeboat" status --listen "$at" --json
	[ "$(jq -c '[.healthy, .destinations[0].healthy]' <<<"$output")" = "[$1,$1]" ]
	run -"$code" "$lifeboat" status --destination "$D/nas"
	[[ $output == *"health     $word"* ]]
	run -"$code" "$lifeboat" status --destination "$D/nas" --json
	[ "$(jq .healthy <<<"$output")" = "$1" ]
	[ "$(curl -s -o /dev/null -w '%{http_code}' "http://$at/healthz")" = $http ]
	curl -s "http://$at/metrics" >metrics
	grep -x "lifeboat_healthy $metric" metrics
	grep -x "lifeboat_destination_healthy{.*} $metric" metrics
	curl -s "http://$at/" | grep "id=\"health\" class=\"$word\">$heading: "
}

@test "every printed time has one format, and --at accepts it in another zone" {
	local format='[0-9]{4}(-[0-9]{2}){2} ([0-9]{2}:){2}[0-9]{2}(\.[0-9]{3})?\+05:45'
	local command time

	is_copied() { "$lifeboat" log "$D/nas" 2>&1 | grep -q ' delete '; }
	export TZ=XXX-5:45
	etcd_ctl_at one put /registry/configmaps/shop/a \
		'{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"a"}}'
	start_daemon n1 nas
	etcd_ctl_at one del /registry/configmaps/shop/a
	until_true is_copied
	until_true reports "$at" '.recoveryWindows[0]'
	# On an idle etcd, the daemon confirms more often than it writes.
	sleep 1
	"$lifeboat" status --listen "$at" >status.txt
	kill "$daemon"
	wait "$daemon"
	"$lifeboat" status --destination "$D/nas" >destination.txt
	"$lifeboat" snapshot list --dir "$folder" >list.txt
	"$lifeboat" log "$folder" >log.txt 2>&1
	"$lifeboat" undelete "$folder" --list >undelete.txt 2>&1

	for command in status destination list log undelete; do
		cat $command.txt
		grep -qE "$format" $command.txt
		run ! grep -E '[0-9]:[0-9]{2}' <(sed -E "s/$format//g" $command.txt)
	done
	# The time of a snapshot, such as the next one, may be outside the window.
	while read -r time; do
		TZ=YYY3:30 run "$lifeboat" ls "$folder" --at "$time"
		[[ $status -eq 0 || $output == *"is outside the recovery window"* ]]
	done < <(grep -hoE "$format" ./*.txt | sort -u)
	# The bounds of a recovery window and the changes are inside it.
	grep -hE '^recovery|restores from' {status,destination,list}.txt >inside
	[ "$(wc -l <inside)" -ge 3 ]
	grep -hE 'configmaps/a' log.txt undelete.txt >>inside
	while read -r time; do
		TZ=YYY3:30 run -0 "$lifeboat" ls "$folder" --at "$time"
	done < <(grep -oE "$format" inside | sort -u)
}

@test "the exit code, JSON, /healthz, the metrics and the page agree" {
	start_daemon n1 nas
	all_agree true
	run -0 "$lifeboat" status --listen "$at"
	[[ $output == *"copies     nas: restores "*"; lag "* ]]
	[[ $output == *"not encrypted"*"nas: it has never been drilled"* ]]
	[[ $output == *"off-site   if all nodes were lost now, a restore from 'nas'"* ]]
	run ! grep -E '^lifeboat_(destination_drill|drill|changes_verified)' metrics

	write_receipt nas false 'no key matches'
	until_true reports "$at" '.healthy | not'
	all_agree false
	run -1 "$lifeboat" status --destination "$D/nas"
	[[ $output == *"failed: no key matches"* ]]

	write_receipt nas true
	until_true reports "$at" .healthy
	all_agree true
	grep -x 'lifeboat_destination_drill_ok{destination="nas"} 1' metrics
}

@test "--destination fails if the backups are old, gone or unreadable" {
	snap_need_preload
	start_daemon n1 nas
	etcd_ctl_at one put another revision
	until_true reports "$at" '.destinations[0].recoveryWindows != []'
	etcd_stop daemon-n1
	run -0 snap_faketime +10m "$lifeboat" status --destination "$D/nas"
	run -1 snap_faketime +20m "$lifeboat" status --destination "$D/nas"
	[[ $output == *"n1    behind"*"the change log is 20m"* ]]

	# Without a change log, the schedule sets the limit.
	rm nas/*.changes
	echo 'interval: 1h' >hourly.yml
	run -0 snap_faketime +1h "$lifeboat" status --destination "$D/nas" -c hourly.yml
	run -1 snap_faketime +3h "$lifeboat" status --destination "$D/nas" -c hourly.yml
	[[ $output == *"the newest snapshot in destination"*" is 3h"* ]]

	rm nas/*
	run -1 "$lifeboat" status --destination "$D/nas"
	[[ $output == *"can restore nothing: it has no usable snapshot"* ]]
	run -6 "$lifeboat" status --destination "$D/absent"
}

@test "without a daemon, the status is not healthy, and says what to do" {
	run -6 "$lifeboat" status --dir absent --listen 127.0.0.1:1
	[[ $output == *"lifeboat daemon install"* ]]
	save
	run -1 --separate-stderr "$lifeboat" status --dir "$folder" \
		--listen 127.0.0.1:1 --json
	jq -e '.unreachable and .healthy == false and .running == false' <<<"$output"
	snap_run daemon --listen off
	until_true logged started
	run -1 "$lifeboat" status --dir "$folder" --listen 127.0.0.1:1
	[[ $output == *"give its address with --listen"* ]]
}

# ---- the page

# Load the page in four views, and check what must be true in every state.
# Set LIFEBOAT_SCREENSHOTS to a directory to look at the results.
browse() { # STATE
	local pictures=${LIFEBOAT_SCREENSHOTS:-$D}/$1

	mkdir -p "$pictures"
	python3 "$BATS_TEST_DIRNAME/browser.py" --screenshots "$pictures" \
		"http://$at/" {320,1000}-{light,dark} >views.json
	jq -r '."320-light".text' views.json | tee text
	all_views '.overflow == 0'
	all_views ".requests == [\"http://$at/\"]"
	all_views '.tags - ["script", "img"] == .tags'
	all_views '.labels | length >= 2 and
		([range(1; length) as $i | .[$i - 1].right <= .[$i].left] | all)'
	[ "$(jq -r '."320-light".background' views.json)" = 'rgb(255, 255, 255)' ]
	[ "$(jq -r '."320-dark".background' views.json)" = 'rgb(13, 17, 23)' ]
}

all_views() { # JQ-FILTER
	jq -e "all($1)" views.json >/dev/null ||
		{ echo "not true in all views: $1"; return 1; }
}

@test "a browser shows the page on a phone and in dark mode, in good and bad states" {
	long "Chromium starts twice"
	command -v chromium || skip "chromium is not installed"
	name='<img src=x>&amp;"'$(printf 'w%.0s' {1..70})
	start_daemon n1 "$name"
	etcd_ctl_at one put another revision
	until_true reports "$at" '.recoveryWindows != [] and
		.destinations[0].recoveryWindows != []'
	browse good
	grep -F "If all nodes were lost now, a restore from '$name' would lack" text
	grep '^Healthy: ' text
	grep -x 'Backups are not encrypted.' text
	grep '^No drill is on record' text
	all_views '.lanes | length == 2 and
		all(index("window") and index("snapshot verified"))'

	write_receipt nas false '<script>alert(1)</script>'
	until_true reports "$at" '.healthy | not'
	browse bad
	grep 'a recovery might be impossible' text
	grep '^Failing: .*<script>alert(1)</script>' text
	all_views '(.title | startswith("Failing")) and (.lanes[1] | index("drill failed"))'
}

# ---- the whole cluster

# Start the mock host 127.0.0.N, named mN.  It shares this machine's loopback
# interface, where its daemon listens.
start_host() { # N ADDRESS
	local shell=$etcd_root/tests/scripts/mock/shell dir=$D/hosts/127.0.0.$1
	local namespaces=(unshare --map-root-user --mount --pid --uts --fork --kill-child)

	"${namespaces[@]}" --mount-proc true 2>/dev/null ||
		skip "creating user namespaces is not permitted"
	mkdir -p "$dir" bin shell
	cp "$shell/ssh" shell
	sed 's/--net/--uts/' "$shell/enter" >shell/enter
	cat >bin/ssh <<-END
	#!/bin/bash
	[[ " \$* " =~ \ (127\.0\.0\.[0-9])\  ]] || exit 255
	MOCK_DIR=$D/hosts/\${BASH_REMATCH[1]} exec "$D/shell/ssh" "\$@"
	END
	chmod +x bin/ssh shell/enter
	"${namespaces[@]}" "$shell/host-init" "$dir" >"$dir/log" 3>&- &
	snap_register "host-$1" $!
	disown $!
	until_true grep -q ready "$dir/log"
	pgrep -P $! >"$dir/pid"
	MOCK_DIR=$dir shell/enter sh -ec "hostname m$1; mkdir /etc/lifeboat
		echo 'listen: $2' >/etc/lifeboat/snapshotd.yml"
}

has_row() { grep -E "^$1\$" <<<"$output"; }

@test "--ssh and --destination show every member, and different recipients" {
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/three" 3 \
		--unsafe-no-fsync
	etcd_ctl_at m1 put a revision
	keys=("$(new_recipient)" "$(new_recipient)")
	for n in 1 2; do
		snap_to "m$n"
		start_daemon "m$n" nas --recipients "${keys[n - 1]}"
		start_host "$n" "$at"
	done
	start_host 3 127.0.0.1:1
	PATH=$D/bin:${lifeboat%/*}:$PATH
	until_true reports "$at" '[.destinations[0].nodes[] | select(.recipients)] |
		length == 2'

	LIFEBOAT_CONFIG=m1.yml run -0 bash -c \
		"$(step 2 docs/monitoring.md 'Check the whole cluster' | sed s/offsite/nas/)"
	has_row "m1 +active .* verified .* ${keys[0]:0:12}"
	has_row "m2 +active .* verified .* ${keys[1]:0:12}"
	has_row 'm3 +no backups( +-){4}'
	[[ $output == *"warning    the nodes have different recipients: m1 has "* ]]
	run -0 "$lifeboat" status --destination nas --config m1.yml --json
	jq -e '[.nodes[] | [.node, .active]] ==
		[["m1", true], ["m2", true], ["m3", false]]' <<<"$output"
	run -0 "$lifeboat" status --listen "$at"
	[[ $output == *"warning    nas: the nodes have different recipients"* ]]

	# A cluster.yml in the current directory does not change the command.
	touch cluster.yml
	run -1 bash -c "$(step 1 docs/monitoring.md 'Check the whole cluster' |
		sed s/cp/127.0.0./g)"
	has_row "127.0.0.1 +m1 +ok +[0-9].* +[0-9].* ${keys[0]:0:12}"
	has_row "127.0.0.2 +m2 +ok +[0-9].* +[0-9].* ${keys[1]:0:12}"
	has_row '127.0.0.3 +m3 +no daemon( +-){3}'
	has_row 'health +failing: healthy daemons: 2 of 3'
	has_row 'warning +127.0.0.1 and 127.0.0.2 are configured with different recipients'
	[ "$(grep -c 'never been drilled' <<<"$output")" -eq 1 ]

	# The daemon outlasts a restart of its etcd, but does not hide the outage.
	[[ $output != *interrupted* ]]
	etcd_kill m2
	until_true reports "$at" '.changes.reason != ""'
	run -1 "$lifeboat" status --ssh 127.0.0.1,127.0.0.2
	has_row '127.0.0.2 +m2 +ok .*'
	has_row 'warning +127.0.0.2: the change log is interrupted: .+'

	# A host is down, and another one is not named.
	echo 'Connection refused' >hosts/127.0.0.2/127.0.0.2.error
	run -1 --separate-stderr "$lifeboat" status --ssh 127.0.0.1,127.0.0.2 --json
	jq -e '.healthy == false and .hosts[0].status.healthy and
		(.hosts[1].reason | contains("refused")) and
		([.hosts[] | [.host, .member, .state]] | sort) == [
		[null, "m2", "unknown"], [null, "m3", "unknown"],
		["127.0.0.1", "m1", "ok"], ["127.0.0.2", null, "unknown"]]' <<<"$output"
}

@test "--ssh does not miss backups that a later check has found" {
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/three" 3 \
		--unsafe-no-fsync
	etcd_ctl_at m1 put a revision
	for n in 1 2; do
		snap_to "m$n"
		# A daemon checks again at once if its change log was still missing.
		check_every=10m start_daemon "m$n" nas --pitr-window 0
		start_host "$n" "$at"
	done
	until_true reports "$at" '.destinations[0].nodes | map(select(.active)) | length == 2'
	PATH=$D/bin:$PATH
	run -1 --separate-stderr "$lifeboat" status --ssh 127.0.0.1,127.0.0.2 --json
	jq -e 'def missed: [.warnings[] | scan("no backups from (.*)")[0]] | sort;
		(.hosts[0].status.destinations[0] | missed) == ["m2", "m3"] and
		missed == ["m3"]' <<<"$output"
}

@test "the page names the cluster, and quorum loss" {
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/three" 3 \
		--unsafe-no-fsync
	snap_to m1
	start_daemon m1 nas
	id=$(etcd_ctl_at m1 endpoint status -w fields | sed -n 's/^"ClusterID" : //p')
	curl -s "http://$at/" >page
	grep "<h1>etcd backups of cluster $(printf %x "$id") on m1<" page
	run -1 grep quorum page
	etcd_kill m2
	etcd_kill m3
	echo '{"cluster_name": "a<b"}' >m1.yml
	# A reload makes the daemon ask etcd at once.
	says_quorum() {
		kill -HUP "$daemon"
		sleep 0.2
		curl -s "http://$at/" | tee page | grep -q 'lost quorum.*lifeboat doctor'
	}
	until_true says_quorum
	grep '<title>m1: etcd backups of cluster a&lt;b<' page
}

@test "snapshot save and defrag run on the hosts of --ssh" {
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/three" 3 \
		--unsafe-no-fsync
	etcd_ctl_at m1 put a revision
	on() { MOCK_DIR=$D/hosts/127.0.0.$1 shell/enter sh -ec "$2"; } # N COMMAND
	for n in 1 2; do
		start_host "$n" off
		on "$n" "mkdir /backups; printf '%s\n' 'dir: /backups' \
			'endpoints: $(etcd_urls "m$n")' >/etc/lifeboat/snapshotd.yml"
	done
	PATH=$D/bin:$PATH both=(--ssh '127.0.0.1,127.0.0.2')
	run -0 "$lifeboat" snapshot save first "${both[@]}"
	has_row '127.0.0.2 +first +verified, revision 2'
	on 2 'ls /backups/first.tar.zst'
	run -0 "$lifeboat" defrag "${both[@]}"
	[[ $output == *snapshot*verified*follower*follower*leader*"etcd is defragmented"* ]]
	"$lifeboat" defrag "${both[@]}" --dry-run --json | jq -es 'last.what == "dry run"'

	# Another host has measured too little space for m3.
	id=$(etcd_ctl_at m3 endpoint status | cut -d , -f 2)
	snap_to m1
	run -4 "$lifeboat" defrag "${to[@]}" --skip-snapshot --disks "0$id=1 "
	[[ $output == *"not enough disk space to defragment m3"* ]]

	etcd_ctl_at m1 put b revision
	echo 'Connection refused' >hosts/127.0.0.2/127.0.0.2.error
	run -1 "$lifeboat" defrag "${both[@]}"
	[[ $output == *"etcd was not changed: 127.0.0.2"*refused* ]]
	run -1 "$lifeboat" snapshot save "${both[@]}"
	[[ $output == 127.0.0.1*verified*127.0.0.2*refused*"1 of 2 hosts took no snapshot" ]]
	etcd_kill m3
	run -4 "$lifeboat" defrag --ssh 127.0.0.1
	[[ $output == *"all etcd members must be healthy"* ]]
	etcd_ctl_at m1 get --rev 2 a
}

@test "--ssh succeeds only while every daemon is healthy" {
	start_daemon one nas
	start_host 1 "$at"
	PATH=$D/bin:$PATH
	run -0 "$lifeboat" status --ssh 127.0.0.1
	has_row '127.0.0.1 +one +ok .* none'
	write_receipt nas false 'no key matches'
	until_true reports "$at" '.healthy | not'
	run -1 "$lifeboat" status --ssh 127.0.0.1
	has_row '127.0.0.1 +one +failing .*'
	has_row 'problem +127.0.0.1: the last drill .* failed: no key matches; repeat it.*'
}
