#!/usr/bin/env bats
# Run the manual's namespace recovery against a real API server and the daemon.
# Variables are set by `run` and lib.sh.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	kube_setup
}

teardown() {
	if [ -n "${daemon-}" ]; then
		kill "$daemon"
		wait "$daemon"
	fi
	kube_teardown
}

run_script() { bash -euxo pipefail -c "$1"; }

@test "quick-start.md and undelete.md recover a deleted namespace" {
	local version script

	version=$(kube_versions | tail -n 1)
	cd "$etcd_dir"
	kube_start a "$version" --controllers -- --etcd-prefix=/clusters/prod
	PATH=$kube_root/${BUILD:-build}:$(kube_bin "$version"):$PATH
	export KUBECONFIG=$etcd_dir/a/kubeconfig LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	mkdir snapshots
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/snapshots" 'jitter: 0' \
		'listen: off' >snapshotd.yml
	lifeboat daemon run >daemon.log 2>&1 3>&- &
	daemon=$!
	timeout 60 sh -c 'until grep -q following daemon.log &&
		grep -q verdict=verified daemon.log; do sleep 0.2; done'

	run_script "$(page docs/quick-start.md '4. Recover a test namespace' | tr -d '\0')"
	[ "$(kubectl get cm greeting -n lifeboat-test -o 'jsonpath={.data.text}')" = hello ]

	lifeboat snapshot save monday
	kubectl create namespace shop
	kubectl create secret generic database -n shop --from-literal=password=a
	kubectl delete namespace shop
	timeout 30 sh -c 'until lifeboat log latest namespaces |
		grep " delete .*namespaces/shop"; do sleep 0.2; done'
	run_script "$(step 1 docs/undelete.md 'Export a manifest')"
	run_script "$(step 2 docs/undelete.md 'Export a manifest')"
	[ "$(kubectl get secret database -n shop -o 'jsonpath={.data.password}')" = YQ== ]

	kubectl label secret database -n shop tier=db --field-manager=alice
	timeout 30 sh -c 'until lifeboat log latest secrets -n shop --patch >history &&
		grep -F "(manager: alice)" history; do sleep 0.2; done'
	grep -F '+ metadata.labels.tier: "db"' history
	grep -F '+ data.password: (hidden)' history

	kubectl delete secret database -n shop
	timeout 30 sh -c 'until lifeboat log secret/database -n shop |
		grep -c " delete " | grep -x 2; do sleep 0.2; done'
	lifeboat undelete secret/database -n shop --apply --yes
	kubectl delete secret database -n shop
	timeout 30 sh -c 'until lifeboat log secret/database -n shop |
		grep -c " delete " | grep -x 3; do sleep 0.2; done'
	run_script "$(step 1 docs/undelete.md 'Recover a deleted namespace')" <<<y
	kubectl get secret database -n shop
	lifeboat undelete -n shop --at now --apply --yes

	kubectl delete configmap greeting -n lifeboat-test
	script=$(page docs/undelete.md 'Compare with the live cluster' | tr -d '\0')
	run_script "${script/-n shop/-n lifeboat-test}"
	grep 'name: greeting' shop.yml
}
