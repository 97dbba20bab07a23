#!/usr/bin/env bats
# `snapshot delete` deletes only what it is given, and reports what is lost.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

load one

setup() {
	one_setup
	source "$BATS_TEST_DIRNAME/pages.sh"
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$D" || return 1
	mkdir nas locked
	printf '%s\n' "dir: $folder" 'destinations:' "- {name: nas, url: $D/nas}" \
		"- {name: locked, url: $D/locked, append_only: true}" >snapshotd.yml
	export LIFEBOAT_CONFIG=$D/snapshotd.yml
}

@test "one refusal keeps all snapshots, and copies are deleted separately" {
	for name in before-upgrade held last; do
		lifeboat snapshot save $name "${to[@]}"
	done
	lifeboat snapshot pin held
	etcd_ctl_at one snapshot save "$folder/on-demand-a-1766000000"
	before=$(sums "$folder")
	refused() { # CODE MESSAGE SNAPSHOT...
		run "-$1" lifeboat snapshot delete "${@:3}"
		[[ $output == *"$2"* ]]
		[ "$(sums "$folder")" = "$before" ]
	}
	refused 4 "it is pinned" before-upgrade held
	refused 4 "not recognised as a Lifeboat" before-upgrade on-demand-a-1766000000
	refused 6 "no snapshot 'absent'" before-upgrade absent
	refused 2 "whole name" before
	refused 2 "whole name" latest
	cp "$folder/last.tar.zst" "$folder/last.zip"
	before=$(sums "$folder")
	refused 2 "matches both" last
	rm "$folder/last.zip"
	before=$(sums "$folder")
	refused 4 append_only locked:before-upgrade
	refused 4 "it is pinned in '$folder'" nas:held
	lifeboat snapshot unpin held
	before=$(sums "$folder")
	refused 4 "no verified snapshot would remain" nas:{before-upgrade,held,last}

	run -0 bash -euc "$(step 1 docs/backup.md 'Delete a snapshot')"
	[[ $output == "would delete before-upgrade.tar.zst"*"deleted "*"do not change" ]]
	[[ ! -e $folder/before-upgrade.tar.zst && -e nas/before-upgrade.tar.zst ]]
	lifeboat snapshot delete nas:before-upgrade
	[ "$(echo nas/*)" = "nas/held.tar.zst nas/last.tar.zst" ]
}

@test "another cluster's snapshot does not replace the last verified one" {
	etcd_start other "$(etcd_versions | tail -n 1)" "$D/other" --unsafe-no-fsync
	mkdir elsewhere
	lifeboat snapshot save theirs --dir elsewhere --endpoints "$(etcd_url other)"
	etcd_kill other
	lifeboat snapshot save ours "${to[@]}"
	run -4 lifeboat snapshot delete nas:ours
	[[ $output == *"no verified snapshot would remain"* ]]
	lifeboat snapshot delete nas:theirs
}

@test "the lost recovery window ends at the next snapshot" {
	put() { etcd_ctl_at one put /k "$1" -w json | jq .header.revision; }
	taken() {
		lifeboat snapshot list --json |
			jq -r --arg n "$1.tar.zst" '.[] | select(.file == $n) | .taken[:19]'
	}
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url one)" "$folder" \
		"$(put 0)" 99999999 >follow 2>&1 3>&- &
	snap_register follow $!
	disown $!
	until_true test -s follow
	# Snapshot times are whole seconds.
	for name in a b c; do
		sleep 1
		put $name
		save --name $name
	done
	until_true lifeboat get a /k -o raw --revision "$(put end)"
	from=$(taken a) until=$(taken c)

	run -0 lifeboat snapshot delete b
	[[ $output == *"the recovery windows do not change" ]]
	run -0 lifeboat snapshot delete a --dry-run
	[[ $output == *"recovery window that would be lost: from "*" until "* ]]
	run -0 lifeboat snapshot delete a --json
	[ "$(jq -r '.files[], .deleted, (.lostWindows[] | .from[:19], .until[:19])' \
		<<<"$output" | xargs)" = "a.tar.zst true $from $until" ]
}

@test "a stray timeline is deleted with its hidden objects, but never its original" {
	later() { NO_FAKE_STAT=1 snap_faketime +10m lifeboat "$@"; }
	id_of() { lifeboat snapshot list --dir "$1" --json | jq -r '.[0].timeline'; }
	snap_need_preload
	lifeboat snapshot save first "${to[@]}"
	etcd_start copy "$(etcd_versions | tail -n 1)" "$D" --unsafe-no-fsync
	etcd_kill copy
	rm -r copy/data
	lifeboat restore data-dir first --data-dir "$D/copy/data" --name copy \
		--initial-cluster copy=http://127.0.0.1:2380 --safe-revision now \
		--initial-advertise-peer-urls http://127.0.0.1:2380
	etcd_relaunch copy
	etcd_wait copy
	mkdir spare
	lifeboat snapshot save stray --dir spare --node spare --endpoints "$(etcd_url copy)"
	revision=$(etcd_ctl_at copy put a b -w fields | sed -n 's/"Revision" : //p')
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url copy)" spare \
		"$revision" "$revision" spare
	etcd_kill copy
	changes=$(basename spare/*.changes)
	mkdir -p "nas/.pieces/$changes"
	head -c -8 "spare/$changes" >"nas/.$changes.first"
	tail -c 8 "spare/$changes" >"nas/.pieces/$changes/$(stat -c %012s "nas/.$changes.first")"
	delete=(snapshot delete nas: --timeline "$(id_of spare)")

	run -4 lifeboat "${delete[@]}"
	etcd_ctl_at one put production continues
	later snapshot save second "${to[@]}"
	run -4 later ls nas:latest
	[[ $output == *ambiguous*"stopped copy"* ]]
	run -4 later snapshot delete nas: --timeline "$(id_of "$folder")"
	[[ $output == *"restored from it"* ]]
	run -4 later snapshot delete locked: "${delete[@]:3}"
	run -2 later snapshot delete nas:stray "${delete[@]:3}"
	run -2 later snapshot delete
	run -6 later snapshot delete nas: --timeline 9-00000000
	lifeboat snapshot pin nas:stray
	run -4 later "${delete[@]}"
	[[ $output == *pinned* ]]
	lifeboat snapshot unpin nas:stray
	run -0 later snapshot delete --destination nas "${delete[@]:3}" --dry-run
	[[ $output == *"would delete $changes"*"would delete stray"* ]]
	later "${delete[@]}"
	[ -z "$(find nas -type f '(' -path '*stray*' -o -path '*.changes*' ')')" ]
	[ "$(later get nas:latest production -o raw)" = continues ]
}
