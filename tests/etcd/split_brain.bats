#!/usr/bin/env bats
# Members that belong to different clusters, or that have different data.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	D=$BATS_TEST_TMPDIR
	version=$(etcd_versions | tail -n 1)
}

teardown() { etcd_teardown; }

add_flags() { printf '%s\0' "${@:2}" >>"$(etcd_home "$1")/args"; } # NAME FLAG...

flag_of() { # NAME FLAG
	grep -z -x -A 1 -e "$2" "$(etcd_home "$1")/args" | tr '\0' '\n' | sed -n 2p
}

peer_url() { flag_of "$1" --listen-peer-urls; } # NAME

cluster_id() { # NAME
	printf %x "$(etcd_ctl_at "$1" endpoint status -w fields |
		sed -n 's/^"ClusterID" : //p')"
}

start_three() {
	etcd_cluster_start "$version" "$etcd_dir/c" 3 --unsafe-no-fsync
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
}

member() { # EXIT "NAME..." [ARG...]: run it with the endpoints of these servers
	local names

	read -r -a names <<<"$2"
	run --separate-stderr env -C "$D" TMPDIR="$D" "$restore" member \
		--endpoints "$(etcd_urls "${names[@]}")" "${@:3}"
	printf '%s\n' "$output" "$stderr"
	[ "$status" -eq "$1" ]
}

# The first control plane node of kubeadm has only itself in --initial-cluster.
start_own_cluster() { # NAME [FLAG...]
	etcd_kill "$1"
	rm -r "$(etcd_home "$1")/data"
	add_flags "$1" "--initial-cluster=$1=$(peer_url "$1")" \
		--heartbeat-interval=20 --election-timeout=200 "${@:2}"
	etcd_relaunch "$1"
	etcd_wait m1 m2 m3
}

@test "a member that started its own cluster is found from any endpoint" {
	start_three
	start_own_cluster m1
	main_id=$(cluster_id m2) other_id=$(cluster_id m1)
	for order in "m1 m2 m3" "m2 m3 m1" "m1 m3" m2; do
		member 3 "$order"
		[[ $output == *$'\nm1      foreign '* && $output != *"the cluster is healthy"* ]]
		[[ $output == *"cluster $main_id: revision 2, leader m"[23]", members m"?" m"?" m"?$'\n'* ]]
		[[ $output == *"cluster $other_id: revision 1, leader m1, members m1"$'\n'* ]]
		[[ $output == *"to keep cluster $main_id, stop etcd on m1, then run 'lifeboat member replace NAME"* ]]
		for lost in m1 m2; do
			member 4 "$order" $lost
			[[ $stderr == *"split brain: "*"$other_id"*"hint: to keep cluster $main_id, stop etcd on m1"* ]]
		done
	done
	member 3 "m1 m2" --json
	[ "$(jq -c '[.clusterId, .splitBrain, .majority, (.clusters | length)]' \
		<<<"$output")" = "[\"$main_id\",true,true,2]" ]
	[ "$(etcd_ctl_at m2 member list | wc -l)" -eq 3 ]

	# With another token, it also has another member ID.
	start_own_cluster m1 --initial-cluster-token=other
	member 3 m2
	[[ $output == *"stop etcd on m1, then run 'lifeboat member replace NAME"* ]]
}

@test "no cluster is recommended when the one with the data has no leader" {
	long
	start_three
	start_own_cluster m1
	etcd_kill m3
	has_no_leader() { ! curl -sf "$(etcd_url m2)/metrics" | grep -qx 'etcd_server_has_leader 1'; }
	until_true has_no_leader
	for order in "m1 m2" "m2 m1"; do
		member 3 "$order"
		[ "$(grep -cE '^(m1 +foreign|m2 +no leader|m3 +unreachable) ' <<<"$output")" -eq 3 ]
		[[ $output == *"decide which cluster has the data to keep"* ]]
		[[ $output != *"to keep cluster"* ]]
	done
}

