#!/usr/bin/env bats
# The chart's DaemonSet protects the reference deployment as well as the host
# service does.  Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2119,SC2120

load reference

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	find_image
	LAB_NEW=1 LAB_NO_DAEMONS=1 "$lab" reference --for $$ >&2
	in_parallel import_image m1 m2 m3 >&2
	package_chart 4
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load chart
	load ../etcd/pages.sh
	load lifeboat           # replaces on() of pages.sh
	long "another reference deployment, and a release build"
	mkdir -p "$BATS_FILE_TMPDIR/operator"
	cd "$BATS_FILE_TMPDIR/operator" || return 1
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED-}${BATS_TEST_SKIPPED-}" ] || {
		api -n backups get pods,events -o wide
		on m1 'tail -n 30 /var/log/pods/backups_*/*/*.log'
	}
}

# A rebuild must not depend on the name of the namespace.
manual() { # STEP [OPTIONS]
	as_admin "$(step "$1" docs/in-cluster.md 'Install the chart' |
		sed -E 's/(-n|namespace) lifeboat/\1 backups/') ${2-}"
}
install_chart() { manual 3 "$*"; }
test_release() { manual 4 "$*"; }
has_event() { api -n backups get events | grep -e "$1"; }
pod_names() { api -n backups get pods -l app.kubernetes.io/name=lifeboat -o name; }

@test "a selector without nodes, a missing Secret and a missing host path name their cause" {
	cp minio.keys s3.keys
	manual 1
	api -n backups create secret generic minio --from-file minio-ca.pem
	step 2 docs/in-cluster.md 'Install the chart' | sed 's/{name: lifeboat}/&, {name: minio}/' |
		write_values 'endpoint: 192.168.0.10:9000' 'ca: /etc/lifeboat/minio-ca.pem'

	run -1 install_chart --set preset=k3s
	[[ $output == *'no node has the labels {"node-role.kubernetes.io/etcd":"true"}'* ]]
	run -1 install_chart --timeout 10s --set 'secrets[0].name=absent' \
		--set hostPaths./srv/absent=Directory
	await has_event 'secret "absent" not found'
	await has_event '/srv/absent is not a directory'
	run -1 test_release --timeout 10s
	as_admin 'helm uninstall lifeboat -n backups --wait'
}

@test "the test fails until the backups of three nodes reach the destination" {
	deploy shop
	install_chart --set-json config.destinations=[]
	run -1 test_release
	[[ $output == *"unknown destination"* ]]
	pod_names >before

	install_chart
	await prints 'm1 m2 m3' nodes_with_copy 0
	test_release
	run ! grep -Fxf before <(pod_names)
	await is_off_site shop
	api -n backups logs -l app.kubernetes.io/name=lifeboat --tail -1 | tee log
	run ! grep -E '^[^ ]+ error ' log
}

@test "the backups are signed and pass a drill, and the daemons stay healthy" {
	is_signed latest "${bucket[@]}"
	expect 0 snapshot drill "${bucket[@]}" "${identity[@]}" --verbose \
		--etcd "$("$root/scripts/etcd-versions" | sed -n 's/^3\.5\.16 //p')/etcd"
	[[ $output == *"Secrets     passed"*"node files  passed"*"receipt     left"* ]]
	test_release
}

@test "a rebuild of three wiped nodes leaves the backups to the DaemonSet" {
	runs shop
	LAB_NEW=1 reinstall m1 m2 m3
	in_parallel import_image m1 m2 m3
	expect 0 restore rebuild "${bucket[@]}" "${identity[@]}" --ssh "$ssh_hosts"
	[[ $output == *"left to the DaemonSet backups/lifeboat"* ]]
	for host in m1 m2 m3; do
		on $host '! systemctl cat lifeboat-snapshotd && test -s /var/lib/kubelet/instance-config.yaml'
	done
	runs shop
	deploy blog
	await is_off_site blog
	await prints 'm1 m2 m3' nodes_with_copy $(($(revision_of namespace/shop) + 1000000))
	await test_release
}
