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
	on m1 lifeboat snapshot save three-members
	"$lab" kill m3
	"$lab" wipe m2
	run on m1 lifeboat doctor
	[[ $output == *reinstalled*--lost* ]]
	expect 4 restore cluster --ssh m1,m2 --lost m3
	expect 4 restore cluster --ssh m1
	expect 0 restore cluster --ssh m1 --lost m2,m3
	[[ $output == *"1 of its 3 members; to replace"* ]]
	serve first m1
	unchanged
}

@test "kubeadm joins two new nodes" {
	kubectl_at m1 delete node m2 m3
	for n in 1 2; do
		add_bridge w$n $((n + 3))
		join_control_plane w$n
	done
	create second
	serve "first second" m1 w1 w2
}

@test "a restore from before the replacement keeps the new control plane nodes" {
	restore=(restore cluster three-members --ssh "m1,w1,w2")
	nodes() { kubectl_at m1 get nodes -o name "$@" | xargs; }
	expect 4 "${restore[@]}"
	[[ $output == *"to --lost"* ]]
	expect 0 "${restore[@]}" --lost 192.168.0.12,192.168.0.13
	[[ $output != *"member replace"* && $output != *"are replaced"* ]]
	serve first m1 w1 w2
	[ "$(nodes)" = 'node/m1 node/w1 node/w2' ]
	[ "$(nodes -l node-role.kubernetes.io/control-plane)" = "$(nodes)" ]
}

@test "the new nodes keep quorum without the first" {
	create second
	on m1 lifeboat snapshot save after
	"$lab" kill m1
	await kubectl_at w1 delete configmap first
	serve second w1 w2
}
