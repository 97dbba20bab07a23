# shellcheck shell=bash disable=SC2154,SC2016
# A cluster that plain kubeadm builds on hosts without Docker, with only the
# backup daemon added.  This file also defines setup() for the tests.

ssh_hosts=m1,m2,m3
manifests=/etc/kubernetes/manifests

setup() {
	load cluster
	load kubeadm
	load lifeboat
	long "a cluster without a cluster.yml"
	cd "$BATS_FILE_TMPDIR" || return 1
}

address_of() { # HOST
	case $1 in
	m*) echo "192.168.0.1${1#m}" ;;
	w*) echo "192.168.0.1$((${1#w} + 3))" ;;
	esac
}

kubectl_at() { # HOST ARG...
	"$lab" run kubectl --kubeconfig admin.conf --request-timeout 10s \
		--server "https://$(address_of "$1"):6443" "${@:2}"
}

# ---- building

add_bridge() { # HOST NUMBER
	on "$1" 'mkdir -p /etc/cni/net.d; cat >/etc/cni/net.d/10-lab.conflist' <<-END
	{"cniVersion": "0.3.1", "name": "lab", "plugins": [{"type": "bridge",
	"ipam": {"type": "host-local", "subnet": "10.244.$2.0/24"}}]}
	END
}

# Give a host kubeadm, the kubelet and a pod network, but no cluster.  This needs
# the files of `lab reference`.
install_packages() { # HOST
	local address

	address=$(address_of "$1")
	"$lab" install "${LAB_KUBEADM:-1.34.3}" "$1"
	tar -xOf cni-image.tar cni.tar | on "$1" tar -x -C / ./opt/cni
	add_bridge "$1" "${address: -1}"
}

# Open etcd's ports only to the hosts in $control_plane, until the next boot.
add_firewall() { # HOST
	local host allowed=127.0.0.1 rule='iptables -w -I INPUT -p tcp --dport 2379:2380'

	for host in ${control_plane-m1 m2 m3}; do allowed+=,$(address_of "$host"); done
	on "$1" "$rule -j DROP && $rule -s $allowed -j ACCEPT"
}

kubeadm_join() { # HOST [SETTING]
	on "$1" 'cat >admin.conf' <admin.conf
	on "$1" 'cat >join.yml; kubeadm join --config join.yml \
		--ignore-preflight-errors all --skip-phases preflight >/dev/null' <<-END
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: JoinConfiguration
	discovery: {file: {kubeConfigPath: /root/admin.conf}}
	nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock"}
	${2-}
	END
}

join_control_plane() { # HOST
	on m1 'cd /etc/kubernetes/pki; tar -c ca.* sa.* front-proxy-ca.* \
		$([ ! -d etcd ] || echo etcd/ca.*)' |
		on "$1" 'mkdir -p /etc/kubernetes/pki; tar -x -C /etc/kubernetes/pki'
	kubeadm_join "$1" \
		"controlPlane: {localAPIEndpoint: {advertiseAddress: $(address_of "$1")}}"
}

install_daemon() { # HOST OPTION...
	download "$1"
	on "$1" ./lifeboat daemon install "${@:2}"
}

# Each host differs from the defaults: m2 has a WAL directory of its own and
# another snapshot directory.  On m3, the data directory is a symbolic link, the
# API server has a --bind-address, and the kubelet does not start at boot.
build_cluster() {
	local host

	for host in m1 m2 m3; do add_bridge $host "${host#m}"; done
	kubeadm_init $'{}\ncontrolPlaneEndpoint: 192.168.0.11:6443'
	join_control_plane m2
	join_control_plane m3
	on m2 "mv $manifests/etcd.yaml .; while pgrep -x etcd; do sleep 1; done
		mkdir -p /srv/etcd /srv/backups
		mv /var/lib/etcd/member/wal /srv/etcd
		sed -i 's|^    - etcd\$|&\n    - --wal-dir=/wal/wal|
			s|^    volumeMounts:|&\n    - {name: wal, mountPath: /wal}|
			s|^  volumes:|&\n  - {name: wal, hostPath: {path: /srv/etcd}}|' etcd.yaml
		mv etcd.yaml $manifests" >/dev/null
	await kubectl_at m2 get --raw /readyz
	on m3 "ln -s /var/lib/etcd /srv/data; systemctl -q disable kubelet
		sed -i 's|path: /var/lib/etcd|path: /srv/data|' $manifests/etcd.yaml
		sed -i 's|^    - kube-apiserver\$|&\n    - --bind-address=192.168.0.13|' \
			$manifests/kube-apiserver.yaml"
	await on m3 "pgrep -f '[b]ind-address=192'"
	await kubectl_at m3 get --raw /readyz
	install_daemon m1
	install_daemon m2 --dir /srv/backups
	install_daemon m3
}

# Run etcd as kubespray does: as a service of its own user, with /etc/etcd.env.
convert_to_service() { # HOST
	on "$1" sh -e <<-'END'
	cp "/proc/$(pgrep -x etcd)/exe" /usr/local/bin/etcd
	mv /etc/kubernetes/manifests/etcd.yaml .
	while pgrep -x etcd >/dev/null; do sleep 1; done
	mkdir -p /etc/ssl/etcd
	cp /etc/kubernetes/pki/etcd/* /etc/ssl/etcd
	sed -n 's/^    - --//p' etcd.yaml | awk -F= '{ name = toupper($1)
		gsub("-", "_", name); sub(/^[^=]*/, "ETCD_" name); print }' |
		sed 's|/etc/kubernetes/pki/etcd|/etc/ssl/etcd|; s|=/wal/|=/srv/etcd/|' \
		>/etc/etcd.env
	mkdir -p /srv/etcd
	chown -R nobody /etc/ssl/etcd /var/lib/etcd /srv/etcd
	printf '%s\n' '[Service]' Type=notify User=nobody Restart=always RestartSec=10 \
		EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd \
		'[Install]' WantedBy=multi-user.target >/etc/systemd/system/etcd.service
	systemctl daemon-reload
	systemctl -q enable --now etcd
	systemctl restart lifeboat-snapshotd
	END
}

