# shellcheck shell=bash
# Helpers for tests that run a cluster on the lab's hosts.

lab=$BATS_TEST_DIRNAME/lab
root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
export LIFEBOAT_PROFILE=off     # a test of profiles unsets this

# shellcheck source=tests/lab/recipe.sh
. "$BATS_TEST_DIRNAME/recipe.sh"

long() { [ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long: $1"; }

# Retry a command once a second, and print only the last attempt.
eventually() { # COMMAND...
	local tries=${eventually_tries:-120} answer

	while ((tries-- > 0)); do
		if answer=$("$@" 2>&1); then
			echo "$answer"
			return 0
		fi
		sleep 1
	done
	"$@"
}

provision() { "$lab" run "$root/build/lifeboat-provision" "$@"; }
restore() { "$lab" run "$root/build/lifeboat-restore" "$@"; }

# Require a status command to succeed after `up` has restarted the kubelets.
# Before 1.35, they report each pod with a readiness probe as not ready until its
# first probe, which can be after `up` has ended.  Other problems fail at once.
# shellcheck disable=SC2154  # set by run
healthy_after_restart() { # COMMAND...
	for _ in {1..30}; do
		run "$@"
		[[ $output == *"Deployment coredns in kube-system: "* ]] || break
		sleep 1
	done
	echo "$output" >&2
	[ "$status" -eq 0 ]
}

# Run kubectl as the administrator. Retry when the API server passes on an etcd
# error, such as a missing leader. Only the last attempt is printed, because a
# failed one may have produced partial output.
kubectl() {
	local answer code errors tries=15
	errors=$(mktemp)
	while :; do
		code=0
		answer=$("$lab" run kubectl \
			--kubeconfig kube_config_cluster.yml "$@" 2>"$errors") ||
			code=$?
		if [ $code -eq 0 ] || ((tries-- == 0)) ||
			! grep -qE 'etcdserver: |rpc error: ' "$errors"; then break; fi
		sleep 1
	done
	cat "$errors" >&2
	rm "$errors"
	[ -z "$answer" ] || printf '%s\n' "$answer"
	return $code
}

# Write the credentials in the administrator's kubeconfig to files that are
# named after its keys.
admin_files() {
	local what
	for what in certificate-authority client-certificate client-key; do
		sed -n "s/.*$what-data: //p" kube_config_cluster.yml |
			base64 -d >"$what"
	done
}

# Wait for the default service account, without which no pod can be created.
await_service_account() {
	for _ in {1..120}; do
		! kubectl get serviceaccount default &>/dev/null || return 0
		sleep 1
	done
	return 1
}

# Start an S3 server on the deployment host and add it to cluster.yml. It uses
# TLS, which RKE requires.
add_bucket() {
	local bin ca text

	bin=$("$root/scripts/object-store" --list) || return 0
	cp "$bin/rclone" .
	mkdir -p store/backups
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-keyout store.key -out store.pem -days 2 -subj /CN=store \
		-addext subjectAltName=IP:192.168.0.10 2>/dev/null
	"$lab" run env RCLONE_CONFIG=none ./rclone serve s3 store \
		--addr 192.168.0.10:9000 --auth-key known,secret \
		--cert store.pem --key store.key >store.log 2>&1 3>&- &
	ca=$(sed ':a; N; $!ba; s/\n/\\n/g' store.pem)
	text=$(<cluster.yml)
	cat >cluster.yml <<<"${text/retention: 24h/"backup_config: {s3backupconfig:
		{endpoint: '192.168.0.10:9000', bucket_name: backups, folder: prod,
		access_key: known, secret_key: secret, custom_ca: \"$ca\"}}"}"
}

# Copy the executable to /root, and the libraries that the host lacks.
download() { # HOST
	"$lab" ssh "root@$1" 'cat >lifeboat; chmod +x lifeboat' <"$root/build/lifeboat"
	ldd "$root/build/lifeboat" | awk '$3 ~ /^\// { print substr($3, 2) }' |
		tar -ch -C / --transform 's|.*/||' -T - |
		"$lab" ssh "root@$1" tar -x -C "/usr/lib/$(uname -m)-linux-gnu" --skip-old-files
}
