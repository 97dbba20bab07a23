#!/usr/bin/env bats
# Clusters with proxies, load balancers or unusable advertised URLs. Every
# voting member must still be found and compared.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC2034

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	version=$(etcd_versions | tail -n 1)
}

teardown() { etcd_teardown; }

# Start three members that advertise URL to clients.
start_three() { # [URL]
	etcd_cluster_start "$version" "$etcd_dir/c" 3 --unsafe-no-fsync \
		${1:+-- --advertise-client-urls "$1"}
	snap_to m1 m2 m3
	# Each member publishes its URL shortly after it starts serving.
	until_true all_published
	for i in 1 2 3 4; do etcd_ctl_at m1 put key "$i"; done
}

all_published() {
	[ "$(etcd_ctl_at m1 member list | awk -F ', ' '$5 != ""' | wc -l)" = 3 ]
}

verified() { # ARG...
	save --json "$@"
	[ "$status" -eq 0 ]
	[ "$(jq -r .verdict <<<"$output")" = verified ]
	[ "$(jq -c '[.members[].result]' <<<"$output")" = \
	  '["equal","equal","equal"]' ]
}

member_id() { # NAME: in hex, as in the manifest
	printf '%x\n' "$(etcd_ctl_at "$1" endpoint status -w json |
		tr -d '\n' | grep -o '"member_id":[0-9]*' | head -n 1 |
		cut -d : -f 2)"
}

port_of() { local url; url=$(etcd_url "$1"); echo "${url##*:}"; }

@test "the given endpoints are used if the advertised URLs are unreachable" {
	start_three http://127.0.0.1:9
	verified --name all
	# With one endpoint the other members cannot be reached, which is
	# reported.
	to=(--endpoints "$(etcd_url m1)")
	save --json --name one
	[ "$status" -eq 0 ]
	[ "$(jq -r .verdict <<<"$output")" = unproven ]
	[ "$(jq -r '[.members[] | select(.result == "not_compared") |
		.reason | contains("127.0.0.1:9")] | all' <<<"$output")" = true ]
}

@test "unusable advertised URLs do not stop a save" {
	long "another cluster"
	start_three https://127.0.0.1:9,unix://127.0.0.1:9
	verified --name all
	to=(--endpoints "$(etcd_url m1)")
	save --name one
	[ "$status" -eq 0 ]
}

@test "every member is reached through a single load balancer" {
	long "many connection attempts"
	start_three http://127.0.0.1:9
	: >"$BATS_TEST_TMPDIR/port"
	python3 -B "$BATS_TEST_DIRNAME/peer/balancer.py" "$(port_of m1)" \
		"$(port_of m2)" "$(port_of m3)" \
		>"$BATS_TEST_TMPDIR/port" 2>&1 </dev/null 3>&- &
	snap_register balancer $!
	disown $!
	until_true test -s "$BATS_TEST_TMPDIR/port"
	to=(--endpoints "http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port")")
	for i in 1 2 3; do verified --name "n$i"; done
	# Without TLS, each call may go to a different member.
	[[ "$stderr" == *"forwards to several members, so the source of the snapshot is unknown"* ]]
	[ "$(jq -r .etcd.memberId <<<"$output")" = 0 ]
}

@test "an idle cluster that has compacted its newest revision is verified" {
	start_three
	etcd_ctl_at m1 compact --physical 3
	verified --name before
	revision=$(jq -r .database.revision <<<"$output")
	etcd_ctl_at m1 compact --physical "$revision"
	verified --name newest
}

through_proxy() {
	local port

	read -r port < <(etcd_ports 1)
	"$(etcd_bin "$version")/etcd" grpc-proxy start --listen-addr \
		"127.0.0.1:$port" --endpoints "127.0.0.1:$(port_of m1)" \
		--advertise-client-url "127.0.0.1:$port" \
		>"$BATS_TEST_TMPDIR/proxy.log" 2>&1 </dev/null 3>&- &
	snap_register proxy $!
	disown $!
	to=(--endpoints "http://127.0.0.1:$port")
	until_true "$probe" "${to[@]}" fill 1 1
}

