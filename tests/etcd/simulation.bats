#!/usr/bin/env bats
# Days of disasters in the recommended deployment; see oracle/simulation.py.
#
# It runs three seeds that have every event and use a directory, or 100 with
# LIFEBOAT_LONG, some with MinIO behind a faulty link.  SIMULATION_SEEDS selects
# others.
# shellcheck disable=SC2154,SC1091

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/deployment.bash"
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
}

# A seed often waits for a daemon, so several run at a time.
workers=3

# Run the seeds that no other worker has claimed.
work() { # PORT...
	local seed

	for seed in $seeds; do
		mkdir "claimed-$seed" 2>/dev/null || continue
		python3 -B "$BATS_TEST_DIRNAME/oracle/simulation.py" ${minio:+"$minio"} \
			"$seed" "$lifeboat" "${etcds[seed / 2 % ${#etcds[@]}]}" \
			"$libfaketime" "$PWD" "$@" >"$seed.log" 2>&1 || continue
		mv "$seed.log" "$seed.passed"
	done
}

@test "retention keeps its promises, and the destination alone recovers the cluster" {
	local range=(2 4) i ports pids=()

	snap_need_preload
	libfaketime=$(faketime_library libfaketimeMT.so.1)
	[ -n "$libfaketime" ] || skip "libfaketime is not installed"
	etcd_installed >/dev/null
	# A seed uses the same etcd version with and without LIFEBOAT_LONG.
	mapfile -t etcds < <(LIFEBOAT_LONG='' etcd_list | cut -d' ' -f 2-)
	minio=$(deployment_minio)
	[ -z "${LIFEBOAT_LONG-}" ] || range=(1 100)
	seeds=${SIMULATION_SEEDS:-$(seq "${range[@]}")}
	mapfile -t ports < <(etcd_ports $((11 * workers)))
	for ((i = 0; i < workers; i++)); do
		work "${ports[@]:11 * i:11}" 3>&- &
		pids+=($!)
	done
	wait "${pids[@]}"
	for i in $seeds; do cat "$i".*; done
	for i in $seeds; do
		[ -e "$i.passed" ] || { tail -q -n 1 ./*.log; false; }
	done
	# The order of the events decides whether these invariants apply.
	for i in 'forgeries reported' 'advice followed'; do
		[ -n "${SIMULATION_SEEDS-}" ] || grep -q "$i" ./*.passed
	done
}
