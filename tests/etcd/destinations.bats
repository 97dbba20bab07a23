#!/usr/bin/env bats
# Copies of snapshots in directories and in an object store.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

setup() {
	one_setup
	export AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secret
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none"
}

# Check that the directory has identical copies of all local snapshots.
same_files() { # DIRECTORY
	(cd "$folder" && sha256sum -- *.tar.zst) >"$D/own"
	(cd "$1" && sha256sum -- *.tar.zst) >"$D/there"
	cmp "$D/own" "$D/there"
}

snapshotd() { run --separate-stderr "$snapshotd" "$@"; echo "$output$stderr"; }

# Flip one bit. A second call restores it.
flip_bit() { # FILE
	python3 -c 'import sys; f = open(sys.argv[1], "r+b"); f.seek(200)
b = f.read(1)[0]; f.seek(200); f.write(bytes([b ^ 4]))' "$1"
}

verdict() { # DESTINATION
	"$snapshotd" list --place "$1" --json | jq -r '.[].verdict'
}

@test "each copy is verified separately, and the result is stored with it" {
	snap_store
	mkdir "$D/nas"
	save --name a --to "$D/nas,s3://bucket/a"
	flip_bit "$D/store/bucket/a/a.tar.zst"
	flip_bit "$D/nas/a.tar.zst"
	for place in "$D/nas" s3://bucket/a; do
		[ "$(verdict "$place")" = verified ]
		run -3 "$snapshotd" verify --place "$place"
		[ "$(verdict "$place")" = damaged ]
		[ "$("$snapshotd" list --dir "$folder" --json |
			jq -r '.[].verdict')" = verified ]
	done
	flip_bit "$D/store/bucket/a/a.tar.zst"
	run -0 "$snapshotd" verify --place s3://bucket/a
	[ "$(verdict s3://bucket/a)" = verified ]
	[ "$(ls -A "$D/store/bucket/a")" = a.tar.zst ]
}

@test "verify records what it finds in a snapshot that is given by its path" {
	save --name a
	cp "$folder/a.tar.zst" "$D/intact"
	flip_bit "$folder/a.tar.zst"
	run -3 "$snapshotd" verify "$folder/a.tar.zst"
	[ "$(verdict "$folder")" = damaged ]
	cp "$D/intact" "$folder/a.tar.zst"
	run -0 "$snapshotd" verify "$folder/a.tar.zst"
	[ "$(verdict "$folder")" = verified ]
	# A database may be in etcd's data directory, which must not be changed.
	mkdir "$D/snap"
	tar --zstd -xOf "$D/intact" db >"$D/snap/db"
	flip_bit "$D/snap/db"
	run -3 "$snapshotd" verify "$D/snap/db"
	[ "$(ls -A "$D/snap")" = db ]
}

@test "lifeboat-restore verify records damage, also in a bucket" {
	snap_store
	save --name a --to s3://bucket
	flip_bit "$folder/a.tar.zst"
	flip_bit "$D/store/bucket/a.tar.zst"
	for place in "$folder" s3://bucket; do
		run -3 "$restore" verify "$place/latest"
		[ "$(verdict "$place")" = damaged ]
	done
	flip_bit "$folder/a.tar.zst"
	run -0 "$restore" verify "$folder/a.tar.zst"
	[ "$(verdict "$folder")" = verified ]
}

# Run COMMAND without root's right to ignore permissions.
unprivileged() { # COMMAND...
	if [ "$(id -u)" -ne 0 ]; then
		"$@"
	else
		setpriv --bounding-set=-dac_override,-dac_read_search "$@"
	fi
}

