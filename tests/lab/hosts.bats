#!/usr/bin/env bats
# Problems with hosts: each is reported with the host and the cause, and the
# host is left unchanged.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	load cluster
	"$lab" up --for $$ --masters 1 --workers 1 --no-images >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	cd "$BATS_TEST_TMPDIR" || return 1
	recipe 1 1 >cluster.yml
}

refused() { # EXIT TEXT
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq "$1" ]
	[[ $stderr == *"$2"* ]]
	[ ! -e cluster.lifeboat ]
	[ -z "$("$lab" ssh root@w1 docker ps -aq)" ]
}

@test "check --hosts tests the hosts and the ports between them" {
	long "three checks of all ports"
	run provision check --hosts
	[ "$status" -eq 0 ]
	[[ $output == *" warning: 192.168.0.14: this worker can reach etcd (1 worker in total)"* ]]
	"$lab" ssh root@m1 iptables -I INPUT -s 192.168.0.14 -p tcp \
		--dport 2379:2380 -j DROP
	"$lab" ssh root@m1 'iptables -I INPUT -p tcp --dport 6443 -j DROP
		mkdir -p /var/lib/etcd/member; nc -lk -p 2379 >/dev/null 2>&1 &'
	"$lab" ssh root@w1 'mkdir /etc/kubernetes; touch /etc/kubernetes/kubelet.conf'
	run provision check --hosts
	[ "$status" -eq 2 ]
	[[ $output == *"192.168.0.14: cannot reach port 6443 (the API server) on 192.168.0.11: no answer"* ]]
	[[ $output == *"192.168.0.11: port 2379, which etcd needs, is in use"* ]]
	[[ $output != *"can reach etcd"* && $output != *"not reach port 23"* ]]
	[[ $output == *"/var/lib/etcd contains data of an earlier cluster"* ]]
	[[ $output == *"192.168.0.14: the host is managed by kubeadm (found /etc/kubernetes/kubelet.conf)"* ]]
	"$lab" ssh root@w1 rm -r /etc/kubernetes
	"$lab" ssh root@m1 'iptables -D INPUT 1; iptables -D INPUT 1; pkill nc
		mkdir -p /srv/k/var/lib/etcd; mv /var/lib/etcd/member /srv/k/var/lib/etcd'
	echo 'prefix_path: /srv/k' >>cluster.yml
	run -2 provision check --hosts
	[[ $output == *"/srv/k/var/lib/etcd contains data of an earlier cluster"* ]]
	"$lab" ssh root@m1 rm -r /srv/k
}

@test "cloned hosts and an ignored cgroup-driver flag are reported" {
	own=$("$lab" ssh root@w1 cat /etc/machine-id)
	"$lab" ssh root@m1 cat /etc/machine-id |
		"$lab" ssh root@w1 'cat >/etc/machine-id'
	echo '  kubelet: {extra_args: {cgroup-driver: cgroupfs}}' >>cluster.yml
	run -0 provision check --hosts
	[[ $output == *"192.168.0.14: /etc/machine-id is the same as on 192.168.0.11"* ]]
	[[ $output == *"192.168.0.14: the kubelet uses Docker's cgroup driver, systemd; cgroup-driver in extra_args (cgroupfs) is ignored"* ]]
	[[ $output != *"192.168.0.11: the kubelet uses Docker's cgroup driver"* ]]
	"$lab" ssh root@w1 "echo $own >/etc/machine-id"
}

@test "a missing SSH key and a key with a passphrase are reported" {
	sed -i 's/^nodes:/ssh_key_path: none\n&/' cluster.yml
	refused 1 "cannot read ssh_key_path 'none': No such file"
	ssh-keygen -q -t ed25519 -N phrase -f locked
	sed -i 's/^ssh_key_path: none/ssh_key_path: locked/' cluster.yml
	refused 4 "must be in the agent (ssh-add)"
}

