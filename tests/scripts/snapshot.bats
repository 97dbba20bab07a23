#!/usr/bin/env bats
# What `lifeboat-provision snapshot` and `status` report when hosts disagree.
# shellcheck disable=SC2154  # set by run and mock/hosts.bash

load mock/hosts

# Let `save` on HOST print a manifest with these member results, and exit.
saves() { # HOST EXIT-CODE VERDICT RESULT...
	local manifest

	manifest=$(jq -cn --arg verdict "$3" '{name: "s", $verdict,
		database: {revision: 7},
		members: [{result: $ARGS.positional[]}]} | tojson' --args "${@:4}")
	rule "^$1 wait .* save " "exit: $2, stdout: $manifest"
}

@test "save reports the snapshots that were taken, and why it fails" {
	saves "$h1" 3 verified equal equal different
	saves "$h2" 3 verified equal equal different
	saves "$h3" 3 diverged different different equal
	run -3 provision snapshot save
	[ "$(grep -c ' s  verified, revision 7' <<<"$output")" -eq 2 ]
	[[ ${lines[-1]} == *"different data: 3 of 3 hosts took a snapshot, 2 verified"* ]]
	run -3 --separate-stderr provision snapshot save --json
	jq -e 'map(.snapshot.verdict) == ["verified", "verified", "diverged"]' \
		<<<"$output"
	no_rules
	saves "$h1" 1 verified equal
	saves '.*' 0 verified equal
	run -1 provision snapshot save
	[[ ${lines[-1]} == *"all hosts took a snapshot, but 1 of 3 could not copy it" ]]
}

@test "the snapshots of a host that cannot be queried are unknown" {
	rule "^$h3 create .* backups " 'status: 500'
	run -1 provision snapshot list
	[ "$(grep -c ' one.tar.zst ' <<<"$output")" -eq 2 ]
	[[ ${lines[-1]} == *"the list is incomplete: 1 of 3 etcd hosts"* ]]
	run -0 provision snapshot fetch latest
	[[ $output == *"cannot list $h3, which may have newer backups"* ]]
	run -1 provision snapshot fetch other
	[[ ${lines[-1]} == *"1 of the 3 locations could not be listed"* ]]
}
