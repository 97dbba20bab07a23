#!/usr/bin/env bats
# Discovery finds a real etcd through the files of each distribution.  The files
# are below $host; tests of the real root run in namespaces of their own.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC1003,SC2317

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	export etcd_dir
	etcd_start one "$(etcd_versions | tail -n 1)" "$etcd_dir/c" --tls \
		--unsafe-no-fsync
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	snap_setup
	lifeboat=$etcd_root/${BUILD:-build}/lifeboat
	host=$BATS_TEST_TMPDIR/host pki=$etcd_dir/c/pki url=$(etcd_url one)
	mkdir "$host"
}

teardown() { etcd_kill docker; etcd_kill daemon; }

put() { install -D -m 600 /dev/stdin "$host$1"; } # PATH

put_pki() { # CA CERT KEY
	put "$1" <"$pki/ca.crt"
	put "$2" <"$pki/client.crt"
	put "$3" <"$pki/client.key"
}

discover() { "$lifeboat" "$@" --host-root "$host" --dir "$folder"; }

# Take a verified snapshot, and expect these lines from `daemon check`.
finds() { # DISTRIBUTION LINE...
	local line

	run -0 discover snapshot save
	[[ $output == *"found etcd at $url ($1, from "* ]]
	[ "$(manifest "${lines[-1]}" .verdict)" = verified ]
	run -0 discover daemon check
	[[ $output == "found etcd ($1) in "* && $output != *warning* ]]
	for line in "${@:2}"; do
		tr -s ' ' <<<"${output//$host/}" | grep -xF " $line"
	done
}

kubeadm_files() {
	put_pki /etc/kubernetes/ssl/etcd/{ca.crt,healthcheck-client.{crt,key}}
	ln -s /etc/kubernetes/ssl "$host/etc/kubernetes/pki"
	put /etc/kubernetes/manifests/etcd.yaml <<-END
	spec:
	  containers:
	  - name: etcd
	    command: [etcd, --name=m1, --data-dir=/data,
	      "--listen-client-urls=https://10.0.0.11:2379,$url",
	      --trusted-ca-file=/etc/kubernetes/pki/etcd/ca.crt]
	    volumeMounts:
	    - {name: data, mountPath: /data}
	    - {name: certs, mountPath: /etc/kubernetes/pki/etcd}
	  volumes:
	  - {name: data, hostPath: {path: /srv/etcd}}
	  - {name: certs, hostPath: {path: /etc/kubernetes/pki/etcd}}
	END
	put /etc/kubernetes/manifests/kube-apiserver.yaml <<-END
	spec:
	  containers:
	  - command: [kube-apiserver, "--etcd-servers=$url",
	      --etcd-cafile=/p/ca.crt, --etcd-certfile=/p/healthcheck-client.crt,
	      --etcd-keyfile=/p/healthcheck-client.key,
	      --encryption-provider-config=/enc/keys.yaml]
	    volumeMounts: [{name: e, mountPath: /enc}, {name: p, mountPath: /p}]
	  volumes:
	  - {name: e, hostPath: {path: /opt/enc}}
	  - {name: p, hostPath: {path: /etc/kubernetes/pki/etcd}}
	END
	put /opt/enc/keys.yaml </dev/null
}

enable_etcd() { put /etc/systemd/system/multi-user.target.wants/etcd.service </dev/null; }

package_files() {
	put_pki /etc/etcd/{ca.crt,server.crt,server.key}
	put /lib/systemd/system/etcd.service <<-'END'
	[Service]
	Environment=ETCD_DATA_DIR=/var/lib/etcd/default
	EnvironmentFile=-/etc/default/%p
	ExecStart=/usr/bin/etcd $DAEMON_ARGS
	END
	printf '%s\r\n' "ETCD_ADVERTISE_CLIENT_URLS=\"$url\"" \
		ETCD_TRUSTED_CA_FILE=/etc/etcd/ca.crt \
		'DAEMON_ARGS="--cert-file /etc/etcd/server.crt --key-file /etc/etcd/server.key"' |
		put /etc/default/etcd
}

rancher_files() { # SERVER-DIR
	put_pki "$1"/tls/etcd/{server-ca.crt,client.crt,client.key}
	put "$1/cred/encryption-config.json" </dev/null
	put "$1/db/etcd/config" <<-END
	advertise-client-urls: https://10.0.0.11:2379
	client-transport-security:
	  cert-file: $1/tls/etcd/server-client.crt
	  trusted-ca-file: $1/tls/etcd/server-ca.crt
	data-dir: $1/db/etcd
	listen-client-urls: $url,https://10.0.0.11:2379
	name: m1-0a1b2c3d
	END
}

