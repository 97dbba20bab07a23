#!/usr/bin/env bats
# `lifeboat daemon install` needs no options on a kubeadm node (m1) and on an RKE
# etcd node (w1), and the kubeadm node is rebuilt from its snapshot. The manual's
# quick starts and its recovery from quorum loss are then followed on that node.
# shellcheck disable=SC2154,SC1091,SC2034,SC2016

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
	source "$root/tests/etcd/pages.sh"
	long "one more cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

admin_kubectl() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }

# Run the commands on standard input as root on m1, with access to the API.
on_node() {
	{ echo '{'; cat; echo '} </dev/null'; } |
		"$lab" ssh root@m1 KUBECONFIG=/etc/kubernetes/admin.conf bash -ex
}

await() { # KIND/NAME
	for _ in {1..180}; do
		! admin_kubectl get "$1" 2>/dev/null || return 0
		sleep 1
	done
	admin_kubectl get "$1"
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

	"$lab" install 1.34.3 m1
	add_pod_network m1 0
	kubeadm_init '{}'
	download m1
	run -0 "$lab" ssh root@m1 ./lifeboat daemon install
	echo "$output" >&2
	[[ $output == *"found etcd (kubeadm)"*"health     ok"* && $output != *warning* ]]
	run -0 "$lab" ssh root@m1 lifeboat member list
	[[ $output == *"(kubeadm, from "*m1*leader* ]]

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
	steps=$(page docs/rebuild.md 'Rebuild one node by hand' | tr -d '\0')
	"$lab" ssh root@m1 sh -ex <<<"${steps/10.0.0.11/192.168.0.11}"
	await configmap/after-the-snapshot
	await serviceaccount/default
	admin_kubectl run new --image lifeboat-lab/pause:3.2 \
		--overrides '{"spec": {"nodeName": "m1"}}'
	admin_kubectl wait --for condition=Ready --timeout 180s pod/new
	"$lab" ssh root@m1 'kubeadm init phase kubelet-finalize all && lifeboat daemon install'
}

@test "the quick start works with the Debian package" {
	make -C "$root" deb >&2
	"$lab" run sh -c 'cat "$(command -v kubectl)"' |
		"$lab" ssh root@m1 'cat >/usr/bin/kubectl; chmod +x /usr/bin/kubectl'
	# The host has the libraries, but its dpkg does not know them.
	"$lab" ssh root@m1 'cat >lifeboat.deb; lifeboat daemon uninstall
		rm /usr/local/bin/lifeboat*; dpkg -i --force-depends lifeboat.deb' \
		<"$(find "$root/build" -maxdepth 1 -name 'lifeboat_*.deb' | sort -V | tail -n 1)"
	for heading in '1. Check that etcd is found' '2. Start the daemon' \
		'3. Check the backup' '4. Recover a test namespace'; do
		page docs/quick-start.md "$heading" | tr -d '\0' | on_node
	done
	admin_kubectl -n lifeboat-test get configmap greeting
}

@test "the manual recovers from quorum loss without a cluster.yml" {
	local page=docs/restore-etcd.md

	# Adapt the steps as the page says: m1 is the only survivor, and its data
	# directory is a mount point.
	follow() { sed 's/10\.0\.0\.11/192.168.0.11/g; s/ 10\.0\.0\.12 10\.0\.0\.13//
		s/,\(m2=\|https:\)\S*//; s/scp \(.*\)root@$node:/cp \1/
		s|^mv \(/var/lib/etcd\) \(.*\)|mkdir \2; mv \1/member \2|' | on_node; }

	admin_kubectl create configmap last-write
	# A second voting member that never starts takes the quorum away.
	on_node <<-'END'
	P=/etc/kubernetes/pki/etcd
	kubectl -n kube-system exec etcd-m1 -- etcdctl --cacert $P/ca.crt \
		--cert $P/server.crt --key $P/server.key \
		member add m2 --peer-urls https://192.168.0.12:2380
	END
	run ! admin_kubectl --request-timeout 10s create configmap refused

	step 1 $page '1. Stop etcd and the API server' | follow
	on_node <<<'timeout 120 sh -c "while pgrep -x etcd || pgrep -x kube-apiserver
		do sleep 1; done"'
	{
		page $page "From a member's database"
		page $page '3. Create the data directories'
		page $page '4. Start etcd and the API server'
	} | tr -d '\0' | follow
	await configmap/last-write
	admin_kubectl create configmap accepted
	on_node <<<'lifeboat snapshot save --new-cluster'
	step 2 docs/runbook.md '1. Check the members' | follow
}
