#!/usr/bin/env bats
# `lifeboat doctor` on real etcd members.  The tests run the printed commands.
#
# The seed is fixed, or random with LIFEBOAT_LONG.  DOCTOR_SEED repeats a run.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	etcd_setup
	snap_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	version=$(etcd_versions | tail -n 1)
	export TMPDIR=$BATS_TEST_TMPDIR
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() {
	! mountpoint -q "$BATS_TEST_TMPDIR/failing" || umount "$BATS_TEST_TMPDIR/failing"
	etcd_teardown
}

data() { echo "$(etcd_home "$1")/data"; } # NAME

# Expect these findings ("CODE" or "MEMBER:CODE") and next steps, and set $next
# and $last to the commands of the first and the last step.
doctor() { # EXIT FINDINGS ACTIONS [ARG...]
	run --separate-stderr lifeboat doctor --json "${@:4}"
	printf '%s\n' "$output" "$stderr"
	[ "$status" -eq "$1" ]
	[ "$(jq -r '[.findings[] | [.member // empty, .code] | join(":")] |
		sort | join(" ")' <<<"$output")" = "$2" ]
	[ "$(jq -r '[.next[].action] | join(" ")' <<<"$output")" = "$3" ]
	next=$(jq -r '.next[0].command' <<<"$output")
	last=$(jq -r '.next[-1].command' <<<"$output")
}

start_three() { # [OPTION...]
	etcd_cluster_start "$version" "$etcd_dir/c" 3 --unsafe-no-fsync "$@"
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
	for n in 1 2 3; do etcd_ctl_at m1 put later $n; done
	for m in m2 m3; do etcd_ctl_at $m get canary; done
}

# Let discovery find that server, as a static pod of kubeadm.
discover() { # NAME [FLAG...]
	local manifests=$etcd_dir/etc/kubernetes/manifests

	export LIFEBOAT_HOST_ROOT=$etcd_dir
	mkdir -p "$manifests"
	{ cat "$(etcd_home "$1")/args"; [ $# -lt 2 ] || printf '%s\0' "${@:2}"; } |
		tr '\0' '\n' | sed "s|$etcd_dir||" |
		jq -Rs '{spec: {containers: [{name: "etcd",
			command: (["etcd"] + split("\n")[:-1])}]}}' \
			>"$manifests/etcd.yaml"
}

# Run the command in $next, and start the new member when it is time to.
replace_as_advised() { # NAME
	local replacer more

	etcd_kill "$1"
	rm -r "$(data "$1")"
	eval "exec $next --start 'echo \$FLAGS >new; mv new flags'" 3>&- &
	replacer=$!
	snap_register replacer $replacer
	until_true test -e flags
	read -ra more <flags
	printf '%s\0' "${more[@]}" >>"$(etcd_home "$1")/args"
	etcd_relaunch "$1"
	wait $replacer
	[[ $(etcd_ctl_at "$1" get canary) == *THE-VALUE-THAT-CHANGES* ]]
}

change_value() { # NAME
	sed -i s/THE-VALUE-THAT-CHANGES/the-value-that-changed/g "$(data "$1")/member/snap/db"
}

