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

# Check the last output.  The speed of this machine's disk is not under test.
has_no_warning() { [[ ${output//warning: fsync on /} != *warning* ]]; }

# The limit allows for a component that the kubelet restarts with a back-off.
await() { # COMMAND...
	local deadline=$((SECONDS + 300))

	until "$@"; do
		[ $SECONDS -lt $deadline ] || return 1
		sleep 2
	done
}

in_parallel() { # FUNCTION HOST...
	local host pid pids=() rc=0

	for host in "${@:2}"; do "$1" "$host" & pids+=($!); done
	for pid in "${pids[@]}"; do wait "$pid" || rc=1; done
	return $rc
}

# Start lifeboat, and kill it after it has printed so many lines, or a line that
# matches.  Fail if it has finished by then.  Its output is in killed.log.
kill_after() { signal_after KILL 137 "$@"; } # LINES|PATTERN DELAY ARG...

# Like kill_after, but with Ctrl-C.
interrupt_after() { signal_after INT 1 "$1" 0 "${@:2}"; } # LINES|PATTERN ARG...

signal_after() { # SIGNAL EXIT_CODE LINES|PATTERN DELAY ARG...
	local signal=$1 expected=$2 pid code=0

	shift 2
	: >killed.log
	"$lab" run env --default-signal=INT "$root/build/lifeboat" "${@:3}" \
		>killed.log 2>&1 3>&- &
	pid=$!
	while kill -0 $pid 2>/dev/null; do
		case $1 in
		[0-9]*) [ "$(wc -l <killed.log)" -lt "$1" ] || break ;;
		*) ! grep -q "$1" killed.log || break ;;
		esac
		sleep 0.05
	done
	sleep "$2"
	kill -"$signal" $pid 2>/dev/null || true
	wait $pid || code=$?
	echo "killed with $code after: $(tail -n 3 killed.log)" >&2
	[ $code -eq "$expected" ]
}
