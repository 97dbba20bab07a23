# shellcheck shell=bash
# Set-up and helpers of the undelete*.bats files.  Their API server is named "a".

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	# shellcheck source=tests/etcd/pages.sh
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() { kube_teardown; }

# Wait until the command prints TEXT.
until_prints() { # TEXT COMMAND...
	local want=$1 got i

	shift
	for ((i = 0; i < 100; i++)); do
		got=$("$@" 2>last) || true
		[ "$got" != "$want" ] || return 0
		sleep 0.5
	done
	printf '%s\nprints\n%s\nin place of\n%s\n' "$*" "$got" "$want"
	cat last
	return 1
}

succeeds() { "$@" >&2 && echo 0; }

claims() {
	k -n shop get pvc -o jsonpath='{range .items[*]}{.spec.volumeName} {.status.phase}{"\n"}{end}' |
		sort | paste -sd' '
}
