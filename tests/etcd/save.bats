#!/usr/bin/env bats
# lifeboat-snapshotd save, list and verify against real servers, checked with
# etcd's own tools and with stock tar, zstd and unzip.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC2034

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	export etcd_dir
	snap_probe=${PROBE:-$etcd_root/build/tests/etcd/probe}
	for v in $(etcd_versions); do
		etcd_start "one-$v" "$v" "$etcd_dir/$v" --unsafe-no-fsync
		fill_up "one-$v"
	done
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	snap_setup
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

# Values of all sizes, tombstones, a compaction, leases, users.
fill_up() { # NAME
	local url lease i

	url=$(etcd_url "$1")
	"$snap_probe" --endpoints "$url" fill 1500 700
	"$snap_probe" --endpoints "$url" fill 3 1500000
	etcd_ctl_at "$1" del --prefix fill/0000002
	"$snap_probe" --endpoints "$url" compact 6
	"$snap_probe" --endpoints "$url" fill 40 3000
	for i in 1 2 3 4 5 6; do        # incompressible values
		etcd_ctl_at "$1" put "random-$i" \
			"$(head -c 90000 /dev/urandom | base64 -w 0)"
	done
	lease=$(etcd_ctl_at "$1" lease grant 3600 | cut -d ' ' -f 2)
	etcd_ctl_at "$1" put --lease "$lease" leased value
	etcd_ctl_at "$1" role add reader
	etcd_ctl_at "$1" user add --no-password nobody
}

each_version() { # FUNCTION
	local v

	for v in $(etcd_versions); do
		echo "# etcd $v"
		rm -rf "${folder:?}"
		mkdir "$folder"
		snap_to "one-$v"
		"$1" "$v"
	done
}

same_as_etcd() { # VERSION
	local db=$BATS_TEST_TMPDIR/db expected file hash counted=totalKeys

	save
	[ "$status" -eq 0 ]
	[ -z "$stderr" ]
	file=$(saved)
	[[ "$file" =~ ^"$folder"/20[0-9]{6}T[0-9]{6}Z-.*-r[0-9]{12}\.tar\.zst$ ]]
	# Scripts use the whole output as the path.
	[ "$output" = "$file" ]
	[ "$verdict" = verified ]
	zstd -qt "$file"
	[ "$(tar --zstd -tf "$file" | tr '\n' ' ')" = "db manifest.json " ]
	tar --zstd -xOf "$file" db >"$db"
	expected=$(etcd_util "$1" snapshot status "$db" -w json)
	[ "$((16#$(manifest "$file" .database.statusHash)))" = \
	  "$(jq .hash <<<"$expected")" ]
	[ "$(manifest "$file" .database.revision)" = \
	  "$(jq .revision <<<"$expected")" ]
	# Since 3.6, etcdutl counts live keys instead of rows.
	[[ $1 == 3.[45].* ]] || counted=liveKeys
	[ "$(manifest "$file" ".database.$counted")" = \
	  "$(jq .totalKey <<<"$expected")" ]
	[ "$(manifest "$file" .database.imageSize)" = \
	  "$(jq .totalSize <<<"$expected")" ]
	hash=$(etcd_ctl_at "one-$1" endpoint hashkv -w json | jq '.[0].HashKV')
	[ "$(manifest "$file" .hashKv.hash)" = "$(jq .hash <<<"$hash")" ]
	[ "$(manifest "$file" .hashKv.compactRevision)" = \
	  "$(jq .compact_revision <<<"$hash")" ]
	[ "$(manifest "$file" .verdict)" = verified ]
	[ "$(manifest "$file" .etcd.serverVersion)" = "$1" ]
	[ "$(manifest "$file" '.members[0].result')" = equal ]
	[ "$(manifest "$file" '.parts[0].sha256')" = \
	  "$(sha256sum <"$db" | cut -d ' ' -f 1)" ]
	[ "$(stat -c %a "$file")" = 600 ]
	no_parts "$folder"
}

@test "the manifest agrees with etcd's own tools" {
	each_version same_as_etcd
}

