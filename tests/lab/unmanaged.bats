#!/usr/bin/env bats
# `restore cluster --ssh` and `member replace --ssh` on a cluster that plain
# kubeadm has built.  SSH_SEED and SSH_ROUNDS select the random kills.
# LAB_KERNEL=m3 gives that host cgroup v2, which is much slower.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load unmanaged

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --kernel "${LAB_KERNEL-}" --masters 3 --workers 1 >&2
	"$lab" install 1.34.3 m1 m2 m3
	build_cluster >&2
	configuration >before
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

@test "a lost quorum is restored with one command, and no write is lost" {
	on m1 '! command -v docker dockerd'
	has_cgroup_v2 "${LAB_KERNEL-}"
	create first
	on m2 lifeboat snapshot save first
	create second
	expect 4 restore cluster --ssh "$ssh_hosts"
	[[ $output == *"etcd still has quorum"* ]]
	damage m2
	damage m3
	await on m1 'lifeboat doctor | grep -F "lifeboat restore cluster --ssh"'
	advice=$(on m1 lifeboat doctor --json |
		jq -r '.next[] | select(.action == "restore-cluster").command')
	[ "$(grep -o '192[0-9.]*' <<<"$advice" | sort | xargs)" = "$(echo 192.168.0.1{1,2,3})" ]
	eval "$advice"
	expect 0 restore cluster --ssh "$ssh_hosts" --dry-run
	expect 0 restore cluster --ssh "$ssh_hosts"
	serve "first second" m1 m2 m3
	unchanged
	expect 6 restore cluster --ssh "$ssh_hosts" --abort
}

@test "a point in time is restored from the daemons' change logs" {
	create kept
	sleep 2
	moment=$(date -u +%FT%TZ)
	sleep 2
	create undone
	await on m1 'lifeboat log latest configmaps | grep -q undone'
	expect 0 restore cluster --ssh root@m1,m2:22,192.168.0.13 --at "$moment"
	[[ $output != *"members are unknown"* ]]
	serve "first kept second" m1 m2 m3
	expect 0 restore cleanup --ssh "$ssh_hosts"
	on m1 test ! -e /var/lib/etcd/lifeboat-restore
	unchanged
}

# Apply a fault on a host, check that a restore is refused, and remove the fault.
refused() { # HOST MESSAGE FAULT REPAIR [HOSTS]
	on "$1" "$3"
	run lifeboat restore cluster first --ssh "${5-$ssh_hosts}"
	on "$1" "$4"
	echo "$output" >&2
	[ "$status" -eq 4 ]
	[[ $output == *"$2"* ]]
}

