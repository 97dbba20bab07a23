#!/usr/bin/env bats
# The whole way off RKE: migrate, uninstall Docker, reboot, and continue with
# kubeadm's own commands.  LAB_FROM and LAB_TO select other versions.
# LAB_KERNEL names the host that has cgroup v2.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --kernel "${LAB_KERNEL-w1}" --masters 3 --workers 2 >&2
	migrate >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# m3 and w2 stay outside the cluster until kubeadm joins them.
setup() {
	load cluster
	load watch
	load kubeadm
	load lifeboat
	long "another cluster"
	masters=(m1 m2) nodes=(m1 m2 w1)
	from=${LAB_FROM:-1.32.3} to=${LAB_TO:-1.33.4}
	cd "$BATS_FILE_TMPDIR" || return 1
}

migrate() {
	describe "$from" | sed '/^load_balancer/d
		s/retention: 24h/&, drill: 24h/' >cluster.yml
	up_as_rke
	start_shop
	"$lab" install "$from" "${nodes[@]}" m3 w2
	there
	provision up
}

finish() { expect "$1" cluster finish-migration --force; } # CODE

# List Lifeboat's services in Docker, and those outside of it.
containers() { # HOST
	on "$1" docker ps -a --format '{{.Names}}' | sort | xargs
}
services() { on "$1" 'ls /var/lib/lifeboat/services || true' | xargs; } # HOST

proxy_works() { on w1 nc -z 127.0.0.1 6443; }

# Create a ConfigMap, and wait until the host's change log has it.
is_recorded() { # HOST NAME
	kubectl create configmap "$2"
	await on "$1" "lifeboat log latest configmaps | grep -q /$2"
}

nodes_are_ready() { # VERSION COUNT
	[ "$(kubectl get nodes | grep -c " Ready .* v$1")" -eq "$2" ]
}

@test "without sudo, the migration is finished and the services stay in Docker" {
	finish 0
	[[ $output == *"can no longer be rolled back"* ]]
	[[ $output == *"192.168.0.14 "*"Docker is still needed: "*"sudo is not installed"* ]]
	[[ $output == *"Docker is still needed on 3 hosts"* ]]
	[ "$(containers w1)" = "lifeboat-network nginx-proxy" ]
	on m1 test ! -e /var/lib/lifeboat
	expect 0 cluster up
	[[ $output == *"nothing was changed"* ]]
	expect 0 snapshot save in-docker --cluster cluster.yml
	kubectl create configmap before-move
}

@test "a dry run lists the services and installs nothing" {
	"$lab" sudo m1 w1
	expect 0 cluster finish-migration --dry-run
	[[ $output == *"192.168.0.14     nginx-proxy would move out of Docker"* ]]
	[[ $output == *"Docker is still needed on 1 host;"* ]]
	on m1 test ! -e /var/lib/lifeboat
}

@test "a host whose daemon fails as a unit keeps working with Docker" {
	unit=/etc/systemd/system/lifeboat-etcd-rolling-snapshots.service.d
	on m1 "mkdir $unit; printf '[Service]\nExecStartPre=/missing\n' >$unit/a.conf"
	finish 1
	on m1 "rm -r $unit; systemctl daemon-reload"
	[[ $output == *"the new etcd-rolling-snapshots failed, so the old one was restarted"* ]]
	on m1 test ! -e /var/lib/lifeboat/services
	[[ $(on m1 docker ps) == *etcd-rolling-snapshots* ]]
	expect 0 cluster up
	[[ $output != *"out of Docker"* ]]
}

@test "a killed run leaves the worker its proxy, and 'up' finishes its hosts" {
	killed_at 'etcd-rolling-snapshots moving' cleanup
	for seconds in 0 1 2; do
		: >killed
		"$lab" run "$root/build/lifeboat-provision" cleanup >killed 2>&1 3>&- &
		while kill -0 $! && ! grep -q 'nginx-proxy moving' killed; do sleep 0.02; done
		sleep $seconds
		kill -KILL $! || true
		wait $! || true
		cat killed
		await proxy_works
	done
	expect 0 cluster up
	[ -z "$(containers m1)$(containers w1)" ]
	[ "$(services w1)" = "lifeboat-network nginx-proxy" ]
	[[ $(containers m2) == *etcd-rolling-snapshots* ]]
	healthy_after_restart lifeboat cluster status
}

@test "a later run moves the remaining host, and reports foreign containers" {
	"$lab" sudo m2
	on w1 docker run -d --name nginx-proxy lifeboat-lab/pause:3.2
	finish 0
	[[ $output == *"192.168.0.12     etcd-rolling-snapshots moving out of Docker"* ]]
	[[ $output == *"192.168.0.14 "*"it runs the container 'nginx-proxy'"* ]]
	[ "$(containers w1)" = nginx-proxy ]
	on w1 docker rm -f nginx-proxy
	finish 0
	[[ $output == *"Docker can be uninstalled from all nodes"* ]]
	[[ $output != *moving* && $output != *warning* ]]
	[ "$(services m2)" = "etcd-rolling-snapshots lifeboat-etcd lifeboat-network" ]
	works
	diff pods.before <(pods)
}

@test "the snapshots and the change log have survived the move" {
	for host in "${masters[@]}"; do
		is_recorded "$host" "after-move-$host"
		run -0 on "$host" lifeboat log in-docker configmaps
		[[ $output == *before-move*"after-move-$host"* && $output != *gap* ]]
	done
}

