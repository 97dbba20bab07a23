#!/usr/bin/env bats
# The recommended deployment: three daemons that share one encrypted destination.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/deployment.bash"
}

teardown() { deployment_stop; }

@test "the destination and the age key bring back the data and the cluster's keys" {
	deployment_start '{"pitr_window": "2d"}'
	run -0 on_node m2 daemon check
	[[ $output == "found etcd (kubeadm)"*"$(deployment endpoint m2)"* ]]
	[ "$(deployment objects | jq '[keys[] | select(endswith(".age")) |
		split("-")[1]] | unique | length')" -eq 3 ]
	run -4 on_node m1 ls offsite:latest
	run -1 grep -r AGE-SECRET-KEY "$deployment_dir"/m?/{etc,opt}
	ca=$(<"$deployment_dir/m1/etc/kubernetes/pki/ca.key")

	deployment reinstall m3
	deployment join m3
	deployment rotate_secrets_key
	deployment snapshot m1
	deployment put_secret db 'only in the change log'
	deployment stop_daemons
	deployment reinstall m1 m2 m3

	as_operator snapshot verify --destination offsite --identity "$identity"
	deployment restore latest --bump-revision 1000000000 --mark-compacted
	[ "$(<"$deployment_dir/m3/etc/kubernetes/pki/ca.key")" = "$ca" ]
	[ "$(deployment secrets | jq -r '.[].data.password | @base64d')" = \
		'only in the change log' ]
	deployment start_daemons
	deployment status m1 | jq -e .healthy
}

@test "three daemons that prune one destination stay healthy, and take turns" {
	# At this pace, a start or a reload can put a node two rounds ahead.  A count
	# of 2 would then leave the others without a copy.
	deployment_start '{"interval": "2s", "pitr_window": "1s",
		"retention": {"count": 3, "at_least": 1, "age": 0},
		"reconcile": {"every": "1s", "read_back": "1s"}}'
	all_statuses() { for node in m1 m2 m3; do deployment status $node; done; }
	for i in {1..18}; do
		deployment put /key "$i"
		[ $((i % 6)) -ne 0 ] || deployment reload "m$((i / 6))"
		all_statuses | jq -se 'all(.healthy) or error(.)'
		sleep 0.5
	done
	grep -q '"removed": *[1-9]' "$deployment_dir"/*.jsonl
	run -1 grep -E 'copy-|ship-failed|destination-|snapshot-needed' "$deployment_dir"/*.jsonl

	deployment stop_daemons
	deployment change_settings '{"interval": "365d"}'
	deployment start_daemons
	take_turns() {
		all_statuses | jq -se '[.[].next_run] | [.[1] - .[0], .[2] - .[1]] == [300, 300]'
	}
	until_true take_turns
}
