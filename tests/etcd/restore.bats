#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031
# lifeboat-restore data-dir: real servers start from the restored directory and
# serve the snapshot's data.

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/etcd/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	restore=$etcd_root/${BUILD:-build}/lifeboat-restore
}

teardown() { etcd_teardown; }

# ---- snapshots to restore from

# Create a history on a server of VERSION, and write its snapshot, keys and
# revision to $etcd_dir/VERSION.{db,kvs,rev}. They are cached for the whole
# file.
make_source() { # VERSION
	local v=$1 i lease

	[ ! -e "$etcd_dir/$v.db" ] || return 0
	if [ -e "$BATS_FILE_TMPDIR/$v.db" ]; then
		cp "$BATS_FILE_TMPDIR/$v".* "$etcd_dir"
		return 0
	fi
	etcd_start "src$v" "$v" "$etcd_dir/source" --unsafe-no-fsync
	for i in $(seq 40); do
		etcd_ctl_at "src$v" put "k$((i % 13))" "value $i" >/dev/null
	done
	etcd_ctl_at "src$v" put big "$(head -c 50000 /dev/zero | tr '\0' x)" \
		>/dev/null
	etcd_ctl_at "src$v" del k3 >/dev/null
	etcd_ctl_at "src$v" compaction 20 >/dev/null
	lease=$(etcd_ctl_at "src$v" lease grant 3600 | awk '{ print $2 }')
	etcd_ctl_at "src$v" put --lease "$lease" leased x >/dev/null
	etcd_ctl_at "src$v" put last one >/dev/null
	keys_of "src$v" >"$etcd_dir/$v.kvs"
	[ "$(jq length "$etcd_dir/$v.kvs")" -ge 14 ]
	revision_of "src$v" >"$etcd_dir/$v.rev"
	etcd_ctl_at "src$v" snapshot save "$etcd_dir/$v.db" >/dev/null
	etcd_stop "src$v"
	cp "$etcd_dir/$v".{kvs,rev,db} "$BATS_FILE_TMPDIR"
}

keys_of() { # NAME: every key with value, revisions, version and lease
	etcd_ctl_at "$1" get "" --from-key -w json | jq -S '.kvs'
}

revision_of() { # NAME
	etcd_ctl_at "$1" get nothing -w json | jq .header.revision
}

hash_of() { # NAME: HashKV of that member at its current revision
	etcd_ctl_at "$1" endpoint hashkv -w json |
		jq -r '.[0].HashKV | "\(.hash) \(.compact_revision)"'
}

# ---- restored members

# Restore FILE with OPTIONs for COUNT members m1, m2, ... in DIR, and start them
# with etcd VERSION. The JSON reports go to DIR/m1.json and so on.
restore_and_start() { # FILE VERSION DIR COUNT [OPTION...]
	local file=$1 v=$2 dir=$3 count=$4 ports i names=() cluster='' peer

	shift 4
	mapfile -t ports < <(etcd_ports $((2 * count)))
	for ((i = 0; i < count; i++)); do
		cluster+=${cluster:+,}m$((i + 1))=http://127.0.0.1:${ports[2 * i + 1]}
	done
	echo "$cluster" >"$dir.cluster"
	for ((i = 0; i < count; i++)); do
		names+=("m$((i + 1))")
		peer=http://127.0.0.1:${ports[2 * i + 1]}
		etcd_prepare "m$((i + 1))" "$v" "$dir/m$((i + 1))" http \
			"${ports[2 * i]}" "${ports[2 * i + 1]}" "$cluster"
		"$restore" data-dir "$file" --data-dir "$dir/m$((i + 1))/data" \
			--name "m$((i + 1))" --initial-cluster "$cluster" \
			--initial-cluster-token fresh \
			--initial-advertise-peer-urls "$peer" \
			--json "$@" >"$dir/m$((i + 1)).json" || return 1
	done
	for ((i = 0; i < count; i++)); do
		etcd_launch "m$((i + 1))" "$v" "$dir/m$((i + 1))" \
			"http://127.0.0.1:${ports[2 * i]}"
	done
	if ! etcd_wait "${names[@]}"; then
		tail -n 5 "$dir"/m*/log >&2
		return 1
	fi
}

