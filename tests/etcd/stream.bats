#!/usr/bin/env bats
# Queries read archives and change logs as streams. They need no temporary file,
# and print the same as for the extracted database.
# run, lib.sh and snap.bash set variables.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	D=$BATS_TEST_TMPDIR
	lifeboat=${restore%-restore}
	export AWS_SHARED_CREDENTIALS_FILE=$D/none AWS_EC2_METADATA_DISABLED=true
	etcd_start m "$(etcd_versions | tail -n 1)" "$etcd_dir/m" --unsafe-no-fsync
	snap_to m
	age-keygen -o "$D/key" 2>/dev/null
}

teardown() { etcd_teardown; }

put() { # DIRECTORY KIND NAME [FIELDS]: print the revision
	"$probe" "${to[@]}" put "/registry/$1/$3" "{\"apiVersion\":\"v1\",\"kind\":\"$2\",
		\"metadata\":{\"name\":\"$3\"},\"data\":{\"n\":\"$RANDOM\"}${4-}}" | cut -d = -f 2
}

# Pages are freed and reused, so they are not in revision order.
write_objects() {
	local i

	put namespaces Namespace shop
	put apiextensions.k8s.io/customresourcedefinitions CustomResourceDefinition \
		boats.example.org ',"spec":{"names":{"plural":"boats","shortNames":["bt"]}}'
	for i in 1 2 3 4 5 6; do
		put configmaps/shop ConfigMap "prices-$((RANDOM % 4))"
		put configmaps/blog ConfigMap "prices-$i"
		put example.org/boats/shop Boat "b$((RANDOM % 3))"
		put example.org/rafts/blog Raft "r$i"
	done
	etcd_ctl_at m del /registry/configmaps/blog/prices-2
} >/dev/null

# A directory in which no file can be created.
no_files() { TMPDIR=/proc "$@"; }

same() { # COMMAND SNAPSHOT DATABASE WORDS [OPTION...]
	local want

	# shellcheck disable=SC2086  # words
	run --separate-stderr "$restore" "$1" "$3" $4
	want="$status $output $(grep '^hint' <<<"$stderr" || true)"
	# shellcheck disable=SC2086  # words
	run --separate-stderr no_files "$restore" "$1" "$2" $4 "${@:5}"
	echo "$1 $4: $stderr"
	diff <(echo "$want") - <<<"$status $output $(grep '^hint' <<<"$stderr" || true)"
}

is_recorded() { curl -s "$(metrics_url)/metrics" | grep -qx "lifeboat_changes_revision $1"; }

@test "a selection at a point in time equals that of the extracted database" {
	RANDOM=7
	write_objects
	etcd_ctl_at m compaction 15 --physical >/dev/null
	lease=$(etcd_ctl_at m lease grant 3600 | cut -d ' ' -f 2)
	etcd_ctl_at m lease grant 3600
	etcd_ctl_at m put /app/jobs/eu/1 queued --lease "$lease"
	etcd_ctl_at m put /k8s/pods/blog/p '{"apiVersion":"v1","kind":"Pod"}'
	snap_run daemon --creation 12h --jitter 0s --node m --listen 127.0.0.1:0 \
		--recipients "$(age-keygen -y "$D/key")"
	until_true logged verdict=verified
	until_true logged following
	write_objects
	revision=$(put configmaps/shop ConfigMap new)
	until_true is_recorded "$(put configmaps/shop ConfigMap late)"
	at=(--identity "$D/key" --revision "$revision")
	"$restore" export "$folder/latest" "$D/whole.db" "${at[@]}"
	db=$D/whole.db
	for words in '' '-n shop' 'cm' 'cm -n blog' 'bt -n shop' 'cm/prices-9 -n shop' \
		'raftz -n shop' 'rafts -n shop' '/registry/configmaps/s' '-n none'; do
		same ls "$folder/latest" "$db" "--json $words" "${at[@]}"
	done
	same get "$folder/latest" "$db" 'cm -n shop' "${at[@]}"
	[[ $output == *"name: new"* && $output != *"name: late"* ]]
	same undelete "$folder/latest" "$db" '-n shop' "${at[@]}"
	[[ $output == *"kind: CustomResourceDefinition"* && $output == *"kind: Boat"* ]]
	same get "$folder/latest" "$db" 'bt/b1 -o json' "${at[@]}"
	[[ $output == *'"Boat"'* ]]
	for file in "$db" "$folder/latest"; do
		[ "$file" = "$db" ] && options=() || options=("${at[@]}")
		no_files "$restore" status --json "$file" "${options[@]}" |
			jq 'del(.taken, .verdict)' >"$D/info-${file##*/}"
	done
	diff "$D/info-whole.db" "$D/info-latest"
	jq -e '.leases == 1 and ([.namespaces[].name] | sort) == ["blog", "shop"] and
		(.resources | map({(.name): .count}) | add |
			.pods == 1 and .["(other keys)"] == 1 and .jobs == null)' "$D/info-latest"
}

# Print ARCHIVE with another database, but with its own manifest frame and index.
splice() { # ARCHIVE DIRECTORY-WITH-DB
	local offset size

	offset=$(tail -c 48 "$1" | od -An -N8 -tu8)
	tar -c -b 1 -C "$2" db | head -c -1024 | zstd -q >"$D/frame"
	size=$(stat -c %s "$D/frame")
	cat "$D/frame"
	tail -c +$((offset + 1)) "$1" | head -c -48
	python3 -c "import sys; sys.stdout.buffer.write(($size).to_bytes(8, 'little'))"
	tail -c 40 "$1"
}

