# shellcheck shell=bash
# Functions for all bats tests.  Source this file before other helpers.

# Bats records a stack trace before every command, which costs more than most of
# the programs that a test runs.  Limit that to the functions defined so far, which
# include those of the test file.  A failure in a helper that is sourced later is
# reported at the line that called it.
limit_tracing() {
	declare -F "${BATS_TEST_NAME-}" >/dev/null || return 0
	# shellcheck disable=SC2046  # a list of names
	declare -ft $(compgen -A function -X run)
	set +o functrace
}
limit_tracing

# Never read or write the profiles of the user who runs the tests.
export LIFEBOAT_PROFILE=off

# Some tests preload a library, which a build with SAN=1 would refuse.
export ASAN_OPTIONS=verify_asan_link_order=0:${ASAN_OPTIONS-}
# Otherwise clang's malloc() reads the clock, and libfaketime then calls malloc().
ASAN_OPTIONS=allocator_release_to_os_interval_ms=-1:$ASAN_OPTIONS

# Skip the current test unless `scripts/check --long` runs it.
long() { # [REASON]
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long${1:+: $1}"
}

# Print the path of a libfaketime library, or nothing if it is not installed.
faketime_library() { # FILE
	find /usr/lib{,/*}/faketime -name "$1" -print -quit 2>/dev/null || true
}

# The program fails if a killed process with its ID has left these files.
faketime() (
	rm -f /dev/shm/{faketime_shm,sem.faketime_sem}_"$BASHPID"
	exec faketime "$@"
)