@test "the verdict is coloured on a terminal, and --quiet prints nothing" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	words="$snapshotd save --dir $folder ${to[*]}"
	cd "$BATS_TEST_TMPDIR"
	unset NO_COLOR
	TERM=xterm script -qec "$words --name seen" seen >/dev/null
	grep -q $'^\e\\[32mverified\e\\[0m: revision [0-9]*, [0-9]* keys, hash ' seen
	NO_COLOR=1 TERM=xterm script -qec "$words --name plain" plain >/dev/null
	grep -q '^verified: revision ' plain
	save --quiet --name silent
	[ "$status" -eq 0 ]
	[ -z "$output$stderr" ]
	run -0 --separate-stderr "$snapshotd" list --quiet --dir "$folder"
	[ "$(sort <<<"$output" | xargs)" = \
		"plain.tar.zst seen.tar.zst silent.tar.zst" ]
	cp "$folder/seen.tar.zst" cut.tar.zst
	truncate -s -3000 cut.tar.zst
	for program in "$snapshotd" "$restore"; do
		run -3 --separate-stderr "$program" verify --quiet \
			"$folder/seen.tar.zst" cut.tar.zst
		[[ $output == "cut.tar.zst: "*"damaged: "* ]]
	done
	run -3 "$snapshotd" verify cut.tar.zst ./none "$folder/seen.tar.zst"
	[[ $output == *$'2 of 3 snapshots failed verification:\n  cut.tar.zst\n  ./none' ]]
	run ! "$snapshotd" verify ./none{1..11}
	[[ $output == *$'11 of 11 snapshots failed verification, including:\n  ./none1\n'* ]]
	[[ $output == *$'\n  ./none10' ]]
	TERM=xterm script -qec "$restore verify cut.tar.zst" seen >/dev/null ||
		true
	grep -q $'\e\\[31mdamaged\e\\[0m' seen
	grep -q $'\e\\[31mFAILED  \e\\[0m' seen
}

