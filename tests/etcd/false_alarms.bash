# shellcheck shell=bash disable=SC2154
# Checks that no command reports a problem with an undamaged member.  Source it
# after snap.bash.  They use the working directory, and `lifeboat` from the PATH.

no_alarm() { # ARG...
	run timeout 200 lifeboat "$@"
	printf 'lifeboat %s\n%s\n' "$*" "$output"
	[ "$status" -eq 0 ]
	! grep -Ei 'warning|damaged|problem|uncertain| gaps?\b|^note' <<<"$output"
}

is_recorded() { # KEY
	lifeboat get offsite/latest "$1" -o raw --identity key &>/dev/null
}

knows_of_drill() { [[ $(lifeboat status --config snapshotd.yml) != *"never been drilled"* ]]; }

# Run the daemon with these additional settings.  "${login[@]}" are the options
# with which `doctor` connects.
no_alarm_while_running() { # SERVER [SETTING...]
	mkdir backups offsite daemon
	age-keygen -o key 2>/dev/null
	printf '%s\n' "endpoints: $(etcd_url "$1")" "dir: $PWD/backups" 'jitter: 0' \
		"listen: 127.0.0.1:$(etcd_ports 1)" "${@:2}" >snapshotd.yml
	printf '%s\n' "destinations: [{url: $PWD/offsite, changes_every: 200ms}]" \
		"recipients: $(age-keygen -y key)" 'reconcile: {every: 1s}' >>snapshotd.yml
	etcd_run daemon - daemon - lifeboat daemon run --config snapshotd.yml
	until_true grep -q 'copied .*snapshots=1' daemon/log || { cat daemon/log; false; }
	etcd_ctl_at "$1" put /mark x
	until_true is_recorded /mark
	no_alarm doctor --endpoints "$(etcd_url "$1")" "${login[@]}"
	no_alarm snapshot verify --identity key --config snapshotd.yml
	no_alarm snapshot drill --destination "$PWD/offsite" --identity key --config snapshotd.yml \
		--etcd "$(etcd_bin "$(etcd_noted "$1" 4)")/etcd"
	[[ $output == *" after it"*"drill passed"* ]]
	until_true knows_of_drill
	no_alarm status --config snapshotd.yml
	etcd_stop daemon
}

# Stop the server, which must have no other clients.
no_alarm_when_stopped() { # SERVER
	local data hash

	data=$(etcd_home "$1")/data
	hash=$(etcd_ctl_at "$1" endpoint hashkv -w json | jq '.[0].HashKV.hash')
	etcd_stop "$1"
	no_alarm doctor "$data"
	no_alarm snapshot verify "$data/member/snap/db"
	no_alarm rescue "$data" --dry-run
	rm -f rescued.db
	[ "$(lifeboat rescue "$data" --output rescued.db --json | jq .hashKv)" = "$hash" ]
}
