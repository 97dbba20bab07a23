#!/usr/bin/env bats
# `diff` and `log` on the change logs of mock hosts.
# shellcheck disable=SC2154  # set by run and mock/hosts.bash

load mock/hosts

@test "diff compares two points in time on the hosts" {
	rm "$MOCK_DIR"/snapshots/*
	cp "$root"/tests/data/released/6c1e28a/changes/* "$MOCK_DIR/snapshots"
	run -0 "$bin/lifeboat" diff latest latest --revision 3 --to-revision 4 \
		--cluster cluster.yml
	[[ $output == *"configmaps/c3"$'\n'"1 added, 0 removed, 0 changed" ]]
	run -0 "$bin/lifeboat" diff latest latest --revision 3 \
		--until 2026-12-26T15:52:59.600Z --cluster cluster.yml
	[[ $output == *"configmaps/c4"$'\n'"2 added, 0 removed, 0 changed" ]]
	# A host that is down may have a later revision.
	MOCK_UNREACHABLE=$h2 run -1 "$bin/lifeboat" ls --revision 33 \
		--cluster cluster.yml
}

@test "a signal during a download leaves no container on the host" {
	rule ' archive lifeboat-onhost' 'hold: "never"'
	"$bin/lifeboat" ls one --cluster cluster.yml >/dev/null 2>&1 3>&- &
	started+=("$!")
	await requested ' archive lifeboat-onhost'
	kill "$!"
	exits "$!" 1
	await lacks "$h1" lifeboat
}
