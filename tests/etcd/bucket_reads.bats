#!/usr/bin/env bats
# Reading the backups of three nodes from a bucket, or from a copy of one.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2016

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return 1
	mkdir history
	age-keygen -o key 2>/dev/null
	LAST=$("$BATS_TEST_DIRNAME/../../${BUILD:-build}/tests/etcd/make_history" \
		history "$(age-keygen -y key)" 2 3)
	export LAST
}

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	D=$BATS_TEST_TMPDIR
	lifeboat=${restore%-restore} files=$D/store/bucket/a
	key=(--identity "$BATS_FILE_TMPDIR/key")
	export AWS_SHARED_CREDENTIALS_FILE=$D/none AWS_CONFIG_FILE=$D/none \
		AWS_EC2_METADATA_DISABLED=true
	mkdir -p "$D/store/bucket"
	cp -al "$BATS_FILE_TMPDIR/history" "$files"
}

teardown() { etcd_teardown; }

serve_bucket() {
	BEFORE_GET=$D/hook python3 "$BATS_TEST_DIRNAME/peer/bucket.py" "$D/store" \
		"$D/requests" >"$D/port" </dev/null 3>&- &
	snap_register bucket $!
	disown $!
	until_true test -s "$D/port"
	AWS_ENDPOINT_URL=http://127.0.0.1:$(<"$D/port")
	export AWS_ENDPOINT_URL AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secret
}

# Check the requests since the last call, and that no byte was sent twice.
at_most() { # REQUESTS DEPTH
	awk -v requests="$1" -v depth="$2" '$1 > d { d = $1 } $5 > 0 { twice++; print }
		END { print NR, "requests, depth", d
			exit NR > requests || d > depth || twice }' "$D/requests"
	rm "$D/requests"
}

# Run a command once, just before the server sends a matching object, which is $1.
before_get() { # PATTERN COMMAND
	printf '#!/bin/sh\ncase $1 in %s) rm "$0"; %s ;; esac\n' "$@" >"$D/hook"
	chmod +x "$D/hook"
}

reaches() { # REVISION LOCATION [OPTION...]
	run -0 --separate-stderr "$lifeboat" snapshot info "$2/latest" "${key[@]}" \
		--json "${@:3}"
	echo "$stderr"
	[ "$(jq .revision <<<"$output")" -eq "$1" ]
}

only_m1() { rm -r "$files"/{,.,.pieces/}*-m[23]-*; }

@test "commands read only what they need, once, and in parallel" {
	serve_bucket
	run -0 "$lifeboat" snapshot list s3://bucket/a
	[[ ${lines[-1]} == "recovery window: from "* ]]
	[ "${lines[-1]}" = "$("$lifeboat" snapshot list "$files" | tail -n 1)" ]
	at_most 50 35
	run -0 "$lifeboat" undelete -n shop --destination s3://bucket/a "${key[@]}"
	[ "$(grep -c '^kind: ConfigMap' <<<"$output")" -eq 49 ]
	at_most 420 100
	run -0 "$lifeboat" restore data-dir s3://bucket/a/latest "${key[@]}" \
		--data-dir "$D/data"
	[[ $output == *"revision $LAST "* ]]
	at_most 420 100
}

@test "a downloaded bucket is complete, locally and over SFTP" {
	only_m1
	reaches "$LAST" "$files"
	"$etcd_root/scripts/object-store" --list || skip "there is no rclone"
	serve_sftp
	reaches "$LAST" ssh://localhost/a
	rm "$(printf '%s\n' "$files"/.pieces/*/* | sed -n 100p)"
	for each in "$files" ssh://localhost/a; do
		run "$lifeboat" ls "$each/latest" ns "${key[@]}"
		[[ $output == *"after revision $((LAST - 2600)) is damaged"* ]]
	done
}

@test "an SFTP download resumes after the connection drops" {
	"$etcd_root/scripts/object-store" --list || skip "there is no rclone"
	serve_sftp
	mv "$D/bin/ssh" "$D/bin/server"
	# The first connection ends in the middle of the packet after the first data.
	cat >"$D/bin/ssh" <<-'END'
		#!/usr/bin/env python3
		import os, struct, subprocess, sys
		os.chdir(sys.path[0])
		if os.path.exists('dropped'):
		    os.execl('server', 'server')
		server = subprocess.Popen('./server', stdout=subprocess.PIPE)
		while size := server.stdout.read(4):
		    packet = size + server.stdout.read(struct.unpack('>I', size)[0])
		    if packet[4] == 103:
		        open('dropped', 'w').close()
		        os.write(1, packet + size)
		        break
		    os.write(1, packet)
		server.kill()
	END
	chmod +x "$D/bin/ssh"
	only_m1
	reaches "$LAST" ssh://localhost/a
	[ -e "$D/bin/dropped" ]
}

