#!/usr/bin/env bats
# A restore with the RKE engine is killed after each second of its run.
# shellcheck disable=SC2154

load restore

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	create_cluster
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Start a restore, and kill it after a delay or as soon as it prints a text.
kill_at() { # SECONDS | TEXT, OPTION...
	rm -f killed
	"$lab" run "$root/build/lifeboat-restore" cluster "${@:2}" >killed 2>&1 &
	case $1 in
	[0-9]*) sleep "$1" ;;
	*) timeout 60 sh -c "until grep -qs '$1' killed; do sleep 0.05; done" ;;
	esac
	kill -KILL $! || true
	wait $! || true
	tail -n 1 killed
}

@test "a killed restore can be rolled back or resumed" {
	long "tests/unit/scenarios covers the logic"
	seen=$(kubectl get configmap after -o 'jsonpath={.metadata.resourceVersion}')
	kill_at 'etcd starting' --snapshot older
	kill_at 'kube-apiserver starting' --abort
	run -0 restore cluster --abort --dry-run
	[[ $output == *"nothing was changed"* ]]
	run -0 restore cluster --abort
	has_configmaps both
	for at in {3..30}; do
		kill_at "$at" --snapshot older
		run --separate-stderr restore cluster --snapshot older
		echo "$stderr" >&2
		[ "$status" -eq 0 ]
		has_configmaps before
	done
	kubectl create configmap after
	now=$(kubectl get configmap after -o 'jsonpath={.metadata.resourceVersion}')
	[ "$now" -gt "$seen" ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	# After a manual restore, the hosts have only the old cluster's
	# snapshots.
	for host in m1 m2 m3; do
		"$lab" ssh root@$host 'rm /opt/rke/etcd-snapshots/2*.tar.zst'
	done
	run -0 provision snapshot save --name by-hand
	kept=$("$lab" ssh root@m1 'ls /var/lib/etcd/lifeboat-restore | wc -l')
	[ "$kept" -ge 1 ]
	run -0 "$lab" run "$root/build/lifeboat-restore" cleanup
	[ "$(grep -c removed <<<"$output")" -eq $((3 * kept)) ]
	"$lab" ssh root@m1 'test ! -e /var/lib/etcd/lifeboat-restore'
}