stop_members() { # COUNT
	local i

	for ((i = 1; i <= $1; i++)); do etcd_stop "m$i"; done
}

# Check that all members serve the data of SOURCE at its revision, with the hash
# that the restore predicted.
check_members() { # SOURCE DIR COUNT
	local i want

	for ((i = 1; i <= $3; i++)); do
		keys_of "m$i" >"$2/kvs"
		diff "$etcd_dir/$1.kvs" "$2/kvs"
		[ "$(revision_of "m$i")" = "$(cat "$etcd_dir/$1.rev")" ]
		want=$(jq -r '"\(.hash_kv) \(.compact_revision)"' "$2/m$i.json")
		echo "m$i: hash $(hash_of "m$i"), predicted $want"
		[ "$(hash_of "m$i")" = "$want" ]
	done
}

member_ids() { # DATA-DIR
	grep -aoE '"id":[0-9]+,"peerURLs":[^]]*' "$1"/member/wal/*0.wal | sort -u
}

# The IDs in the WAL's first records must match those of etcd's own restore. The
# exception is the ID of a multi-member cluster, which depends on the data.
check_ids() { # FILE VERSION DIR COUNT
	local cluster peer dir=$3/upstream
	local wal=member/wal/0000000000000000-0000000000000000.wal

	cluster=$(cat "$3.cluster")
	peer=${cluster#*=}
	etcd_util "$2" snapshot restore "$1" --data-dir "$dir" --name m1 \
		--initial-cluster "$cluster" --initial-cluster-token fresh \
		--initial-advertise-peer-urls "${peer%%,*}" >/dev/null 2>&1
	if [ "$4" -eq 1 ]; then
		cmp -n 56 "$dir/$wal" "$3/m1/data/$wal"
	else
		diff <(member_ids "$dir") <(member_ids "$3/m1/data")
		[ "$(member_ids "$dir" | wc -l)" -eq "$4" ]
	fi
	rm -rf "$dir"
}

check_work() { # SOURCE DIR COUNT: writes, restart, defragmentation
	local rev i

	rev=$(cat "$etcd_dir/$1.rev")
	etcd_ctl_at m1 put after restore >/dev/null
	[ "$(revision_of m1)" -eq $((rev + 1)) ]
	[ "$(etcd_ctl_at "m$3" get after --print-value-only)" = restore ]
	for ((i = 1; i <= $3; i++)); do
		etcd_restart "m$i"
		etcd_wait "m$i"
		etcd_ctl_at "m$i" defrag >/dev/null
	done
	etcd_ctl_at m1 put again x >/dev/null
	[ "$(revision_of m1)" -eq $((rev + 2)) ]
	! grep -E '"level":"(fatal|panic)"' "$2"/m*/log
}

# Print "FROM TO" pairs of versions: all pairs with LIFEBOAT_LONG, otherwise
# the newest and the oldest.
pairs() {
	local installed from to

	mapfile -t installed < <(etcd_installed)
	if [ -z "${LIFEBOAT_LONG-}" ]; then
		echo "${installed[-1]} ${installed[0]}"
		return
	fi
	for from in "${installed[@]}"; do
		for to in "${installed[@]}"; do echo "$from $to"; done
	done
}

each_pair() { # COUNT [OPTION...], with pairs in file 9
	local from to dir

	while read -r from to <&9; do
		make_source "$from"
		dir=$etcd_dir/$from-$to
		mkdir "$dir"
		echo "snapshot of $from, server $to, $1 member(s)"
		restore_and_start "$etcd_dir/$from.db" "$to" "$dir" "$@"
		check_members "$from" "$dir" "$1"
		check_ids "$etcd_dir/$from.db" "$to" "$dir" "$1"
		check_work "$from" "$dir" "$1"
		stop_members "$1"
		rm -rf "$dir"
	done
}

