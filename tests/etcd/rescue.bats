#!/usr/bin/env bats
# `lifeboat rescue` on the files of real etcd members; see oracle/rescue*.py.
#
# The seed is fixed, or random with LIFEBOAT_LONG.  RESCUE_SEED repeats a run.
# A failed damage trial leaves its files in TMPDIR, and prints their path.
# shellcheck disable=SC2154,SC1091

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/rescue.bash"
}

trials() { # MODE COUNT LONG-COUNT
	local version seed=1 count=$2

	etcd_installed >/dev/null
	for version in $(etcd_versions); do
		[ -z "${LIFEBOAT_LONG-}" ] || seed=$RANDOM count=$3
		seed=${RESCUE_SEED:-$seed}
		echo "etcd $version, RESCUE_SEED=$seed"
		oracle "$version" rescue.py "$1" "$count" "$seed"
	done
}

@test "replaying a random history reproduces the hash of the live server" {
	trials replay 1 10
}

@test "recorded conflicts and unusual requests give their stored answers" {
	frozen conflicts
	frozen requests
}

@test "recorded histories with seeded damage give true verdicts and their stored answers" {
	local count=10

	[ -z "${LIFEBOAT_LONG-}" ] || count=250
	frozen trials $count
}

@test "sources that contradict each other give the right data, or a doubt" {
	long "its files are recorded in tests/data/rescue"
	trials conflicts 1 1
}

@test "a request that crashed etcd, was rejected, or kept a value gives the right data" {
	long "its files are recorded in tests/data/rescue"
	etcd_installed >/dev/null
	for version in $(etcd_installed); do
		echo "etcd $version"
		oracle "$version" rescue_requests.py
	done
}

@test "neither an added source nor another order makes a verdict false" {
	long "the random trials check the same properties"
	trials sources 1 6
}

@test "the verdicts about random histories with random damage are true" {
	local versions version seeds count=50 n

	long "its files are recorded in tests/data/rescue"
	etcd_installed >/dev/null
	mapfile -t versions < <(etcd_versions)
	for version in "${versions[@]}"; do
		# All versions together get at least 1,000 trials.
		seeds=$RANDOM
		for ((n = 1; n * count * ${#versions[@]} < 1000; n++)); do
			seeds+=,$RANDOM
		done
		seeds=${RESCUE_SEED:-$seeds}
		echo "etcd $version, RESCUE_SEED=$seeds"
		oracle "$version" rescue_trials.py "$seeds" "$count"
	done
}

@test "bad input is refused, and no verdict about damaged files is false" {
	long "restore_wal.bats also rescues damaged members"
	trials damage 100 100
}

@test "a promoted learner counts as a voter" {
	long "another cluster"
	trials learners 1 1
}

@test "a separate WAL directory is matched with its data directory" {
	long
	trials wal-dir 1 1
}

# Print the exit code, and the files that remain on a disk of that size.
rescue_to_disk() { # KIB NAME
	# shellcheck disable=SC2016  # arguments of sh
	unshare -m sh -c 'mount -t tmpfs -o "size=$1k" none "$2" || exit
		"$3" rescue "$4" --output "$2/$5" >/dev/null
		echo $? $(ls -A "$2")' - "$1" "$BATS_TEST_TMPDIR" \
		"$etcd_root/${BUILD:-build}/lifeboat" \
		"$etcd_root/tests/data/rke/snapshot-s2.zip" "$2"
}

@test "a location without a snapshot name is not ignored in silence" {
	run "$etcd_root/${BUILD:-build}/lifeboat" rescue --dry-run \
		"$etcd_root/tests/data/rke/snapshot-s2.zip" --dir "$BATS_TEST_TMPDIR"
	[[ $output == *"--dir adds no backups by itself"* ]]
}

@test "a full output disk is named, and no partial file remains" {
	local name size result

	unshare -m true 2>/dev/null || skip "mount namespaces are not allowed"
	for name in rescued.db rescued.tar.zst; do
		# Enlarge the disk until the file fits.
		for ((size = 4; size < 2048; size *= 2)); do
			result=$(rescue_to_disk $size $name 2>&1)
			echo "$size KiB: $result"
			[ "$result" != "0 $name" ] || break
			[[ $result == *"No space left"*"disk with more free space"$'\n1' ]]
		done
		[ "$size" -gt 4 ]
		[ "$result" = "0 $name" ]
	done
}
