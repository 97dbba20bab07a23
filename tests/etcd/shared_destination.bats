#!/usr/bin/env bats
# Several nodes use one destination, and none deletes what the others need.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

setup() {
	one_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$D" || return 1
	mkdir nas
	printf '%s\n' "destinations: [{name: nas, url: $D/nas}]" \
		'retention: {count: 1, at_least: 1, age: 0}' >snapshotd.yml
	export LIFEBOAT_CONFIG=$D/snapshotd.yml
}

start_node() { # NAME [OPTION...]
	folder=$D/$1
	mkdir -p "$folder"
	snap_run daemon --config "$LIFEBOAT_CONFIG" --node "$1" --creation 365d \
		--listen 127.0.0.1:0 --changes 1s "${@:2}"
	until_true has_uploaded 1
}

stop_node() {
	kill -TERM "$daemon"
	snap_wait
}

uploads() { grep -c 'copied .*snapshots=[1-9]' "$log"; }
has_uploaded() { [ "$(uploads)" -ge "$1" ]; }

next_snapshot() {
	local n

	n=$(uploads)
	sleep 1
	kill -USR1 "$daemon"
	until_true has_uploaded $((n + 1))
}

start_kubernetes() { # UID
	etcd_ctl_at kube put /registry/namespaces/kube-system "{\"apiVersion\":\"v1\",
		\"kind\":\"Namespace\",\"metadata\":{\"uid\":\"$1\"}}"
}