rke_zip() { # VERSION
	local name=2026-01-02T03:04:05Z_etcd db=$BATS_TEST_TMPDIR/db

	save --format rke-zip --name "$name"
	[ "$status" -eq 0 ]
	[ "$(saved)" = "$folder/$name.zip" ]
	[ "$(unzip -Z1 "$folder/$name.zip")" = "/backup/$name
manifest.json" ]
	unzip -tq "$folder/$name.zip"
	unzip -p "$folder/$name.zip" "/backup/$name" >"$db"
	etcd_util "$1" snapshot status "$db" -w json | jq -e .revision
	echo '{"state": "secret"}' >"$BATS_TEST_TMPDIR/state"
	save --format rke-zip --name with \
		--cluster-state "$BATS_TEST_TMPDIR/state"
	[ "$status" -eq 0 ]
	[ "$(unzip -Z1 "$folder/with.zip" | sort)" = "/backup/with
/etc/kubernetes/with.rkestate
manifest.json" ]
	[ "$(unzip -p "$folder/with.zip" /etc/kubernetes/with.rkestate)" = \
	  '{"state": "secret"}' ]
	[ "$(stat -c %a "$folder/with.zip")" = 600 ]
	run "$snapshotd" verify --dir "$folder" with
	[ "$status" -eq 0 ]
	save --format rke-zip --name with
	[ "$status" -eq 4 ]
	[ "$stderr" = "lifeboat-snapshotd: '$folder/with.zip' already exists" ]
}

@test "an RKE zip contains the files that RKE's restore expects, and a manifest" {
	each_version rke_zip
}

@test "snapshots taken within one second get distinct names" {
	long "six more snapshots"
	snap_to "one-$(etcd_versions | tail -n 1)"
	for format in archive rke-zip; do
		for i in 1 2 3; do
			save --format $format
			[ "$status" -eq 0 ]
		done
	done
	[ "$(find "$folder" -name '*.tar.zst' | wc -l)" -eq 3 ]
	[ "$(find "$folder" -name '*_etcd.zip' | wc -l)" -eq 3 ]
}

# Write a zip as RKE does, with the database under its absolute path.
write_rke_zip() { # NAME DATABASE
	python3 - "$@" <<-'END'
	import sys, zipfile
	with zipfile.ZipFile(sys.argv[1] + ".zip", "w") as z:
	    z.write(sys.argv[2], zipfile.ZipInfo("/backup/" + sys.argv[1]).filename)
	END
}

@test "prune distinguishes Lifeboat's zips from RKE's, whatever the format option" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	cd "$folder"
	for i in 1 2 3 4; do            # their times are whole seconds
		save --format rke-zip --name "ours-$i"
		sleep 1.1
	done
	unzip -p ours-1.zip /backup/ours-1 >../db
	write_rke_zip 2021-03-05T12:00:00Z_etcd ../db
	echo key >../key
	tar -czf pki.bundle.tar.gz ../key
	tar --zstd -cf notes.tar.zst ../db
	touch -d '30 days ago' pki.bundle.tar.gz notes.tar.zst
	[[ "$stderr" != *"RKE still takes snapshots in this directory"* ]]
	write_rke_zip "$(date -u +%FT%TZ)_etcd" ../db
	save --format rke-zip --name last
	[[ "$stderr" == *"RKE still takes snapshots in this directory"* ]]
	rm last.zip "$(date -u +%F)"*
	run --separate-stderr "$snapshotd" list --dir . --json
	[ "$(jq -c '[.[] | select(.ours) | .verdict]' <<<"$output")" = \
	  '["verified","verified","verified","verified"]' ]
	run "$snapshotd" prune --dir . --retention 1s --keep 2 --keep-at-least 1 \
		--delete-named
	echo "$output"
	[ "$status" -eq 0 ]
	[ "$(ls)" = "2021-03-05T12:00:00Z_etcd.zip
notes.tar.zst
ours-3.zip
ours-4.zip
pki.bundle.tar.gz" ]
	run "$snapshotd" pin --dir . pki.bundle.tar.gz
	[ "$status" -eq 4 ]
}

@test "the cluster's files are stored in the archive unchanged" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	printf 'nodes: []\n' >"$BATS_TEST_TMPDIR/cluster.yml"
	printf '{"key": "PRIVATE"}' >"$BATS_TEST_TMPDIR/state"
	save --name with-files --cluster-config "$BATS_TEST_TMPDIR/cluster.yml" \
		--cluster-state "$BATS_TEST_TMPDIR/state"
	[ "$status" -eq 0 ]
	tar --zstd -xf "$(saved)" -C "$BATS_TEST_TMPDIR" --one-top-level=out
	cd "$BATS_TEST_TMPDIR/out"
	manifest "$folder/with-files.tar.zst" \
		'.parts[] | "\(.sha256)  \(.name)"' | sha256sum -c
	[ "$(manifest "$folder/with-files.tar.zst" '.parts | length')" -eq 3 ]
	[ "$(find . -type f | wc -l)" -eq 4 ]
	[ -z "$(find . -type f ! -perm 600)" ]
	[[ "$(manifest "$folder/with-files.tar.zst" .)" != *PRIVATE* ]]
	save --cluster-state "$BATS_TEST_TMPDIR/no-such-file"
	[ "$status" -eq 6 ] || [ "$status" -eq 1 ]
	[[ "$stderr" == *"no-such-file"* ]]
	no_parts "$folder"
}

@test "--json prints the archive's manifest" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	save --json --name j --compression best
	[ "$status" -eq 0 ]
	diff <(jq -S . <<<"$output") <(manifest "$folder/j.tar.zst" . | jq -S .)
}

@test "snapshot names are validated, and existing snapshots are never replaced" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	save --name mine.tar.zst
	[ "$status" -eq 0 ]
	[ "$(saved)" = "$folder/mine.tar.zst" ]
	before=$(sums "$folder")
	save --name mine
	[ "$status" -eq 4 ]
	[ "$stderr" = "lifeboat-snapshotd: '$folder/mine.tar.zst' already exists" ]
	for name in "" ../x .hidden a/b $'a\nb' -x "$(printf '%0250d' 1)"; do
		save "--name=$name"
		[ "$status" -eq 2 ]
	done
	[ "$before" = "$(sums "$folder")" ]
	no_parts "$folder"
}

