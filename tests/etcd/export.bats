#!/usr/bin/env bats
# `snapshot export` writes files that etcd's own tools restore.  No k3s, RKE2 or
# Talos runs here: their keys are written to a plain etcd.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	etcd_setup
	snap_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
	echo "dir: $folder" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	umask 077
}

teardown() { etcd_teardown; }

serve() { # [VERSION]
	etcd_start live "${1:-$(etcd_versions | tail -n 1)}" "$etcd_dir/live" \
		--unsafe-no-fsync
	snap_to live
}

put() { # KEY [VALUE]: without VALUE, read standard input
	local value

	value=$(if [ $# -gt 1 ]; then printf %s "$2"; else cat; fi | base64 -w0)
	curl -sSf "$(etcd_url live)/v3/kv/put" --data \
		"{\"key\": \"$(printf %s "$1" | base64 -w0)\", \"value\": \"$value\"}" |
		jq -r .header.revision
}

# Print all keys with their values and revisions, and the current revision.
dump() { # NAME
	etcd_ctl_at "$1" get '' --prefix -w json | jq -S '{kvs, at: .header.revision}'
}

hash_of() { "$probe" --endpoints "$(etcd_url "$1")" hash; } # NAME

# Restore FILE with etcd's own tool, which checks the trailer, and start "new".
restore_with_etcd() { # VERSION FILE
	etcd_util "$1" snapshot status "$2"
	etcd_alive new || etcd_start new "$1" "$etcd_dir/new" --unsafe-no-fsync
	restore_with_same_id new "$2"
}

@test "etcd restores an exported revision with the live server's keys and hash" {
	for v in $(etcd_versions); do
		serve "$v"
		put /registry/a 1; put /registry/gone 1
		save --name base
		"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
			"$folder" 3 99999999 >"follow-$v" 2>&1 3>&- &
		until_true test -s "follow-$v"
		etcd_ctl_at live del /registry/gone
		put /registry/a 2
		n=$(put /registry/b 1)
		# A replayed database is compacted at its revision.
		"$probe" --endpoints "$(etcd_url live)" compact "$n"
		want=$(dump live) hash=$(hash_of live)
		put /registry/a mistake
		until_true lifeboat get latest /registry/a --revision $((n + 1)) -o raw

		run -0 --separate-stderr lifeboat snapshot export latest "$v.db" \
			--revision "$n" --json
		[[ $stderr == *"the revision goes back to $n,"*"reached $((n + 1)),"* ]]
		[ "$(jq -r '"hash=\(.hashKv) compact=\(.compactRevision) revision=\(.revision)"' \
			<<<"$output")" = "$hash" ]
		restore_with_etcd "$v" "$v.db"
		[ "$(dump new)" = "$want" ]
		[ "$(hash_of new)" = "$hash" ]

		run -0 --separate-stderr lifeboat snapshot export latest "bumped-$v.db" \
			--revision "$n" --bump-revision 1000 --json
		[ "$(jq -c '[.sourceRevision, .revision, .keys]' <<<"$output")" = \
			"[$n,$((n + 1000)),2]" ]
		[[ $(jq -r '.warnings[]' <<<"$output") == "revision "*"may be lower"* ]]
		hash=$(jq .hashKv <<<"$output")
		restore_with_etcd "$v" "bumped-$v.db"
		[ "$(dump new)" = "$(jq -S '.at += 1000' <<<"$want")" ]
		[ "$(hash_of new)" = "hash=$hash compact=$((n + 1000)) revision=$((n + 1000))" ]
		run ! etcd_ctl_at new get /registry/a --rev "$n"
		[[ $output == *compacted* ]]
		run ! etcd_ctl_at new watch /registry/a --rev $((n + 1))
		[[ $output == *compacted* ]]

		# Without a target, "latest" includes the change log.
		lifeboat snapshot export latest "newest-$v.db" -q
		[ "$(lifeboat get "newest-$v.db" /registry/a -o raw)" = mistake ]
		etcd_kill new; etcd_kill live; wait
		empty_folder
	done
}

@test "every kind of source gives the same private file, and nothing is replaced" {
	serve
	put a 1
	etcd_ctl_at live snapshot save plain.db
	(umask 0; lifeboat snapshot export plain.db copy.db -q)
	cmp plain.db copy.db
	[ "$(stat -c %a copy.db)" = 600 ]

	age-keygen -o age.key
	mkdir remote
	printf '%s\n' 'destinations:' "- {name: nas, url: $PWD/remote}" >>snapshotd.yml
	lifeboat snapshot save first "${to[@]}" --recipients "$(age-keygen -y age.key)"
	run -4 lifeboat snapshot export first out.db
	[[ $output == *--identity* ]]
	lifeboat snapshot export first out.db -i age.key
	lifeboat snapshot export nas:latest nas.db -i age.key
	cmp out.db nas.db
	lifeboat snapshot export first dense.db -i age.key --compact
	[ "$(lifeboat diff out.db dense.db)" = "0 added, 0 removed, 0 changed" ]

	head -c -32 plain.db >bare.db
	run -4 lifeboat snapshot export bare.db trailer.db
	run -0 lifeboat snapshot export bare.db trailer.db --skip-hash-check
	[[ $output == *"has no digest"* ]]
	cmp plain.db trailer.db

	echo precious >taken.db
	ln -s nowhere link.db
	run -4 lifeboat snapshot export plain.db taken.db
	[[ $output == *"'taken.db' already exists"* ]]
	[ "$(cat taken.db)" = precious ]
	run -4 lifeboat snapshot export plain.db link.db
	for name in - remote k3s.zip; do
		run -2 lifeboat snapshot export plain.db "$name"
	done
	{ head -c -1 plain.db; tail -c 1 plain.db | tr '\0-\377' '\1-\377\0'; } >bad.db
	run -3 lifeboat snapshot export bad.db never.db
	run -6 lifeboat snapshot export plain.db never.db --at 10m
	[[ ! -e never.db && ! -e nowhere ]]
	no_parts .
}

@test "the printed steps fit the cluster, and etcd's steps work as printed" {
	long "another cluster"
	origins() {
		rm -f s.db out.db
		etcd_ctl_at live snapshot save s.db >&2
		lifeboat snapshot export s.db out.db --json |
			jq -r '[.restore[].distribution] | join(" ")'
	}
	v=$(etcd_installed | tail -n 1)
	serve "$v"
	put a 1
	[ "$(origins)" = etcd ]
	put /registry/namespaces/default '{}'
	[ "$(origins)" = etcd ]
	put /registry/minions/a k8s:enc:aescbc:v1:key:x
	[ "$(origins)" = "etcd Talos" ]
	put /registry/minions/a '{"status":{"nodeInfo":{"osImage":"Talos (v1.11.2)"}}}'
	[ "$(origins)" = Talos ]
	put /registry/minions/a '{"status":{"nodeInfo":{"osImage":"Debian"}}}'
	[ "$(origins)" = etcd ]

	steps=$(lifeboat snapshot export s.db "it's \$here.db" | sed '1,/^To restore/d')
	PATH=$(etcd_bin "$v"):$PATH NAME=m PEER_URL=http://127.0.0.1:1 NEW_TOKEN=t \
		ALL_MEMBERS=m=http://127.0.0.1:1 bash -euc "${steps//\/var\/lib\//}"
	[ -s etcd-restored/member/snap/db ]

	put /bootstrap/0123456789ab x
	[ "$(origins)" = "k3s RKE2" ]
	put rke2/apiaddresses '[]'
	[ "$(origins)" = RKE2 ]
	run -0 lifeboat snapshot export s.db rke2.db
	[[ $output == *"systemctl stop rke2-server"*"--cluster-reset-restore-path=$PWD/rke2.db"* ]]
	[[ $output == *"the server token was not checked"* ]]
}

# ---- k3s

hash=K10$(printf %064d 7)

# Store bootstrap data with an aescbc key, and a Secret that this key encrypts.
k3s_rotate() { # PASSWORD KEY_NAME SECRET_VALUE
	local key iv script=$BATS_TEST_DIRNAME/k3s_bootstrap.py

	key=$(openssl rand -hex 16) iv=0123456789abcdef
	jq -n --arg name "$2" --arg key "$key" '{kind: "EncryptionConfiguration",
		resources: [{resources: ["secrets"], providers: [
		{aescbc: {keys: [{name: $name, secret: ($key | @base64)}]}},
		{identity: {}}]}]}' >encryption-config.json
	etcd_ctl_at live del --prefix /bootstrap
	put "$(python3 "$script" key "$1")" \
		"$(python3 "$script" value "$1" encryption-config.json)"
	{
		printf %s "k8s:enc:aescbc:v1:$2:$iv"
		jq -cn --arg value "$3" '{apiVersion: "v1", kind: "Secret", metadata:
			{name: "db", namespace: "shop"}, data: {password: $value}}' |
			openssl enc -aes-256-cbc -K "$(hex "$key")" -iv "$(hex $iv)"
	} | put /registry/secrets/shop/db
}

