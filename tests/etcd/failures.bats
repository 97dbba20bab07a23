#!/usr/bin/env bats
# Invalid input and failures. Each must give a clear message and the right exit
# code, leave no partial file or new snapshot, and keep earlier snapshots
# intact.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC2034

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup_one good 3000 1000
	etcd_start tls "$(etcd_versions | tail -n 1)" "$etcd_dir/tls" --tls \
		--unsafe-no-fsync
	for i in 1 2 3 4 5 6 7 8; do    # incompressible values
		etcd_ctl_at good put "random-$i" \
			"$(head -c 90000 /dev/urandom | base64 -w 0)"
	done
	etcd_ctl_at good snapshot save "$etcd_dir/good.db"
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	snap_setup
	snap_to good
	if [ -d "$BATS_FILE_TMPDIR/earlier" ]; then
		cp -aT "$BATS_FILE_TMPDIR/earlier" "$folder"
	else
		save --name earlier
		cp "$folder/earlier.tar.zst" "$folder/another.tar.zst"
		"$snapshotd" pin --dir "$folder" earlier
		cp -a "$folder" "$BATS_FILE_TMPDIR/earlier"
	fi
	earlier=$(sums "$folder")
	[ "$(wc -l <<<"$earlier")" -eq 3 ]
}

teardown() {
	for n in peer silent first second doomed; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill $n
	done
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

# The hint that is printed when no member responds.
guide="if etcd is down, see $(realpath "$BATS_TEST_DIRNAME/../..")/docs/runbook.md"

# Expect save to fail with this exit code and message, and to change nothing.
fails() { # CODE TEXT [ARG...]
	save --new-cluster "${@:3}"
	[ "$status" -eq "$1" ]
	# shellcheck disable=SC2053  # a pattern
	[[ ${stderr%$'\n'"hint: $guide"} == "lifeboat-snapshotd: "$2 ]]
	[ -z "$output" ]
	untouched
}

has_part() { # DIRECTORY
	compgen -G "$1/.*.part" >/dev/null
}

untouched() {
	no_parts "$folder"
	[ "$(sums "$folder")" = "$earlier" ]
}

@test "no endpoint is reachable" {
	to=(--endpoints http://127.0.0.1:1)
	fails 1 "no member to take a snapshot from: http://127.0.0.1:1: cannot connect: Connection refused"
	to=(--endpoints "http://127.0.0.1:1,http://127.0.0.1:2")
	fails 1 "no member to take a snapshot from: http://127.0.0.1:1: cannot connect: Connection refused; http://127.0.0.1:2: cannot connect: Connection refused"
	[[ $stderr == *$'\n'"hint: $guide" ]]
}

@test "if one of two endpoints is down, the other is used" {
	to=(--endpoints "http://127.0.0.1:1,$(etcd_url good)")
	save --name alive
	[ "$status" -eq 0 ]
	[[ "$stderr" == "lifeboat-snapshotd: warning: http://127.0.0.1:1: cannot connect: Connection refused" ]]
}

# With TLS 1.3 the server's alert can be lost, and the cause is then a hint.
@test "a wrong CA, and expired, untrusted and missing client certificates" {
	long "client.bats also uses these certificates"
	pki=$etcd_dir/tls/pki
	at=(--endpoints "$(etcd_url tls)")
	key=(--cert "$pki/client.crt" --key "$pki/client.key")
	to=("${at[@]}" --cacert "$pki/other-ca.crt" "${key[@]}")
	fails 1 "*TLS: the server's certificate is not signed by the trusted CA*"
	to=("${at[@]}" --cacert "$pki/ca.crt" --cert "$pki/expired.crt" \
		--key "$pki/expired.key")
	fails 1 "*the server ?(may have )rejected the client certificate*"
	to=("${at[@]}" --cacert "$pki/ca.crt" --cert "$pki/other-client.crt" \
		--key "$pki/other-client.key")
	fails 1 "*the server ?(may have )rejected the client certificate*"
	to=("${at[@]}" --cacert "$pki/ca.crt")
	fails 1 "*the server @(requires|may require) a client certificate*"
	to=("${at[@]}" --cacert "$pki/ca.crt" --cert "$pki/client.crt" \
		--key "$pki/server.key")
	fails 2 "*the key '$pki/server.key' does not match the certificate '$pki/client.crt'*"
	to=("${at[@]}" --cacert "$pki/none.crt" "${key[@]}")
	fails 2 "*none.crt*"
	to=(--endpoints "http://${at[1]#https://}")
	fails 1 "no member to take a snapshot from: http://*"
	to=("${at[@]}" --cacert "$pki/ca.crt" "${key[@]}")
	save --name works --new-cluster
	[ "$status" -eq 0 ]
}

# ---- misbehaving servers; peer.bats checks the client's exact messages

peer_fails() { # SCENARIO CODE TEXT [ARG...]
	snap_peer peer "$1" "$etcd_dir/good.db"
	fails "${@:2}"
	etcd_kill peer
}

@test "a complete snapshot from the fake member is accepted" {
	snap_peer peer good "$etcd_dir/good.db"
	save --name fake --new-cluster
	[ "$status" -eq 0 ]
	# There is no other member that could differ.
	[ "$verdict" = verified ]
	cmp "$etcd_dir/good.db" <(tar --zstd -xOf "$folder/fake.tar.zst" db)
	etcd_kill peer
	# A slow stream is accepted too, unless it is idle for too long.
	snap_peer peer drip "$etcd_dir/good.db"
	save --name slow --new-cluster --idle-timeout 2s
	[ "$status" -eq 0 ]
	etcd_kill peer
}

@test "a stream that is cut, reset, or ends with an error" {
	peer_fails close 1 "http://*: connection lost: *"
	peer_fails reset 1 "http://*: connection lost: *"
	peer_fails late_error 1 "http://*: etcdserver: server stopped"
	peer_fails early_end 1 "http://*: snapshot: the stream ended after * of * bytes"
	peer_fails mid_message 1 "http://*: the response ended in the middle of a message"
	peer_fails no_status 1 "http://*: the response ended without a status"
}

@test "a stream with a wrong digest, size or encoding" {
	peer_fails wrong_digest 3 "http://*: the database does not match the SHA-256 sent by the server (expected 0000*, got *)"
	peer_fails no_digest 1 "http://*: snapshot: the stream ended without a digest"
	peer_fails lie 1 "http://*: snapshot: the server reports 12345 remaining bytes, but * remain"
	peer_fails too_much 1 "http://*: snapshot: the server sent more than the * bytes it announced"
	peer_fails huge 1 "http://*: a message of * bytes exceeds the limit of *"
	peer_fails compressed 1 "http://*: the response is unexpectedly compressed"
}

@test "a stream of empty messages, and a stalled stream" {
	peer_fails empty 1 "http://*: snapshot: the server sent only empty messages *"
	peer_fails stall 1 "http://*: no data for 1000 ms" --idle-timeout 1s
	snap_peer silent silent
	fails 1 "no member to take a snapshot from: http://*: no complete response within 300 ms" --call-timeout 300ms
	etcd_kill silent
}

@test "alarms that a member reports" {
	peer_fails alarm_corrupt 4 "the cluster has a CORRUPT alarm (reported by http://*)*hint: *"
	snap_peer peer alarm_nospace "$etcd_dir/good.db"
	save --new-cluster
	[ "$status" -eq 0 ]
	[[ "$stderr" == *"warning: the cluster has a NOSPACE alarm and rejects writes"* ]]
	etcd_kill peer
}

# Copy FILE with one bit flipped at OFFSET, and append a matching digest.
flip() { # FILE OFFSET OUT
	python3 - "$@" <<-'END'
	import hashlib, sys
	data = bytearray(open(sys.argv[1], "rb").read()[:-32])
	data[int(sys.argv[2])] ^= 0x04
	open(sys.argv[3], "wb").write(data + hashlib.sha256(data).digest())
	END
}

# Print the offset of the root page, which lists the buckets.
live_root() { # FILE
	python3 - "$1" <<-'END'
	import struct, sys
	data = open(sys.argv[1], "rb").read(8192)
	metas = [struct.unpack_from("<4I4QQQ", data, at + 16)
	         for at in (0, 4096)]
	print(max(metas, key=lambda m: m[8])[4] * 4096)
	END
}

@test "a corrupt database is not kept" {
	root=$(live_root "$etcd_dir/good.db")
	# Magic numbers and checksums of both meta pages, then the type and
	# count of a live page.
	for at in 16 4120 72 $((4096 + 72)) $((root + 8)) $((root + 10)); do
		flip "$etcd_dir/good.db" "$at" "$BATS_TEST_TMPDIR/bad.db"
		run "$snapshotd" verify "$BATS_TEST_TMPDIR/bad.db"
		echo "flipped $at: $output"
		[ "$status" -eq 3 ]
		snap_peer peer good "$BATS_TEST_TMPDIR/bad.db"
		fails 3 "the database of http://* is damaged: *
hint: use --endpoints to take a snapshot of another member; the earlier snapshots are unchanged"
		etcd_kill peer
	done
	head -c 40992 /dev/zero >"$BATS_TEST_TMPDIR/nothing"
	flip "$BATS_TEST_TMPDIR/nothing" 0 "$BATS_TEST_TMPDIR/zero"
	snap_peer peer good "$BATS_TEST_TMPDIR/zero"
	fails 3 "*"
	etcd_kill peer
}

@test "a server that is killed in the middle" {
	# Pausing lets the kernel's buffers run empty, so that the stream has
	# begun and cannot have ended.
	v=$(etcd_versions | tail -n 1)
	etcd_start doomed "$v" "$etcd_dir/doomed" --unsafe-no-fsync
	snap_to doomed
	"$probe" "${to[@]}" fill 8000 20000
	"$snapshotd" save --dir "$folder" --new-cluster "${to[@]}" \
		>"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
	saving=$!
	until_true has_part "$folder"
	etcd_kill doomed
	status=0
	wait $saving || status=$?
	cat "$BATS_TEST_TMPDIR/out"
	[ "$status" -eq 1 ]
	grep -q '^lifeboat-snapshotd: http://.*: connection lost: ' \
		"$BATS_TEST_TMPDIR/out"
	untouched
}

# ---- the snapshot directory

# Run COMMAND in a separate mount namespace, or skip if that is not allowed.
in_mount_namespace() { # COMMAND-TEXT
	unshare -m true 2>/dev/null || skip "mount namespaces are not allowed"
	export snapshotd folder to_text="${to[*]}"
	run --separate-stderr unshare -m bash -c "
		mount --make-rprivate /
		save() { \"\$snapshotd\" save \$to_text --name new \"\$@\"; }
		$1"
	echo "$status: $output $stderr"
}

@test "too little free space is detected before the download" {
	in_mount_namespace 'mount -t tmpfs -o size=8m none "$folder" &&
		save --dir "$folder"; rc=$?; ls -A "$folder"; exit $rc'
	[ "$status" -eq 4 ]
	[[ "$stderr" == "lifeboat-snapshotd: not enough space in '$folder': "*" bytes are free, up to "*" are needed
hint: "* ]]
	[ "$(tr '\n' ' ' <<<"$output")" = ".save.lock " ]
	untouched
}

@test "the space estimate includes the rows kept for a deferred comparison" {
	# An empty directory gives no hint of the compression ratio.
	folder=$BATS_TEST_TMPDIR/first
	mkdir "$folder"
	save --reserve 1TiB --name vast
	[ "$status" -eq 4 ]
	need=$(sed -n 's/.* up to \([0-9]*\) are needed$/\1/p' <<<"$stderr")
	size=$("$probe" "${to[@]}" status | sed 's/.* db_size=\([0-9]*\) .*/\1/')
	[ $((need - (1 << 40) - (1 << 20))) -gt $((size + size / 40)) ]
}

@test "the disk fills up during the download" {
	# There is enough space at the start; then another process uses it up.
	export PEER_GATE=$BATS_TEST_TMPDIR/gate
	snap_peer peer gate "$etcd_dir/good.db"
	in_mount_namespace 'mount -t tmpfs -o size=8m none "$folder"
		save --dir "$folder" --reserve 0 & p=$!
		until compgen -G "$folder/.*.part" >/dev/null; do
			kill -0 $p || break
			sleep 0.01
		done
		cat /dev/zero >"$folder/ballast" 2>/dev/null
		: >"$PEER_GATE"
		wait $p; rc=$?; rm "$folder/ballast"
		ls -A "$folder"; exit $rc'
	[ "$status" -eq 1 ]
	[[ "$stderr" == "lifeboat-snapshotd: cannot write "*": No space left on device" ]]
	[ "$output" = .save.lock ]
	untouched
}

@test "a write can fail at any file size" {
	for k in 1 5 64 256 900; do
		run bash -c '(ulimit -f $1; trap "" XFSZ; shift; "$@")' - $k \
			"$snapshotd" save --dir "$folder" "${to[@]}"
		echo "$output"
		[ "$status" -eq 1 ]
		[[ "$output" == *": File too large" ]]
		untouched
	done
	# SIGXFSZ must not kill the program.
	run bash -c '(ulimit -f 300; "$@")' - \
		"$snapshotd" save --dir "$folder" "${to[@]}"
	echo "$status $output"
	[ "$status" -eq 1 ]
	[[ "$output" == *": File too large" ]]
	untouched
}

@test "the directory is read-only" {
	in_mount_namespace 'mount --bind "$folder" "$folder" &&
		mount -o remount,ro,bind "$folder" &&
		save --dir "$folder"'
	[ "$status" -eq 1 ]
	[[ "$stderr" == "lifeboat-snapshotd: cannot open '$folder/.save.lock': Read-only file system" ]]
	untouched
	in_mount_namespace 'mount --bind "$folder" "$folder" &&
		mount -o remount,ro,bind "$folder" &&
		"$snapshotd" list --dir "$folder" && "$snapshotd" verify --dir "$folder" earlier'
	[ "$status" -eq 0 ]
}

@test "the directory is missing, is a file, or disappears during the download" {
	v=$(etcd_versions | tail -n 1)
	run --separate-stderr "$snapshotd" save "${to[@]}" --dir "$folder/none"
	[ "$status" -eq 6 ]
	[ "$stderr" = "lifeboat-snapshotd: snapshot directory '$folder/none' does not exist
hint: create it, or choose another one with --dir" ]
	run --separate-stderr "$snapshotd" save "${to[@]}" \
		--dir "$folder/another.tar.zst"
	[ "$status" -eq 1 ]
	[ "$stderr" = "lifeboat-snapshotd: cannot open directory '$folder/another.tar.zst': Not a directory" ]
	untouched
	mkdir "$BATS_TEST_TMPDIR/gone"
	export PEER_GATE=$BATS_TEST_TMPDIR/gate
	snap_peer peer gate "$etcd_dir/good.db"
	"$snapshotd" save "${to[@]}" --dir "$BATS_TEST_TMPDIR/gone" \
		>"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
	saving=$!
	until_true has_part "$BATS_TEST_TMPDIR/gone"
	rm -rf "$BATS_TEST_TMPDIR/gone"
	: >"$PEER_GATE"
	status=0
	wait $saving || status=$?
	cat "$BATS_TEST_TMPDIR/out"
	[ "$status" -eq 1 ]
	grep -q "^lifeboat-snapshotd: timeline record: .*/gone/.*: No such file" \
		"$BATS_TEST_TMPDIR/out"
	[ ! -e "$BATS_TEST_TMPDIR/gone" ]
	etcd_kill peer
}

@test "a second save waits, and names the process that has the lock" {
	snap_peer peer stall "$etcd_dir/good.db"
	"$snapshotd" save "${to[@]}" --new-cluster --dir "$folder" \
		>"$BATS_TEST_TMPDIR/out" 2>&1 3>&- &
	first=$!
	snap_register first $first
	until_true has_part "$folder"
	"$snapshotd" save "${to[@]}" --new-cluster --dir "$folder" \
		>"$BATS_TEST_TMPDIR/second" 2>&1 3>&- &
	second=$!
	snap_register second $second
	until_true grep "waiting: '$folder' is in use by process $first since 20" \
		"$BATS_TEST_TMPDIR/second"
	# SIGTERM stops both the running save and the waiting one.
	for each in $second $first; do
		kill -TERM "$each"
		status=0
		wait "$each" || status=$?
		cat "$BATS_TEST_TMPDIR/out" "$BATS_TEST_TMPDIR/second"
		[ "$status" -ne 0 ]
	done
	untouched
	# SIGKILL leaves a partial file, which the next run removes.
	"$snapshotd" save "${to[@]}" --new-cluster --dir "$folder" \
		>/dev/null 2>&1 3>&- &
	second=$!
	snap_register second $second
	until_true has_part "$folder"
	kill -KILL $second
	wait $second || true
	has_part "$folder"
	run "$snapshotd" list --dir "$folder"
	[[ "$output" == *".part"*" leftover "* ]]
	etcd_kill peer
	snap_to good
	save --name next
	[ "$status" -eq 0 ]
	no_parts "$folder"
}

# ---- unusual databases

@test "an empty database" {
	for v in $(etcd_versions); do
		etcd_start "empty-$v" "$v" "$etcd_dir/empty-$v" \
			--unsafe-no-fsync
		snap_to "empty-$v"
		save --name "empty-$v" --new-cluster
		[ "$status" -eq 0 ]
		[ "$verdict" = verified ]
		[ "$(manifest "$(saved)" .database.revision)" = 1 ]
		run "$snapshotd" verify --dir "$folder" "empty-$v"
		[ "$status" -eq 0 ]
		etcd_kill "empty-$v"
	done
}

# Convert the database FILE to 64 KiB pages, which etcd uses on machines with
# that page size. Every page keeps its number and content. etcd writes no
# freelist, so nothing else needs to change.
widen() { # FILE OUT
	python3 - "$@" <<-'END'
	import hashlib, struct, sys
	old = open(sys.argv[1], "rb").read()[:-32]
	small, big = 4096, 65536
	metas = [struct.unpack_from("<4I4QQQ", old, i * small + 16)
	         for i in (0, 1)]
	newest = max(metas, key=lambda m: m[8])
	out = bytearray(newest[7] * big)
	at = 2
	for i in (0, 1):
	    meta = bytearray(old[i * small:i * small + 80])
	    struct.pack_into("<I", meta, 24, big)
	    h = 0xcbf29ce484222325
	    for byte in meta[16:72]:
	        h = (h ^ byte) * 0x100000001b3 % (1 << 64)
	    struct.pack_into("<Q", meta, 72, h)
	    out[i * big:i * big + 80] = meta
	while at < newest[7]:
	    page, flags, count, over = struct.unpack_from("<QHHI", old,
	                                                  at * small)
	    if page != at or flags not in (1, 2, 16):
	        at += 1                  # a page that was never used
	        continue
	    body = bytearray(old[at * small:(at + 1 + over) * small])
	    struct.pack_into("<I", body, 12, (len(body) - 1) // big)
	    out[at * big:at * big + len(body)] = body
	    at += 1 + over
	open(sys.argv[2], "wb").write(out + hashlib.sha256(out).digest())
	END
}

@test "a database with pages of 64 KiB" {
	for v in $(etcd_versions); do
		etcd_start wide "$v" "$etcd_dir/wide-$v" --unsafe-no-fsync
		"$probe" --endpoints "$(etcd_url wide)" fill 20 6000
		etcd_ctl_at wide snapshot save "$BATS_TEST_TMPDIR/small-$v"
		etcd_kill wide
		widen "$BATS_TEST_TMPDIR/small-$v" "$BATS_TEST_TMPDIR/wide-$v"
		# Check the conversion with etcd's own tool.
		expected=$(etcd_util "$v" snapshot status -w json \
			"$BATS_TEST_TMPDIR/wide-$v" | jq .hash)
		snap_peer peer good "$BATS_TEST_TMPDIR/wide-$v"
		save --new-cluster --name "wide-$v"
		etcd_kill peer
		[ "$status" -eq 0 ]
		file=$folder/wide-$v.tar.zst
		[ "$((16#$(manifest "$file" .database.statusHash)))" = "$expected" ]
		cmp "$BATS_TEST_TMPDIR/wide-$v" <(tar --zstd -xOf "$file" db)
		run "$snapshotd" verify --dir "$folder" "wide-$v"
		[ "$status" -eq 0 ]
	done
}

@test "the units' system call filter allows a snapshot on an older systemd" {
	filter=(python3 -B "$BATS_TEST_DIRNAME/old_filter.py")
	"${filter[@]}" EPERM true || skip "cannot filter system calls"
	for unit in share/systemd/lifeboat-snapshotd.service.in \
		lib/cluster/hosts/service_unit.c; do
		"${filter[@]}" "$(grep -Po 'SystemCallErrorNumber=\K\w+' "$etcd_root/$unit")" \
			"$snapshotd" save --dir "$BATS_TEST_TMPDIR" "${to[@]}"
	done
}
