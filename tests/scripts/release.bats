#!/usr/bin/env bats
# How a build identifies its commit, and what a release requires.

# Create a repository with the build system, and a program that prints its commit.
setup() {
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	tree=$BATS_TEST_TMPDIR/tree
	mkdir -p "$tree"/{lifeboat,share/dist,tests}
	cd "$root" || return 1
	cp --parents Makefile .git{attributes,ignore} scripts/{compiler,version,release} \
		lib/util/base/{commit.[ch],version.h} "$tree"
	cd "$tree" || return 1
	# shellcheck disable=SC2016  # git expands it
	echo '$Format:%H %ct$' >share/dist/commit
	[ ! -e "$root/.git" ] || cmp share/dist/commit "$root/share/dist/commit"
	touch tests/tests.mk CHANGELOG.md
	printf '%s\n' '#include <stdio.h>' '#include "util/base/commit.h"' \
		'int main(void) { return puts(commit_id()) < 0; }' >lifeboat/main.c
	unset MAKEFLAGS BUILD SAN
	git init -q
	commit
}

commit() {
	git add -A
	git -c user.name=test -c user.email=test@localhost commit -q --allow-empty -m test
	head=$(git rev-parse HEAD | cut -c 1-12)
}

builds() { # COMMIT
	run -0 make --no-print-directory build/lifeboat
	[ "$(build/lifeboat)" = "$1" ]
}

@test "the program names the commit of this tree" {
	[[ $("$root/build/lifeboat" version) == \
		"lifeboat $(scripts/version) (commit $(<"$root/build/commit.txt"))" ]]
}

@test "a new commit recompiles one file, and leaves the library alone" {
	local first=$head

	builds "$head"
	make -q build/lifeboat
	commit
	builds "$head"
	[ "$(xargs <<<"$output")" = 'CC lib/util/base/commit.c LD build/lifeboat' ]
	git checkout -q "$first"
	builds "$first"
}

@test "only an edit of the program's source makes a build dirty" {
	echo text >>CHANGELOG.md
	[ "$(scripts/version --commit)" = "$head" ]
	echo >>lifeboat/main.c
	builds "$head-dirty"
}

@test "a source archive names its commit, even inside another repository" {
	local time

	time=$(git log -1 --format=%ct)
	git archive --prefix=archive/ HEAD | tar -x
	mkdir copy
	cp -r lib scripts share copy
	[ "$(copy/scripts/version --commit)" = unknown ]
	local archived=$head
	commit
	cd archive
	builds "$archived"
	[ "$(scripts/version --time)" = "$time" ]
}

@test "a release needs a matching tag, a clean checkout and a dated changelog" {
	local version

	refused() { run -1 scripts/release --check "$1" && [[ $output == *"$2"* ]]; }
	version=$(scripts/version)
	refused v0.0.0 "must be v$version"
	refused "v$version" 'does not exist'
	git tag "v$version"
	refused "v$version" 'CHANGELOG.md needs'
	echo "## $version (2027-01-31)" >CHANGELOG.md
	refused "v$version" 'uncommitted changes'
	commit
	refused "v$version" 'is not checked out'
	git tag -f "v$version"
	scripts/release --check "v$version"
}

@test "the workflows run only this project's scripts" {
	local script n=0

	cd "$root"
	while read -r script _; do
		[[ $script == @(scripts|.ci)/* && -x $script ]]
		n=$((n + 1))
	done < <(sed -nE 's/^[ -]*run: *//p' .github/workflows/*.yml)
	[ $n -ge 3 ]
}
