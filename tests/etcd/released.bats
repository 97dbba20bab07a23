#!/usr/bin/env bats
# Files that earlier releases wrote can still be listed, read and restored, and
# the JSON fields and metrics of those releases are still emitted.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	provision=${restore%restore}provision
	etcd=$(etcd_bin "$(etcd_versions | tail -n 1)")/etcd
	cp -r "$etcd_root"/tests/data/released/* "$BATS_TEST_TMPDIR"
	cd "$BATS_TEST_TMPDIR" || return 1
	chmod 600 ./*/identity 6c1e28a/cluster.lifeboat # git does not store this
}

teardown() { etcd_teardown; }

releases=(1bfe9c6 d060d2d 6c1e28a)

@test "list reports the same facts as the release that wrote the snapshots" {
	for release in "${releases[@]}"; do
		run -0 --separate-stderr "$snapshotd" list --dir "$release" --json
		# A zip from the first release has no manifest, so its time is
		# that of the file, and it had no verdict.
		jq -rn --argjson now "$output" --slurpfile was "$release/list.json" '
			$was[0][] | select(.kind != "foreign") | . as $w |
			([$now[] | select(.file == $w.file)][0] // {}) as $n |
			$w | if .verdict then . else del(.taken, .verdict) end |
			to_entries[] | select($n[.key] != .value) |
			"\($w.file) \(.key): \(.value) is \($n[.key])"' >differs
		cat differs
		[ ! -s differs ]
	done
}

@test "every snapshot is intact and readable, and etcd starts from it" {
	for file in */*.tar.zst */*.zip */*.age; do
		key=()
		[[ $file != *.age ]] || key=(--identity "${file%/*}/identity")
		echo "$file"
		run -0 "$snapshotd" verify "$file"
		run -0 --separate-stderr "$restore" status "$file" "${key[@]}"
		[[ $output == *$'\n  keys          '[34]?" live "* ]]
		run -0 --separate-stderr "$restore" ls "$file" configmaps \
			"${key[@]}"
		[[ $output == *configmaps/c14* ]]
		run -0 --separate-stderr "$snapshotd" drill "$(basename "$file")" \
			--dir "$(dirname "$file")" --etcd "$etcd" --json "${key[@]}"
		[ "$(jq .keys <<<"$output")" -ge 39 ]
	done
}

keys_of() { # ARG...: the keys that `ls` prints, on one line
	"$restore" ls "$@" --json | jq -rs 'flatten | map(.key) | join(" ")'
}

@test "change logs without a timeline are replayed" {
	run -0 --separate-stderr keys_of 6c1e28a/changes/latest
	[[ $output == */c30\ * && $output != */c7\ * ]]
	run -0 --separate-stderr keys_of 6c1e28a/changes/latest --revision 31
	[[ $output == */c7\ * ]]
	run -0 --separate-stderr keys_of 6c1e28a/sealed-changes/latest \
		--identity 6c1e28a/identity
	[[ $output == */c1\ * && $stderr != *warning* ]]
}