@test "one member starts from a snapshot of another version" {
	long "the next two tests restore one pair of versions"
	each_pair 1 9< <(pairs)
}

@test "one member starts from a database written with --compact" {
	each_pair 1 --compact 9< <(pairs)
}

@test "three members start from a snapshot of another version" {
	each_pair 3 9< <(pairs)
}

@test "a snapshot of the restored cluster restores again" {
	local v dir=$etcd_dir/a

	for v in $(etcd_versions); do
		make_source "$v"
		mkdir "$dir" "$etcd_dir/b"
		restore_and_start "$etcd_dir/$v.db" "$v" "$dir" 1
		etcd_ctl_at m1 put more x >/dev/null
		etcd_ctl_at m1 snapshot save "$etcd_dir/again.db" >/dev/null
		keys_of m1 >"$etcd_dir/again.kvs"
		revision_of m1 >"$etcd_dir/again.rev"
		etcd_stop m1
		restore_and_start "$etcd_dir/again.db" "$v" "$etcd_dir/b" 1 \
			--compact
		check_members again "$etcd_dir/b" 1
		etcd_stop m1
		rm -rf "$dir" "$etcd_dir/b" "$etcd_dir"/again.*
	done
}

@test "the manifest of a restored member has its current Raft term" {
	local v term

	v=$(etcd_installed | head -n 1)         # etcd 3.4 does not store it
	make_source "$v"
	mkdir "$etcd_dir/a"
	restore_and_start "$etcd_dir/$v.db" "$v" "$etcd_dir/a" 1
	term=$(etcd_ctl_at m1 put more x -w json | jq .header.raft_term)
	[ "$term" -gt 1 ]
	"${restore%-restore}" snapshot save --endpoints "$(etcd_url m1)" --dir "$etcd_dir/a"
	tar --zstd -xOf "$etcd_dir"/a/*.tar.zst manifest.json |
		jq -e ".database.raftTerm == $term"
}

@test "after a revision bump, watchers of old revisions get a compaction error" {
	local v dir rev option

	for v in $(etcd_versions); do
		make_source "$v"
		rev=$(cat "$etcd_dir/$v.rev")
		for option in "" --compact; do
			dir=$etcd_dir/bump
			mkdir "$dir"
			# shellcheck disable=SC2086  # may be empty
			restore_and_start "$etcd_dir/$v.db" "$v" "$dir" 3 \
				--bump-revision 1000000 --mark-compacted $option
			[ "$(jq .revision "$dir/m1.json")" -eq $((rev + 1000000)) ]
			[ "$(revision_of m2)" -eq $((rev + 1000000)) ]
			run timeout 20 bash -c "
				source '$etcd_root/tests/etcd/lib.sh'
				etcd_dir='$etcd_dir'
				etcd_ctl_at m1 watch --rev=$rev k1"
			echo "$output"
			[[ "$output" == *compacted* ]]
			run etcd_ctl_at m1 get k1 --rev="$rev"
			[[ "$output" == *compacted* ]]
			keys_of m3 >"$dir/kvs"
			diff "$etcd_dir/$v.kvs" "$dir/kvs"
			for i in 1 2 3; do
				echo "m$i: $(hash_of "m$i")"
				[ "$(hash_of "m$i")" = "$(jq -r \
					'"\(.hash_kv) \(.compact_revision)"' \
					"$dir/m$i.json")" ]
			done
			etcd_ctl_at m1 put new x >/dev/null
			[ "$(revision_of m1)" -eq $((rev + 1000001)) ]
			etcd_restart m1
			etcd_wait m1
			stop_members 3
			rm -rf "$dir"
		done
	done
}

# Put or delete about 100 of 900 keys in each transaction.
churn() { # NAME ROUNDS SEED VERSION
	local round

	for ((round = 0; round < $2; round++)); do
		awk -v seed="$3$round" 'BEGIN { srand(seed); print ""
			for (k = int(rand() * 9); k < 900; k += 9) {
				size = rand() < 0.1 ? 9000 : 300
				if (rand() < 0.2) print "del k" k
				else printf "put k%d %0" int(1 + rand() * size) "d\n", k, seed
			}
			print "\n" }' |
			ETCDCTL_API=3 "$(etcd_bin "$4")/etcdctl" txn \
				--endpoints "$(etcd_url "$1")" 3>&- | grep -x SUCCESS
	done >/dev/null
}

@test "etcd keeps working on a database from which a bump removed the history" {
	local v dir=$etcd_dir/bump name

	long "the test above also restores with a bump"
	for v in $(etcd_versions); do
		mkdir "$dir"
		etcd_start src "$v" "$dir/source" --unsafe-no-fsync
		churn src 20 1 "$v"
		etcd_ctl_at src snapshot save "$dir/db" >/dev/null
		restore_and_start "$dir/db" "$v" "$dir" 1 --bump-revision 100 \
			--mark-compacted
		diff <(keys_of src) <(keys_of m1)
		[ "$(keys_of m1 | jq length)" -gt 500 ]
		run ! grep 'resume scheduled compaction' "$dir/m1/log"

		# This compaction modifies and merges the rewritten leaves.
		for name in src m1; do
			churn $name 10 2 "$v"
			etcd_ctl_at $name compaction --physical "$(revision_of $name)"
		done
		etcd_restart m1
		etcd_wait m1
		diff <(etcd_ctl_at src get k --prefix) <(etcd_ctl_at m1 get k --prefix)
		etcd_ctl_at m1 snapshot save "$dir/later" >/dev/null
		"$restore" verify "$dir/later"
		etcd_util "$v" snapshot status "$dir/later"
		etcd_stop src
		etcd_stop m1
		rm -rf "$dir"
	done
}

@test "etcd's own tools accept the restored database" {
	local v status copy=$etcd_dir/copy.db option

	for v in $(etcd_versions); do
		make_source "$v"
		for option in "" --compact "--bump-revision 5 --mark-compacted"; do
			# shellcheck disable=SC2086
			"$restore" data-dir "$etcd_dir/$v.db" $option \
				--data-dir "$etcd_dir/d"
			cp "$etcd_dir/d/member/snap/db" "$copy"
			status=$(etcd_util "$v" snapshot status "$copy" -w json)
			echo "$v '$option': $status"
			case $option in
			--bump*) [ "$(jq .revision <<<"$status")" -eq \
				$(($(cat "$etcd_dir/$v.rev") + 5)) ] ;;
			*) [ "$(jq .revision <<<"$status")" -eq \
				"$(cat "$etcd_dir/$v.rev")" ] ;;
			esac
			[ "$(jq .totalSize <<<"$status")" -eq \
				"$(stat -c %s "$copy")" ]
			rm -rf "$etcd_dir/d" "$copy"
		done
	done
}

@test "the WAL can be restored to a separate directory" {
	local v ports url dir=$etcd_dir/separate

	for v in $(etcd_versions); do
		make_source "$v"
		mapfile -t ports < <(etcd_ports 2)
		url=http://127.0.0.1:${ports[1]}
		etcd_prepare m1 "$v" "$dir/m1" http "${ports[@]}" "m1=$url" \
			--wal-dir "$dir/wal"
		restore_with_wal_dir() {
			"$restore" data-dir "$etcd_dir/$v.db" --name m1 \
				--data-dir "$dir/m1/data" --wal-dir "$dir/wal" \
				--initial-cluster "m1=$url" \
				--initial-advertise-peer-urls "$url"
		}
		restore_with_wal_dir
		[ ! -e "$dir/m1/data/member/wal" ]
		[ "$(stat -c %a "$dir/wal")" = 700 ]
		[ "$(find "$dir" -name '*lifeboat*' | wc -l)" -eq 0 ]

		# As if killed before the last step: etcd refuses to start, and
		# the next run completes the restore.
		mv "$dir/m1/data/member/snap/db" \
			"$dir/m1/data/member/snap/db.lifeboat-part"
		stat -c '%d %i' "$dir"/wal/*.wal \
			>"$dir/m1/data/member/snap/wal.lifeboat-part"
		etcd_launch m1 "$v" "$dir/m1" "http://127.0.0.1:${ports[0]}"
		etcd_wait_exit m1
		grep -q 'failed to recover v3 backend from snapshot' "$dir/m1/log"
		restore_with_wal_dir
		etcd_launch m1 "$v" "$dir/m1" "http://127.0.0.1:${ports[0]}"
		etcd_wait m1
		keys_of m1 >"$dir/kvs"
		diff "$etcd_dir/$v.kvs" "$dir/kvs"
		etcd_stop m1

		# An existing WAL that the restore did not write is kept.
		rm -rf "$dir/m1/data"
		run restore_with_wal_dir
		[ "$status" -eq 4 ]
		[[ "$output" == *"/wal' is not empty"* ]]
		[ ! -e "$dir/m1/data" ]
		rm -rf "$dir"
	done
}

@test "a restore that is killed never leaves an incomplete data directory" {
	local v i pid dir=$etcd_dir/killed done=0 none=0 options

	v=$(etcd_versions | tail -n 1)
	make_source "$v"
	mkdir "$dir"
	for i in $(seq 60); do
		options=()
		[ $((i % 2)) = 0 ] || options=(--compact)
		"$restore" data-dir "$etcd_dir/$v.db" --data-dir "$dir/d" \
			"${options[@]}" >/dev/null 2>&1 3>&- &
		pid=$!
		sleep "0.00$((RANDOM % 10))$((RANDOM % 10))"
		kill -KILL $pid 2>/dev/null || true
		wait $pid || true
		if [ -e "$dir/d" ]; then
			done=$((done + 1))
			[ -s "$dir/d/member/snap/db" ]
			[ "$(find "$dir/d" -name '*.wal' -o -name '*.snap' |
				wc -l)" -eq 2 ]
			rm -rf "$dir/d"
		else
			none=$((none + 1))
		fi
	done
	echo "$done whole, $none absent"
	[ "$none" -gt 0 ]
	"$restore" data-dir "$etcd_dir/$v.db" --data-dir "$dir/d"
	[ "$(ls -A "$dir")" = d ]
}

@test "alarms are kept, unless --clear-alarms is given" {
	local ports url dir=$etcd_dir/alarm v

	v=$(etcd_versions | tail -n 1)
	zcat "$etcd_root/tests/data/etcd/al.db.gz" >"$etcd_dir/al.db"
	mkdir "$dir" "$dir.2"
	run restore_and_start "$etcd_dir/al.db" "$v" "$dir" 1
	[[ "$output" == *"lifeboat-restore: warning: the NOSPACE alarm is kept"* ]]
	[[ "$(etcd_ctl_at m1 alarm list)" == *NOSPACE* ]]
	curl -fsS "$(etcd_url m1)/v3/maintenance/alarm" -d '{"action": "ACTIVATE",
		"memberID": 1, "alarm": "CORRUPT"}'
	etcd_ctl_at m1 snapshot save "$etcd_dir/both.db"
	etcd_stop m1
	run restore_and_start "$etcd_dir/both.db" "$v" "$dir.2" 1 --clear-alarms
	[[ "$output" == *"warning: the CORRUPT alarm is cleared"* ]]
	[ -z "$(etcd_ctl_at m1 alarm list)" ]
	etcd_ctl_at m1 put k v
	etcd_stop m1
}

# etcd 3.6.0 to 3.6.4 derive their version from this record.
@test "the new voters are in the database" {
	local f=$etcd_dir/f.db d=$etcd_dir/d v id

	for v in 3.4.23 3.6.14; do
		zcat "$etcd_root/tests/data/etcd/snap-$v.db.gz" >"$f"
		"$restore" data-dir "$f" --data-dir "$d" --compact --json \
			--initial-cluster default=http://a:1,x=http://b:1 \
			--initial-advertise-peer-urls http://a:1 \
			>"$etcd_dir/report"
		id=$((16#$(jq -r .member_id "$etcd_dir/report")))
		id=$(printf %u "$id")
		run grep -aoE '\{"voters":\[[0-9]+,[0-9]+\],"auto_leave":false\}' \
			"$d/member/snap/db"
		echo "$v, $id: $output"
		[ "${#lines[@]}" -eq 1 ]
		[[ $output =~ [^0-9]"$id"[^0-9] ]]
		rm -r "$d"
	done
}

@test "a database that exceeds etcd's quota gives a warning" {
	local f=$etcd_dir/f.db

	zcat "$etcd_root/tests/data/etcd/tree-3.5.30.db.gz" >"$f"
	run "$restore" data-dir "$f" --data-dir "$etcd_dir/d" \
		--quota-backend-bytes 64KiB
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output == *"warning: the database size is "*" KiB, and etcd rejects writes at its quota of 64.0 KiB: start etcd with --quota-backend-bytes=1073741824 or more; --compact may make it smaller"* ]]
	run "$restore" data-dir "$f" --data-dir "$etcd_dir/d2"
	[ "$status" -eq 0 ]
	[[ $output != *quota* ]]
	run "$restore" data-dir --help
	[[ $output == *"--quota-backend-bytes=SIZE"*"(default 2"*"GiB)"* ]]
}

# ---- refusals

refused() { # EXIT TEXT ARG...
	local exit=$1 text=$2

	shift 2
	run "$restore" data-dir "$@" --data-dir "$etcd_dir/no"
	echo "$output"
	[ "$status" -eq "$exit" ]
	[[ "$output" == *"$text"* ]]
	[ ! -e "$etcd_dir/no" ]
	[ -z "$(find "$etcd_dir" -name '.no*')" ]
}

@test "damage, missing digests and non-empty targets are refused with a reason" {
	local f=$etcd_dir/f.db size

	zcat "$etcd_root/tests/data/etcd/tree-3.5.30.db.gz" >"$f"
	size=$(stat -c %s "$f")
	refused 6 "cannot open '$f.none'" "$f.none"
	refused 2 "--bump-revision and --mark-compacted must be used together" "$f" \
		--bump-revision 5
	refused 2 "member 'x' is not in the initial cluster" "$f" --name x
	refused 2 "--owner must be USER:GROUP, not '0'" "$f" --owner 0
	refused 2 "--owner: unknown user 'no-body'" "$f" --owner no-body:0
	refused 2 "--owner: unknown group 'no-body'" "$f" --owner 0:no-body
	refused 2 "invalid etcd version '3' (examples: 3.5, 3.5.16)" "$f" \
		--server-version 3
	refused 4 "etcd 3.3 cannot start from a restored data directory" "$f" \
		--server-version 3.3

	zcat "$etcd_root/tests/data/etcd/snap-3.7.1.db.gz" >"$f.new"
	run "$restore" data-dir "$f.new" --server-version 3.5.30 \
		--data-dir "$etcd_dir/new"
	[ "$status" -eq 0 ]
	[[ "$output" == *"warning: the snapshot is from etcd 3.7, and the server is older (3.5.30)"* ]]

	head -c $((size - 32)) "$f" >"$f.bare"
	refused 4 "has no trailing digest" "$f.bare"
	[[ "$output" == *"hint: a copy of member/snap/db never has one"* ]]
	run "$restore" data-dir "$f.bare" --no-digest --data-dir "$etcd_dir/ok"
	[ "$status" -eq 0 ]
	[[ "$output" == *"warning: the database has no digest"* ]]

	head -c $((size - 4128)) "$f" >"$f.short"
	refused 3 "truncated" "$f.short" --no-digest
	cp "$f" "$f.flip"
	printf 'X' | dd of="$f.flip" bs=1 seek=$((size - 1)) conv=notrunc \
		status=none
	refused 3 "database digest mismatch" "$f.flip"
	refused 3 "database digest mismatch" "$f.flip" --compact
	head -c 5000 /dev/urandom >"$f.noise"
	refused 3 "not a snapshot" "$f.noise"

	mkdir "$etcd_dir/full"
	touch "$etcd_dir/full/x"
	run "$restore" data-dir "$f" --data-dir "$etcd_dir/full"
	[ "$status" -eq 4 ]
	[[ "$output" == *"/full' is not empty"* && "$output" != *hint* ]]
	mkdir "$etcd_dir/full/member"
	run -4 "$restore" data-dir "$f" --data-dir "$etcd_dir/full"
	[[ "$output" == *"stop etcd, then move the data aside:"*"find "* ]]
	rmdir "$etcd_dir/full/member"
	[ "$(ls -A "$etcd_dir/full")" = x ]

}

# A data directory that comes with a package or volume belongs to etcd's user.
@test "an empty data directory keeps its owner and mode, and new files get its owner" {
	local f=$etcd_dir/f.db d=$etcd_dir/home/data

	chmod 755 "$etcd_dir"
	zcat "$etcd_root/tests/data/etcd/tree-3.5.30.db.gz" >"$f"
	owners() { find "$1" -printf '%U:%G %m\n' | sort -u | paste -sd' '; }
	mkdir -p "$d"
	chmod 750 "$d"
	"$restore" data-dir "$f" --data-dir "$d"
	[ "$(stat -c %a "$d" "$d/member" "$d/member/snap/db" | paste -sd' ')" = \
		"750 700 600" ]
	[ "$(ls -A "$d")" = member ]
	[ "$(id -u)" -eq 0 ] || skip "changing owners requires root"

	rm -r "$d/member"
	chown 1001:1002 "$d"
	"$restore" data-dir "$f" --data-dir "$d"
	[ "$(owners "$d")" = "1001:1002 600 1001:1002 700 1001:1002 750" ]
	rm -r "$d/member"
	"$restore" data-dir "$f" --data-dir "$d" --owner "$(id -un):1003"
	[ "$(owners "$d")" = "0:1003 600 0:1003 700 0:1003 750" ]

	# Run as that user, who cannot write anywhere else.
	rm -r "$d/member"
	chown 1001:1002 "$d"
	cp "$restore" "$etcd_dir/home/lifeboat-restore"
	setpriv --reuid 1001 --regid 1002 --clear-groups \
		"$etcd_dir/home/lifeboat-restore" data-dir "$f" --data-dir "$d"
	[ "$(owners "$d")" = "1001:1002 600 1001:1002 700 1001:1002 750" ]
	[ "$(find "$etcd_dir/home" -mindepth 1 -maxdepth 1 | wc -l)" -eq 2 ]
}

@test "every corrupt page is detected and named" {
	local f=$etcd_dir/f.db size page

	zcat "$etcd_root/tests/data/etcd/tree-3.5.30.db.gz" >"$f"
	size=$(stat -c %s "$f")
	for ((page = 2; page < size / 4096; page++)); do
		head -c $((size - 32)) "$f" >"$f.bad"
		printf '\377' | dd of="$f.bad" bs=1 seek=$((page * 4096 + 10)) \
			conv=notrunc status=none
		# shellcheck disable=SC2094  # the file is read before it is appended to
		openssl dgst -sha256 -binary "$f.bad" >>"$f.bad"
		run "$restore" data-dir "$f.bad" --data-dir "$etcd_dir/d"
		echo "$page: $status $output"
		# A free page may contain anything.
		[ "$status" -eq 0 ] || { [ "$status" -eq 3 ] &&
			[[ "$output" == *"page $page"* ]]; }
		rm -rf "$etcd_dir/d"
	done
}
