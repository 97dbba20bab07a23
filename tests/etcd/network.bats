#!/usr/bin/env bats
# Destinations behind a proxy, or behind a link with outages.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup_one one 100 100
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	snap_setup
	snap_to one
	D=$BATS_TEST_TMPDIR lifeboat=${restore%-restore}
	cd "$D" || return
	unset {http,https,all,no}_proxy {HTTP,HTTPS,ALL,NO}_PROXY
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none" AWS_EC2_METADATA_DISABLED=true
	export LIFEBOAT_CONFIG=$D/c.yml
	configure
}

teardown() {
	local n

	for n in daemon proxy link peer minio store; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill $n
	done
	tail -n 8 "$D"/*.log || true
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

configure() { # [KEYS OF THE DESTINATION]
	printf '%s\n' "dir: $folder" \
		"destinations: [{name: far, url: 's3://bucket'${1:+, $1}}]" >c.yml
}

start() { # NAME COMMAND...
	"${@:2}" >"$1.log" 2>&1 </dev/null 3>&- &
	snap_register "$1" $!
	disown $!
	until_true test -s "$1.log"
}

url_of() { echo "http://127.0.0.1:$(head -n 1 "$1.log")"; } # NAME

start_proxy() { # [WRAPPER...]
	command -v tinyproxy || skip "tinyproxy is not installed"
	proxy=127.0.0.1:$(etcd_ports 1)
	printf '%s\n' "Port ${proxy#*:}" 'Listen 127.0.0.1' 'BasicAuth me hunter2' \
		"${RULE-}" >proxy.conf
	(umask 077 && echo hunter2 >password)
	start proxy "$@" tinyproxy -d -c proxy.conf
	until_true grep -q 'Accepting connections' proxy.log
}

start_link() { # PLAN
	echo "$1" >plan
	start link "$etcd_root/tests/aged/link.py" "${store#*//}" plan
	AWS_ENDPOINT_URL=$(url_of link)
}

fake_ssh() { # SFTP-SERVER...
	mkdir -p bin nas
	printf '#!/bin/bash\nexec %s\n' \
		"$(printf '%q ' "$BATS_TEST_DIRNAME/peer/sftp.py" "$D/carried" "$@")" >bin/ssh
	chmod +x bin/ssh
	PATH=$D/bin:$PATH
}

use_openssh() {
	local bin

	bin=$("$etcd_root/scripts/object-store" --list openssh) ||
		skip "there is no SFTP server; see scripts/object-store"
	fake_ssh "$bin/sftp-server"
}

take() { "$lifeboat" snapshot save "${to[@]}" "$@"; }

fast() { faketime -f '+0 x10' "$lifeboat" "$@"; }

