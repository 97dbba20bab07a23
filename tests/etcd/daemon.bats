#!/usr/bin/env bats
# lifeboat-snapshotd run: schedule, retention, signals, metrics and failures.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2016,SC2030,SC2031,SC2034

load one

setup_file() {
	one_setup_file
	etcd_ctl_at one snapshot save "$etcd_dir/one.db"
}

snapshots() { find "$folder" -name '*.tar.zst' | wc -l; }
at_least() { [ "$(snapshots)" -ge "$1" ]; }
has_part() { compgen -G "$folder/.*.part" >/dev/null; }
times() { grep -c -e "$1" "$log" || true; }
logged_times() { [ "$(times "$1")" -ge "$2" ]; }

stop_cleanly() {
	kill -TERM "$daemon"
	snap_wait
	[ "$status" -eq 0 ]
	no_parts "$folder"
}

@test "snapshots are taken on schedule, and the oldest are pruned" {
	snap_run daemon --creation 1s --jitter 0s --keep 2 --retention 0s \
		--keep-at-least 2 --listen off
	until_true logged_times 'msg=pruned\|pruned' 2
	stop_cleanly
	[ "$(snapshots)" -ge 2 ]
	# A delayed snapshot can start in the same second as the next one, and
	# retention counts those as one.  The stop may precede the last pruning.
	run -0 "$snapshotd" list --dir "$folder" --json
	jq -e '[.. | .taken? // empty] | unique | length | . == 2 or . == 3' <<<"$output"
	[ "$(times 'verdict=verified')" -ge 4 ]
	logged 'started.*schedule="every 1s"'
	logged 'reason=first'
	logged 'reason=regular'
	logged 'ending.*signal=SIGTERM'
	run "$snapshotd" verify --dir "$folder"
	[ "$status" -eq 0 ]
}

@test "the first snapshot is taken at once, and a restart waits for the schedule" {
	snap_run daemon --creation 12h --listen off
	until_true logged verdict=verified
	until_true logged 'next.*reason=regular'
	stop_cleanly
	[ "$(snapshots)" -eq 1 ]
	snap_run daemon --creation 12h --listen off
	until_true logged 'next.*reason='
	run ! logged 'reason=first'
	stop_cleanly
	[ "$(snapshots)" -eq 1 ]
}

@test "SIGUSR1 takes a snapshot immediately" {
	snap_run daemon --creation 12h --listen off --log-format json
	until_true logged '"verdict": *"verified"'
	sleep 1.1                       # names have a resolution of one second
	kill -USR1 "$daemon"
	until_true logged_times '"verdict": *"verified"' 2
	stop_cleanly
	[ "$(snapshots)" -eq 2 ]
	# Each line is JSON.
	[ "$(jq -s length "$log")" -eq "$(wc -l <"$log")" ]
	newest=$(find "$folder" -name '*.zst' | sort | tail -n 1)
	[ "$(manifest "$newest" .trigger)" = manual ]
}

@test "SIGTERM in the middle of a snapshot leaves nothing behind" {
	snap_peer peer stall "$etcd_dir/one.db"
	snap_run daemon --creation 12h --listen off
	until_true has_part
	stop_cleanly
	[ "$(snapshots)" -eq 0 ]
	etcd_kill peer
}

# Print the nice value, the number of threads and the I/O class of a process.
priorities() { # PID
	echo "$(ps -o ni=,nlwp= -p "$1" | xargs) $(ionice -p "$1")"
}

@test "--gentle lowers the priority of the snapshot, but not of the daemon" {
	snap_peer peer stall "$etcd_dir/one.db"
	snap_run daemon --creation 12h --listen off --gentle
	until_true has_part
	[ "$(priorities "$(pgrep -o -P "$daemon")")" = "19 1 idle" ]
	[[ $(priorities "$daemon") == "$(nice) 1 none"* ]]
	stop_cleanly
	etcd_kill peer
	snap_to one
	save --gentle
	[ "$status" -eq 0 ]
}

