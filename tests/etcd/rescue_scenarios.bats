#!/usr/bin/env bats
# `lifeboat rescue` after particular disasters; see oracle/rescue_scenarios.py.
# shellcheck disable=SC1091

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/rescue.bash"
}

scenarios() { # MEMBERS [ADDITIONAL-VERSION]
	local version

	etcd_installed >/dev/null
	for version in $({ echo "${2-}"; etcd_versions; } | sort -uV); do
		echo "etcd $version"
		oracle "$version" rescue_scenarios.py "$1"
	done
}

@test "one member: abandoned timelines, stale pages, unknown ends and doubtful keys" {
	# Some of these faults need etcd 3.4.
	scenarios 1 "$(etcd_installed | head -n 1)"
}

@test "three members: a missed restore, a deposed leader and a forced member" {
	scenarios 3
}
