#!/usr/bin/env bats
# Without a snapshot argument, undelete finds the deletion, and the other queries
# read the newest state.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

terminating='"deletionTimestamp":"2026-01-01T10:00:00Z"'

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$etcd_root/${BUILD:-build}:$PATH
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
	printf '%s\n' "endpoints: $(etcd_url live)" "dir: $folder" >config.yml
	export LIFEBOAT_CONFIG=$PWD/config.yml
	put namespaces/shop Namespace           # revision 2
	put configmaps/shop/a ConfigMap         # 3
	lifeboat snapshot save first
	put configmaps/shop/b ConfigMap         # 4
}

teardown() { etcd_teardown; }

put() { # KEY KIND [METADATA]
	etcd_ctl_at live put "/registry/$1" "{\"apiVersion\":\"v1\",\"kind\":\"$2\",
		\"metadata\":{\"name\":\"${1##*/}\"${3:+,$3}}}" >/dev/null
}
del() { etcd_ctl_at live del --prefix "/registry/$1" >/dev/null; }

record() { # FIRST LAST [NODE]
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" "$@" >/dev/null
}

# Four revisions: as in Kubernetes, the Namespace outlives its contents.
delete_namespace() {
	put namespaces/shop Namespace "$terminating"
	del configmaps/shop/
	put namespaces/shop Namespace "$terminating"
	del namespaces/shop
}

expect() { # NAMES ARG...
	run -0 --separate-stderr lifeboat undelete "${@:2}"
	echo "$stderr"
	stderr=$(grep -v '^note: a manifest cannot restore field managers' <<<"$stderr")
	[ "$(sed -n 's/^  name: //p' <<<"$output" | xargs)" = "$1" ]
}

@test "a deletion is found in the change log, and the last of two is used" {
	delete_namespace                        # 5 to 8
	record 4 8 a
	expect "shop a b" -n shop
	[[ $stderr == "using $folder/first."*$'\n'"namespace 'shop' was deleted at 2"*"at revision 4" ]]
	expect "shop a b" ns/shop --destination "$folder"
	expect "shop a b" ns/shop --revision 4
	expect "shop a b" namespace shop -A --revision 4
	expect "shop a b" cm -n shop --revision 4
	expect "shop b" cm/b
	[[ $stderr == "using "*$'\n'"configmaps/b in namespace 'shop' was deleted at "* ]]
	run -6 --separate-stderr lifeboat undelete -n shpo
	[[ -z $output && $stderr == *"'shpo' is not in the change log or in any"* ]]

	put namespaces/shop Namespace           # 9
	put configmaps/shop/a ConfigMap         # 10
	record 4 10 b
	expect b -n shop
	[[ $stderr == *"at revision 4"*"has been recreated since"*"give 'latest'"* ]]

	delete_namespace                        # 11 to 14
	record 4 14 c
	expect "shop a" -n shop
	[[ $stderr == *"at revision 10"*"also deleted at "*"--revision 4" ]]
	expect "shop a b" -n shop --revision 4
}

@test "an earlier deletion that spans two change logs is traced to its start" {
	put namespaces/shop Namespace "$terminating"    # 5
	del configmaps/shop/                    # 6
	record 4 6 a
	lifeboat snapshot save second
	put namespaces/shop Namespace "$terminating"    # 7
	del namespaces/shop                     # 8
	put namespaces/shop Namespace           # 9
	put configmaps/shop/a ConfigMap         # 10
	delete_namespace                        # 11 to 14
	record 7 14 b
	expect "shop a" -n shop
	[[ $stderr == *"at revision 10"*"also deleted at "*"--revision 4" ]]
}

@test "an earlier version that cannot be decrypted causes only a warning" {
	etcd_ctl_at live put /registry/namespaces/shop k8s:enc:aescbc:v1:k:0123
	del namespaces/shop                     # 6
	put namespaces/shop Namespace           # 7
	delete_namespace                        # 8 to 11
	record 4 11 a
	expect "shop a b" -n shop
	[[ $stderr == *"warning: cannot search for an earlier"*"at revision 7" ]]
}

