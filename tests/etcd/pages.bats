#!/usr/bin/env bats
# Run the manual's commands as written, on simulated kubeadm and RKE nodes.  There
# is no API server here; tests/kube/pages.bats runs the kubectl commands.
# Variables are set by `run` and pages.sh.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/pages.sh"
	etcd_setup
	bin=$(etcd_bin "$(etcd_versions | tail -n 1)")
	[ "$(id -u)" -eq 0 ] || skip "namespaces need root"
}

teardown() { etcd_teardown; }

recover_from_quorum_loss() { # WORK BIN
	local host source

	hosts_up "$1" "$2"
	hosts_wait_healthy m1 m2 m3
	host_etcdctl m1 put before loss
	for host in m2 m3; do
		on $host sh -c 'mv /etc/kubernetes/manifests/etcd.yaml .; sleep 1
			rm -r /var/lib/etcd/member
			mv etcd.yaml /etc/kubernetes/manifests'
	done
	host_script m1 "$(step 2 docs/runbook.md '1. Check the members')" ||
		[ $? -eq 1 ]

	hosts_stop_etcd
	host_script m1 "$(step 1 docs/restore-etcd.md "From a member's database")"
	host_script m1 "$(step 2 docs/restore-etcd.md "From a member's database")"
	source=$(step 3 docs/restore-etcd.md "From a member's database")
	hosts_restore_etcd "$source"
	[[ $(host_etcdctl m3 get before) == *loss* ]]
	[ "$(host_etcdctl m1 member list | wc -l)" -eq 3 ]
	host_script m1 "$(step 2 docs/runbook.md '1. Check the members')"
}

@test "restore-etcd.md recovers from quorum loss with the last member's database" {
	run -0 hosts_run recover_from_quorum_loss "$etcd_dir" "$bin"
	[[ $output == *$'\nm3      unreachable '*"of 3 "*"quorum is not confirmed"* ]]
}

restore_and_undo() { # WORK BIN
	local host revision source

	hosts_up "$1" "$2"
	hosts_wait_healthy m1 m2 m3
	host_configure m1 "$(step 1 docs/backup.md 'Set the connection yourself'; echo jitter: 0)"
	host_script m1 'systemctl enable --now lifeboat-snapshotd'
	host_wait m1 'grep verdict=verified daemon.log && grep following daemon.log'
	revision=$(host_put ConfigMap configmaps/shop/early)
	host_put ConfigMap configmaps/shop/late
	host_wait m1 'lifeboat get latest configmaps/late -n shop'

	hosts_stop_etcd
	host_script m1 'systemctl stop lifeboat-snapshotd'
	host_script m1 "$(step 1 docs/restore-etcd.md 'From a backup')"
	source=$(step 2 docs/restore-etcd.md 'From a backup')
	hosts_restore_etcd "${source%\'} --revision $revision'"
	[ "$(host_etcdctl m3 get --prefix --keys-only /registry)" = \
		/registry/configmaps/shop/early ]
	revision=$(host_put ConfigMap configmaps/shop/between)
	host_script m1 'lifeboat snapshot save --new-cluster'

	host_script m1 "$(step 1 docs/restore-cluster.md 'Undo a completed restore')"
	host_script m1 "$(step 2 docs/restore-cluster.md 'Undo a completed restore')"
	host_script m1 'lifeboat undelete latest --timeline 1 -n shop | grep "name: late"'
	for host in m1 m2 m3; do on $host rm -r /var/lib/etcd.old /root/backup; done
	hosts_stop_etcd
	host_script m1 "$(step 1 docs/restore-etcd.md 'From a backup')"
	hosts_restore_etcd "$(step 3 docs/restore-cluster.md 'Undo a completed restore')"
	[ "$(host_put ConfigMap configmaps/shop/next)" -gt "$revision" ]
	[[ $(host_etcdctl m3 get /registry/configmaps/shop/late) == *ConfigMap* ]]
}

@test "restore-etcd.md restores a point in time, and restore-cluster.md undoes that" {
	run -0 hosts_run restore_and_undo "$etcd_dir" "$bin"
	[[ $output == *"timeline 1-"*"timeline 2-"* ]]
}

quick_start() { # WORK BIN RKE_ZIP
	local revision script

	hosts_up "$1" "$2"
	hosts_wait_healthy m1 m2 m3
	host_put Namespace namespaces/shop
	host_put ConfigMap configmaps/shop/prices
	host_script m1 "$(step 1 docs/reference/daemon.md 'Check what is found')" |
		grep -F 'found etcd (kubeadm)'
	# service.bats runs `daemon install`, which needs systemd.
	host_script m1 'lifeboat snapshot save first'
	host_configure m1 ''

	host_script m1 'systemctl enable --now lifeboat-snapshotd'
	host_wait m1 'grep following daemon.log'
	host_script m1 "$(step 1 docs/quick-start.md '3. Check the backup')"

	# Delete the namespace in the same steps as Kubernetes.
	revision=$(host_put ConfigMap configmaps/shop/hours)
	host_put Namespace namespaces/shop '"deletionTimestamp": "2026-01-01T10:00:00Z"'
	host_etcdctl m1 del --prefix /registry/configmaps/shop/
	host_etcdctl m1 del /registry/namespaces/shop
	host_wait m1 'lifeboat log latest namespaces | grep " delete .*namespaces/shop"'

	host_script m1 "$(step 1 docs/undelete.md 'Export a manifest')
		grep 'name: prices' shop.yml; grep 'name: hours' shop.yml" 2>"$1/note"
	grep -x "$(page docs/undelete.md 'Export a manifest' text |
		tr -d '\0' | sed "s/2026[^;]*/.*/; s/231/$revision/")" "$1/note"
	host_script m1 "$(step 1 docs/pitr.md '1. Find the point in time')"
	script=$(step 1 docs/pitr.md '2. Check the data')
	host_script m1 "${script/812344/$revision} | grep hours"

	cp "$3" "$1/m1/opt/rke/etcd-snapshots/old.zip"
	host_script m1 "$(step 2 docs/verification.md 'Check stored snapshots')"
}