@test "SSH works with another port, a bastion host, an agent or an inline key" {
	long "one check for each way to connect"
	"$lab" ssh root@w1 "/usr/sbin/sshd -p 2222
		iptables -I INPUT -s 192.168.0.10 -p tcp --dport 22 -j DROP"
	sed -i 's/hostname_override: w1/&, port: 2222/' cluster.yml
	"$lab" run sh -c 'cp ~/.ssh/known_hosts known
		ssh-keygen -q -R 192.168.0.14'
	run -2 provision check --hosts
	[[ $output == *"192.168.0.14: "*"the host key is not in known_hosts yet"* ]]
	run -0 provision check --hosts --accept-new-hosts
	"$lab" run sh -c 'cat known >~/.ssh/known_hosts'

	recipe 1 1 >cluster.yml
	echo 'bastion_host: {address: 192.168.0.11, user: rke}' >>cluster.yml
	run -0 provision check --hosts

	"$lab" run sh -c 'mv ~/.ssh/id_ed25519 ~/away'
	run -2 provision check --hosts
	[[ $output == *"192.168.0.11: "*"sshd rejected the keys offered for this user"* ]]
	run -0 "$lab" run ssh-agent sh -c "ssh-add ~/away &&
		$root/build/lifeboat-provision check --hosts"
	key=$("$lab" run sh -c 'jq -Rs . <~/away')
	while IFS= read -r line; do
		case $line in
		*user:\ rke*) echo "${line/user: rke/user: rke, ssh_key: $key}" ;;
		*) echo "$line" ;;
		esac
	done <cluster.yml >keys.yml
	run -0 provision check --hosts keys.yml
	"$lab" run sh -c 'mv ~/away ~/.ssh/id_ed25519'
	"$lab" ssh root@w1 -p 2222 iptables -F INPUT
}

# Point cluster.yml at a proxy on w1 that rewrites Docker's responses.
other_docker() { # OLD NEW...
	"$lab" ssh root@w1 "cat >/other-docker
		perl /other-docker /run/other.sock ${*@Q} >/dev/null 2>&1" \
		<"$BATS_TEST_DIRNAME/other-docker"
	sed -i 's|hostname_override: w1|&, docker_socket: /run/other.sock|' cluster.yml
}

@test "a host with another CPU architecture is refused" {
	long "scripts/architecture.bats covers the logic"
	other_docker '"Arch":"amd64"' '"Arch":"arm64"'
	message="the host's CPU architecture is arm64, but the local Lifeboat binaries, which must run there, are built for amd64"
	run -2 provision check --hosts
	[[ $output == *"error: 192.168.0.14: $message"* ]]
	refused 4 "$message"
	"$lab" ssh root@w1 pkill perl
}

@test "a Docker too new for RKE's tools is refused, also on a joining node" {
	long "four runs of up"
	sed -i '/^system_images/,/^  pod_infra/d
		s/^kubernetes_version.*/kubernetes_version: v1.30.7-rancher1-1/' cluster.yml
	other_docker '"MinAPIVersion":"1.24"' '"MinAPIVersion":"1.44"'
	message="requires API version 1.44 or later, but the kubelet of Kubernetes v1.30.7"
	refused 4 "$message"

	# A partly created cluster has a state file, which records its version.
	sed 's|, docker_socket: /run/other.sock||' cluster.yml >begun.yml
	run -1 provision up begun.yml
	[[ $output == *"cannot pull"* ]]
	mv begun.lifeboat cluster.lifeboat
	run -4 provision up
	[[ $output == *"192.168.0.14 "*"$message"*"nothing was changed"* ]]
	[ -z "$("$lab" ssh root@m1 docker ps -aq)" ]
	sed -i '/^kubernetes_version/d' cluster.yml
	run -2 provision check --hosts
	[[ $output == *"error: 192.168.0.14: "*"$message"* ]]

	# A host that is already a node does not block the others.
	"$lab" ssh root@w1 'tar c /etc/hostname | docker import - none
		docker create --name kubelet none /none'
	run -1 provision up
	"$lab" ssh root@w1 'docker rm kubelet; docker rmi none; pkill perl'
	[[ $output == *"192.168.0.14 "*" warning: "*"$message"*"cannot pull"* ]]
}