@test "bad input is refused before anything is stopped" {
	running=$(processes)
	rule=/etc/sudoers.d/test home=/var/lib/lifeboat
	refused m3 "m3: the SSH user cannot become root: sudo requires a password" \
		"echo 'rke ALL=(ALL) PASSWD: ALL' >$rule" "rm $rule"
	refused m3 "sudo requires a terminal" "echo 'Defaults requiretty' >$rule" "rm $rule"
	refused m3 "it is mounted noexec" \
		"mkdir $home && mount -t tmpfs -o noexec,mode=755 none $home" \
		"umount $home && rmdir $home"
	refused m3 "CPU architecture is riscv64" \
		"printf '#!/bin/sh\necho riscv64\n' >/usr/local/bin/uname
		chmod +x /usr/local/bin/uname" "rm /usr/local/bin/uname"

	refused m1 "member 'm3' (https://192.168.0.13:2380), but no host" : : m1,m2
	refused m1 "w1 has neither etcd nor" : : "$ssh_hosts,w1"
	expect 4 restore cluster first --ssh m1,m2 --lost m3
	[[ $output == *"accepts connections"* ]]
	expect 1 restore cluster first --ssh "$ssh_hosts,w5"
	[[ $output == *"every host of --ssh must be reachable"* ]]

	# w1 has no kubelet, so nothing runs its manifests.
	imitate_m1() {
		on m1 tar -c -C /etc --exclude kubelet.conf kubernetes | on w1 tar -x -C /etc
		on w1 "sed -i 's/192.168.0.11/192.168.0.14/g; s/=m1/=w1/' $manifests/*"
	}
	imitate_m1
	refused w1 "m1 and w1 belong to different clusters" : : "$ssh_hosts,w1"
	refused w1 "uses an external etcd" "rm $manifests/etcd.yaml
		sed -i 's/127.0.0.1:2379/192.168.0.11:2379/' $manifests/*" : w1
	imitate_m1
	refused w1 "etcd.yaml.bak' defines etcd" \
		"cp $manifests/etcd.yaml{,.bak}" "rm $manifests/*.bak" w1
	refused w1 "sets force-new-cluster" \
		"sed -i.bak 's/^    - etcd\$/&\n    - --force-new-cluster/' $manifests/etcd.yaml
		mv $manifests/*.bak ." "mv etcd.yaml.bak $manifests/etcd.yaml" w1
	on w1 rm -r /etc/kubernetes

	openssl ecparam -genkey -name prime256v1 -out old.key
	openssl req -new -key old.key -subj /CN=old |
		openssl x509 -req -key old.key -days 0 | on m2 'cat >expired.crt'
	cert=/etc/kubernetes/pki/etcd/healthcheck-client.crt
	refused m2 "$cert' expired at" \
		"mv $cert saved.crt; mv expired.crt $cert" "mv saved.crt $cert"
	refused m2 "$cert' is empty" "mv $cert saved.crt; : >$cert" "mv saved.crt $cert"
	[ "$(processes)" = "$running" ]
	unchanged
}

@test "a restore that is killed at a random step is resumed or rolled back" {
	RANDOM=${SSH_SEED-1}
	for round in $(seq "${SSH_ROUNDS-4}"); do
		step=$((7 + RANDOM % 27)) delay=0.$((RANDOM % 10))
		echo "round $round: kill $delay s after line $step" >&2
		create late
		old=$(created m1)
		kill_after $step $delay restore cluster first --ssh "$ssh_hosts"
		if ((round % 2 == 0)); then
			expect 0 restore cluster --abort --ssh "$ssh_hosts"
			serve "$old" m1 m2 m3
		else
			expect 0 restore cluster first --ssh "$ssh_hosts"
			serve first m1 m2 m3
		fi
		unchanged
	done
}

@test "a restore without quorum survives a kill, a reboot and a rollback" {
	create rebooted
	old=$(created m1)
	damage m2
	damage m3
	kill_after 'etcd starting' 0 restore cluster --ssh "$ssh_hosts"
	expect 0 restore cluster --abort --ssh "$ssh_hosts"
	[[ $output == *"no quorum with the old data"* ]]
	unchanged

	kill_after 'etcd stopping' 1 restore cluster --ssh "$ssh_hosts"
	for host in m2 m3; do "$lab" kill $host; "$lab" start $host 3>&-; done
	await on m3 systemctl -q is-active containerd
	expect 0 restore cluster --ssh "$ssh_hosts"
	serve "$old" m1 m2 m3
	unchanged
}

@test "a member that started a cluster of its own is replaced" {
	old=$(created m1)
	on m1 lifeboat snapshot save own
	on m1 'rm -r /var/lib/etcd/member; kill -KILL $(pgrep -x etcd)'
	await on m1 test -e /var/lib/etcd/member/wal
	expect 4 restore cluster own --ssh m1
	[[ $output == *"the snapshot 'own' lists the etcd member"* ]]
	kill_after 'etcd joining' 1 member replace m1 --ssh "$ssh_hosts"
	expect 0 member replace m1 --ssh "$ssh_hosts"
	serve "$old" m1 m2 m3
	on m1 lifeboat member list
	unchanged
}

@test "a damaged member with a separate WAL directory is replaced" {
	old=$(created m1)
	damage m2
	expect 0 member replace m2 --ssh "$ssh_hosts"
	serve "$old" m1 m2 m3
	await on m2 'lifeboat doctor && test ! -e /var/lib/etcd/member/wal'
	unchanged
}

@test "an external etcd that runs as a service is restored and repaired" {
	for host in m1 m2 m3; do convert_to_service $host; done
	servers=$(echo https://192.168.0.1{1,2,3}:2379 | tr ' ' ,)
	for host in m1 m2; do
		on $host "sed -i 's|https://127.0.0.1:2379|$servers|' \
			$manifests/kube-apiserver.yaml"
		await on $host "pgrep -f '[s]ervers=$servers'"
	done
	on m3 "rm $manifests/*; while pgrep -x kube-apiserver; do sleep 1; done"
	create service
	configuration >before
	old=$(created m1)

	damage m3
	await lifeboat member replace m3 --ssh "$ssh_hosts"
	on m3 lifeboat member list
	unchanged

	kill_after 'kube-apiserver starting' 0 restore cluster first --ssh "$ssh_hosts"
	expect 0 restore cluster --abort --ssh "$ssh_hosts"
	serve "$old" m1 m2
	unchanged

	# Until the reboot, stopping takes so long that the restore gets no further.
	printf '%s\n' '[Service]' 'ExecStopPost=/bin/sleep 60' |
		on m3 install -D -m 644 /dev/stdin /run/systemd/system/etcd.service.d/slow.conf
	kill_after 'm3  *etcd stopping' 10 restore cluster first --ssh "$ssh_hosts"
	"$lab" kill m3
	"$lab" start m3 3>&-
	await on m3 'systemctl status etcd | grep -qi condition'
	on m3 '! pgrep -x etcd'
	expect 0 restore cluster first --ssh "$ssh_hosts"
	serve first m1 m2
	unchanged
}

@test "two lost hosts are left out only on request" {
	create last
	old=$(created m1)
	"$lab" kill m2
	"$lab" kill m3
	expect 4 restore cluster --ssh m1
	expect 0 restore cluster --ssh m1 --lost m2,m3
	[[ $output == *"kubeadm reset"* ]]
	serve "$old" m1
}
