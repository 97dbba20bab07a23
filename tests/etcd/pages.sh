# shellcheck shell=bash
# Masters m1, m2, m3 as kubeadm leaves them, to follow a page word for word.
# Run a test by `hosts_run`, which makes namespaces: there 10.0.0.11 to 13 are on
# the loopback device, each master has an /etc, /opt, /root and /var/lib of its
# own, and all processes end with the test.
#
#   page FILE HEADING   the code blocks in one part of a page
#   step N FILE HEADING the Nth of them
#   on m1 COMMAND...    run a command on that master
#
# In place of the kubelet, host_keep runs the etcd of /etc/kubernetes/manifests.
hosts_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)

hosts_run() { # FUNCTION ARG...: it and this file's are there, in a new shell
	unshare --net --mount --pid --fork --kill-child --mount-proc \
		bash -eu -o pipefail -c "$(declare -f "$1")
		source '${BASH_SOURCE[0]}'"'; "$@"' "$1" "$@" 3>&-
}

# The code blocks below HEADING, indented or fenced, each with a NUL at its end.
page() { # FILE HEADING
	awk -v want="$2" '
		function finish() { if (block != "") printf "%s%c", block, 0; block = "" }
		/^ *```/ { finish(); fence = !fence; next }
		fence { if (on) block = block $0 "\n"; next }
		/^#/ { finish(); sub(/^#+ /, ""); on = $0 == want; code = 0; next }
		!on { next }
		/^ *$/ { gap = gap "\n"; next }
		match($0, /^(        |    )/) && (gap != "" || code) {
			if (!code) indent = match($0, /[^ ]/) >= 9 ? 8 : 4
			block = block (code ? gap : "") substr($0, indent + 1) "\n"
			code = 1; gap = ""; next
		}
		{ finish(); code = 0; gap = "" }
		END { finish() }' "$hosts_root/$1"
}

step() { # N FILE HEADING
	local all

	mapfile -d '' -t all < <(page "$2" "$3")
	[ ${#all[@]} -ge "$1" ] && printf %s "${all[$1 - 1]}"
}

host_keys() { # DIR: one certificate for all masters, as their names differ only
	local d=$1

	mkdir -p "$d"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-days 30 -subj /CN=etcd-ca -keyout "$d/ca.key" -out "$d/ca.crt"
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-subj /CN=etcd -keyout "$d/server.key" -out "$d/server.csr"
	printf '%s\n' 'subjectAltName = IP:10.0.0.11, IP:10.0.0.12, IP:10.0.0.13' \
		'extendedKeyUsage = serverAuth, clientAuth' >"$d/ext"
	openssl x509 -req -in "$d/server.csr" -CA "$d/ca.crt" -CAkey "$d/ca.key" \
		-CAcreateserial -days 30 -extfile "$d/ext" -out "$d/server.crt"
} 2>/dev/null

host_manifest() { # NAME: the form in which kubeadm writes it
	local k=/etc/kubernetes/pki/etcd url=https://10.0.0.1${1#m}

	printf '%s\n' 'apiVersion: v1' 'kind: Pod' 'spec:' '  containers:' \
		'  - command:' '    - etcd' "    - --name=$1" \
		'    - --data-dir=/var/lib/etcd' \
		"    - --listen-client-urls=$url:2379" \
		"    - --advertise-client-urls=$url:2379" \
		"    - --listen-peer-urls=$url:2380" \
		"    - --initial-advertise-peer-urls=$url:2380" \
		"    - --initial-cluster=$(host_cluster)" \
		"    - --cert-file=$k/server.crt" "    - --key-file=$k/server.key" \
		"    - --trusted-ca-file=$k/ca.crt" '    - --client-cert-auth=true' \
		"    - --peer-cert-file=$k/server.crt" \
		"    - --peer-key-file=$k/server.key" \
		"    - --peer-trusted-ca-file=$k/ca.crt" \
		'    - --peer-client-cert-auth=true' '    name: etcd'
}

host_cluster() {
	echo m1=https://10.0.0.11:2380,m2=https://10.0.0.12:2380,m3=https://10.0.0.13:2380
}

# Run etcd while its manifest is there, and again when it has ended.
host_keep() {
	local m=/etc/kubernetes/manifests/etcd.yaml args pid=''

	cd /root || return 1
	while :; do
		if [ -e $m ] && ! kill -0 $pid 2>/dev/null; then
			mapfile -t args < <(sed -n 's/^    - \(--.*\)/\1/p' $m)
			# It may have been moved just now.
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

# All three, with WORK as the disk; their etcd is that of the folder BIN.
hosts_up() { # WORK BIN
	local h d

	# What lies below /root is out of sight there.
	mkdir -p "$1/bin"
	cp "$2"/etcd* "$1/bin"
	PATH=$1/bin:$hosts_root/build:$PATH
	ip link set lo up
	for h in m1 m2 m3; do ip address add "10.0.0.1${h#m}/32" dev lo; done
	host_keys "$1/keys"
	for h in m1 m2 m3; do
		d=$1/$h
		mkdir -p "$d"/{etc,work,root,opt,lib}
		# shellcheck disable=SC2016  # for the shell there
		unshare --mount bash -c '
			source "$0"
			mount -t overlay -o "lowerdir=/etc,upperdir=$1/etc,workdir=$1/work" etc /etc
			mount --bind "$1/root" /root
			mount --bind "$1/opt" /opt
			mount --bind "$1/lib" /var/lib
			mkdir -p /etc/kubernetes/{manifests,pki} /var/lib/etcd
			cp -r "$2" /etc/kubernetes/pki/etcd
			echo "kind: Pod" >/etc/kubernetes/manifests/kube-apiserver.yaml
			host_manifest "$3" >/etc/kubernetes/manifests/etcd.yaml
			host_keep' "${BASH_SOURCE[0]}" "$d" "$1/keys" "$h" &
		printf -v "host_$h" %s $!
	done
}

on() { # HOST COMMAND...
	local pid=host_$1

	nsenter --mount --wdns=/root --target "${!pid}" -- env HOME=/root "${@:2}"
}

# RKE has the keys elsewhere, and under other names.
host_rke() { # HOST
	# shellcheck disable=SC2016  # for the shell there
	on "$1" sh -c 'mkdir -p /etc/kubernetes/ssl /opt/rke/etcd-snapshots
		cd /etc/kubernetes/pki/etcd
		cp ca.crt ../../ssl/kube-ca.pem
		cp server.crt ../../ssl/kube-node.pem
		cp server.key ../../ssl/kube-node-key.pem'
}

host_ctl() { # HOST ARG...: etcdctl for the member there
	local p=/etc/kubernetes/pki/etcd

	on "$1" env ETCDCTL_API=3 etcdctl \
		--endpoints "https://10.0.0.1${1#m}:2379" --cacert $p/ca.crt \
		--cert $p/server.crt --key $p/server.key "${@:2}"
}

hosts_healthy() { # HOST...
	local h i

	for h in "$@"; do
		for ((i = 0; i < 120; i++)); do
			! host_ctl "$h" endpoint health 2>/dev/null || continue 2
			sleep 0.25
		done
		on "$h" tail -n 20 /var/lib/etcd.log
		return 1
	done
}