@test "Docker is uninstalled, and the cluster survives a reboot of every host" {
	for host in "${nodes[@]}" m3 w2; do
		on "$host" 'systemctl stop docker.socket docker &&
			dpkg --remove docker.io docker-cli && sync'
		"$lab" kill "$host"
	done
	for host in "${nodes[@]}" m3 w2; do
		"$lab" start "$host"
		on "$host" '! command -v docker dockerd'
	done
	has_cgroup_v2 "${LAB_KERNEL-w1}"
	await_dns
	await lifeboat cluster status
	works
	is_recorded m1 after-reboot
	expect 0 cluster up
	[[ $output == *"nothing was changed"* ]]
	expect 0 snapshot drill in-docker --cluster cluster.yml
}

# kubeadm's preflight checks pull images, and the lab has no registry.
add_images() { # HOST VERSION
	on "$1" "kubeadm config images list --image-repository lifeboat-lab \
		--kubernetes-version $2" | grep -E '/(pause|coredns):' |
		while read -r image; do
			old=${image%:*}:3.2
			[[ $image == */pause:* ]] || old=${image%:*}:1.8.4
			on "$1" ctr -n k8s.io images tag --force docker.io/{"$old","$image"} </dev/null
		done
}

# The lab's hosts cannot read the kernel's configuration, and share its settings.
checks=--ignore-preflight-errors=SystemVerification,Swap,NumCPU,Mem

join() { # HOST NUMBER OPTION...
	add_images "$1" "$from"
	on m1 tar -C / -c opt/cni | on "$1" tar -C / -x
	on "$1" "mkdir -p /etc/cni/net.d; echo 1 >/proc/sys/net/ipv4/ip_forward
	echo '{\"cniVersion\": \"0.3.1\", \"name\": \"lab\", \"plugins\":
	[{\"type\": \"bridge\", \"ipam\": {\"type\": \"host-local\",
	\"subnet\": \"10.42.$2.0/24\"}}]}' >/etc/cni/net.d/10-lab.conflist"
	on "$1" "$(on m1 kubeadm token create --print-join-command) $checks ${*:3}"
}

@test "plain kubeadm joins a worker and a control plane node" {
	sed -i 's/^kubeadm: {/&control_plane_endpoint: "192.168.0.11:6443",\
  kubelet_config: {failSwapOn: false, evictionHard: {memory.available: 1%}}, /' \
		cluster.yml
	expect 0 cluster up
	join w2 200
	key=$(on m1 kubeadm init phase upload-certs --upload-certs \
		--config /etc/kubernetes/lifeboat/kubeadm/cluster.yml | tail -n 1)
	on m1 tar -C /etc/kubernetes -c audit-policy.yaml ssl/encryption.yaml |
		on m3 'tar -C /etc/kubernetes -x; mkdir -p /var/log/kube-audit'
	join m3 201 --control-plane --certificate-key "$key"
	await nodes_are_ready "$from" 5
	await kubectl --server https://192.168.0.13:6443 get secret word
	kubectl -n kube-system rollout status --timeout 120s daemonset/kube-proxy
	kubectl -n kube-system logs etcd-m3 --tail 1
}

# Restart the control plane's static pods, as `kubeadm certs renew` asks.
restart_pods() { # HOST
	on "$1" 'kill $(pgrep -x "etcd|kube-apiserver|kube-controller|kube-scheduler")'
}

@test "plain kubeadm renews the certificates" {
	before=$(serial 192.168.0.12:6443)
	on m2 kubeadm certs renew all
	restart_pods m2
	is_renewed() {
		now=$(serial 192.168.0.12:6443) && [ "$now" != "$before" ]
	}
	await is_renewed
	await kubectl --server https://192.168.0.12:6443 exec client -- true
	on m2 kubeadm token list
	is_recorded m2 after-renewal
	# The kubelet of m2 could not report while its API server was down.
	await nodes_are_ready "$from" 5
}

# A new kubelet may restart the node's static pods, including etcd and the proxy.
has_settled() { # HOST
	[[ $1 == m? ]] || return 0
	kubectl get node "$1" | grep -q " Ready .* v$to" || return 1
	sleep 10
	kubectl -n kube-system wait --for condition=Ready --timeout 5s \
		"pod/etcd-$1" "pod/kube-apiserver-$1"
}

@test "plain kubeadm upgrades the cluster by one minor version" {
	command="apply v$to --yes"
	for host in m1 m2 m3 w1 w2; do
		"$lab" install "$to" $host
		add_images $host "$to"
		on $host kubeadm upgrade "$command" "$checks"
		on $host 'systemctl daemon-reload; systemctl restart kubelet'
		await has_settled $host
		command=node
	done
	await nodes_are_ready "$to" 5
	for n in 1 2 3; do
		await kubectl --server https://192.168.0.1$n:6443 get secret word
		[[ $(kubectl --server https://192.168.0.1$n:6443 get --raw /version) == *"\"v$to\""* ]]
	done
	works
	await proxy_works
	is_recorded m1 after-upgrade
	on m1 lifeboat snapshot save after-upgrade \
		--config /etc/kubernetes/lifeboat/snapshotd.yml
}