@test "a deletion inside a gap gives the last state before the gap" {
	record 4 4 a
	put configmaps/shop/c ConfigMap         # 5
	delete_namespace                        # 6 to 9
	lifeboat snapshot save history
	expect "shop a b c" -n shop
	[[ $stderr == *"was deleted before "*"at revision 5" ]]

	rm "$folder"/history*
	put namespaces/other Namespace          # 10
	etcd_ctl_at live compact --physical 10
	lifeboat snapshot save compacted
	expect "shop a b" -n shop
	[[ $stderr == *"warning: namespace 'shop' was deleted between "*gap*"revision 4,"* ]]
	rm "$folder"/*.changes
	expect "shop a" -n shop
	[[ $stderr == *"searching snapshot first"*gap*"revision 3,"* ]]
}

@test "a namespace that was empty comes back" {
	put namespaces/empty Namespace          # 5
	del namespaces/empty                    # 6
	record 4 6 a
	expect empty -n empty
	expect empty -n empty --revision 5
	run -6 lifeboat undelete cm -n empty
}

# Flip a bit in payload N of a change log. A second call restores it.
damage() { # FILE N
	python3 - "$@" <<-'END'
	import struct, sys
	with open(sys.argv[1], "r+b") as f:
	    b = f.read()
	    at, ends = 64 + struct.unpack_from("<I", b, 40)[0], []
	    while at < len(b):
	        n = struct.unpack_from("<I", b, at + 4)[0]
	        at += 48 + n
	        ends += [at - 1] * (n > 0)
	    f.seek(ends[int(sys.argv[2])])
	    f.write(bytes([b[f.tell()] ^ 1]))
	END
}

start_daemon() { # ARG...
	snap_to live
	rm -f daemon.log                        # of an earlier run
	snap_run daemon --jitter 0s --node m --listen off "$@"
	until_true logged following
}
is_logged() { lifeboat log "${@:2}" 2>/dev/null | grep -q " $1  "; } # REVISION ARG...

@test "damage is reported, and another node's change log replaces it" {
	local own file

	long
	start_daemon
	until_true logged verdict=verified
	put configmaps/shop/c ConfigMap         # 5
	until_true is_logged 5
	delete_namespace                        # 6 to 9
	until_true is_logged 9
	etcd_stop daemon
	own=$(echo "$folder"/*.changes)
	record 4 9 b
	for file in "$folder"/*.changes; do
		damage "$file" 0
		expect "shop a b c" -n shop
		[[ $stderr == *"just before, at revision 5" ]]
		damage "$file" 0
	done

	damage "$own" 1
	find "$folder" -name '*.changes' ! -path "$own" -delete
	put namespaces/other Namespace          # 10
	etcd_ctl_at live compact --physical 10
	lifeboat snapshot save compacted
	expect "shop a b c" -n shop
	[[ $stderr == *"warning: "*damaged*"deleted between "*"revision 5, which lacks"* ]]
}

@test "a deletion is found in encrypted backups in S3 and over SFTP" {
	local url

	long
	snap_store
	age-keygen -o key 2>/dev/null
	rm "$folder"/first*
	echo "destinations: [{url: 's3://bucket/a', changes_every: 300ms}]" >>config.yml
	start_daemon --config config.yml --recipients "$(age-keygen -y key)"
	until_true compgen -G 'store/bucket/a/*.age'
	put configmaps/shop/c ConfigMap         # 5
	delete_namespace                        # 6 to 9
	until_true is_logged 9 --destination s3://bucket/a -i key
	etcd_stop daemon
	# Serve SFTP on standard input, without a connection.
	mkdir bin
	printf '#!/bin/sh\nexec %q serve sftp --stdio --config %q %q\n' \
		"$("$etcd_root/scripts/object-store" --list)/rclone" "$PWD/none" \
		"${folder%/*}" >bin/ssh
	chmod +x bin/ssh
	PATH=$PWD/bin:$PATH
	for url in "$folder" s3://bucket/a "ssh://localhost/${folder##*/}"; do
		expect "shop a b c" -n shop --destination "$url" -i key
		[[ ${stderr_lines[0]} == "using $url/"*.age* ]]
		[[ ${stderr_lines[1]} == "namespace 'shop' was deleted at "*"at revision 5" ]]
		run -4 lifeboat undelete -n shop --destination "$url"
		[[ $output == *--identity* ]]
	done
}

