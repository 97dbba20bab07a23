#!/usr/bin/env bats
# Values that look like damage are kept, and evidence still shows real damage.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() { etcd_teardown; }

start() { # VERSION
	etcd_start one "$1" "$etcd_dir" --unsafe-no-fsync
	data=$(etcd_home one)/data
	db=$data/member/snap/db
}

put() { # KEY [SERVER]: store the standard input
	"$(etcd_bin "$v")/etcdctl" --endpoints "$(etcd_url "${2-one}")" put "$1"
}

bytes() { python3 -c "import struct, sys; sys.stdout.buffer.write($1)"; }

# Afterwards, as in an old cluster, the WAL lacks the writes so far.
purge_wal() {
	etcd_ctl_at one defrag
	etcd_ctl_at one snapshot save snapshot.db
	restore_with_same_id one snapshot.db
}

# Zero a disk block of the value that contains TEXT, in each of its copies.
lose_block() { # FILE TEXT
	local at

	grep -aboF "$2" "$1" | while IFS=: read -r at _; do
		dd if=/dev/zero of="$1" bs=4096 count=1 seek=$((at / 4096 + 1)) \
			conv=notrunc status=none
	done
}

live_hash() { etcd_ctl_at "$1" endpoint hashkv -w json | jq '.[0].HashKV.hash'; }

rescues() { # HASH SOURCE...
	rm -f rescued.db
	run --separate-stderr lifeboat rescue "${@:2}" --output rescued.db --json
	echo "$output $stderr"
	[ "$status $(jq .hashKv <<<"$output")" = "0 $1" ]
}

finds() { # EXIT CODES DIRECTORY...
	run --separate-stderr lifeboat doctor "${@:3}" --json
	echo "$output $stderr"
	[ "$status $(jq -r '[.findings[].code] | join(" ")' <<<"$output")" = "$1 $2" ]
}

@test "sparse files, archives and etcd's own files are not called damaged" {
	for v in $(etcd_versions); do
		start "$v"
		head -c 20000 "$db" | put bolt
		head -c 20000 "$data"/member/wal/*.wal | put wal
		tar -b 40 -C "$(etcd_home one)" -c args | put tar
		bytes "b'a' + bytes(20000) + b'z'" | put sparse
		hash=$(live_hash one)
		etcd_stop one
		finds 0 '' "$data"
		run -0 lifeboat snapshot verify "$db"
		[[ $output != *warning* ]]
		rescues "$hash" "$data"
		[ "$(jq -c .warnings <<<"$output")" = '[]' ]

		etcd_relaunch one
		etcd_wait one
		purge_wal
		# The previous version now looks like a damaged copy of this one.
		bytes "b'a' + bytes(9000) + b'x' * 100 + bytes(10900) + b'z'" | put sparse
		hash=$(live_hash one)
		etcd_stop one
		finds 0 database-unconfirmed-zeros "$data"
		run -0 lifeboat snapshot verify "$db"
		[[ $output == *"warning: no other copy confirms a block of zeros"* ]]
		rescues "$hash" "$data"
		[[ $(jq -r '.warnings[]' <<<"$output") == "no other copy confirms"*"block" ]]
		jq -e '.unconfirmedKeys | index("tar") and (index("sparse") | not)' <<<"$output"
	done
}

@test "numbers in a value are not taken for a page header" {
	v=$(etcd_versions | tail -n 1)
	start "$v"
	bytes "b'TABLE' + b'x' * 20000" | put table
	etcd_ctl_at one defrag
	etcd_stop one
	page=$(($(grep -aboF TABLE "$db" | cut -d : -f 1) / 4096 + 1))
	bytes "struct.pack('<QQ', $page, 2)" | dd of="$db" bs=4096 seek=$page conv=notrunc
	cp "$db" table.db
	lifeboat rescue table.db --dry-run
}

@test "a snapshot or the format of a value shows a lost block without the WAL" {
	for v in $(etcd_versions); do
		start "$v"
		bytes "b'SPARSE' + b'x' * 9000 + bytes(20000)" | put sparse
		bytes "b'k8s:enc:aescbc:v1:SECRET:' + b'x' * 9000" | put secret
		purge_wal
		echo x | put later
		hash=$(live_hash one)
		rm snapshot.db
		etcd_ctl_at one snapshot save snapshot.db
		etcd_stop one
		lose_block "$db" SPARSE
		rescues "$hash" "$data" snapshot.db
		lose_block "$db" SECRET
		finds 3 database-zeroed-value "$data"
		run -3 lifeboat snapshot verify "$db"
		[[ $output == *"'secret'"*"no longer parses"* ]]
		run -3 lifeboat rescue "$data" --dry-run
		rescues "$hash" "$data" snapshot.db
	done
}

@test "another member shows that zeros are a lost block" {
	long "another cluster"
	v=$(etcd_versions | tail -n 1)
	start "$v"
	bytes "b'SPARSE' + b'x' * 9000 + bytes(20000)" | put sparse
	etcd_ctl_at one snapshot save snapshot.db
	etcd_cluster_start "$v" "$etcd_dir" 2
	option() { tr '\0' '\n' <"$etcd_dir/$1/args" | sed -n "/^$2\$/{N;s/\n/=/p}"; }
	for m in m1 m2; do
		etcd_kill $m
		rm -r "$etcd_dir/$m/data"
		lifeboat restore data-dir ./snapshot.db --name $m "$(option $m --data-dir)" \
			"$(option $m --initial-cluster)" "$(option $m --initial-advertise-peer-urls)"
	done
	for m in m1 m2; do etcd_relaunch $m; done
	etcd_wait m1 m2
	echo x | put later m1
	etcd_wait m1 m2
	hash=$(live_hash m1)
	for m in m1 m2; do etcd_stop $m; done
	lifeboat doctor "$etcd_dir"/m[12]/data
	lose_block "$etcd_dir/m2/data/member/snap/db" SPARSE
	run -3 lifeboat doctor "$etcd_dir"/m[12]/data
	[[ $output == *"m2"*": its data is wrong"* ]]
	rescues "$hash" "$etcd_dir"/m[12]/data
}
