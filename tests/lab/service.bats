#!/usr/bin/env bats
# `lifeboat daemon install` needs no options on a kubeadm node (m1) and on an RKE
# etcd node (w1), and the kubeadm node is rebuilt from its snapshot.
# shellcheck disable=SC2154,SC1091,SC2034

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --masters 1 --workers 1 >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load kubeadm
	load rke
	long "one more cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

# Copy the executable to /root, and the libraries that the host lacks.
download() { # HOST
	ldd "$root/build/lifeboat" | awk '$3 ~ /^\// { print "usr" $3 }' |
		sed 's|^usr/usr|usr|' | tar -ch -C / -T - |
		"$lab" ssh "root@$1" tar -x -C / --skip-old-files
	"$lab" ssh "root@$1" 'cat >lifeboat; chmod +x lifeboat' <"$root/build/lifeboat"
}

@test "an RKE node needs no options, and keeps RKE's snapshots" {
	rke_change='select(.name == "etcd") | .spec.Cmd |= map(
		if startswith("--initial-cluster=") then split(",")[0] |
		gsub("192.168.0.11"; "192.168.0.12") else . end)'
	unzip -p "$rke/snapshot-s2.zip" '*.rkestate' >cluster.rkestate
	# RKE's certificates are valid for the addresses of its own nodes.
	"$lab" ssh root@w1 ip address add 192.168.0.12/32 dev lo
	rke_host w1 192.168.0.12 cluster.rkestate master
	"$lab" ssh root@w1 'mkdir -p /opt/rke/etcd-snapshots
		cat >/opt/rke/etcd-snapshots/2020-01-01T00:00:00Z_etcd.zip
		timeout 60 sh -c "until docker exec etcd etcdctl endpoint health
			do sleep 1; done"' <"$rke/snapshot-s2.zip"
	download w1
	run -0 "$lab" ssh root@w1 ./lifeboat daemon install
	echo "$output" >&2
	[[ $output == *"found etcd (RKE)"*"RKE's own snapshots"*"health     ok"* ]]
	run -0 "$lab" ssh root@w1 lifeboat snapshot list
	[[ $output == *_etcd.zip* && $output == *" verified "* ]]
}

@test "a kubeadm node needs no options, and is rebuilt from its snapshot" {
	local steps

	admin_kubectl() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }
	"$lab" install 1.34.3 m1
	add_pod_network m1 0
	kubeadm_init '{}'
	download m1
	run -0 "$lab" ssh root@m1 ./lifeboat daemon install
	echo "$output" >&2
	[[ $output == *"found etcd (kubeadm)"*"health     ok"* && $output != *warning* ]]

	admin_kubectl create configmap after-the-snapshot
	"$lab" ssh root@m1 'timeout 60 sh -c "until lifeboat get latest \
		configmap/after-the-snapshot -n default; do sleep 1; done" >&2
		lifeboat daemon uninstall >&2; tar -c -C /opt/rke/etcd-snapshots .' >backup.tar
	"$lab" wipe m1
	"$lab" install 1.34.3 m1
	add_pod_network m1 0
	download m1
	"$lab" ssh root@m1 'mv lifeboat /usr/local/bin; mkdir backup; tar -x -C backup' \
		<backup.tar
	steps=$(source "$root/tests/etcd/pages.sh"
		page docs/rebuild-node.md 'Rebuild the node' | tr -d '\0')
	"$lab" ssh root@m1 sh -ex <<<"${steps/10.0.0.11/192.168.0.11}"
	for _ in {1..180}; do
		! admin_kubectl get configmap after-the-snapshot 2>/dev/null || break
		sleep 1
	done
	admin_kubectl get configmap after-the-snapshot
	admin_kubectl run new --image lifeboat-lab/pause:3.2 \
		--overrides '{"spec": {"nodeName": "m1"}}'
	admin_kubectl wait --for condition=Ready --timeout 180s pod/new
	"$lab" ssh root@m1 'kubeadm init phase kubelet-finalize all && lifeboat daemon install'
}
