#!/usr/bin/env bats
# `scripts/check --changed` runs the tests that belong to a change.

setup() {
	bats_require_minimum_version 1.5.0
	load ../common
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$root" || return 1
}

selected() { printf '%s\n' "$@" | scripts/changed -; }

@test "every source directory has tests, and every server test has a directory" {
	prefixes=$(grep -o '^[^# ]*' tests/by-directory.txt)
	run -1 grep -vFf <(echo "$prefixes") < <(ls -d lib/*/*/ {snapshotd,restore}/*/)
	run -1 grep -vxFf <(selected "$prefixes") < <(ls tests/{etcd,kube}/*.bats)
	# A renamed test must not drop out.
	eval "set -- $(sed -E '/^#/d; s/^[^ ]*//; s/ ([^ ]+)/ tests\/\1[._]*/g' \
		tests/by-directory.txt | xargs)"
	ls "$@" >/dev/null
}

@test "a header selects its source and its directory's tests, and a helper its users" {
	run -0 selected restore/revert/three_way.h
	[[ $output == *three_way.c*tests/kube/revert.bats*three_way_test.c* ]]
	[[ $output != *tests/etcd/* ]]
	run -0 selected tests/etcd/ping.bash
	[[ $output == *tests/etcd/ping.bats* ]]
}

@test "--changed runs only the selected tests, and --resume does not take them for all" {
	check() {
		env -i PATH="${PATH//*bats-core:/}" LIFEBOAT_CACHE="$PWD/../cache" \
			XDG_CACHE_HOME="$PWD/../cache" scripts/check "$@"
	}
	commit() { git add . && git -c user.name=a -c user.email=a@b commit -qm change; }
	mkdir -p "$BATS_TEST_TMPDIR"/tree/{scripts,a,b,tests/scripts}
	cd "$BATS_TEST_TMPDIR/tree"
	cp "$root"/scripts/{check,changed,compiler,inputs,results,why-failed,run-tests,lint-once} scripts
	echo 'all lib layers test-objects:' >Makefile
	echo build >.gitignore
	touch sourced.sh
	printf '%s\n' 'a/ scripts/good' 'b/ scripts/bad' >tests/by-directory.txt
	printf '@%s\n' 'test "good" { true; }' >tests/scripts/good.bats
	printf '@%s\n' 'test "bad" { false; }' >tests/scripts/bad.bats
	git init -qb main
	commit
	run -0 check --changed
	[[ $output == "nothing has changed"* ]]
	run -2 check --changed no-such-commit

	touch a/file
	run -0 check --changed
	grep -E '^scripts +ok +1 ' <<<"$output"
	run -1 check --resume scripts
	echo 'import os' >b/unused.py
	commit
	run -1 check --changed HEAD^
	[[ $output == *"FAILED in pyflakes"*"FAILED in scripts"* ]]
}
