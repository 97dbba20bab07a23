#!/usr/bin/env bats
# Following the advice of `lifeboat doctor` restores health and every key; see
# oracle/advice.py.  ADVICE_STAGINGS selects the failures of the long test.
# shellcheck disable=SC2154,SC1091

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_installed >/dev/null
	oldest=$(etcd_installed | head -n 1)
	work=$BATS_TEST_TMPDIR
	wrapper=()
}

follow_advice() { # VERSION STAGING...
	echo "etcd $1"
	"${wrapper[@]}" python3 -B "$BATS_TEST_DIRNAME/oracle/advice.py" \
		"$etcd_root/${BUILD:-build}/lifeboat" "$(etcd_bin "$1")" \
		"$(etcd_bin "$oldest")" "$work" "$(etcd_ports 8 | paste -sd ,)" \
		"${@:2}" 3>&-
}

@test "the advice recovers a survivor, a member without a WAL and a forced member" {
	follow_advice "$(etcd_versions | tail -n 1)" stopped_survivor \
		deleted_wal torn_copy forced_member_is_damaged
}

@test "the advice recovers from every failure of files, members and quota" {
	long
	for version in $(etcd_versions); do
		# shellcheck disable=SC2086  # a list of names
		follow_advice "$version" ${ADVICE_STAGINGS:-unprivileged}
	done
}

@test "the advice repairs a full disk, a wrong owner and a lost address" {
	long
	[ "$(id -u)" -eq 0 ] || skip "mounting and changing users need root"
	# etcd's user must be able to reach its directory.
	chmod 755 "$work"
	# shellcheck disable=SC2016  # arguments of sh
	wrapper=(unshare --mount --net sh -c
		'ip link set lo up && mount --bind "$0" /mnt && exec "$@"' "$work")
	work=/mnt
	for version in $(etcd_versions); do
		follow_advice "$version" failed_defragmentation restored_by_root \
			lost_address
	done
}

@test "the advice undoes a downgrade" {
	long
	version=$(etcd_versions | tail -n 1)
	[ "${version%.*}" != "${oldest%.*}" ] || skip "it needs two release series"
	follow_advice "$version" downgraded_image
}