with_auth() { # VERSION
	local secret=$BATS_TEST_TMPDIR/secret-$1

	etcd_start "auth-$1" "$1" "$etcd_dir/auth-$1" --unsafe-no-fsync
	snap_to "auth-$1"
	etcd_ctl_at "auth-$1" put a b
	etcd_ctl_at "auth-$1" user add root:opensesame
	etcd_ctl_at "auth-$1" user add joe:opensesame
	etcd_ctl_at "auth-$1" user grant-role root root
	etcd_ctl_at "auth-$1" auth enable
	(umask 077; echo opensesame >"$secret")
	save --user root --password-file "$secret"
	[ "$status" -eq 0 ]
	[ "$verdict" = verified ]
	run ! grep -q opensesame "$(saved)"
	before=$(sums "$folder")
	save
	[ "$status" -eq 2 ]
	[[ "$stderr" == *"hint: authentication is enabled; specify a user and password" ]]
	save --user joe --password-file "$secret"
	[ "$status" -eq 4 ]
	[[ "$stderr" == *"permission denied"*"hint: snapshots and hashes require a user with the root role" ]]
	(umask 077; echo wrongword >"$secret.not")
	save --user root --password-file "$secret.not"
	[ "$status" -eq 2 ]
	[[ "$stderr" == *"authentication failed, invalid user ID or password" ]]
	[[ "$stderr" != *wrongword* ]]
	chmod 644 "$secret"
	save --user root --password-file "$secret"
	[ "$status" -eq 2 ] || [ "$status" -eq 4 ]
	[[ "$stderr" == *"'$secret'"* ]]
	save --password-file "$secret"
	[ "$status" -eq 2 ]
	[ "$stderr" = "lifeboat-snapshotd: a password file requires a user" ]
	[ "$before" = "$(sums "$folder")" ]
	no_parts "$folder"
	etcd_stop "auth-$1"
}

@test "save with valid and invalid credentials" {
	each_version with_auth
}

# ---- list

kind_of() { # NAME
	jq -r --arg n "$1" '.[] | select(.file == $n) | .kind' <<<"$listed"
}

@test "list reports the kind of every file" {
	v=$(etcd_versions | tail -n 1)
	snap_to "one-$v"
	save --name good
	save --name rke --format rke-zip
	cd "$folder"
	tar --zstd -xOf good.tar.zst db >raw.db
	head -c -32 raw.db >bare.db
	tar --zstd -xf good.tar.zst -C "$BATS_TEST_TMPDIR"
	tar --zstd -cf repacked.tar.zst -C "$BATS_TEST_TMPDIR" db manifest.json
	head -c 5000 good.tar.zst >cut.tar.zst
	head -c 5000 rke.zip >cut.zip
	echo hello >notes.txt
	echo hello >wrong.tar.zst
	: >empty.tar.zst
	echo x | zip -q other.zip -
	mkfifo fifo.tar.zst
	ln -s good.tar.zst link.tar.zst
	mkdir folder.tar.zst
	head -c 3000 good.tar.zst >.lifeboat-4711.part
	echo other >other.part
	cp good.tar.zst $'new\nline.tar.zst'
	cp good.tar.zst '"quotes" and '\''blanks'\''.tar.zst'
	cp good.tar.zst 'Über-ночь-夜.tar.zst'
	cp good.tar.zst ./-dash.tar.zst
	cp good.tar.zst $'\e[31mred.tar.zst'
	cp good.tar.zst $'bad\xff.tar.zst'
	"$snapshotd" pin --dir . good
	run --separate-stderr "$snapshotd" list --dir . --json
	[ "$status" -eq 0 ]
	listed=$output
	[ "$(kind_of good.tar.zst)" = archive ]
	[ "$(kind_of rke.zip)" = rke ]
	[ "$(kind_of raw.db)" = database ]
	[ "$(kind_of bare.db)" = bare-database ]
	[ "$(kind_of repacked.tar.zst)" = no-index ]
	[ "$(kind_of cut.tar.zst)" = no-index ]
	[ "$(kind_of cut.zip)" = damaged ]
	[ "$(kind_of notes.txt)" = foreign ]
	[ "$(kind_of wrong.tar.zst)" = damaged ]
	[ "$(kind_of empty.tar.zst)" = damaged ]
	[ "$(kind_of other.zip)" = foreign ]
	[ "$(kind_of fifo.tar.zst)" = foreign ]
	[ "$(kind_of link.tar.zst)" = foreign ]
	[ "$(kind_of folder.tar.zst)" = foreign ]
	[ "$(kind_of .lifeboat-4711.part)" = leftover ]
	[ "$(kind_of other.part)" = foreign ]
	[ "$(kind_of $'new\nline.tar.zst')" = archive ]
	[ "$(kind_of '"quotes" and '\''blanks'\''.tar.zst')" = archive ]
	[ "$(kind_of 'Über-ночь-夜.tar.zst')" = archive ]
	[ "$(kind_of -dash.tar.zst)" = archive ]
	[ "$(kind_of $'\e[31mred.tar.zst')" = archive ]
	[ "$(jq '[.[] | select(.file | contains("\ufffd"))] | length' \
		<<<"$listed")" -eq 1 ]
	[ "$(jq length <<<"$listed")" -eq 22 ]
	jq -e '.[] | select(.file == "good.tar.zst") |
		.pinned and .verdict == "verified" and .revision > 1 and
		.note == "" and (.clusterId | test("^[0-9a-f]{9,16}$"))' <<<"$listed"
	# The table has one line per file, and no control characters.
	run --separate-stderr "$snapshotd" list --dir .
	[ "$status" -eq 0 ]
	[ "${#lines[@]}" -eq 24 ]
	[[ ${lines[23]} == *" snapshots, "*"; the newest verified one is "*" old" ]]
	[[ "$output" != *$'\e'* ]]
	[[ "$output" == *'new\x0aline.tar.zst'* ]]
	[[ "$output" == *'\x1b[31mred.tar.zst'* ]]
	[[ "$output" == *'bad\xff.tar.zst'* ]]
	[[ "$output" == *'Über-ночь-夜.tar.zst'* ]]
	run --separate-stderr "$snapshotd" prune --dry-run --keep 1 --dir .
	[ "$status" -eq 0 ]
	[[ "$output" != *$'\e'* ]]
	[[ "$output" == *'new\x0aline.tar.zst'* ]]
	# Each file can be verified by its name.
	run "$snapshotd" verify --dir . $'new\nline' 'Über-ночь-夜' \
		$'bad\xff' $'\e[31mred' -- -dash.tar.zst
	echo "$output"
	[ "$status" -eq 0 ]
	[[ "$output" != *$'\e'* ]]
	[ "$(grep -c 'a Lifeboat archive, verified: ' <<<"$output")" -eq 5 ]
}

