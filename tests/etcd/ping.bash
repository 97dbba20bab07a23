# shellcheck shell=bash disable=SC2154
# A dead man's switch service for tests.  Load it after one.bash.

# Start peer/ping.py unless it runs.  Set $url to its URL with this path, and
# write that to the configuration $D/c.yml.  The pings are recorded in $D/pings.
ping_to() { # PATH
	if [ ! -e "$D/port" ]; then
		: >"$D/pings"
		: >"$D/port"
		python3 "$BATS_TEST_DIRNAME/peer/ping.py" "$D/pings" \
			>"$D/port" 2>"$D/ping.log" </dev/null 3>&- &
		snap_register ping $!
		disown $!
		until_true test -s "$D/port"
	fi
	url=http://127.0.0.1:$(<"$D/port")$1
	(umask 077; echo "ping_url: '$url'" >"$D/c.yml")
}
