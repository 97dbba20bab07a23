#!/usr/bin/env bats
# `lifeboat defrag`, and the daemon's warning before etcd reaches its quota.
# shellcheck disable=SC2154,SC1091  # set by run, lib.sh and snap.bash

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	lifeboat=$etcd_root/${BUILD:-build}/lifeboat
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() { etcd_teardown; }

start() { # VERSION COUNT [QUOTA]
	etcd_cluster_start "$1" "$etcd_dir/$1" "$2" --unsafe-no-fsync -- \
		--quota-backend-bytes "${3-4000000}" --backend-batch-limit 1
	snap_to m1
}

# Write until etcd is full.  Each "N" in KEY becomes the number of the write.
fill() { # KEY
	local i

	for ((i = 0; i < 100; i++)); do
		etcd_put_noise m1 "${1//N/$i}" 200000 || break
	done
	until_true has_alarm
}

has_alarm() { [[ $(etcd_ctl_at m1 alarm list) == *NOSPACE* ]]; }

field() { # NAME FIELD
	etcd_ctl_at "$1" endpoint status -w json | jq ".[0].Status.$2"
}

defrag() { "$lifeboat" defrag --dir "$folder" "${to[@]}" "$@"; }

@test "a full cluster accepts writes again, and keeps its keys" {
	for version in $(etcd_versions); do
		start "$version" 3
		etcd_ctl_at m1 put /registry/pods/shop/web kept
		fill /registry/secrets/shop/big

		run -0 defrag --dry-run
		[[ $output == *"of the 3.8 MiB quota"* ]]
		[[ $output =~ "secrets "[0-9.]+" "[KM]"iB ("[5-9][0-9]"% history)" ]]
		[[ $output == *follower*follower*"leader would be"*"nothing was changed"* ]]
		has_alarm
		[ -z "$(ls "$folder")" ]
		etcd_ctl_at m1 get --rev 2 none

		run -0 defrag
		[[ $output == *snapshot*verified*follower*follower*leader*disarmed* ]]
		for member in m1 m2 m3; do
			[ "$(field $member dbSize)" -lt 1000000 ]
		done
		etcd_put_noise m2 /new 200000
		[[ $(etcd_ctl_at m3 get /registry/pods/shop/web) == *kept ]]
		# The snapshot has the history that was discarded.
		"$lifeboat" snapshot info latest --dir "$folder" --json |
			jq -e '.rows > 3'

		etcd_kill m3
		run -4 defrag
		[[ $output == *"all etcd members must be healthy"*"m3: "* ]]
		etcd_kill m1
		etcd_kill m2
		empty_folder
	done
}

@test "the alarm stays until the current keys fit" {
	for version in $(etcd_versions); do
		start "$version" 1
		fill /app/N
		etcd_stop m1
		printf '%s\0' --quota-backend-bytes 500000 >>"$(etcd_home m1)/args"
		etcd_relaunch m1
		etcd_wait m1
		run -4 defrag --skip-snapshot
		[[ $output == *"/app/ "*"etcd still rejects writes"* ]]
		has_alarm
		[ -z "$(ls "$folder")" ]

		etcd_ctl_at m1 del --prefix /app/
		run -0 --separate-stderr defrag --skip-snapshot --json
		jq -se '.[-1].how == "done" and any(.how == "was disarmed")' <<<"$output"
		etcd_ctl_at m1 put new key
		etcd_kill m1
	done
}

