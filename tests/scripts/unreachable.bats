#!/usr/bin/env bats
# What lifeboat-provision reports when no host can be queried.
# shellcheck disable=SC2154

setup() {
	bats_require_minimum_version 1.5.0
	provision=$BATS_TEST_DIRNAME/../../${BUILD:-build}/lifeboat-provision
	cd "$BATS_TEST_TMPDIR" || return 1
	# Nothing listens on this port.
	cat >cluster.yml <<-END
	nodes:
	- {address: 127.0.0.1, port: 1, user: rke, role: [etcd, controlplane, worker]}
	END
	"$provision" cert create --key-type ecdsa-p256 >/dev/null
}

@test "snapshots on hosts that cannot be queried are unknown, not absent" {
	command -v ssh >/dev/null || skip "ssh is not installed"
	run -1 "$provision" status
	[[ $output == *"snapshots are unknown: no etcd host could be queried"* ]]
	[[ $output != *"no verified snapshot"* && $output != *"no API server"* ]]
	run -1 --separate-stderr "$provision" status --json
	jq -e '.hostsWithUnknownSnapshots == 1 and .hosts[0].ready == null' \
		<<<"$output"
	run -1 --separate-stderr "$provision" snapshot list
	[ -z "$output" ]
	[[ $stderr == *"Connection refused"*"the snapshots on the hosts are unknown"* ]]
	run -1 "$provision" snapshot fetch latest
	[[ $output == *"Connection refused"* && $output != *"no verified snapshot"* ]]
	run -1 "$provision" snapshot save
	[[ $output == *"1 of 1 hosts took no snapshot" ]]
}

@test "node files are restored only with --ssh, and on reachable hosts" {
	command -v ssh >/dev/null || skip "ssh is not installed"
	run -2 "${provision%-*}" restore files
	run -2 "${provision%-*}" restore cluster before --with-files
	[[ $output == *"--with-files needs --ssh"* ]]
	run -1 "${provision%-*}" restore files --ssh 127.0.0.1:1
	[[ $output == *"Connection refused"* && $output != *--lost* ]]
}
