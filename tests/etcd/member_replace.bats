#!/usr/bin/env bats
# Replacing a lost member, and the cases in which that is refused.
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

@test "restoring to fewer members than the snapshot's cluster had gives a warning" {
	local version two=a=http://a:1,b=http://b:1

	version=$(etcd_versions | tail -n 1)
	etcd_cluster_start "$version" "$etcd_dir/c" 3 --unsafe-no-fsync
	etcd_ctl_at m1 snapshot save "$D/three.db"
	run -0 --separate-stderr "$restore" data-dir "$D/three.db" -d "$D/one"
	[[ $stderr == *"warning: the snapshot's cluster had 3 members, and the new one has 1: permanently stop all old members before you start it"*"use 'lifeboat member replace' instead"* ]]
	run -0 --separate-stderr "$restore" data-dir "$D/three.db" -d "$D/three" \
		--initial-cluster "$two,c=http://c:1" --name a --safe-revision "$(date +%s)" \
		--initial-cluster-token t --initial-advertise-peer-urls http://a:1
	[ -z "$stderr" ]
	# The warning does not apply to a drill.
	snap_to m1 m2 m3
	save --name proven
	run -0 "$snapshotd" drill --dir "$folder" proven \
		--etcd "$(etcd_bin "$version")/etcd"
	echo "$output"
	[[ $output != *warning* ]]
}

# Start three members and kill m3 permanently.
lose_one() { # VERSION [OPTION...]
	etcd_cluster_start "$1" "$etcd_dir/c" 3 --unsafe-no-fsync "${@:2}"
	for i in 1 2 3; do etcd_ctl_at m1 put "key$i" "$i"; done
	id=$(etcd_ctl_at m1 member list | sed -n 's/, .*, m3, .*//p')
	peer=$(etcd_ctl_at m1 member list | awk -F ', ' '$3 == "m3" { print $4 }')
	etcd_kill m3
	snap_to m1 m2
}

# Run `member` in the background in an empty directory, with its output in
# $D/stdout and $D/stderr.
replace() { # ARG...
	mkdir -p "$D/empty"
	(cd "$D/empty" && TMPDIR=$D exec "$restore" member "${to[@]}" "$@") \
		>"$D/stdout" 2>"$D/stderr" </dev/null 3>&- &
	replacer=$!
	snap_register replacer $replacer
}

wait_for_replace() {
	status=0
	wait $replacer || status=$?
	cat "$D/stdout" "$D/stderr"
}

# Start the member with its old arguments and the printed instructions.
start_as_printed() { # [NAME]
	local home more name=${1:-m3}

	home=$(etcd_home "$name")
	until_true grep -q -e 'mv /root/etcd.yaml' "$D/stdout"
	eval "$(sed -n "s|^    \(mv .*\)|\1|; s|/var/lib/etcd|$home/data|gp" "$D/stdout")"
	[ -d "$home/data/member.old" ]
	grep -e "--config-file" "$D/stdout"
	grep -x "    initial-cluster-state: 'existing'" "$D/stdout"
	read -r -a more < <(sed -n 's/^    --/--/p' "$D/stdout")
	printf '%s\0' "${more[@]}" >>"$home/args"
	etcd_relaunch "$name"
}

# Check that m3 votes, forms a quorum with m1, and has the same data.
is_healthy() {
	etcd_wait m3
	[ "$(etcd_ctl_at m1 member list | grep -c 'started.*false')" -eq 3 ]
	etcd_kill m2
	etcd_wait m3
	etcd_ctl_at m3 put after 1
	diff <(etcd_ctl_at m1 get --prefix '') <(etcd_ctl_at m3 get --prefix '')
	[ "$(etcd_ctl_at m3 get --prefix key --keys-only | grep -c key)" -eq 3 ]
}

@test "a lost member is replaced by following the printed instructions" {
	for v in $(etcd_versions); do
		lose_one "$v" --tls
		replace m3
		start_as_printed
		wait_for_replace
		[ "$status" -eq 0 ]
		grep "'m3' has rejoined the cluster as a voting member" "$D/stdout"
		is_healthy
		[ -z "$(find "$D" -maxdepth 1 -name 'lifeboat-member-*')" ]
		for n in m1 m3; do etcd_kill $n; done
		rm -rf "$etcd_dir/c"
	done
}

