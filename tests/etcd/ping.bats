#!/usr/bin/env bats
# /livez, and pings to a dead man's switch service (peer/ping.py).
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one
load ping

without_etcd() { to=(--endpoints "${url%/*}"); }        # it does not speak gRPC
pinged() { grep -q -e "$1" "$D/pings"; }
pinged_times() { [ "$(wc -l <"$D/pings")" -ge "$1" ]; }
last_ping() { tail -n 1 "$D/pings"; }
status_of() { curl -s -m 30 -o /dev/null -w '%{http_code}' "$(metrics_url)$1"; }
shows() { curl -s "$(metrics_url)$1" | grep -q -e "$2"; }

@test "/livez succeeds while etcd and a destination are down" {
	save --name old
	ping_to /SECRET
	without_etcd
	echo "destinations: [{url: $D/missing}]" >>"$D/c.yml"
	snap_faketime +3d snap_run daemon --config "$D/c.yml" --retries 0 \
		--listen 127.0.0.1:0
	until_true logged snapshot-failed
	until_true logged copy-failed
	[ "$(status_of /healthz)" = 503 ]
	[ "$(status_of /livez)" = 200 ]
	until_true pinged '^/SECRET/fail .*: failing: the last verified snapshot is 3d old'
	run ! pinged '^/SECRET '
}

@test "the daemon reports its health when it changes, and save leaves that to it" {
	ping_to '/SECRET/etcd-{node}?create=1'
	snap_run daemon --config "$D/c.yml" --node M1.example --listen off
	until_true pinged '^/SECRET/etcd-m1-example?create=1 M1.example: ok: the last verified'
	save --config "$D/c.yml" --name manual
	[ "$status" -eq 0 ]
	[[ $stderr == *"no ping was sent, because the daemon"* ]]
	[ "$(wc -l <"$D/pings")" -eq 1 ]
	echo 'reserve: 1000000GiB' >>"$D/c.yml"
	kill -HUP "$daemon"
	until_true pinged_times 2
	kill -USR1 "$daemon"
	until_true pinged '^/SECRET/etcd-m1-example/fail?create=1 .*failing: snapshots are refused'
	run ! grep SECRET "$log" "/proc/$daemon/cmdline" "/proc/$daemon/environ"
}

@test "the daemon repeats the ping, but reports no success without a snapshot" {
	ping_to /SECRET
	without_etcd
	snap_run daemon --config "$D/c.yml" --retries 0 --listen 127.0.0.1:0
	until_true logged snapshot-failed
	[ "$(status_of /healthz)" = 200 ]
	shows /status '^ping  *none yet'
	etcd_kill daemon
	[ ! -s "$D/pings" ]
	snap_to one
	save
	snap_need_preload
	fast=(env "LD_PRELOAD=$(snap_faketime +0 printenv LD_PRELOAD)"
		'FAKETIME=+0 x60')
	etcd_run daemon - "$D" - "${fast[@]}" "$snapshotd" run --dir "$folder" \
		"${to[@]}" --config "$D/c.yml" --pitr-window 0 --listen off
	until_true pinged_times 3
	run ! pinged /fail
}

@test "a silent service blocks nothing, and an undelivered ping is reported" {
	snap_need_preload
	ping_to /silent/SECRET
	snap_run daemon --config "$D/c.yml" --pitr-window 0 --listen 127.0.0.1:0
	until_true pinged /silent
	# A stopped process does not time out, however slow the test is.
	sender=$(pgrep -n -P "$daemon")
	snap_register sender "$sender"
	etcd_pause sender
	etcd_ctl_at one put another revision
	kill -USR1 "$daemon"
	until_true shows /metrics '^lifeboat_snapshots_total{result="verified"} 2'
	[ "$(status_of /livez)" = 200 ]
	etcd_kill ping
	etcd_resume sender
	until_true logged 'ping-failed.*the ping service: '
	shows /status '^ping  *the last attempt failed: the ping service'
	shows /metrics '^lifeboat_ping_failures_consecutive 1$'
	[ "$(status_of /healthz)" = 200 ]
	for path in / /status /metrics /healthz.json; do
		run ! shows $path "SECRET\|:$(<"$D/port")\b"
	done
	run ! logged "SECRET\|:$(<"$D/port")\b"
}

