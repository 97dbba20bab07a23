#!/usr/bin/env bats
# Accidents and recoveries in the reference deployment; see `lab reference`.
# Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

load reference

setup_file() {
	bats_require_minimum_version 1.5.0
	setup
	"$lab" reference --workers 2 --for $$ >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

restore_cluster=(restore cluster --ssh "$ssh_hosts" "${identity[@]}")

old_snapshots() {
	lifeboat snapshot list "${bucket[@]}" --json |
		jq -r --arg day "$(date -ud '7 days ago' +%Y%m%d)" '.[].file | select(. < $day)'
}

@test "three daemons copy backups to one prefix, which only the operator can read" {
	deploy shop
	runs shop
	on m1 'cd /var/lib/etcd/member; grep -rq k8s:enc:aescbc:v1:key1 . &&
		! grep -r password-of-shop .'
	old_snapshots >old
	[ "$(wc -l <old)" -eq 18 ]
	last=$(grep -oP -- '-r0*\K\d+' old | sort -n | tail -n 1)
	await prints 'm1 m2 m3' nodes_with_copy $((last + 1))
	await is_off_site shop
	expect 4 ls latest secrets -n shop "${bucket[@]}"
	[[ $output == *--identity* ]]
	expect 0 snapshot info "${bucket[@]}" "${identity[@]}"
	grep -E '^  members +[^?]+, [^?]+, [^?]+$' <<<"$output"
}

@test "a drill of the bucket decrypts the Secrets, and accepts the node files" {
	printed_drill_passes
}

@test "doctor finds no problem, and a trial rebuild beyond the firewall is refused" {
	# On a busy machine, the scheduler may just have lost its lease.
	run -0 await on m2 lifeboat doctor
	has_no_warning
	on w2 '! timeout 1 bash -c "</dev/tcp/192.168.0.11/2379"'
	expect 4 restore rebuild "${bucket[@]}" "${identity[@]}" --ssh w2
	[[ $output == *"still running: https://192.168.0.10:6443"*--abandon-old-cluster* ]]
	on w2 '! test -e /etc/kubernetes/pki'
}

@test "a deleted namespace is recovered from the bucket" {
	await api delete namespace shop --ignore-not-found --timeout 30s
	deletion_is_off_site() {
		lifeboat log latest namespaces "${bucket[@]}" "${identity[@]}" |
			grep 'delete  *namespaces/shop'
	}
	await deletion_is_off_site
	expect 0 undelete -n shop "${bucket[@]}" "${identity[@]}" \
		--apply --yes --kubeconfig admin.conf
	runs shop
	has_all_writes
}

@test "a restore after quorum loss loses no write, with --long despite two interruptions" {
	on m1 'echo "Defaults log_input, log_output, !compress_io" >/etc/sudoers.d/log'
	configuration >before
	create a-before-the-outage
	damage m2
	damage m3
	expect 0 snapshot list --ssh "$ssh_hosts"
	[[ $output == *-m1-* && $output == *-m2-* && $output == *-m3-* ]]
	expect 0 get latest secrets/login -n shop --show-secrets \
		--ssh "$ssh_hosts" "${identity[@]}"
	[[ $output == *"$(printf password-of-shop | base64)"* ]]
	on m1 '! ls -d /var/lib/lifeboat-reader.*'

	written=a-before-the-outage
	if [ -n "${LIFEBOAT_LONG-}" ]; then
		kill_after 'kube-scheduler starting' 0 "${restore_cluster[@]}"
		create b-after-a-kill
		interrupt_after '^etcd$' "${restore_cluster[@]}"
		grep 'the restore is unfinished' killed.log
		create c-after-a-failed-resume
		written+=' b-after-a-kill c-after-a-failed-resume'
		expect 0 "${restore_cluster[@]}"
	else
		follow_doctor restore-cluster
	fi
	serve "$written" m1 m2 m3
	has_all_writes
	unchanged
}

@test "sudo has logged the commands of the restore, but no keys and no data" {
	# Only the agent's sessions count: the executable contains these strings.
	on m1 sh -e <<-'END'
	rm /etc/sudoers.d/log
	grep -rl --include log 'onhost serve' /var/log/sudo-io | sed 's/log$/std*/' >logs
	cat $(cat logs) >streams
	grep -q survey streams
	! grep -e 'PRIVATE KEY' -e /registry/ -e ustar -e age-encryption streams
	END
}

@test "the restored cluster runs a new application, and backs it up" {
	runs shop
	deploy blog
	runs blog
	# The restore has raised the revision by more than this.
	old=$(revision_of configmap/a-before-the-outage)
	await prints 'm1 m2 m3' nodes_with_copy $((old + 1000000))
	await is_off_site blog
	for host in m1 m2 m3; do await on $host lifeboat status; done
}

@test "the command that a restore prints undoes it" {
	long "two more restores"
	on m1 lifeboat snapshot save earlier
	deploy wiki
	runs wiki
	await is_off_site wiki
	expect 0 "${restore_cluster[@]}" earlier
	grep "in total): .*/wiki/" <<<"$output" | grep -v /kube-system/
	undo=$(grep -oP 'undo: +\Klifeboat .*' <<<"$output")
	await prints '' api get namespace wiki --ignore-not-found
	create d-undone
	seen=$(revision_of configmap/d-undone)

	run -0 eval "$undo"
	grep "discards changes .*/d-undone" <<<"$output" | grep -v /wiki
	# The list ends after eight keys, and Jobs come before Namespaces.
	grep "recreates these deleted .*deployments/wiki/web" <<<"$output" | grep -v /shop
	runs wiki
	deploy forum
	runs forum
	[ "$(revision_of namespace/forum)" -gt "$seen" ]
	await is_off_site forum
	forget_writes
}

@test "--abort returns to compacted data, and the backups continue from there" {
	long "another restore"
	on m1 lifeboat snapshot save aborted
	deploy chat
	on m1 tar -C /etc/kubernetes/pki -c etcd | tar -x
	on m1 iptables -w -I INPUT -j ACCEPT            # suspends the firewall
	"$lab" run curl -fsS --cacert etcd/ca.crt --cert etcd/peer.crt --key etcd/peer.key \
		-d "{\"revision\": $(revision_of namespace/chat), \"physical\": true}" \
		"https://$(address_of m1):2379/v3/kv/compaction"
	on m1 iptables -w -D INPUT -j ACCEPT
	await is_off_site chat
	interrupt_after 'snapshot  *taking one' "${restore_cluster[@]}" aborted
	create e-moved-aside
	expect 0 restore cluster --ssh "$ssh_hosts" --abort
	on w1 "$(grep -oP "goes back: run '\K[^']+" <<<"$output")"
	runs chat
	deploy news
	await is_off_site news
	is_off_site chat
	forget_writes
	for host in m1 m2 m3; do await on $host lifeboat status; done
}

