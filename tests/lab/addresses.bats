#!/usr/bin/env bats
# The hosts of the reference deployment get new addresses.  Each test continues
# with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load reference

mapfile -t masters < <(seq -f m%g "${LAB_MASTERS:-3}")
ssh_hosts=$(seq -s , -f m%g ${#masters[@]})
last=${masters[-1]}
repair=(restore addresses --ssh "$ssh_hosts,w1")

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" reference --masters ${#masters[@]} --workers 1 --for $$ >&2
	deploy shop
	runs shop
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Unlike `on`, this follows the host's name.
at() { "$lab" run ssh -o ConnectTimeout=5 "root@$1" "${@:2}"; } # HOST COMMAND...

# Change the last byte of an address, and update DNS and the load balancer.
move() { # HOST BYTE
	local new=192.168.0.$2 old nginx

	old=$("$lab" run getent hosts "$1" | cut -d ' ' -f 1)
	at "$1" "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries
		ip address add $new/24 dev eth0"
	"$lab" run sed -i "s/.* $1\$/$new $1/" /etc/hosts
	at "$1" "ip address del $old/24 dev eth0"
	mapfile -d '' nginx <"/proc/$(<nginx.pid)/cmdline"
	kill "$(<nginx.pid)"
	await test ! -e nginx.pid
	setsid -f "$lab" run "${nginx[@]}" >nginx.log 2>&1 </dev/null 3>&-
}

open_firewall() { # HOST
	at "$1" iptables -w -I INPUT -p tcp --dport 2379:2380 -s 192.168.0.96/27 -j ACCEPT
}

node_files() { at "$1" 'find /etc/kubernetes -type f -exec sha256sum {} + | sort'; } # HOST

refuses() { # CODE TEXT ARG...
	expect "$1" "${@:3}"
	[[ $output == *"$2"* ]]
}

failed_staging_changes_nothing() { # ARG...
	local area=/var/lib/etcd/lifeboat-restore

	node_files m1 >before
	at m2 "mkdir -p $area; mount -t tmpfs -o size=64k none $area"
	run lifeboat "$@"
	echo "$output" >&2
	at m2 umount $area
	[[ $status -ne 0 && $output == *space*--skip-data-check* ]]
	node_files m1 | diff before -
}

works() { # NAMESPACE
	deploy "$1"
	runs "$1"
	has_all_writes
	at "$last" lifeboat snapshot save
	await is_off_site "$1"
	doctor_is_content
	expect 0 "${repair[@]}"
	[[ $output == *"nothing was changed" ]]
}

@test "what cannot work is refused before a node changes" {
	long
	move "$last" 100
	node_files "$last" >before
	refuses 4 "does not have the address" restore cluster --ssh "$ssh_hosts" --dry-run
	refuses 4 firewall "${repair[@]}"
	in_parallel open_firewall "${masters[@]}"
	refuses 1 "must be reachable" restore addresses --ssh "$ssh_hosts,w2"
	at "$last" mv /etc/kubernetes/pki/etcd/ca.key .
	refuses 4 "external CA" "${repair[@]}"
	at "$last" mv ca.key /etc/kubernetes/pki/etcd
	expect 0 "${repair[@]}" --dry-run
	node_files "$last" | diff before -
}

@test "one node gets a new address, and the others keep running" {
	long
	at m1 pgrep -x etcd >pid
	follow_doctor restore-addresses
	[ "$last" = m1 ] || at m1 pgrep -x etcd | diff pid -
	works one
}

@test "all nodes and the endpoint move, and the command is killed repeatedly" {
	long
	for host in "${masters[@]}"; do move "$host" "11${host#m}"; done
	command=("${repair[@]}" --control-plane-endpoint 192.168.0.111)
	[ "$last" = m1 ] || failed_staging_changes_nothing "${command[@]}"
	kill_after 'node files.*replacing' 0.5 "${command[@]}"
	kill_after 'data.*staging' 0 "${command[@]}"
	kill_after 'kube-apiserver.*starting' 0 "${command[@]}"
	refuses 5 unfinished "${command[@]}" --dry-run
	expect 0 "${command[@]}"
	works all
}

@test "two of three nodes move, and one run checks and restores the data" {
	long
	[ "$last" = m3 ] || skip "this needs three nodes"
	move m2 122
	move m3 123
	expect 0 "${repair[@]}"
	[[ $output == *"trial restore"*"node files replacing"* ]]
	works two
}

@test "the endpoint follows its node, and no worker is forgotten" {
	long
	move m1 121
	refuses 4 "lacks 1 of the workers" restore addresses --ssh "$ssh_hosts"
	expect 0 "${repair[@]}"
	at w1 grep -F https://192.168.0.121:6443 /etc/kubernetes/kubelet.conf
	at "$last" kubeadm token create --print-join-command | grep -F 192.168.0.121:6443
	api -n kube-system get configmap kube-proxy -o yaml | grep -F 192.168.0.121:6443
	works endpoint
}

@test "a single member with a destroyed database ignores its old --initial-cluster" {
	long
	[ "$last" = m1 ] || skip "this needs LAB_MASTERS=1"
	at m1 "systemctl stop kubelet; pkill -KILL -x etcd
		sed -i 's|--initial-cluster=|&m2=https://192.168.0.12:2380,|' $manifests/etcd.yaml
		shred -n 0 -z /var/lib/etcd/member/snap/db"
	run -3 at m1 lifeboat doctor
	[[ $output == *"restore cluster --ssh 192.168.0.121 "* ]]
	expect 0 restore cluster --ssh m1 "${identity[@]}" --dry-run
}