hex() { printf %s "$1" | od -An -v -tx1 | tr -d ' \n'; }

k3s_serve() {
	serve
	put k3s/apiaddresses '["10.0.0.11:6443"]'
	k3s_rotate s3cret:pw aescbckey b25l
	echo "$hash::server:s3cret:pw" >token
	etcd_ctl_at live snapshot save one.db
}

@test "the server token is checked before the file is written" {
	k3s_serve
	printf '\xef\xbb\xbfs3cret:pw \r\n' >short
	for file in token short; do
		run -0 lifeboat snapshot export one.db "$file.db" --token-file $file \
			--safe-revision now
		[[ $output == *"$file matches"*"To restore k3s:"* && $output != *s3cret* ]]
		[[ $output != *warning* && $output != *RKE2* ]]
	done

	refused() { # CODE TOKEN MESSAGE
		echo "$2" >bad
		run "-$1" lifeboat snapshot export one.db never.db --token-file bad
		[[ $output == *"$3"* && $output != *hunter2* ]]
		[ ! -e never.db ]
	}
	refused 4 "$hash::server:hunter2" "the token in 'bad' does not match"
	refused 4 "$hash::node:hunter2" "it is an agent token"
	refused 2 "K10abc::server:hunter2" "CA hash has the wrong length"
	refused 2 "" "it is empty"
	run -6 lifeboat snapshot export one.db never.db --token-file absent

	key=$(python3 "$BATS_TEST_DIRNAME/k3s_bootstrap.py" key s3cret:pw)
	put "$key" "0$(etcd_ctl_at live get "$key" --print-value-only)"
	etcd_ctl_at live snapshot save one.db
	refused 3 "$(cat token)" "the bootstrap data is invalid"
	etcd_ctl_at live del "$key"
	etcd_ctl_at live snapshot save one.db
	refused 4 "$(cat token)" "has no bootstrap data"
	no_parts .
}