@test "files without a timeline are matched by their rows, or refused" {
	dir=6c1e28a/restored
	mapfile -t ids < <("$snapshotd" list --dir $dir --json |
		jq -r '.[].timeline' | uniq)
	[ ${#ids[@]} -eq 2 ]
	run -4 "$restore" ls $dir/latest --revision 6
	[[ $output == *"revision 6 is ambiguous"* ]]
	# The log overlaps the snapshot of revision 9.
	run -0 --separate-stderr keys_of $dir/latest --timeline "${ids[0]}"
	[[ $output == *given-up-last* && $output != *new* ]]
	# The new log begins exactly at its snapshot, and shares no row with it.
	run -4 "$restore" ls $dir/latest
	[[ $output == *"cannot confirm"*"--timeline ${ids[1]} --at latest"* ]]
	run -0 --separate-stderr keys_of $dir/*r000000000003.tar.zst \
		--timeline "${ids[1]}" --at latest
	[ "$output" = "/after-restore /k /new-1 /new-2 /new-3 /new-4 /seed" ]
}

@test "the cluster state is recovered from an archive" {
	mkdir new
	cp 6c1e28a/cluster.yml new
	run -0 env -C new "$provision" cert recover \
		--snapshot ../6c1e28a/etcd-3.5.30.tar.zst
	cmp new/cluster.lifeboat 6c1e28a/cluster.lifeboat
}

@test "a fork record links a restored timeline to its parent" {
	lifeboat=${restore%-restore} dir=0652d266/forked
	links='map([.timeline, .parentTimeline, .parentEvidence, .forkRevision])'
	run -0 --separate-stderr "$lifeboat" snapshot list --dir $dir --json
	[ "$(jq "$links" <<<"$output")" = "$(jq "$links" 0652d266/list.json)" ]
	"$lifeboat" snapshot verify --dir $dir
	[ "$(keys_of $dir/latest)" = "$(echo /registry/configmaps/shop/{c1,c3,c4,d1,d2})" ]
	[[ $(keys_of $dir/latest --timeline 1) == */c5 ]]
	# Only the parent has this deletion.
	run -0 --separate-stderr "$lifeboat" undelete --dir $dir -n shop configmaps/c2
	[[ $output == *"name: c2"* && $'\n'$stderr != *$'\nrevision '* ]]
}

@test "a fork record reveals that the end of its parent is missing" {
	lifeboat=${restore%-restore} dir=0652d266/forked
	run -0 "$lifeboat" ls $dir/latest --timeline 1
	[[ $output != *warning* ]]
	rm $dir/*03.changes
	run -0 "$lifeboat" ls $dir/latest --timeline 1
	[[ $output == *"reached revision 6, but its backups here end at 2"* ]]
}

@test "signed backups are authenticated and replayed" {
	local file other

	lifeboat=${restore%-restore}
	cd 1321b22a
	chmod 600 signing.key
	"$lifeboat" key create -i identity --signing-key-file signing.key | cmp - public.yml
	"$lifeboat" snapshot verify signed -i identity
	holds "c1 c2" signed/*.age
	holds "c2 c3 c4 c5" signed/latest
	holds "c2 c3" signed/latest --at 2027-01-03T13:11:43Z

	other=$("$lifeboat" key create -i other --signing-key-file other.key)
	run -4 "$lifeboat" snapshot verify signed -i identity --signer "${other##* }"
	[[ $output == *"signed by an unknown key"* ]]
	file=$(echo signed/*6.changes)
	mv "$file" "${file/m1/m2}"
	run -4 "$lifeboat" ls signed/latest -i identity
	[[ $output == *"was renamed from '${file#*/}'"* ]]
}

# ---- the files of three daemons

each_deployment() { # FUNCTION: call it among the files of each $release
	lifeboat=${restore%-restore}
	for release in c4584d9a e703d500; do
		echo "== $release"
		cd "$BATS_TEST_TMPDIR/$release" || return 1
		tar -xf files.tar.xz
		"$1"
	done
}

holds() { # "NAME..." LS-ARG...: it has exactly these ConfigMaps
	run -0 --separate-stderr "$lifeboat" ls "${@:2}" --identity identity --json
	[[ $stderr != *warning* ]]
	[ "$(jq -r '.key | sub(".*/"; "")' <<<"$output" | sort -V | xargs)" = "$1" ]
}

opens_whole() { # LOCATION NODES
	run -0 --separate-stderr "$lifeboat" snapshot list --destination "$1" --json
	jq -e --argjson n "$2" 'map(select(.verdict == "verified")) |
		group_by(.timeline) | map(length) == [$n, $n]' <<<"$output"
	run -0 "$lifeboat" snapshot verify --destination "$1" --identity identity --verbose
	[ "$(grep -c ' 30 later revisions intact' <<<"$output")" -eq "$2" ]
	[ "$(grep -c ' 35 later revisions intact' <<<"$output")" -eq "$2" ]
	holds "$(echo c{1..20} d{1..35})" "$1/latest"
	holds "$(echo c{1..30})" "$1/latest" --timeline 1
	holds "$(echo c{1..20} d{1..4})" "$1/latest" --timeline 2 --revision 25
	run -0 --separate-stderr "$lifeboat" log "$1/latest" --identity identity --json
	[ "$(jq -r .name <<<"$output" | xargs)" = "$(echo c{1..30} d{1..35})" ]
}

