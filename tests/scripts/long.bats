#!/usr/bin/env bats
# What `scripts/check --long` adds: more stages, the sanitizers and the benchmarks.
# shellcheck disable=SC2016  # the variables belong to the generated scripts

setup() {
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$BATS_TEST_TMPDIR" || return 1
}

# Clear the environment, so that an inner bats does not see this one's state.
isolated() {
	env -i PATH="$PWD/bin:${PATH//*bats-core:/}" HERE="$PWD" \
		LIFEBOAT_CACHE="$PWD/cache" "$@"
}

program() { printf '#!/bin/bash\n%s\n' "$2" >"$1" && chmod +x "$1"; }

# Copy the check to a tree in which the benchmarks only record their arguments.
# The benchmark named in $BROKEN fails, and the lab cannot run if $NO_LAB is set.
bench_tree() {
	mkdir -p bin tree/scripts tree/tests/lab
	cp "$root"/scripts/{check,compiler,inputs,results,why-failed} tree/scripts
	echo 'all bench-tools:' >tree/Makefile
	"$root/scripts/bench" --list >list
	program bin/micromamba true
	program tree/tests/lab/lab '[ -z "$NO_LAB" ] || { echo "not root"; exit 1; }'
	program tree/scripts/bench '[ "$1" != --list ] || exec cat "$HERE/list"
		echo "$*" >>"$HERE/calls"; [ "$2" != "$BROKEN" ]'
}

@test "the bench stage runs every documented benchmark, and reports a broken one" {
	bench_tree
	run -1 isolated BROKEN=replay tree/scripts/check --long bench
	[[ $output == *"FAILED in bench"*"scripts/bench --smoke replay"* ]]
	[ "${lines[-1]}" = "$(wc -l <list) passed, 1 failed" ]
	"$root/scripts/bench" --help | sed -nE 's/^  ([a-z0-9]+) .*/--smoke \1/p' |
		sort | diff - <(sort calls)
}

@test "a benchmark that cannot run is skipped, but fails with --long" {
	bench_tree
	run -0 isolated NO_LAB=1 tree/scripts/check bench
	[ "${lines[-2]}" = "$(grep -c ' lab$' list) skipped" ]
	run -1 isolated NO_LAB=1 tree/scripts/check --long bench
	[[ $output == *"--smoke cluster: this machine cannot run the lab: not root"* ]]
}

@test "only --long includes the slow stages by default" {
	bench_tree
	# Make every stage succeed at once.
	sed -i 's/^--stage) .*/--stage) ;;/' tree/scripts/check
	run -0 isolated tree/scripts/check
	[[ $output == *$'\nunit '* && $output != *$'\nbench '* ]]
	[[ $output != *$'\ndist '* && $output != *$'\narm64 '* ]]
	[[ $output == *"SKIPPED clang valgrind analyzer cppcheck up dist arm64 bench: "* ]]
	[ "${lines[-2]}" = "8 skipped" ]
	run -0 isolated tree/scripts/check --long
	[ "${lines[-1]}" = "$(tree/scripts/check --list | wc -l) passed, 0 failed" ]
	[[ $output == *$'\ndist '*$'\narm64 '*$'\nbench '* ]]
}

@test "each unit test runs once by default, and in both builds with --long" {
	bench_tree
	mkdir -p tree/tests/unit/{scenarios,util}
	touch tree/tests/unit/{scenarios/{lock,new},util/lock}_test.c
	printf '%s\n' 'BUILD = build' 'UNIT = $(BUILD)/all' 'unit-tests:' \
		'check: ; @echo $(sort $(UNIT)) >>../ran' >tree/Makefile
	isolated tree/scripts/check unit sanitize
	isolated tree/scripts/check --long unit sanitize
	diff <(xargs -n 1 <ran) <(printf '%s\n' build/tests/unit/scenarios/lock_test \
		build-san-quick/tests/unit/{scenarios/new,util/lock}_test build{,-san}/all)
}

@test "a sample of the server tests uses the sanitizers, and all do with --long" {
	bench_tree
	cp "$root/scripts/run-tests" tree/scripts
	echo 'all etcd-tests:' >tree/Makefile
	program tree/scripts/kube-versions 'echo 1.34.3'
	mkdir tree/tests/kube
	for name in print revert; do
		printf '@%s\n' "test $name { echo \${BUILD-build} >>$PWD/$name; }" \
			>tree/tests/kube/$name.bats
	done
	isolated tree/scripts/check kube
	isolated tree/scripts/check --long kube
	[ "$(cat print revert | xargs)" = 'build build-san build-san-quick build-san' ]
}

@test "the summary quotes the error messages of the lifeboat command" {
	printf '%s\n' 'not ok 1 saves' '# lifeboat: cannot connect' '# last line' >log
	run -0 "$root/scripts/why-failed" log
	[ "${lines[1]}" = "    lifeboat: cannot connect" ]
}