@test "kubeadm: paths follow mounts and links, and an external etcd is found" {
	kubeadm_files
	finds kubeadm 'member m1' 'data /srv/etcd' 'encryption /opt/enc/keys.yaml' \
		'certificate /etc/kubernetes/ssl/etcd/healthcheck-client.crt'
	mv "$host/etc/kubernetes/manifests/etcd.yaml" "$host"
	finds kubeadm "endpoint $url" 'encryption /opt/enc/keys.yaml'
	# A broken API server does not stop backups.
	mv "$host/etcd.yaml" "$host/etc/kubernetes/manifests"
	echo '[' | put /etc/kubernetes/manifests/kube-apiserver.yaml
	finds kubeadm
	[[ $output == *"encryption "*"kube-apiserver.yaml':"* ]]
}

@test "the member commands need no options, and explicit settings win" {
	export LIFEBOAT_HOST_ROOT=$host
	cd "$BATS_TEST_TMPDIR"
	run -2 "$lifeboat" member list
	kubeadm_files
	run -0 "$lifeboat" member list
	[[ $output == *"found etcd at $url (kubeadm, from "*leader* ]]
	run -4 "$lifeboat" member replace one
	[[ $output == *"found etcd at $url"*"only voting member"* && $output != *repeat* ]]
	run -2 "$lifeboat" member list --cacert "$pki/ca.crt"
	ETCDCTL_KEY=$pki/client.key run -2 "$lifeboat" member list

	rm -r "${host:?}"/*
	rancher_files /var/lib/rancher/k3s/server
	run -0 "$lifeboat" member list
	run -2 "$lifeboat" member replace one
	[[ $output == *"are managed by k3s"* ]]
}

kubespray_files() {
	put_pki /etc/ssl/etcd/ssl/{ca.pem,admin-m1.pem,admin-m1-key.pem}
	put /etc/etcd.env <<-END
	ETCD_DATA_DIR=/var/lib/etcd
	ETCD_LISTEN_CLIENT_URLS=https://10.0.0.11:2379,$url
	ETCD_NAME=etcd1
	ETCD_TRUSTED_CA_FILE=/etc/ssl/etcd/ssl/ca.pem
	ETCD_CERT_FILE=/etc/ssl/etcd/ssl/member-m1.pem
	ETCDCTL_KEY=/etc/ssl/etcd/ssl/admin-m1-key.pem
	ETCDCTL_CERT=/etc/ssl/etcd/ssl/admin-m1.pem
	END
	echo EnvironmentFile=/etc/etcd.env | put /etc/systemd/system/etcd.service
	enable_etcd
}

@test "kubespray: its service is not counted twice" {
	kubespray_files
	finds kubespray 'member etcd1' 'certificate /etc/ssl/etcd/ssl/admin-m1.pem'
}

@test "RKE: the container names the endpoint and the files" {
	put_pki /etc/kubernetes/ssl/kube-{ca,etcd-192-168-0-11{,-key}}.pem
	put /etc/kubernetes/ssl/encryption.yaml </dev/null
	run -1 discover snapshot save
	[[ $output == *"cannot connect to Docker at '$host/var/run/docker.sock'"* ]]
	mkdir -p "$host/var/run"
	sed "s|=https://192.168.0.11:2379|=$url|g" \
		"$etcd_root/tests/data/running/192.168.0.11.json" |
		jq '.[] | select(.Name == "/etcd")' >"$host/etcd.json"
	etcd_run docker - "$host" - env -C "$host" python3 -c '
import socket
s = socket.socket(socket.AF_UNIX)
s.bind("var/run/starting")
s.listen()
__import__("os").rename("var/run/starting", "var/run/docker.sock")
while True:
    with s.accept()[0] as c:
        assert c.recv(4096).startswith(b"GET /containers/etcd/json ")
        c.sendall(b"HTTP/1.0 200 OK\r\n\r\n" + open("etcd.json", "rb").read())'
	until_true test -S "$host/var/run/docker.sock"
	finds RKE 'member etcd-192.168.0.11' 'data /var/lib/etcd' \
		'encryption /etc/kubernetes/ssl/encryption.yaml'
}

@test "k3s and RKE2: the data directory can be moved, and SQLite is refused" {
	put /var/lib/rancher/k3s/server/db/state.db </dev/null
	run -4 discover snapshot save
	[[ $output == *"k3s stores its data in SQLite"* ]]
	printf '%s\n' 'ExecStart=/usr/local/bin/k3s \' '    server \' \
		"	'--data-dir' \\" "	'/srv/k3s' \\" |
		put /etc/systemd/system/k3s.service
	rancher_files /srv/k3s/server
	finds k3s 'data /srv/k3s/server/db/etcd' 'member m1-0a1b2c3d' \
		'encryption /srv/k3s/server/cred/encryption-config.json'
	rm -r "${host:?}"/*
	echo 'data-dir: /srv/rke2' | put /etc/rancher/rke2/config.yaml.d/10.yaml
	rancher_files /srv/rke2/server
	finds RKE2 'certificate /srv/rke2/server/tls/etcd/client.crt'
}

@test "k3s: variables, --config and drop-ins move the data directory" {
	local unit=/etc/systemd/system/k3s.service

	is_in() { # DIRECTORY
		rm -rf "${host:?}/srv"
		rancher_files "/srv/$1/server"
		run -0 discover daemon check
		[[ $output == "found etcd (k3s) in $host/srv/$1/"* ]]
	}
	printf '%s\n' "EnvironmentFile=-$unit.env" \
		'ExecStart=/bin/sh -c "/bin/k3s server"' | put $unit
	echo K3S_DATA_DIR=/srv/variable | put $unit.env
	is_in variable
	echo 'data-dir: /srv/yaml' | put /etc/rancher/k3s/config.yaml.d/1.yaml
	echo 'data-dir: /srv/yml' | put /etc/rancher/k3s/config.yaml.d/2.YML
	echo 'data-dir: /srv/unused' | put /etc/rancher/k3s/config.yaml.d/3.yaml/a
	is_in yml
	echo 'data-dir: /srv/flag' | put /etc/flag.yaml
	echo 'data-dir: /srv/named' | put /etc/named.yaml.d/1.yml
	sed -i 's,=/bin/sh.*,=/bin/k3s server --config /etc/flag.yaml,' "$host$unit"
	is_in flag
	echo K3S_CONFIG_FILE=/etc/named.yaml >>"$host$unit.env"
	is_in named
	sed -i 's,server,& -d /srv/short,' "$host$unit"
	is_in short
}

openshift_files() {
	local r=/etc/kubernetes/static-pod-resources c=/etc/kubernetes/static-pod-certs

	put_pki $r/etcd-certs/{ca.crt,peer.crt,peer.key}
	put $r/kube-apiserver-pod-7/secrets/encryption-config/encryption-config </dev/null
	jq -n --arg c $c --arg r $r --arg port "${url##*:}" '{spec: {
		containers: [{name: "etcdctl"}, {name: "etcd",
			command: ["/bin/sh", "-c", "# it isn\u0027t a quote
				export ETCD_NAME=${NODE_m1_ETCD_NAME}
				exec nice etcd --trusted-ca-file=\($c)/ca.crt \\
				--advertise-client-urls=https://${NODE_m1_IP}:\($port) \\
				--listen-client-urls=https://0.0.0.0:\($port)"],
			env: ({NODE_m1_IP: "127.0.0.1", NODE_m1_ETCD_NAME: "m1",
				ETCDCTL_CERT: "\($c)/peer.crt", ETCDCTL_KEY: "\($c)/peer.key"}
				| to_entries | map({name: .key, value})),
			volumeMounts: [{name: "c", mountPath: $c}]}],
		volumes: [{name: "c", hostPath: {path: "\($r)/etcd-certs"}}]}}' |
		put /etc/kubernetes/manifests/etcd-pod.yaml
	jq -n --arg r $r '{spec: {
		containers: [{volumeMounts: [{name: "r", mountPath: $r}]}],
		volumes: [{name: "r", hostPath: {path: "\($r)/kube-apiserver-pod-7"}}]}}' |
		put /etc/kubernetes/manifests/kube-apiserver-pod.yaml
}

@test "OpenShift: the flags are in a script" {
	local r=/etc/kubernetes/static-pod-resources

	openshift_files
	finds OpenShift 'member m1' "key $r/etcd-certs/peer.key" \
		"encryption $r/kube-apiserver-pod-7/secrets/encryption-config/encryption-config"
}

# Run the chart's configuration with only the files that its DaemonSet mounts.
preset_works() { # PRESET
	local pod=$BATS_TEST_TMPDIR/$1 path

	mkdir -p "$pod/snapshots" "$host/etc"
	chart_render --set "preset=$1,config.node_files=off" --kube-version 1.33.0 >"$pod/all"
	for path in $(chart_query DaemonSet '.. | .mountPath? // empty' <"$pod/all" |
		sed -n 's|^/host/||p'); do
		(cd "$host" && cp -a --parents "$path" "$pod")
	done
	chart_query ConfigMap '.data[]' <"$pod/all" |
		sed "s| /host/| $pod/|; s|https://127.0.0.1:2379|$url|" >"$pod/snapshotd.yml"
	"$lifeboat" daemon run --once --config "$pod/snapshotd.yml" --host-root "$pod" \
		--dir "$pod/snapshots"
	rm -r "${host:?}"/*
}

@test "each preset of the Helm chart mounts what its platform needs" {
	source "$BATS_TEST_DIRNAME/../chart.bash"
	chart_setup
	kubelet_files() {
		put /var/lib/kubelet/config.yaml </dev/null
		put /var/lib/kubelet/kubeadm-flags.env </dev/null
		mkdir -p "$host/etc/kubernetes"
	}
	kubeadm_files; kubelet_files; preset_works kubeadm
	kubespray_files; kubelet_files; preset_works kubespray
	rancher_files /var/lib/rancher/k3s/server; preset_works k3s
	rancher_files /var/lib/rancher/rke2/server; preset_works rke2
	put_pki /system/secrets/etcd/{ca.crt,admin.crt,admin.key}; preset_works talos
	openshift_files; preset_works openshift
}

@test "a package: environment files, drop-ins and etcd's own file are read" {
	package_files
	finds package 'data /var/lib/etcd/default' 'key /etc/etcd/server.key'
	printf '%s\n' ExecStart= 'ExecStart=/usr/bin/etcd --config-file /etc/etcd/c.yml' |
		put /etc/systemd/system/etcd.service.d/own.conf
	run -6 discover snapshot save
	[[ $output == *"'/etc/etcd/c.yml' does not exist"* ]]
	put /etc/etcd/c.yml <<-END
	data-dir: /srv/etcd
	advertise-client-urls: $url
	client-transport-security: {trusted-ca-file: /etc/etcd/ca.crt,
	  cert-file: /etc/etcd/server.crt, key-file: /etc/etcd/server.key}
	END
	finds package 'data /srv/etcd'
}

@test "none, two and missing certificates are errors, and explicit settings win" {
	run -2 discover daemon run --listen off
	[[ $output == *"no etcd configuration found below '$host'"* ]]
	kubeadm_files
	package_files
	finds kubeadm
	enable_etcd
	run -2 discover snapshot save
	[[ $output == *"more than one etcd: "*"(kubeadm, "*"(package, "* ]]
	snap_to one
	run -0 discover snapshot save "${to[@]}"
	[[ $output != *found* ]]
	ln -s /dev/null "$host/etc/systemd/system/etcd.service"
	rm "$host/etc/kubernetes/ssl/etcd/healthcheck-client.key"
	run -6 discover snapshot save
	[[ $output == *"cannot use its certificates: "*healthcheck-client.key* ]]
}

@test "certificates that the user cannot read are named" {
	local user=()

	kubeadm_files
	chmod 0 "$host/etc/kubernetes/ssl/etcd/healthcheck-client.key"
	[ "$(id -u)" -ne 0 ] ||
		user=(setpriv '--bounding-set=-dac_override,-dac_read_search')
	run -1 "${user[@]}" "$lifeboat" snapshot save --host-root "$host" --dir "$folder"
	[[ $output == *"healthcheck-client.key': Permission denied"*"as root"* ]]
}

node_files() { # SNAPSHOT
	rm -rf "$BATS_TEST_TMPDIR/parts"
	"$lifeboat" snapshot extract "$1" "$BATS_TEST_TMPDIR/parts" >/dev/null
	tar -tvf "$BATS_TEST_TMPDIR/parts/node-files.tar"
}

@test "a discovered kubeadm node's snapshot has its keys, and no other has" {
	kubeadm_files
	echo secret | put /etc/kubernetes/ssl/sa.key
	file=$(discover snapshot save)
	run -0 node_files "$file"
	[[ $output == *"-rw------- "*" 7 "*" etc/kubernetes/ssl/sa.key"* ]]
	[[ $output == *" etc/kubernetes/pki -> /etc/kubernetes/ssl"* ]]
	[[ $output == *" etc/kubernetes/manifests/etcd.yaml"*" opt/enc/keys.yaml"* ]]
	"$lifeboat" snapshot verify "$file"

	rm "$host/opt/enc/keys.yaml"
	run -0 discover snapshot save
	[[ $output == *"incomplete: '/opt/enc/keys.yaml' does not exist"* ]]

	snap_to one
	run -2 node_files "$(discover snapshot save --node-files off)"
	run -2 node_files "$(discover snapshot save "${to[@]}")"
	run -0 node_files "$(discover snapshot save "${to[@]}" --node-files on)"
}

@test "ETCDCTL_ variables neither drop the node files nor hide the data from doctor" {
	kubeadm_files
	mkdir -p "$host/srv/etcd" "$host/far"
	cd "$host"
	export ETCDCTL_CACERT=$pki/ca.crt ETCDCTL_CERT=$pki/client.crt \
		ETCDCTL_KEY=$pki/client.key ETCDCTL_ENDPOINTS=${url#*//} \
		LIFEBOAT_HOST_ROOT=$host
	node_files "$(discover snapshot save)"
	run "$lifeboat" doctor --json
	[[ $output == *"$host/srv/etcd"* ]]

	run -0 discover snapshot save --to "$host/far"
	[[ $output == *"lack this node's files"*"not encrypted"* ]]
	run -2 node_files "$host"/far/*.zst
	run -0 discover snapshot save --endpoints "$url"
	[[ $output == *"lack this node's files"*"set explicitly"* ]]
	run -0 discover snapshot save --endpoints "$url" --node-files off
	[[ $output != *"lack this"* ]]

	sed -i "s|$url|https://127.0.0.1:1|" etc/kubernetes/manifests/*
	run -0 discover snapshot save
	[[ $output == *"lack this node's files"*ETCDCTL_ENDPOINTS* ]]
	run -0 "$lifeboat" doctor
	[[ $output == *"not examined: ETCDCTL_ENDPOINTS"* ]]
}

@test "a snapshot during a restore has the same node files" {
	local part='.parts[] | select(.name == "node-files.tar") | .sha256'

	kubeadm_files
	before=$(manifest "$(discover snapshot save)" "$part")
	[ -n "$before" ]
	mv "$host"/etc/kubernetes/manifests/{,.lifeboat-stopped-}kube-apiserver.yaml
	[ "$(manifest "$(discover snapshot save)" "$part")" = "$before" ]
}

@test "the keys reach a destination only encrypted, or on request" {
	local far=$BATS_TEST_TMPDIR/far config=$BATS_TEST_TMPDIR/c.yml

	kubeadm_files
	mkdir "$far"
	run -2 discover snapshot save --to "$far"
	[[ $output == *"CA and service account keys"*"'recipients'"* ]]
	cp "$(discover snapshot save)" "$folder/renamed"

	# The daemon does not copy snapshots from before encryption, by any name.
	age-keygen -o "$host/age.key"
	echo "{destinations: [{url: $far}], listen: off, pitr_window: 0,
	  recipients: $(age-keygen -y "$host/age.key")}" | tr -d '\t' >"$config"
	to=(--host-root "$host" --config "$config")
	snap_run daemon
	until_true logged "holds the cluster's keys and is not encrypted.* withheld=true"
	# It takes an encrypted one without being asked.
	until_true compgen -G "$far/*.age"
	kill "$daemon"
	snap_wait
	run -1 compgen -G "$far/*.zst"
	[ ! -e "$far/renamed" ]

	discover snapshot save --to "$far" --node-files plaintext
	node_files "$far"/*.zst
}

# ---- in namespaces, with the real root and etcd's own ports

in_namespaces() { # FUNCTION VERSION
	[ "$(id -u)" -eq 0 ] || skip "namespaces need root"
	run -0 hosts_run "$1" "$BATS_TEST_TMPDIR" "$(etcd_bin "$2")"
}

former_default() { # WORK BIN
	hosts_empty "$1" "$2"
	echo "{node_files: 'on', destinations: [{url: $PWD/far}]}" >keys.yml
	[[ $(timeout 20 lifeboat daemon run --dir . --config keys.yml \
		2>&1 || echo "exit $?") == *"without encryption"*"exit 2" ]]
	lifeboat daemon run --dir . 2>log &
	hosts_retry grep -q started log
	[[ $(lifeboat snapshot save --dir . 2>&1) == *"no etcd configuration was found"* ]]

	# The daemon finds an etcd that is installed later.
	etcd --name late --listen-client-urls http://127.0.0.1:2479 \
		--advertise-client-urls http://127.0.0.1:2479 \
		--listen-peer-urls http://127.0.0.1:2480 2>/dev/null &
	mkdir -p /etc/systemd/system
	echo Environment=ETCD_LISTEN_CLIENT_URLS=http://127.0.0.1:2479 \
		>/etc/systemd/system/etcd.service
	hosts_retry sh -c 'lifeboat status --dir . >/dev/null; grep verdict=verified log'
	grep 'discovered distribution=package' log

	etcd --name old --election-timeout 500 2>/dev/null &
	hosts_retry etcdctl endpoint health
	mkdir other
	lifeboat snapshot save --dir other --json | jq -e '.etcd.memberName == "old"'

	# An etcd that listens on all addresses is the one at the default.
	echo Environment=ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379 \
		ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.11:2379 \
		>/etc/systemd/system/etcd.service
	lifeboat snapshot save --dir other 2>said
	[[ $(<said) != *"also has"* ]]

	# On a kubeadm node, such a job needs no recipients, as before discovery.
	mkdir -p far /etc/kubernetes/manifests
	echo 'spec: {containers: [{command: [etcd,
	  "--listen-client-urls=http://127.0.0.1:2379"]}]}' |
		tr -d '\t' >/etc/kubernetes/manifests/etcd.yaml
	lifeboat snapshot save --dir other --to "$PWD/far"
}

@test "the daemon keeps looking, and an etcd at the former default is still used" {
	in_namespaces former_default "$(etcd_versions | tail -n 1)"
	[[ $output == *"using the etcd at 127.0.0.1:2379"*"also has http://127.0.0.1:2479"* ]]
}

k0s() { # WORK BIN
	local i p=/var/lib/k0s/pki/etcd tls

	hosts_empty "$1" "$2"
	host_create_pki $p
	mkdir -p /var/lib/k0s/etcd/member
	for i in crt key; do
		cp $p/server.$i $p/peer.$i
		cp $p/server.$i $p/../apiserver-etcd-client.$i
	done
	tls=(--cacert "$p/ca.crt" --cert "$p/server.crt" --key "$p/server.key")
	for i in 1 2 3; do
		etcd --name m$i --unsafe-no-fsync \
			--listen-client-urls https://127.0.0.1:$((2378 + i)) \
			--advertise-client-urls https://127.0.0.1:2379 \
			--{listen,initial-advertise}-peer-urls=https://10.0.0.1$i:2380 \
			--initial-cluster "$(host_initial_cluster)" \
			--{,peer-}cert-file=$p/server.crt --{,peer-}key-file=$p/server.key \
			--{,peer-}trusted-ca-file=$p/ca.crt --{,peer-}client-cert-auth \
			2>/dev/null &
	done
	ctl() { etcdctl --endpoints https://127.0.0.1:2379 "${tls[@]}" "$@"; }
	started() { [ "$(ctl member list | grep -c ', started')" -eq 3 ]; }
	hosts_retry started
	ctl put a b
	lifeboat snapshot save --dir . --json | jq -c '.verdict, .checks[], .members[]'
	lifeboat snapshot save --dir . "${tls[@]}" --json | jq -e '.verdict == "unproven"'
	[ -n "${LIFEBOAT_LONG-}" ] || return 0

	# A large database is compared through the hashes of compactions.
	for i in {1..60}; do head -c 1300000 /dev/zero | tr '\0' x | ctl put "k$i"; done
	compact() { ctl compact "$(ctl put more x -w json | jq .header.revision)"; }
	i=$(ctl put more x -w json | jq .header.revision)
	lifeboat snapshot save --dir . --json | jq -e '.verdict == "unproven"'
	ctl compact "$i" --physical
	ctl put compact_rev_key "$i"
	while sleep 2; do compact; done >/dev/null &
	lifeboat snapshot compare --dir . --wait-compare 2m |
		grep 'verified: equal on all members'
}

@test "k0s: members that advertise only loopback are compared at their peer URLs" {
	in_namespaces k0s "$(etcd_installed | tail -n 1)"
	[[ $output == *"found etcd at https://127.0.0.1:2379 (k0s, "*'"verified"'* ]]
	[[ $output == *"compared at their peer URLs"* ]]
	[[ $output == *'"endpoint":"https://10.0.0.13:2380"'* ]]
	[[ $output == *"set 'peer_cert' and 'peer_key' to compare it at"* ]]
}
