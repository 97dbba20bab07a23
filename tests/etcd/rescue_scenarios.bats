#!/usr/bin/env bats
# `lifeboat rescue` after particular disasters; see oracle/rescue_scenarios.py.
# shellcheck disable=SC1091

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/rescue.bash"
}

scenarios() { # MEMBERS
	local version

	etcd_installed >/dev/null
	for version in $(etcd_versions); do
		echo "etcd $version"
		oracle "$version" rescue_scenarios.py "$1"
	done
}

@test "one member: abandoned timelines, stale pages, unknown ends and doubtful keys" {
	frozen scenarios-1
}

@test "three members: a missed restore, a deposed leader and a forced member" {
	frozen scenarios-3
}

@test "the scenarios with one member pass on new files of every etcd release" {
	long "its files are recorded in tests/data/rescue"
	scenarios 1
}

@test "the scenarios with three members pass on new files of every etcd release" {
	long "its files are recorded in tests/data/rescue"
	scenarios 3
}
