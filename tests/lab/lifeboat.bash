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

# Start lifeboat, and kill it after it has printed so many lines, or a line that
# matches.  Fail if it has finished by then.
kill_after() { # LINES|PATTERN DELAY ARG...
	local pid code=0

	: >killed.log
	"$lab" run "$root/build/lifeboat" "${@:3}" >killed.log 2>&1 3>&- &
	pid=$!
	while kill -0 $pid 2>/dev/null; do
		case $1 in
		[0-9]*) [ "$(wc -l <killed.log)" -lt "$1" ] || break ;;
		*) ! grep -q "$1" killed.log || break ;;
		esac
		sleep 0.05
	done
	sleep "$2"
	kill -KILL $pid 2>/dev/null || true
	wait $pid || code=$?
	echo "killed with $code after: $(tail -n 1 killed.log)" >&2
	[ $code -eq 137 ]
}