serves() { # KEYS SOURCE: a restored etcd has this many keys, and accepts a write
	start_on restored "$2" --identity identity
	[ "$(etcd_ctl_at restored get / --prefix -w json | jq .count)" -eq "$1" ]
	etcd_ctl_at restored put next write
	etcd_kill restored
}

bucket_opens() {
	find bucket -type f -printf "upload-file=%p\nurl=$store/bucket/$release/%P\n" |
		curl -fsS --fail-early --retry 5 --config - \
		--user known:secretsecret --aws-sigv4 aws:amz:us-east-1:s3 \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD'
	opens_whole "s3://bucket/$release" 3
	serves 55 "s3://bucket/$release/latest"
}

@test "a bucket that three daemons shared opens whole, with its segments" {
	start_minio
	each_deployment bucket_opens
}

directories_open() {
	opens_whole "$PWD/nas" 3
	opens_whole "$PWD/m1" 1
	serves 55 nas/latest
}

@test "a shared directory and a killed daemon's own directory open whole" {
	each_deployment directories_open
}

rescued_opens() {
	"$lifeboat" snapshot verify ./rescued.tar.zst
	holds "$(echo c{1..30})" ./rescued.tar.zst
	serves 30 ./rescued.tar.zst
}

@test "a rescued snapshot is intact, and etcd starts from it" {
	each_deployment rescued_opens
}

# ---- public names
#
# public-names.txt has one line per name: "json OUTPUT .PATH" or "metric NAME".
# Every name is looked up in the real output of a command or a daemon.

json_names() { # OUTPUT: print the fields of the JSON on stdin, in that format
	jq -r --arg output "$1" 'paths | map(strings) | select(length > 0) |
		"json \($output) .\(join("."))"'
}

command_names() {
	local file=6c1e28a/etcd-3.5.30.tar.zst

	"$snapshotd" list --dir 6c1e28a --json | json_names list
	"$snapshotd" verify "$file" --json | json_names verify
	"$restore" verify "$file" --json | json_names restore-verify
	"$restore" status "$file" --json | json_names status
	"$restore" ls "$file" --json | json_names ls
	"$restore" log 6c1e28a/changes --json | json_names log
	env -C 6c1e28a "$provision" check --json | json_names check
	env -C 6c1e28a "$provision" cert list --json | json_names cert-list
}

daemon_names() {
	curl -s "$(metrics_url)/healthz.json" | json_names healthz
	# A histogram is named only in its TYPE line.
	curl -s "$(metrics_url)/metrics" | awk '
		/^# TYPE .* histogram$/ { print "metric " $3 }
		!/^#/ { sub(/[{ ].*/, ""); print "metric " $0 }'
}

# Write the released names that neither output has to the file "missing".
has_all_names() {
	daemon_names >daemon.names
	! grep -vxF -f command.names -f daemon.names \
		6c1e28a/public-names.txt >missing
}

@test "every released JSON field and metric is still emitted" {
	[ "$(wc -l <6c1e28a/public-names.txt)" -eq 178 ]
	command_names >command.names
	etcd_start m "$(etcd_versions | tail -n 1)" "$etcd_dir" --unsafe-no-fsync
	snap_to m
	mkdir nas
	echo "places: [{at: $PWD/nas}]" >config.yml
	snap_run daemon --config config.yml --listen 127.0.0.1:0
	# Some names appear only after the first snapshot and its copy.
	until_true logged 'copied .*snapshots=1'
	until_true has_all_names || { cat missing "$log"; false; }
	# The renamed label is kept on the old metrics.
	curl -s "$(metrics_url)/metrics" |
		grep -F "lifeboat_place_copied_total{place=\"$PWD/nas\"} 1"
}
