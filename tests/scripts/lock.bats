#!/usr/bin/env bats
# The cluster lock, and the containers of concurrent and killed runs.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run and mock/hosts.bash

load mock/hosts

# Start a command that holds the lock until `release go`.
start_holder() {
	rule "wait .* swap clean" 'hold: "go"'
	start holder restore cleanup
	holder=$pid
	await requested "wait .* swap clean"
}

only_reads() { ! grep -vE '^[^ ]+ (version|inspect) ' "$MOCK_DIR/log"; }

@test "a second run touches no host until the first has finished" {
	start_holder
	for host in $h1 $h2 $h3; do
		await requested "$host wait .* swap clean"
	done
	clear_log
	# Another order of hosts, and an engine that needs a helper at once.
	operator bob "$h3" "$h2" "$h1"
	sed -i 's/v1.20.*/v1.30.3/; $a engine: kubeadm' cluster.yml
	rule "create .* kubeadm look" 'hold: "never"'
	start second provision up
	await printed second "waiting for 'lifeboat-restore' on "
	only_reads
	release go
	exits "$holder" 0
	await requested "create .* kubeadm look"
	for host in $h1 $h2 $h3; do has "$host" '^lifeboat-lock$'; done
}

@test "a run fails if a reachable host refuses the lock" {
	for failure in "$h1 create:500" "$h3 create:400" "$h2 attach:500" \
		"$h3 start:500" "$h2 inspect:500"; do
		no_rules
		rule "${failure%:*} lifeboat-lock" "status: ${failure#*:}"
		run ! restore cluster --snapshot one
		[[ $output == *"cannot lock the cluster: ${failure%% *}: "* ]]
		run ! requested ' (create|remove) lifeboat-onhost|(stop|update) '
		for host in $h1 $h2 $h3; do await lacks "$host" .; done
	done
}

@test "operators who reach different hosts cannot both hold the lock" {
	# The holder waits in its first request after taking the lock.
	rule "$h2 info" 'hold: "go", times: 1'
	MOCK_UNREACHABLE=$h1 start holder provision up
	await requested "$h2 info"

	operator bob "$h1" "$h2" "$h3"
	MOCK_UNREACHABLE="$h2 $h3" run -1 provision up
	[[ $output == *"1 of 3 etcd hosts are reachable, 2 needed: $h2"* ]]
	[[ $output == *"remove it from the cluster.yml"* ]]
	MOCK_UNREACHABLE=$h2 start second provision up
	await printed second "$h3 .*waiting for 'lifeboat-provision'"
	run ! requested "$h1 create"

	operator carol "$h1" "$h2"
	rm cluster.lifeboat
	MOCK_UNREACHABLE=$h2 run -1 provision up
	[[ $output == *"hint: all hosts of a new cluster must be reachable"* ]]
}

@test "the only surviving host can be locked, and that excludes others" {
	operator alice "$h3"
	MOCK_UNREACHABLE="$h1 $h2" start_holder
	operator bob "$h1" "$h2" "$h3"
	start second restore cleanup
	await printed second "$h3 .*waiting for 'lifeboat-restore'"
	release go
	exits "$holder" 0
	exits "$pid" 0
}

@test "a lock of an older release is respected on any host" {
	add_container "$h2" lifeboat-lock running 0 \
		'{"Labels": {"lifeboat.holder": "an older release"}}'
	add_container "$h2" lifeboat-onhost running
	clear_log
	fake_clock
	LD_PRELOAD=$faketime start second restore cleanup
	await printed second "waiting for an older release"
	advance +70
	exits "$pid" 5
	printed second "$h2: the cluster is locked by an older release"
	only_reads
}

@test "remove cleans the surviving hosts without a majority" {
	MOCK_UNREACHABLE="$h2 $h3" run provision remove --force
	[[ $output == *"only 1 of 3 hosts can be locked"* ]]
	[[ $output != *"cannot lock the cluster"* ]]
	requested "$h1 create lifeboat-lock"
	requested "$h1 create lifeboat-onhost"
}

@test "a lock container that was never started is removed" {
	add_container "$h1" lifeboat-lock created
	fake_clock
	LD_PRELOAD=$faketime start second restore cleanup
	await printed second "waiting for"
	advance +31
	exits "$pid" 0
}

@test "the next lock holder first removes the helpers of a killed run" {
	start_holder
	kill -KILL "$holder"
	exits "$holder" 137
	no_rules
	add_container "$h1" lifeboat-onhost running
	add_container "$h1" lifeboat-onhost.stale created 700
	add_container "$h1" lifeboat-drill running 90000
	# These may belong to commands that only read.
	add_container "$h2" lifeboat-onhost.fresh created
	add_container "$h2" lifeboat-onhost.saving running 700
	add_container "$h2" lifeboat-drill running 700
	clear_log
	run -0 restore cleanup
	[[ $(requested "$h1 (remove|create) lifeboat-onhost" | head -n 1) == \
		*" remove "* ]]
	await lacks "$h1" .
	await lacks "$h3" .
	await lacks "$h2" lock
	[ "$(containers "$h2" | xargs)" = \
		'lifeboat-drill lifeboat-onhost.fresh lifeboat-onhost.saving' ]
}

@test "a leftover that cannot be removed blocks a run only if it may write" {
	add_container "$h1" lifeboat-onhost-old created
	rule "remove lifeboat-onhost-old" 'status: 500'
	run -0 restore cleanup
	[[ $output == *"warning: cannot remove the leftover container"* ]]
	api "$h1" /containers/lifeboat-onhost-old/start -d ''
	run -1 restore cleanup
	[[ $output == *"restore: cannot remove the leftover container"* ]]
}

@test "a drill's containers stay while it runs, and go after it is killed" {
	rule "wait .* ask" 'hold: "go", times: 1'
	start first restore drill
	await requested "wait .* ask"
	before=$(containers "$h1")
	run -0 restore drill
	run -0 restore cleanup
	await lacks "$h1" lock
	[ "$(containers "$h1")" = "$before" ]

	kill -KILL "$pid"
	await lacks "$h1" lease
	has "$h1" drill
	run -0 restore drill --host "$h2"
	[ -z "$(containers "$h1")$(containers "$h2")" ]
}

@test "a helper that hangs is removed, and the lock is released" {
	fake_clock
	operator alice "$h1"
	LD_PRELOAD=$faketime start_holder
	advance +31m
	exits "$holder" 1
	printed holder "container 'lifeboat-onhost-.*' did not exit within 30 min"
	await lacks "$h1" .
}

@test "a restore stops if the data of an interrupted one cannot be removed" {
	add_control_plane
	echo '[{"id": "20260101T000000Z-r5-00", "phase": "begun"}]' \
		>"$MOCK_DIR/restores.json"
	rule "wait .* swap drop" 'exit: 1, stdout: "Input/output error"'
	run -1 restore cluster --snapshot "$archive"
	[[ $output == *"Input/output error"*"the old data is unchanged"* ]]
}
