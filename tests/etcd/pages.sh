# shellcheck shell=bash
# Helpers for running the manual's commands on three simulated kubeadm control
# plane nodes, m1 to m3.  hosts_run runs a test in new namespaces, where 10.0.0.11
# to 13 are loopback addresses and all processes exit with the test.  Each node
# has its own /etc, /opt, /root and /var/lib.
#
#   page FILE HEADING [LANGUAGE]   print the code blocks of a section
#   step N FILE HEADING            print the Nth of them
#   on HOST COMMAND...             run a command on that node
hosts_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

hosts_run() { # FUNCTION ARG...: the new shell has only FUNCTION and this file
	unshare --net --mount --pid --fork --kill-child --mount-proc \
		bash -eu -o pipefail -c "$(declare -f "$1")
		source '${BASH_SOURCE[0]}'"'; "$@"' "$1" "$@" 3>&-
}

# Print the code blocks of a section, each terminated by a NUL.  An indented block
# counts as "sh".  Sample output ("text") is printed only if LANGUAGE selects it.
page() { # FILE HEADING [LANGUAGE]
	awk -v heading="$2" -v wanted="${3-}" '
		function finish() {
			if (block != "" && (wanted ? language == wanted : language != "text"))
				printf "%s%c", block, 0
			block = ""
		}
		/^ *```/ {
			finish()
			fenced = !fenced
			indent = index($0, "`") - 1
			language = substr($0, indent + 4)
			indented = 0; blank = ""
			next
		}
		fenced { if (inside) block = block substr($0, indent + 1) "\n"; next }
		/^#/ { finish(); sub(/^#+ /, ""); inside = $0 == heading; indented = 0; next }
		!inside { next }
		/^ *$/ { blank = blank "\n"; next }
		/^    / && (blank != "" || indented) {
			if (!indented) indent = match($0, /[^ ]/) >= 9 ? 8 : 4
			block = block (indented ? blank : "") substr($0, indent + 1) "\n"
			language = "sh"; indented = 1; blank = ""
			next
		}
		{ finish(); indented = 0; blank = "" }
		END { finish() }' "$hosts_root/$1"
}

