#!/usr/bin/env bats
# The reference deployment loses its control plane again and again.  Each test
# continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load reference

export LAB_KUBEADM=1.33.4

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" reference --workers 2 --for $$ >&2
	install_packages w2
	deploy shop
	runs shop
	worker_processes >pods
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

rebuild=(restore rebuild s3://backups/prod --config snapshotd.yml "${identity[@]}")
# shellcheck disable=SC2034  # for add_firewall
control_plane='m1 m2 m3 w2'
ignore_checks=--ignore-preflight-errors=all

refuses() { # CODE TEXT ARG...
	expect "$1" "${@:3}"
	[[ $output == *"$2"* ]]
}

# Give m1 an edited manifest, a foreign static pod and an expired certificate.
# m2's newest snapshot gets a certificate that does not match its key.
customise() {
	on m1 sh -e <<-'END'
	cd /etc/kubernetes
	sed -i 's/^    - kube-scheduler$/&\n    - --v=1 # by hand/' manifests/kube-scheduler.yaml
	cp manifests/kube-scheduler.yaml manifests/kube-scheduler.yaml.bak
	mkdir /etc/vip
	echo 'peers 192.168.0.11 192.168.0.12 192.168.0.110' >/etc/vip/peers
	echo '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "vip"}, "spec": {
	"hostNetwork": true, "volumes": [{"name": "v", "hostPath": {"path": "/etc/vip"}}],
	"containers": [{"name": "vip", "image": "lifeboat-lab/busybox:1.35",
	"command": ["tail", "-f", "/etc/vip/peers"],
	"volumeMounts": [{"name": "v", "mountPath": "/etc/vip"}]}]}}' >manifests/vip.json
	END
	on m1 tar -C /etc/kubernetes -c pki | tar -x
	openssl x509 -x509toreq -copy_extensions copy -in pki/apiserver.crt \
		-key pki/apiserver.key -out request
	openssl x509 -req -copy_extensions copy -in request -CA pki/ca.crt \
		-CAkey pki/ca.key -days -1 -out expired
	on m1 'cat >/etc/kubernetes/pki/apiserver.crt; lifeboat snapshot save' <expired
	on m2 'cp /etc/kubernetes/pki/ca.crt /etc/kubernetes/pki/apiserver.crt
		lifeboat snapshot save'
}

back_up_another_cluster() {
	local bin pid

	bin=$("$root/scripts/etcd-versions" | sed -n 's/^3\.5\.16 //p')
	"$lab" run "$bin/etcd" --name other 2>other.log 3>&- &
	pid=$!
	mkdir other
	await "$lab" run "$bin/etcdctl" put key value
	lifeboat snapshot save --config snapshotd.yml --dir other --node other \
		--endpoints http://127.0.0.1:2379 --recipients "$(age-keygen -y backup.key)"
	kill $pid
}

# Insert (-I) or delete (-D) a rule that keeps an address from the API servers.
block_api() { # -I|-D ADDRESS
	local host

	for host in m1 m2 m3; do
		on $host iptables -w "$1" INPUT -s "$2" -p tcp --syn --dport 6443 -j REJECT
	done
}

@test "a trial rebuild is refused on each sign that the cluster still runs" {
	long "another cluster"
	ssh_hosts=w2
	configuration >before
	trial=("${rebuild[@]}" --ssh w2)
	refuses 4 '192.168.0.10:6443 responds to this machine' "${trial[@]}" \
		--control-plane-endpoint 192.168.0.15
	block_api -I 192.168.0.10
	refuses 4 'responds to w2' "${trial[@]}"
	block_api -I 192.168.0.15
	refuses 4 'still adding changes' "${trial[@]}"
	[[ $output != *'to the new hosts now'* ]]
	refuses 4 'still adding changes' "${trial[@]}" --dry-run \
		--revision "$(grep -oP '^revision \K\d+' <<<"$output")"
	in_parallel add_firewall m1 m2 m3
	refuses 4 'still accepts connections' "${trial[@]}"
	expect 0 "${trial[@]}" --dry-run --abandon-old-cluster
	[[ $output == *'it is abandoned'*'to the new hosts now'* ]]
	block_api -D 192.168.0.10,192.168.0.15

	unchanged
	has_all_writes
	works_with m1 m2 m3
}