@test "get, undelete and diff read the keys for Secrets from the bootstrap data" {
	k3s_serve
	run -4 lifeboat get one.db secrets/db -n shop --show-secrets
	[[ $output == *"give the server token with --token-file"* ]]
	for format in yaml json; do
		lifeboat get one.db secrets/db -n shop --show-secrets -o $format \
			--token-file token | grep b25l
	done
	lifeboat undelete one.db -n shop --token-file token | grep 'password: b25l'
	echo wrong >wrong
	run -4 --separate-stderr lifeboat undelete one.db -n shop --token-file wrong
	[[ -z $output && $stderr == *"does not match"* ]]

	# A key rotation changes the stored Secret, but not its data.
	k3s_rotate s3cret:pw aescbckey-2026-01-02T03:04:05Z b25l
	etcd_ctl_at live snapshot save two.db
	run -0 lifeboat diff one.db two.db -n shop
	[[ $output == *"may only have been re-encrypted"*"1 changed" ]]
	run -0 lifeboat diff one.db two.db -n shop --token-file token
	[ "$output" = "0 added, 0 removed, 0 changed" ]
	k3s_rotate s3cret:pw third dHdv
	etcd_ctl_at live snapshot save three.db
	run -0 lifeboat diff one.db three.db -n shop --token-file token
	[[ $output == "~ shop "*"1 changed" ]]
	lifeboat get three.db secrets/db -n shop --show-secrets --token-file token \
		--revision 4 | grep b25l

	# The old token still opens the first of two snapshots.
	k3s_rotate rotated fourth b25l
	etcd_ctl_at live del /registry/secrets/shop/db
	etcd_ctl_at live snapshot save four.db
	run -0 lifeboat undelete one.db four.db -n shop --token-file token
	[[ $output == *"warning: 'four.db': the token"*"password: b25l"* ]]
}

shows_deletion() { lifeboat log latest secrets -n shop | grep delete; }

@test "log --patch reads the keys for Secrets from the newest snapshot" {
	k3s_serve
	snap_run daemon --interval 12h --jitter 0s
	until_true logged following
	until_true logged verdict=verified
	etcd_ctl_at live del /registry/secrets/shop/db
	until_true shows_deletion
	run -0 lifeboat log latest secrets -n shop --patch --show-secrets
	[[ $output != *b25l* ]]
	run -0 lifeboat log latest secrets -n shop --patch --show-secrets \
		--token-file token
	[[ $output == *b25l* ]]
	echo wrong >wrong
	run -4 lifeboat log latest secrets -n shop --token-file wrong
	[[ $output == *"does not match"* ]]
}

@test "a SQLite database of k3s gets its own message" {
	{ printf 'SQLite format 3\0'; head -c 8176 /dev/zero; } >state.db
	run -3 lifeboat snapshot export state.db out.db
	[[ $output == *"it is a SQLite database"*--cluster-init* ]]
	[ ! -e out.db ]

	server=$PWD/host/var/lib/rancher/k3s/server
	install -D state.db "$server/db/state.db"
	LIFEBOAT_HOST_ROOT=$PWD/host run -6 lifeboat snapshot export \
		"$server/db/snapshots/latest" out.db
	[[ $output == *"k3s stores its data in SQLite"* ]]
}

