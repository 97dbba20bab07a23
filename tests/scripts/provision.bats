#!/usr/bin/env bats
# How lifeboat-provision handles a cluster.yml, without hosts. `run` sets
# $stderr.
# shellcheck disable=SC2154

setup_file() { bats_require_minimum_version 1.5.0; }

setup() {
	load ../common
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	provision=${PROVISION:-$root/build/lifeboat-provision}
	cd "$BATS_TEST_TMPDIR" || return 1
	cat >cluster.yml <<-'END'
	nodes:
	- {address: 10.0.0.11, user: u, role: [controlplane, etcd]}
	- {address: 10.0.0.12, user: u, role: [controlplane, etcd]}
	- {address: 10.0.0.13, user: u, role: [etcd], internal_address: 10.1.0.13}
	- {address: 10.0.0.14, user: u, role: [worker]}
	services:
	  etcd: {uid: 2417, gid: 2417, extra_env: [A=b]}
	  kubelet: {extra_args: {max-pods: 250, event-qps: 5}}
	  kube-api: {extra_args_array: {audit-log-path: [a, b]}}
	END
}

# Run without a network, so that no host is contacted even if a check is
# missing.
offline() {
	local user=()

	[ "$(id -u)" -eq 0 ] || user=(--map-root-user)
	unshare "${user[@]}" --net "$@"
}

# Print the containers of the first and last node, one argument per line.
containers() { # VERSION
	echo "kubernetes_version: $1" >>cluster.yml
	"$provision" plan --json | jq -r '.nodes[0, -1] | .address as $a |
		.containers[] | "\($a) \(.name) \(.image)", ((.entrypoint + .args,
		.env, .binds)[] | "  " + .)'
}

last_version() { # PATTERN that its row in images.tsv matches
	grep "$1" "$root/share/kubernetes/images.tsv" | tail -n 1 | cut -f 1
}

# PLAN_WRITE=1 regenerates the expected files; review the diff before
# committing.
@test "each version of Kubernetes has its images and flags" {
	mapfile -t minors < <(sed -n 's/^v1\.\([0-9]*\).*/\1/p' \
		"$root/share/kubernetes/images.tsv" | sort -nu)
	[ "${#minors[@]}" -gt 0 ]
	for minor in "${minors[@]}"; do
		version=$(cut -f 1 "$root/share/kubernetes/images.tsv" |
			grep "^v1\.$minor\." | tail -n 1)
		want=$root/tests/data/plan/v1.$minor
		cp cluster.yml sample
		containers "$version" >got
		mv sample cluster.yml
		[ -z "${PLAN_WRITE-}" ] || cp got "$want"
		diff -u "$want" got
	done
}

@test "an unknown version is planned like the newest, with a warning" {
	echo "kubernetes_version: v1.99.0" >>cluster.yml
	warning="Kubernetes v1.99.0 is not a known version: using the flags of $(last_version .)"
	run "$provision" check
	[ "$status" -eq 0 ]
	[ "${lines[0]}" = "cluster.yml:10:21: warning: kubernetes_version: $warning" ]
	run --separate-stderr "$provision" plan --json
	[ "$status" -eq 0 ]
	[[ $stderr == *"$warning" ]]
	jq -e '.nodes[0].containers[] | select(.name == "kube-apiserver") |
		.entrypoint | contains(["--anonymous-auth=false"])' <<<"$output"
	run -2 offline "$provision" up
	[[ $output == "lifeboat-provision: Kubernetes v1.99.0 is not a known version"* ]]
}

@test "the default version is the newest one with public images" {
	newest=$(last_version rancher/hyperkube:)
	run --separate-stderr "$provision" plan
	[ "$status" -eq 0 ]
	[[ $stderr == *"no Kubernetes version is set or known to be running: assuming $newest" ]]
	run "$provision" init new.yml </dev/null
	grep -x "kubernetes_version: $newest" new.yml
}

@test "a node's own address and user are used for its etcd" {
	echo "kubernetes_version: v1.20.15" >>cluster.yml
	run --separate-stderr "$provision" plan --json
	[ "$status" -eq 0 ]
	etcd=$(jq -c '.nodes[2].containers[] | select(.name == "etcd")' \
		<<<"$output")
	[ "$(jq -r .user <<<"$etcd")" = 2417:2417 ]
	jq -e '.args | contains(["--listen-client-urls=https://10.1.0.13:2379",
		"--cert-file=/etc/kubernetes/ssl/kube-etcd-10-1-0-13.pem"])' \
		<<<"$etcd"
	jq -e '.env | contains(["A=b",
		"ETCDCTL_ENDPOINTS=https://10.1.0.13:2379"])' <<<"$etcd"
}

