#!/usr/bin/env bats
# `undelete --apply` uses a kubeconfig as kubectl does.  The tests share one API
# server.  Refusals that need none are in tests/scripts/kubeconfig_in.bats.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2016

setup_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	kube_setup
	export etcd_dir
	kube_start a "$(kube_versions | tail -n 1)" -- \
		--client-ca-file="$etcd_dir/a/pki/ca.crt" \
		--tls-sni-cert-key="$etcd_dir/a/pki/elsewhere.crt,$etcd_dir/a/pki/elsewhere.key"
	k create clusterrolebinding client --clusterrole=cluster-admin --user=client
	k create configmap one
	k create configmap two
	kube_save a "$etcd_dir/a.db"
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_teardown
}

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	long "tests/scripts/kubeconfig_in.bats runs plugins too"
	cd "$BATS_TEST_TMPDIR" || return 1
	pki=$etcd_dir/a/pki server=$(etcd_url a-api)
	apply=("$kube_root/${BUILD:-build}/lifeboat" undelete "$etcd_dir/a.db" configmaps
		-n default --apply --yes)
	export HOME=$PWD KUBECONFIG=$PWD/kube/config
	mkdir -p kube/bin
	cp "$pki/ca.crt" kube
	# The Nth run prints the Nth line of "replies", or else the last one.
	cat >kube/bin/login <<-'END'
	#!/bin/sh
	echo >>runs
	printf '%s\n' "$KUBERNETES_EXEC_INFO" >info
	{ printf '<%s>' "$@" "${A-}" "${B-}"; [ -t 0 ] && echo terminal || cat; } >seen
	reply=$(head -n "$(wc -l <runs)" replies | tail -n 1)
	[ "$reply" != fail ] || { echo 'the session has expired' >&2; exit 7; }
	printf '%s' "$KUBERNETES_EXEC_INFO" | jq --argjson s "$reply" '{apiVersion, kind, status: $s}'
	END
	chmod +x kube/bin/login
}

config() { # USER [CLUSTER]
	cat >kube/config <<-END
	current-context: c
	contexts: [{name: c, context: {cluster: c, user: u}}]
	clusters: [{name: c, cluster: {server: "$server", certificate-authority: ca.crt, ${2-}}}]
	users: [{name: u, user: {$1}}]
	END
}

plugin() { # VERSION [SETTINGS [CLUSTER]]
	config "exec: {apiVersion: client.authentication.k8s.io/$1, command: bin/login, ${2-}}" "${3-}"
}

replies() { printf '%s\n' "$@" >replies; : >runs; }

certificate() { # NAME
	jq -cn --rawfile c "$pki/$1.crt" --rawfile k "$pki/$1.key" \
		'{clientCertificateData: $c, clientKeyData: $k}'
}

api() { # METHOD PATH
	curl -fsS --noproxy '*' --cacert "$pki/ca.crt" -H 'Authorization: Bearer test-token' \
		-X "$1" "$(etcd_url a-api)/api/v1/namespaces/default/$2" >/dev/null
}

kubectl_works() { "$etcd_dir/a/kubectl" get --raw /api/v1/namespaces/default 3>&-; }

undelete() { # EXIT_CODE
	api DELETE configmaps
	run "${apply[@]}"
	echo "$output"
	[[ $status == "$1" && $output != *test-token* && $output != *treasure* &&
		$output != *PRIVATE* ]]
}

restores() { undelete 0 && api GET configmaps/one && api GET configmaps/two; }

fails() { undelete "$1" && [[ $output == *"$2"* ]]; }

start_proxy() { # NAME SCHEME [CERTIFICATE]
	local port

	port=$(etcd_ports 1)
	mkdir "$etcd_dir/$1"
	etcd_run "$1" - "$etcd_dir/$1" - python3 "$BATS_TEST_DIRNAME/proxy.py" "$2" "$port" \
		"${server##*:}" "$pki/${3-server}"
	until grep -qs listening "$etcd_dir/$1/log"; do
		etcd_alive "$1" || return 1
		sleep 0.1
	done
	proxy=$2://me:treasure%2F1@127.0.0.1:$port
}

@test "a plugin gets the same arguments, environment and input as from kubectl" {
	local extension='extensions: [{name: other, extension: {}},
		{name: client.authentication.k8s.io/exec, extension: {audience: a, ids: [1, "2"]}}]'

	same_as_kubectl() {
		replies '{"token": "test-token"}'
		kubectl_works <<<input
		jq -S . info | cat - seen >want
		: >runs
		restores <<<input
		jq -S . info | cat - seen | diff want -
		[ "$(wc -l <runs)" = 1 ]
	}
	export A=inherited B=inherited
	plugin v1beta1 'args: [a, "b c", "", $A], env: [{name: B, value: x}, {name: B, value: "y z"}]'
	same_as_kubectl
	[ "$(cat seen)" = '<a><b c><><$A><inherited><y z>' ]
	plugin v1 'interactiveMode: Never, provideClusterInfo: true' \
		"tls-server-name: localhost, disable-compression: true, $extension"
	same_as_kubectl
	jq -e '.spec.cluster.config.audience == "a"' info
	plugin v1 'interactiveMode: IfAvailable, provideClusterInfo: true, args: null, env: null'
	sed -i "s|bin/login|login|; s|authority: ca.crt|authority-data: $(base64 -w 0 kube/ca.crt)|" \
		kube/config
	PATH=$PWD/kube/bin:$PATH same_as_kubectl
}

