#!/usr/bin/env bats
# The reference deployment, with a proxy as the only route to its bucket.
# shellcheck disable=SC2154

load reference

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	LAB_PROXY=1 "$lab" reference --for $$ >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Only Lifeboat gets the variable, because kubectl would use it for the API.  Call
# this in a test, because setup() defines the same function.
use_proxy() {
	# shellcheck disable=SC2317  # the helpers call it
	lifeboat() { "$lab" run env HTTPS_PROXY="$(<proxy.url)" "$root/build/lifeboat" "$@"; }
}

@test "the daemons and a drill reach the bucket through the proxy" {
	long "another cluster"
	run -1 lifeboat snapshot list "${bucket[@]}"
	use_proxy
	on m1 '! getent hosts bucket.test'
	deploy shop
	runs shop
	await is_off_site shop
	HTTPS_PROXY=$(<proxy.url) printed_drill_passes
	run -1 grep hunter2 install.log
	on m1 '! { journalctl; systemctl show lifeboat-snapshotd; } | grep "hunter[2]"'
}

@test "a rebuild passes the proxy on to the new daemons" {
	long "a rebuild"
	use_proxy
	reinstall m1 m2 m3
	mv snapshotd.yml hidden.yml
	run eval "$(printed_rebuild_command)"
	mv hidden.yml snapshotd.yml
	echo "$output"
	[ "$status" -eq 0 ]
	has_all_writes "$(grep -oP 'rebuilt from revision \K\d+' <<<"$output")"
	runs shop
	works_with m1 m2 m3
}