@test "an unknown version causes one warning, at its line in cluster.yml" {
	sed -i 's/^kubernetes_version.*/kubernetes_version: v1.99.0/' cluster.yml
	run -0 provision check --hosts
	[ "$(grep -c 'using the flags of' <<<"$output")" -eq 1 ]
	[[ $output == *" warning: kubernetes_version: Kubernetes v1.99.0 "* ]]
}

# The bastion's sshd allows ten unauthenticated connections at a time, and drops
# any others.
@test "200 hosts are checked through a bastion host, with few file descriptors" {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	# shellcheck disable=SC2016  # expanded on the host
	"$lab" ssh root@w1 'for i in $(seq 50 249); do
		ip address add 192.168.0.$i/24 dev eth0; done'
	{
		echo 'bastion_host: {address: 192.168.0.11, user: rke}'
		echo 'kubernetes_version: v1.20.3'
		echo nodes:
		for i in {50..249}; do
			echo "- {address: 192.168.0.$i, user: rke," \
				"role: [worker, controlplane, etcd]," \
				"docker_socket: /none}"
		done
	} >many.yml
	run -2 provision check --hosts --accept-new-hosts many.yml
	[ "$(grep -c "cannot reach the Docker socket" <<<"$output")" -eq 200 ]
	# Lifeboat raises the soft limit, so only the hard limit matters.
	run -2 "$lab" run bash -c "ulimit -S -n 60 &&
		$root/build/lifeboat-provision check --hosts many.yml"
	[ "$(grep -c "cannot reach the Docker socket" <<<"$output")" -eq 200 ]
	run "$lab" run bash -c "ulimit -n 60 &&
		$root/build/lifeboat-provision check --hosts many.yml"
	[[ $output == *"Too many open files"*"'ulimit -n'"* ]]
	# shellcheck disable=SC2016  # expanded on the host
	"$lab" ssh root@w1 'for i in $(seq 50 249); do
		ip address del 192.168.0.$i/24 dev eth0; done'
}

@test "a user without access to Docker is reported" {
	"$lab" ssh root@w1 'gpasswd -d rke docker'
	refused 4 "the user is not in the docker group"
	"$lab" ssh root@w1 'gpasswd -a rke docker'
}

@test "a changed host key is refused" {
	# shellcheck disable=SC2016  # expanded on the host
	"$lab" run sh -c 'cp ~/.ssh/known_hosts known; ssh-keygen -q -N "" \
		-t ed25519 -f other; { echo "192.168.0.14 $(cut -d" " -f 1,2 \
		other.pub)"; } >~/.ssh/known_hosts'
	refused 4 "the host key "
	"$lab" run sh -c 'cat known >~/.ssh/known_hosts'
}

@test "clock skew is reported" {
	long "another check of all hosts"
	so=$(find /usr/lib -name libfaketime.so.1 | head -n 1)
	run "$lab" run env LD_PRELOAD="$so" FAKETIME=+5m \
		"$root/build/lifeboat-provision" check --hosts
	[ "$status" -eq 2 ]
	[[ $output == *"error: 192.168.0.14: the clock is 300."*" s behind this machine's"* ]]
}

@test "all problems that block a new cluster are reported before any change" {
	long "it fills two disks"
	"$lab" fill m1
	"$lab" fill w1
	"$lab" ssh root@m1 'nc -lk -p 6443 >/dev/null 2>&1 &'
	refused 4 "these hosts failed the checks above"
	[[ $stderr == *"192.168.0.11 "*" free in /var/lib/etcd"* ]]
	[[ $stderr == *"192.168.0.14 "*" free in /var/lib/etcd"* ]]
	[[ $stderr == *"192.168.0.11 "*"port 6443, which kube-apiserver needs, is in use"* ]]
	"$lab" heal m1
	"$lab" heal w1
	"$lab" ssh root@m1 pkill nc
}

@test "an unreachable host and an invalid image archive are reported" {
	long "it waits for timeouts"
	"$lab" kill w1
	refused 1 "all hosts must be reachable to create a cluster"
	"$lab" start w1
	echo 'images: [cluster.yml]' >>cluster.yml
	run --separate-stderr provision up
	[ "$status" -eq 3 ]
	[[ $stderr == *"'cluster.yml' is not an image archive"* ]]
}
