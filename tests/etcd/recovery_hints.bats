#!/usr/bin/env bats
# Recovery targets as operators type them, and the hints for a near miss.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
	put namespaces/shop Namespace shop                       # revision 2
	put configmaps/shop/a ConfigMap a '"namespace":"shop"'   # 3
	take before
	put configmaps/shop/b ConfigMap b '"namespace":"shop"'   # 4
}

teardown() { etcd_teardown; }

put() { # KEY KIND NAME [METADATA]
	etcd_ctl_at live put "/registry/$1" "{\"apiVersion\":\"v1\",
		\"kind\":\"$2\",\"metadata\":{\"name\":\"$3\"${4:+,$4}}}" >/dev/null
}

take() { # NAME
	"${restore%restore}snapshotd" save --dir "$folder" --name "$1" \
		--endpoints "$(etcd_url live)" >/dev/null
}

record() { # FIRST LAST NODE
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" "$@" >/dev/null
}

# Revisions 5 to 7: as in Kubernetes, the Namespace outlives its contents.
empty_namespace() {
	local terminating='"deletionTimestamp":"2026-01-01T10:00:00Z"'

	put namespaces/shop Namespace shop "$terminating"
	etcd_ctl_at live del --prefix /registry/configmaps/shop/ >/dev/null
	put namespaces/shop Namespace shop "$terminating"
}

# Revisions 5 to 9.
delete_namespace() {
	empty_namespace
	etcd_ctl_at live del /registry/namespaces/shop >/dev/null
	put namespaces/workshop Namespace workshop
}

expect_retry() { # SNAPSHOT
	run -6 --separate-stderr "$restore" undelete "$1" -n shop
	[ -z "$output" ]
	[[ $stderr == *"namespace 'shop' was deleted at revision 5; retry with --revision 4"$'\n'*"without a snapshot"* ]]
	run -0 --separate-stderr "$restore" undelete "$1" -n shop --revision 4
	[[ $output == *"name: a"*"name: b"* && $stderr != *warning* ]]
}

@test "undelete names the revision before a namespace's deletion began" {
	delete_namespace
	record 4 9 a
	expect_retry "$folder/latest"
	run -6 "$restore" undelete "$folder/latest" cm -n shop --at now
	[[ $output == *"retry with --revision 4 instead of --at"* ]]
	run -6 "$restore" undelete "$folder/latest" "$folder/latest" -n workshop
	[[ $output == *"has no objects in namespace 'workshop'"* ]]
	run -6 "$restore" undelete "$folder/latest" -n nowhere
	[[ $output == *"has no objects in namespace 'nowhere'"* ]]
	run -6 "$restore" ls "$folder/latest" -n shop
	[[ $output == *"'lifeboat undelete -n shop' recovers it"* ]]
}

@test "a namespace that is empty but still Terminating gets the same hint" {
	empty_namespace
	record 4 7 a
	expect_retry "$folder/latest"
}

@test "the deletion is found after compaction and a newer snapshot" {
	delete_namespace
	record 4 9 a
	put other/key Other key
	etcd_ctl_at live compact --physical 10 >/dev/null
	take after
	expect_retry "$folder/latest"
}

@test "the deletion is found in a snapshot's own history, unless it is compacted" {
	delete_namespace
	etcd_ctl_at live snapshot save "$etcd_dir/a.db"
	expect_retry "$etcd_dir/a.db"
	etcd_ctl_at live compact --physical 7 >/dev/null
	etcd_ctl_at live snapshot save "$etcd_dir/b.db"
	run -6 "$restore" undelete "$etcd_dir/b.db" -n shop
	[[ $output == *"deleted at or before revision 7"*"use an older snapshot"* ]]
}

@test "undelete never mistakes 'latest' for a kind" {
	echo "dir: $etcd_dir/missing" >"$etcd_dir/config.yml"
	LIFEBOAT_PLACES=$etcd_dir/config.yml run ! --separate-stderr \
		"$restore" undelete "$folder/latest" latest -n shop
	[[ -z $output && $stderr != *"has no latest"* ]]
}

@test "--at and --since take relative times" {
	record 4 4 a
	run -0 "$restore" ls "$folder/latest" --at now
	[[ $output == *configmaps/b* ]]
	run -6 "$restore" ls "$folder/latest" --at 10m
	[[ $output == *"is outside the recovery window"* ]]
	run -0 "$restore" log "$folder" --since "10 minutes ago"
	[[ $output == *configmaps/b* ]]
}

@test "a wrong CA is not reported as an etcd outage" {
	etcd_start secure "$(etcd_versions | tail -n 1)" "$etcd_dir/secure" --tls
	make_pki "$etcd_dir/other"
	snap_to secure
	run -1 "$restore" member --endpoints "${to[1]}" \
		--cacert "$etcd_dir/other/ca.crt" "${to[@]:4}"
	[[ $output == *"TLS: "* && $output != *hint:* ]]
}