@test "save reports success only if the snapshot was taken, verified and copied" {
	ping_to /SECRET
	etcd_start half "$(etcd_versions | tail -n 1)" "$D/etcd" --unsafe-no-fsync
	etcd_ctl_at half put a b
	etcd_ctl_at half member add absent --peer-urls "http://127.0.0.1:$(etcd_ports 1)"
	snap_to half
	save --config "$D/c.yml" --name unverified --without-leader --call-timeout 1s
	[ "$status" -eq 0 ]
	[ "$verdict" = unproven ]
	[[ $(last_ping) == "/SECRET/fail "*"the snapshot is not verified"* ]]
	rm -r "$folder" && mkdir "$folder"
	snap_to one
	save --config "$D/c.yml" --name good
	[ "$status" -eq 0 ]
	[ -z "$stderr" ]
	[[ $(last_ping) == "/SECRET "*": ok: the last verified snapshot is"* ]]
	save --config "$D/c.yml" --name uncopied --to "$D/missing"
	[ "$status" -ne 0 ]
	pinged "^/SECRET/fail .*$D/missing"
	run ! "$snapshotd" save --config "$D/c.yml" "${to[@]}" --dir "$D/no/dir"
	pinged "^/SECRET/fail .*$D/no/dir"
}

@test "save warns about a ping that the service rejects or ignores" {
	for each in 'flaky|' 'unknown|does not know this check' \
		'limited|rate limit' 'denied|HTTP status 403'; do
		ping_to "/${each%|*}/SECRET"
		save --config "$D/c.yml" --name "${each%|*}"
		[ "$status" -eq 0 ]
		[[ $stderr == *"${each#*|}"* && $stderr != *SECRET* ]]
		[ -n "${each#*|}" ] || [ -z "$stderr" ]
	done
	[ "$(grep -c ^/flaky "$D/pings")" -eq 2 ]
	snap_need_preload
	ping_to /silent/SECRET
	run -0 faketime -f '+0 x10' "$snapshotd" save --config "$D/c.yml" \
		--dir "$folder" "${to[@]}" --call-timeout 10m --connect-timeout 10m
	[[ $output == *"warning: the ping was not delivered: "*"no complete response"* ]]
}

@test "the URL comes from a private file, and is never printed" {
	check() { "$snapshotd" run --check --dir "$folder" "${to[@]}" "$@"; }
	ping_to /SECRET
	run -0 "$snapshotd" run --config "$D/c.yml" --print-config
	[[ $output == *"# ping_url: "* && $output != *SECRET* ]]
	run -0 check --config "$D/c.yml"
	[[ $output != *warning* ]]
	chmod 644 "$D/c.yml"
	run -0 check --config "$D/c.yml"
	[[ $output == *"other users can read the ping URL"* ]]
	run -2 check --ping-url "$url"
	printf '\xef\xbb\xbf%s\r\n' "$url" >"$D/url"
	chmod 644 "$D/url"
	run -2 check --ping-url-file "$D/url"
	[[ $output == *"chmod 600"* ]]
	chmod 600 "$D/url"
	run -2 check --config "$D/c.yml" --ping-url-file "$D/url"
	[[ $output == *"only one of"* ]]
	[ ! -s "$D/pings" ]
	save --ping-url-file "$D/url"
	pinged '^/SECRET .*: ok: '
	for bad in 'ping_url: SECRET' 'ping_url: "http:///SECRET"' \
		"ping_url: '$url x'" "ping_url_file: '$url'" "ping_url: ['$url']"; do
		echo "$bad" >"$D/c.yml"
		run -2 check --config "$D/c.yml"
		[[ $output == *ping* && $output != *SECRET* ]]
	done
}
