#!/usr/bin/env bats
# Every command gets past a bad file if others have the same data, and none
# chooses between clusters.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$etcd_root/${BUILD:-build}:$PATH
	echo "dir: $folder" >config.yml
	export LIFEBOAT_CONFIG=$PWD/config.yml
	start live
	put kept                                # revision 2
}

teardown() { etcd_teardown; }

start() { # NAME
	etcd_start "$1" "$(etcd_versions | tail -n 1)" "$etcd_dir/$1" --unsafe-no-fsync
	snap_to "$1"
}

put() { # NAME
	etcd_ctl_at live put "/registry/configmaps/shop/$1" \
		"{\"apiVersion\":\"v1\",\"kind\":\"ConfigMap\",\"metadata\":{\"name\":\"$1\"}}"
}

follow() { # MEMBER FIRST LAST NODE [WRAPPER...]
	"${@:5}" "$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url "$1")" \
		"$folder" "${@:2:3}"
}

@test "one node's damaged or undecryptable files block no command" {
	for node in a b; do
		mkdir $node
		age-keygen -o $node.key 2>/dev/null
		folder=$PWD/$node snap_run $node --node $node --listen off --jitter 0s \
			--recipients "$(age-keygen -y $node.key)"
		until_true logged following
		until_true logged verdict=verified
	done
	ln {a,b}/*.changes "$folder"
	for node in a b; do
		lifeboat log --follow -i $node.key >$node.followed 2>&1 3>&- &
		snap_register follow-$node $!
		until_true grep -q unreadable $node.followed
	done
	put gone                                # 3
	etcd_ctl_at live del /registry/configmaps/shop/gone
	for node in a b; do
		until_true grep -q ' delete ' $node.followed
		etcd_kill follow-$node
		etcd_stop $node
	done
	folder=$PWD/a save --name newest --node a
	cp {a,b}/*.zst* "$folder"
	printf xxxx | dd of="$folder/newest.tar.zst" bs=1 seek=300 conv=notrunc status=none

	for node in a b; do
		for command in 'ls latest' 'snapshot info latest' \
			"snapshot export latest $node.db" "restore data-dir latest --data-dir $node.etcd"; do
			# shellcheck disable=SC2086  # several words
			run -0 lifeboat $command -i $node.key
			[[ $output == *"warning: "*newest.tar.zst*"change log of $node"*"revision 4 "* ]]
			[[ $command != *info* || $output == *": replayed to the revision"* ]]
		done
		run -0 lifeboat ls $node.db
		[[ $output == *kept* && $output != *gone* ]]
		run -0 --separate-stderr lifeboat log -i $node.key
		[[ ${#lines[@]} -eq 2 && $stderr == *"warning: "*.changes* ]]
		run -0 lifeboat undelete configmaps gone -n shop -i $node.key
		[[ $output == *"name: gone"* ]]
	done
	run -3 lifeboat ls newest
	run -4 lifeboat log
	[[ $output == *--identity* ]]
}

@test "fetch and extract replace the newest snapshot only with one of its revision" {
	damage() { printf xxxx | dd of="$folder/$1.tar.zst" bs=1 seek=300 conv=notrunc; }
	save --name a-older --node a
	put later
	save --name b-twin --node b
	save --name c-newest --node c
	damage c-newest
	for command in fetch extract; do
		run -0 lifeboat snapshot $command latest $command
		[[ $output == *warning:*c-newest*"using $folder/b-twin"* ]]
	done
	cmp fetch "$folder/b-twin.tar.zst"
	[ "$(jq -r .node extract/manifest.json)" = b ]
	damage b-twin
	run -3 lifeboat snapshot extract latest partial
	run -3 lifeboat snapshot fetch latest none
	[[ $output == *"name it: 'a-older.tar.zst'"* && ! -e none ]]
}

@test "an unreadable change log blocks only the requests that need it" {
	local reader=()

	[ "$(id -u)" -ne 0 ] || reader=(setpriv --bounding-set '-dac_override,-dac_read_search')
	for revision in 3 4; do
		save --node a
		put r$revision
		follow live $revision $revision a
	done
	chmod 0 "$folder"/*3.changes
	run -0 "${reader[@]}" lifeboat ls latest
	[[ $output == *r3*r4* ]]
	run -0 "${reader[@]}" lifeboat log --from-revision 4
	run -1 "${reader[@]}" lifeboat log
}

@test "latest is refused after an empty replacement with other names and addresses" {
	mkdir old new
	shared=$folder
	folder=$PWD/old save --node old --name full --to "$shared"
	run -0 lifeboat snapshot extract latest first
	[[ $output == *"node old"* ]]
	start replacement
	folder=$PWD/new save --node new --to "$shared"
	for command in 'ls latest' 'snapshot export latest out.db' 'undelete -n shop' \
		'snapshot extract latest parts' 'snapshot verify latest' 'snapshot pin latest'; do
		# shellcheck disable=SC2086  # several words
		run -4 lifeboat $command
		[[ $command != *extract* || $output == *"has no --timeline"* ]]
		[[ $output == *"several clusters"*"of node new, 0 keys"* ]]
	done
	[[ $output =~ --timeline\ ([0-9a-f-]+):[^\;]*\;\ \'full ]]
	run -0 lifeboat ls latest --timeline "${BASH_REMATCH[1]}"
	[[ $output == *kept* ]]
}

@test "latest is refused if new nodes have left only change logs" {
	save --node a
	start replacement
	etcd_ctl_at replacement put later 1
	follow replacement 2 2 a
	run -4 lifeboat ls latest
	[[ $output =~ no\ usable\ snapshot.*--timeline\ ([0-9a-f-]+) ]]
	run -0 lifeboat ls latest --timeline "${BASH_REMATCH[1]}"
	[[ $output == *kept* ]]
}

@test "verify fails until a snapshot follows a gap" {
	save --node a
	put missed                              # 3
	put recorded
	follow live 4 4 a
	run -4 lifeboat snapshot verify latest
	[[ $output == *"newest state cannot be recovered"*gap* ]]
	save --node a
	lifeboat snapshot verify
}

@test "a refusal says when another node is about to catch up" {
	save --node a
	put both                                # 3
	follow live 3 3 a
	put missed
	put newest
	follow live 5 5 b
	run -4 lifeboat ls latest
	[[ $output == *"if a is still recording changes, repeat"* ]]
	follow live 5 5 a
	run -4 lifeboat ls latest
	[[ $output == *"use --revision 3" ]]
}

@test "a slow clock does not hide changes from log" {
	local pids=() since

	snap_need_preload
	save --node a
	for node in a b c; do
		[ $node = a ] && offset=-120 || offset=+0
		FAKETIME_DONT_FAKE_MONOTONIC=1 follow live 3 4 $node faketime -f "$offset" 3>&- &
		pids+=($!)
	done
	put before
	for node in a b c; do until_true compgen -G "$folder/*-$node-*.changes"; done
	sleep 1
	since=$(date +%s)
	sleep 2.1                               # more than the clocks' tolerance
	put wanted
	wait "${pids[@]}"
	run -0 lifeboat log --since "$since"
	[[ $output == *"clock of a disagrees"*wanted* ]]
}
