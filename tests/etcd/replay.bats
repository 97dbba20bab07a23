#!/usr/bin/env bats
# Replaying the change log on a snapshot gives the live server's data at any
# revision.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	follow=$etcd_root/${BUILD:-build}/tests/etcd/follow
	RANDOM=49
}

teardown() { etcd_teardown; }

# Start a server of VERSION, record its changes in $folder, and set $URL. No
# test reaches the last revision, so the follower exits with its server.
serve() { # VERSION
	etcd_start live "$1" "$etcd_dir/live" --unsafe-no-fsync
	URL=$(etcd_url live)
	rm -f "$etcd_dir/name"
	"$follow" "$URL" "$folder" 0 99999999 >"$etcd_dir/name" 2>&1 3>&- &
	until_true test -s "$etcd_dir/name"
}

call() { # PATH JSON
	curl -sSf "$URL/v3/$1" --data "$2"
}

text() { printf %s "$1" | base64 -w0; }

revision() { call kv/range '{"key": "bm9uZQ=="}' | jq -r .header.revision; }

# Make one random change. Keys are deleted and recreated.
change() {
	local key end

	key=$(text "k$((RANDOM % 30))") end=$(text "k$((RANDOM % 30))~")
	case $((RANDOM % 8)) in
	0) call kv/deleterange "{\"key\": \"$key\"}" ;;
	1) call kv/deleterange "{\"key\": \"$key\", \"range_end\": \"$end\"}" ;;
	2) call kv/put "{\"key\": \"$key\", \"lease\": \"$LEASE\"}" ;;
	3) call kv/txn "{\"success\": [
		{\"requestPut\": {\"key\": \"$key\", \"value\": \"$end\"}},
		{\"requestDeleteRange\": {\"key\": \"eA==\"}},
		{\"requestPut\": {\"key\": \"eQ==\", \"value\": \"$key\"}}]}" ;;
	*) call kv/put "{\"key\": \"$key\", \"value\": \"$(text $RANDOM)\"}" ;;
	esac >/dev/null
}

changes() { # COUNT
	local i

	for ((i = 0; i < $1; i++)); do change; done
}

grant() { # SECONDS
	call lease/grant "{\"TTL\": $1}" | jq -r .ID
}

# A replayed database is compacted at its revision, so compact the live one too.
note_hash() {
	local n

	call kv/put "{\"key\": \"$(text last)\", \"value\": \"$(text $RANDOM)\"}" \
		>/dev/null
	n=$(revision)
	"$probe" --endpoints "$URL" compact "$n"
	"$probe" --endpoints "$URL" hash >>"$etcd_dir/hashes"
}

stored() { # REVISION: does the change log reach it yet?
	"$restore" data-dir "$folder/base.db" --revision "$1" \
		--data-dir "$etcd_dir/try" 2>/dev/null && rm -r "$etcd_dir/try"
}

@test "any revision has the hash that the live server had" {
	long "oracle.bats also replays a history"
	for v in $(etcd_versions); do
		serve "$v"
		LEASE=$(grant 600)
		changes 12
		etcd_ctl_at live snapshot save "$folder/base.db"
		for _ in 1 2 3; do
			changes $((5 + RANDOM % 10))
			LEASE=$(grant $((400 + RANDOM % 100)))
			changes $((5 + RANDOM % 10))
			note_hash
		done
		until_true stored "$(revision)"
		etcd_kill live
		while read -r hash; do
			n=${hash##*=}
			start_on back "$folder/base.db" --revision "$n"
			run "$probe" --endpoints "$(etcd_url back)" hash
			echo "revision $n: $hash, and now $output"
			[ "$output" = "$hash" ]
			etcd_kill back
		done <"$etcd_dir/hashes"
		rm -r "$folder" "$etcd_dir"/{hashes,live}
		mkdir "$folder"
	done
}

@test "users come from the last snapshot before the revision, with a warning" {
	serve "$(etcd_versions | tail -n 1)"
	snap_to live
	etcd_ctl_at live put before 1
	save --name first
	etcd_ctl_at live user add root:secret
	etcd_ctl_at live user grant-role root root
	etcd_ctl_at live auth enable
	(umask 077; echo secret >"$BATS_TEST_TMPDIR/password")
	save --name second --user root --password-file "$BATS_TEST_TMPDIR/password"
	etcd_ctl_at live --user root:secret put /after 2
	until_true "$restore" get "$folder/latest" /after -o raw

	# Both snapshots have the same revision, and only the second has users.
	run -0 "$restore" data-dir "$folder/latest" --data-dir "$BATS_TEST_TMPDIR/new"
	[[ $output == *"users, roles and passwords are those of"* ]]
	run -0 "$restore" data-dir "$folder/first.tar.zst" --revision 3 \
		--data-dir "$BATS_TEST_TMPDIR/old"
	[[ $output != *passwords* ]]
}

keys_gone() { [ "$(etcd_ctl_at back get short)" = "" ]; }

@test "replayed leases expire after their original TTL" {
	serve "$(etcd_versions | tail -n 1)"
	etcd_ctl_at live snapshot save "$folder/base.db"
	LEASE=$(grant 5)
	call kv/put "{\"key\": \"$(text short)\", \"lease\": \"$LEASE\"}"
	LEASE=$(grant 5000)
	call kv/put "{\"key\": \"$(text long)\", \"lease\": \"$LEASE\"}"
	n=$(revision)
	until_true stored "$n"
	[[ $("$restore" ls "$folder/base.db" --revision "$n") == *short* ]]
	start_on back "$folder/base.db" --revision "$n"
	until_true keys_gone
	run etcd_ctl_at back lease timetolive "$(printf %x "$LEASE")"
	[[ $output == *"granted with TTL(5000s)"* ]]
}

@test "--at finds a point in time, or reports it outside the recovery window" {
	serve "$(etcd_versions | tail -n 1)"
	LEASE=0
	changes 5
	etcd_ctl_at live snapshot save "$folder/base.db"
	etcd_ctl_at live put before 1
	sleep 1
	now=$(date +"%F %T.%N")
	sleep 1
	etcd_ctl_at live put after 1
	until_true stored "$(revision)"
	run --separate-stderr "$restore" ls "$folder/base.db" --at "${now:0:23}"
	echo "$output $stderr"
	[[ $output == *before* && $output != *after* ]]
	[[ $stderr == "revision "*"; next: "*" create after" ]]
	run "$restore" ls "$folder/base.db" --at "2020-01-01 00:00"
	[ "$status" -eq 6 ]
	[[ $output == *"2020-01-01 00:00:00.000"*" is outside the recovery window"*"hint: the change log of tests covers "* ]]
	run "$restore" ls "$folder/base.db" --revision 99999
	[ "$status" -eq 6 ]
}

@test "the log shows when a namespace was deleted" {
	serve "$(etcd_versions | tail -n 1)"
	space='"kind": "Namespace", "apiVersion": "v1", "metadata": {"name": "shop"'
	etcd_ctl_at live put /registry/namespaces/shop "{$space}}"
	etcd_ctl_at live snapshot save "$folder/base.db"
	etcd_ctl_at live put /registry/leases/a/b "{}"
	etcd_ctl_at live put /registry/namespaces/shop \
		"{$space, \"deletionTimestamp\": \"2026-12-24T14:32:00Z\"}}"
	etcd_ctl_at live del /registry/namespaces/shop
	n=$(revision)
	until_true stored "$n"
	run --separate-stderr "$restore" log "$folder"
	echo "$output $stderr"
	[ ${#lines[@]} -eq 3 ]
	[[ ${lines[0]} == *"  create "*" namespaces/shop" ]]
	[[ ${lines[1]} == *"  $((n - 1))  update "*" namespaces/shop  is being deleted" ]]
	[[ ${lines[2]} == *"  $n  delete "*" namespaces/shop" ]]
	[[ $stderr == "1 changes to leases and events are hidden"* ]]
	run -0 "$restore" log "$folder" leases --json
	[ "$(jq -r .resource <<<"$output")" = leases ]
	run -0 --separate-stderr "$restore" undelete "$folder/base.db" \
		--revision $((n - 2)) ns/shop
	[[ $output == *"name: shop"* && $stderr == *"next: "*"(being deleted)"* ]]
}

latest_has() { [[ $("$restore" ls latest 2>/dev/null) == *" $1 "* ]]; }

@test "latest is the newest snapshot plus all later changes" {
	serve "$(etcd_versions | tail -n 1)"
	echo "dir: $folder" >"$etcd_dir/places.yml"
	export LIFEBOAT_PLACES=$etcd_dir/places.yml
	etcd_ctl_at live put before 1
	run -0 "$snapshotd" save --dir "$folder" --endpoints "$URL"
	etcd_ctl_at live put after 1
	until_true latest_has after
	run -0 "$restore" ls "$(basename "$folder"/*.tar.zst)"
	[[ $output == *before* && $output != *after* ]]
	run -0 "$restore" ls "$(basename "$folder"/*.tar.zst)" --at latest
	[[ $output == *before* && $output == *after* ]]
}