@test "a configured proxy carries the copies but not etcd, and a failed copy can be finished" {
	snap_store
	start_proxy
	configure "proxy: 'http://me:hunter2@$proxy'"
	run -2 take first
	[[ $output == *"without a password"* && $output != *hunter2* ]]
	configure "proxy: 'http://$proxy'"
	run -1 take first
	[[ $output == *"through proxy http://$proxy: "*407*--copy-only* ]]
	configure "proxy: 'http://me@$proxy', proxy_password_file: $D/password"
	run -4 take first
	[[ $output =~ run\ \'lifeboat\ (.*)\'$ ]]
	eval "$lifeboat ${BASH_REMATCH[1]}"
	cmp {"$folder",store/bucket}/first.tar.zst
	take first --copy-only
	run -6 take other --copy-only
	run -2 take first --copy-only --to ''
	"$lifeboat" snapshot verify far:first
	grep "PUT $store/bucket/first" proxy.log
	run ! grep -F "${to[1]#*//}" proxy.log

	# A 403 from the store is distinguished from one from the proxy.
	AWS_SECRET_ACCESS_KEY=wrong run -2 "$lifeboat" snapshot list s3://bucket
	[[ $output == *"the secret key does not match"* ]]
	echo wrong >password
	run -1 "$lifeboat" snapshot list s3://bucket
	[[ $output == *"the proxy refused"*"user and password"* && $output != *credentials* ]]
	etcd_kill proxy
	rm proxy.log
	RULE='Deny 127.0.0.1' start_proxy
	configure "proxy: 'http://$proxy'"
	run -1 "$lifeboat" snapshot list s3://bucket
	[[ $output == *"the proxy refused"*403* ]]
}

@test "the proxy variables serve S3, STS and pings, but only without a direct route" {
	long "it waits for several retries"
	unshare -rm true || skip "mount namespaces are not allowed"
	# ./with HOSTS COMMAND... resolves names from that file alone.
	cat >with <<-'END'
		#!/bin/sh
		exec unshare -rm sh -ec 'mount --bind nsswitch /etc/nsswitch.conf
			mount --bind "$0" /etc/hosts; exec "$@"' "$@"
	END
	chmod +x with
	echo 'hosts: files' >nsswitch
	echo '127.0.0.1 far.test' >outside
	: >inside
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=s3 \
		-addext subjectAltName=DNS:far.test -keyout tls.key -out ca
	RCLONE_CERT=ca RCLONE_KEY=tls.key snap_store "$(etcd_ports 1 | tee port)"
	start_proxy ./with outside
	AWS_ENDPOINT_URL=https://far.test:$(<port)
	export AWS_ENDPOINT_URL AWS_CA_BUNDLE=$D/ca HTTP{,S}_PROXY="http://me:hunter2@$proxy"
	list() { ./with "$1" "$lifeboat" snapshot list s3://bucket; }

	for each in "$HTTPS_PROXY" 127.0.0.1:1 'not a URL'; do
		HTTPS_PROXY=$each list outside
	done
	AWS_ENDPOINT_URL=${AWS_ENDPOINT_URL/https/http} run -1 list outside
	[[ $output == *"begin the endpoint with https://" ]]
	NO_PROXY=.test run -1 list inside
	[[ $output == *"cannot resolve"*HTTPS_PROXY* ]]
	configure 'proxy: off'
	run -1 list inside
	configure 'machine_role: true'
	AWS_EC2_METADATA_DISABLED='' AWS_EC2_METADATA_SERVICE_ENDPOINT=http://far.test:$(<port) \
		run -1 list inside
	run -1 ./with inside "$lifeboat" snapshot save --endpoints "${to[1]/127.0.0.1/far.test}"
	run ! grep far.test proxy.log

	configure
	for each in "me:hunter3@$proxy" "ftp://me:hunter2@$proxy"; do
		HTTPS_PROXY=$each run -1 list inside
		[[ $output == *"cannot resolve"*"through proxy"* && $output != *hunter* ]]
	done
	AWS_ENDPOINT_URL=http://wrong.test run -1 list inside
	[[ $output == *"the proxy refused"* && $output != *waiting* ]]
	start peer python3 "$BATS_TEST_DIRNAME/peer/store.py" portal
	web=http://far.test:$(<peer.log)
	echo "ping_url: $web/ping" >>c.yml
	./with inside "$lifeboat" snapshot save first "${to[@]}"
	./with inside "$lifeboat" restore data-dir s3://bucket/latest --data-dir data
	grep "POST $web/ping" proxy.log
	AWS_ACCESS_KEY_ID='' AWS_SECRET_ACCESS_KEY='' AWS_WEB_IDENTITY_TOKEN_FILE=port \
		AWS_ROLE_ARN=role AWS_ENDPOINT_URL_STS=$web/sts run -2 list inside
	grep "POST $web/sts" proxy.log

	unset HTTP{,S}_PROXY
	configure "proxy: 'http://me@$proxy', proxy_password_file: $D/password"
	echo "ping_url: $web/configured" >>c.yml
	./with inside "$lifeboat" snapshot save second "${to[@]}"
	grep "POST $web/configured" proxy.log
}

@test "a command obeys Retry-After, replaces a silent connection, and says that it waits" {
	long "it waits for timeouts"
	snap_need_preload
	snap_store
	take first --to ''
	start_link 'stall=1 match=^PUT times=1'
	run -0 fast snapshot save first --copy-only
	[[ $output == *"still waiting for"*"copied to 'far'" ]]
	grep stall link.log
	echo 'busy=1 times=1' >plan
	run -0 fast snapshot verify far:first
	[[ $output == *"still waiting for"*"HTTP 503"* ]]
}

@test "the daemon repeats a failed copy when the change log arrives again" {
	long "it waits for an outage"
	snap_store
	start_link ''
	configure 'changes_every: 200ms'
	snap_run daemon --config c.yml --interval 365d --listen off
	until_true logged 'copied.*snapshots=1'
	echo cut=1 >plan
	etcd_ctl_at one put /during outage
	kill -USR1 "$daemon"
	until_true logged copy-failed
	echo >plan
	has_both() {
		etcd_ctl_at one put /after outage >/dev/null
		[ "$(grep -c 'copied.*snapshots=1' "$log")" -eq 2 ]
	}
	until_true has_both
	etcd_kill daemon
}

@test "SFTP survives the loss of any response" {
	long "many connections"
	use_openssh
	take first --to ''
	echo "dir: $folder" >c.yml
	"$lifeboat" snapshot pin first
	for ((n = 1; n < 100; n++)); do
		rm -f carried*
		LOSE=$n take first --copy-only --to "ssh://localhost$D/nas"
		cmp {"$folder",nas}/first.tar.zst
		[ -e nas/.first.tar.zst.pin ]
		no_parts nas
		[ -e carried.lost ] || break
		find nas -type f -delete
	done
	[[ $n -gt 10 && $n -lt 100 ]]
	"$lifeboat" snapshot list "ssh://localhost$D/nas" --json >expected
	for n in {2..9}; do
		rm carried
		LOSE=$n "$lifeboat" snapshot list "ssh://localhost$D/nas" --json |
			jq '.[].file' | diff - <(jq '.[].file' expected)
	done
}

# This test is the last, because it makes the database large.
@test "transfers resume after an outage" {
	long "a large snapshot"
	snap_need_preload
	for i in {1..45}; do etcd_put_noise one "noise-$i" 1000000; done
	take large --to ''
	limit=$(($(stat -c %s "$folder/large.tar.zst") * 13 / 10))
	start_minio
	# The outage lasts 55 seconds by the command's clock.
	start_link 'outage_mb=40 outage_ms=5500'
	fast snapshot save large --copy-only
	[ "$(<plan.bytes)" -le $limit ]
	echo 'outage_mb=40 outage_ms=5000' >plan
	fast snapshot verify far:large
	[ "$(<plan.bytes)" -le $limit ]
	[ "$(grep -c outage link.log)" -eq 2 ]

	# The copy is written, and read back.
	use_openssh
	CUT_BYTES=20e6 take large --copy-only --to "ssh://localhost$D/nas"
	cmp {"$folder",nas}/large.tar.zst
	[[ $(wc -l <carried) -gt 3 && $(jq -s add carried) -le $((2 * limit)) ]]
	# This server cannot continue a file.
	rm carried nas/*
	fake_ssh "$("$etcd_root/scripts/object-store" --list)/rclone" serve sftp --stdio \
		--config none "$D/nas"
	LOSE=100 take large --copy-only --to ssh://localhost/
	cmp {"$folder",nas}/large.tar.zst
	no_parts nas
}