@test "after a restore, the deletion is searched in the current timeline" {
	etcd_ctl_at live snapshot save before.db
	start_daemon
	put configmaps/shop/old ConfigMap       # 5
	put namespaces/bank Namespace           # 6
	del namespaces/bank                     # 7
	delete_namespace                        # 8 to 11
	until_true is_logged 11
	etcd_stop daemon
	restore_with_same_id live before.db
	put configmaps/shop/new ConfigMap       # 5
	put configmaps/shop/new ConfigMap       # 6
	put configmaps/shop/new ConfigMap       # 7
	etcd_ctl_at live compact --physical 7
	start_daemon
	until_true logged verdict=verified
	run -6 lifeboat undelete -n bank
	[[ $output == *"not in the change log"*"only the current timeline"*--timeline* ]]
	run -6 lifeboat undelete -n bank --timeline 1
	[[ $output == *"retry with --revision 6"* ]]
	expect bank -n bank --timeline 1 --revision 6
	put namespaces/bank Namespace           # 8
	del namespaces/bank                     # 9
	delete_namespace                        # 10 to 13
	until_true is_logged 13
	expect "shop a b new" -n shop
	expect bank -n bank
	[[ $stderr == *"at revision 8" && $stderr != *"also deleted"* ]]
}

@test "nothing is printed for a live, ambiguous or unreadable object" {
	put configmaps/bank/b ConfigMap         # 5
	etcd_ctl_at live put /registry/namespaces/vault k8s:enc:aescbc:v1:k:0123
	record 4 6 a
	run -6 --separate-stderr lifeboat undelete -n shop
	[[ -z $output && $stderr == *"no deletion of namespace 'shop' is recorded"* ]]
	run -2 lifeboat undelete cm/b
	[[ $output == *"several objects match"* ]]
	run -4 lifeboat undelete -n vault
	[[ $output == *--encryption-config* ]]
	run -2 lifeboat undelete
	run -2 lifeboat undelete cm
	run -6 lifeboat undelete cm a b -n shop
	[[ $output == *"configmaps/a in"*"configmaps/b in"* ]]
}

@test "ls, get, diff and log default to latest, but a snapshot's name comes first" {
	put example.org/boats/shop/b1 Boat      # 5
	record 4 5 a
	mkdir cm
	lifeboat ls | grep configmaps/b
	lifeboat ls cm -n shop | grep configmaps/b
	lifeboat ls boats -n shop | grep /b1
	lifeboat ls /registry/configmaps/ | grep configmaps/b
	lifeboat get cm/b | grep 'name: b'
	lifeboat get configmap b -n shop | grep 'name: b'
	lifeboat log cm/b | grep 'create .*configmaps/b'
	lifeboat diff first | grep '^2 added'
	lifeboat diff first cm | grep '^1 added'
	lifeboat diff --revision 4 | grep '^1 added'
	run -2 lifeboat diff
	run -2 lifeboat get first
	run -6 lifeboat ls frist
	[[ $output == *"no snapshot 'frist'"* ]]
	lifeboat snapshot save secrets
	lifeboat ls secrets | grep configmaps/b
}

# New nodes have only the destination, so the directory's record is lost.
check_rebuild() { # RESTORE-OPTION...
	local data

	data=$(etcd_home live)/data
	etcd_ctl_at live put plain kept         # 5
	delete_namespace                        # 6 to 9
	etcd_ctl_at live del plain              # 10
	put namespaces/shop Namespace           # 11: the restore discards the rest
	put configmaps/shop/discarded ConfigMap # 12
	lifeboat snapshot save second
	delete_namespace                        # 13 to 16
	record 4 16
	etcd_kill live
	rm -r "$data" "$folder/.timeline"
	lifeboat restore data-dir latest --revision 10 --data-dir "$data" "$@"
	etcd_relaunch live
	etcd_wait live
	put namespaces/bank Namespace
	lifeboat snapshot save third --new-cluster --node new
	lifeboat snapshot list --json | jq -e '.[0].timeline as $parent | .[] |
		select(.node == "new") | [.parentTimeline, .parentEvidence, .forkRevision] ==
		[$parent, "recorded", 10]'

	expect "shop a b" -n shop
	[[ $stderr == *"at revision 5"*"discarded the changes after revision 10"* ]]
	expect "shop b" cm/b
	run -6 lifeboat undelete cm/discarded
	lifeboat undelete --list --json | jq -e '.gaps | length == 1'
	[ "$(lifeboat undelete --list --json | jq '.bursts | length')" -eq 1 ]
	lifeboat undelete key:plain --apply --yes
	[ "$(etcd_ctl_at live get plain --print-value-only)" = kept ]
}

@test "a deletion from before a rebuild is found, but not one that it discarded" {
	check_rebuild --safe-revision now
}

@test "the search also crosses a restore that reuses revisions" {
	long "another restore"
	check_rebuild
}
