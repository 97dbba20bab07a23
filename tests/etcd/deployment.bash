# shellcheck shell=bash disable=SC2154,SC2034
# The recommended deployment on loopback; see oracle/deployment.py. Source it
# after lib.sh, and call deployment_stop in teardown.
#
# The nodes are m1, m2 and m3, with their root directories in $deployment_dir.
# The destination `offsite` is in MinIO, or a directory if MinIO is missing.
# $identity is the operator's age key.

lifeboat=$etcd_root/${BUILD:-build}/lifeboat

# Print the option that selects MinIO, if it is installed.
deployment_minio() {
	local bin

	! bin=$("$etcd_root/scripts/object-store" --list) || echo "--minio=$bin/minio"
}

# Start etcd with the Secret shop/db, and wait for a snapshot from each daemon.
deployment_start() { # [JSON to add to snapshotd.yml]
	local more

	deployment_dir=$BATS_TEST_TMPDIR/deployment
	identity=$deployment_dir/operator/backup.key
	mkdir "$deployment_dir"
	mkfifo "$deployment_dir"/{requests,replies}
	mapfile -t more < <(etcd_ports 7; deployment_minio)
	python3 -B "$etcd_root/tests/etcd/oracle/deployment_server.py" "$lifeboat" \
		"$(etcd_bin "$(etcd_versions | tail -n 1)")" "$deployment_dir" \
		"${1:-null}" "${more[@]}" \
		<"$deployment_dir/requests" >"$deployment_dir/replies" 3>&- &
	deployment_pid=$!
	exec {deployment_in}>"$deployment_dir/requests" \
		{deployment_out}<"$deployment_dir/replies"
	deployment start_empty
	deployment put_secret db first
	deployment start_daemons
}

deployment_stop() {
	[ -n "${deployment_pid-}" ] || return 0
	tail -n 15 "$deployment_dir"/*.jsonl || true    # no daemon may have started
	kill "$deployment_pid" && wait "$deployment_pid"
}

# Call a method of Commands in oracle/deployment_server.py, and print its result.
deployment() { # COMMAND [ARG...]
	local outcome result

	echo "${*@Q}" >&"$deployment_in"
	read -r -u "$deployment_out" outcome result && [ "$outcome" = ok ] || return 1
	[ -z "$result" ] || echo "$result"
}

on_node() { # NODE LIFEBOAT-ARG...
	"$lifeboat" "${@:2}" --config "$deployment_dir/$1/etc/lifeboat/snapshotd.yml"
}

as_operator() { # LIFEBOAT-ARG...
	"$lifeboat" "$@" --config "$deployment_dir/operator/snapshotd.yml"
}