issue_etcd_certificate() { # NAME ADDRESS
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
		-CA ssl/ca.pem -CAkey ca-key.pem -subj "/CN=$1" \
		-addext basicConstraints=CA:FALSE \
		-addext "subjectAltName=IP:$2,IP:127.0.0.1" \
		-keyout "ssl/$1-key.pem" -out "ssl/$1.pem" 2>/dev/null
}

# Install the member etcdN on the host wN, with the paths that kubespray uses.
install_etcd_service() { # HOST
	local address ssl=/etc/ssl/etcd/ssl n members=

	address=$(address_of "$1")
	for n in 1 2 3; do members+=",etcd$n=https://$(address_of w$n):2380"; done
	on "$1" 'cat >/usr/local/bin/etcd; chmod +x /usr/local/bin/etcd' \
		<"$("$root/scripts/etcd-versions" | sed -n 's/^3\.5\.16 //p')/etcd"
	on "$1" 'cat >/etc/etcd.env' <<-END
	ETCD_NAME=etcd${1#w}
	ETCD_DATA_DIR=/var/lib/etcd
	ETCD_INITIAL_CLUSTER=${members#,}
	ETCD_INITIAL_CLUSTER_STATE=new
	ETCD_INITIAL_CLUSTER_TOKEN=lab
	ETCD_INITIAL_ADVERTISE_PEER_URLS=https://$address:2380
	ETCD_LISTEN_PEER_URLS=https://$address:2380
	ETCD_ADVERTISE_CLIENT_URLS=https://$address:2379
	ETCD_LISTEN_CLIENT_URLS=https://$address:2379,https://127.0.0.1:2379
	$(for n in '' PEER_; do
		echo "ETCD_${n}CLIENT_CERT_AUTH=true"
		echo "ETCD_${n}TRUSTED_CA_FILE=$ssl/ca.pem"
		echo "ETCD_${n}CERT_FILE=$ssl/member-$1.pem"
		echo "ETCD_${n}KEY_FILE=$ssl/member-$1-key.pem"
	done)
	END
	on "$1" sh -e <<-'END'
	printf '%s\n' '[Service]' Type=notify Restart=always RestartSec=10 \
		EnvironmentFile=/etc/etcd.env ExecStart=/usr/local/bin/etcd \
		'[Install]' WantedBy=multi-user.target >/etc/systemd/system/etcd.service
	systemctl daemon-reload
	systemctl -q enable etcd
	systemctl start --no-block etcd
	END
}

# Run etcd on w1 to w3, and the control plane on m1 and m2.
build_external_cluster() {
	local host ssl=/etc/ssl/etcd/ssl

	mkdir ssl
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
		-subj /CN=etcd-ca -keyout ca-key.pem -out ssl/ca.pem 2>/dev/null
	issue_etcd_certificate node 127.0.0.1
	for host in w1 w2 w3; do
		issue_etcd_certificate member-$host "$(address_of $host)"
	done
	for host in m1 m2 w1 w2 w3; do
		tar -c ssl | on $host 'mkdir -p /etc/ssl/etcd; tar -x -C /etc/ssl/etcd'
	done
	for host in w1 w2 w3; do install_etcd_service $host; done
	for host in m1 m2; do add_bridge $host "${host#m}"; done
	kubeadm_init $'{}\ncontrolPlaneEndpoint: 192.168.0.11:6443' "{external: {
  endpoints: [$(printf '"%s",' https://192.168.0.1{4,5,6}:2379)],
  caFile: $ssl/ca.pem, certFile: $ssl/node.pem, keyFile: $ssl/node-key.pem}}"
	join_control_plane m2
	for host in w1 w2 w3; do install_daemon $host; done
}

# ---- checking

# Print what no command with --ssh may change.
configuration() {
	local host

	for host in ${ssh_hosts//,/ }; do
		on "$host" 'find /etc/kubernetes /etc/systemd/system /etc/etcd.env \
			/usr/local/bin /var/lib/lifeboat /var/lib/kubelet/*.env \
			/var/lib/kubelet/*.yaml -printf "%p %m %u %l\n" \
			-type f -exec sha256sum {} + 2>/dev/null | sort'
	done
}

processes() {
	local host

	for host in ${ssh_hosts//,/ }; do
		on "$host" "pgrep -x 'etcd|kube-apiserver|kubelet'"
	done
}

unchanged() { diff before <(configuration); }

# List the ConfigMaps that the tests have created.
created() { # HOST
	await kubectl_at "$1" get configmap -l test -o name | sed 's|.*/||' | xargs
}

# Check that the API servers of these hosts show exactly these ConfigMaps.
serve() { # NAMES HOST...
	local host

	for host in "${@:2}"; do
		await kubectl_at "$host" get --raw /readyz
		[ "$(created "$host")" = "$1" ]
	done
}

create() { # NAME
	echo "{apiVersion: v1, kind: ConfigMap,
		metadata: {name: $1, labels: {test: a}}}" | tr -d '\t' | sed '1i ---' >object.yml
	await kubectl_at m1 apply -f object.yml
}

# ---- faults

# Zero the start of the database, so that etcd does not start.
damage() { # HOST
	on "$1" 'pid=$(pgrep -x etcd); kill -STOP $pid
		dd if=/dev/zero of=/var/lib/etcd/member/snap/db bs=4k count=2 \
			conv=notrunc status=none; kill -KILL $pid'
}