@test "a full learner is named, and the advice makes etcd accept writes" {
	version=$(etcd_versions | tail -n 1)
	# A leader's database can grow much faster, and must not be full first.
	start "$version" 1 500000000
	until_true has_cluster_version m1
	mapfile -t ports < <(etcd_ports 2)
	cluster=$(etcd_ctl_at m1 member add m2 --learner \
		--peer-urls "http://127.0.0.1:${ports[1]}" |
		sed -n 's/^ETCD_INITIAL_CLUSTER="\(.*\)"/\1/p')
	run -0 defrag --dry-run
	[[ $output == *"learners cannot be defragmented"*"unknown size"* ]]
	etcd_prepare m2 "$version" "$etcd_dir/m2" http "${ports[@]}" "$cluster" \
		--initial-cluster-state existing --quota-backend-bytes 3000000 \
		--backend-batch-limit 1 --heartbeat-interval 20 --election-timeout 200
	etcd_launch m2 "$version" "$etcd_dir/m2" "http://127.0.0.1:${ports[0]}"
	until_true etcd_ctl_at m2 endpoint status
	# The leader may learn the client URL after the learner has begun to serve it.
	is_listed() { etcd_ctl_at m1 member list | grep -F "$(etcd_url m2)"; }
	until_true is_listed
	run -0 defrag --skip-snapshot
	[[ $output == *"learners cannot be defragmented"*"of the 2.9 MiB quota"* ]]

	fill /big
	for option in --dry-run --skip-snapshot; do
		run -4 defrag $option
		[[ $output =~ "the learner m2 is full".*"'etcdctl "([^\']*) ]]
		read -ra advice <<<"${BASH_REMATCH[1]}"
		has_alarm
	done
	etcd_ctl_at m1 "${advice[@]}"
	run -0 defrag --skip-snapshot
	etcd_put_noise m1 /new 200000
	run ! has_alarm
}

@test "nothing is compacted without a snapshot, or with a CORRUPT alarm" {
	start "$(etcd_versions | tail -n 1)" 1
	etcd_ctl_at m1 put key old
	etcd_ctl_at m1 put key new
	run ! "$lifeboat" defrag --dir missing "${to[@]}"
	[[ $output == *"etcd was not changed"*"--skip-snapshot"* ]]
	curl -fsS "$(etcd_url m1)/v3/maintenance/alarm" \
		-d '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": "1"}'
	run -3 defrag --skip-snapshot
	[[ $output == *"CORRUPT alarm"* ]]
	etcd_ctl_at m1 alarm disarm
	[[ $(etcd_ctl_at m1 get --rev 2 key) == *old ]]
}

@test "the hint for a directory of another cluster works" {
	start "$(etcd_versions | tail -n 1)" 1
	save
	etcd_start other "$(etcd_versions | tail -n 1)" "$etcd_dir/other"
	snap_to other
	run -4 defrag
	[[ $output == *"run 'lifeboat snapshot save --new-cluster' once"* ]]
	"$lifeboat" snapshot save --new-cluster --dir "$folder" "${to[@]}"
	run -0 defrag
}

@test "a member that stalls for longer than one request causes no refusal" {
	long
	start "$(etcd_versions | tail -n 1)" 3
	etcd_pause m3
	"$lifeboat" defrag --dir "$folder" "${to[@]}" 3>&- &
	snap_register defrag $!
	# This is the length of the stall; a request times out after 5 seconds.
	sleep 8
	etcd_resume m3
	wait $!
}

serves() { curl -sS "$(metrics_url)$1" | tee page | grep -qe "$2"; } # PATH PATTERN

# Start a daemon, and after its first snapshot fill etcd to 80% of the quota.
watch_filling() { # VERSION [OPTION...]
	start "$1" 1
	etcd_ctl_at m1 put /registry/pods/shop/web small
	snap_run daemon --listen 127.0.0.1:0 --pitr-window 0 "${@:2}"
	until_true logged verdict=verified
	until_true serves /status '^database .* of the 3.8 MiB quota$'
	until [ "$(field m1 dbSize)" -gt 3200000 ]; do
		etcd_put_noise m1 "/registry/events/shop/$((++n))" 200000
	done
	kill -HUP "$daemon"
}

streams() { # the number of snapshots that m1 has sent
	curl -fsS "$(etcd_url m1)/metrics" |
		sed -n 's/^grpc_server_started_total{grpc_method="Snapshot".* //p'
}

@test "the daemon warns before the quota, with figures from its newest snapshot" {
	watch_filling "$(etcd_versions | tail -n 1)"
	until_true serves /status "nearly full: .*largest parts in snapshot "
	run ! grep 'events ' page
	[ "$(streams)" -eq 1 ]

	kill -USR1 "$daemon"
	until_true serves /status "nearly full: .*events .*'lifeboat defrag'"
	[ "$(streams)" -eq 2 ]
	serves /healthz.json '"largest": ".*events '
	test -f "$folder/$(jq -r .database.snapshot page)"
	serves /metrics '^lifeboat_database_quota_bytes 4000000$'
	grep '^lifeboat_database_largest_part_bytes{part="' page
	grep -x 'lifeboat_database_nospace 0' page

	# A failed measurement does not lose the figures.
	etcd_stop m1
	kill -HUP "$daemon"
	until_true serves /status '^database .*unknown'
	etcd_relaunch m1
	etcd_wait m1
	kill -HUP "$daemon"
	until_true serves /status "nearly full: .*events "
	[ "$(streams)" -eq 0 ]
	# One line is from the read, and one from the return of the warning.
	[ "$(grep -c 'largest parts.*events ' "$log")" -eq 2 ]
}

@test "with encrypted snapshots, the warning points to the dry run" {
	long "another full database"
	age-keygen -o key
	watch_filling "$(etcd_versions | tail -n 1)" --recipients "$(age-keygen -y key)"
	until_true serves /status \
		"nearly full: .*unused pages.*is encrypted.*'lifeboat defrag --dry-run'"
	[ "$(streams)" -eq 1 ]
}

@test "the warning stays when etcd stops serving /metrics" {
	long "another full database"
	version=$(etcd_versions | grep '3\.5\.' | tail -n 1)
	[ -n "$version" ] || skip "etcd 3.5 is not installed"
	watch_filling "$version"
	until_true serves /status 'nearly full'
	etcd_stop m1
	kill -HUP "$daemon"
	until_true serves /status '^database .*unknown'
	printf '%s\0' --listen-client-http-urls http://127.0.0.1:0 >>"$(etcd_home m1)/args"
	etcd_relaunch m1
	etcd_wait m1
	run ! curl -fsS "$(etcd_url m1)/metrics"
	kill -HUP "$daemon"
	until_true serves /status 'nearly full: .* of the 3.8 MiB quota'
}

@test "without /metrics, the quota comes from the configuration of k3s" {
	version=$(etcd_installed | grep '3\.5\.' | tail -n 1)
	[ -n "$version" ] || skip "etcd 3.5 is not installed"
	etcd_start m1 "$version" "$etcd_dir/c" --unsafe-no-fsync -- \
		--quota-backend-bytes 1180000 --listen-client-http-urls http://127.0.0.1:0
	head -c 1000000 /dev/zero | tr '\0' x |
		"$(etcd_bin "$version")/etcdctl" --endpoints "$(etcd_url m1)" put big
	export LIFEBOAT_HOST_ROOT=$PWD/host
	config=host/var/lib/rancher/k3s/server/db/etcd/config to=()
	mkdir -p ${config%/*}
	echo "listen-client-urls: $(etcd_url m1)" >$config
	run -0 defrag --dry-run
	[[ $output == *"of the 2.0 GiB quota"* ]]

	echo 'quota-backend-bytes: 1.18e+06' >>$config
	run "$lifeboat" doctor --json
	[[ $output == *nearly-full* ]]
	snap_run daemon --listen 127.0.0.1:0 --pitr-window 0
	until_true serves /status 'nearly full: .* of the 1.1 MiB quota'

	sed -i '1s,:[0-9]*$,:1,' $config
	run -0 defrag --dry-run --endpoints "$(etcd_url m1)"
	[[ $output == *"quota unknown"* ]]
}

@test "the alert names the largest part, and also fires without it" {
	promtool=$("$etcd_root/scripts/promtool" --list) ||
		skip "there is no promtool; see scripts/promtool"
	cat >test.yml <<-END
	rule_files: [$etcd_root/share/prometheus/lifeboat.rules.yml]
	tests:
	- interval: 1m
	  input_series:
	  - {series: 'lifeboat_database_size_bytes{instance="a"}', values: 90+0x9}
	  - {series: 'lifeboat_database_size_bytes{instance="b"}', values: 80+0x9}
	  - {series: 'lifeboat_database_size_bytes{instance="c"}', values: 79+0x9}
	  - {series: 'lifeboat_database_quota_bytes{instance="a"}', values: 100+0x9}
	  - {series: 'lifeboat_database_quota_bytes{instance="b"}', values: 100+0x9}
	  - {series: 'lifeboat_database_quota_bytes{instance="c"}', values: 100+0x9}
	  - series: lifeboat_database_largest_part_bytes{instance="a",part="pods"}
	    values: 50+0x9
	  promql_expr_test:
	  - expr: count by (instance, part) (ALERTS{alertname=~".*NearlyFull",alertstate="firing"})
	    eval_time: 6m
	    exp_samples:
	    - {labels: '{instance="a",part="pods"}', value: 1}
	    - {labels: '{instance="b"}', value: 1}
	END
	"$promtool" test rules test.yml
}