@test "on a k3s server, the token and the keys need no option" {
	k3s_serve
	export LIFEBOAT_HOST_ROOT=$PWD/host
	server=$PWD/host/var/lib/rancher/k3s/server
	mkdir -p "$server"/{cred,db/etcd}
	echo "listen-client-urls: $(etcd_url live)" >"$server/db/etcd/config"
	run -0 lifeboat snapshot export one.db unchecked.db
	[[ $output == *"$server/token"*"the server token was not checked"* ]]
	cp token "$server"
	run -0 lifeboat snapshot export one.db out.db
	[[ $output == *"$server/token matches"* ]]
	run -0 lifeboat undelete one.db -n shop
	[[ $output == *"using the server token"*"password: b25l"* ]]

	echo rotated >"$server/token"
	run -4 lifeboat snapshot export one.db never.db
	[[ $output == *"does not match"*LIFEBOAT_HOST_ROOT=off* && ! -e never.db ]]
	LIFEBOAT_HOST_ROOT=off lifeboat snapshot export one.db forced.db
	lifeboat snapshot export one.db old.db --token-file token
	run -4 lifeboat undelete one.db -n shop
	[[ $output == *"this host's keys are unavailable"*"does not match"* ]]
	cp encryption-config.json "$server/cred"
	run -0 lifeboat undelete one.db -n shop
	[[ $output == *"using the encryption keys in $server/cred/"*"password: b25l"* ]]

	rmdir "$folder"
	run -6 lifeboat ls latest
	[[ $output == *"--dir $server/db/snapshots"* ]]
}

@test "the commands of export.md work" {
	k3s_serve
	lifeboat snapshot save "${to[@]}"
	script=$(step 1 docs/export.md '1. Export the point in time')
	bash -euc "${script/812344/4}"
	bash -euc "$(page docs/export.md 'The server token' | tr -d '\0')"
	[[ -s etcd.db && -s checked.db ]]
	grep 'password: b25l' shop.yml
}

@test "latest is the newest of k3s's own snapshots, which are never changed" {
	k3s_serve
	mkdir k3s
	cp one.db k3s/on-demand-z-1766000000
	put /newer yes
	etcd_ctl_at live snapshot save etcd-snapshot-a-1766000100
	python3 -m zipfile -c k3s/etcd-snapshot-a-1766000100.zip etcd-snapshot-a-1766000100
	# File times mean nothing after a copy, and a snapshot in progress is skipped.
	touch k3s/on-demand-z-1766000000 k3s/etcd-snapshot-a-1766000200.part
	before=$(ls -A k3s; sums k3s)

	run -0 lifeboat snapshot export k3s/latest out.db --token-file token
	[[ $output == *"using etcd-snapshot-a-1766000100.zip"*"not compared"* ]]
	cmp out.db etcd-snapshot-a-1766000100
	script=$(step 1 docs/export.md 'Read the snapshots of k3s and RKE2')
	bash -euc "${script/\/var*snapshots/k3s}" | grep db
	lifeboat get latest secrets/db -n shop --dir k3s --token-file token
	lifeboat snapshot export latest older.db --dir k3s --revision 4
	run -6 lifeboat get older.db /newer
	run -6 lifeboat snapshot export k3s/latest never.db --at 1m
	lifeboat snapshot verify latest --dir k3s
	run -0 lifeboat snapshot info k3s/latest
	[[ $output == *": a zip archive"* ]]
	run -0 lifeboat snapshot drill k3s/latest \
		--etcd "$(etcd_bin "$(etcd_versions | tail -n 1)")/etcd"
	[[ $output == *"snapshot    etcd-snapshot-a-1766000100.zip"*"drill passed"* ]]

	# A damaged newest snapshot is an error, not a reason to use an older one.
	head -c 9000 one.db >k3s/etcd-snapshot-a-1766000300
	run -3 lifeboat snapshot verify latest --dir k3s
	run -3 lifeboat ls k3s/latest
	rm k3s/etcd-snapshot-a-1766000300
	[ "$(ls -A k3s; sums k3s)" = "$before" ]

	before=$(sums k3s)
	lifeboat snapshot prune --dir k3s --keep 1
	run -6 lifeboat snapshot pin latest --dir k3s
	[ "$(sums k3s)" = "$before" ]

	# Lifeboat's own snapshots take precedence.
	lifeboat snapshot save own --dir k3s "${to[@]}"
	cp one.db k3s/etcd-snapshot-a-9766000000
	[ "$(lifeboat get k3s/latest /newer -o raw)" = yes ]
	run -4 lifeboat get k3s/latest /newer
	[[ $output == *"--output raw prints the stored value"* ]]
}
