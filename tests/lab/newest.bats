#!/usr/bin/env bats
# The newest Kubernetes, whose kubelets use containerd: an upgrade from the
# oldest version, an upgrade by one minor version, and a restore.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
	"$lab" up --for $$ --masters 3 --workers 1 >&2
	describe 1.33.4
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
}

# This cluster has DNS, although the hosts have no resolver. m3 is also the
# second worker.
describe() { # VERSION
	recipe 3 1 "$1" | sed 's|^system_images:|&\
  coredns: lifeboat-lab/coredns:1.8.4|
		/override: m3/s/etcd]/etcd, worker]/
		s/^dns: .*/dns: {upstreamnameservers: [192.168.0.10]}/' \
		>cluster.yml
}

# Check that all nodes run VERSION and that a pod can reach a service by name.
works() { # VERSION
	run -0 kubectl get nodes
	[ "$(grep -c " Ready .* v$1" <<<"$output")" -eq 4 ]
	kubectl wait --for condition=Ready --timeout 120s pod/web pod/client
	kubectl -n kube-system rollout status --timeout 120s deployment/coredns
	run -0 --separate-stderr kubectl exec client -- \
		wget -q -O - http://web.default.svc.cluster.local
	[ "$output" = hello ]
	healthy_after_restart provision status
}

@test "an upgrade that skips versions warns about the objects that are lost" {
	describe 1.20.3
	run -0 provision up
	kubectl create -f - <<-'END'
	apiVersion: policy/v1beta1
	kind: PodSecurityPolicy
	metadata: {name: careful}
	spec:
	  seLinux: {rule: RunAsAny}
	  runAsUser: {rule: RunAsAny}
	  fsGroup: {rule: RunAsAny}
	  supplementalGroups: {rule: RunAsAny}
	END
	await_service_account
	kubectl create deployment moves --image lifeboat-lab/pause:3.2
	kubectl run stays --image lifeboat-lab/pause:3.2
	kubectl wait --for condition=Ready --timeout 120s pod --all
	was=$(kubectl get pods -l app=moves -o name)
	describe 1.33.4
	run -0 provision up
	[[ $output == *"restarts all pods on its node: each node is drained first"* ]]
	[[ $output == *"v1.20.3 to v1.33.4 takes 13 steps: "* ]]
	[[ $output == *"PodSecurityPolicy careful will be lost: Kubernetes does not support this kind after 1.24"* ]]
	# The pod without a controller was not evicted.
	run -1 kubectl get "$was"
	kubectl rollout status deployment moves --timeout 120s
	kubectl get pod stays
}

@test "a 1.33 cluster starts, and a pod reaches a service by name" {
	run -0 provision up
	kubectl create -f - <<-'END'
	apiVersion: v1
	kind: Pod
	metadata: {name: web, labels: {app: web}}
	spec:
	  containers:
	  - name: web
	    image: lifeboat-lab/busybox:1.35
	    command: [sh, -c, "echo hello >/tmp/index.html; exec httpd -f -h /tmp"]
	---
	apiVersion: v1
	kind: Service
	metadata: {name: web}
	spec: {selector: {app: web}, ports: [{port: 80}]}
	---
	apiVersion: v1
	kind: Pod
	metadata: {name: client}
	spec:
	  containers:
	  - {name: client, image: "lifeboat-lab/busybox:1.35", command: [sleep, "9999"]}
	END
	works 1.33.4
}

@test "a kubelet that fails to start does not leave its node cordoned" {
	sed -i 's/^services:/&\n  kubelet: {extra_args: {no-such-flag: x}}/' \
		cluster.yml
	run -1 provision up
	[[ $output == *"unknown flag: --no-such-flag"* ]]
	run -0 kubectl get nodes
	[[ $output != *SchedulingDisabled* ]]
}

@test "an upgrade by one minor version succeeds, and a downgrade is refused" {
	describe 1.34.3
	run -0 --separate-stderr provision up
	[[ $stderr != *"restarts all pods"* ]]
	works 1.34.3

	describe 1.33.4
	run -4 provision up
	[[ $output == *"the cluster runs Kubernetes v1.34.3, and 'cluster.yml' specifies the older v1.33.4; nothing was changed"* ]]
	describe 1.34.3
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "pods keep running after a restore, including terminating ones" {
	local s seconds=(5 10 15 20 25)

	# Some of the pods terminate while the API servers are down.
	for s in "${seconds[@]}"; do
		kubectl run "late$s" --image lifeboat-lab/busybox:1.35 -- sleep 9999
	done
	kubectl wait --for condition=Ready --timeout 60s "${seconds[@]/#/pod/late}"
	run -0 provision snapshot save --name before
	kubectl create configmap after
	for s in "${seconds[@]}"; do
		kubectl delete pod "late$s" --wait=false --grace-period "$s"
	done
	run -0 restore cluster --snapshot before
	run -1 kubectl get configmap after
	works 1.34.3
	kubectl wait --for condition=Ready --timeout 60s "${seconds[@]/#/pod/late}"
}
