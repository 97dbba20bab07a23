#!/usr/bin/env bats
# Clusters that run on kubeadm from the start: one created by Lifeboat, and one
# that Lifeboat adopts.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --masters 3 --workers 2 >&2
	"$lab" install 1.34.3 "${nodes[@]}"
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load watch
	load kubeadm
	load lifeboat
	long "two more clusters"
	cd "$BATS_FILE_TMPDIR" || return 1
}

@test "a version newer than RKE's is created with kubeadm, with cgroup limits" {
	describe 1.34.3 | sed '/hyperkube/d; /container-runtime-endpoint/c\
    kube-reserved: "memory=300Mi", kube-reserved-cgroup: /kube-reserved,\
    system-reserved: "memory=2Gi", system-reserved-cgroup: /system.slice,\
    enforce-node-allocatable: "pods,kube-reserved,system-reserved"}}' \
		>cluster.yml
	run -0 provision plan
	[[ $output == *"lifeboat-lab/kube-apiserver:v1.34.3 (static pod)"* ]]
	run -0 provision up
	echo "$output" >&2
	start_shop
	[ "$(in_kubeadm w1)" = kubelet ]
	[ "$(limit w1 system.slice)" -eq 2048 ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -0 provision status
}

@test "the cluster survives a reboot of its hosts" {
	for host in m2 w1; do
		"$lab" kill $host
		"$lab" start $host
	done
	for _ in {1..30}; do
		kubectl exec client -- wget -T 2 -q -O - http://10.43.0.80 &&
			provision status && break
		sleep 3
	done
	works
	[ "$(limit w1 system.slice)" -eq 2048 ]
	run -0 provision status
}

@test "the CA and all certificates are rotated without downtime" {
	before=$(serial 192.168.0.11:6443)
	run -0 without_downtime cert rotate --rotate-ca
	[ "$before" != "$(serial 192.168.0.11:6443)" ]
	works
}

@test "the old static pod is restored if its replacement fails" {
	cp cluster.yml good.yml
	sed -i 's/^services:/&\n  scheduler: {extra_args: {no-such-flag: x}}/' \
		cluster.yml
	run -1 provision up
	mv good.yml cluster.yml
	[[ $output == *"the new kube-scheduler failed, so the old one was restarted"*"unknown flag: --no-such-flag"* ]]
	[[ $output != *"has not recovered"* ]]
	run -0 provision up
	run -0 provision status
}

@test "the cluster is removed, then rebuilt from its last snapshot" {
	provision snapshot save --name last
	provision snapshot fetch last
	run -0 provision remove --force
	for host in "${nodes[@]}"; do
		[ "$(leftovers "$host")" = /etc/kubernetes/pki/ca.crt ]
		[ -z "$("$lab" ssh "root@$host" ctr -n k8s.io tasks ls -q)" ]
	done
	run -0 restore rebuild --snapshot last.tar.zst
	echo "$output" >&2
	await_dns
	works
	run -0 provision remove --force
}

# Create a control plane node, a worker and a pod network without Lifeboat.
build_by_hand() {
	local host

	for host in "${nodes[@]}"; do
		"$lab" ssh "root@$host" "rm -rf /etc/kubernetes/pki /opt/rke/*"
	done
	add_pod_network m1 0
	add_pod_network w1 1
	kubeadm_init '{extraArgs: [{name: event-ttl, value: 7m}]}'
	"$lab" ssh root@w1 "$("$lab" ssh root@m1 kubeadm token create \
		--print-join-command) --skip-phases preflight" >/dev/null
}

@test "an existing kubeadm cluster is adopted without changing its settings" {
	mkdir -p adopted && cd adopted
	build_by_hand
	admin_kubectl() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }
	admin_kubectl wait --for condition=Ready --timeout 120s node --all
	admin_kubectl -n kube-system wait --for condition=Ready --timeout 120s pod --all
	admin_kubectl run stays --image lifeboat-lab/pause:3.2
	admin_kubectl wait --for condition=Ready --timeout 120s pod/stays
	state() {
		# Ignore the taints that Kubernetes itself sets and removes with
		# a delay.
		admin_kubectl get nodes -o json | jq -c '.items[] | [.status.capacity.pods,
			.spec.unschedulable, (.spec.taints[]? |
			select(.key | startswith("node.kubernetes.io/") | not))]'
		admin_kubectl get pod stays -o 'jsonpath={..containerID}'
	}
	before=$(state)
	run -0 provision adopt --kubeconfig admin.conf --ssh-user rke
	run -0 provision check
	grep 'maxPods: 77' cluster.yml
	run ! grep ': 0s' cluster.yml
	run -0 provision up
	echo "$output" >&2
	diff <(echo "$before") <(state; echo)
	"$lab" ssh root@m1 grep event-ttl=7m /etc/kubernetes/manifests/kube-apiserver.yaml
	admin_kubectl -n kube-system logs daemonset/kube-proxy --tail 1
	provision snapshot save --name adopted
	admin_kubectl create configmap lost
	run -0 restore cluster --snapshot adopted
	run -1 admin_kubectl get configmap lost
	run -4 provision adopt --kubeconfig admin.conf
}

@test "control plane nodes join and leave the adopted cluster" {
	cd adopted
	for n in 2 3; do
		sed -i "s/^nodes:/&\n- {address: 192.168.0.1$n, user: rke, hostname_override: m$n, role: [controlplane, etcd]}/" \
			cluster.yml
		"$lab" ssh root@m1 tar -C / -c etc/cni opt/cni |
			"$lab" ssh root@m$n tar -C / -x
	done
	run -0 provision up
	[[ $output == *"192.168.0.13     etcd joining"* ]]
	run -0 provision snapshot save
	[ "$(grep -c verified <<<"$output")" -eq 3 ]
	sed -i '/192.168.0.13/d' cluster.yml
	run -0 provision up
	[ -z "$(has node m3)" ]
	[ -z "$(in_kubeadm m3)" ]
}
