#!/usr/bin/env bats
# Migration from RKE to kubeadm and rollback while an application runs, followed
# by upgrades and recovery of the migrated cluster.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --masters ${#masters[@]} --workers 2 >&2
	describe 1.30.3 >cluster.yml
	up_as_rke >&2
	start_shop >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load watch
	load kubeadm
	load lifeboat
	long "tests/unit/scenarios covers the logic"
	cd "$BATS_FILE_TMPDIR" || return 1
}

@test "plan shows the changes on each host and the missing packages" {
	there
	"$lab" install 1.31.4 w1
	run -4 provision plan
	[[ $output == *"192.168.0.11"$'\n'"  etcd becomes a static pod"* ]]
	[[ $output == *"its pods keep running in containerd"* ]]
	[[ $output == *"error: 192.168.0.11: kubeadm is missing: install the package kubeadm=1.30.3-*"* ]]
	[[ $output == *"error: 192.168.0.14: kubelet is version v1.31.4, but the cluster requires v1.30.3"* ]]
	"$lab" install 1.30.3 "${nodes[@]}"
}

@test "up reports all blocking problems at once, and changes nothing" {
	there
	cp cluster.yml good.yml
	cp cluster.lifeboat good.lifeboat
	sed -i 's/override: w1/override: other/; s/enabled: true/enabled: false/
		s/kube-api: {/&extra_args: {service-account-issuer: other}, /
		s/conntrack-min:/no-such-flag: x, &/' cluster.yml
	kubectl create namespace cattle-system
	kubectl create -f - <<-'END'
	apiVersion: apps/v1
	kind: DaemonSet
	metadata: {name: cattle-node-agent, namespace: cattle-system}
	spec:
	  selector: {matchLabels: {app: agent}}
	  template:
	    metadata: {labels: {app: agent}}
	    spec: {nodeSelector: {on-none: x}, containers: [{name: a, image: a}]}
	END
	kubectl label namespace kube-system pod-security.kubernetes.io/enforce=baseline
	"$lab" ssh root@m2 iptables -I INPUT -p tcp --dport 10250 -j REJECT
	"$lab" ssh root@w1 'sed -i "1a disabled_plugins = [\"io.containerd.grpc.v1.cri\"]" \
		/etc/containerd/config.toml; systemctl restart containerd'
	"$lab" cut m3
	run -4 provision up
	"$lab" heal m3
	"$lab" ssh root@w1 'sed -i /disabled_plugins/d /etc/containerd/config.toml
		systemctl restart containerd'
	"$lab" ssh root@m2 iptables -D INPUT -p tcp --dport 10250 -j REJECT
	kubectl label namespace kube-system pod-security.kubernetes.io/enforce-
	kubectl -n cattle-system delete daemonset cattle-node-agent
	mv good.yml cluster.yml
	for pattern in "192.168.0.13*the migration requires all hosts" \
		"only 2 of 3 members are healthy" \
		"192.168.0.14*containerd cannot run pods" \
		"port 10250 (the kubelet) on 192.168.0.12" \
		"the Node is named w1, but cluster.yml has other" \
		"Secrets are encrypted, but cluster.yml does not set" \
		"service account tokens would be rejected, because cluster.yml removes*issuer=rke" \
		"the flag --no-such-flag has no known key" \
		"Rancher manages this cluster" \
		"this namespace rejects pods like kubeadm's*PodSecurity" \
		"the errors above block the migration to kubeadm; nothing was changed"; do
		echo "$pattern"
		# shellcheck disable=SC2053  # they are patterns
		[[ $output == *$pattern* ]]
	done
	cmp cluster.lifeboat good.lifeboat

	jq 'del(.encryption)' good.lifeboat >cluster.lifeboat
	sed 's/v1.30.3/v1.31.4/' cluster.yml >newer.yml
	cp cluster.lifeboat newer.lifeboat
	mv good.lifeboat cluster.lifeboat
	run -4 provision plan newer.yml
	[[ $output == *"Secrets are encrypted with a key in /etc/kubernetes/ssl/encryption.yaml that the cluster state lacks"* ]]
	[[ $output == *"kube-apiserver would change from 1.30 to 1.31"* ]]
	runs_on_rke
	for _ in {1..20}; do provision plan && break; sleep 3; done
	run -0 provision plan
	[[ $output == *"no blocking problems found" ]]
	# A kubelet that was connected to m3 may reconnect only after its node
	# is marked as not ready.
	ignore_earlier_calls
}

@test "cert rotate does not start the migration" {
	there
	run -0 provision cert rotate --service kube-scheduler
	[[ $output == *"kube-scheduler replacing"* ]]
	runs_on_rke
}

@test "up migrates the cluster, and its pods keep running" {
	there
	run -0 provision_live up
	echo "$output" >&2
	[[ $output == *snapshot*"kubelet handing over"*"etcd handing over"* ]]
	[[ $output != *warning*"a new pod"* ]]
	runs_on_kubeadm
	undisturbed
	# RKE's containers are kept, and etcd now rejects a worker's key.
	"$lab" ssh root@m1 docker inspect etcd kubelet >/dev/null
	"$lab" ssh root@w1 cat /etc/kubernetes/ssl/kube-node{,-key}.pem >node.pem
	"$lab" run curl -fsk --cert node.pem https://192.168.0.11:6443/version
	run ! "$lab" run curl -sk --cert node.pem https://192.168.0.11:2379/version
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -0 provision status
	[[ $output == *"recovery window "* && $output != *"but not"* ]]
}

@test "kubeadm's own commands work on the migrated cluster" {
	run -0 "$lab" ssh root@m1 kubeadm certs check-expiration
	[[ $output == *etcd-server*front-proxy-ca* ]]
	run -0 "$lab" ssh root@m1 kubeadm upgrade apply v1.30.3 --dry-run --yes
}

@test "the migrated cluster is restored from a snapshot" {
	provision snapshot save --name under-kubeadm
	kubectl create configmap lost
	run -0 restore cluster --snapshot under-kubeadm
	echo "$output" >&2
	[ -z "$(has configmap lost)" ]
	runs_on_kubeadm
	undisturbed
}

@test "removing 'engine: kubeadm' rolls back to RKE and keeps all writes" {
	kubectl create configmap written
	back
	run -0 provision_live up
	echo "$output" >&2
	runs_on_rke
	undisturbed
	kubectl get configmap written
	[ -z "$(has -n kube-system daemonset kube-proxy)" ]
	[ -z "$("$lab" ssh root@m1 'find /etc/kubernetes/pki /etc/kubernetes/*.conf \
		-type f 2>/dev/null; true')" ]
	healthy_after_restart provision status
}

@test "a kubelet that a killed run did not check is checked by the next run" {
	there
	killed_at 'kubeadm-config applying' up
	kubectl cordon w1
	"$lab" ssh root@w1 iptables -I FORWARD -p tcp --dport 6443 -j REJECT
	run killed_at "with the kubeadm kubelet" up
	"$lab" ssh root@w1 iptables -D FORWARD -p tcp --dport 6443 -j REJECT
	kubectl uncordon w1
	[[ $output == *"192.168.0.14"*"a new pod on this node cannot reach the API server with the kubeadm kubelet"* ]]
}

@test "a failed component is rolled back, and a full disk stops the migration" {
	there
	cp cluster.yml good.yml
	sed -i 's/kube-api: {/&extra_args: {api-audiences: other}, /' \
		cluster.yml
	run without_downtime up
	mv good.yml cluster.yml
	[[ $status -eq 1 && $output != *"has not recovered"* ]]
	[[ $output == *"the new kube-apiserver failed, so the old one was restarted: 192.168.0.11: the API server rejects existing service account tokens"* ]]
	[[ $(in_docker m1) == *kube-apiserver* ]]
	run -4 provision cert rotate
	[[ $output == *"a migration between RKE and kubeadm is incomplete; no key was changed"* ]]

	"$lab" fill m2
	run provision up
	"$lab" heal m2
	[ "$status" -ne 0 ]
	[[ $output == *192.168.0.12*[Nn]"o space left on device"* ]]
	works
}

@test "a migration or rollback resumes after being killed at any time" {
	RANDOM=${SEED:=$SRANDOM}
	echo "SEED=$SEED reproduces this run"
	for ((kills = 0; kills < 30; kills++)); do
		if ((kills / 10 == 1)); then back; else there; fi
		killed_after "$((5 + RANDOM % 10)).$((RANDOM % 10))" up
	done
	run -0 provision up
	runs_on_kubeadm
	works
	diff pods.before <(pods)
}

@test "a failed static pod of the API server is rolled back without downtime" {
	sed -i.good 's/kube-api: {/&extra_args: {no-such-flag: x}, /' cluster.yml
	run without_downtime up
	mv cluster.yml.good cluster.yml
	[[ $status -eq 1 && $output != *"has not recovered"* ]]
	[[ $output == *"the new kube-apiserver failed, so the old one was restarted"* ]]
	kubectl --server https://192.168.0.11:6443 get --raw /readyz
	# m1's kubelet uses this server.  If it was down for 40 s, the node's pods
	# are marked as not ready until the kubelet has reconnected.
	eventually_tries=30 eventually provision status
	run -0 provision up
}

@test "cleanup removes RKE's containers, keys and RBAC, and prevents a rollback" {
	run -0 provision cleanup --dry-run
	[[ $output == *"192.168.0.14     kubelet would be removed"* ]]
	"$lab" ssh root@w1 docker inspect kubelet >/dev/null
	run -0 provision cleanup
	[ "$("$lab" ssh root@m1 docker ps -a --format '{{.Names}}' |
		grep -v lifeboat-)" = etcd-rolling-snapshots ]
	[ "$("$lab" ssh root@m1 ls /etc/kubernetes/ssl)" = encryption.yaml ]
	[ -z "$(has clusterrolebinding job-deployer)" ]
	run -22 "$lab" run curl -fsk --cert node.pem \
		https://192.168.0.11:6443/api/v1/namespaces/default/secrets/word
	run -0 provision cleanup
	[[ $output == *"no RKE containers or keys remain"* && $output != *removing* ]]
	[[ $output == *"192.168.0.15 "*"Docker is still needed: it runs the load balancer"* ]]
	back
	run -4 provision up
	there
	[[ $output == *"cannot be rolled back to RKE's containers"* ]]
	works
	run -0 provision status
}

@test "the cluster is upgraded one minor version at a time" {
	sed -i 's/v1.30.3/v1.32.3/' cluster.yml
	"$lab" install 1.32.3 "${nodes[@]}"
	run -4 provision up
	[[ $output == *"one minor version at a time, not from v1.30.3 to v1.32.3"* ]]
	sed -i 's/v1.32.3/v1.31.4/' cluster.yml
	"$lab" install 1.31.4 "${nodes[@]}"
	run -0 without_downtime up
	run -0 kubectl get nodes
	[ "$(grep -c " Ready .* v1.31.4" <<<"$output")" -eq 4 ]
	works
}

@test "a lost member is replaced, and a lost control plane is restored" {
	provision snapshot save --name last
	run -0 restore drill
	run -0 restore member --host m2
	"$lab" wipe m2
	"$lab" wipe m3
	"$lab" install 1.31.4 m2 m3
	# After the reboot, m1's kubelet has never reached an API server.
	"$lab" kill m1
	"$lab" start m1
	run -0 restore cluster --snapshot last
	echo "$output" >&2
	runs_on_kubeadm
	await_dns
	works
	run -0 provision up
	run -0 provision status
}
