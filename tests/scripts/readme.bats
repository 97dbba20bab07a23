#!/usr/bin/env bats
# What scripts write into the README is what they would write now.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
}

@test "it tells the versions that the tests take (else: scripts/tested-with --write)" {
	run -0 scripts/tested-with
	[ ${#lines[@]} -eq 3 ]
	[[ ${lines[2]} =~ ^\|(\ [0-9][0-9., to]*\ \|){5}$ ]]
	[[ $(<README.md) == *$'\n<!-- scripts/tested-with -->\n\n'"$output"$'\n\n<!-- end -->\n'* ]]
}

@test "its picture shows the text that is beside it" {
	scripts/picture --draw <docs/undelete.txt | cmp - docs/undelete.svg
	[ "$(wc -c <docs/undelete.svg)" -lt 60000 ]
	run -1 grep -E '<script|href|url\(|@import' docs/undelete.svg
	grep -F '](docs/undelete.svg)](docs/undelete.txt)' README.md
}
