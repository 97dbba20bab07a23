#!/usr/bin/env bats
# The advice of `doctor --ssh`, followed literally in the reference deployment.
# Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load reference

mapfile -t masters < <(seq -f m%g "${LAB_MASTERS:-3}")
ssh_hosts=$(seq -s , -f m%g "${#masters[@]}")
last=${masters[-1]}

setup_file() {
	bats_require_minimum_version 1.5.0
	setup
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	"$lab" reference --masters "${#masters[@]}" --workers 1 --for $$ >&2
}
teardown_file() { [ -z "${LIFEBOAT_LONG-}" ] || "$BATS_TEST_DIRNAME/lab" down; }

needs_three_nodes() { [ "${#masters[@]}" -eq 3 ] || skip "it needs three nodes"; }

has_recovered() { # [REVISION]
	doctor_is_content
	has_all_writes "$@"
	works_with "${masters[@]}"
}

@test "a healthy cluster has no findings, with a worker or without SSH" {
	long "another cluster"
	doctor_is_content
	expect 0 doctor --ssh "$ssh_hosts,w1" --json
	jq -e --argjson n "${#masters[@]}" '.findings + .next == [] and
		.apiServers == {ready: $n, total: $n}' <<<"$output"
	# shellcheck source=tests/etcd/pages.sh
	first=$(. "$root/tests/etcd/pages.sh" &&
		step 2 docs/runbook.md 'Start with lifeboat doctor')
	eval "${first/cp1,cp2,cp3/$ssh_hosts}"
	run -0 on m1 lifeboat doctor
	[[ $output == *"1 of 1 checked API servers"*"not checked"* ]]
	on m1 ln -s /bin/false /usr/local/bin/kubelet
	run doctor
	on m1 rm /usr/local/bin/kubelet
	[[ $status -eq 0 && $output == *"m1: the kubelet's version is unknown"* ]]
}

@test "a stopped kubelet and a stopped runtime are started" {
	long "another cluster"
	on "$last" 'systemctl stop kubelet; pkill -KILL -x etcd'
	follow_doctor start-service
	grep 'kubelet is stopped' doctor.json
	doctor_is_content
	on m1 systemctl stop containerd
	follow_doctor start-service
	grep 'containerd does not respond' doctor.json
	has_recovered
}

@test "a static pod is reported with its last error" {
	long "another cluster"
	on m1 "sed -i 's/--leader-elect=/--leader-elct=/' $manifests/kube-scheduler.yaml"
	await on m1 'lifeboat doctor | grep "kube-scheduler has exited.*unknown flag"'
	on m1 cp "$manifests"/kube-scheduler.yaml{,~}
	run -1 on m1 lifeboat doctor
	[[ $output == *"second manifest"* && $output != *"scheduler has exited"*"scheduler has exited"* ]]
	on m1 rm "$manifests/kube-scheduler.yaml~"
	on m1 "sed -i 's/--leader-elct=/--leader-elect=/' $manifests/kube-scheduler.yaml"
	doctor_is_content
}

@test "a host that SSH does not reach is not taken for a failed member" {
	long "another cluster"
	needs_three_nodes
	expect 1 doctor --ssh m1,m2,m3:1
	[[ $output == *"3 of 3 members"*"m3: the host was not checked"* ]]
	[[ $output != *--lost* && $output != *replace* ]]
}

@test "damaged databases cost the quorum, and the cluster is restored" {
	long "another cluster"
	damage "$last"
	[ "$last" = m1 ] || damage m1
	follow_doctor restore-cluster
	has_recovered
}

@test "--history keeps a member's files although the backups end with an empty etcd" {
	long "another cluster"
	[ "$last" = m1 ] || skip "a later test covers three nodes"
	on m1 'pkill -STOP -x etcd; mv /var/lib/etcd/member /var/lib; pkill -KILL -x etcd'
	cp ledger acknowledged
	await doctor_advises restore-cluster accept-reset
	on m1 "mv $manifests/etcd.yaml $manifests/.lifeboat-stopped-etcd.yaml; cd /var/lib/etcd &&
		flock member/snap/db true && rm -r member && mv ../member ."
	cp acknowledged ledger
	expect 0 restore cluster --history m1 --ssh m1 "${identity[@]}"
	has_recovered
}

@test "a node is set up again after kubeadm reset" {
	long "another cluster"
	needs_three_nodes
	on m3 kubeadm reset --force
	follow_doctor replace-member
	grep 'one more failure loses quorum' doctor.json
	has_recovered
}

@test "a node is set up again after losing both its keys and its data" {
	long "another cluster"
	needs_three_nodes
	on m3 'pkill -STOP -x etcd; rm -r /etc/kubernetes/pki /var/lib/etcd/*; pkill -KILL -x etcd'
	follow_doctor reset-node
	await on m3 '! pgrep -x kube-apiserver'
	follow_doctor replace-member
	has_recovered
}

@test "the first node restarts empty while another is damaged" {
	long "another cluster"
	needs_three_nodes
	damage m3
	on m1 'pkill -STOP -x etcd; rm -r /var/lib/etcd/member; pkill -KILL -x etcd'
	# The advice gives up the writes that only the empty etcd accepts.
	cp ledger acknowledged
	await on m1 'lifeboat doctor | grep "has restarted empty"'
	follow_doctor stop-etcd restore-cluster
	cp acknowledged ledger
	has_recovered
}

@test "two nodes are lost, and come back empty" {
	long "another cluster"
	needs_three_nodes
	"$lab" kill m1
	"$lab" kill m3
	await doctor_advises restore-cluster
	grep 'if the members in --lost are lost for good' doctor.json
	reinstall m1 m3
	follow_doctor restore-cluster replace-member
	has_recovered
}

@test "all nodes are empty, and the cluster is rebuilt" {
	long "another cluster"
	reinstall "${masters[@]}"
	follow_doctor rebuild-cluster >rebuild.log
	has_recovered "$(grep -oP 'rebuilt from revision \K\d+' rebuild.log)"
}