@test "list reports an empty or missing directory" {
	run --separate-stderr "$snapshotd" list --dir "$folder"
	[ "$status" -eq 0 ]
	[ "$output" = "no snapshots in '$folder'" ]
	run --separate-stderr "$snapshotd" list --dir "$folder" --json
	[ "$(jq length <<<"$output")" -eq 0 ]
	run --separate-stderr "$snapshotd" list --dir "$folder/none"
	[ "$status" -eq 6 ]
	[ "$stderr" = "lifeboat-snapshotd: snapshot directory '$folder/none' does not exist
hint: create it, or choose another one with --dir" ]
}

@test "list reads a few kilobytes of each of a thousand archives of 1 GB" {
	long "a thousand archives"
	snap_to "one-$(etcd_versions | tail -n 1)"
	save --name real
	cd "$folder"
	# Put a sparse 1 GB between the database's first and last frames. The
	# archive is damaged, but its end has everything that list needs.
	cp real.tar.zst big
	size=$(stat -c %s big)
	tail -c 60000 big >end
	truncate -s $((size - 60000)) big
	truncate -s $((1024 * 1024 * 1024 - 60000)) big
	cat end >>big
	rm end
	python3 - "$size" <<-'END'
	import struct, sys
	with open("big", "r+b") as f:   # the manifest's new offset
	    f.seek(-48, 2)
	    offset = struct.unpack("<Q", f.read(8))[0]
	    f.seek(-48, 2)
	    f.write(struct.pack("<Q", offset + (1 << 30) - int(sys.argv[1])))
	END
	for i in $(seq 1000); do ln big "copy-$i.tar.zst"; done
	rm big
	LSAN_OPTIONS=detect_leaks=0 \
		strace -f -qq -e trace=read,pread64,readv,preadv,mmap -o ../trace \
		"$snapshotd" list --dir . --json >../listed
	[ "$(jq '[.[] | select(.kind == "archive" and
		.verdict == "verified")] | length' ../listed)" -eq 1001 ]
	[ "$(jq '[.[] | select(.bytes == 1073741824)] | length' \
		../listed)" -eq 1000 ]
	bytes=$(awk '/p?read(64|v)?\(/ && $NF > 0 { n += $NF }
		END { print n }' ../trace)
	echo "$bytes bytes read"
	[ "$bytes" -gt 1000000 ]
	[ "$bytes" -lt 64000000 ]
	run "$snapshotd" verify --dir . copy-1
	[ "$status" -eq 3 ]
}

# ---- verify

# Some bits of a container do not affect its content, such as the decoder's
# window size or a timestamp.
same_content() { # FILE FILE
	case $1 in
	*.zip) cmp <(unzip -p "$1") <(unzip -p "$2") ;;
	*) cmp <(zstd -dcq "$1") <(zstd -dcq "$2") ;;
	esac
}

