#!/usr/bin/env bats
# Commands with the RKE engine meet random faults.  LIFEBOAT_SEED selects them.
# shellcheck disable=SC2154

load restore

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	create_cluster
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

@test "a command that a random fault interrupts is completed by the next run" {
	long "thirty injected faults"
	load chaos
	chaos_seed "${LIFEBOAT_SEED-1949}"
	for ((round = 1; round <= 30; round++)); do
		chaos_round "$round"
	done
}
