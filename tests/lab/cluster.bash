# shellcheck shell=bash
# A cluster on the lab's hosts; sourced by tests.

lab=$BATS_TEST_DIRNAME/lab
root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)

# shellcheck source=tests/lab/recipe.sh
. "$BATS_TEST_DIRNAME/recipe.sh"

long() { [ -n "${LIFEBOAT_LONG-}" ] || skip "$1 for --long"; }

provision() { "$lab" run "$root/build/lifeboat-provision" "$@"; }
restore() { "$lab" run "$root/build/lifeboat-restore" "$@"; }

# The state has the administrator's certificate; kubectl wants a file.
# Kubernetes passes on that etcd had no leader, or no answer: ask again then.
# Only the last answer counts: one that failed may have told a part.
kubectl() {
	local answer code said tries=15
	said=$(mktemp)
	while :; do
		code=0
		answer=$("$lab" run kubectl \
			--kubeconfig kube_config_cluster.yml "$@" 2>"$said") ||
			code=$?
		if [ $code -eq 0 ] || ((tries-- == 0)) ||
			! grep -qE 'etcdserver: |rpc error: ' "$said"; then break; fi
		sleep 1
	done
	cat "$said" >&2
	rm "$said"
	[ -z "$answer" ] || printf '%s\n' "$answer"
	return $code
}

# Write what the administrator's kubeconfig has to files named like its keys.
admin_files() {
	local what
	for what in certificate-authority client-certificate client-key; do
		sed -n "s/.*$what-data: //p" kube_config_cluster.yml |
			base64 -d >"$what"
	done
}

# Wait until a new cluster has the account without which no pod is made.
takes_pods() {
	for _ in {1..120}; do
		! kubectl get serviceaccount default &>/dev/null || return 0
		sleep 1
	done
	return 1
}

# Have the cluster.yml name an object store on the host that the cluster is made
# from, with TLS as RKE wants it.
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