@test "check reports errors, and other commands refuse the file" {
	run "$provision" check
	[ "$status" -eq 0 ]
	[ "${lines[0]}" = "cluster.yml: 0 errors, 0 warnings" ]
	echo "ssh_agent_auth: 'true'" >>cluster.yml
	run "$provision" check
	[ "$status" -eq 2 ]
	[ "${lines[0]}" = "cluster.yml:10:17: error: ssh_agent_auth: expected true or false, not a quoted string: write true" ]
	run --separate-stderr "$provision" check --json cluster.yml
	[ "$status" -eq 2 ]
	[ "$(jq -c '[.ok, .errors, .notes[0].line]' <<<"$output")" = \
	  '[false,1,10]' ]
	for command in plan lb; do
		run --separate-stderr "$provision" $command
		[ "$status" -eq 2 ]
		[ -z "$output" ]
		[ "$stderr" = "lifeboat-provision: 'cluster.yml' has 1 error
hint: run 'lifeboat cluster check --cluster cluster.yml' for details" ]
	done
	run "$provision" check none.yml
	[ "$status" -eq 6 ]
}

@test "check warns about keys that other users can read" {
	chmod 644 cluster.yml
	"$provision" check | grep ' 0 warnings'
	echo 'private_registries: [{url: r, user: u, password: p}]' >>cluster.yml
	echo "kubernetes_version: v1.20.15-rancher2-1" >>cluster.yml
	"$provision" cert create --key-type ecdsa-p256 >/dev/null
	chmod 640 cluster.lifeboat
	run -0 "$provision" check
	[[ $output == *"others can read the keys in 'cluster.yml': run 'chmod 600 cluster.yml'"* ]]
	[[ $output == *"others can read the keys in 'cluster.lifeboat'"* ]]
	chmod 600 cluster.yml cluster.lifeboat
	"$provision" check | grep ' 0 warnings'
	"$provision" init new.yml </dev/null
	[ "$(stat -c %a new.yml)" = 600 ]
}

@test "a Rancher export is detected, and the hint converts it to a cluster.yml" {
	{
		echo 'name: prod'
		echo 'rancher_kubernetes_engine_config:'
		sed 's/^/  /' cluster.yml
		echo 'windows_prefered_cluster: false'
	} >exported.yml
	run -2 --separate-stderr "$provision" check exported.yml
	[[ $stderr == *"'exported.yml' is a Rancher export"*"hint: sed "* ]]
	mv cluster.yml before.yml
	bash -euc "${stderr#*hint: }"
	diff before.yml cluster.yml
}

@test "up creates no lock file for a cluster.yml that it refuses" {
	mkdir empty
	cd empty
	run -6 offline "$provision" up
	[[ $output == *"cluster.yml not found in the current directory"* ]]
	[ -z "$(ls -A)" ]
	echo 'nodes: 3' >cluster.yml
	run -2 offline "$provision" up
	[ "$(ls -A)" = cluster.yml ]
}

@test "nginx accepts the load balancer configuration" {
	nginx=$("$root/scripts/unpacked" nginx libnginx-mod-stream)
	"$provision" lb --listen 16443 >nginx.conf
	[ "$(grep -c 'server 10.0.0.1[12]:6443 weight=5' nginx.conf)" -eq 2 ]
	module=$nginx/usr/lib/nginx/modules/ngx_stream_module.so
	run "$nginx/usr/sbin/nginx" -e stderr -t -c "$PWD/nginx.conf" \
		-g "load_module $module; pid $PWD/pid;"
	[ "$status" -eq 0 ]
	[[ $output == *"test is successful"* ]]
}

@test "the daemon accepts the generated configuration" {
	echo "kubernetes_version: v1.20.15-rancher2-2" >>cluster.yml
	openssl req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=x \
		-keyout key.pem -out cert.pem 2>/dev/null
	touch state
	sed -i 's/^  etcd: {/&backup_config: {retention: 9}, /' cluster.yml
	"$provision" plan --json | jq -r '.nodes[0].files[] |
		select(.path | endswith("snapshotd.yml")) | .text' >made.yml
	sed -e "s|/etc/kubernetes/ssl/.*-key.pem|$PWD/key.pem|" \
		-e "s|/etc/kubernetes/ssl/.*.pem|$PWD/cert.pem|" \
		-e "s|/etc/kubernetes/lifeboat/cluster.yml|$PWD/cluster.yml|" \
		-e "s|/etc/kubernetes/lifeboat/.*boat|$PWD/state|" made.yml \
		>snapshotd.yml
	# Nothing listens on this port.
	run "$root/build/lifeboat-snapshotd" run --check --dir . \
		--config snapshotd.yml --endpoints https://127.0.0.1:1
	[ "$status" -eq 0 ]
	[[ $output == "the configuration is valid; snapshots run every 12h"* ]]
}

@test "init writes a file that check accepts, and never replaces one" {
	run "$provision" init new.yml </dev/null
	[ "$status" -eq 0 ]
	[ "$output" = new.yml ]
	run "$provision" check new.yml
	[ "${lines[0]}" = "new.yml: 0 errors, 0 warnings" ]
	before=$(cat new.yml)
	run "$provision" init new.yml </dev/null
	[ "$status" -eq 4 ]
	[ "$(cat new.yml)" = "$before" ]
}
