#!/usr/bin/env bats
# Two of three control plane nodes of a plain kubeadm cluster are lost for good.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034

load unmanaged

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --masters 3 --workers 2 >&2
	"$lab" install 1.34.3 m1 m2 m3 w1 w2
	build_cluster >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

@test "the surviving node is restored alone, with its last write" {
	ssh_hosts=m1
	configuration >before
	create first
	"$lab" kill m3
	"$lab" wipe m2
	run on m1 lifeboat doctor
	[[ $output == *reinstalled*--lost* ]]
	expect 4 restore cluster --ssh m1,m2 --lost m3
	expect 4 restore cluster --ssh m1
	expect 0 restore cluster --ssh m1 --lost m2,m3
	serve first m1
	unchanged
}

@test "kubeadm joins two new nodes, which then keep quorum without the first" {
	kubectl_at m1 delete node m2 m3
	for n in 1 2; do
		add_bridge w$n $((n + 3))
		join_control_plane w$n
	done
	create second
	serve "first second" m1 w1 w2
	on m1 lifeboat snapshot save after
	"$lab" kill m1
	await kubectl_at w1 delete configmap first
	serve second w1 w2
}