@test "verify finds a flipped bit wherever it is" {
	snap_to "one-$(etcd_versions | tail -n 1)"
	save --name a --compression normal
	save --name z --format rke-zip
	cd "$folder"
	run "$snapshotd" verify --dir .
	[ "$status" -eq 0 ]
	for f in a.tar.zst z.zip; do
		size=$(stat -c %s $f)
		for at in 0 1 5 100 $((size / 5)) $((size / 2)) \
			$((size * 4 / 5)) $((size - 3000)) $((size - 700)) \
			$((size - 1)); do
			cp $f bad-$f
			python3 - bad-$f "$at" <<-'END'
			import sys
			with open(sys.argv[1], "r+b") as f:
			    f.seek(int(sys.argv[2]))
			    byte = f.read(1)[0]
			    f.seek(int(sys.argv[2]))
			    f.write(bytes([byte ^ 0x10]))
			END
			run "$snapshotd" verify --dir . bad-$f
			echo "$f at $at: $status"
			[ "$status" -eq 3 ] || same_content $f bad-$f
			# The data that list relies on is verified too.
			run "$snapshotd" list --dir . --json
			was=$(jq -r ".[] | select(.file == \"bad-$f\") |
				.kind" <<<"$output")
			[ "$was" != damaged ] || run -3 "$snapshotd" verify \
				--dir . bad-$f
		done
	done
	rm bad-*
	tar --zstd -xOf a.tar.zst db >raw.db
	run "$snapshotd" verify --dir . raw.db
	[ "$status" -eq 0 ]
	[[ "$output" == "raw.db: "*", unproven: "* ]]
	printf X | dd of=raw.db bs=1 seek=70000 conv=notrunc status=none
	run "$snapshotd" verify --dir . raw.db
	[ "$status" -eq 3 ]
	run "$snapshotd" verify --dir . none
	[ "$status" -eq 6 ]
	[ "$output" = "lifeboat-snapshotd: verify 'none': no snapshot 'none' in '.'" ]
	# For a whole directory, one damaged file is reported and sets the
	# status.
	run "$snapshotd" verify --dir .
	[ "$status" -eq 3 ]
	[[ "$output" == *"raw.db: "*"damaged"* ]]
	[[ "$output" == *"a.tar.zst: a Lifeboat archive, verified: "* ]]
	run --separate-stderr "$snapshotd" verify --dir . --json
	[ "$status" -eq 3 ]
	[ "$(jq -c 'map(.ok) | sort' <<<"$output")" = "[false,true,true]" ]
}

# ---- three members

three_members() { # VERSION
	etcd_cluster_start "$1" "$etcd_dir/tls-$1" 3 --tls --unsafe-no-fsync
	snap_to m1 m2 m3
	etcd_ctl_at m1 put a b
	save
	[ "$status" -eq 0 ]
	[ -z "$stderr" ]
	[ "$verdict" = verified ]
	[ "$(manifest "$(saved)" \
		'[.members[] | select(.result == "equal") | .name] | sort |
		join(" ")')" = "m1 m2 m3" ]
	for m in m1 m2 m3; do etcd_kill $m; done
}

@test "three members with TLS, each version: all are compared" {
	for v in $(etcd_versions); do
		three_members "$v"
		empty_folder
	done
}