@test "a query detects a changed value, even if the zstd checksums are valid" {
	put configmaps/shop ConfigMap prices ',"x":"original"'
	save --name plain
	"$restore" unpack "$folder/plain.tar.zst" "$D/parts"
	splice "$folder/plain.tar.zst" "$D/parts" >"$D/spliced.tar.zst"
	"$restore" ls "$D/spliced.tar.zst" -n shop

	LC_ALL=C sed -i s/original/modified/g "$D/parts/db"
	splice "$folder/plain.tar.zst" "$D/parts" >"$D/spliced.tar.zst"
	run -3 --separate-stderr "$restore" undelete "$D/spliced.tar.zst" -n shop
	[[ $output == '' && $stderr == *"status hash is"* ]]
	tar -c --zstd -C "$D/parts" db >"$D/repacked.tar.zst"
	run -3 --separate-stderr "$restore" undelete "$D/repacked.tar.zst" -n shop
	[[ $output == '' && $stderr == *"digest mismatch"* ]]
}

@test "a remote archive of several blocks is streamed, and checked to its end" {
	long "a large archive"
	snap_store
	write_objects
	for i in {1..9}; do etcd_put_noise m "noise-$i" 1000000; done
	save --name plain --to s3://bucket/a
	save --name sealed --to s3://bucket/a --recipients "$(age-keygen -y "$D/key")"
	"$restore" unpack "$folder/plain.tar.zst" "$D/parts"
	db=$D/parts/db
	serve_sftp
	for url in s3://bucket/a ssh://localhost/a; do
		same ls "$url/plain.tar.zst" "$db" '--json -n shop'
		same ls "$url/sealed.tar.zst.age" "$db" --json --identity "$D/key"
		[[ $status -eq 0 && $output == *noise-9* ]]
		run -0 no_files "$restore" data-dir "$url/sealed.tar.zst.age" \
			--identity "$D/key" -d "$D/${url%%:*}"
		"$restore" ls "$D/${url%%:*}/member/snap/db" | grep -q noise-9
	done
	etcd_ctl_at m del --prefix /registry/configmaps/shop/ >/dev/null
	save --name later
	run -0 --separate-stderr no_files "$restore" undelete s3://bucket/a/plain.tar.zst \
		"$folder/later.tar.zst" -n shop
	[[ $output == *"kind: ConfigMap"* && $output != *"kind: Boat"* ]]
	run -0 --separate-stderr no_files "$restore" diff s3://bucket/a/plain.tar.zst \
		"$folder/later.tar.zst" -n shop
	[[ $output == *"0 added, "[1-4]" removed, 0 changed" ]]
	fields='del(.form, .taken, .verdict)'
	diff <("$restore" status --json "$db" | jq "$fields") \
		<(no_files "$restore" status --json s3://bucket/a/plain.tar.zst | jq "$fields")

	truncate -s -200 "$D"/store/bucket/a/{plain.tar.zst,sealed.tar.zst.age}
	for file in plain.tar.zst sealed.tar.zst.age; do
		run -3 --separate-stderr "$restore" ls "ssh://localhost/a/$file" \
			-n shop --identity "$D/key"
		[[ $output == '' && $stderr == *truncated* ]]
	done
	run -3 "$restore" data-dir "ssh://localhost/a/$file" --identity "$D/key" -d "$D/cut"
	[ ! -e "$D/cut" ]
}

is_uploaded() { "$restore" log "$1" --identity "$D/key" | grep -qw "$2"; } # URL KEY

@test "a remote change log is streamed, whether it is small, large or in segments" {
	long "large change logs"
	snap_store
	serve_sftp
	printf 'dir: %s\ndestinations: [{url: "s3://bucket/a", changes_every: 200ms}]\n' \
		"$folder" >"$D/c.yml"
	snap_run daemon --config "$D/c.yml" --creation 12h --jitter 0s --node m \
		--listen 127.0.0.1:0 --recipients "$(age-keygen -y "$D/key")"
	until_true logged verdict=verified
	until_true logged following
	put configmaps/shop ConfigMap small
	until_true is_uploaded s3://bucket/a small
	until_true compgen -G "$D/store/bucket/a/*.age"
	same ls s3://bucket/a/latest "$folder/latest" "-n shop --json --identity $D/key"
	[[ $output == *small* ]]

	for i in {1..5}; do etcd_put_noise m "noise-$i" 1000000; done
	revision=$(put configmaps/shop ConfigMap large)
	etcd_ctl_at m del /registry/configmaps/shop/large
	put configmaps/shop ConfigMap last
	until_true is_uploaded s3://bucket/a last
	etcd_kill_and_drain daemon
	mkdir "$D/store/bucket/whole"
	cp "$folder"/*.{age,changes} "$D/store/bucket/whole"
	# The server caches its listing.
	etcd_kill store
	rm "$D/store.log"
	snap_store
	for url in s3://bucket/a s3://bucket/whole ssh://localhost/whole; do
		same ls "$url/latest" "$folder/latest" \
			"--json --revision $revision --identity $D/key"
		[[ $output == *noise-5* && $output == *large* && $output != *last* ]]
	done
	run -0 no_files "$lifeboat" undelete cm/large -n shop --destination s3://bucket/a \
		--identity "$D/key"
	[[ $output == *"name: large"* ]]
	run -0 "$restore" export s3://bucket/a/latest "$D/whole.db" --identity "$D/key"

	truncate -s 4500000 "$D"/store/bucket/whole/*.changes
	run -6 "$restore" ls ssh://localhost/whole/latest --revision "$revision" \
		--identity "$D/key"
}
