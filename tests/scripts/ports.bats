#!/usr/bin/env bats
# lifeboat-onhost tries ports, as `check --hosts` has it do on each host, and
# lifeboat-probe that of the API.

@test "a port with a listener is reached, and one without is named" {
	# The inner shell expands these.
	# shellcheck disable=SC2016
	run unshare --net bash -euc 'ip link set lo up
		exec {said}< <(exec "$1" listen 6443)
		listener=$!
		read -r word <&"$said"
		[ "$word" = ready ]
		"$1" reach 127.0.0.1 6443 127.0.0.1 2379
		kill "$listener"' bash "$PWD/build/lifeboat-onhost"
	[ "$status" -eq 0 ]
	[ "$output" = "127.0.0.1 2379 Connection refused" ]
}

@test "a pod tells whether the API's name leads there, its address, or nothing" {
	# shellcheck disable=SC2016
	run unshare --net bash -uc 'ip link set lo up
		export KUBERNETES_SERVICE_HOST=127.0.0.1
		try() { "$@" 2>/dev/null; echo -n "$? "; }
		try "$2" 0
		exec {said}< <(exec "$1" listen 443)
		listener=$!
		read -r _ <&"$said"
		try "$2" 0
		try "$2" 0 localhost
		try "$2" 0 none.invalid
		kill "$listener"' bash "$PWD"/build/lifeboat-{onhost,probe}
	[ "$output" = "1 0 0 6 " ]
	# Each node's runtime gets it with all its libraries.
	run ldd build/lifeboat-probe
	[ "$(grep -c '=>' <<<"$output")" -eq 1 ]
}