step() { # N FILE HEADING
	local all

	mapfile -d '' -t all < <(page "$2" "$3")
	[ ${#all[@]} -ge "$1" ] && printf %s "${all[$1 - 1]}"
}

host_create_pki() { # DIR: all nodes share one certificate
	local d=$1

	mkdir -p "$d"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-days 30 -subj /CN=etcd-ca -keyout "$d/ca.key" -out "$d/ca.crt"
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-subj /CN=etcd -keyout "$d/server.key" -out "$d/server.csr"
	printf '%s\n' \
		'subjectAltName = IP:127.0.0.1, IP:10.0.0.11, IP:10.0.0.12, IP:10.0.0.13' \
		'extendedKeyUsage = serverAuth, clientAuth' >"$d/ext"
	openssl x509 -req -in "$d/server.csr" -CA "$d/ca.crt" -CAkey "$d/ca.key" \
		-CAcreateserial -days 30 -extfile "$d/ext" -out "$d/server.crt"
}

host_manifest() { # NAME: print a static pod manifest in kubeadm's format
	local k=/etc/kubernetes/pki/etcd url=https://10.0.0.1${1#m} loopback=

	# The nodes share one network namespace, so only m1 gets 127.0.0.1.
	[ "$1" != m1 ] || loopback=https://127.0.0.1:2379,
	printf '%s\n' 'apiVersion: v1' 'kind: Pod' 'spec:' '  containers:' \
		'  - command:' '    - etcd' "    - --name=$1" \
		'    - --data-dir=/var/lib/etcd' \
		"    - --listen-client-urls=$loopback$url:2379" \
		"    - --advertise-client-urls=$url:2379" \
		"    - --listen-peer-urls=$url:2380" \
		"    - --initial-advertise-peer-urls=$url:2380" \
		"    - --initial-cluster=$(host_initial_cluster)" \
		"    - --cert-file=$k/server.crt" "    - --key-file=$k/server.key" \
		"    - --trusted-ca-file=$k/ca.crt" '    - --client-cert-auth=true' \
		"    - --peer-cert-file=$k/server.crt" \
		"    - --peer-key-file=$k/server.key" \
		"    - --peer-trusted-ca-file=$k/ca.crt" \
		'    - --peer-client-cert-auth=true' '    name: etcd'
}

host_initial_cluster() {
	echo m1=https://10.0.0.11:2380,m2=https://10.0.0.12:2380,m3=https://10.0.0.13:2380
}

# Act as the kubelet: keep etcd running while its manifest exists.
host_kubelet() {
	local m=/etc/kubernetes/manifests/etcd.yaml args pid=''

	cd /root || return 1
	while :; do
		if [ -e $m ] && ! kill -0 $pid 2>/dev/null; then
			mapfile -t args < <(sed -n 's/^    - \(--.*\)/\1/p' $m)
			# The manifest may have been moved since the check.
			[ ${#args[@]} -gt 0 ] || { sleep 0.2; continue; }
			etcd "${args[@]}" >>/var/lib/etcd.log 2>&1 &
			pid=$!
		elif [ ! -e $m ] && [ -n "$pid" ]; then
			kill "$pid" || true
			wait "$pid" || true
			pid=
		fi
		sleep 0.2
	done
}

# The nodes have neither sshd nor systemd.  This scp copies into another node's
# /root, and this systemctl runs the daemon of one node at a time.
host_stubs() { # WORK
	cat >"$1/bin/scp" <<-'END'
	#!/bin/bash
	[[ ${!#} =~ ^root@10\.0\.0\.1([1-3]):(/root/.+)$ ]] || exit 1
	cp "${@:1:$#-1}" "${0%/bin/scp}/m${BASH_REMATCH[1]}${BASH_REMATCH[2]}"
	END
	cat >"$1/bin/systemctl" <<-'END'
	#!/bin/bash
	case $* in
	'enable --now lifeboat-snapshotd')
		lifeboat daemon run --config /etc/lifeboat/snapshotd.yml \
			>>/root/daemon.log 2>&1 &
		echo $! >/root/daemon.pid ;;
	'reload-or-restart lifeboat-snapshotd') kill -HUP "$(</root/daemon.pid)" ;;
	'restart kubelet') ;;
	'stop lifeboat-snapshotd')
		kill "$(</root/daemon.pid)"
		timeout 30 sh -c 'until grep -q " ended " /root/daemon.log; do sleep 0.1; done' ;;
	*) exit 1 ;;
	esac
	END
	chmod +x "$1/bin/scp" "$1/bin/systemctl"
}

host_addresses() {
	local i

	ip link set lo up
	for i in 1 2 3; do ip address add "10.0.0.1$i/32" dev lo; done
}

# Turn the shell of hosts_run into a single host on which no etcd is installed.
hosts_empty() { # WORK BIN
	local d

	cd "$1" || return 1
	PATH=$2:$hosts_root/${BUILD:-build}:$PATH
	host_addresses
	# `openssl req` needs its configuration, which /etc is about to lose.
	cp /etc/ssl/openssl.cnf .
	export OPENSSL_CONF=$PWD/openssl.cnf
	for d in /etc /run /var/lib /opt /usr/lib/systemd; do
		mount -t tmpfs tmpfs $d
	done
	echo 127.0.0.1 localhost >/etc/hosts
	unset LIFEBOAT_HOST_ROOT
}

# Run a command until it succeeds, for at most a minute.
hosts_retry() { # COMMAND...
	local deadline=$((SECONDS + 60))

	until "$@"; do
		[ $SECONDS -lt $deadline ] || return 1
		sleep 0.2
	done
}

# Start the three nodes, with their files in WORK and the etcd binaries from BIN.
hosts_up() { # WORK BIN
	local h d

	# BIN may be under /root, which is hidden on the nodes.
	mkdir -p "$1/bin"
	cp "$2"/etcd* "$1/bin"
	host_stubs "$1"
	PATH=$1/bin:$hosts_root/${BUILD:-build}:$PATH
	host_addresses
	# Discovery sees only the nodes' own files, and no socket of this machine.
	mount -t tmpfs tmpfs /run
	unset LIFEBOAT_HOST_ROOT
	host_create_pki "$1/keys"
	for h in m1 m2 m3; do
		d=$1/$h
		mkdir -p "$d"/{etc,work,root,opt,lib}
		# shellcheck disable=SC2016  # expanded by the node's shell
		unshare --mount bash -c '
			source "$0"
			mount -t overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/work" etc /etc
			mount --bind "$1/root" /root
			mount --bind "$1/opt" /opt
			mount --bind "$1/lib" /var/lib
			mkdir -p /etc/kubernetes/{manifests,pki} /var/lib/{etcd,kubelet} \
				/etc/lifeboat /opt/rke/etcd-snapshots
			cp -r "$2" /etc/kubernetes/pki/etcd
			cp "$2/ca.crt" /etc/kubernetes/pki
			echo key >/etc/kubernetes/pki/sa.key
			echo "kind: KubeletConfiguration" >/var/lib/kubelet/config.yaml
			for pod in apiserver controller-manager scheduler; do
				echo "kind: Pod" >/etc/kubernetes/manifests/kube-$pod.yaml
			done
			host_manifest "$3" >/etc/kubernetes/manifests/etcd.yaml
			host_kubelet' "${BASH_SOURCE[0]}" "$d" "$1/keys" "$h" &
		printf -v "host_$h" %s $!
	done
}

on() { # HOST COMMAND...
	local pid=host_$1

	nsenter --mount --wdns=/root --target "${!pid}" -- env HOME=/root "${@:2}"
}

host_etcdctl() { # HOST ARG...: run etcdctl against that node's member
	local p=/etc/kubernetes/pki/etcd

	on "$1" env ETCDCTL_API=3 etcdctl \
		--endpoints "https://10.0.0.1${1#m}:2379" --cacert $p/ca.crt \
		--cert $p/server.crt --key $p/server.key "${@:2}"
}

hosts_wait_healthy() { # HOST...
	local h i

	for h in "$@"; do
		for ((i = 0; i < 120; i++)); do
			! host_etcdctl "$h" endpoint health 2>/dev/null || continue 2
			sleep 0.25
		done
		on "$h" tail -n 20 /var/lib/etcd.log
		return 1
	done
}

host_script() { on "$1" bash -euxo pipefail -c "$2"; } # HOST SCRIPT

host_configure() { on "$1" tee /etc/lifeboat/snapshotd.yml <<<"$2"; } # HOST YAML

# Run a script until it succeeds, for at most 90 seconds.
host_wait() { # HOST SCRIPT
	local deadline=$((SECONDS + 90))

	until on "$1" bash -euo pipefail -c "$2" >/dev/null 2>&1; do
		[ $SECONDS -lt $deadline ] || { host_script "$1" "$2"; return; }
		sleep 0.25
	done
}

# Store a Kubernetes object through m1, and print the new revision.
host_put() { # KIND RESOURCE[/NAMESPACE]/NAME [METADATA]
	local namespace=${2#*/} metadata="\"name\": \"${2##*/}\"${3:+, $3}"

	[[ $namespace != */* ]] || metadata+=", \"namespace\": \"${namespace%/*}\""
	host_etcdctl m1 put -w fields "/registry/$2" \
		"{\"kind\": \"$1\", \"apiVersion\": \"v1\", \"metadata\": {$metadata}}" |
		sed -n 's/^"Revision" : //p'
}

hosts_stop_etcd() {
	local host

	for host in m1 m2 m3; do
		host_script $host \
			"$(step 1 docs/restore-etcd.md '1. Stop etcd and the API server')"
	done
	host_wait m1 '! pgrep -x etcd'
}

# Create the data directories from the data that SOURCE_LINE selects, and start etcd.
hosts_restore_etcd() { # SOURCE_LINE
	local host script address time

	time=$(host_script m1 "$(step 1 docs/restore-etcd.md '3. Create the data directories')")
	script=$(step 2 docs/restore-etcd.md '3. Create the data directories')
	for host in m1 m2 m3; do
		address=10.0.0.1${host#m}
		host_script $host "$1; $time
			${script/NAME=m1 ADDRESS=10.0.0.11/NAME=$host ADDRESS=$address}"
	done
	for host in m1 m2 m3; do
		host_script $host \
			"$(page docs/restore-etcd.md '4. Start etcd and the API server' | tr -d '\0')"
	done
	hosts_wait_healthy m1 m2 m3
}
