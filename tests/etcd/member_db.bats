#!/usr/bin/env bats
# A member's own database after a crash: data loss is detected and refused.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	D=$BATS_TEST_TMPDIR
}

teardown() { etcd_teardown; }

# Start a new server. Sets $member to its member directory, $db to its database.
start() { # VERSION [ETCD-OPTION...]
	etcd_start one "$1" "$etcd_dir/$1" --unsafe-no-fsync -- "${@:2}"
	member=$(etcd_home one)/data/member
	db=$member/snap/db
}

put_keys() { # FROM TO
	local i

	for i in $(seq "$1" "$2"); do etcd_ctl_at one put "k$i" x >/dev/null; done
}

# Stop the server with BEFORE keys in its database and AFTER keys in its WAL.
lose_writes() { # BEFORE AFTER
	put_keys 1 "$1"
	etcd_stop one
	cp "$db" "$D/older.db"
	etcd_relaunch one
	etcd_wait one
	put_keys $(($1 + 1)) "$2"
	etcd_stop one
	cp "$db" "$D/complete.db"
	cp "$D/older.db" "$db"
}

data_dir() { # EXIT FILE [OPTION...]
	rm -rf "$D/new"
	run --separate-stderr "$restore" data-dir "$2" --no-digest -d "$D/new" \
		--json "${@:3}"
	echo "$stderr"
	[ "$status" -eq "$1" ]
	[ "$1" -eq 0 ] || [ ! -e "$D/new" ]
}

# Every command reports the loss, and only --accept-loss overrides it.
is_refused() { # FILE TEXT
	data_dir 3 "$1"
	[[ $stderr == *"$2"*"hint: "*"--accept-loss"* ]]
	data_dir 3 "$1" --compact
	run -3 --separate-stderr "$restore" get "$1" /k1
	[[ -z $output && $stderr == *"$2"* ]]
	run -3 --separate-stderr "$restore" status "$1"
	[[ $output == *"; damaged"*"data loss "*"$2"* && $output != *intact* ]]
	run -3 --separate-stderr "$restore" status "$1" --json
	[ "$(jq -r .verdict <<<"$output")" = damaged ]
	run -3 "$restore" verify "$1"
	[[ $output == *", damaged: "*"$2"* ]]
	run -3 "$snapshotd" verify --dir "$folder" "$1"
	[[ $output == *"$2"* ]]
	run -0 --separate-stderr "$restore" ls "$1" --accept-loss
	[[ $stderr == *"warning: accepted loss: "*"$2"* ]]
	run -0 "$restore" diff "$1" "$1" --accept-loss
	data_dir 0 "$1" --accept-loss
	[[ $(jq -r '.warnings[]' <<<"$output") == *"accepted loss: "*"$2"* ]]
}

is_intact() { # FILE
	run -0 "$restore" verify "$1"
	run -0 "$restore" status "$1"
	data_dir 0 "$1"
	[[ $stderr != *loss* ]]
}

zero() { # FILE OFFSET BYTES
	dd if=/dev/zero of="$1" bs="$3" count=1 seek="$2" oflag=seek_bytes \
		conv=notrunc status=none
}

offset_of() { grep -aboF -m 1 "$2" "$1" | head -n 1 | cut -d : -f 1; } # FILE TEXT

