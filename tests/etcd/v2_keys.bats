#!/usr/bin/env bats
# Keys of etcd's v2 API, which snapshots and rescues leave out.
# shellcheck disable=SC2154,SC1091  # set by run, lib.sh and snap.bash

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
}

teardown() { etcd_teardown; }

rescue() {
	etcd_kill old
	run -0 "${snapshotd%/*}/lifeboat" rescue --dry-run "$(etcd_home old)/data"
}

@test "snapshots and rescues warn about v2 keys, and only if there are any" {
	for version in $(etcd_versions | grep '^3\.[45]\.'); do
		etcd_start old "$version" "$etcd_dir/$version" --unsafe-no-fsync -- \
			--enable-v2 --snapshot-count 20
		snap_to old
		save --new-cluster
		[[ $verdict == verified && $stderr != *"v2 API"* ]]
		rescue
		[[ $output != *"v2 API"* ]]
		# The key is first in the WAL, and then only in a Raft snapshot.
		for request in '-XPUT app/leader?value=a' '-XGET app?quorum=true&n=[1-30]'; do
			etcd_relaunch old
			etcd_wait old
			curl -sf "${request% *}" "$(etcd_url old)/v2/keys/${request#* }"
			save
			[[ $verdict == verified && $stderr == *"v2 API, which are not backed up"* ]]
			rescue
			[[ $output == *"v2 API, which are not rescued"* ]]
		done
	done
}