# Start a replacement, and send it SIGNAL once it has printed PATTERN.
interrupt_at() { # SIGNAL PATTERN ARG...
	replace "${@:3}"
	until_true grep -q "$2" "$D/stdout" "$D/stderr"
	kill -s "$1" $replacer
	etcd_wait_exit replacer
}

@test "an interrupted replacement resumes when it is run again" {
	long "another cluster"
	version=$(etcd_versions | tail -n 1)
	lose_one "$version"
	interrupt_at KILL removing m3
	# As if it had been killed right after the removal: etcd has forgotten
	# m3.
	for each in $(etcd_ctl_at m1 member list | grep -v ', m[12], ' |
		cut -d , -f 1); do
		etcd_ctl_at m1 member remove "$each"
	done
	interrupt_at INT "    - --name" m3
	grep "hint: run the command again to resume" "$D/stderr"
	etcd_kill m2
	replace m2
	wait_for_replace
	[ "$status" -eq 4 ]
	grep "cannot confirm that etcd has quorum: .* not counting 'm2'" "$D/stderr"
	etcd_relaunch m2
	etcd_wait m2
	# etcd now knows the member only by its peer URL.
	interrupt_at KILL "    - --name" "$peer"
	replace "$id"
	start_as_printed
	wait_for_replace
	[ "$status" -eq 0 ]
	is_healthy
}

@test "the new member can have another address" {
	long "another cluster"
	version=$(etcd_versions | tail -n 1)
	lose_one "$version"
	other=http://127.0.0.1:$(etcd_ports 1)
	# The old member's alarm must be disarmed. Retry, because the lost
	# member may have been the leader.
	until_true curl -fsS "$(etcd_url m1)/v3/maintenance/alarm" -o "$D/alarm" \
		-d "{\"action\": \"ACTIVATE\", \"alarm\": \"CORRUPT\",
			\"memberID\": \"$(printf %u "0x$id")\"}"
	run ! etcd_ctl_at m1 put refused 1
	interrupt_at INT "    - --name" "m3=$other"
	replace "m3=$other"
	printf '%s\0' "--listen-peer-urls=$other" >>"$(etcd_home m3)/args"
	start_as_printed
	wait_for_replace
	[ "$status" -eq 0 ]
	grep "disarming the old member's alarm" "$D/stderr"
	is_healthy
}

@test "--start runs a command that starts the new member" {
	long "another cluster"
	version=$(etcd_versions | tail -n 1)
	lose_one "$version"
	home=$(etcd_home m3)
	mv "$home/data" "$home/data.old"
	cat >"$D/start" <<-END
	echo "\$FLAGS" >"$D/flags"
	END
	replace m3 --start "touch '$D/begun'; exec sleep 60"
	until_true test -e "$D/begun"
	kill -INT $replacer
	wait_for_replace
	[ "$status" -eq 1 ]
	grep "stopped by a signal" "$D/stderr"
	replace m3 --json --start ". $D/start"
	until_true test -s "$D/flags"
	read -r -a more <"$D/flags"
	printf '%s\0' "${more[@]}" >>"$home/args"
	etcd_relaunch m3
	wait_for_replace
	[ "$status" -eq 0 ]
	[ "$(tail -n 1 "$D/stdout" | jq -r .how)" = "done" ]
	is_healthy
}

# On a busy machine a leader election may lose the response to a removal that
# succeeded.
removed() { # ID
	etcd_ctl_at m1 member remove "$1" && return
	etcd_ctl_at m1 member list >"$D/members" && ! grep -q "^$1," "$D/members"
}

