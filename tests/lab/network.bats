#!/usr/bin/env bats
# A pod network installed from an upstream-style manifest on a local server.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	load cluster
	"$lab" up --for $$ --masters 1 --workers 1 >&2
	cd "$BATS_FILE_TMPDIR" || return 1
	mkdir served
	cp "$BATS_TEST_DIRNAME/canal.yml" served
	"$lab" run python3 -m http.server 8000 --bind 192.168.0.10 \
		--directory served >server.log 2>&1 3>&- &
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
}

config() { # additional keys of network.manifest
	recipe 1 1 | sed 's|.*services_sidecar:.*|&\
  canal_cni: lifeboat-lab/cni:v1.1.1\
  canal_node: lifeboat-lab/hyperkube:v1.20.3|' >cluster.yml
	echo "network: {plugin: canal, mtu: 1400, manifest: {url:" \
		"'http://192.168.0.10:8000/canal.yml'$1}}" >>cluster.yml
}

@test "a manifest with the wrong checksum is refused before any change" {
	config ", sha256: $(printf '%064d' 0)"
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 4 ]
	[[ $stderr == *"the canal manifest at 'http://192.168.0.10:8000/canal.yml' has changed: its SHA-256 is $(sha256sum <served/canal.yml | cut -d' ' -f1), expected 000"* ]]
	[ ! -e cluster.lifeboat ]
	[ -z "$("$lab" ssh root@m1 docker ps -aq)" ]
}

@test "canal is installed, and pods on two hosts reach each other" {
	config ''
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[ "$output" = "the cluster is up" ]
	[[ $stderr == *"the canal manifest, SHA-256 $(sha256sum <served/canal.yml | cut -d' ' -f1) taking"* ]]
	run -0 kubectl get nodes
	[[ $output != *NotReady* ]]
	kubectl apply -f "$BATS_TEST_DIRNAME/pods.yml"
	kubectl wait --for=condition=Ready --timeout=120s pod/on-w1 pod/on-m1
	address=$(kubectl get pod on-w1 -o 'jsonpath={.status.podIP}')
	[[ $address == 10.42.14.* ]]
	run -0 --separate-stderr kubectl exec on-m1 -- \
		wget -qO- "http://$address:8080"
	[ "$output" = hello ]
	run -0 --separate-stderr kubectl exec on-m1 -- \
		cat /sys/class/net/eth0/mtu
	[ "$output" = 1400 ]
}

@test "a URL's first checksum is pinned until cluster.yml sets another" {
	echo '# changed' >>served/canal.yml
	run --separate-stderr provision up
	[ "$output" = "the cluster is up to date; nothing was changed" ]
	sed -i 's/mtu: 1400/mtu: 1300/' cluster.yml
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 4 ]
	[[ $stderr == *"the canal manifest at "*" has changed"* ]]
	config ", sha256: $(sha256sum <served/canal.yml | cut -d' ' -f1)"
	run -0 provision up
	run -0 kubectl -n kube-system get daemonset canal
}
