#!/usr/bin/env bats
# A kubeadm cluster on hosts that have containerd and sudo, but no Docker.
# LAB_KERNEL names the host that has cgroup v2.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load no_docker

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --kernel "${LAB_KERNEL-w1}" --masters 3 --workers 1 >&2
	"$lab" install 1.34.3 "${nodes[@]}"
	ln -s "$("$lab" images | grep /rke-tools-)" rke-tools.tar
	ln -s "$("$lab" images | grep /pause-)" pause.tar
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Print the PIDs of the components and daemons on all hosts.  The daemon's own
# child processes come and go.
processes() {
	local host

	for host in "${nodes[@]}"; do
		on "$host" "pgrep -x -P 1 lifeboat-snapsh
			pgrep -x 'etcd|kube-apiserver|kubelet'"
	done
}

# w1 is managed as root, the others through sudo.
describe_hosts() {
	describe_without_docker 1.34.3 | sed '/: w1}/s/user: rke/user: root/'
	echo 'images: [rke-tools.tar, pause.tar]'
}

remove_pause_image() { # HOST
	on "$1" ctr -n k8s.io images rm docker.io/lifeboat-lab/pause:3.2
}

@test "the RKE engine is refused, and nothing is installed" {
	mkdir rke && cd rke
	recipe 3 1 >cluster.yml
	expect 4 cluster up
	[[ $output == *"Docker is not installed, and the RKE engine requires it"* ]]
	on m1 test ! -e /var/lib/lifeboat
}

@test "a cluster is created, and a second run changes nothing" {
	for host in "${nodes[@]}"; do on "$host" '! command -v docker dockerd'; done
	has_cgroup_v2 "${LAB_KERNEL-w1}"
	describe_hosts >cluster.yml
	remove_pause_image m3
	expect 0 cluster up
	[[ $output == *"pause:3.2 sending"* && $output != *"no pod starts"* ]]
	start_shop
	before=$(processes)
	expect 0 cluster up
	[[ $output == *"nothing was changed"* ]]
	[ "$(processes)" = "$before" ]
	expect 0 cluster status
	expect 0 cluster check --hosts
}

@test "a missing pause image that no archive contains is named" {
	remove_pause_image m2
	sed -i 's/, pause.tar//' cluster.yml
	run lifeboat cluster up
	describe_hosts >cluster.yml
	[ "$status" -eq 0 ]
	[[ $output == *"no pod starts until containerd has pulled 'lifeboat-lab/pause:3.2'"* ]]
	expect 0 cluster up
	on m2 ctr -n k8s.io images ls -q | grep pause:3.2
}

@test "snapshots are saved, listed, fetched and drilled" {
	expect 0 snapshot save first --cluster cluster.yml
	[ "$(grep -c verified <<<"$output")" -eq 3 ]
	expect 0 snapshot list --cluster cluster.yml
	[[ $output == *first*verified* ]]
	expect 0 snapshot fetch first --cluster cluster.yml
	expect 0 snapshot verify first.tar.zst
	expect 0 snapshot drill first --cluster cluster.yml
	expect 0 doctor --cluster cluster.yml
	expect 0 defrag --cluster cluster.yml
}

@test "lifeboat is on the hosts' PATH" {
	"$lab" ssh w1 lifeboat version
	run -0 "$lab" ssh m1 sudo lifeboat ls first secrets
	[[ $output == *word* ]]
}

# Apply a fault on m3, check that a restore is refused, and remove the fault.
refused() { # CODE MESSAGE FAULT REPAIR
	on m3 "$3"
	run lifeboat restore cluster first
	on m3 "$4"
	echo "$output" >&2
	[ "$status" -eq "$1" ]
	[[ $output == *"192.168.0.13: "*"$2"* ]]
}

@test "an unusable host is refused before anything is stopped" {
	before=$(processes)
	rule=/etc/sudoers.d/test
	refused 4 "sudo requires a password" \
		"echo 'rke ALL=(ALL) PASSWD: ALL' >$rule" "rm $rule"
	refused 4 "sudo requires a terminal" \
		"echo 'Defaults requiretty' >$rule" "rm $rule"
	home=/var/lib/lifeboat/bundles
	refused 4 "it is mounted noexec" \
		"mount --bind $home $home && mount -o remount,bind,noexec $home" \
		"umount $home"
	refused 4 "CPU architecture is riscv64" \
		"printf '#!/bin/sh\necho riscv64\n' >/usr/local/bin/uname
		chmod +x /usr/local/bin/uname" "rm /usr/local/bin/uname"
	[ "$(processes)" = "$before" ]
}

is_locked() { on m3 '! flock -n -s /run/lifeboat/cluster.lock true'; }
is_idle() { ! on m3 "pgrep -f '[l]ifeboat-onhost'"; }

