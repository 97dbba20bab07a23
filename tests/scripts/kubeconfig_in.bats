#!/usr/bin/env bats
# `undelete --apply` refuses a kubeconfig that it cannot honour, before it reads
# a snapshot or sends a request.
# shellcheck disable=SC2154  # set by run

setup() {
	bats_require_minimum_version 1.5.0
	restore=$BATS_TEST_DIRNAME/../../${BUILD:-build}/lifeboat-restore
	cd "$BATS_TEST_TMPDIR" || return 1
	export HOME=$PWD KUBECONFIG=$PWD/config LIFEBOAT_HOST_ROOT=off
}

refused() { # TEXT [OPTION...]
	run "-${code-2}" "$restore" undelete ./absent.db --apply "${@:2}" </dev/null
	echo "$output"
	[[ $output == *"$1"* && $output != *treasure* ]]
}

config() { # USER [SERVER]
	cat >config <<-END
	current-context: c
	contexts: [{name: c, context: {cluster: c, user: u}}]
	clusters: [{name: c, cluster: {server: "${2-https://127.0.0.1:1}"}}]
	users: [{name: u, user: {$1}}]
	END
}

@test "unsupported and invalid kubeconfigs are named, and tokens are not shown" {
	refused "config' does not exist"
	KUBECONFIG='' refused "$PWD/.kube/config' does not exist"
	config 'username: me, password: treasure'
	refused 'basic authentication'
	[[ $output == *admin.conf*"'kubectl create -f'"* ]]
	refused "has no context 'other'" --context other
	sed -i 's/server:/insecure-skip-tls-verify: true, certificate-authority: ca, &/' config
	refused 'both a CA and insecure-skip-tls-verify'
	config 'token: treasure, as: someone'
	refused impersonation
	config 'token: "treasure\r\nmore"'
	refused 'invalid token'
	config 'token: treasure' http://127.0.0.1:1
	refused 'no valid https server'
	echo 'nodes: []' >cluster.yml
	refused 'is not a kubeconfig' --kubeconfig cluster.yml
	# Files are merged, and the first definition of a name wins.
	config 'token: treasure'
	echo 'users: [{name: u, user: {auth-provider: {name: oidc}}}]' >first
	KUBECONFIG=absent:first:config refused "'first' uses an auth provider"
	run -2 "$restore" undelete ./absent.db --yes
	[[ $output == *"require --apply"* ]]
}

@test "an invalid proxy-url or tls-server-name is named, without the password" {
	local url

	for url in ftp://me:treasure@127.0.0.1:1 127.0.0.1:1 http:// \
		http://me:treasure/1@127.0.0.1:1 'http://me:treasure 1@127.0.0.1:1'; do
		config 'token: treasure'
		sed -i "s|server:|proxy-url: '$url', &|" config
		refused 'invalid proxy-url'
	done
	config 'token: treasure'
	sed -i "s|server:|proxy-url: 'http://me:treasure@127.0.0.1:port', &|" config
	code=1 refused 'the address of the proxy is invalid'
	sed -i 's/:port/:2/' config
	code=1 refused 'through proxy http://127.0.0.1:2: cannot connect'
	config 'token: treasure'
	sed -i 's|server:|tls-server-name: a/b, &|' config
	refused 'invalid tls-server-name'
}

group=client.authentication.k8s.io

plugin() { config "exec: {apiVersion: $group/v1beta1, command: ./login, $1}"; }

@test "invalid settings of an exec credential plugin are named" {
	config "exec: {apiVersion: $group/v1beta1}"
	refused "'command' is required"
	config "exec: {apiVersion: $group/v1alpha1, command: ./login}"
	refused "'apiVersion' must be"
	config "exec: {apiVersion: $group/v1, command: ./login}"
	refused "'interactiveMode' must be"
	plugin 'interactiveMode: Always'
	refused 'standard input is not a terminal'
	plugin 'args: treasure'
	refused "'args' must be a list"
	plugin 'env: {A: treasure}'
	refused "'env' must be a list"
	plugin 'env: [{value: treasure}]'
	refused "needs a 'name'"
	plugin 'installHint: "run\n  apt install login"'
	refused "login' was not found"
	[[ $output == *$'run\n'*'apt install login'* ]]
	touch login
	code=1 refused "login' cannot be started: Permission denied"
}

@test "a failing exec credential plugin is explained, without its output" {
	local code=4

	runs() { printf '#!/bin/sh\n%s\n' "$1" >login && chmod +x login; }
	returns() { runs "printf %s '{\"apiVersion\": \"$group/${2-v1beta1}\", \"status\": {$1}}'"; }

	plugin 'args: [treasure], env: [{name: A, value: treasure}]'
	runs 'echo treasure; echo please log in >&2; exit 3'
	refused "login' exited with code 3"
	[[ $output == 'please log in'* ]]
	runs 'kill -KILL $$'
	refused 'was killed by signal 9'
	runs 'exec yes treasure 2>&-'
	refused 'printed more than 1.0 MiB'
	runs true
	refused 'printed no credentials'
	runs 'echo treasure'
	refused 'did not print valid JSON'
	returns '"token": "treasure"' v1
	refused "did not return an ExecCredential of $group/v1beta1"
	returns ''
	refused 'neither a token nor a client certificate'
	returns '"token": "treasure\r\nmore"'
	refused 'invalid token'
	returns '"token": "treasure", "expirationTimestamp": "treasure"'
	refused 'invalid expirationTimestamp'
	returns '"clientKeyData": "treasure"'
	refused 'only one of'
	returns '"clientKeyData": "treasure", "clientCertificateData": "treasure"'
	code=2 refused 'cannot use the client certificate from the exec credential plugin'
}
