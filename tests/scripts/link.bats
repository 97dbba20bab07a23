#!/usr/bin/env bats
# The faulty link that other tests put in front of their servers.

# Start a server that prints its port, and set $port.
start() { # NAME COMMAND...
	"${@:2}" >"$1.out" 2>"$1.log" 3>&- &
	pids+=($!)
	for _ in {1..600}; do
		port=$(grep -m 1 -oP '(^|port )\K\d+' "$1.out") && return
		sleep 0.1
	done
	return 1
}

setup() {
	cd "$BATS_TEST_TMPDIR" || return 1
	head -c 300000 /dev/urandom >file
	start web python3 -u -m http.server --bind 127.0.0.1 0
	start link "$BATS_TEST_DIRNAME/../aged/link.py" "127.0.0.1:$port" plan
}
teardown() { kill "${pids[@]}"; }

# Print the exit codes of curl: 56 for a reset, and 28 for a timeout.
fetch() { # QUERY...
	local query

	for query; do
		curl -s --noproxy '*' -m "${limit:-60}" -o copy \
			"http://127.0.0.1:$port/file?$query" && echo 0 || echo $?
	done | xargs
}

@test "the link cuts requests, loses responses and stalls as its plan says" {
	echo cut=2 latency_ms=1 rate_kb=10000 >plan
	[ "$(fetch a b c)" = '0 56 0' ]
	cmp file copy
	echo 'lose=1 times=1 match=[?][ef]' >plan
	[ "$(fetch d e f)" = '0 56 0' ]
	echo stall=1 >plan
	[ "$(limit=1 fetch g)" = 28 ]
	[ "$(grep -oP 'GET /file\?\K.' web.log | xargs)" = 'a c d e f' ]
}
