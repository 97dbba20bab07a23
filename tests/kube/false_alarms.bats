#!/usr/bin/env bats
# No command reports a problem with the undamaged etcd of a cluster in use.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/../etcd/snap.bash"
	source "$BATS_TEST_DIRNAME/../etcd/false_alarms.bash"
	kube_setup
	PATH=$kube_root/${BUILD:-build}:$PATH
}

teardown() { kube_teardown; }

has_bitmap() { kube_before "$1" 1.34; }

# Print all versions with --long, or else the newest with a Service IP bitmap.
versions() {
	local v

	[ -z "${LIFEBOAT_LONG-}${kube_only-}" ] || { kube_versions; return; }
	for v in $(LIFEBOAT_LONG=1 kube_versions); do
		! has_bitmap "$v" || echo "$v"
	done | tail -n 1
}

# Nothing connects to a Service, so kubeadm's default range is safe here.
start_aged() { # VERSION
	local older=''

	kube_start a "$1" -- --service-cluster-ip-range=10.96.0.0/12
	! kube_before "$1" 1.23 || older='s,autoscaling/v2,&beta2,g; s,batch/v1,&beta1,g'
	k create service clusterip last --clusterip 10.111.255.1 --tcp 80
	python3 "$kube_root/tests/aged/objects.py" | sed "$older" |
		k create --validate=false -f - >/dev/null
	! has_bitmap "$1" ||
		[ "$(etcd_ctl_at a get /registry/ranges/serviceips | wc -c)" -gt 100000 ]
}

# Leave what an old cluster without sparse files has: no history, and a WAL that
# lacks the bitmap.
forget_writes() {
	local key

	etcd_relaunch a
	etcd_wait a
	for key in $(etcd_ctl_at a get /registry --prefix --keys-only | grep '/files$'); do
		etcd_ctl_at a del "$key"
	done
	etcd_ctl_at a compact --physical "$(etcd_ctl_at a put /mark y -w json | jq .header.revision)"
	kube_save a old.db
	restore_with_same_id a old.db
	etcd_ctl_at a put /mark z
}

@test "no false alarm about a cluster in use, running or stopped" {
	[ -n "$(versions)" ] || skip "no Kubernetes before 1.34 is installed"
	for version in $(versions); do
		echo "== Kubernetes $version"
		mkdir "$BATS_TEST_TMPDIR/$version"
		cd "$BATS_TEST_TMPDIR/$version"
		start_aged "$version"
		no_alarm_while_running a
		etcd_kill a-api
		no_alarm_when_stopped a
		forget_writes
		no_alarm_when_stopped a
	done
}