@test "a permission error is not mistaken for a missing or older snapshot" {
	unprivileged true || skip "cannot drop capabilities"
	save --name older
	etcd_ctl_at one put newer 1
	save --name newer
	chmod 0 "$folder/newer.tar.zst"
	run -1 unprivileged "$restore" unpack "$folder/latest" "$D/parts"
	[[ $output == *"'newer.tar.zst' is unreadable: "*"Permission denied"* ]]
	run -1 unprivileged "$snapshotd" verify --dir "$folder"
	[[ $output == *"verify 'newer.tar.zst'"*"Permission denied"* ]]
	[[ $output == *"1 of 2 snapshots could not be checked"* && $output != *"failed verif"* ]]
	run -1 unprivileged "$snapshotd" prune --dir "$folder" --dry-run
	[[ $output == *"newer.tar.zst  could not be read"*"repeat the command" ]]
	echo "dir: $folder" >"$D/c.yml"
	for denied in "$folder" "$D/c.yml"; do
		chmod 0 "$denied"
		LIFEBOAT_PLACES=$D/c.yml run -1 unprivileged "$restore" unpack older "$D/parts"
		chmod 700 "$denied"
		[[ $output == *"'$denied'"*"Permission denied"* ]]
	done
	flip_bit "$folder/older.tar.zst"
	chmod 500 "$folder"
	run -3 unprivileged "$snapshotd" verify "$folder/older.tar.zst"
	chmod 700 "$folder"
	[[ $output == *"warning: cannot write the verification record: "*"Permission denied"* ]]
}

@test "the result of a deferred comparison is also stored with copies" {
	mkdir "$D/nas"
	etcd_start two "$(etcd_versions | tail -n 1)" "$D/two" --unsafe-no-fsync
	snap_to two
	etcd_ctl_at two member add away --peer-urls http://127.0.0.1:1 || true
	save --name a --without-leader --to "$D/nas"
	[ "$(verdict "$D/nas")" = unproven ]
	python3 - "$folder/a.tar.zst" >"$folder/.a.tar.zst.remark" <<-'END'
	import hashlib, json, sys
	b = open(sys.argv[1], "rb").read()
	print(json.dumps({"size": len(b),
	    "end": hashlib.sha256(b[-4096:]).hexdigest(),
	    "compared": {"verdict": "verified", "by": "compaction",
	        "at": "2026-12-24T01:02:03Z", "text": ""}}))
	END
	snap_to one
	echo "places: [{at: $D/nas}]" >"$D/c.yml"
	# A change log would trigger another snapshot at once.
	snap_run daemon --config "$D/c.yml" --creation 1d --listen off \
		--changes 0
	until_true test -e "$D/nas/.a.tar.zst.remark"
	[ "$(verdict "$D/nas" | sort -u)" = verified ]
	kill -TERM "$daemon"
	snap_wait
	etcd_kill two
}

