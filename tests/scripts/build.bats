#!/usr/bin/env bats
# The build's requirements, and the programs that the one executable contains.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
}

@test "the build names a library that is too old before it compiles anything" {
	local d=$BATS_TEST_TMPDIR

	printf 'Name: curl\nDescription: old\nVersion: 7.81.0\n' >"$d/libcurl.pc"
	PKG_CONFIG_PATH=$d run -2 make BUILD="$d/build" all
	[[ $output == *"libcurl 7.87 or newer is required; found: 7.81.0"* ]]
	[ ! -e "$d/build" ]
}

# Put a compiler that reports this version into bin/.
compiler() { # NAME GCC|clang VERSION
	mkdir -p "$BATS_TEST_TMPDIR/bin"
	printf '#!/bin/sh\necho %s %s\n' "$2" "$3" >"$BATS_TEST_TMPDIR/bin/$1"
	chmod +x "$BATS_TEST_TMPDIR/bin/$1"
}

@test "the build names a compiler that is too old before it compiles anything" {
	local d=$BATS_TEST_TMPDIR

	compiler old GCC 15
	run -2 make CC="$d/bin/old" BUILD="$d/build" all
	[[ $output == *"GCC 16 or clang 22, or newer, is required; found: GCC 15"* ]]
	compiler old clang 21
	run -2 make CC="$d/bin/old" BUILD="$d/build" all
	[[ $output == *"found: clang 21"*"docs/install.md"* ]]
	run -2 make CC="$d/bin/missing" BUILD="$d/build" all
	[[ $output == *"found: none"* ]]
	[ ! -e "$d/build" ]
}

@test "the build prefers GCC 16, and otherwise uses clang 22" {
	chosen() { run "-$1" env PATH="$BATS_TEST_TMPDIR/bin" scripts/compiler "${@:2}"; }
	compiler gcc GCC 12
	ln -s /usr/bin/{grep,uname} "$BATS_TEST_TMPDIR/bin"
	chosen 1
	compiler clang-22 clang 22
	chosen 0
	[ "$output" = clang-22 ]
	compiler gcc-16 GCC 16
	chosen 0 "$(uname -m)-linux-gnu"
	[ "$output" = gcc-16 ]
	compiler riscv64-linux-gnu-gcc GCC 12
	chosen 0 riscv64-linux-gnu
	[ "$output" = 'clang-22 --target=riscv64-linux-gnu' ]
	compiler gcc GCC 17
	chosen 0
	[ "$output" = gcc ]
}

# shellcheck disable=SC2016  # make expands it, and the backticks are Markdown
@test "the manual lists the minimum versions that the build checks" {
	run -0 make -s --eval 'show: ; @echo $(LIBRARIES)' show
	[ "$output" = "$(sed -nE 's/^\|.*\| `(.*)` \| ([0-9.]+) \|$/\1=\2/p' \
		docs/install.md | paste -s -d ' ')" ]
}

@test "print-flags prints only the flags, also in a tree that was never built" {
	run -0 make -s BUILD="$BATS_TEST_TMPDIR/build" print-flags
	[ ${#lines[@]} -eq 1 ]
	[[ $output == -D_GNU_SOURCE* ]]
}

@test "make works beside a running or killed 'make dist'" {
	mkdir -p "$BATS_TEST_TMPDIR/build/dist/.new.1/etc/init.d"
	run -0 make -s BUILD="$BATS_TEST_TMPDIR/build" print-flags
}

@test "lifeboat runs an agent when it is called by that name" {
	local name expected

	for name in lifeboat-onhost lifeboat-probe; do
		run -2 "build/$name"
		expected=$output
		ln -s "$PWD/build/lifeboat" "$BATS_TEST_TMPDIR/$name"
		run -2 "$BATS_TEST_TMPDIR/$name"
		[ "$output" = "$expected" ]
	done
}
