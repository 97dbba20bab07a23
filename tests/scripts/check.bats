#!/usr/bin/env bats
# How scripts/check reports tests that fail, hang or leave processes behind.
# shellcheck disable=SC2030,SC2031  # helpers read the $output of their own test

load ../common

setup() {
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	cd "$BATS_TEST_TMPDIR" || return 1
}

# Clear the environment, so that the inner bats does not see this one's state.
run_tests() { # STATUS OPTION... FILE...
	local path=${PATH//*bats-core:/}

	mkdir -p tmp
	run "-$1" env -i PATH="$path" HERE="$PWD" TMPDIR="$PWD/tmp" \
		"$root/scripts/run-tests" "${@:2}"
	echo "$output"
}

# TEST stands for @test, which bats would treat as a test of this file.
bats_file() { sed '1i #!/usr/bin/env bats
	s/^TEST /@test /' >"$1"; }
program() { { echo '#!/bin/bash'; cat; } >"$1" && chmod +x "$1"; }

ended() { [[ $(ps -o stat= -p "$1") == [ZX]* ]] || ! kill -0 "$1"; }

why() { # <log
	cat >log
	run -0 "$root/scripts/why-failed" log
	echo "$output"
}

@test "programs and bats files run with their output intact, and one exit status" {
	program good <<<'echo "arguments: $*"'
	program bad <<<'echo first; sleep 0.2; echo second; exit 3'
	bats_file some.bats <<-'END'
	TEST "one" { true; }
	END
	run_tests 0 "./good a b" some.bats
	[[ $'\n'$output$'\n' == *$'\narguments: a b\n'* ]]
	[[ $'\n'$output == *$'\nok 1 one in '* ]]
	run_tests 1 ./bad ./good some.bats
	[[ $output == *$'first\nsecond'* ]]
	[[ $output == *"ok 1 one"* ]]
	run_tests 0 --with "echo seen" ./good
	[ "$output" = "seen ./good" ]
	run_tests 2 --what
	[[ $output == *"scripts/run-tests [OPTION...] FILE..."* ]]
}

@test "a test that exceeds the limit is named, and killed with its children" {
	program slow <<<'sleep 1000 & echo $! >slow.pid; sleep 1000'
	bats_file slow.bats <<-'END'
	TEST "quick" { true; }
	TEST "never done" { sleep 1000; }
	END
	run_tests 1 --limit 4 ./slow slow.bats
	[[ $output == *"not ok 0 ./slow: ended after 4 seconds"* ]]
	[[ $output == *"not ok 0 slow.bats: ended after 4 seconds, in never done"* ]]
	ended "$(cat slow.pid)"
}

@test "temporary files are removed only for a file that was killed" {
	program slow <<<'mktemp; sleep 1000'
	program untidy <<<'mktemp'
	program tidy <<<'true'
	run_tests 1 --limit 1 ./slow ./tidy
	[[ $output == *"$PWD/tmp/"* ]]
	[ -z "$(ls -A tmp)" ]
	run_tests 0 ./untidy
	[[ $output == "$PWD/tmp/"* && -f $output ]]
}

@test "a leftover process fails the file and is killed" {
	program leaves <<<'sleep 1000 & echo $! >left.pid'
	run_tests 1 ./leaves
	[[ $output == *"not ok 0 ./leaves: left running: "*"sleep 1000"* ]]
	ended "$(cat left.pid)"
}

@test "a sanitizer's report fails a test that ignores the program's status" {
	"$("$root/scripts/compiler")" -fsanitize=address,undefined \
		-fno-sanitize-recover=undefined -o faulty -xc - <<-'END'
	#include <stdlib.h>
	int main(int argc, char **argv)
	{
		char *p = malloc(1);
		free(p);
		return *argv[1] == 'f' ? *p : argc << atoi(argv[1]);
	}
	END
	# shellcheck disable=SC2016  # for the program
	program careless <<<'"$BUILD/faulty" "$1" 2>/dev/null; true'
	run_tests 0 --sanitized . careless './careless 1'
	for fault in freed 99; do
		run_tests 1 --sanitized . careless "./careless $fault"
		[[ $output == *"a sanitizer has found an error"*" in main"* ]]
	done
}

@test "parallel jobs get separate slots, and SIGINT is not ignored" {
	# shellcheck disable=SC2016  # for the program
	program slot <<<'echo "slot $LIFEBOAT_SLOT"; sleep "$1"'
	run_tests 0 --jobs 2 "./slot 3" "./slot 0.1" "./slot 0.1" "./slot 0.1"
	[ "$(grep -c 'slot 0' <<<"$output")" -eq 1 ]
	[ "$(grep -c 'slot 1' <<<"$output")" -eq 3 ]
	program interrupted <<<'trap "echo told; exit 0" INT; kill -INT $$'
	run_tests 0 ./interrupted
	[ "$output" = told ]
}

@test "half of the jobs run while another process needs the machine" {
	# shellcheck disable=SC2016  # for the program
	program slot <<<'echo "slot $LIFEBOAT_SLOT"'
	run_tests 0 --jobs 2 --beside $$ ./slot ./slot
	[[ $output != *"slot 1"* ]]
	run_tests 0 --jobs 2 --beside "$(sh -c 'echo $$')" ./slot ./slot
	[[ $output == *"slot 1"* ]]
}

@test "why-failed extracts the reason for each failure from the log" {
	why <<-'END'
	[ RUN      ] reads_it
	[  ERROR   ] --- 0x1 != 0x2
	[   LINE   ] --- tests/unit/x_test.c:12: error: Failure!
	[  FAILED  ] reads_it
	[  FAILED  ] 1 test(s), listed below:
	[  FAILED  ] reads_it
	END
	[ "$output" = "reads_it: 0x1 != 0x2 (tests/unit/x_test.c:12)" ]
	why <<-'END'
	ok 1 good
	not ok 2 bad one
	# (in test file tests/etcd/a.bats, line 7)
	#   `[ "$status" -eq 0 ]' failed
	# cannot reach it
	ok 3 good
	END
	[ "${lines[0]}" = "bad one: a.bats, line 7 \`[ \"\$status\" -eq 0 ]' failed" ]
	[ "${lines[1]}" = "    cannot reach it" ]
	why <<-'END'
	not ok 1 copies
	# (in test file a.bats, line 7)
	#   `[ "$status" -eq 0 ]' failed
	# lifeboat-snapshotd: cannot reach it
	# hint: go nearer
	# what the server wrote
	# its last line
	not ok 2 short
	# (in test file a.bats, line 9)
	#   `false' failed
	END
	[ "$output" = "copies: a.bats, line 7 \`[ \"\$status\" -eq 0 ]' failed
    lifeboat-snapshotd: cannot reach it
    hint: go nearer
    its last line
short: a.bats, line 9 \`false' failed" ]
	why <<-'END'
	  CC    lib/base/err.c
	lib/base/err.c:3:1: error: unknown type name 'foo'
	make: *** [Makefile:56: build/lib/base/err.o] Error 1
	END
	[ "$output" = "lib/base/err.c:3:1: error: unknown type name 'foo'" ]
	why <<-'END'
	take: list: 11 calls, 45 runs as they should, 0 not
	FAILED take: save: call 7, realloc (ENOMEM): claimed success
	take: save: 184 calls, 200 runs as they should, 1 not
	SUMMARY: AddressSanitizer: 9 byte(s) leaked in 1 allocation(s).
	==12== Invalid read of size 1
	==12==    at 0x109: read_it (x.c:7)
	END
	[ "$output" = "take: save: call 7, realloc (ENOMEM): claimed success
SUMMARY: AddressSanitizer: 9 byte(s) leaked in 1 allocation(s).
Invalid read of size 1: read_it (x.c:7)" ]
	why <<<'something else'
	[ "$output" = "something else" ]
}

@test "the lint stages fail if git cannot list the files" {
	cd "$root"
	[ -e .git ] || skip "no git here"
	for stage in style shellcheck pyflakes tidy; do
		GIT_DIR=/nonexistent run ! scripts/check --stage $stage
		[[ $output == *"error: no files like"* ]]
	done
}

# shellcheck disable=SC2016  # for the linter script
@test "lint-once repeats a linter unless it passed with the same input" {
	lint() { "$root/scripts/lint-once" "$1" ./linter {} -Ilib <<<"$2"; }
	program linter <<<'echo "$1" >>runs; echo finding; [ "$1" != bad ]'
	export XDG_CACHE_HOME=$PWD/cache LIFEBOAT_LONG=
	mkdir -p lib/a
	echo '#include "a/outer.h"' >good
	echo '#include "inner.h"' >lib/a/outer.h
	touch bad lib/a/inner.h
	for _ in 1 2; do
		run -0 lint text good
		[ -z "$output" ]
		run -1 lint text $'bad\ngood'
		[ "$output" = finding ]
	done
	lint changed good
	LIFEBOAT_LONG=1 lint text good
	echo '#include "outer.h"' >lib/a/inner.h
	lint text good
	[ "$(paste -sd ' ' runs)" = "good bad bad good good good" ]
}

@test "why-failed shows the output of the failed command" {
	why <<-'END'
	not ok 1 a
	# (in test file t.bats, line 3)
	#   `run -0 save' failed, expected exit code 0, got 1
	# Last output:
	# the reason
	# Last stderr:
	# of a command before
	END
	[ "$output" = "a: t.bats, line 3 \`run -0 save' failed, expected exit code 0, got 1
    the reason" ]
}

# Copy the check and its tests to a tree with an empty download cache and a PATH
# without micromamba.  Stubs replace the etcd download and the lab's host check.
bare_tree() {
	mkdir -p bin tree/scripts tree/tests/{kube,lab}
	ln -s /usr/bin/* bin
	rm -f bin/micromamba
	cp "$root"/scripts/{check,compiler,inputs,results,why-failed,run-tests,retry,object-store} \
		"$root"/scripts/{kube,helm}-versions tree/scripts
	program tree/scripts/etcd-versions <<<'echo 3.5.16 /nonexistent'
	program tree/tests/lab/lab <<<'echo "no loop devices"; exit 1'
	for file in kube/a kube/b lab/up lab/c; do
		printf 'TEST "%s" { false; }\n' one two | bats_file "tree/tests/$file.bats"
	done
}

check() { # STATUS [VARIABLE=VALUE...] tree/scripts/check ARGUMENT...
	run "-$1" env -i PATH="$PWD/bin" LIFEBOAT_CACHE="$PWD/cache" "${@:2}"
	echo "$output"
}

row() { awk -v n="$1" '$1 == n && NF > 4 { NF--; print }' <<<"$output"; }

@test "without micromamba, stages that need it are skipped and the check passes" {
	bare_tree
	for ci in '' true; do
		check 0 CI=$ci tree/scripts/check versions kube up lab
		[[ ${lines[0]} == "micromamba is not installed"* ]]
		[ "$(row kube)" = "kube skipped 0 0 4" ]
		[ "$(row up)" = "up skipped 0 0 2" ]
		[ "$(row lab)" = "lab skipped 0 0 2" ]
		[ "$(row total)" = "total 2 0 8" ]
		[[ $output == *"SKIPPED lab: micromamba is not installed"* ]]
		[ "${lines[-2]}" = "8 skipped" ]
		[ "${lines[-1]}" = "2 passed, 0 failed" ]
	done
}

@test "with --long, a stage that cannot run fails" {
	bare_tree
	check 1 tree/scripts/check --long versions kube up lab
	[[ $output == *"cannot run: micromamba is not installed"* ]]
	[[ $output == *"cannot download the object store servers"* ]]
	[ "${lines[-1]}" = "1 passed, 4 failed" ]
}

@test "with micromamba, a stage that cannot run fails only in CI" {
	bare_tree
	program bin/micromamba <<<'exit 1'
	check 0 tree/scripts/check versions kube up lab
	[[ $output != *"micromamba is not installed"* ]]
	[[ $output == *"SKIPPED up: this machine cannot run the lab: no loop devices"* ]]
	[ "${lines[-1]}" = "2 passed, 0 failed" ]
	check 1 CI=true tree/scripts/check versions kube up lab
	[[ $output == *"cannot run: no Kubernetes servers"* ]]
	[ "${lines[-1]}" = "1 passed, 4 failed" ]
}

@test "a stage whose tests all skip themselves is not counted as passed" {
	bare_tree
	echo 'all:' >tree/Makefile
	mkdir tree/tests/scripts
	bats_file tree/tests/scripts/a.bats <<<'TEST "one" { skip "no server"; }'
	check 0 tree/scripts/check scripts
	[ "$(row scripts)" = "scripts skipped 0 0 1" ]
	[ "${lines[-1]}" = "1 passed, 0 failed" ]
}

@test "avoiding a version manager's Python does not change the compiler" {
	bare_tree
	mkdir shims local
	program shims/python3 <<<'exit 1'
	program local/gcc <<<'echo GCC 16'
	printf 'all lib test-objects:\n\tpython3 -c pass\n\tgcc >../found\n' >tree/Makefile
	sed -i 's|^PATH=/usr/lib/ccache:.*||' tree/scripts/check
	check 0 PATH="$PWD/shims:$PWD/local:/usr/bin" tree/scripts/check build
	[ "$(<found)" = 'GCC 16' ]
}

@test "a failed test is not retried, and skips are counted by reason" {
	bare_tree
	echo 'all etcd-tests:' >tree/Makefile
	program tree/scripts/kube-versions <<<'echo 1.34.3'
	bats_file tree/tests/kube/a.bats <<<"TEST \"flaky\" { ! mkdir $PWD/ran; }"
	printf 'TEST "%s" { skip "%s"; }\n' a 'no server' b 'runs only with --long' \
		c 'runs only with --long: slow' d 'runs only with --long: big' |
		bats_file tree/tests/kube/b.bats
	check 1 tree/scripts/check kube lab
	[ "$(row kube)" = "kube FAILED 0 1 4" ]
	[ "$(grep -A 3 'by reason' <<<"$output" | xargs)" = "skipped, by reason: \
3 runs only with --long 2 micromamba is not installed 1 no server" ]
}

@test "--resume repeats only what has not passed with the same source tree" {
	long "many runs of scripts/check"
	runs() { paste -sd ' ' runs; rm runs; }
	bare_tree
	echo 'all:' >tree/Makefile
	mkdir tree/tests/scripts
	bats_file tree/tests/scripts/a.bats <<<"TEST \"a\" { echo a >>$PWD/runs; }"
	bats_file tree/tests/scripts/b.bats <<<"TEST \"b\" { test -e $PWD/repaired; }"
	check 1 tree/scripts/check scripts
	[ "$(runs)" = a ]
	check 1 tree/scripts/check --resume scripts
	touch repaired
	check 0 tree/scripts/check --resume scripts
	[ "$(row scripts)" = "scripts ok 2 0 0" ]
	rm repaired
	# Another checkout of the same files, or one after `make clean`.
	rm -r tree/build
	cp -a tree other
	check 0 other/scripts/check --resume scripts
	[ "$(row scripts)" = "scripts ok 2 0 0" ]
	[[ $output == *"scripts: note: passed in an earlier run"* ]]
	[ ! -e runs ]

	check 1 tree/scripts/check --long --resume scripts
	[ "$(runs)" = a ]
	echo '# changed' >>tree/Makefile
	check 1 tree/scripts/check --resume scripts
	[ "$(runs)" = a ]
	check 1 tree/scripts/check scripts
	[ "$(runs)" = a ]
}

@test "--resume repeats what a run has passed if it left something behind" {
	long "many runs of scripts/check"
	bare_tree
	echo 'all:' >tree/Makefile
	mkdir tree/tests/scripts
	bats_file tree/tests/scripts/a.bats <<<"TEST \"a\" { echo a >>$PWD/runs; }"
	bats_file tree/tests/scripts/b.bats <<<"TEST \"b\" { cp $PWD/litter \$TMPDIR; }"
	check 1 tree/scripts/check scripts
	touch litter
	for _ in 1 2; do
		check 1 tree/scripts/check --resume scripts
		[[ $output == *"temporary files were left behind"* ]]
	done
	[ "$(cat runs)" = a ]
}

@test "--resume uses the results of other machines, and still reports their skips" {
	long "many runs of scripts/check"
	bare_tree
	echo 'all:' >tree/Makefile
	mkdir tree/tests/scripts
	bats_file tree/tests/scripts/a.bats <<-END
	TEST "a" { test -e $PWD/first; }
	TEST "skipped" { skip "no server"; }
	END
	bats_file tree/tests/scripts/b.bats <<<"TEST \"b\" { test -e $PWD/second; }"
	for machine in first second; do
		touch $machine
		check 1 tree/scripts/check --long scripts
		mv cache/passed-long.txt $machine.txt
		rm -r $machine cache
	done
	mkdir cache
	# A line that has lost its end is not a result.
	cut -d ' ' -f 1-3 first.txt second.txt >cache/passed-long.txt
	check 1 tree/scripts/check --long --resume scripts
	[ "$(row scripts)" = "scripts FAILED 0 2 1" ]

	cat first.txt second.txt first.txt >cache/passed-long.txt
	for _ in files stage; do
		check 0 tree/scripts/check --long --resume scripts
		[ "$(row scripts)" = "scripts ok 2 0 1" ]
		[[ $output == *"skipped in an earlier run: no server"* ]]
	done
}

@test "a result depends on the product and on the files that the test reads" {
	local names=(unit tests/etcd/{a,b}.bats tests/lab/c.bats tests/scripts/d.bats)

	inputs() { find -- */ -type f | sort | xargs sha256sum | "$root/scripts/inputs" "${names[@]}"; }
	affects() { # FILE: print the names whose checksum it changes
		inputs >before
		echo changed >>"$1"
		inputs | grep -vxFf before | sed 's|.*[ /]||' | xargs
	}
	mkdir -p lib docs tests/{etcd,lab,scripts,unit}
	touch "${names[@]:1}"
	echo 'step 1 docs/backup.md' >tests/etcd/b.bats
	[ "$(affects lib/a.c)" = 'unit a.bats b.bats c.bats d.bats' ]
	[ "$(affects tests/etcd/lib.sh)" = 'a.bats b.bats c.bats d.bats' ]
	[ "$(affects tests/scripts/mock.py)" = 'a.bats b.bats d.bats' ]
	[ "$(affects docs/backup.md)" = 'b.bats d.bats' ]
	[ "$(affects tests/etcd/a.bats)" = 'a.bats d.bats' ]
	[ "$(affects tests/lab/cluster.bash)" = 'c.bats d.bats' ]
	[ "$(affects tests/unit/a_test.c)" = 'unit d.bats' ]
	mkdir -p share/dist tests/unit/support/fake
	[ "$(affects tests/unit/support/fake/api.c)" = 'unit d.bats' ]
	[ -z "$(affects share/dist/commit)" ]
	# No test uses a file that its result does not depend on.
	cd "$root/tests"
	run -1 grep -rIE '(bench|oracle|tests/scripts)/|dist-test' \
		lab aged etcd/{lib,pages}.sh ./*.bash
	run -1 grep -rIE 'tests/[^ "]*\.(py|sh|bash)' unit fault fuzz tests.mk ../Makefile
	run -1 grep -rIE 'support/fake|tests/unit/scenarios/\w+_test' \
		aged bench etcd kube lab
}

@test "a failed download is retried, and then named in the summary" {
	bare_tree
	program bin/micromamba <<<"echo \"\$*\" >>$PWD/calls; exit 1"
	check 0 tree/scripts/check versions
	[ "$(grep -c minio-server calls)" -eq 3 ]
	[[ $output == *"versions: note: cannot fetch Kubernetes 1.17."* ]]
	[[ $output == *"versions: note: cannot fetch MinIO and rclone"* ]]
}