break_wal() { # NAME
	sed -i s/THE-VALUE-THAT-CHANGES/the-value-that-changed/ "$(data "$1")"/member/wal/*.wal
}

@test "the diagnosis of damaged files matches what etcd does with them" {
	local mode=sample seed=1 ports

	for version in $(etcd_versions); do
		[ -z "${LIFEBOAT_LONG-}" ] || mode=all seed=$RANDOM
		seed=${DOCTOR_SEED:-$seed}
		echo "etcd $version, DOCTOR_SEED=$seed"
		mkdir "$version"
		mapfile -t ports < <(etcd_ports 2)
		python3 -B "$BATS_TEST_DIRNAME/oracle/doctor.py" $mode "$seed" \
			"$(command -v lifeboat)" "$(etcd_bin "$version")" \
			"$PWD/$version" "${ports[@]}" 3>&-
		rm -r "$version"
	done
}

@test "without arguments, the local etcd and its certificates are checked" {
	etcd_start one "$version" "$etcd_dir/c" --tls --unsafe-no-fsync
	discover one
	run -0 eval "$(step 1 docs/runbook.md 'Start with lifeboat doctor')"
	[ "$output" = "state        etcd is healthy; 1 of 1 members respond
not checked  the Kubernetes API and components" ]

	discover one "--peer-cert-file=$etcd_dir/c/pki/expired-server.crt"
	doctor 1 certificate-expired renew-certificates
	[[ $output == *"expired-server.crt expired at 2020-02-01"* ]]
	[[ $next == "lifeboat cert rotate --ssh "* ]]

	etcd_stop one
	discover one
	doctor 1 one:member-down start-etcd
	mv "$etcd_dir"/etc/kubernetes/manifests/{,.lifeboat-stopped-}etcd.yaml
	doctor 1 one:member-down start-etcd
	[[ $output == *.lifeboat-stopped-etcd.yaml* && $next != *kubelet* ]]
	mv "$etcd_dir"/etc/kubernetes/manifests/{.lifeboat-stopped-,}etcd.yaml
	mv "$(data one)/member/wal" "$etcd_dir/wal"
	doctor 3 one:wal-behind "restore-cluster rescue"
	[[ $next == "lifeboat restore cluster --ssh "*" --dry-run" ]]
	discover one "--wal-dir=$etcd_dir/wal"
	doctor 1 one:member-down start-etcd
	doctor 0 "" start-etcd "$(data one)"
	run -2 lifeboat doctor "$etcd_dir/wal"
	[[ $output == *"directly after its data directory"* ]]

	# Other commands refer to `doctor` when they meet a damaged database.
	dd if=/dev/zero of="$(data one)/member/snap/db" bs=4096 seek=2 count=64 conv=notrunc
	run -3 lifeboat ls "$(data one)/member/snap/db"
	[[ $output == *"hint: 'lifeboat doctor DATA-DIR' shows what"* ]]
}

@test "the member list of a busy etcd is read whole, however long its WAL takes" {
	# This release has the members' URLs only in its Raft files.
	version=$(etcd_only=3.5.16 etcd_versions)
	[ -n "$version" ] || skip "etcd 3.5.16 is not installed"
	start_three
	for ((n = 0; n < 3000; n++)); do
		[ ! -e stop ] || break
		etcd_put_noise m1 "key-$n" 700
	done 3>&- &
	writer=$!
	snap_register writer $writer

	for _ in 1 2 3; do
		LSAN_OPTIONS=detect_leaks=0 run -1 --separate-stderr \
			strace -fqq -o trace -P "$(data m1)/member/wal" \
			-e inject=openat:delay_enter=500ms \
			lifeboat doctor --json "$(data m1)"
		next=$(jq -r '.next[0].command' <<<"$output")
		for m in m1 m2 m3; do [[ $next == *"$(etcd_url $m)"* ]]; done
		grep -q DELAYED trace
	done
	touch stop
	wait $writer
}

@test "a survivor that still names its leader is not taken for a quorum" {
	start_three -- --election-timeout 2500 --heartbeat-interval 250
	etcd_kill m2
	etcd_kill m3
	doctor 1 "m2:member-down m3:member-down quorum-lost" "check-members save-snapshot" \
		--endpoints "$(etcd_url m1)"
	[ "$(jq .quorum <<<"$output")" = false ]
}

@test "a member that times out once is not reported as down" {
	long
	start_three --tls
	discover m1
	for m in m1 m3; do
		etcd_pause $m
		{ sleep 6; etcd_resume $m; } 3>&- &
		run lifeboat doctor
		wait $!
		[[ $output == *"3 of 3 members respond"* ]]
	done
}

@test "a full database is cured by the printed command" {
	long
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync -- \
		--quota-backend-bytes 2000000
	doctor 0 "" "" --endpoints "$(etcd_url one)"
	# A snapshot makes etcd commit, which updates the size that it reports.
	grow() {
		etcd_put_noise one big 30000
		etcd_ctl_at one snapshot save size.db
		[ "$(stat -c %s size.db)" -gt 1620000 ]
	}
	until_true grow
	doctor 0 nearly-full defrag --endpoints "$(etcd_url one)"
	[[ $output == *"etcd is healthy"*"nearly full: 1."[5-8]" MiB"* ]]

	fill() { ! etcd_put_noise one big 200000; }
	until_true fill
	doctor 1 nospace-alarm defrag --endpoints "$(etcd_url one)"
	[[ $output == *"of the 1.9 MiB quota"* ]]
	eval "$next --dir snapshots"
	doctor 0 "" "" --endpoints "$(etcd_url one)"

	# The files of a running etcd are not examined.
	doctor 1 one:running check-members "$(data one)"
	run -0 eval "$next"
}

@test "an empty host leads to a rebuild or a replacement, unless data is left" {
	export LIFEBOAT_HOST_ROOT=$PWD
	mkdir -p var/lib/etcd
	run -6 lifeboat doctor
	[[ $output == *"are lost, run 'lifeboat restore rebuild URL --identity KEY --ssh HOSTS'"* ]]
	[[ $output == *"quorum, run 'lifeboat member replace OLD_MEMBER --ssh SURVIVORS,THIS_HOST'"* ]]
	[[ $output == *"with --cluster" ]]
	mkdir var/lib/etcd/member
	run -6 lifeboat doctor
	[[ $output == *"lifeboat doctor /var/lib/etcd"* && $output != *rebuild* ]]
}

@test "a listen address that the host lacks is reported" {
	[ "$(</proc/sys/net/ipv4/ip_nonlocal_bind)" = 0 ] || skip "ip_nonlocal_bind is set"
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	etcd_stop one
	for kind in peer metrics; do
		discover one "--listen-$kind-urls=http://127.0.0.1:1,http://203.0.113.77:1"
		doctor 1 "one:address-missing" "check-address restore-addresses"
		[[ $output == *"203.0.113.77"*"etcd.yaml' sets in listen-$kind-urls"* ]]
	done
	discover one --listen-peer-urls=http://0.0.0.0:1,http://localhost:2,http://127.0.0.9:3
	doctor 1 one:member-down start-etcd
}

@test "a file of a failed defragmentation is named, unless it is still written" {
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	args=("$(data one)" --endpoints "$(etcd_url one)")
	left=$(data one)/member/snap/db.tmp.123
	cp "$(data one)/member/snap/db" "$left"
	run -0 flock "$left" lifeboat doctor "${args[@]}"
	[[ $output != *db.tmp* ]]
	doctor 0 one:defrag-leftover delete-leftover "${args[@]}"
	[ "$next" = "rm -- $left" ]

	# It may be the best copy of a damaged database.
	etcd_stop one
	dd if=/dev/zero of="$(data one)/member/snap/db" bs=4096 count=2 conv=notrunc
	run -3 lifeboat doctor "$(data one)"
	[[ $output == *db.tmp.123* && $output != *"rm --"* ]]
}

@test "a check of writes that cannot run is named" {
	long
	# Later releases refuse even the status to a user without the root role.
	etcd_start m "$(etcd_installed | head -n 1)" "$etcd_dir/m" --unsafe-no-fsync
	etcd_ctl_at m snapshot save old.db
	etcd_kill m
	rm -r "$(data m)"
	# The bump gives it more revisions than Raft entries.
	lifeboat restore data-dir ./old.db --data-dir "$(data m)" --name m \
		--initial-cluster m=http://localhost:2380 --safe-revision now
	etcd_restart m
	etcd_wait m
	doctor 0 "" "" --endpoints "$(etcd_url m)"
	etcd_ctl_at m user add root:secret
	etcd_ctl_at m user add reader:secret
	etcd_ctl_at m auth enable
	(umask 077 && echo secret >password)
	doctor 0 m:writes-not-checked "" --endpoints "$(etcd_url m)" \
		--user reader --password-file password
}

@test "an undiscovered etcd is found in snapshotd.yml, also next to a playbook" {
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	mkdir host
	export LIFEBOAT_HOST_ROOT=$PWD/host
	printf '%s\n' "endpoints: [$(etcd_url one)]" "dir: $folder" >snapshotd.yml
	printf '%s\n' --- '- name: Install Kubernetes' \
		'  ansible.builtin.import_playbook: playbooks/cluster.yml' >cluster.yml
	run -6 lifeboat doctor
	run -0 lifeboat doctor --config snapshotd.yml
	[[ $output == *"endpoints of snapshotd.yml"* ]]
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	lifeboat doctor
	lifeboat snapshot save first
	run lifeboat status
	[[ $output == *first* && $output != *cluster.* ]]
	lifeboat defrag --dry-run
	run ! lifeboat doctor --cluster cluster.yml
	etcd_kill one
	run -1 lifeboat doctor
}

@test "bad input is refused" {
	mkdir empty
	touch file
	run -6 lifeboat doctor
	[[ $output == *"no etcd was found on this host"* ]]
	run -6 lifeboat doctor absent
	run -6 lifeboat doctor --cluster cluster.yml
	run -2 lifeboat doctor file
	run -2 lifeboat doctor empty --cluster file
	run -2 lifeboat doctor empty empty --wal-dir empty
	run -2 lifeboat doctor --cacert file
	doctor 3 empty:data-missing "check-members restore-backup" empty
	[ -z "$(ls -A empty)" ]
}

@test "while a quorum responds, a damaged member is replaced" {
	long
	start_three --tls
	discover m3
	etcd_stop m3
	etcd_wait m1 m2
	doctor 1 m3:member-down "start-etcd replace-member"
	if [ "$(</proc/sys/net/ipv4/ip_nonlocal_bind)" = 0 ]; then
		discover m3 --listen-peer-urls=http://203.0.113.77:1
		doctor 1 "m3:address-missing" "check-address restore-addresses"
		discover m3
	fi
	break_wal m3
	doctor 3 m3:wal-checksum replace-member
	[[ $output == *"etcd has quorum; 2 of 3 members respond"* ]]
	replace_as_advised m3
	doctor 0 "" ""
}

@test "a member that has lost its member list does not report the others as down" {
	start_three --tls
	mkdir own
	echo "dir: $PWD/own" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	snap_to m1
	lifeboat snapshot save of-m1 "${to[@]}"
	snap_to m3
	lifeboat snapshot save of-m3 --dir "$folder" "${to[@]}"
	discover m3
	etcd_kill m3
	etcd_wait m1 m2

	rm -r "$(data m3)/member/wal"
	echo "dir: $folder" >with-m3.yml
	LIFEBOAT_CONFIG=with-m3.yml doctor 3 m3:wal-behind replace-member
	rm -r "$(data m3)/member"

	# A snapshot of another member may be from another cluster.
	doctor 3 m3:data-missing "check-members restore-cluster restore-backup"
	[[ $output == *"other members may have quorum"*"replace this member"* ]]

	cp "$folder/of-m3.tar.zst" own
	if unshare --uts true; then
		run -3 unshare --uts sh -c 'hostname another-host; lifeboat doctor'
		[[ $output == *"other members may have quorum"* ]]
	fi
	doctor 3 m3:data-missing replace-member
	[[ $output == *"etcd has quorum; 2 of 3 members respond"* ]]
	replace_as_advised m3
	doctor 0 "" ""
}

@test "a member whose WAL is behind in a running cluster is replaced" {
	long
	start_three
	# The leader must outlast m3.  This fails unless m3 is the leader.
	etcd_ctl_at m3 move-leader "$(etcd_ctl_at m1 member list | sed -n 's/, started, m1,.*//p')" || true
	# The WAL of m3 loses entries that the leader knows it to have.
	cp -r --sparse=always "$(data m3)/member/wal" old-wal
	for n in 1 2 3; do etcd_ctl_at m1 put newer $n; done
	etcd_ctl_at m3 get newer
	etcd_ctl_at m3 snapshot save unused.db
	etcd_stop m3
	etcd_wait m1 m2
	rm -r "$(data m3)/member/wal"
	doctor 3 m3:wal-behind replace-member "$(data m3)" --endpoints "$(etcd_url m3)"
	[[ $output == *"the WAL is missing"* ]]
	mv old-wal "$(data m3)/member/wal"
	doctor 3 m3:wal-behind replace-member "$(data m3)" --endpoints "$(etcd_url m3)"
	[[ $output == *"the WAL ends at Raft index"* ]]
	etcd_relaunch m3
	etcd_wait_exit m3
	grep -q 'tocommit(.*) is out of range' "$(etcd_home m3)/log"
	replace_as_advised m3
	doctor 0 "" "" --endpoints "$(etcd_url m3)"
}

