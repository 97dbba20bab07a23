#!/usr/bin/env bats
# The commands with --ssh on a kubeadm cluster whose etcd runs as a systemd
# service on hosts of its own, as kubespray installs it.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load unmanaged
ssh_hosts=m1,m2,w1,w2,w3

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --masters 3 --workers 3 >&2
	"$lab" install 1.34.3 m1 m2 m3
	build_external_cluster >&2
	configuration >before
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Check that a restore and a member replacement refuse these hosts.
refused() { # HOSTS MESSAGE
	expect 4 restore cluster first --ssh "$1"
	[[ $output == *"$2"* ]]
	expect 4 member replace etcd1 --ssh "$1"
	[[ $output == *"$2"* ]]
}

@test "an incomplete list of hosts is refused before anything is stopped" {
	create first
	on w2 lifeboat snapshot save first
	running=$(processes)
	refused m1,m2 "the API server uses an external etcd"
	refused w1,w2,w3 "no host of --ssh has $manifests/kube-apiserver.yaml"
	refused m1,w1,w2,w3 "the API server at 192.168.0.12 uses this etcd"
	refused m1,m2,w1,w2 "member 'etcd3' (https://192.168.0.16:2380), but no host"
	[ "$(processes)" = "$running" ]
	unchanged
}

@test "a host and a snapshot of another cluster are refused" {
	running=$(processes)
	mkdir -p other
	(cd other && kubeadm_init '{}' '' m3)
	refused "$ssh_hosts,m3" "belong to different clusters"
	expect 4 restore cleanup --ssh "$ssh_hosts,m3"

	install_daemon m3
	on m3 lifeboat snapshot save other
	on m3 'cat /opt/rke/etcd-snapshots/other.tar.zst' >other.tar.zst
	expect 4 restore cluster ./other.tar.zst --ssh "$ssh_hosts"
	[[ $output == *"belongs to another cluster"* ]]
	[ "$(processes)" = "$running" ]
	unchanged
}

@test "a lost quorum is restored, and the kubelet of a worker is restarted" {
	on m3 'systemctl -q disable --now lifeboat-snapshotd
		rm /etc/systemd/system/lifeboat-snapshotd.service
		kubeadm reset -f --cri-socket unix:///run/containerd/containerd.sock'
	add_bridge m3 3
	kubeadm_join m3
	create second
	kubelet=$(on m3 pgrep -x kubelet)
	damage w1
	damage w2
	await on w3 'lifeboat doctor | grep -F "lifeboat restore cluster --ssh 192"'
	expect 4 member replace etcd1 --ssh "$ssh_hosts"
	[[ $output == *"cannot confirm"*"'lifeboat doctor' on an etcd host"* ]]

	expect 0 restore cluster --ssh "$ssh_hosts,m3"
	[[ $output != *"systemctl restart kubelet"* ]]
	serve "first second" m1 m2
	restarted=$(on m3 pgrep -x kubelet)
	[ "$restarted" != "$kubelet" ]
	kubectl_at m1 wait --for condition=Ready node --all
	unchanged
}

@test "a point in time is restored, and the old data is deleted on request" {
	create kept
	sleep 2
	moment=$(date -u +%FT%TZ)
	sleep 2
	create undone
	await on w1 'lifeboat log latest configmaps | grep -q undone'
	expect 0 restore cluster --ssh "$ssh_hosts" --at "$moment"
	[[ $output == *"nodes that --ssh did not name: m3"* ]]
	serve "first kept second" m1 m2

	for host in w1 w2 w3; do on $host 'ls /var/lib/etcd/lifeboat-restore/*'; done
	running=$(processes)
	expect 0 restore cleanup --ssh "$ssh_hosts"
	for host in w1 w2 w3; do on $host test ! -e /var/lib/etcd/lifeboat-restore; done
	[ "$(processes)" = "$running" ]
	unchanged
}

@test "a damaged member is replaced, even if the command is killed" {
	old=$(created m1)
	damage w1
	expect 0 member replace etcd1 --ssh "$ssh_hosts"
	on w1 lifeboat doctor

	damage w2
	kill_after 'etcd joining' 1 member replace w2 --ssh "$ssh_hosts"
	expect 0 member replace w2 --ssh "$ssh_hosts"
	on w2 lifeboat doctor
	serve "$old" m1 m2
	unchanged
}
