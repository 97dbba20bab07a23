#!/usr/bin/env bats
# The disk space that backups, drills and `defrag` leave free.
# shellcheck disable=SC2154,SC2034  # shared with run, lib.sh and snap.bash

load one

# Mount two disks in a namespace, in which $snapshotd and $lifeboat then run.
# $folder is on the host's root disk, together with a discoverable etcd.
setup() {
	local program

	one_setup
	unshare -m true 2>/dev/null || skip "mount namespaces are not allowed"
	cd "$D" || return 1
	mkdir host other
	unshare -m sh -c 'mount -t tmpfs -o size=1g,mode=755 none host &&
		mount -t tmpfs -o size=100m,mode=755 none other &&
		touch mounted && exec sleep 600' >/dev/null 2>&1 3>&- &
	holder=$!
	snap_register holder $holder
	disown $holder
	until_true test -e mounted
	bin=${snapshotd%/*}
	for program in lifeboat lifeboat-snapshotd; do
		printf '#!/bin/sh\nexec nsenter -m -t %s %q "$@"\n' $holder \
			"$bin/$program" >$program
		chmod +x $program
	done
	lifeboat=$D/lifeboat snapshotd=$D/lifeboat-snapshotd
	host=/proc/$holder/root$D/host folder=$D/host/snapshots to=()
	mkdir -p "$host"/{snapshots,var/lib/etcd,etc/systemd/system}
	printf '[Service]\nExecStart=/usr/bin/etcd %s %s\n' \
		"--data-dir /var/lib/etcd --listen-client-urls $(etcd_url one)" \
		"--advertise-client-urls $(etcd_url one)" \
		>"$host/etc/systemd/system/etcd.service"
	export LIFEBOAT_HOST_ROOT=$D/host
}

resize() { nsenter -m -t "$holder" mount -o "remount,size=$1" "$D/host"; }

reserve_is() { # TEXT [DIRECTORY]
	run -0 "$lifeboat" daemon check --dir "${2:-$folder}" --reserve 0
	echo "$output"
	[[ $output == *"'auto' keeps "$1* ]]
}

@test "the reserve depends on what shares the disk" {
	resize 100g
	mkdir "$host/var/lib/containerd"
	reserve_is "51* MiB free for etcd"
	mkdir -p "$host/var/lib/kubelet/pods"
	reserve_is "15.[23] GiB free to avoid pod evictions"
	rmdir "$host/var/lib/containerd"
	reserve_is "10.[23] GiB"
	mkdir -p "$host/var/lib/rancher/k3s/agent/containerd"
	ETCDCTL_ENDPOINTS=$(etcd_url one) reserve_is "5.[23] GiB"
	rm -r "$host/var/lib/rancher"
	reserve_is "64.0 MiB" "$D/other"
	"$lifeboat" snapshot save --dir "$D/other"
	ETCDCTL_ENDPOINTS=$(etcd_url one) reserve_is "51* for etcd" "$D/other"
}

@test "a destination on etcd's disk leaves the reserve too" {
	resize 400m
	run -4 "$lifeboat" snapshot save --dir "$D/other" --to "$folder"
	[[ $output == *"not enough space in '$folder'"* ]]
	"$lifeboat" snapshot save --dir "$D/other" --to "$folder" --reserve 1MiB
}

@test "the daemon warns, refuses, and resumes once there is space" {
	resize 600m
	run -0 "$lifeboat" daemon check --dir "$folder"
	[[ $output == *"warning: disk space for backups is running low"* ]]
	snap_run daemon --creation 1d --listen 127.0.0.1:0
	until_true logged verdict=verified
	logged 'running low'
	curl -s "$(metrics_url)/healthz.json" | jq -e '.healthy and .space_warning'

	resize 400m
	etcd_ctl_at one put /late value
	kill -USR1 "$daemon"
	until_true logged 'snapshot-failed.*must stay free for etcd'
	until_true logged 'follow-failed.*too full'
	[[ $(curl -s "$(metrics_url)/healthz") == failing*"not enough space"* ]]
	[[ $(curl -s "$(metrics_url)/status") == *"no disk space for backups"* ]]
	run -4 "$lifeboat" snapshot drill --dir "$folder" --etcd "$etcd"
	[[ $output == *"not enough space"* ]]

	resize 1g
	until_true curl -sf "$(metrics_url)/healthz"
	[ "$("$lifeboat" get latest /late -o raw --dir "$folder")" = value ]
}

@test "defrag needs space for the current data, but not for the history" {
	for _ in {1..7}; do etcd_put_noise one big 1000000; done
	resize 129m
	for option in --dry-run --skip-snapshot; do
		run -4 "$lifeboat" defrag $option
		[[ $output == *"not enough disk space to defragment one"* ]]
	done
	etcd_ctl_at one get --rev 2 none
	run -4 "$lifeboat" defrag --skip-snapshot --endpoints "$(etcd_url one)"
	[[ $output == *"not enough disk space to defragment one"* ]]
	unknown=(--endpoints "$(etcd_url one)" --host-root off)
	run -0 "$lifeboat" defrag --dry-run "${unknown[@]}"
	[[ $output == *"cannot check the free space"* ]]
	run -4 "$lifeboat" defrag --dir "$folder" "${unknown[@]}"
	[[ $output == *"check that the disk of each"* && $output != *--skip-snapshot* ]]
	resize 132m
	run -0 "$lifeboat" defrag --skip-snapshot
	etcd_ctl_at one put after defrag
}

@test "a shorter retention frees space for the snapshot that was refused" {
	etcd_put_noise one big 1000000
	for hours in 5 4 3 2; do
		etcd_ctl_at one put round $hours
		snapshotd=$bin/lifeboat snap_faketime -${hours}h \
			"$lifeboat" snapshot save --dir "$folder"
	done
	resize $(($(du -sk "$host" | cut -f 1) + 1500))k
	printf 'reserve: 0\nretention: {age: 1d}\n' >config.yml
	snap_run daemon --config "$D/config.yml" --creation 1h --listen off \
		--pitr-window 0
	until_true logged snapshot-failed
	run ! logged pruned
	printf 'reserve: 0\nretention: {age: 1m, at_least: 1}\n' >config.yml
	kill -HUP "$daemon"
	until_true logged verdict=verified
}

@test "expired copies make room in a full destination" {
	long
	for hours in 4 3 2; do
		etcd_ctl_at one put round $hours
		snapshotd=$bin/lifeboat snap_faketime -${hours}h \
			"$lifeboat" snapshot save --dir "$D/other" --to "$folder"
	done
	printf '%s\n' "reserve: 1MiB" "retention: {age: 1m, at_least: 1}" \
		"destinations: [{url: $folder}]" >config.yml
	resize $(($(du -sk "$host" | cut -f 1) + 1024))k
	folder=$D/other snap_run daemon --config "$D/config.yml" --creation 1h \
		--listen off --pitr-window 0
	until_true logged ' copied .*snapshots=1'
}

@test "a snapshot that outgrows its estimate stops at the reserve" {
	long
	etcd_ctl_at one del big
	"$lifeboat" defrag --skip-snapshot
	"$lifeboat" snapshot save --dir "$folder"
	for i in {1..9}; do etcd_put_noise one "noise$i" 1400000; done
	resize 107m
	run -4 "$lifeboat" snapshot save --dir "$folder" --reserve 100MiB
	[[ $output == *"up to $((100 << 20)) are needed"* ]]
	no_parts "$host/snapshots"
}

# An extra snapshot waits 50 times as long as the preceding snapshot took.
sleep_until_extra_is_allowed() {
	sleep $(($(sed -n 's/.* snapshot name=.* ms=\([0-9]*\).*/\1/p' "$log" | tail -n 1) / 20))
}

@test "an extra snapshot displaces none, stays local, and gives way first" {
	local extra

	printf '%s\n' "reserve: 100MiB" "retention: {count: 1, age: 0, at_least: 1}" \
		"extra_snapshot_after: 1KiB" "reconcile: {every: 1s}" \
		"destinations: [{url: $D/other}]" >config.yml
	extras() { "$lifeboat" snapshot list --dir "$1" --json | jq -c 'map(.extra | values)'; }
	saved() { [ "$(extras "$folder")" = "$1" ]; }
	snap_run daemon --config "$D/config.yml" --creation 1d --listen 127.0.0.1:0
	until_true logged verdict=verified
	etcd_put_noise one big 2000
	sleep_until_extra_is_allowed
	until_true logged 'snapshot-needed.*slow to replay'
	until_true saved '[false,true]'
	extra=$("$lifeboat" snapshot list --dir "$folder" -q | tail -n 1)
	etcd_put_noise one big 2000
	etcd_ctl_at one put /extra value
	until_true "$lifeboat" get latest /extra -o raw --dir "$D/other"
	run -0 "$lifeboat" get latest /extra -o raw --dir "$folder"
	[[ $output == *"$extra"*value ]]
	until_true logged changes-proven
	until_true curl -sf "$(metrics_url)/healthz"
	[ "$(extras "$D/other")" = '[false]' ]

	kill -USR1 "$daemon"
	until_true saved '[true,false]'
	resize 120m
	until_true saved '[false]'
	[ "$("$lifeboat" get latest /extra -o raw --dir "$folder")" = value ]
}

@test "an extra snapshot is copied if the change log is much larger" {
	long
	printf '%s\n' "reserve: 1MiB" "extra_snapshot_after: 1MiB" "reconcile: {every: 1s}" \
		"destinations: [{url: $D/other}]" >config.yml
	etcd_ctl_at one del --prefix ''
	snap_run daemon --config "$D/config.yml" --creation 1d --listen 127.0.0.1:0
	until_true logged ' copied .*snapshots=1'
	etcd_put_noise one big 1000000
	etcd_ctl_at one del big
	etcd_ctl_at one put /copied value
	until_true "$lifeboat" get latest /copied -o raw --dir "$D/other"
	"$lifeboat" defrag --skip-snapshot
	etcd_put_noise one big 60000
	has_extra() { "$lifeboat" snapshot list --dir "$D/other" --json | jq -e 'any(.extra)'; }
	sleep_until_extra_is_allowed
	until_true has_extra
	until_true curl -sf "$(metrics_url)/healthz"
	[ "$("$lifeboat" get latest /copied -o raw --dir "$D/other")" = value ]
}