@test "files without other damage can be unrecoverable" {
	long
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	etcd_stop one
	# Only the first records of the WAL are left: the IDs, but no entry.
	rm "$(data one)/member/snap/db"
	wal=$(echo "$(data one)"/member/wal/*.wal)
	python3 - "$wal" <<-'END'
	import sys
	with open(sys.argv[1], "r+b") as wal:
	    for _ in range(3):
	        length = int.from_bytes(wal.read(8)[:7], "little")
	        wal.seek(length + -length % 8, 1)
	    wal.truncate()
	END
	doctor 3 "$(data one):database-rebuilt $(data one):unrecoverable" \
		"check-members restore-backup" "$(data one)"
	[[ $output == *"nothing can be recovered"*"nothing from these files alone"* ]]
	etcd_relaunch one
	run ! etcd_ctl_at one --command-timeout 3s put key value
}

@test "an expired certificate is recognised from the connection" {
	long
	etcd_start one "$version" "$etcd_dir/c" --tls --unsafe-no-fsync
	url=$(etcd_url one) pki=$etcd_dir/c/pki
	tls=(--endpoints "$url" --cacert "$pki/ca.crt")
	doctor 1 certificate-expired renew-certificates "${tls[@]}" \
		--cert "$pki/expired.crt" --key "$pki/expired.key"
	# A wrong CA says nothing about the cluster, so no recovery is advised.
	doctor 1 "$url:not-checked" check-again --endpoints "$url" \
		--cacert "$pki/other-ca.crt"
	etcd_stop one
	printf '%s\0' "--cert-file=$pki/expired-server.crt" \
		"--key-file=$pki/expired-server.key" >>"$(etcd_home one)/args"
	etcd_relaunch one
	listens() { [[ $(curl -sS --cacert "$pki/ca.crt" "$url" 2>&1) == *expired* ]]; }
	until_true listens
	doctor 1 "$url:certificate-expired" renew-certificates "${tls[@]}" \
		--cert "$pki/client.crt" --key "$pki/client.key"
}

@test "a diverged member is named, from its files and while it runs" {
	long
	start_three
	for m in m1 m2 m3; do etcd_ctl_at $m snapshot save unused.db; done
	for m in m1 m2 m3; do etcd_kill $m; done
	doctor 0 "" start-etcd "$(data m1)" "$(data m2)" "$(data m3)"
	change_value m3
	doctor 3 m3:diverged "start-etcd replace-member" \
		"$(data m1)" "$(data m2)" "$(data m3)"
	for m in m1 m2 m3; do etcd_relaunch $m; done
	etcd_wait m1 m2 m3
	curl -sf "$(etcd_url m1)/v3/maintenance/alarm" -d "{\"action\": \"ACTIVATE\",
		\"alarm\": \"CORRUPT\", \"memberID\": \"$(etcd_ctl_at m3 endpoint \
		status -w fields | sed -n 's/^"MemberID" : //p')\"}"
	doctor 3 "corrupt-alarm m3:diverged" replace-member --endpoints "$(etcd_url m3)"
	[[ $output == *"the right data is on m"[12]", m"[12]", which agree"* ]]
	replace_as_advised m3
	doctor 0 "" "" --endpoints "$(etcd_url m3)"

	curl -sf "$(etcd_url m1)/v3/maintenance/alarm" \
		-d '{"action": "ACTIVATE", "alarm": "CORRUPT", "memberID": 7}'
	doctor 1 corrupt-alarm disarm-alarm --endpoints "$(etcd_url m1)"
	PATH=$(etcd_bin "$version"):$PATH eval "$next"
	etcd_ctl_at m1 put accepted 1
}

@test "of two members that differ, only the WAL can show which is right" {
	long
	etcd_cluster_start "$version" "$etcd_dir/c" 2 --unsafe-no-fsync
	etcd_ctl_at m1 put canary THE-VALUE-THAT-CHANGES
	etcd_ctl_at m1 put common 1
	etcd_ctl_at m2 get canary
	etcd_ctl_at m2 snapshot save unused.db
	etcd_kill m2
	change_value m2
	etcd_relaunch m2
	etcd_wait m1 m2
	doctor 3 diverged compare-files --endpoints "$(etcd_url m1)"
	etcd_kill m1
	etcd_kill m2
	doctor 3 m2:diverged rescue "$(data m1)" "$(data m2)"
}

@test "a member that started its own cluster is replaced" {
	long
	start_three
	peer=$(grep -z -x -A 1 -e --listen-peer-urls "$(etcd_home m1)/args" |
		tr '\0' '\n' | sed -n 2p)
	etcd_kill m1
	rm -r "$(data m1)"
	printf '%s\0' "--initial-cluster=m1=$peer" >>"$(etcd_home m1)/args"
	etcd_relaunch m1
	etcd_wait m1 m2 m3
	doctor 3 m1:split-brain replace-member --endpoints "$(etcd_urls m1 m2)"
	advice=$next
	for n in 1 2 3 4 5 6; do etcd_ctl_at m1 put ahead $n; done
	doctor 3 m1:split-brain choose-cluster --endpoints "$(etcd_urls m1 m2)"
	run -3 eval "$next"
	[[ $output == *"SPLIT BRAIN"* ]]
	next=$advice
	etcd_kill m1
	cp -r --sparse=always "$(data m1)" other
	replace_as_advised m1

	etcd_kill m2
	doctor 3 split-brain choose-cluster other "$(data m2)"
}

@test "a stopped member is not replaced from a cluster that started empty" {
	long
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	for n in $(seq 10); do etcd_ctl_at one put key "$n"; done
	etcd_stop one
	mv "$(data one)" old
	etcd_relaunch one
	etcd_wait one
	# The new cluster has the same cluster ID and member ID.
	doctor 3 "old:directory-copy old:split-brain" "rescue choose-cluster" \
		old --endpoints "$(etcd_url one)"
	[ "$next" = "lifeboat rescue old --output rescued.tar.zst" ]
	[[ $output == *"files are at revision 11, but the running cluster is only at 1,"* ]]
	doctor 0 "" start-etcd old
	[ "$(jq '.directories[0] | .revision == 11 and .raftIndex > 11 and
		has("clusterId")' <<<"$output")" = true ]

	# With a higher revision, the new cluster still lacks the old writes.
	for n in $(seq 20); do etcd_ctl_at one put other "$n"; done
	doctor 3 "old:directory-copy old:split-brain" "rescue choose-cluster" \
		old --endpoints "$(etcd_url one)"
	[[ $output == *"a write at revision 11 that the running cluster lacks"* ]]

	# The WALs contradict each other, so the rescue refuses them.
	etcd_stop one
	run lifeboat doctor --json old "$(data one)"
	[ "$status" -ne 0 ]
	[ "$(jq -r '[.next[].action] | join(" ")' <<<"$output")" = choose-cluster ]
	run -4 eval "$(jq -r '.next[0].command' <<<"$output")"
}

@test "an etcd that the backups have seen restart empty is not healthy" {
	etcd_start one "$version" "$etcd_dir/c" --tls --unsafe-no-fsync
	discover one
	snap_to one
	echo "dir: $folder" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	for n in $(seq 10); do etcd_ctl_at one put key "$n"; done
	lifeboat snapshot save "${to[@]}"
	doctor 0 "" ""
	etcd_stop one
	rm -r "$(data one)"
	etcd_relaunch one
	etcd_wait one
	lifeboat snapshot save --allow-lower-revision "${to[@]}"
	doctor 3 restarted-empty "check-members restore-cluster accept-reset"
	[[ $output == *"up to revision 11"*"--timeline 1-"* ]]

	run -4 lifeboat snapshot info latest
	[[ $output == *"last snapshot before that is revision 11 "*"any later changes"* ]]
	run -0 lifeboat snapshot info latest --timeline 2
	[[ $output == *"warning: this timeline began when etcd restarted empty"* ]]
	run -0 lifeboat snapshot info latest --timeline 1
	[[ $output != *warning* ]]

	# The backups do not know yet that the data has been restored.
	etcd_stop one
	mv "$(data one)" empty
	lifeboat restore data-dir latest --timeline 1 --data-dir "$(data one)"
	etcd_relaunch one
	etcd_wait one
	doctor 0 "" ""

	etcd_stop one
	rm -r "$(data one)"
	mv empty "$(data one)"
	etcd_relaunch one
	etcd_wait one
	etcd_ctl_at one put key again
	lifeboat snapshot save zip --format rke-zip "${to[@]}"
	doctor 3 restarted-empty "check-members restore-cluster accept-reset"
	eval "$last ${to[*]}"
	doctor 0 "" ""
}

@test "an etcd on other hosts that has restarted empty is not healthy" {
	local m n urls

	start_three
	snap_to m2
	urls=$(etcd_urls m1 m2 m3)
	echo "dir: $folder" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	for n in $(seq 10); do etcd_ctl_at m2 put key "$n"; done
	lifeboat snapshot save "${to[@]}"
	doctor 0 "" "" --endpoints "$urls"
	for m in m1 m2 m3; do etcd_stop $m; done
	for m in m1 m2 m3; do
		rm -r "$(data $m)"
		etcd_relaunch $m
	done
	for m in m1 m2 m3; do etcd_wait $m; done
	lifeboat snapshot save --allow-lower-revision "${to[@]}"
	doctor 3 restarted-empty "restore-backup accept-reset" --endpoints "$urls"

	etcd_start other "$version" "$etcd_dir/other" --unsafe-no-fsync
	doctor 0 "" "" --endpoints "$(etcd_url other)"
	lifeboat snapshot save --accept-reset "${to[@]}"
	doctor 0 "" "" --endpoints "$urls"
}

@test "after quorum loss, the data is saved by the printed commands" {
	long
	# The survivor names its leader for longer than a request of ours waits.
	start_three -- --election-timeout 7000
	etcd_kill m2
	etcd_kill m3
	doctor 1 "m2:member-down m3:member-down quorum-lost" \
		"check-members save-snapshot" --endpoints "$(etcd_url m1)"
	eval "$last --dir snapshots"

	etcd_stop m1
	break_wal m1
	doctor 3 m1:wal-checksum "check-members rescue" "$(data m1)"
	run -3 eval "$next"
	[[ $output == *"no member responds"* ]]
	break_wal m2
	doctor 3 "m1:wal-checksum m2:wal-checksum" rescue \
		"$(data m1)" "$(data m2)" "$(data m3)"
	eval "$next"
	tar --zstd -xOf rescued.tar.zst | grep -ac THE-VALUE-THAT-CHANGES

	# A restored directory has no findings.
	lifeboat restore data-dir ./rescued.tar.zst --data-dir restored \
		--bump-revision 1000 --mark-compacted
	doctor 0 "" start-etcd restored
	# The restored data is in no WAL.
	rm -r restored/member/snap
	run -3 lifeboat doctor --json restored
	[[ $output == *restored-data-lost* && $output != *start-etcd* ]]
}

@test "the rescue is not computed without a reserve of temporary space" {
	long
	[ "$(id -u)" -eq 0 ] || skip "mounting needs root"
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	etcd_ctl_at one put canary THE-VALUE-THAT-CHANGES
	etcd_stop one
	break_wal one
	mkdir small
	# shellcheck disable=SC2016  # expanded by the inner shell
	run -3 unshare --mount bash -c 'mount -t tmpfs -o size=200m tmpfs small
		TMPDIR=$PWD/small lifeboat doctor "$1"' - "$(data one)"
	[[ $output == *"was not determined"*"lifeboat rescue "* ]]
	run -3 lifeboat-restore doctor --json --skip-rescue "$(data one)"
	[ "$(jq 'has("rescue")' <<<"$output")" = false ]
}

@test "a full disk is reported, and etcd exits on it" {
	long
	[ "$(id -u)" -eq 0 ] || skip "mounting needs root"
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	etcd_stop one
	rm -f "$(data one)"/member/wal/*.tmp
	mapfile -d '' -t args <"$(etcd_home one)/args"
	mkdir small
	# shellcheck disable=SC2016  # expanded by the inner shell
	run unshare --mount bash -c 'mount -t tmpfs -o size=70m tmpfs small
		cp -r "$1" small/data
		head -c 70M /dev/zero >small/filler
		lifeboat doctor small/data
		echo "exit code $?"
		timeout 60 "$3/etcd" "${@:4}" --data-dir small/data &
		while kill -0 $! 2>/dev/null; do
			head -c 1M /dev/zero | "$3/etcdctl" --endpoints "$2" put big
		done
		wait $!
		echo "etcd exits with $?"' \
		- "$(data one)" "$(etcd_url one)" "$(etcd_bin "$version")" "${args[@]}" 3>&-
	[[ $output == *"the disk of the data directory has only 0 B free"* ]]
	[[ $output == *"df -h small/data"*"exit code 1"*"no space left on device"* ]]
	[[ $output == *"etcd exits with "[12] && $output != *recoverable* ]]
}

# Mount a copy of a data directory as "failing", on a loop device that ends
# before the last blocks of one file.
mount_failing() { # DIR FILE BLOCKS
	local last

	mkdir -p failing
	rm -f disk
	mkfs.ext4 -q -b 4096 -O ^has_journal disk 32M
	mount -o loop disk failing
	cp -r --sparse=always "$1/member" failing
	sync -f failing
	# shellcheck disable=SC2086  # FILE may be a pattern
	last=$(filefrag -v -b4096 failing/member/$2 | tr -d .: |
		awk '$1 ~ /^[0-9]+$/ && $5 > n { n = $5 } END { print n }')
	umount failing
	mount -o loop,ro disk failing
	find failing -type f ! -path "failing/member/$2" -exec cat {} + >/dev/null
	truncate -s $(((last + 1 - $3) * 4096)) disk
	losetup -c "$(findmnt -n -o SOURCE failing)"
}

@test "after a read error, the printed commands copy and rescue the files" {
	long
	[ "$(id -u)" -eq 0 ] || skip "mounting needs root"
	etcd_start one "$version" "$etcd_dir/one" --unsafe-no-fsync
	for n in $(seq 12); do etcd_put_noise one "key$n" 200000; done
	etcd_stop one
	rm -f "$(data one)"/member/wal/*.tmp

	mount_failing "$(data one)" 'wal/*.wal' 8
	run -1 lifeboat rescue failing --output rescued.db
	[[ $output == *".wal': "*"Input/output error"*"hint: "*"lifeboat doctor DIR"* ]]
	doctor 3 failing:read-error "check-members copy-files check-again" failing
	umount failing

	# Without its meta pages, the check of the database ends early.
	dd if=/dev/zero of="$(data one)/member/snap/db" bs=4096 count=2 conv=notrunc
	mount_failing "$(data one)" snap/db 100
	run -1 lifeboat rescue failing --output rescued.db
	[[ $output == *"its disk is failing"*"hint: "*"lifeboat doctor DIR"* ]]
	[ -z "$(find . -maxdepth 1 -name '*rescued*')" ]
	doctor 3 "failing:database-invalid failing:read-error" \
		"check-members copy-files check-again" failing
	eval "$(jq -r '.next[1].command' <<<"$output")"
	[ "$last" = "lifeboat doctor etcd-copy-1" ]
	doctor 3 etcd-copy-1:database-invalid rescue etcd-copy-1
	run -0 eval "$next"
	[[ $output == *"keys         12"*"verdict      confirmed"* ]]
}

# ---- the reports of several hosts

report() { # NAME...
	for m; do
		discover "$m"
		lifeboat doctor --host-report >"$m.json" || [ -s "$m.json" ]
	done
}

add_finding() { # NAME CODE [SUBJECT]
	jq --arg code "$2" --arg subject "${3-}" '.findings += [{$code, $subject}]' \
		"$1.json" >new
	mv new "$1.json"
}

empty_host() { # NAME [CODE]
	jq -n --arg hostname "$1" --arg code "${2-host-empty}" \
		'{$hostname, findings: [{$code}]}' >"$1.json"
}

save_own_snapshot() { # NAME
	echo "dir: $folder" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	snap_to "$1"
	age-keygen -o backup.key
	lifeboat snapshot save "${to[@]}" --recipients "$(age-keygen -y backup.key)"
}

# Expect these commands from `doctor --ssh m1,m2,m3`, or with these hosts.
merged() { # EXIT PATTERN [HOST...]
	[ $# -gt 2 ] || set -- "$@" m1 m2 m3
	run "$etcd_root/${BUILD:-build}/tests/etcd/merge_reports" "${@:3}"
	jq -c '.summary, .findings[], .next[]' <<<"$output"
	[ "$status" -eq "$1" ]
	# shellcheck disable=SC2053
	[[ $(jq -r '[.next[].command | values] | join("; ")' <<<"$output") == $2 ]]
}

@test "the reports of three hosts lead to commands for the whole cluster" {
	all='--ssh m1,m2,m3'
	move_aside="ssh -t m3 'sudo mv * /etc/kubernetes.old'; lifeboat restore files $all"
	start_three --tls
	save_own_snapshot m2
	report m1 m2
	merged 1 ''
	[[ $output == *'3 of 3 members respond"'*host-unreachable* ]]
	report m3
	merged 0 ''
	jq -e '.findings == [] and .quorumMargin == 1' <<<"$output"

	empty_host w1
	merged 1 '' m1 m2 m3 w1

	# Each finding is at least as urgent as those before it.
	while read -r code subject exit command; do
		add_finding m2 "$code" "${subject#-}"
		merged "$exit" "$command"
	done <<-END
	node-files-changed   -    0
	certificate-expiring -    0 lifeboat cert rotate $all
	component-down       -    1 lifeboat restore files $all
	node-upgraded        old  1 lifeboat restore files $all
	api-not-ready        -    1 lifeboat restore cluster --with-files old $all
	service-stopped      crio 1 ssh -t m2 'sudo systemctl restart crio'
	certificate-expired  -    1 lifeboat cert rotate $all
	address-missing      -    1 lifeboat restore addresses $all
	node-files-missing   -    1 lifeboat restore files $all
	END

	etcd_stop m3
	etcd_wait m1 m2
	break_wal m3
	report m1 m2 m3
	add_finding m3 service-stopped kubelet
	merged 3 "lifeboat member replace m3 $all"
	[[ $output == *"one more failure loses quorum"* ]]
	merged 3 "lifeboat member replace m3 $all" m1 m2 m3 w1
	rm m3.json
	merged 1 ''
	merged 1 '' m1 m2 m3 w1

	# These commands need every member's host, or its name in --lost.
	add_finding m2 api-not-ready
	while read -r code command; do
		add_finding m2 "$code" old
		merged 1 "lifeboat restore $command --ssh m1,m2 --lost m3"
		[[ $output == *'only if the members in --lost are lost for good'* ]]
	done <<-END
	node-upgraded   cluster --with-files old
	address-missing addresses
	END
	report m2

	empty_host m3 node-files-missing
	merged 3 "$move_aside"
	empty_host m3
	merged 3 "lifeboat member replace m3 $all" m1 m2 m3 w1

	# After its removal, only a snapshot distinguishes m3 from a worker.
	jq '.voters = "2" | del(.members[] | select(.name == "m3"))' m2.json >two.json
	merged 1 '' two m3 w1
	jq '.former = ["m1", "m3"]' two.json >three.json
	merged 1 "lifeboat member replace m3 --ssh three,m3" three m3 w1

	etcd_kill m1
	report m2
	rm m1.json
	merged 3 "lifeboat restore cluster --ssh m2 --lost m1,m3; \
lifeboat member replace m3 --ssh m2,m3 --lost m1"
	[[ $output == *'will be recovered; run this only if the members in --lost are lost'* ]]

	# Neither an old upgrade nor a broken worker explains the loss of quorum.
	rm m3.json
	add_finding m2 node-upgraded old
	add_finding m2 api-not-ready
	echo '{}' >w1.json
	for code in node-files-missing certificate-expired not-checked; do
		add_finding w1 $code kubelet
	done
	merged 1 "lifeboat restore cluster --ssh m2,w1 --lost m1,m3" m1 m2 m3 w1
	# The hosts that were not named refuse connections, so they are not lost.
	jq '.members[] |= (.peerUrl = "https://192.0.2.\(.name[1:]):2380")' m2.json >127.0.0.2.json
	merged 1 "lifeboat restore cluster --ssh 127.0.0.2,192.0.2.?,192.0.2.?" 127.0.0.2

	break_wal m1
	report m1 m3
	merged 3 "lifeboat restore cluster $all"
	rm -r "$(data m1)/member" "$(data m3)/member"
	report m1 m3
	merged 3 "lifeboat restore cluster $all"
	[[ $output != *host-not-named* ]]
	add_finding m3 node-files-missing
	merged 3 "$move_aside"

	for m in m1 m2 m3; do empty_host $m; done
	merged 1 "lifeboat restore rebuild URL $all"
	echo '{}' >w1.json
	merged 1 "lifeboat restore rebuild URL $all" m1 m2 m3 w1
	rm m?.json
	merged 1 ''
}

@test "the reports of three hosts show a removed node, and one that restarted empty" {
	long
	start_three --tls
	save_own_snapshot m2
	etcd_kill m1
	rm -r "$(data m1)"
	printf '%s\0' "--initial-cluster=$(grep -aoP 'm1=https://[\d.:]+' "$(etcd_home m1)/args")" \
		>>"$(etcd_home m1)/args"
	etcd_relaunch m1
	etcd_wait m1 m2 m3
	report m1 m2 m3
	merged 3 "lifeboat member replace m1 --ssh m1,m2,m3"

	keep="ssh -t m1 *stopped-etcd.yaml*; lifeboat restore cluster --history m[23] --ssh m1,m2,m3"
	for stopped in m3 m2; do
		etcd_stop $stopped
		report m1 m2 m3
		merged 3 "$keep"
	done
	etcd_kill m1
	report m1 m2 m3
	merged 3 "lifeboat restore cluster --history m[23] --ssh m1,m2,m3"

	etcd_relaunch m2
	etcd_relaunch m3
	etcd_wait m2 m3
	until_true etcd_ctl_at m2 member remove \
		"$(etcd_ctl_at m2 member list | grep -oP '^\w+(?=, started, m1,)')"
	report m2 m3
	empty_host m1
	empty_host w1
	merged 1 "lifeboat member replace m1 --ssh m1,m2,m3" m1 m2 m3 w1
	[[ $output == *"2 of 2 members respond; one more failure"* ]]
}
