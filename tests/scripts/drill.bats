#!/usr/bin/env bats
# The result of a cluster's drill, and when it marks a snapshot as damaged.
# shellcheck disable=SC2154  # set by run and mock/hosts.bash

load mock/hosts

# Run a drill in which the first snapshot fails, and the second would pass.
# ROUND makes the rules differ, so that each counts its requests from zero.
drill_fails() { # ROUND ON MEMBERS
	cp "$archive" "$MOCK_DIR/snapshots/two.tar.zst"
	operator alice "$h1"
	no_rules
	rule "$2" "round: $1, times: 1, $3"
	rule "wait .* ask" "round: $1, times: 1, exit: 1"
	run restore drill
}

@test "an etcd that exits fails the drill, but does not mark an intact snapshot" {
	drill_fails 1 "start lifeboat-drill" 'exit: 2'
	[ "$status" -eq 3 ]
	[[ $output == *"exits right after starting"*"the newest usable one is"* ]]
	run ! requested ' verify '
}

@test "the last line of a cluster's drill says whether it passed" {
	operator alice "$h1"
	run -0 "$bin/lifeboat" snapshot drill --cluster cluster.yml
	[[ ${lines[-1]} == "drill passed: "* && $output != *"as expected"* ]]
	run -0 "$bin/lifeboat" snapshot drill --cluster cluster.yml --verbose
	[[ ${lines[-1]} == "drill passed: "* && ${lines[-2]} == *"as expected"* ]]
	run -6 "$bin/lifeboat" snapshot drill absent --cluster cluster.yml
	[[ ${lines[-1]} == "drill failed"* ]]
}

@test "Docker errors and a killed etcd do not mark the snapshot as damaged" {
	round=0
	while IFS='|' read -r on members message; do
		drill_fails $((++round)) "$on" "$members"
		echo "$on, $members: $output"
		[ "$status" -ne 0 ]
		[ "$status" -ne 3 ]
		[[ $output == *"$message"* ]]
		run ! requested ' verify '
	done <<-'END'
	inspect lifeboat-drill|status: 404|injected failure
	inspect lifeboat-drill|status: 500|injected failure
	wait .* data-dir|body: "{"|unexpected response from Docker
	wait .* data-dir|stdout: "{}"|unexpected response from Docker
	start lifeboat-drill|exit: 137|the drill is inconclusive
	start lifeboat-drill|exit: 2, oom: true|the drill is inconclusive
	END
}
