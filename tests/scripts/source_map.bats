#!/usr/bin/env bats
# ARCHITECTURE.md and the contributor's guide match the source tree.
# shellcheck disable=SC2016  # the backquotes are Markdown

setup() {
	load ../common
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
	pages=(ARCHITECTURE.md docs/contributing.md)
	sources=(lib lifeboat snapshotd restore provision agent)
}

# Print each word that a page formats as code.
code_words() { grep -ohE '`[^`]+`' "$@" | tr -d '`' | tr ' =' '\n' | sort -u; }

# Succeed if a pattern matches the end of a path in the tree.
in_tree() { [ -n "$(find "${@:2}" -path "*/$1" -print -quit)" ]; }

@test "every path and source file that the pages name exists" {
	local word missing=() n=0

	while read -r word; do
		case $word in
		build/tests/unit/*) word=${word#build/}.c ;;
		build/* | \'/* | foo.[ch]) continue ;;     # not in the source
		_*) word="*$word" ;;
		esac
		[[ $word == */* || $word == *.[ch] || $word == *.md ]] || continue
		n=$((n + 1))
		[ -e "$word" ] || in_tree "${word%/}" "${sources[@]}" ||
			missing+=("$word")
	done < <(code_words "${pages[@]}")
	echo "not found: ${missing[*]}"
	[ ${#missing[@]} -eq 0 ]
	[ $n -gt 100 ]
}

@test "every module that the directory map names is in that directory" {
	local dir text word missing=() n=0

	while IFS='|' read -r _ dir text; do
		dir=${dir//[\` ]/}
		while read -r word; do
			n=$((n + 1))
			compgen -G "$dir${word%.[ch]}.[ch]" >/dev/null ||
				missing+=("$dir$word")
		done < <(grep -oE '`[^`]+`' <<<"$text" | tr -d '`' |
			grep -xE '[a-z0-9_*]+(\.[ch])?')
	done < <(grep -E '^\| `(lib|lifeboat)/[a-z/]*` \|' ARCHITECTURE.md |
		grep -vF lib/backup/query/)     # that row names commands
	echo "not found: ${missing[*]}"
	[ ${#missing[@]} -eq 0 ]
	[ $n -gt 40 ]
}

@test "every source directory is in the directory map" {
	local dir missing=()

	for dir in lib/*/*/ lifeboat/ {snapshotd,restore,provision,agent,tests}/*/; do
		grep -qF "| \`$dir\` |" ARCHITECTURE.md || missing+=("$dir")
	done
	echo "not in the map: ${missing[*]}"
	[ ${#missing[@]} -eq 0 ]
}

@test "every make target that the guide names exists" {
	local target targets

	targets=$(grep -oE '[` ]make( [a-z][a-z-]*)+' docs/contributing.md |
		cut -d ' ' -f 2- | tr ' ' '\n' | grep -vx make | sort -u)
	[ -n "$targets" ]
	for target in $targets; do
		grep -qE "^$target:" Makefile tests/tests.mk tests/*/*.mk
	done
}

@test "every fault of scripts/mutate matches one line of its file" {
	local line file stale=() n=0

	while IFS= read -r line; do
		case $line in
		'in '*) read -r _ file _ <<<"$line" ;;
		'- '*)
			n=$((n + 1))
			[ "$(grep -scF -- "${line#- }" "$file")" = 1 ] || stale+=("$file: $line") ;;
		esac
	done <tests/data/faults.txt
	printf '%s\n' "${stale[@]}"
	[ ${#stale[@]} -eq 0 ]
	[ $n -gt 50 ]
}
