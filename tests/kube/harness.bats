#!/usr/bin/env bats
# The harness itself: Kubernetes servers start, respond and are removed.

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
}

teardown() { kube_teardown; }

@test "the API server and the controllers work, and stop with the test" {
	local version

	long "every other file uses the harness"
	version=$(kube_versions | tail -n 1)
	kube_start a "$version" --controllers
	kube_ctl a create namespace shop
	for _ in $(seq 100); do
		# Only the controllers create this object.
		! kube_ctl a -n shop get serviceaccount default || break
		sleep 0.2
	done
	kube_ctl a -n shop get serviceaccount default
	kube_save a "$etcd_dir/a.db"
	"$restore" ls "$etcd_dir/a.db" namespaces | grep shop
	kube_stop a
	for f in "$etcd_dir"/servers/*; do
		run ! etcd_alive "${f##*/}"
	done
}