@test "an SFTP server without extensions replaces records, and deletes only as asked" {
	"$etcd_root/scripts/object-store" --list || skip "there is no rclone"
	serve_sftp
	mv "$D/bin/ssh" "$D/bin/server"
	# The first packet has the protocol version, and then the extensions.
	cat >"$D/bin/ssh" <<-'END'
		#!/bin/bash
		"${0%/*}/server" | {
			head -c "$(head -c 4 | od -An -tu4 --endian big | xargs)" >/dev/null
			printf '\0\0\0\5\2\0\0\0\3'
			exec cat
		}
	END
	chmod +x "$D/bin/ssh"
	remote() { "$lifeboat" snapshot "$@" --destination ssh://localhost/b; }
	mkdir "$D/store/bucket/b"
	cd "$D/store/bucket/b"
	cp "$etcd_root"/tests/data/released/6c1e28a/restored/*.zst .
	set -- *.zst
	mv "$1" "$D/intact"
	find . | sort >"$D/others"
	cp "$D/intact" "$1"
	printf damaged | dd of="$1" bs=1 seek=200 conv=notrunc
	run -3 remote verify "$1"
	remote list | grep "^$1 *damaged"
	cp "$D/intact" "$1"
	remote verify "$1"
	remote list | grep "^$1 *verified"

	remote pin "$1"
	run -4 remote delete "$1"
	remote unpin "$1"
	remote delete "$1"
	find . | sort | diff "$D/others" -
}

@test "files may be pruned or merged between the listing and their download" {
	only_m1
	serve_bucket
	set -- "$files"/*.age
	before_get "$1" 'rm "$1"'
	run -0 "$lifeboat" snapshot list s3://bucket/a --json
	[ "$(jq -r '.[].file' <<<"$output")" = "${2##*/}" ]
	set -- "$files"/.pieces/*/*
	before_get "${50}" "cd $files; cat .*.first .pieces/*/* >\$(ls .pieces)
		rm -r .*.first .pieces"
	reaches "$LAST" s3://bucket/a
	[[ ! -e $D/hook && $stderr != *warning* ]]
}

@test "a verification record that is replaced after the listing is read in full" {
	only_m1
	set -- "$files"/*.age
	echo | cat "$1" - >"$D/damaged"
	mv "$D/damaged" "$1"
	run -3 "$lifeboat" snapshot verify "$1"
	record=$files/.${1##*/}.remark
	mv "$record" "$D/record"
	echo '{}' >"$record"
	serve_bucket
	before_get "$record" "mv $D/record $record"
	run -0 "$lifeboat" snapshot list s3://bucket/a --json
	[ "$(jq -r '.[0].verdict' <<<"$output")" = damaged ]
}

@test "parts of two versions of an object are never joined" {
	set -- "$files"/*.age
	"$lifeboat" snapshot extract "$1" "$D/parts" "${key[@]}"
	object=$D/store/bucket/etcd.db
	{ head -c -32 "$D/parts/db"; printf %32s old; } >"$object"
	touch -d '1 hour ago' "$object"
	serve_bucket
	# The listing fetches both ends, and the third request the rest.
	before_get "$object" "mv $D/parts/db $object"
	sed -i "2i [ \$(grep -c GET $D/requests) -eq 2 ] || exit 0" "$D/hook"
	run -0 "$lifeboat" snapshot fetch s3://bucket/etc "$D/fetched"
	[ ! -e "$D/hook" ]
	cmp "$object" "$D/fetched"
}

@test "another node's files replace archived ones, and an earlier state never does" {
	ARCHIVED='-m[12]-.*age$|-m3-.*changes$' serve_bucket
	reaches "$LAST" s3://bucket/a
	[[ $stderr == *"warning: "*InvalidObjectState* ]]
	set -- "$files"/*-m3-*.age
	rm "$2"
	run ! "$lifeboat" ls s3://bucket/a/latest ns "${key[@]}"
	[[ $output == *"cannot recover the newest state"*InvalidObjectState* ]]
	[[ $output == *"repeat the command" && $output != *--revision* ]]
}

@test "AWS_CONFIG_FILE can be /dev/null" {
	serve_bucket
	printf '%s\n' '[default]' aws_{access_key_id,secret_access_key}=known >"$D/keys"
	env -u AWS_ACCESS_KEY_ID -u AWS_PROFILE AWS_SHARED_CREDENTIALS_FILE="$D/keys" \
		AWS_CONFIG_FILE=/dev/null "$lifeboat" snapshot list s3://bucket/empty
}

@test "damage before the last segments is found when they are replayed" {
	only_m1
	serve_bucket
	set -- "$files"/.pieces/*/*
	LC_ALL=C sed -i '1s/^LBs1/XXXX/' "${100}"
	run "$lifeboat" ls s3://bucket/a/latest ns "${key[@]}"
	[[ $output == *"after revision $((LAST - 2600)) is damaged"* ]]
}

@test "log --follow sees a new segment, and downloads nothing twice" {
	long "waits for the next poll"
	only_m1
	serve_bucket
	set -- "$files"/.pieces/*/*
	mv "${!#}" "$D/newest"
	"$lifeboat" log s3://bucket/a leases --since 5m --follow "${key[@]}" \
		>"$D/followed" 3>&- &
	snap_register follower $!
	until_true grep -qw $((LAST - 10)) "$D/followed"
	mv "$D/newest" "${!#}"
	until_true grep -qw "$LAST" "$D/followed"
	at_most 420 100
}

@test "a missing first segment does not hide the later ones" {
	rm "$files"/.*-m1-*.first
	snap_store
	for each in "$files" s3://bucket/a; do reaches "$LAST" "$each"; done
	only_m1
	etcd_kill store                         # it caches its listings
	snap_store
	for each in "$files" s3://bucket/a; do
		run -3 "$lifeboat" ls "$each/latest" ns "${key[@]}"
		[[ $output == *"first segment is missing"*"--revision $((LAST - 3600))"* ]]
	done
}
