#!/bin/bash
# What containers of an RKE cluster start with: entrypoint.sh COMPONENT --flags.
# It lies in a volume of service-sidekick.  The kubelet finds its host's devices,
# writable control groups, no mounts of pods that are gone, and a kernel as it
# wants it.
set -e

unified() { [ -e /sys/fs/cgroup/cgroup.controllers ]; }

# The control groups must be there before the kubelet looks for them.
prepare() {
	local at g

	# Lazily, those above take those below with them: far fewer calls.
	mapfile -t at < <(awk '$2 ~ "^(/var/lib/docker|/run|/var/run)/" &&
		$2 !~ "/run/nscd$" { print $2 }' /proc/mounts)
	umount --lazy "${at[@]}" 2>/dev/null || true
	[ ! -d /host/dev ] || mount --rbind /host/dev /dev
	mount -o remount,rw /sys/fs/cgroup 2>/dev/null || true
	unified || for g in /sys/fs/cgroup/*/; do mkdir -p "$g/kubepods"; done
	sysctl -q -w net.bridge.bridge-nf-call-iptables=1 2>/dev/null || true
	/opt/rke-tools/keep-kernel /tmp
	# It would ask for a cloud's credentials for some seconds.
	export AWS_EC2_METADATA_DISABLED=true
}

# That kernel has no nftables for IP, and tells no speed, without which the
# kubelet ends.
if grep -q 'User Mode Linux' /proc/cpuinfo; then
	for t in iptables ip6tables; do
		update-alternatives --quiet --set $t /usr/sbin/$t-legacy
	done
	if [ "$1" = kubelet ]; then
		{ cat /proc/cpuinfo; echo 'cpu MHz : 2400.000'; } >/tmp/cpuinfo
		mount --bind /tmp/cpuinfo /proc/cpuinfo
	fi
fi
if [ "$1" = kubelet ]; then
	prepare
	# The one that Docker uses, as its containers' groups tell.
	if unified || grep -q '/docker-.*scope$' /proc/self/cgroup; then
		set -- "$@" --cgroup-driver=systemd
	fi
fi

# A kubelet without Docker in it asks the runtime at a socket.  RKE starts one
# there that asks Docker; unless a test has brought that, it is containerd.
start_runtime() { # SOCKET
	if ! command -v cri-dockerd >/dev/null; then
		ln -sf containerd/containerd.sock "$1"
		return
	fi
	rm -f "$1"
	cri-dockerd --container-runtime-endpoint "unix://$1" \
		--pod-infra-container-image lifeboat-lab/pause:3.2 \
		--streaming-bind-addr 127.0.0.1:10010 &
	for _ in {1..100}; do [ -S "$1" ] || sleep 0.1; done
}

if [ "${RKE_KUBELET_CRIDOCKERD-}" = true ]; then
	for word; do
		case $word in
		--container-runtime-endpoint=*) socket=${word#*=unix://} ;;
		esac
	done
	[[ $socket != *dockerd* ]] || start_runtime "$socket"
fi
exec "$@"
