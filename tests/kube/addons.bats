#!/usr/bin/env bats
# Steps of `up` that need only an API server: applying a pod network manifest
# from a local web server, and the migration checks.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run, in each test

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	mkdir served
	cp "$kube_root/tests/lab/canal.yml" served
}

teardown() { kube_teardown; }

# Forward a socket to the API server, as ssh does for `up`.
start_relay() { # SOCKET PORT
	cat >relay.py <<-'END'
	import socket, sys, threading

	def forward(a, b):
	    try:
	        while data := a.recv(65536):
	            b.sendall(data)
	        b.shutdown(socket.SHUT_WR)
	    except OSError:
	        pass

	listener = socket.socket(socket.AF_UNIX)
	listener.bind(sys.argv[1])
	listener.listen(64)
	while True:
	    here = listener.accept()[0]
	    there = socket.create_connection(("127.0.0.1", int(sys.argv[2])))
	    for pair in (here, there), (there, here):
	        threading.Thread(target=forward, args=pair, daemon=True).start()
	END
	etcd_run relay - "$PWD" - python3 relay.py "$1" "$2"
}

start_all() { # VERSION
	local dir=$etcd_dir/a end

	kube_start a "$1" -- --allow-privileged \
		--client-ca-file="$dir/pki/ca.crt"
	kube_ctl a create clusterrolebinding client --user=client \
		--clusterrole=cluster-admin
	start_relay "$dir/pki/3" "$(kube_ctl a config view \
		-o 'jsonpath={.clusters[0].cluster.server}' | sed 's/.*://')"
	# A port is not reserved until it is bound, so choose this one last.
	web_port=$(etcd_ports 1)
	etcd_run web - "$PWD" - python3 -m http.server "$web_port" \
		--bind 127.0.0.1 --directory served
	end=$((SECONDS + etcd_wait_s))
	until [ -S "$dir/pki/3" ] && curl -sf "127.0.0.1:$web_port" >web; do
		if ! etcd_alive web || ! etcd_alive relay || [ $SECONDS -ge $end ]; then
			cat log
			return 1
		fi
		sleep 0.1
	done
}

config() { # MTU [MORE]
	cat >cluster.yml <<-END
	nodes: [{address: 10.0.0.1, user: me, role: [etcd, controlplane, worker]}]
	kubernetes_version: v1.30.3
	dns: {provider: none}
	monitoring: {provider: none}
	system_images: {canal_node: "my/node:v1"}
	network:
	  plugin: canal
	  mtu: $1
	  manifest: {url: "http://127.0.0.1:$web_port/canal.yml"${2-}}
	END
}

addons() {
	run --separate-stderr "$kube_root/${BUILD:-build}/tests/kube/addons" \
		"$etcd_dir/a/pki" cluster.yml
	printf '%s\n' "$stderr" >&2
}

has_canal() {
	local sum

	config 1400
	addons
	[ "$status" -eq 0 ]
	[ "$output" = "4 changed" ]
	sum=$(sha256sum <served/canal.yml | cut -d' ' -f1)
	[[ $stderr == *"the canal manifest, SHA-256 $sum taking"* ]]
	run -0 kube_ctl a -n kube-system get configmap canal-config \
		-o 'jsonpath={.data.veth_mtu} {.data.net-conf\.json}'
	[[ $output == '1400 {"Network": "10.42.0.0/16", '* ]]
	run -0 kube_ctl a -n kube-system get daemonset canal \
		-o 'jsonpath={..image}'
	[[ $output == *my/node:v1* && $output == *docker.io/net/cni:v1* ]]
	kube_ctl a get pools.net.lab all
	addons
	[ "$output" = "0 changed" ]
}

keeps_digest() {
	echo '# changed' >>served/canal.yml
	config 1300
	addons
	[ "$status" -eq 4 ]
	[[ $stderr == *"has changed: its SHA-256 is "* ]]
	config 1300 ", sha256: $(sha256sum <served/canal.yml | cut -d' ' -f1)"
	addons
	[ "$output" = "4 changed" ]
	# A cluster keeps its existing pod network.
	sed -i 's/plugin: canal/plugin: calico/' cluster.yml
	addons
	[[ $stderr == *"the cluster already uses the pod network canal, which is not replaced"* ]]
	kube_ctl a -n kube-system get daemonset canal
}

apply_addons() { # OBJECT...
	printf -- '---\n%s\n' "$@" >own.yml
	addons
}

deletes_only_removed_objects() {
	local scaler='kind: HorizontalPodAutoscaler, metadata: {name: web}, spec:
  {maxReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}'
	local map='apiVersion: v1, kind: ConfigMap, metadata:' v2

	# Kubernetes before 1.23 has only beta versions of v2.
	v2=$(kube_ctl a api-versions | grep ^autoscaling/v2 | sed -n 1p)
	echo 'addons_include: [own.yml]' >>cluster.yml
	apply_addons "{apiVersion: autoscaling/v1, $scaler}" \
		'{apiVersion: v1, kind: Namespace, metadata: {name: shop}}' \
		"{$map {name: same}}" "{$map {name: moved}}"
	[ "$status" -eq 0 ]
	apply_addons "{apiVersion: autoscaling/v99, $scaler}"
	[ "$status" -ne 0 ]
	kube_ctl a get hpa/web configmap/{same,moved}
	apply_addons "{apiVersion: $v2, $scaler}" \
		"{$map {name: same, namespace: default}}" \
		"{$map {name: moved, namespace: shop}}"
	[[ $status -eq 0 && $stderr == *"shop is no longer an addon, but is kept"* ]]
	kube_ctl a get hpa/web configmap/same
	run ! kube_ctl a get configmap/moved
	kube_ctl a -n shop create configmap new
}

@test "canal's manifest is configured and pinned, and only removed addons are deleted" {
	long "another API server"
	for version in $(kube_newest); do
		cp "$kube_root/tests/lab/canal.yml" served
		start_all "$version"
		has_canal
		keeps_digest
		deletes_only_removed_objects
		etcd_kill web
		etcd_kill relay
		rm "$etcd_dir/a/pki/3"
		kube_stop a
		rm -r "$etcd_dir/a"
	done
}

migration_checks() { # ENGINE
	config 1400
	echo "engine: $1" >>cluster.yml
	run "$kube_root/${BUILD:-build}/tests/kube/migration_checks" \
		"$etcd_dir/a/pki" cluster.yml
	echo "$output"
}

@test "a migration does not start without the token for its checks" {
	start_all "$(kube_versions | tail -n 1)"
	# Without a controller manager the service account does not exist.
	migration_checks kubeadm
	[ "$status" -ne 0 ]
	[[ $output == *"cannot request a service account token"*"not found"* ]]
	migration_checks rke
	[ "$status" -eq 0 ]
	[[ $output == *"warning: skipping the service account token check"* ]]
	kube_ctl a -n kube-system create serviceaccount default
	migration_checks kubeadm
	[ "$status" -eq 0 ]
	[ -z "$output" ]
}