@test "a plugin gets the terminal unless its interactiveMode is Never" {
	local mode

	replies '{"token": "test-token"}'
	for mode in Always:true IfAvailable:true Never:false; do
		plugin v1 "interactiveMode: ${mode%:*}"
		python3 -c 'import pty, sys; sys.exit(pty.spawn(sys.argv[1:]) != 0)' \
			"${apply[@]}" </dev/null
		[ "$(jq .spec.interactive info)" = "${mode#*:}" ]
		[ "$(grep -q terminal seen && echo true || echo false)" = "${mode#*:}" ]
	done
}

@test "a plugin runs again when its credentials expire or are rejected" {
	local expired='{"token": "test-token", "expirationTimestamp": "2020-01-01T00:00:00Z"}'

	plugin v1beta1
	replies "$expired" "$expired" "${expired/2020/2200}"
	restores
	[ "$(wc -l <runs)" = 3 ]
	replies "${expired/2020/9999}"
	restores
	[ "$(wc -l <runs)" = 1 ]
	replies '{"token": "treasure"}' '{"token": "test-token"}'
	restores
	[ "$(wc -l <runs)" = 2 ]
	replies '{"token": "treasure"}'
	fails 4 'rejected the credentials'
	[ "$(wc -l <runs)" = 2 ]

	replies "$(certificate client)"
	kubectl_works
	replies "$(certificate expired)" "$(certificate client)"
	restores
	[ "$(wc -l <runs)" = 2 ]
	# The certificate of an earlier reply is no longer sent.
	replies "$(certificate client | jq -c ". + ($expired | del(.token))")" '{"token": "treasure"}'
	fails 4 'rejected the credentials'
}

@test "after a plugin fails between two writes, a second run finishes" {
	plugin v1beta1
	replies '{"token": "test-token", "expirationTimestamp": "2020-01-01T00:00:00Z"}'
	sed -i "2i curl -fs -o /dev/null --noproxy '*' --cacert kube/ca.crt -H \
		'Authorization: Bearer test-token' $server/api/v1/namespaces/default/configmaps/one \
		&& echo fail >replies" kube/bin/login
	fails 4 "login' exited with code 7"
	[ "$(grep -c 'the session has expired' <<<"$output")" = 1 ]
	run ! api GET configmaps/two
	sed -i 2d kube/bin/login
	replies '{"token": "test-token"}'
	"${apply[@]}"
	api GET configmaps/two
}

@test "a token in the kubeconfig takes precedence over a plugin" {
	plugin v1beta1
	sed -i 's/exec:/token: test-token, &/' kube/config
	kubectl_works
	restores
	[ ! -e runs ]
}

@test "tls-server-name selects and verifies the server's certificate" {
	# Only the certificate for this name lacks the address 127.0.0.1.
	config 'token: test-token' 'tls-server-name: elsewhere.example'
	kubectl_works
	restores
	[[ $output == *"plan for $server "* ]]
	config 'token: test-token' 'tls-server-name: wrong.example'
	run ! kubectl_works
	fails 1 "$server: TLS: the server's certificate is for a different host name"
}

@test "proxy-url works with http, https and socks5, and its password is not shown" {
	local scheme real=$server

	export no_proxy='*' NO_PROXY='*'
	for scheme in http https socks5; do
		server=$real
		start_proxy "$scheme" "$scheme"
		# Only the proxy leads to the API server.
		server=https://localhost:1
		config 'token: test-token' "proxy-url: '$proxy'"
		kubectl_works
		restores
		config 'token: test-token' "proxy-url: '$proxy', tls-server-name: elsewhere.example"
		restores
		[ "$(grep -E '^[a-z0-9.]+:[0-9]+$' "$etcd_dir/$scheme/log" | sort -u)" = localhost:1 ]
		config 'token: test-token' "proxy-url: '${proxy/\%2F1/2}'"
		fails 1 "through proxy $scheme://127.0.0.1:${proxy##*:}: the proxy"
	done
	replies '{"token": "test-token"}'
	plugin v1beta1 'provideClusterInfo: true' "proxy-url: '$proxy'"
	restores
	[ "$(jq -r '.spec.cluster["proxy-url"]' info)" = "socks5://127.0.0.1:${proxy##*:}" ]

	server=$real
	start_proxy untrusted https other-server
	config 'token: test-token' "proxy-url: '$proxy'"
	run ! kubectl_works
	fails 1 "the proxy's certificate"
}

@test "root uses the node's admin.conf if there is no other kubeconfig" {
	[ "$(id -u)" = 0 ] || skip "needs root"
	export LIFEBOAT_HOST_ROOT=$PWD/host
	mkdir -p host/etc/kubernetes host/pki .kube
	cp kube/ca.crt host/etc/kubernetes
	cp "$pki"/client.{crt,key} host/pki
	config 'client-certificate: /pki/client.crt, client-key: ../../pki/client.key'
	mv kube/config host/etc/kubernetes/admin.conf
	fails 2 "kube/config' does not exist"
	unset KUBECONFIG
	restores
	[[ $output == *"using the kubeconfig $PWD/host/etc/kubernetes/admin.conf"* ]]
	LIFEBOAT_HOST_ROOT=off fails 2 ".kube/config' does not exist"
	config 'token: treasure'
	mv kube/{config,ca.crt} .kube
	fails 4 'rejected the credentials'
	[[ $output != *admin.conf* ]]
}
