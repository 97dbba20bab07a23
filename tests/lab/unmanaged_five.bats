#!/usr/bin/env bats
# A plain kubeadm cluster with five members, which keeps quorum while one member
# is damaged and another one is lost.
# shellcheck disable=SC2154,SC2034

load unmanaged

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --masters 3 --workers 2 >&2
	"$lab" install 1.34.3 m1 m2 m3 w1 w2
	build_cluster >&2
	for n in 1 2; do
		add_bridge w$n $((n + 3))
		join_control_plane w$n >&2
	done
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

@test "a damaged member is replaced while another member is lost" {
	ssh_hosts=m1,m2,m3,w1
	create first
	serve first m1 m2 m3 w1 w2
	configuration >before
	"$lab" kill w2
	damage m2
	expect 4 member replace m2 --ssh "$ssh_hosts"
	[[ $output == *"add 192.168.0.15 to --lost"* ]]
	expect 0 member replace m2 --ssh "$ssh_hosts" --lost w2
	serve first m1 m2 m3 w1
	run -0 on m2 lifeboat member list
	[[ $output == *m2* && $output != *w2* ]]
	unchanged
}

@test "a running member is not replaced if the others would lose quorum" {
	ssh_hosts=m1,m2,m3
	"$lab" kill w1
	await kubectl_at m1 get --raw /readyz
	running=$(processes)
	expect 4 member replace m2 --ssh "$ssh_hosts" --lost w1
	[[ $output == *"quorum"* ]]
	[ "$(processes)" = "$running" ]
}
