# shellcheck shell=bash disable=SC2154
# Helpers that run lifeboat, and commands on hosts. Source this after
# cluster.bash.

lifeboat() { "$lab" run "$root/build/lifeboat" "$@"; }
on() { "$lab" ssh "root@$1" "${@:2}"; } # HOST COMMAND...

# Run lifeboat, show its output, and expect this exit code.
expect() { # CODE ARG...
	run lifeboat "${@:2}"
	echo "$output" >&2
	[ "$status" -eq "$1" ]
}

await() { # COMMAND...
	for _ in {1..60}; do
		! "$@" || return 0
		sleep 2
	done
	return 1
}
