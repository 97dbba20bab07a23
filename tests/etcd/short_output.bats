#!/usr/bin/env bats
# Daily commands print a short result, and never hide what limits it.
# shellcheck disable=SC2154,SC2030,SC2031

load one

setup() {
	one_setup
	cd "$D" || return 1
	lifeboat=${snapshotd%-*}
}

take() { "$lifeboat" snapshot save -q --dir "$folder" "${to[@]}" "$@"; }

@test "verify prints one line, and each check that failed or did not run" {
	take a
	run -0 "$lifeboat" snapshot verify --dir "$folder"
	[[ ${#lines[@]} -eq 1 && $output == "a.tar.zst: verified, revision "*" keys" ]]
	run -0 "$lifeboat" snapshot verify --dir "$folder" --verbose
	[[ $output == *"sha256    ok"*"hash_kv   ok"* ]]
	[ "$("$snapshotd" verify --dir "$folder")" = "$output" ]
	run -2 "$snapshotd" verify --dir "$folder" --verbose

	etcd_ctl_at one snapshot save plain.db
	run -0 "$lifeboat" snapshot verify ./plain.db
	[[ ${lines[0]} == *"unproven (intact, but not"* ]]
	[[ ${lines[1]} == "  not run: parts, manifest, hash_kv (there is no manifest"* ]]
	head -c -32 plain.db >bare.db
	run -0 "$lifeboat" snapshot verify ./bare.db
	[[ $output == *"no WAL was found"*"not run: sha256 (the database has no checksum)"* ]]
	head -c 32 /dev/zero >>bare.db
	run -3 "$lifeboat" snapshot verify ./bare.db
	[[ $output == *damaged*"sha256    FAILED"* ]]
}

@test "verify reports the checks that need the key" {
	age-keygen -o key 2>/dev/null
	first=$(etcd_ctl_at one put a 1 -w json | jq .header.revision)
	take a --recipients "$(age-keygen -y key)"
	etcd_ctl_at one put a 2
	"${lifeboat%/*}/tests/etcd/follow" "$(etcd_url one)" "$folder" "$first" $((first + 1))
	take b --recipients "$(age-keygen -y key)"
	run -0 "$lifeboat" snapshot verify a --dir "$folder"
	[[ $output == *"only the file's checksum"*"encrypted and not compared"* ]]
	[[ $output == *"not run: sha256, database, parts, manifest, hash_kv ("*"not run: keys ("* ]]
	run -0 --separate-stderr "$lifeboat" snapshot verify a --dir "$folder" -i key
	[ "${#lines[@]}" -eq 1 ]
}

@test "the last line of a drill says whether it passed" {
	drill() { "$lifeboat" snapshot drill --dir "$folder" --etcd "$etcd" "$@"; }
	take a
	run -0 drill
	[[ ${lines[0]} == "  snapshot    a.tar.zst" && $output == *"Secrets     skipped"* ]]
	[[ ${lines[-1]} == "drill passed: etcd "*" keys at revision "*"; 3 checks skipped" ]]
	[ "${#lines[-1]}" -le 80 ]

	# An older snapshot that works must not make the result look good.
	etcd_ctl_at one put newer 1
	take b
	printf xxxx | dd of="$folder/b.tar.zst" bs=1 seek=600 conv=notrunc status=none
	run -3 drill --verbose
	[[ $output == *"starts from a.tar.zst: "*"data built in"* ]]
	[[ ${lines[-1]} == "drill failed"* && $output != *"drill passed"* ]]
	run -6 drill absent
	[[ ${lines[-1]} == "drill failed"* ]]
	run -6 "$snapshotd" drill absent --dir "$folder" --etcd "$etcd"
	[[ $output != *"drill failed"* ]]
}

@test "restore data-dir ends with the result and the next step, after its warnings" {
	take a
	run -0 "$lifeboat" restore data-dir "$folder/a.tar.zst" --data-dir one
	[[ ${#lines[@]} -eq 5 && ${lines[0]} == *"warning: the revision is not bumped"* ]]
	[[ ${lines[-2]} == "restored "*" keys at revision "*" into one" ]]
	[[ ${lines[-1]} == "next "*"etcd --name default --data-dir one" ]]
	run -0 "$lifeboat" restore data-dir "$folder/a.tar.zst" --data-dir two --safe-revision now
	[[ ${lines[-2]} == *", bumped to "* && ${lines[-3]} == "cluster "* ]]
	run -0 "$lifeboat-restore" data-dir "$folder/a.tar.zst" --data-dir three
	[[ $output == *hash-kv*"To undo this restore"* ]]
}