@test "a rebuild that cannot work is refused before any host changes" {
	long "another cluster"
	ssh_hosts=w2
	configuration >before
	refuses 4 'm1 is not empty' "${rebuild[@]}" --ssh w2,m1
	refuses 4 'name a worker with --workers' "${rebuild[@]}" --ssh w2,w1
	refuses 4 'still accepts connections' member replace m3 --ssh m1,m2,w2
	refuses 4 'still has its member' member replace m3 --ssh m1,m2,m3,w2
	on m2 lifeboat snapshot save bare --node-files off --to=
	on m2 'cat /opt/rke/etcd-snapshots/bare.*age' >bare.age
	await is_off_site shop
	customise
	reinstall m1 m2 m3

	refuses 4 'has no node files' restore rebuild ./bare.age "${identity[@]}" --ssh w2
	back_up_another_cluster
	refuses 4 --timeline "${rebuild[@]}" --ssh w2 --accept-unsigned
	expect 0 "${rebuild[@]}" --ssh w2 --dry-run
	[[ $output == *'unknown writer is ignored'*-other-* ]]
	rm -r minio/data/backups/prod/*-other-*
	age-keygen -o wrong.key
	refuses 4 key "${rebuild[@]::5}" --identity wrong.key --ssh w2
	"$lab" install 1.32.3 m1
	on m1 mkdir /var/lib/etcd/member
	on m2 mv /usr/bin/kubeadm .
	refuses 4 "'/var/lib/etcd' is not empty" "${rebuild[@]}" --ssh w2,m1,m2
	[[ $output == *'kubelet has version 1.32'*'kubeadm is not installed'* ]]
	in_parallel install_packages m1 m2
	on m1 'rmdir /var/lib/etcd/member; mount -t tmpfs -o size=1m small /var/lib/etcd'
	refuses 4 'not enough disk space' "${rebuild[@]}" --ssh w2,m1
	image=docker.io/lifeboat-lab/etcd:v3.5.16
	on m1 "umount /var/lib/etcd; ctr -n k8s.io images rm $image"
	refuses 4 'cannot be pulled' "${rebuild[@]}" --ssh w2,m1
	on m1 'sed -i /SystemdCgroup/d /etc/containerd/config.toml
		systemctl restart containerd'
	refuses 4 'different cgroup drivers' "${rebuild[@]}" --ssh w2,m1
	expect 0 "${rebuild[@]}" --ssh w2,m2,m3 --dry-run --json
	grep '^{' <<<"$output" | jq -se 'any(.what == "revision")'
	unchanged
}

@test "new names and addresses keep the edits, and certificates are renewed" {
	long "another cluster"
	on m2 hostname m3
	on m3 hostname m2
	on w2 rm /etc/cni/net.d/10-lab.conflist
	expect 0 "${rebuild[@]}" --ssh w2,m2,m3
	[[ $output == *'does not match its key'*apiserver.crt*renewed* ]]
	[[ $output == *'not Ready yet'*'install its files in /etc/cni'* ]]
	add_bridge w2 5
	works_with w2 m2 m3
	runs shop
	diff pods <(worker_processes)
	on w2 grep -F "'v=1 # by hand'" "$manifests/kube-scheduler.yaml"
	await prints 'peers 192.168.0.15 192.168.0.13 192.168.0.110' api logs vip-w2
	api get node w2 -o 'jsonpath={.spec.taints}' | grep control-plane
	kubectl_at w2 get --raw /readyz
	refuses 4 'is not empty' "${rebuild[@]}" --ssh w2,m2,m3
}

@test "a rebuild to an earlier time is killed at random steps, and loses no write" {
	long "another cluster"
	at=$(date -u +%FT%TZ)
	sleep 1
	add_secrets_key key2 w2 m2 m3
	deploy later
	for host in w2 m2 m3; do
		on $host "sed -i '/name: key[^2]/d' $secrets_keys; lifeboat snapshot save"
	done
	reinstall m1 m2 m3 w2
	command=("${rebuild[@]}" --ssh "$ssh_hosts" --at "$at" --workers w1)

	RANDOM=${LIFEBOAT_SEED:=$RANDOM}
	echo "LIFEBOAT_SEED=$LIFEBOAT_SEED"
	for step in 'node files' '^new data' '^etcd$' 'etcd  *starting'; do
		kill_after "$step" "0.$((RANDOM % 3))$((RANDOM % 10))" "${command[@]}"
	done
	refuses 5 'restore rebuild' restore cluster --ssh "$ssh_hosts" --abort
	kill_after 'kube-scheduler starting' "0.$((RANDOM % 10))" "${command[@]}"
	create a-before-the-commit
	kill_after '^backups$' "0.$((RANDOM % 10))" "${command[@]}"
	create b-after-the-commit
	expect 0 "${command[@]}"
	serve 'a-before-the-commit b-after-the-commit' m1 m2 m3
	prints '' api get namespace later --ignore-not-found
	runs shop
	works_with m1 m2 m3
}

@test "a dead node is replaced by a host with another name, despite a kill" {
	long "another cluster"
	api label node m3 rack=c
	"$lab" kill m3
	kill_after 'etcd  *joining' 3 member replace m3 --ssh m1,m2,w2
	expect 0 member replace m3 --ssh m1,m2,w2
	works_with m1 m2 w2
	prints node/w2 api get nodes -l rack=c -o name
	"$lab" kill m1
	await kubectl_at w2 -n shop annotate secret login by=w2
}

use_endpoint() { sed -i "s|server: .*|server: https://$1:6443|" admin.conf; } # ADDRESS

@test "a single node is rebuilt, and then again at a new address" {
	long "another cluster"
	reinstall m1 m2 m3 w2
	expect 0 "${rebuild[@]}" --ssh w2 --control-plane-endpoint 192.168.0.15 --workers w1
	use_endpoint 192.168.0.15
	works_with w2

	reinstall w2
	refuses 4 '--control-plane-endpoint 192.168.0.11' "${rebuild[@]}" --ssh m1
	expect 0 "${rebuild[@]}" --ssh m1 --control-plane-endpoint 192.168.0.11 --workers w1
	use_endpoint 192.168.0.11
	works_with m1
	runs shop
	diff pods <(worker_processes)
}

@test "one command returns to three members" {
	long "another cluster"
	refuses 4 'one member for each' member replace m2 --ssh m1,m2,m3
	expect 0 member replace m2,m3 --ssh m1,m2,m3
	works_with m1 m2 m3
	kubectl_at m3 -n shop get secret login
}

@test "plain kubeadm joins a control plane node, and upgrades the cluster" {
	long "another cluster"
	on m1 'cd /etc/kubernetes; tar -c enc pki/*ca.* pki/sa.* pki/etcd/ca.*' |
		on w2 tar -x -C /etc/kubernetes
	on w2 "$(on m1 kubeadm token create --print-join-command)" $ignore_checks \
		--control-plane --apiserver-advertise-address 192.168.0.15
	await kubectl_at w2 -n shop get secret login
	api wait --for condition=Ready --timeout 120s nodes --all

	"$lab" install 1.34.3 m1
	on m1 kubeadm upgrade apply v1.34.3 --yes $ignore_checks
	on m1 'systemctl restart kubelet; kubeadm certs check-expiration'
	await kubectl_at m1 get --raw /version | grep -F v1.34.3
	deploy upgraded
	runs upgraded
	await is_off_site upgraded
}