@test "two leaders with one cluster ID are a split brain" {
	long
	start_three
	etcd_stop m1
	# Use another peer port, so that the others do not learn of their
	# removal.
	add_flags m1 --force-new-cluster \
		"--listen-peer-urls=http://127.0.0.1:$(etcd_ports 1)" \
		--heartbeat-interval=20 --election-timeout=200
	etcd_relaunch m1
	etcd_wait m1 m2 m3
	[ "$(cluster_id m1)" = "$(cluster_id m2)" ]
	for order in "m1 m2" "m2 m3 m1"; do
		member 3 "$order"
		[[ $output == *"SPLIT BRAIN"*"stop etcd on m1, then run 'lifeboat member replace NAME"* ]]
	done
}

@test "a member with different data is named" {
	start_three
	member 0 m1 --json
	[ "$(jq -c '[.members[].data] | unique' <<<"$output")" = '["same"]' ]
	etcd_ctl_at m3 get canary
	etcd_stop m3
	sed -i s/THE-VALUE-THAT-CHANGES/the-value-that-changed/g \
		"$(etcd_home m3)/data/member/snap/db"
	etcd_relaunch m3
	etcd_wait m1 m2 m3
	member 3 m1
	[[ $output == *"3 of 3 members respond: the data differs on m3"$'\n'"next: stop etcd there"* ]]
}

@test "a member that was never started is named by its ID" {
	long
	start_three
	added() {
		etcd_ctl_at m1 member add m4 \
			--peer-urls "http://127.0.0.1:$(etcd_ports 1)"
	}
	until_true added
	id=$(etcd_ctl_at m1 member list | sed -n 's/, unstarted, .*//p')
	member 1 m1
	[[ $output == *"  $id: it has no client URL"* ]]
	snap_to m1
	save
	[[ $stderr == *"member $id could not be compared"* ]]
}

# ---- restoring several members

id_from() { # FILE [OPTION...]: the cluster ID that one of two members gets
	rm -rf "$D/d"
	"$restore" data-dir "$1" -d "$D/d" --json --name a \
		--initial-cluster a=http://a:1,b=http://b:1 --initial-cluster-token t \
		--initial-advertise-peer-urls http://a:1 "${@:2}" | jq -er .cluster_id
}

@test "the cluster ID depends on the data, not on the snapshot file" {
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	snapshot() { etcd_ctl_at one snapshot save "$D/$1.db"; }
	etcd_ctl_at one put k old
	etcd_ctl_at one put k VALUE-1
	snapshot first
	etcd_ctl_at one lease grant 600
	etcd_ctl_at one compaction --physical 3
	etcd_ctl_at one defrag
	snapshot same
	etcd_ctl_at one role add reader
	snapshot role
	etcd_ctl_at one put k VALUE-1
	snapshot later
	head -c -32 "$D/first.db" | sed s/VALUE-1/VALUE-2/g >"$D/value.db"

	id=$(id_from "$D/first.db")
	[ "$(id_from "$D/same.db")" = "$id" ]
	[ "$(id_from "$D/same.db" --compact)" = "$id" ]
	{
		echo "$id"
		id_from "$D/role.db"
		id_from "$D/later.db"
		id_from "$D/value.db" --no-digest
		id_from "$D/first.db" --bump-revision 5 --mark-compacted
	} >"$D/ids"
	[ "$(sort -u "$D/ids" | wc -l)" -eq 5 ]
}

@test "a member that was restored from other data cannot join" {
	long "another cluster"
	start_three
	etcd_ctl_at m1 snapshot save "$D/m3.db"
	etcd_ctl_at m1 put later 1
	for m in m1 m2; do
		etcd_ctl_at $m get later
		etcd_ctl_at $m snapshot save "$D/$m.db"
	done
	for m in m1 m2 m3; do etcd_kill $m; done
	for m in m1 m2 m3; do
		rm -r "$(etcd_home $m)/data"
		"$restore" data-dir "$D/$m.db" -d "$(etcd_home $m)/data" --name $m \
			--initial-cluster "$(flag_of $m --initial-cluster)" \
			--initial-advertise-peer-urls "$(peer_url $m)" \
			--initial-cluster-token restored-1 \
			--bump-revision 1000 --mark-compacted
		etcd_relaunch $m
	done
	etcd_wait m1 m2
	until_true grep -q 'cluster ID mismatch' "$(etcd_home m3)/log"
	etcd_ctl_at m1 put after restore
	run ! etcd_ctl_at m3 --command-timeout 500ms --dial-timeout 500ms get after
}
