#!/usr/bin/env bats
# Check that the generated parts of the README and the manual are up to date.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
}

@test "the tested versions are current (to update: scripts/tested-with --write)" {
	local page=docs/reference/compatibility.md

	run -0 scripts/tested-with
	[ ${#lines[@]} -eq 3 ]
	[[ ${lines[2]} =~ ^\|(\ [0-9][0-9., to]*\ \|){5}$ ]]
	[[ $(<"$page") == *$'\n<!-- scripts/tested-with -->\n\n'"$output"$'\n\n<!-- end -->\n'* ]]
}

@test "the picture matches its transcript and is self-contained" {
	scripts/picture --draw <docs/undelete.txt | cmp - docs/undelete.svg
	[ "$(wc -c <docs/undelete.svg)" -lt 60000 ]
	run -1 grep -E '<script|href|url\(|@import' docs/undelete.svg
	grep -F '](docs/undelete.svg)](docs/undelete.txt)' README.md
}