# Two days ago, a node stored a snapshot, a later change, and a change log that
# ends long before both. Then the node and etcd's data were lost.
lose_cluster() {
	etcd_start kube "$(etcd_versions | tail -n 1)" "$D/kube" --unsafe-no-fsync
	snap_to kube
	start_kubernetes first
	snap_faketime -2d start_node old
	until_true logged following
	etcd_ctl_at kube put /last precious
	until_true lifeboat get nas:latest /last -o raw
	stop_node
	touch -d '2 days ago' nas/*
	sha256sum nas/* >last-state
	early=nas/20200101T000000Z-x-r000000000002.changes
	cp nas/*.changes "$early"
	touch -d 2020-01-01 "$early"
	timeline=$(lifeboat snapshot list --destination nas --json | jq -r '.[0].timeline')
	etcd_stop kube
	rm -r old "$(etcd_home kube)/data"
}

@test "reinstalled nodes keep the lost cluster's backups, and report the loss" {
	lose_cluster
	etcd_relaunch kube
	etcd_wait kube
	start_kubernetes second
	"$probe" "${to[@]}" fill 20 10
	start_node new
	next_snapshot
	next_snapshot
	# A periodic check can upload a snapshot before the run that prunes.
	until_true logged 'copied .*removed=[1-9]'
	sha256sum -c last-state
	[ -e "$early" ]
	logged "data-lost .*destination 'nas'"
	curl -s "$(metrics_url)/metrics" | grep -x 'lifeboat_data_lost 1'
	run -4 lifeboat get nas:latest /last
	[[ $output == *"--timeline $timeline"* ]]

	save --accept-reset --node new
	until_true curl -fs "$(metrics_url)/healthz"
	next_snapshot
	curl -fs "$(metrics_url)/healthz"
	[ "$(lifeboat get nas:latest /last -o raw --timeline "$timeline")" = precious ]
}

@test "after a restore onto new nodes, old change logs expire but the last state stays" {
	lose_cluster
	lifeboat restore data-dir nas:latest --data-dir "$(etcd_home kube)/data" \
		--bump-revision 1000 --mark-compacted
	etcd_relaunch kube
	etcd_wait kube
	start_node new
	next_snapshot
	until_true test ! -e "$early"
	sha256sum -c last-state
	curl -fs "$(metrics_url)/healthz"

	# The restored cluster has another ID, and is lost too.
	etcd_ctl_at kube put /last newer
	next_snapshot
	stop_node
	etcd_stop kube
	rm -r new "$(etcd_home kube)/data"
	etcd_relaunch kube
	etcd_wait kube
	start_kubernetes third
	start_node new
	logged data-lost
	run -4 lifeboat get nas:latest /last
	timeline=$(grep -oP 'with --timeline \K\S+' <<<"$output")
	[ "$(lifeboat get nas:latest /last -o raw --timeline "$timeline")" = newer ]
}

@test "a host that joins another cluster does not upload its former snapshots" {
	mkdir m
	echo 'node: m' >local.yml
	for name in former kube; do
		etcd_start $name "$(etcd_versions | tail -n 1)" "$D/$name" --unsafe-no-fsync
		snap_to $name
		etcd_ctl_at $name put /state $name
		LIFEBOAT_CONFIG=local.yml "$snapshotd" save --dir m "${to[@]}" \
			--name $name --new-cluster
	done
	start_node m
	cmp {m,nas}/kube.tar.zst
	[ ! -e nas/former.tar.zst ]
}

@test "the snapshots that matter from before a restore are uploaded and repaired" {
	etcd_start kube "$(etcd_versions | tail -n 1)" "$D/kube" --unsafe-no-fsync
	snap_to kube
	mkdir m
	echo 'node: m' >local.yml
	for name in pinned named plain last; do
		etcd_ctl_at kube put /state $name
		given=()
		[ $name != named ] || given=(named)
		LIFEBOAT_CONFIG=local.yml "$snapshotd" save --dir m "${to[@]}" \
			"${given[@]/#/--name=}"
	done
	generated=(m/2*.tar.zst)
	mv nas away
	lifeboat snapshot pin "${generated[0]}"
	etcd_kill kube
	rm -r "$(etcd_home kube)/data"
	lifeboat restore data-dir m/named --data-dir "$(etcd_home kube)/data" \
		--safe-revision now
	etcd_relaunch kube
	etcd_wait kube
	LIFEBOAT_CONFIG=local.yml "$snapshotd" save --dir m "${to[@]}" --new-cluster
	mv away nas

	echo 'reconcile: {every: 1s}' >>snapshotd.yml
	start_node m
	for file in "${generated[0]}" m/named.tar.zst "${generated[2]}"; do
		cmp "$file" "nas/${file#m/}"
	done
	[ ! -e "nas/${generated[1]#m/}" ]
	[ "$(lifeboat get nas:latest /state -o raw)" = named ]
	rm nas/named.tar.zst
	until_true logged 'copy-repaired .*file=named'
	cmp {m,nas}/named.tar.zst
}

pinned_copies() {
	lifeboat snapshot list --destination nas --json |
		jq -r '.[] | select(.pinned) | .file' | xargs
}

@test "a local pin reaches the copy, and unpin leaves the destination's own pins" {
	for name in a b c; do
		lifeboat snapshot save $name --dir "$folder" "${to[@]}"
	done
	lifeboat snapshot pin nas:a
	lifeboat snapshot pin --dir "$folder" a b c
	lifeboat snapshot pin nas:b
	[ "$(pinned_copies)" = "a.tar.zst b.tar.zst c.tar.zst" ]
	lifeboat snapshot unpin --dir "$folder" a b c
	[ "$(pinned_copies)" = "a.tar.zst b.tar.zst" ]

	# The daemon makes up for a destination that was unreachable.
	mv nas away
	run -0 lifeboat snapshot pin --dir "$folder" c
	[[ $output == *"warning: cannot pin the copy in 'nas'"* ]]
	mv away nas
	snap_run daemon --config "$LIFEBOAT_CONFIG" --creation 1d --listen off
	until_true logged copied
	[ "$(pinned_copies)" = "a.tar.zst b.tar.zst c.tar.zst" ]
}

@test "a destination keeps its pins and rules when it is named by a path" {
	echo "dir: $folder" >>snapshotd.yml
	for name in a b c; do
		lifeboat snapshot save $name "${to[@]}"
	done
	cp -a "$folder" other
	lifeboat snapshot pin nas:a b other/b c nas/c
	lifeboat snapshot unpin a other/b c
	[ "$(pinned_copies)" = "a.tar.zst b.tar.zst c.tar.zst" ]
	lifeboat snapshot unpin nas/a nas/b nas:c
	run -4 lifeboat snapshot delete nas/b
	[[ $output == *"pinned in '$folder'"* ]]

	sed -i 's/name: nas/&, retention: {count: 9}/' snapshotd.yml
	run -4 lifeboat snapshot prune --delete-named --dir nas
	lifeboat snapshot prune --delete-named --destination ./nas
	sed -i 's/name: nas/&, append_only: true/' snapshotd.yml
	for command in 'delete nas/a' 'delete a --dir nas' 'delete a --destination ./nas' \
		'prune --dir nas' 'prune --destination ./nas'; do
		# shellcheck disable=SC2086
		run -4 lifeboat snapshot $command
		[[ $output == *append_only* ]]
	done
	lifeboat snapshot verify nas:{a,b,c}
}