in_bucket() { "$restore" ls s3://bucket/latest 2>&1 | grep -q "$1"; } # KEY

@test "a lost piece of a change log in a bucket is reported as damage" {
	snap_store
	echo 'places: [{at: "s3://bucket", changes_every: 300ms}]' >"$D/c.yml"
	snap_run daemon --config "$D/c.yml" --creation 1d --listen off
	until_true logged verdict=verified
	for key in first second third fourth; do
		etcd_ctl_at one put "/piece-$key" 1
		until_true in_bucket "piece-$key"
	done
	etcd_kill_and_drain daemon
	rm "$(find "$D/store/bucket/.pieces" -type f | sort | sed -n 2p)"
	# The server caches its listing.
	etcd_kill store
	rm "$D/store.log"
	snap_store
	run "$restore" ls s3://bucket/latest
	[[ $output == *damaged* && $output != *piece-fourth* ]]
}

@test "snapshots are read directly from a bucket" {
	snap_store
	etcd_ctl_at one put /one 1 >/dev/null
	save --to s3://bucket/a
	name=$(basename "$folder"/*.tar.zst)
	# shellcheck disable=SC2086  # words
	for each in status verify "ls --json" "get -o raw" diff; do
		what=
		[[ $each != get* ]] || what=/one
		[[ $each != diff ]] || what=$folder/$name
		run -0 --separate-stderr "$restore" $each "s3://bucket/a/$name" $what
		there=$output
		run -0 --separate-stderr "$restore" $each "$folder/$name" $what
		[ "${there//s3:\/\/bucket\/a/$folder}" = "$output" ]
	done
	run -0 "$restore" data-dir "s3://bucket/a/$name" -d "$D/data"
	[ -e "$D/data/member/snap/db" ]
	run -0 "$restore" unpack "s3://bucket/a/$name" "$D/parts"
	[ -s "$D/parts/manifest.json" ]
	export LIFEBOAT_PLACES=$D/snapshotd.yml
	printf '%s\n' "places: [{name: nas, at: /none}," \
		"  {name: minio, at: s3://bucket/a, endpoint: '$store'}]" \
		>"$LIFEBOAT_PLACES"
	run -0 env -u AWS_ENDPOINT_URL "$restore" status "minio:$name"
	[[ $output == *"minio:$name"* ]]
	run -6 "$restore" status minio:none
	[[ $output == *"no snapshot 'none' in 'minio'"* ]]
	run -6 "$restore" status none:none
	[[ $output == *"'none:none'"* ]]
	echo '{' >"$LIFEBOAT_PLACES"
	run -2 "$restore" status "minio:$name"
	[[ $output == *"cannot look up destination 'minio'"* ]]
	run -6 "$restore" status "s3://bucket/a/${name%.zst}.zts"
	[[ $output == *"no snapshot '${name%.zst}.zts' in 's3://bucket/a'"*"did you mean '$name'?" ]]
	run -2 "$restore" status "s3://none/$name"
	[[ $output == *" returned NoSuchBucket: "* ]]
	run -6 "$restore" status s3://bucket
	[[ $output == *"no verified snapshot in 's3://bucket'"* ]]
}

@test "a cluster's certificates are recovered from a bucket" {
	provision=$etcd_root/${BUILD:-build}/lifeboat-provision
	snap_store
	mkdir "$D/lost" "$D/new"
	cd "$D/lost" || return 1
	echo 'nodes: [{address: 10.0.0.1, user: root, role: [etcd, controlplane]}]' |
		tee cluster.yml >../new/cluster.yml
	"$provision" cert create --key-type ecdsa-p256
	save --name keys --to s3://bucket --cluster-state "$PWD/cluster.lifeboat"
	cd "$D/new" || return 1
	run -0 "$provision" cert recover --snapshot s3://bucket/keys.tar.zst
	cmp cluster.lifeboat ../lost/cluster.lifeboat
}

@test "a listing of more than one page is read completely" {
	long "over a thousand objects"
	mkdir -p "$D/store/bucket"
	(cd "$D/store/bucket" && touch f{1..1200})
	snap_store
	save --name one --to s3://bucket
	run -0 "$snapshotd" list --place s3://bucket --json
	[ "$(jq length <<<"$output")" -eq 1201 ]
	[[ $output == *one.tar.zst* ]]
}

@test "a failed destination affects neither the others nor the snapshot" {
	snap_store
	save --to "$D/away,s3://bucket"
	[ "$status" -eq 6 ]
	[[ $stderr == *"directory '$D/away' does not exist"* ]]
	[[ $stderr == *"copied to 's3://bucket'"* ]]
	same_files "$D/store/bucket"
}

ended() { ! proc_start "$1" >/dev/null; }

has_two_children() { [ "$(pgrep -c -P "$1")" -eq 2 ]; }

@test "a signal stops every stalled copy" {
	snap_store
	etcd_pause store
	"$snapshotd" save --dir "$folder" "${to[@]}" --to s3://bucket/a,s3://bucket/b \
		>"$D/output" 2>&1 3>&- &
	saver=$!
	snap_register daemon $saver
	until_true compgen -G "$folder/*.tar.zst"
	until_true has_two_children $saver
	kill -TERM $saver
	until_true ended $saver
	status=0
	wait $saver || status=$?
	cat "$D/output"
	[ "$status" -eq 1 ]
	[ "$(grep -c "copy .*: stopped" "$D/output")" -eq 2 ]
}

@test "object store errors name their cause" {
	snap_store
	for each in "AWS_SECRET_ACCESS_KEY=x|the secret key does not match the access key" \
		"AWS_ACCESS_KEY_ID=x|check the access key ID" \
		"AWS_ACCESS_KEY_ID=|no S3 credentials found in" \
		"AWS_ENDPOINT_URL=$store/x|invalid endpoint"; do
		run -2 env "${each%%|*}" "$snapshotd" list --place s3://bucket
		echo "$output"
		[[ $output == *"${each#*|}"* ]]
	done
	run -2 "$snapshotd" list --place s3://other
	[[ $output == *"check the bucket name, or create the bucket"* ]]
	run -2 "$snapshotd" list --place nas
	[[ $output == *"unknown destination 'nas'"* ]]
}

@test "an existing file with the same name is not overwritten" {
	mkdir "$D/nas"
	echo other >"$D/nas/x.tar.zst"
	save --name x --to "$D/nas"
	[ "$status" -eq 4 ]
	[[ $stderr == *"already contains a different 'x.tar.zst'"* ]]
	[ "$(cat "$D/nas/x.tar.zst")" = other ]
}

@test "one copy suffices when several members save under the same name" {
	mkdir "$D/nas" "$D/m2"
	save --name before --to "$D/nas"
	first=$(cksum "$D/nas/before.tar.zst")
	etcd_ctl_at one put /meanwhile 1
	folder=$D/m2 save --name before --to "$D/nas" --node m2
	[ "$status" -eq 0 ]
	[[ $stderr == *"warning: not copied to"*"at the earlier revision"* ]]
	# A node's own earlier snapshot does not stand in for the new one.
	rm "$folder/before.tar.zst"
	save --name before --to "$D/nas"
	[ "$status" -eq 4 ]
	[[ $stderr == *"save under another name"* && $stderr != *"copied to"* ]]
	[ "$first" = "$(cksum "$D/nas/before.tar.zst")" ]
	save --name nowhere --to ''
	[ "$status" -eq 0 ]
	[ "$(ls "$D/nas")" = before.tar.zst ]
}

@test "pruning a destination follows its own rules and keeps foreign files" {
	long "many snapshots"
	snap_store
	echo other >"$D/store/bucket/other.txt"
	for i in 1 2 3 4; do
		save --name "s$i" --to s3://bucket
		sleep 1
	done
	run -0 "$snapshotd" prune -d "$folder" --place s3://bucket --keep 2 --retention 0 \
		--keep-at-least 1 --dry-run
	[[ $output == *"keep    s1.tar.zst  named"* ]]
	[[ $output == *"would remove 0 of 5"* ]]
	run -0 "$snapshotd" prune -d "$folder" --place s3://bucket --keep 2 --retention 0 \
		--keep-at-least 1 --delete-named --dry-run
	echo "$output"
	[[ $output == *"would remove 2 of 5"* ]]
	run -0 "$snapshotd" pin --place s3://bucket s1
	run -0 "$snapshotd" prune -d "$folder" --place s3://bucket --keep 2 --retention 0 \
		--keep-at-least 1 --delete-named
	[ "$(ls "$D/store/bucket")" = $'other.txt\ns1.tar.zst\ns3.tar.zst\ns4.tar.zst' ]
	[ "$(find "$folder" -name '*.tar.zst' | wc -l)" -eq 4 ]
}

copied() { [ "$(find "$1" -name '*.tar.zst' | wc -l)" -ge "$2" ]; }

@test "the daemon catches up on missed copies, and applies each retention policy" {
	snap_store
	cat >"$D/snapshotd.yml" <<-END
	places:
	  - {at: s3://bucket/prod, name: store, endpoint: "$store"}
	  - {at: "$D/nas", retention: {count: 2, at_least: 2}}
	interval: 1s
	END
	mkdir "$D/nas"
	touch -d '2 days ago' "$D/nas/.cut-off.tar.zst.part"
	save
	save
	etcd_kill store
	snap_run daemon --config "$D/snapshotd.yml" --jitter 0s --retries 0 --listen off
	until_true logged 'copy-failed.*place=store.*cannot connect'
	until_true logged 'copied.*removed=[1-9]'
	snap_store "${store##*:}"
	until_true copied "$D/store/bucket/prod" 4
	# End the schedule first, or the daemon may exit between copying and pruning.
	sed -i 's/^interval:.*/interval: 365d/' "$D/snapshotd.yml"
	kill -HUP "$daemon"
	until_true logged reloaded
	# Snapshots of the same second are equally new, so the count keeps all of them.
	keeps() {
		"$snapshotd" list --dir "$D/nas" --json | jq -e '[.[] |
			select(.file | endswith(".tar.zst")).taken[:19]] | unique | length == 2'
	}
	until_true keeps
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
	no_parts "$D/nas"
}
