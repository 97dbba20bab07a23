#!/usr/bin/env bats
# kubeadm's first node loses its data, and restarts as an empty cluster of its own.
# Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load reference

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" reference --for $$ >&2
	deploy shop
	runs shop
	configuration >before
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

doctor_says() { # HOST TEXT
	run on "$1" lifeboat doctor
	echo "$output"
	[[ $output == *"$2"* ]]
}

stop_as_in_the_runbook() { # HOST
	# shellcheck source=tests/etcd/pages.sh
	on "$1" "$(. "$root/tests/etcd/pages.sh" && step 1 docs/runbook.md 'Split brain')"
	await on "$1" '! pgrep -x etcd'
}

is_healthy_everywhere() {
	local host

	for host in m1 m2 m3; do
		await doctor_says $host 'etcd is healthy; 3 of 3'
	done
	unchanged
	runs shop
	works_with m1 m2 m3
}

# Beside a quorum, it is a matter of timing whether the empty member stays apart.
@test "while the others have quorum, it is stopped and replaced" {
	long "another cluster"
	create a-first
	stop_as_in_the_runbook m1
	on m1 rm -r /var/lib/etcd/member
	await doctor_says m1 'etcd has quorum; 2 of 3'
	[[ $output == *"with --ssh HOSTS"*"lifeboat member replace m1"* ]]
	expect 0 member replace m1 --ssh "$ssh_hosts"
	serve a-first m1 m2 m3
	is_healthy_everywhere
}

@test "while a second member is damaged, every host leads to the newest data" {
	long "another cluster"
	damage m3
	create b-without-m3
	written=$(revision_of configmap b-without-m3)
	await lifeboat get latest cm/b-without-m3 -n default "${bucket[@]}" "${identity[@]}"
	on m1 'pkill -STOP -x etcd; rm -r /var/lib/etcd/member; pkill -KILL -x etcd'
	await doctor_says m1 'etcd has restarted empty'
	[ "$status" -eq 3 ]
	await doctor_says m3 'm1: split brain: it is in a separate cluster'
	[[ $output == *.lifeboat-stopped-etcd.yaml*"member list"*192.168.0.12* ]]
	[[ $output != *"was removed"* && $output != *"lifeboat rescue"* ]]

	on m1 "mv $manifests/etcd.yaml /root"
	expect 4 restore cluster --ssh "$ssh_hosts" "${identity[@]}" --dry-run
	[[ $output == *"if you moved etcd.yaml away"* ]]
	on m1 "mv /root/etcd.yaml $manifests/.lifeboat-stopped-etcd.yaml"
	await on m1 '! pgrep -x etcd'

	expect 4 restore cluster --ssh "$ssh_hosts" "${identity[@]}"
	[ "$(grep -oP 'last state before that is revision \K\d+' <<<"$output")" -ge "$written" ]
	expect 0 restore cluster --ssh "$ssh_hosts" "${identity[@]}" \
		--timeline "$(grep -oP -- '--timeline \K\S+' <<<"$output")"
	serve 'a-first b-without-m3' m1 m2 m3
	is_healthy_everywhere
}