@test "a new key for Secrets is backed up, and a restore checks for the old one" {
	long "a restart of all API servers"
	on m1 lifeboat snapshot save old-key
	add_secrets_key key2 m1 m2 m3

	# The daemon would back up the broken file, and that snapshot fails to verify.
	on m2 systemctl stop lifeboat-snapshotd
	on m2 "sed -i '/name: key1/d' $secrets_keys"
	expect 4 "${restore_cluster[@]}" old-key
	[[ $output == *key1*--accept-missing-keys* ]]
	on m1 cat "$secrets_keys" | on m2 "cat >$secrets_keys"
	on m2 systemctl start lifeboat-snapshotd
	expect 0 "${restore_cluster[@]}" old-key --dry-run
	runs shop
}

@test "damage to a log that is being written affects neither the others nor its copy" {
	long "a restart of a daemon"
	deploy docs
	await is_off_site docs
	await api delete namespace docs --ignore-not-found --timeout 30s
	log=$(on m2 'ls /opt/rke/etcd-snapshots/*.changes' | tail -n 1)
	end=$(on m2 stat -c %s "$log")
	sleep 30                                # three uploads
	on m2 "printf damaged | dd of=$log bs=1 seek=$((end - 20)) conv=notrunc"
	# A change may arrive between the listings of two hosts.
	undelete=(undelete -n docs --ssh "$ssh_hosts" "${identity[@]}"
		--apply --yes --kubeconfig admin.conf)
	expect 0 "${undelete[@]}" || {
		[[ $output == *"repeat the command"* ]]
		expect 0 "${undelete[@]}"
	}
	runs docs
	on m2 systemctl restart lifeboat-snapshotd
	deploy faq
	await is_off_site faq
	expect 0 snapshot verify "${bucket[@]}" "${identity[@]}"
}

@test "all control plane nodes are lost, and the printed command rebuilds them" {
	await api create serviceaccount writer
	await api create rolebinding writer --clusterrole edit \
		--serviceaccount default:writer
	api create --raw /api/v1/namespaces/default/serviceaccounts/writer/token -f - \
		<<<'{}' | jq -er .status.token >bearer
	[ -z "${LIFEBOAT_LONG-}" ] || add_secrets_key key3 m1 m2 m3
	create f-after-the-rotation
	await lifeboat get latest configmaps/f-after-the-rotation -n default \
		"${bucket[@]}" "${identity[@]}"
	old=$(revision_of configmap/f-after-the-rotation)
	worker_processes >before
	reinstall m1 m2 m3
	lifeboat ls latest configmaps -n billing "${bucket[@]}" "${identity[@]}" |
		grep -o 'order-[0-9]*' | sort >off-site

	mv snapshotd.yml hidden.yml
	run eval "$(printed_rebuild_command)"
	mv hidden.yml snapshotd.yml
	[ "$status" -eq 0 ]
	recovered=$(grep -oP 'rebuilt from revision \K\d+' <<<"$output")
	[ "$recovered" -ge "$old" ]
	has_all_writes "$recovered"
	api -n billing get configmaps -o json | jq -r --argjson last "$recovered" \
		'.items[].metadata | select(.resourceVersion | tonumber <= $last).name' |
		grep order- | sort | diff off-site -
	prints 'm1 m2 m3' nodes_with_copy $((old + 1000000))
	"$lab" run curl -sfk -o /dev/null -H "Authorization: Bearer $(<bearer)" \
		--json '{"metadata": {"name": "with-an-old-token"}}' \
		https://192.168.0.10:6443/api/v1/namespaces/default/configmaps
	runs shop
	diff before <(worker_processes)
	works_with m1 m2 m3
}

@test "the link was faulty, and the snapshots of earlier months still open" {
	grep -q ^cut link.log
	grep -q ^lose link.log
	old_snapshots | diff old -
	# They were written before the installation began to sign.
	earlier=(ls "$(head -n 1 old)" services -n billing "${bucket[@]}" "${identity[@]}")
	expect 4 "${earlier[@]}"
	[[ $output == *'is not signed'*--accept-unsigned* ]]
	expect 0 "${earlier[@]}" --accept-unsigned
	[[ $output == *api-9* ]]
}

@test "the API and the backups continue without the first node" {
	long "a lost node"
	"$lab" kill m1
	deploy mail
	runs mail
	await is_off_site mail
}