@test "a second run is locked out, and a killed run releases the lock" {
	mkdir -p other && cp -P cluster.{yml,lifeboat} other
	"$lab" run "$root/build/lifeboat" cluster up >first.log 2>&1 3>&- &
	first=$!
	until is_locked; do kill -0 $first; done
	kill -STOP $first
	run lifeboat restore cleanup --cluster other/cluster.yml
	kill -KILL $first
	echo "$output" >&2
	[ "$status" -eq 5 ]
	[[ $output == *"the cluster is locked by 'lifeboat' on "* ]]
	await is_idle
	expect 0 restore cleanup --cluster other/cluster.yml
	[[ $output != *"waiting for 'lifeboat'"* ]]
}

@test "a member with a damaged database is replaced" {
	on m2 'rm /var/lib/etcd/member/snap/db && kill -KILL $(pgrep -x etcd)'
	expect 0 member replace m2
	await lifeboat cluster status
}

# Create ConfigMaps until one is refused, and print the error.
fill_etcd() {
	head -c 900000 /dev/urandom >filler
	for n in {1..60}; do
		kubectl create configmap "filler-$n" --from-file filler 2>&1 || return 0
	done
	return 1
}

@test "up names the alarm of a full etcd, and defrag clears it" {
	cp cluster.yml cluster.yml.unlimited
	sed -i 's/^  etcd: {/&extra_args: {quota-backend-bytes: 20000000}, /' cluster.yml
	expect 0 cluster up
	run -0 fill_etcd
	[[ $output == *"database space exceeded"* ]]
	expect 1 cluster status
	[[ $output == *"NOSPACE alarm"*"lifeboat defrag"* ]]

	# The alarm stays raised after the members restart with a larger quota.
	cp cluster.yml.unlimited cluster.yml
	expect 4 cluster up
	[[ $output == *"NOSPACE alarm"*"run 'lifeboat defrag'"* ]]
	for host in "${masters[@]}"; do
		on "$host" '! grep 20000000 /etc/kubernetes/manifests/etcd.yaml'
	done
	expect 0 defrag --cluster cluster.yml
	expect 0 cluster up
	kubectl delete configmap filler-1
	works
}

@test "the certificates are rotated" {
	before=$(serial 192.168.0.11:6443)
	expect 0 cert rotate
	[ "$before" != "$(serial 192.168.0.11:6443)" ]
	works
}

@test "two control plane nodes are lost, and a point in time is restored" {
	expect 0 snapshot save second --cluster cluster.yml
	kubectl create configmap kept
	sleep 2
	moment=$(date -u +%FT%TZ)
	sleep 2
	kubectl create configmap undone
	await on m1 'lifeboat log latest configmaps | grep -q undone'
	"$lab" kill m2
	"$lab" kill m3
	sed -i.three '/hostname_override: m[23]/d' cluster.yml
	expect 0 restore cluster --at "$moment"
	[[ $output == *"node m2"*"run 'kubectl delete node' to reschedule its pods"* ]]
	kubectl delete node m2 m3       # CoreDNS may have run there
	[ -n "$(has configmap kept)" ]
	[ -z "$(has configmap undone)" ]
	await_dns
	works
}

@test "the cluster is removed, and then rebuilt from its last snapshot" {
	expect 0 snapshot save last --cluster cluster.yml
	expect 0 snapshot fetch last --cluster cluster.yml
	on m1 touch /var/lib/lifeboat/not-ours
	expect 0 cluster remove --force
	[ "$(on m1 ls -A /var/lib/lifeboat)" = not-ours ]
	on w1 test ! -e /var/lib/lifeboat
	for host in m1 w1; do
		[ "$(leftovers $host)" = /etc/kubernetes/pki/ca.crt ]
		[ -z "$(on $host ctr -n k8s.io tasks ls -q)" ]
		[ -z "$(on $host "pgrep -a lifeboat
			find /usr/local/bin /etc/systemd/system -name 'lifeboat*'")" ]
	done
	expect 0 restore rebuild last.tar.zst
	[ -n "$(has configmap kept)" ]
	await_dns
	works
	expect 0 cluster remove --force
}

@test "a cluster that kubeadm built is adopted and restored" {
	mkdir adopted && cd adopted
	on m1 "rm -rf /etc/kubernetes/pki /opt/rke/*; mkdir -p /etc/cni/net.d
	echo '{\"cniVersion\": \"0.3.1\", \"name\": \"lab\", \"plugins\":
	[{\"type\": \"bridge\", \"ipam\": {\"type\": \"host-local\",
	\"subnet\": \"10.244.0.0/24\"}}]}' >/etc/cni/net.d/10-lab.conflist"
	kubeadm_init '{}'
	admin_kubectl() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }
	admin_kubectl wait --for condition=Ready --timeout 120s node --all
	admin_kubectl -n kube-system wait --for condition=Ready --timeout 120s pod --all
	lifeboat cluster adopt --kubeconfig admin.conf --ssh-user rke --json >events
	jq -es 'last.event == "end"' events
	expect 0 cluster up
	expect 0 snapshot save adopted --cluster cluster.yml
	admin_kubectl create configmap lost
	expect 0 restore cluster adopted
	run -1 admin_kubectl get configmap lost
	[[ $output == *NotFound* ]]
}
