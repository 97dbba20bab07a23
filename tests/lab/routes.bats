#!/usr/bin/env bats
# The "routes" pod network with a node that is given by its DNS name.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	load cluster
	"$lab" up --for $$ --masters 1 --workers 1 >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	long "another cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

@test "pods reach a node that has a DNS name, and up warns when a route fails" {
	recipe 1 1 | sed 's/address: 192.168.0.14/address: w1/' >cluster.yml
	run -0 provision up
	[[ $output != *"pod network setup"* ]]
	await_service_account
	kubectl apply -f "$BATS_TEST_DIRNAME/pods.yml"
	kubectl wait --for=condition=Ready --timeout=120s pod/on-w1 pod/on-m1
	address=$(kubectl get pod on-w1 -o 'jsonpath={.status.podIP}')
	run -0 --separate-stderr kubectl exec on-m1 -- \
		wget -qO- "http://$address:8080"
	[ "$output" = hello ]

	"$lab" ssh root@m1 'docker exec lifeboat-network sh -c ": >/etc/hosts" &&
		timeout 60 sh -c "until docker logs lifeboat-network | grep failed
			do sleep 1; done"'
	run -0 provision up
	[[ $output == *"pod network setup failed: cannot route "*" via w1: "* ]]
}