@test "killing the daemon stops its snapshot, and the next start cleans up" {
	snap_peer peer stall "$etcd_dir/one.db"
	snap_run daemon --creation 12h --listen off
	until_true has_part
	child=$(pgrep -o -P "$daemon")
	[ -n "$child" ]
	kill -KILL "$daemon"
	wait "$daemon" || true
	until_true gone "$child"
	run ! has_part
	etcd_kill peer
	head -c 1000 /dev/urandom >"$folder/.lifeboat-999999.part"
	snap_to one
	snap_run daemon --creation 12h --listen off
	until_true logged verdict=verified
	stop_cleanly
}

gone() { ! proc_start "$1" >/dev/null; }

@test "only one daemon runs per directory, but save can run next to it" {
	snap_run daemon --creation 12h --listen off
	until_true logged verdict=verified
	run --separate-stderr "$snapshotd" run --dir "$folder" --listen off
	[ "$status" -eq 5 ]
	[[ "$stderr" == "lifeboat-snapshotd: '$folder' is in use by process $daemon since 20"* ]]
	save --name beside
	[ "$status" -eq 0 ]
	stop_cleanly
	[ "$(snapshots)" -eq 2 ]
}

# ---- etcd is unreachable

@test "if etcd is unreachable, the daemon retries and then waits for the next run" {
	to=(--endpoints http://127.0.0.1:1)
	# The next run is months away, so it cannot interfere.
	snap_run daemon --cron '0 0 1 1 *' --timezone UTC --jitter 0s \
		--retries 1 --listen off
	until_true logged 'why="retry 1 of 1"'
	logged 'snapshot-failed.*cause=remote.*Connection refused'
	until_true logged 'after 1 failed retries'
	[ "$(times 'snapshot-failed')" -eq 2 ]
	logged 'next.*at=20..-01-01T00:00:00Z.*reason='
	stop_cleanly
	[ "$(snapshots)" -eq 0 ]
}

@test "etcd comes back: the retry succeeds" {
	v=$(etcd_versions | tail -n 1)
	etcd_start away "$v" "$etcd_dir/away" --unsafe-no-fsync
	etcd_ctl_at away put a b
	snap_to away
	etcd_stop away
	snap_run daemon --creation 12h --listen off
	until_true logged 'reason=retry'
	etcd_restart away
	until_true logged 'verdict=verified'
	stop_cleanly
	[ "$(snapshots)" -eq 1 ]
}

# ---- configuration

config() { # TEXT
	printf '%s\n' "$1" >"$BATS_TEST_TMPDIR/c.yml"
}

@test "SIGHUP applies a valid configuration and rejects an invalid one" {
	config "endpoints: $(etcd_url one)
dir: $folder
node: before
creation: 12h
listen: 127.0.0.1:0"
	to=()
	snap_run daemon --config "$BATS_TEST_TMPDIR/c.yml"
	until_true logged verdict=verified
	url=$(metrics_url)
	curl -s "$url/metrics" | grep 'lifeboat_node_info{node="before"'
	config "endpoints: $(etcd_url one)
dir: $folder
node: after
creaton: 1s"
	kill -HUP "$daemon"
	until_true logged "reload-failed.*c.yml':4:1: unknown key 'creaton', did you mean 'creation'"
	curl -s "$url/metrics" | grep 'lifeboat_node_info{node="before"'
	config "endpoints: $(etcd_url one)
dir: $folder
node: after
listen: 127.0.0.1:0
cron: every now and then"
	kill -HUP "$daemon"
	until_true logged_times 'reload-failed' 2
	curl -s "$url/metrics" | grep 'lifeboat_node_info{node="before"'
	run ! logged 'reloaded'
	age=$(curl -s "$url/metrics" | grep '^lifeboat_snapshot_max_age')
	config "endpoints: $(etcd_url one)
dir: $folder
node: after
listen: 127.0.0.1:0
creation: 1s
jitter: 0s"
	kill -HUP "$daemon"
	until_true logged reloaded
	curl -s "$url/metrics" | grep 'lifeboat_node_info{node="after"'
	[ "$age" != "$(curl -s "$url/metrics" |
		grep '^lifeboat_snapshot_max_age')" ]
	until_true at_least 3
	stop_cleanly
	[ -n "$(find "$folder" -name '*-after-*')" ]
}

@test "an unknown key is an error with line and column" {
	config "dir: $folder
retention:
  count: 3
  wekly: 2"
	run --separate-stderr "$snapshotd" run \
		--config "$BATS_TEST_TMPDIR/c.yml"
	[ "$status" -eq 2 ]
	echo "$stderr"
	[[ "$stderr" == "lifeboat-snapshotd: '$BATS_TEST_TMPDIR/c.yml':4:3: unknown key 'retention.wekly', did you mean 'retention.weekly'?"* ]]
	config "creation: often"
	run --separate-stderr "$snapshotd" run \
		--config "$BATS_TEST_TMPDIR/c.yml"
	[ "$status" -eq 2 ]
	[[ "$stderr" == "lifeboat-snapshotd: '$BATS_TEST_TMPDIR/c.yml':1:1: creation: invalid duration 'often' (examples: 90s, 1h30m, 7d)"* ]]
	run --separate-stderr "$snapshotd" run --config /nonexistent.yml
	[ "$status" -ne 0 ]
	[[ "$stderr" == *"'/nonexistent.yml'"* ]]
}

@test "--check validates the configuration and contacts etcd once" {
	# An unreachable endpoint is not a configuration error.
	config "dir: $folder
endpoints: [ 127.0.0.1:1 ]
cron: 0 2 * * *
timezone: Europe/Berlin"
	check=("$snapshotd" run --check --config "$BATS_TEST_TMPDIR/c.yml")
	run --separate-stderr "${check[@]}"
	[ "$status" -eq 0 ]
	[[ "$output" == "the configuration is valid; snapshots run at '0 2 * * *' in Europe/Berlin, the next at 2"* ]]
	[ "$stderr" = "lifeboat-snapshotd: warning: http://127.0.0.1:1: cannot connect: Connection refused" ]
	run --separate-stderr "${check[@]}" --json
	[ "$status" -eq 0 ]
	[ "$(jq -r '.ok, .schedule' <<<"$output")" = "true
at '0 2 * * *' in Europe/Berlin" ]
	[ "$(jq -r '.warnings[]' <<<"$output")" = \
		"http://127.0.0.1:1: cannot connect: Connection refused" ]
	run --separate-stderr "${check[@]}" "${to[@]}"
	[ "$status" -eq 0 ]
	[ -z "$stderr" ]
	strict=("${snapshotd%-*}" daemon check --require-etcd -c "$BATS_TEST_TMPDIR/c.yml")
	"${strict[@]}" "${to[@]}"
	run -1 "${strict[@]}"
	[[ $output == *"http://127.0.0.1:1: cannot connect"* ]]
	chmod 777 "$folder"
	run --separate-stderr "${check[@]}" "${to[@]}"
	[ "$status" -eq 0 ]
	[[ $stderr == *"warning: directory '$folder' is writable by other users"*"chmod go-w"* ]]
	chmod 700 "$folder"
	# A pod's emptyDir has that mode too, on a file system of its own.
	volume=$(mktemp -d -p /dev/shm)
	chmod 777 "$volume"
	run --separate-stderr "${check[@]}" "${to[@]}" --dir "$volume"
	outside=$stderr
	KUBERNETES_SERVICE_HOST=127.0.0.1 run --separate-stderr "${check[@]}" "${to[@]}" --dir "$volume"
	rmdir "$volume"
	[[ $outside == *"writable by other users"* ]]
	[[ $status -eq 0 && $stderr != *"writable by other users"* ]]
	run --separate-stderr "${check[@]}" --dir "$folder/none"
	[ "$status" -eq 2 ]
	[ -z "$output" ]
	[[ "$stderr" == "lifeboat-snapshotd: snapshot directory '$folder/none' does not exist"* ]]
	[ -z "$(ls -A "$folder")" ]
}

@test "the output of --print-config can be read back" {
	"$snapshotd" run --print-config --creation 90m --keep 7 --keep-daily 3 \
		--cron '*/5 * * * *' --timezone Europe/Berlin --dir "/a \"b\"" \
		--reserve 1GiB --log-format json >"$BATS_TEST_TMPDIR/a.yml"
	"$snapshotd" run --print-config --config "$BATS_TEST_TMPDIR/a.yml" \
		>"$BATS_TEST_TMPDIR/b.yml"
	diff "$BATS_TEST_TMPDIR/a.yml" "$BATS_TEST_TMPDIR/b.yml"
	grep -x 'creation: 90m' "$BATS_TEST_TMPDIR/b.yml" ||
		grep -x 'creation: 1h30m' "$BATS_TEST_TMPDIR/b.yml"
	grep -Fx 'dir: "/a \"b\""' "$BATS_TEST_TMPDIR/b.yml"
	# A flag wins over the file.
	run "$snapshotd" run --print-config --keep 9 \
		--config "$BATS_TEST_TMPDIR/a.yml"
	[[ "$output" == *"count: 9"* ]]
}

# ---- monitoring

value() { # METRIC: its value in $page
	awk -v m="$1" '$1 == m { print $2 }' <<<"$page"
}

@test "/metrics and /healthz report the last snapshot" {
	snap_run daemon --creation 12h --listen 127.0.0.1:0 --node here
	until_true logged verdict=verified
	url=$(metrics_url)
	file=$(find "$folder" -name '*.tar.zst')
	page=$(curl -sf "$url/metrics")
	[ "$(value lifeboat_healthy)" = 1 ]
	[ "$(value lifeboat_snapshot_last_verified_revision)" = \
	  "$(manifest "$file" .database.revision)" ]
	[ "$(value lifeboat_snapshot_last_verified_size_bytes)" = \
	  "$(stat -c %s "$file")" ]
	[ "$(value 'lifeboat_snapshots_total{result="verified"}')" = 1 ]
	[ "$(value lifeboat_hashkv_mismatches_total)" = 0 ]
	[ "$(value 'lifeboat_snapshot_failures_total{cause="remote"}')" = 0 ]
	[ "$(value lifeboat_folder_free_bytes)" -gt 0 ]
	[ "$(value lifeboat_snapshot_next_run_timestamp_seconds)" -gt 0 ]
	run curl -s -w '%{http_code}' "$url/healthz"
	[[ "$output" == "ok: the last verified snapshot is "*" old (limit "*")"*200 ]]
	[ "$(curl -s "$url/healthz.json" | jq .healthy)" = true ]
	[ "$(curl -s -o /dev/null -w '%{http_code}' "$url/none")" = 404 ]
	stop_cleanly
}

@test "/healthz fails when the last verified snapshot is too old" {
	save --name old
	to=(--endpoints http://127.0.0.1:1)
	snap_faketime +3d snap_run daemon --creation 12h --retries 0 \
		--listen 127.0.0.1:0
	until_true logged 'snapshot-failed'
	run curl -s -w '%{http_code}' "$(metrics_url)/healthz"
	[[ "$output" == "failing: the last verified snapshot is 3d old, which exceeds the limit of "*"; consecutive failures: 1"*503 ]]
	page=$(curl -s "$(metrics_url)/metrics")
	[ "$(value lifeboat_healthy)" = 0 ]
	[ "$(value 'lifeboat_snapshot_failures_total{cause="remote"}')" = 1 ]
	stop_cleanly
}

@test "the clock can jump forward and back by days" {
	# Forward: the next run will see a snapshot from the future.
	snap_faketime +30d snap_run daemon --creation 12h --listen off
	until_true logged verdict=verified
	stop_cleanly
	[ "$(snapshots)" -eq 1 ]
	future=$(sums "$folder")
	# Back: that snapshot does not count as recent, so a new one is taken at
	# once. It is not pruned either.
	snap_run daemon --creation 12h --listen off --keep 1 \
		--keep-at-least 1 --retention 1h
	until_true logged verdict=verified
	until_true logged 'next.*reason=regular'
	stop_cleanly
	[ "$(snapshots)" -eq 2 ]
	(cd "$folder" && sha256sum -c <<<"$future")
}

@test "systemd is notified: READY=1, WATCHDOG=1, RELOADING=1, STOPPING=1" {
	python3 - "$BATS_TEST_TMPDIR/socket" >"$BATS_TEST_TMPDIR/notify" \
		3>&- <<-'END' &
	import socket, sys
	s = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
	s.bind(sys.argv[1])
	while True:
	    print(s.recv(4096).decode(), flush=True)
	END
	snap_register listener $!
	disown $!
	until_true test -S "$BATS_TEST_TMPDIR/socket"
	NOTIFY_SOCKET=$BATS_TEST_TMPDIR/socket WATCHDOG_USEC=200000 \
		snap_run daemon --creation 12h --listen off
	until_true grep -qx READY=1 "$BATS_TEST_TMPDIR/notify"
	until_true grep -q '^STATUS=next snapshot at 20' \
		"$BATS_TEST_TMPDIR/notify"
	until_true has_watchdog_pings 3
	kill -HUP "$daemon"
	until_true grep -qx RELOADING=1 "$BATS_TEST_TMPDIR/notify"
	stop_cleanly
	until_true grep -qx STOPPING=1 "$BATS_TEST_TMPDIR/notify"
	# Child processes send no notifications.
	[ "$(grep -cx READY=1 "$BATS_TEST_TMPDIR/notify")" -eq 2 ]
}

has_watchdog_pings() { # TIMES
	[ "$(grep -c '^WATCHDOG=1' "$BATS_TEST_TMPDIR/notify")" -ge "$1" ]
}

@test "status and the status page show the daemon, its snapshots and their copies" {
	mkdir "$D/nas"
	cat >"$D/c.yml" <<-END
	places: [{at: "$D/nas", name: "<b>nas"}]
	END
	snap_run daemon --creation 1h --jitter 0s --listen 127.0.0.1:0 \
		--config "$D/c.yml"
	until_true logged 'copied .*snapshots=1'
	at=$(metrics_url)
	run -0 --separate-stderr "$snapshotd" status --listen "${at#http://}"
	[[ $output == "health     ok: the last verified snapshot is "* ]]
	name=$(basename "$folder"/*.tar.zst)
	[[ $output == *$'\n'"snapshot   $name, taken 20"* ]]
	[[ $output == *$'\n'"next       20"*", in "* ]]
	[[ $output == *$'\n'"directory  $folder: 1 verified, "* ]]
	[[ $output == *$'\n'"copies     <b>nas: restores "* ]]
	run -0 "$snapshotd" status --listen "${at#http://}" --json
	jq -e .healthy <<<"$output"

	# The page has the same facts, escapes names, and loads no resources.
	run -0 curl -sSf "$at/"
	[[ $output == "<!doctype html>"*"$name"* ]]
	[[ $output == *'class="snapshot verified"'* && $output == *'id="health" class="ok"'* ]]
	[[ $output == *'<th>&lt;b>nas'* && $output != *'<b>'* ]]
	run -1 grep -E '<script|src=|url\(|https?:' <<<"$output"
	stop_cleanly

	# Without a daemon, the status comes from the directory.
	run -1 --separate-stderr "$snapshotd" status --dir "$folder" \
		--listen "${at#http://}"
	[[ $output == "daemon     unreachable: "*"$name"* ]]
	[[ $stderr == *"the daemon is unreachable"*"systemctl status"* ]]
}

@test "a snapshot can be named by latest, by a prefix, or by its path" {
	save --name before-upgrade
	sleep 1.1
	save --name before-lunch
	cp "$folder/before-upgrade.tar.zst" "$D/copy.tar.zst"
	run -0 "$snapshotd" drill --dir "$folder" before-u --etcd "$etcd"
	[[ $output == *"starts from before-upgrade.tar.zst"* ]]
	run -0 "$snapshotd" drill "$D/copy.tar.zst" --etcd "$etcd"
	run -0 "$snapshotd" pin --dir "$folder" latest
	[ "$output" = "pinned before-lunch.tar.zst" ]
	run -2 "$snapshotd" pin --dir "$folder" before
	[[ $output == *"2 files in '$folder' begin with 'before'; the newest is 'before-"* ]]
	run -6 "$snapshotd" pin --dir "$folder" before-lunsh.tar.zst
	[[ $output == *"no snapshot 'before-lunsh.tar.zst' in '$folder'"*"did you mean 'before-lunch.tar.zst'"* ]]

	# lifeboat-restore also searches the daemon's directory.
	echo "dir: $folder" >"$D/places.yml"
	export LIFEBOAT_PLACES=$D/places.yml
	run -0 "$restore" status latest
	[[ $output == "$folder/before-lunch.tar.zst: a Lifeboat archive"* ]]
	run -0 "$restore" diff before-u latest
	run -2 "$restore" status before
	run -6 "$restore" status nothing
	[[ $output == *"cannot open 'nothing': No such file or directory"* ]]
}
