# shellcheck shell=bash
# Runs real Kubernetes servers on 127.0.0.1 for tests. Source it from bats.
#
#   setup()    { load lib.sh; kube_setup; }
#   teardown() { kube_teardown; }
#
#   kube_start a 1.34.3 --controllers    # start and wait until ready
#   kube_ctl a apply -f shop.yaml        # kubectl of that version
#   kube_save a "$etcd_dir/a.db"         # a snapshot of its etcd
#
# It builds on tests/etcd/lib.sh: all files are kept in $etcd_dir, and
# kube_teardown kills the servers even if a test failed. There are no nodes, so
# pods stay pending. Services get loopback addresses, so the API server can only
# connect to this machine.
kube_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
# shellcheck source=tests/etcd/lib.sh
source "$kube_root/tests/etcd/lib.sh"
kube_wait_s=120

# Skip the test if no Kubernetes version is installed.
kube_setup() {
	[ -n "$(kube_versions)" ] ||
		skip "no Kubernetes is installed: run scripts/kube-versions"
	etcd_setup
	# Fewer garbage collections save a quarter of the API server's start-up.
	export GOGC=400
	# shellcheck disable=SC2034  # for the tests
	restore=$kube_root/${BUILD:-build}/lifeboat-restore
}

kube_teardown() { etcd_teardown; }