@test "the quick start backs up a cluster, and a deleted namespace is recovered" {
	run -0 hosts_run quick_start "$etcd_dir" "$bin" \
		"$BATS_TEST_DIRNAME/../data/rke/snapshot-s2.zip"
	[[ $output == *"first.tar.zst"*"verified"*"recovery window"* ]]
	[[ $output == *"namespaces/shop  is being deleted"* ]]
	[[ $output == *"old.zip: unproven (intact"*"revision 515, 302 live keys"* ]]
}

backup_tasks() { # WORK BIN
	local config script key

	check_config() { # YAML: add it to the connection settings
		host_configure m1 "$config"$'\n'"$1"
		host_script m1 'lifeboat daemon check'
	}
	hosts_up "$1" "$2"
	hosts_wait_healthy m1 m2 m3
	host_put ConfigMap configmaps/shop/prices
	host_put ConfigMap configmaps/shop/hours
	host_script m1 "$(step 1 docs/doctor.md 'Compact and defragment etcd')"
	host_script m1 "$(step 1 docs/runbook.md 'The database is full')"

	config=$(step 1 docs/backup.md 'Set the connection yourself')
	host_script m1 "cd /etc/lifeboat
		cp ../kubernetes/pki/etcd/ca.crt minio-ca.pem
		printf '%s\n' '[default]' 'aws_access_key_id = a' \
			'aws_secret_access_key = b' >minio.keys
		chmod 600 minio.keys"
	# Keep the example destinations on loopback, where nothing is listening.
	check_config "$(step 1 docs/destinations.md 'Add a destination' |
		sed 's/minio.example.org/127.0.0.1/; s/@nas/@127.0.0.1/')"
	check_config "$(step 1 docs/backup.md 'Keep a snapshot')"
	check_config "$(step 1 docs/backup.md 'Set the recovery window')"
	check_config "$(step 1 docs/verification.md 'Schedule drills on an etcd host')"
	check_config "$(step 2 docs/backup.md 'Set the schedule')"
	check_config "$(step 1 docs/backup.md 'Set the schedule'
		step 1 docs/backup.md 'Set the retention rules'
		step 1 docs/monitoring.md 'Set up alerts')"

	host_script m1 'lifeboat snapshot save monday
		systemctl enable --now lifeboat-snapshotd'
	host_wait m1 'lifeboat status'
	host_script m1 "$(step 3 docs/backup.md 'Set the schedule')"
	host_wait m1 'grep reloaded daemon.log'
	host_script m1 "$(step 1 docs/monitoring.md 'Check the status')
		systemctl stop lifeboat-snapshotd"
	host_script m1 "$(step 1 docs/backup.md 'Take a snapshot now')"
	host_script m1 "$(step 2 docs/backup.md 'Take a snapshot now'); test -f \"\$file\""
	host_script m1 "$(step 2 docs/backup.md 'Set the retention rules')"
	host_script m1 "$(step 1 docs/verification.md 'Check stored snapshots')"
	# These nodes have no real API server, so their files do not suffice.
	host_script m1 "$(step 1 docs/verification.md 'Run a drill on an etcd host')" ||
		[ $? -eq 4 ]

	host_etcdctl m1 del /registry/configmaps/shop/prices
	host_script m1 'lifeboat snapshot save friday'
	host_script m1 "$(step 1 docs/history.md 'Browse the contents')"
	script=$(step 1 docs/undelete.md 'Recover from a snapshot' | grep -v '^kubectl ')
	host_script m1 "$script; grep 'name: prices' shop.yml
		! grep 'name: hours' shop.yml"

	host_script m1 "$(step 1 docs/destinations.md 'Enable encryption')"
	key=$(on m1 age-keygen -y backup.key)
	check_config "$(step 2 docs/destinations.md 'Enable encryption' |
		sed "s/age1\.\.\./$key/")"
	host_script m1 "$(step 3 docs/destinations.md 'Enable encryption')
		cp /opt/rke/etcd-snapshots/encrypted.* ."
	host_script m1 "$(step 1 docs/destinations.md 'Read an encrypted backup'); test -s db"
}

@test "the backup and inspection pages work on one etcd host" {
	long "many commands"
	run -0 hosts_run backup_tasks "$etcd_dir" "$bin"
	[[ $output == *"health     ok: "*"hash        passed"*"node files  failed"*"drill failed"* ]]
	[[ $output == *"; verified"*"prices"* ]]
}