@test "a save through etcd's own proxy compares the members behind it" {
	version=$(etcd_installed | tail -n 1)
	start_three
	through_proxy
	verified --name proxied
}

@test "a proxy is reported if the database has no member URLs" {
	version=$(etcd_installed | grep -m 1 -x '3\.5\.1[0-6]') ||
		skip "no etcd 3.5.10 to 3.5.16 is installed"
	start_three
	through_proxy
	save --json --name proxied
	[ "$status" -eq 0 ]
	[ "$(jq -r .verdict <<<"$output")" = unproven ]
	[[ "$stderr" == *"it is behind a proxy; specify its own endpoint"* ]]
}

add_learner() {
	etcd_add_learner "$version" "$etcd_dir/c" http
	until_true etcd_ctl_at m4 endpoint status
}

@test "a learner behind a proxy is not counted" {
	long "another cluster"
	version=$(etcd_installed | tail -n 1)
	start_three
	add_learner
	through_proxy
	verified --name learner
}

# These releases do not record a promotion in the database.
@test "a promoted learner behind a proxy is counted" {
	version=$(etcd_installed | grep -m 1 -x '3\.5\.1[0-6]') ||
		skip "no etcd 3.5.10 to 3.5.16 is installed"
	start_three
	add_learner
	until_true etcd_ctl_at m1 member promote "$(member_id m4)"
	through_proxy
	save --json --name promoted
	[ "$status" -eq 0 ]
	[ "$(jq '.members | length' <<<"$output")" -eq 4 ]
}

# Print how often the member has hashed its keys, according to its metrics.
hashes() { # NAME
	curl -s "$(etcd_url "$1")/metrics" |
		sed -n 's/^etcd_mvcc_hash_rev_duration_seconds_count //p'
}

leader() {
	local m

	for m in m1 m2 m3; do
		[ "$(etcd_ctl_at $m endpoint status | cut -d , -f 5)" != \
			' true' ] || echo $m
	done
}

@test "a member that never responds to HashKV is asked only once" {
	start_three
	lead=$(leader)
	python3 -B "$BATS_TEST_DIRNAME/peer/deaf.py" "$(port_of "$lead")" \
		>"$BATS_TEST_TMPDIR/port" 2>&1 </dev/null 3>&- &
	snap_register deaf $!
	until_true test -s "$BATS_TEST_TMPDIR/port"
	# Its advertised URL would reach the same member.
	to=(--endpoints "http://127.0.0.1:$(cat "$BATS_TEST_TMPDIR/port")")
	for m in m1 m2 m3; do
		[ $m = "$lead" ] || to[1]+=,$(etcd_url $m)
	done
	save --json --name once --slow-timeout 1s
	[ "$status" -eq 0 ]
	[ "$(jq -r .verdict <<<"$output")" = unproven ]
	[ "$(jq -r '.members[] | select(.result != "equal") | .name' \
		<<<"$output")" = "$lead" ]
	[ "$(hashes "$lead")" -eq 1 ]
	# The member that sent the snapshot does not need to hash it.
	source=$(jq -r .etcd.memberName <<<"$output")
	[ "$(hashes "$source")" -eq 0 ]
	[ $(($(hashes m1) + $(hashes m2) + $(hashes m3))) -eq 2 ]
}

@test "a large etcd is not asked for its hash" {
	long "a large database"
	start_three
	"$probe" "${to[@]}" fill 700 100000
	save --json --name large
	[ "$status" -eq 0 ]
	[ "$(jq -r .verdict <<<"$output")" = unproven ]
	[ "$(jq -r '[.members[].result] | sort | join(" ")' <<<"$output")" = \
		"equal not_compared not_compared" ]
	for m in m1 m2 m3; do [ "$(hashes $m)" -eq 0 ]; done
}