@test "a database that is behind its WAL is refused" {
	for v in $(etcd_versions); do
		start "$v"
		lose_writes 3 8
		is_refused "$db" "): it lacks up to 5 writes"
		[ "$(jq .keys <<<"$output")" -eq 3 ]
		run -3 "$restore" ls "$db" --revision 3
		# A copy has no WAL to compare it with, and that is reported.
		data_dir 0 "$D/older.db"
		[[ $stderr == *"no WAL was found next to it"* ]]

		# Writes after a damaged part of the WAL still count.
		wal=$(echo "$member"/wal/*.wal)
		zero "$wal" $(($(offset_of "$wal" k2) / 8 * 8)) 16
		data_dir 3 "$db"
		[[ $stderr == *"behind its WAL"* ]]
		# That damage does not matter if the database is complete.
		cp "$D/complete.db" "$db"
		is_intact "$db"
		[[ $stderr == *"it has every write that is in its WAL"* ]]
	done
}

@test "a database that is behind a Raft snapshot is refused without its WAL" {
	for v in $(etcd_versions); do
		start "$v" --snapshot-count 3
		lose_writes 1 8
		rm -r "$member/wal"
		data_dir 3 "$db"
		[[ $stderr == *"behind the member's Raft snapshot"* ]]
	done
}

# etcd 3.4 does not record the index of these requests even at a clean stop.
@test "requests that changed nothing are not lost writes" {
	for v in $({ etcd_installed | head -n 1; etcd_versions; } | sort -u); do
		start "$v"
		put_keys 1 2
		etcd_ctl_at one role add reader
		etcd_ctl_at one del missing
		etcd_ctl_at one del --prefix missing
		printf 'mod("k1") = "1"\n\nput k1 y\n\nget k1\n\n' |
			"$(etcd_bin "$v")/etcdctl" --endpoints "$(etcd_url one)" txn
		lease=$(etcd_ctl_at one lease grant 600 | awk '{ print $2 }')
		etcd_ctl_at one lease revoke "$lease"
		run -0 "$restore" verify "$db"
		[[ $output == *"not compared with its WAL, because etcd is running"* ]]
		etcd_stop one
		is_intact "$db"
	done
}

@test "a zeroed page inside a value is refused, but not zeros that were written" {
	for v in $(etcd_versions); do
		start "$v"
		ctl=("$(etcd_bin "$v")/etcdctl" --endpoints "$(etcd_url one)")
		put_keys 1 1
		head -c 20000 /dev/zero | "${ctl[@]}" put zeros
		{ printf LARGE; head -c 20000 /dev/zero | tr '\0' x; } |
			"${ctl[@]}" put large
		# This leaves no copy of the value in a free page.
		etcd_ctl_at one defrag
		etcd_stop one
		is_intact "$db"
		at=$(offset_of "$db" LARGE)
		cp "$db" "$D/intact.db"
		for page in $((at / 4096 + 2)) $(((at + 20000) / 4096)); do
			cp "$D/intact.db" "$db"
			zero "$db" $((page * 4096)) 4096
			is_refused "$db" \
				"zeroed page inside the value of 'large' at revision 4"
		done
		# Without the WAL, nothing shows who wrote the zeros.
		gzip <"$db" >"$D/zeroed.db.gz"
		data_dir 0 "$D/zeroed.db.gz"
		[[ $stderr == *"warning: no other copy confirms"*"'large'"* ]]
		cp "$D/intact.db" "$db"

		# A snapshot's checksum shows that its zeros are genuine.
		etcd_relaunch one
		etcd_wait one
		{ printf a; head -c 20000 /dev/zero; printf z; } |
			"${ctl[@]}" put sparse
		etcd_ctl_at one snapshot save "$D/snapshot.db"
		etcd_stop one
		is_intact "$D/snapshot.db"
	done
}

@test "a stale page is refused, but not a compaction or a revision bump" {
	for v in $(etcd_versions); do
		start "$v"
		large=$(printf '%0900d' 0)
		for i in 1 2 3 4 5 6 7 8; do
			etcd_ctl_at one put "k$i" "value-$i-$large" >/dev/null
		done
		etcd_ctl_at one defrag
		etcd_stop one
		is_intact "$db"
		# An older version of the first leaf has only its first row.
		cp "$db" "$D/stale.db"
		printf '\1' | dd of="$D/stale.db" bs=1 conv=notrunc status=none \
			seek=$(($(offset_of "$db" value-1-) / 4096 * 4096 + 10))
		is_refused "$D/stale.db" "although it was not compacted"

		etcd_relaunch one
		etcd_wait one
		etcd_ctl_at one del k8
		etcd_ctl_at one compact --physical 10
		put_keys 9 9
		etcd_stop one
		is_intact "$db"
		data_dir 0 "$db" --bump-revision 1000 --mark-compacted
		run -0 "$restore" verify "$D/new/member/snap/db"
	done
}

@test "one torn meta page is accepted with a warning" {
	for v in $(etcd_versions); do
		start "$v"
		put_keys 1 3
		# After a restart, both meta pages lead to all keys.
		etcd_restart one
		etcd_wait one
		etcd_stop one
		for page in 0 1; do
			cp "$db" "$D/torn.db"
			zero "$D/torn.db" $((page * 4096)) 512
			run -0 "$restore" verify --quiet "$D/torn.db"
			[[ $output == *"warning: one of the two meta pages is invalid"* ]]
			run -0 --separate-stderr "$restore" status "$D/torn.db"
			[[ $stderr == *"warning: one of the two meta pages"* ]]
			data_dir 0 "$D/torn.db" --compact
			data_dir 0 "$D/torn.db"
			[[ $stderr == *"warning: one of the two meta pages"* ]]
			run -0 "$restore" verify "$D/new/member/snap/db"
			[[ $output != *warning* ]]
		done
		start_on restored "$D/torn.db" --no-digest
		[ "$(etcd_ctl_at restored get --prefix k --keys-only | grep -c k)" -eq 3 ]
		etcd_stop restored
		zero "$D/torn.db" 64 16
		data_dir 3 "$D/torn.db" --accept-loss
	done
}
