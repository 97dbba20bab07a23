#!/usr/bin/env bats
# Interrupted restores, node changes and an upgrade of a cluster whose hosts have
# containerd 2 and no Docker.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load no_docker

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	LAB_CONTAINERD=sid "$lab" up --for $$ --no-docker --masters 3 --workers 1 >&2
	"$lab" install 1.33.4 "${nodes[@]}"
	describe_without_docker 1.33.4 >cluster.yml
	echo "images: [$("$lab" images | grep -E '/(rke-tools|pause)-' | paste -sd,)]" \
		>>cluster.yml
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

has_recovered() {
	await lifeboat cluster status
	await_dns
	works
}

@test "a cluster is created, with the pause image from an archive" {
	[[ $(on m1 ctr version) == *Server:*"Version:  2."* ]]
	on m3 ctr -n k8s.io images rm docker.io/lifeboat-lab/pause:3.2
	expect 0 cluster up
	[[ $output == *"pause:3.2 sending"* ]]
	has_no_warning
	start_shop
	expect 0 snapshot save first --cluster cluster.yml
}

@test "a killed restore is rolled back" {
	kubectl create configmap late
	kill_after 'etcd starting' 0 restore cluster first
	expect 0 restore cluster --abort
	[ -n "$(has configmap late)" ]
	has_recovered
}

@test "a killed restore is resumed after a host has rebooted" {
	kill_after 'etcd starting' 0 restore cluster first
	"$lab" kill m2
	"$lab" start m2 3>&-
	expect 0 restore cluster first
	[ -z "$(has configmap late)" ]
	has_recovered
}

@test "two lost control plane nodes are restored onto empty replacements" {
	kubectl create configmap last-write
	for host in m2 m3; do "$lab" kill $host; done
	for host in m2 m3; do "$lab" wipe $host 3>&-; done
	"$lab" install 1.33.4 m2 m3
	expect 0 restore cluster latest
	[ -n "$(has configmap last-write)" ]
	has_recovered
}

@test "a control plane node leaves the cluster and joins it again" {
	sed -i.three '/hostname_override: m3/d' cluster.yml
	expect 0 cluster up
	[ -z "$(has node m3)" ]
	on m3 '! pgrep -x "etcd|kube-apiserver|lifeboat-snapsh"'
	mv cluster.yml.three cluster.yml
	expect 0 cluster up
	[[ $output == *"192.168.0.13     etcd joining"* ]]
	expect 0 snapshot save joined --cluster cluster.yml
	[ "$(grep -c verified <<<"$output")" -eq 3 ]
}

@test "the cluster is upgraded by one minor version" {
	"$lab" install 1.34.3 "${nodes[@]}"
	sed -i 's/1\.33\.4/1.34.3/g' cluster.yml
	expect 0 cluster up
	[[ $output == *"kube-proxy waiting"* && $output != *stalled* ]]
	[ "$(kubectl get nodes | grep -c ' Ready .* v1\.34\.3')" -eq 4 ]
	[[ $(kubectl get --raw /version) == *'"v1.34.3"'* ]]
	healthy_after_restart lifeboat cluster status
}

@test "the CA is rotated, and the daemons still record changes" {
	before=$(on m1 cat /etc/kubernetes/pki/ca.crt)
	expect 0 cert rotate --rotate-ca
	[ "$before" != "$(on m1 cat /etc/kubernetes/pki/ca.crt)" ]
	kubectl create configmap rotated
	await on m1 'lifeboat log latest configmaps | grep -q rotated'
}