@test "two of five members are replaced in turn" {
	long "five members"
	version=$(etcd_versions | tail -n 1)
	etcd_cluster_start "$version" "$etcd_dir/c" 5 --unsafe-no-fsync
	read -r id other < <(etcd_ctl_at m1 member list |
		awk -F ', ' '$3 == "m5" { print $1, $4 }')
	etcd_kill m3
	etcd_kill m5
	snap_to m1
	replace m3
	wait_for_replace
	[ "$status" -eq 4 ]
	grep "'m5' does not respond either" "$D/stderr"
	[ "$(etcd_ctl_at m1 member list | wc -l)" -eq 5 ]
	until_true removed "$id"
	interrupt_at INT "mv /root/etcd.yaml" m3
	etcd_kill m4
	replace m4
	wait_for_replace
	[ "$status" -eq 4 ]
	grep "another new member, at http://.* is still a learner" "$D/stderr"
	etcd_relaunch m4
	# A new member exits if it gets the list of members from one that lags.
	etcd_wait m4
	replace m3
	start_as_printed
	wait_for_replace
	[ "$status" -eq 0 ]
	replace "m5=$other"
	start_as_printed m5
	wait_for_replace
	[ "$status" -eq 0 ]
	etcd_wait m3 m5
	[ "$(etcd_ctl_at m1 member list | grep -c 'started.*false')" -eq 5 ]
}

refused() { # EXIT TEXT ARG...
	run -"$1" --separate-stderr env -C "$D" "$restore" member "${@:3}"
	echo "$stderr"
	[[ $stderr == *"$2"* ]]
	[ "$(etcd_ctl_at m1 member list | wc -l)" -eq 3 ]
}

@test "without a name, member lists the members and whether they respond" {
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$etcd_dir/c" 3 \
		--unsafe-no-fsync
	snap_to m1 m2 m3
	list=("$restore" member "${to[@]}")
	run -0 --separate-stderr "${list[@]}"
	[ "$(awk '/^m/ { print $1 }' <<<"$output" | sort | xargs)" = "m1 m2 m3" ]
	[ "$(grep -c ' follower ' <<<"$output")" -eq 2 ]
	[[ $output == *"3 of 3 members respond: the cluster is healthy" ]]
	etcd_kill m2
	run -1 --separate-stderr "${list[@]}"
	[[ $output == *$'\nm2      unreachable '*" http://127.0.0.1:"* ]]
	[[ $output == *"2 of 3 members respond: etcd has quorum"* ]]
	[[ $output == *"  m2: "*"Connection refused"* ]]
	etcd_kill m3
	run -1 --separate-stderr "${list[@]}"
	[[ $output == *"1 of 3 members respond: the others could not be reached"*"/docs/runbook.md"* ]]
	run -1 --separate-stderr "${list[@]}" --json
	[ "$(jq -c '[.majority, (.members | map(select(.answers)) | length)]' \
		<<<"$output")" = "[false,1]" ]
	etcd_kill m1
	run -1 --separate-stderr "${list[@]}"
	[ -z "$output" ]
	[[ $stderr == *"hint: if etcd is down, see "*"/docs/runbook.md"* ]]
}

@test "an unsafe or ambiguous replacement is refused with the reason" {
	version=$(etcd_versions | tail -n 1)
	etcd_cluster_start "$version" "$etcd_dir/c" 3 --unsafe-no-fsync
	snap_to m1
	refused 6 "'cluster.yml' not found"
	refused 6 "'cluster.yml' not found" m1
	refused 4 "'m3' is still running" m3 "${to[@]}"
	refused 6 "etcd has no member 'm9'; members: m" m9 "${to[@]}"
	[[ $stderr == *"m2 (http://127.0.0.1:"* ]]
	refused 2 "more than one member matches '127.0.0.1'" 127.0.0.1 "${to[@]}"
	echo 'nodes: []' >"$D/cluster.yml"
	refused 2 "or --endpoints for any other etcd cluster" m1
	refused 2 "no member given"
	rm "$D/cluster.yml"
	refused 2 "--password-file needs --user" m3 "${to[@]}" \
		--password-file /dev/null
	etcd_kill m2
	etcd_kill m3
	run -4 --separate-stderr env -C "$D" "$restore" member m3 "${to[@]}"
	[[ $stderr == *"only "[01]" of the 3 members could be reached and follow a leader"* ]]
}
