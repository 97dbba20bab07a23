#!/usr/bin/env bats
# Every call of the etcd client in lib/db/etcd, against real servers.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	PROBE=${PROBE:-$etcd_root/build/tests/etcd/probe}
	DIR=$BATS_TEST_TMPDIR
	OPTIONS=()
}

teardown() { etcd_teardown; }

# Replace the server m with a new one of VERSION, and set $URL.
serve() { # VERSION [OPTION...]: as for etcd_start
	[ ! -e "$etcd_dir/servers/m" ] || etcd_kill m
	etcd_start m "$1" "$etcd_dir/$1" --unsafe-no-fsync "${@:2}"
	URL=$(etcd_url m)
	pki=$etcd_dir/$1/pki
}

# probe ARGUMENT...: run it against URL with OPTIONS
probe() {
	run "$PROBE" --endpoints "$URL" "${OPTIONS[@]}" "$@"
	echo "probe $*: $status: ${output:0:400}"
}

# Check that the last 32 bytes of the file $1 are the digest of the rest.
digest_matches() {
	[ "$(head -c -32 "$1" | sha256sum | cut -c 1-64)" = \
	  "$(tail -c 32 "$1" | od -An -v -tx1 | tr -d ' \n')" ]
}

all_calls() {
	# gRPC must not reuse the connection of an HTTP/1.1 request.
	probe after-get /metrics status
	[ "$status" -eq 0 ]
	[[ "$output" == "version="*" revision=1 "*" leader=1 "* ]]
	probe put key one
	[ "$output" = "revision=2" ]
	probe put key two
	[ "$output" = "revision=3" ]
	probe range key 2
	[ "$output" = "key=one
revision=2 count=1" ]
	probe fill 300 100
	[ "$output" = "revision=6" ]
	probe count fill/
	[ "$output" = "count=300" ]
	probe range fill/ 0 7
	[ "${#lines[@]}" -eq 301 ]
	[[ "${lines[299]}" == "fill/00000299="* ]]
	[ "${lines[300]}" = "revision=6 count=300" ]
	probe hash 4
	[ "$status" -eq 0 ]
	[[ "$output" == "hash="*" compact=-1 revision=6" ]]
	probe hash 7
	[ "$status" -eq 1 ]
	[[ "$output" == "remote: $URL: etcdserver: mvcc: required revision is a future revision" ]]
	probe compact 3
	[ "$status" -eq 0 ]
	probe range key 2
	[ "$status" -eq 4 ]
	[ "$output" = "refused: $URL: etcdserver: mvcc: required revision has been compacted" ]
	probe delete key
	[ "$output" = "deleted=1" ]
	probe alarms
	[ "$output" = "alarms=0" ]
	probe snapshot "$DIR/snap"
	[ "$status" -eq 0 ]
	digest_matches "$DIR/snap"
	probe members
	[[ "$output" == "id="*" name=m peer=http"*" client=$URL learner=0" ]]
}

membership() {
	probe add-learner http://127.0.0.1:1
	[ "$status" -eq 0 ]
	local id=${output#id=}
	probe members
	[[ "${lines[*]}" == *"id=$id name= peer=http://127.0.0.1:1 client= learner=1"* ]]
	probe add-learner http://127.0.0.1:1
	[ "$status" -eq 4 ]
	[[ "$output" == *" already exist"* ]]
	probe promote "$id"
	[ "$status" -eq 4 ]
	[[ "$output" == *"behind"* ]]
	probe remove "$id"
	[ "$status" -eq 0 ]
	probe remove "$id"
	[ "$status" -eq 6 ]
	[ "$output" = "missing: $URL: etcdserver: member not found" ]
}

@test "all calls, without TLS" {
	for v in $(etcd_versions); do
		serve "$v"
		all_calls
		membership
	done
}

# Request the status with the client certificate NAME ("" for none), trusting
# CA.
probe_as() { # NAME CA [KEY]
	OPTIONS=(--cacert "$pki/$2.crt")
	[ -z "$1" ] || OPTIONS+=(--cert "$pki/$1.crt"
		--key "$pki/${3:-$1}.key")
	probe status
}

# With TLS 1.3 the server's alert can be lost, and the cause is then a hint.
@test "all calls with TLS, and the errors for rejected certificates" {
	for v in $(etcd_versions); do
		serve "$v" --tls
		probe_as client ca
		all_calls
		probe_as client other-ca
		[ "$status" -eq 1 ]
		[ "$output" = "remote: $URL: TLS: the server's certificate is not signed by the trusted CA" ]
		probe_as "" ca
		[ "$status" -eq 1 ]
		[[ "$output" == "remote: $URL: "*"the server "@(requires|"may require")" a client certificate" ]]
		for who in other-client expired; do
			probe_as $who ca
			[ "$status" -eq 1 ]
			[[ "$output" == "remote: $URL: "*"the server "?("may have ")"rejected the client certificate"* ]]
		done
		probe_as client ca server
		[ "$status" -eq 2 ]
		[[ "$output" == "usage: the key '"*"' does not match the certificate '"* ]]
		run "$PROBE" --endpoints "http${URL#https}" status
		[ "$status" -eq 1 ]
		[[ "$output" == "remote: http${URL#https}: "* ]]
	done
}

listens() { # the server responds, even if with an error
	probe status
	[[ "$output" != *"Connection refused"* ]]
}

# Restart the server with the certificate NAME.
present() { # NAME
	etcd_stop m
	sed -i "s|$pki/server[.]|$pki/$1.|g" "$(etcd_home m)/args"
	etcd_relaunch m
	until_true listens
}

@test "an expired server certificate, or one for another host, is rejected" {
	for v in $(etcd_versions); do
		serve "$v" --tls
		probe_as client ca
		present expired-server
		probe status
		[ "$status" -eq 1 ]
		[ "$output" = "remote: $URL: TLS: the server's certificate has expired" ]
		serve "$v" --tls
		present elsewhere
		probe status
		[ "$status" -eq 1 ]
		[ "$output" = "remote: $URL: TLS: the server's certificate is for a different host name" ]
	done
}

@test "authentication: valid and invalid users, and token renewal" {
	echo secret >"$DIR/password"
	echo wrong >"$DIR/wrong"
	for v in $(etcd_versions); do
		serve "$v"
		etcd_ctl_at m user add root:secret
		etcd_ctl_at m user add joe:secret
		OPTIONS=(--user root --password-file "$DIR/password")
		# Not enabled yet: the credentials are dropped.
		probe put key value
		[ "$status" -eq 0 ]
		etcd_ctl_at m auth enable
		probe put key value
		[ "$status" -eq 0 ]
		probe snapshot "$DIR/snap"
		[ "$status" -eq 0 ]
		digest_matches "$DIR/snap"
		probe hash
		[[ "$output" == "hash="* ]]
		probe status
		[ "$status" -eq 0 ]
		OPTIONS=(--user root --password-file "$DIR/wrong")
		probe snapshot -
		[ "$status" -eq 2 ]
		[ "$output" = "usage: $URL: etcdserver: authentication failed, invalid user ID or password" ]
		OPTIONS=(--user joe --password-file "$DIR/password")
		probe snapshot -
		[ "$status" -eq 4 ]
		[[ "$output" == "refused: $URL: "*"permission denied"* ]]
		[[ "$output" == *"hint: snapshots and hashes require a user with the root role" ]]
		OPTIONS=()
		probe snapshot -
		[ "$status" -eq 2 ]
		[[ "$output" == "usage: $URL: "*"user name is empty"* ]]
		[[ "$output" == *"hint: authentication is enabled; specify a user and password" ]]
		# A restart invalidates all tokens.
		mkfifo "$DIR/go"
		"$PROBE" --endpoints "$URL" --user root \
			--password-file "$DIR/password" \
			twice hash <"$DIR/go" >"$DIR/out" 2>&1 3>&- &
		local probe=$!
		exec 9>"$DIR/go"
		until_true test -s "$DIR/out"
		cat "$DIR/out"          # a failed probe would never read "go"
		etcd_kill m
		etcd_relaunch m
		until_true listens
		echo go >&9
		exec 9>&-
		wait "$probe"
		cat "$DIR/out"
		[ "$(grep -c '^hash=' "$DIR/out")" -eq 2 ]
		rm "$DIR/go" "$DIR/out"
	done
}

@test "a server killed in the middle of a snapshot" {
	long "failures.bats also kills a server"
	for v in $(etcd_versions); do
		serve "$v"
		OPTIONS=()
		probe fill 3000 30000
		[ "$status" -eq 0 ]
		rm -f "$DIR/snap"
		"$PROBE" --endpoints "$URL" snapshot "$DIR/snap" 500 \
			>"$DIR/out" 2>&1 3>&- &
		local probe=$!
		until_true test -s "$DIR/snap"
		etcd_kill m
		local code=0
		wait "$probe" || code=$?
		cat "$DIR/out"
		[ "$code" -eq 1 ]
		[[ "$(cat "$DIR/out")" == "remote: $URL: connection lost: "* ]]
		probe status
		[ "$status" -eq 1 ]
		[ "$output" = "remote: $URL: cannot connect: Connection refused" ]
	done
}

@test "the NOSPACE alarm is reported and can be disarmed" {
	for v in $(etcd_versions); do
		serve "$v" -- --quota-backend-bytes 2000000
		probe fill 4000 10000
		[ "$status" -eq 4 ]
		[ "$output" = "refused: $URL: etcdserver: mvcc: database space exceeded
hint: run 'lifeboat defrag' to free space and clear the NOSPACE alarm" ]
		probe status
		[[ "$output" == *"no_space=1" ]]
		probe alarms disarm
		[ "${lines[0]}" = "alarms=1" ]
		[[ "${lines[1]}" == "member="*" type=1" ]]
		probe status
		[[ "$output" == *"no_space=0" ]]
	done
}

@test "a page that is too large is requested in smaller pages" {
	serve "$(etcd_versions | tail -n 1)"
	probe fill 40 900000
	[ "$status" -eq 0 ]
	run "$PROBE" --endpoints "$URL" range fill/
	[ "$status" -eq 0 ]
	[ "${#lines[@]}" -eq 41 ]
	[[ "${lines[40]}" == *" count=40" ]]
}

@test "the client fails over to a reachable endpoint" {
	serve "$(etcd_versions | tail -n 1)"
	run "$PROBE" --endpoints "http://127.0.0.1:1,$URL" put a b
	[ "$output" = "revision=2" ]
	run "$PROBE" --endpoints "http://127.0.0.1:1,$URL" status-all
	[ "${lines[0]}" = "endpoint=0 error=http://127.0.0.1:1: cannot connect: Connection refused" ]
	[[ "${lines[1]}" == "endpoint=1 version="* ]]
}

# Print how often the server has hashed all keys, according to its metrics.
hashes() {
	curl -s "$URL/metrics" |
		sed -n 's/^etcd_mvcc_hash_rev_duration_seconds_count //p'
}

# Like hashes, but also accepts the older name of the metric.
hashed() {
	curl -s "$URL/metrics" |
		sed -n 's/^etcd_debugging_mvcc_hash_rev_duration_seconds_count //p;
			s/^etcd_mvcc_hash_rev_duration_seconds_count //p'
}

@test "restored data is checked, without hashing if the database is large" {
	serve "$(etcd_versions | tail -n 1)"
	probe fill 10 10
	probe hash
	hash=${output#hash=} hash=${hash%% *}
	probe holds 2 "$hash" 10
	[ "$status" -eq 0 ]
	probe put key later
	probe holds 2 "$hash" 10
	[ "$status" -eq 0 ]
	probe holds 2 1 10
	[ "$status" -eq 3 ]
	[[ $output == *"the data in etcd differs from the restored snapshot"* ]]
	# A compacted revision cannot be hashed.
	probe compact 3
	probe holds 2 1 10
	[ "$status" -eq 0 ]

	probe fill 70 1000000
	[ "$output" = revision=73 ]
	before=$(hashed)
	probe holds 73 1 71
	[ "$status" -eq 0 ]
	probe holds 73 1 70
	[ "$status" -eq 3 ]
	[ "$before" -gt 0 ]
	[ "$(hashed)" -eq "$before" ]
	# Nothing is left to compare.
	probe compact 73
	probe holds 72 1 1
	[ "$status" -eq 0 ]
}

@test "hashes of past compactions are read without making the server hash" {
	long "deferred_compare.bats also reads them"
	for v in $(etcd_versions); do
		serve "$v"
		probe compactions
		[ "$output" = "last=0 before=0" ]
		for i in $(seq 30); do
			etcd_ctl_at m put "k$((i % 4))" "$i" >/dev/null
		done
		etcd_ctl_at m del k1
		probe compact 10
		# As Kubernetes does before it compacts at 25.
		etcd_ctl_at m put compact_rev_key 10
		probe compact 33
		[ "$status" -eq 0 ]
		probe compactions 33
		[ "$output" = "last=33 before=10" ]
		probe compactions 10
		case $v in
		3.4.* | 3.5.[0-4]) [ "$output" = "last=33 before=10" ] ;;
		*) [[ "$output" == "last=33 before=10
revision=10 before=-1 hash="* ]] ;;
		esac
		etcd_ctl_at m put k1 again
		probe compact 34
		probe compactions 33
		case $v in
		3.4.* | 3.5.[0-4]) [ "${#lines[@]}" -eq 1 ] ;;
		*) [[ "${lines[1]}" == "revision=33 before=10 hash="* ]]
		   [[ "${lines[2]}" == "revision=10 before=-1 hash="* ]] ;;
		esac
		# A restart discards them, and they are not recomputed.
		etcd_stop m
		etcd_restart m
		etcd_wait m
		for at in 34 33 10; do
			probe compactions $at
			[ "$output" = "last=34 before=10" ]
		done
		[ "$(hashes)" -eq 0 ]
	done
}