# Print the versions to test, oldest first: those listed in $kube_only, all with
# LIFEBOAT_LONG, or else the oldest and the newest.
kube_versions() {
	local have

	mapfile -t have < <("$kube_root/scripts/kube-versions" --list |
		cut -d' ' -f1)
	if [ -n "${kube_only-}" ]; then
		tr ' ' '\n' <<<"$kube_only"
	elif [ -n "${LIFEBOAT_LONG-}" ] || [ ${#have[@]} -lt 2 ]; then
		[ ${#have[@]} -eq 0 ] || printf '%s\n' "${have[@]}"
	else
		printf '%s\n' "${have[0]}" "${have[-1]}"
	fi
}

# Like kube_versions, but print only the newest without LIFEBOAT_LONG.
kube_newest() {
	if [ -n "${LIFEBOAT_LONG-}" ]; then kube_versions; else kube_versions | tail -n 1; fi
}

# Print the directory with kube-apiserver, kube-controller-manager and kubectl.
kube_bin() { # VERSION
	"$kube_root/scripts/kube-versions" --list |
		awk -v v="$1" '$1 == v { print $2; f = 1 } END { exit !f }' || {
		echo "no Kubernetes $1 is installed" >&2
		return 1
	}
}

# Is VERSION older than MINOR ("1.20")?
kube_before() { # VERSION MINOR
	[ "$(printf '%s\n' "$1" "$2" | sort -V | head -n 1)" != "$2" ]
}

# ---- servers

kube_keys() { # DIR
	[ -e "$1/pki/server.crt" ] || make_pki "$1/pki" || return 1
	[ -e "$1/sa.key" ] || openssl genrsa -out "$1/sa.key" 2048 2>/dev/null
	openssl rsa -in "$1/sa.key" -pubout -out "$1/sa.pub" 2>/dev/null
	echo 'test-token,admin,admin,"system:masters"' >"$1/tokens"
}

kube_config() { # DIR URL
	cat >"$1/kubeconfig" <<-END
	apiVersion: v1
	kind: Config
	clusters:
	- name: test
	  cluster: {server: "$2", certificate-authority: "$1/pki/ca.crt"}
	users:
	- name: admin
	  user: {token: test-token}
	contexts:
	- name: test
	  context: {cluster: test, user: admin}
	current-context: test
	END
}

kube_start_api() { # NAME VERSION DIR PORT [ARG...]
	local bin old=()

	bin=$(kube_bin "$2") || return 1
	# Older versions also listen without TLS, on a fixed port.
	! kube_before "$2" 1.20 || old=(--insecure-port=0)
	mkdir -p "$3/api"
	ln -sf "$bin/kubectl" "$3/kubectl"
	etcd_run "$1-api" "$2" "$3/api" "https://127.0.0.1:$4" \
		"$bin/kube-apiserver" --etcd-servers="$(etcd_url "$1")" \
		--bind-address=127.0.0.1 --secure-port="$4" \
		--advertise-address=127.0.0.1 --endpoint-reconciler-type=none \
		--service-cluster-ip-range=127.43.0.0/16 \
		--tls-cert-file="$3/pki/server.crt" \
		--tls-private-key-file="$3/pki/server.key" \
		--cert-dir="$3/api" --token-auth-file="$3/tokens" \
		--authorization-mode=RBAC \
		--service-account-issuer=https://kubernetes.default.svc \
		--service-account-signing-key-file="$3/sa.key" \
		--service-account-key-file="$3/sa.pub" "${old[@]}" "${@:5}"
}

kube_start_controllers() { # NAME VERSION DIR PORT
	local bin old=()

	bin=$(kube_bin "$2") || return 1
	! kube_before "$2" 1.20 || old=(--port=0)
	mkdir -p "$3/controllers"
	etcd_run "$1-controllers" "$2" "$3/controllers" - \
		"$bin/kube-controller-manager" --kubeconfig="$3/kubeconfig" \
		--bind-address=127.0.0.1 --secure-port="$4" \
		--cert-dir="$3/controllers" --leader-elect=false \
		--root-ca-file="$3/pki/ca.crt" \
		--service-account-private-key-file="$3/sa.key" "${old[@]}"
}

# Start etcd and an API server, and wait until it is ready. The options are
# --controllers, which also starts the controller manager, and -- followed by
# API server flags.
kube_start() { # NAME VERSION [OPTION...]
	local name=$1 version=$2 dir=$etcd_dir/$1 controllers='' ports

	shift 2
	[ "${1-}" != --controllers ] || { controllers=1; shift; }
	[ "${1-}" != -- ] || shift
	# The admission plugin that adds a token to each pod needs the
	# controllers.
	[ -n "$controllers" ] ||
		set -- --disable-admission-plugins=ServiceAccount "$@"
	etcd_start "$name" "$(etcd_installed | tail -n 1)" "$etcd_dir" \
		--unsafe-no-fsync || return 1
	mapfile -t ports < <(etcd_ports 2)
	kube_keys "$dir" && kube_config "$dir" "https://127.0.0.1:${ports[0]}" &&
		kube_start_api "$name" "$version" "$dir" "${ports[0]}" "$@" &&
		kube_wait "$name" || return 1
	[ -z "$controllers" ] || kube_start_controllers "$name" "$version" \
		"$dir" "${ports[1]}"
}

kube_wait() { # NAME: until its API server is ready
	local end=$((SECONDS + kube_wait_s))

	# curl needs a fraction of kubectl's CPU time.
	until curl -fs -m 5 --noproxy '*' --cacert "$etcd_dir/$1/pki/ca.crt" \
		-H 'Authorization: Bearer test-token' "$(etcd_url "$1-api")/readyz" &&
		kube_ctl "$1" get namespace default; do
		if ! etcd_alive "$1-api" || [ $SECONDS -ge $end ]; then
			echo "the API server '$1' does not become ready:" >&2
			tail -n 8 "$etcd_dir/$1/api/log" >&2
			return 1
		fi
		sleep 0.5
	done >/dev/null 2>&1
}

# Stop the servers of NAME, etcd last.
kube_stop() { # NAME
	local n

	for n in "$1-controllers" "$1-api" "$1"; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill "$n" || return 1
	done
}

# kubectl of the server's own version.
kube_ctl() { # NAME ARG...
	"$etcd_dir/$1/kubectl" --kubeconfig "$etcd_dir/$1/kubeconfig" \
		--cache-dir "$etcd_dir/$1/cache" "${@:2}" 3>&-
}

# Most tests have one cluster, named "a".
k() { kube_ctl a "$@"; }

kube_save() { # NAME FILE
	etcd_ctl_at "$1" snapshot save "$2" >/dev/null 2>&1
}
