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
