# shellcheck shell=bash disable=SC2154
# Helpers of the cluster benchmarks.  etcd's client certificate is in etcd-*.pem.

now() { date +%s%N; }
row() { # LABEL FROM UNTIL
	awk -v l="$1" -v t="$(($3 - $2))" \
		'BEGIN { printf "%-44s %8.1f\n", l, t / 1e9 }'
}

add_times() { while IFS= read -r line; do echo "$(now) $line"; done; }

# Print each line of NAME.log with the seconds since its start.
print_timeline() { # START NAME
	printf '\n%8s  %s\n' 'second' "output of the $2"
	awk -v start="$1" '{ at = ($1 - start) / 1e9; $1 = ""
		printf "%8.1f %.110s\n", at, $0 }' "$2.log"
}

# Use a prefix that Kubernetes ignores.
fill() { # BYTES
	"$lab" run "$root/build/tests/bench/fill" https://192.168.0.11:2379 "$1" 1 \
		etcd-ca.pem etcd-client{,-key}.pem /more
}

timed() { # LABEL COMMAND...
	local from

	from=$(now)
	"${@:2}" >>floor.log 2>&1 || { tail floor.log >&2; return 1; }
	row "$1" "$from" "$(now)" >>floors
}

# The directory with etcdctl and etcdutl.
etcd=$("$root/scripts/etcd-versions" | awk '/^3\.5/ { d = $2 } END { print d }')

restore_with_etcdutl() {
	printf '%s\n' 1 2 3 | xargs -P 3 -I N "$etcd/etcdutl" snapshot restore raw.db \
		--data-dir copy-N
}

measure_upstream_tools() {
	timed 'etcdctl snapshot save, one member' "$lab" run "$etcd/etcdctl" \
		--endpoints https://192.168.0.11:2379 --cacert etcd-ca.pem \
		--cert etcd-client.pem --key etcd-client-key.pem snapshot save raw.db
	timed 'etcdutl snapshot restore, three at once' restore_with_etcdutl
}
