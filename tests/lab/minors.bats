#!/usr/bin/env bats
# One host goes from version to version of Kubernetes, in place.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --masters 1 --workers 0 >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load watch
	long "upgrades are"
	cd "$BATS_FILE_TMPDIR" || return 1
}

describe() { recipe 1 0 "$1" | sed 's/etcd]/etcd, worker]/' >cluster.yml; }

goes_to() { # VERSION
	echo "to $1"
	describe "$1"
	run -0 provision up
	run -0 kubectl get nodes
	[[ $output == *" Ready "*"v$1"* ]]
	takes_pods
	kubectl run "of-${1//./-}" --image lifeboat-lab/pause:3.2
	kubectl wait --for condition=Ready --timeout 120s "pod/of-${1//./-}"
}

@test "it is upgraded to the newest version, and restored" {
	for v in 1.30.3 1.31.4 1.32.3 1.34.3; do goes_to $v; done
	[ -n "$(has pod of-1-30-3)" ]
	provision snapshot save
	kubectl create configmap after
	run -0 "$lab" run "$root/build/lifeboat-restore" cluster --snapshot latest
	[ -z "$(has configmap after)" ]
}

@test "it does not go back" {
	describe 1.33.4
	run -4 provision up
	[[ $output == *"the cluster runs Kubernetes v1.34.3, and 'cluster.yml' names the older v1.33.4; nothing was changed"* ]]
}
