# shellcheck shell=bash disable=SC2154,SC2034
# Shared functions for the snapshot and daemon tests. Source it after lib.sh.
#
# $snapshotd and $restore are the programs under test, $probe is the client that
# fills servers, and $folder is an empty snapshot directory.

snap_setup() {
	snapshotd=${SNAPSHOTD:-$etcd_root/${BUILD:-build}/lifeboat-snapshotd}
	restore=$etcd_root/${BUILD:-build}/lifeboat-restore
	probe=${PROBE:-$etcd_root/build/tests/etcd/probe}
	folder=$BATS_TEST_TMPDIR/snapshots
	mkdir -p "$folder"
}

# Delete the snapshots in $folder, and the hidden records about them.
empty_folder() { find "$folder" -mindepth 1 -delete; }

# Set $to to the options that connect to the servers NAME... of one cluster.
snap_to() { # NAME...
	local pki

	to=(--endpoints "$(etcd_urls "$@")")
	pki=$(dirname "$(etcd_home "$1")")/pki
	case ${to[1]} in
	https:*) to+=(--cacert "$pki/ca.crt" --cert "$pki/client.crt"
		--key "$pki/client.key") ;;
	esac
}

# Run `save` on $folder with "${to[@]}" and ARGs. Sets $status, $output and
# $stderr, and sets $verdict to the verdict that `list` then reports.
save() { # ARG...
	run --separate-stderr "$snapshotd" save --dir "$folder" "${to[@]}" "$@"
	echo "save $*: $status"
	echo "$output"
	echo "$stderr"
	verdict=$("$snapshotd" list --dir "$folder" --json | jq -r --arg name \
		"${lines[0]##*/}" '.[] | select(.file == $name) | .verdict')
}

# Print the path that the last save reported.
saved() { printf '%s\n' "${lines[0]}"; }

manifest() { # FILE JQ-FILTER
	tar --zstd -xOf "$1" manifest.json | jq -r "$2"
}

# Restore a snapshot with lifeboat-restore and start a server on the result.
start_on() { # NAME FILE [OPTION...]
	local home

	etcd_start "$1" "$(etcd_versions | tail -n 1)" "$BATS_TEST_TMPDIR/on"
	etcd_stop "$1"
	home=$(etcd_home "$1")
	rm -r "$home/data"
	"$restore" data-dir "$2" --data-dir "$home/data" "${@:3}"
	etcd_relaunch "$1"
	etcd_wait "$1"
}

# Restore as RKE does, or etcdctl without a token: the cluster keeps its ID.
restore_with_same_id() { # NAME FILE
	local peer

	peer=$(tr '\0' '\n' <"$(etcd_home "$1")/args" |
		grep -A 1 -x -- --initial-advertise-peer-urls | tail -n 1)
	etcd_stop "$1"
	rm -r "$(etcd_home "$1")/data"
	etcd_util "$(etcd_noted "$1" 4)" snapshot restore "$2" --name "$1" \
		--data-dir "$(etcd_home "$1")/data" \
		--initial-cluster "$1=$peer" \
		--initial-advertise-peer-urls "$peer"
	etcd_relaunch "$1"
	etcd_wait "$1"
}

# Fail if the directory contains a partial or temporary file.
no_parts() { # DIRECTORY
	local left

	left=$(find "$1" -name '*.part' -o -name '.*.tmp')
	[ -z "$left" ] || { echo "left behind: $left"; return 1; }
}

# Print the digests of the files in a directory, to detect changes.
sums() { # DIRECTORY
	(cd "$1" && find . -type f ! -name '.*.lock' ! -name .timeline \
		-exec sha256sum {} + | sort -k 2)
}

# Wait until COMMAND succeeds, for half a minute, or up to four if COMMAND is slow.
until_true() { # COMMAND...
	local i end=$((SECONDS + 240))

	for ((i = 0; i < 600 && SECONDS < end; i++)); do
		if "$@"; then return 0; fi
		sleep 0.05
	done
	echo "never true: $*" >&2
	return 1
}

# A member cannot join before the leader has decided the cluster's version.
has_cluster_version() { # NAME
	curl -fs "$(etcd_url "$1")/version" | grep -q '"etcdcluster":"[0-9]'
}

# Start m4 as a learner of m1's cluster, with its files in DIRECTORY/m4.
etcd_add_learner() { # VERSION DIRECTORY SCHEME
	local ports cluster url=$3://127.0.0.1

	mapfile -t ports < <(etcd_ports 2)
	# Refused until the members have been connected for some seconds.
	until_true etcd_ctl_at m1 member add m4 --learner \
		--peer-urls "$url:${ports[1]}" 2>/dev/null
	cluster=$(tr '\0' '\n' <"$(etcd_home m1)/args" |
		sed -n '/^--initial-cluster$/{n;p}'),m4=$url:${ports[1]}
	etcd_prepare m4 "$1" "$2/m4" "$3" "${ports[0]}" "${ports[1]}" \
		"$cluster" --initial-cluster-state existing
	etcd_launch m4 "$1" "$2/m4" "$url:${ports[0]}"
}

# Register PID as NAME, so that etcd_teardown always kills it.
snap_register() { # NAME PID
	printf '%s\n' "$2" "$(proc_start "$2")" >"$etcd_dir/servers/$1"
}

# Start peer.py with SCENARIO and set $to. With FILE, the peer acts as a member
# that serves this snapshot.
snap_peer() { # NAME SCENARIO [FILE]
	local port=$BATS_TEST_TMPDIR/port-$1

	: >"$port"
	python3 "$BATS_TEST_DIRNAME/peer/peer.py" "${@:2}" \
		>"$port" 2>&1 </dev/null 3>&- &
	snap_register "$1" $!
	disown $!
	until_true test -s "$port"
	to=(--endpoints "http://127.0.0.1:$(cat "$port")")
}

# Start a daemon in the background. Sets $daemon to its PID and $log to its log.
snap_run() { # NAME ARG...
	local name=$1

	shift
	log=$BATS_TEST_TMPDIR/$name.log
	"$snapshotd" run --dir "$folder" "${to[@]}" "$@" \
		>"$log" 2>&1 </dev/null 3>&- &
	daemon=$!
	snap_register "$name" $daemon
}

# Skip a test that changes the behaviour of the programs with LD_PRELOAD.
snap_need_preload() {
	[[ $(readelf -l "$snapshotd") == *INTERP* ]] ||
		skip "a static executable ignores LD_PRELOAD"
}

# Run COMMAND, a function or a program, with the clock shifted by OFFSET.  A skip
# has no effect under `run`, so call snap_need_preload first there.
snap_faketime() { # OFFSET COMMAND...
	local lib

	snap_need_preload
	lib=$(faketime_library libfaketime.so.1)
	[ -n "$lib" ] || skip "libfaketime is not installed"
	LD_PRELOAD=$lib \
		FAKETIME_FORCE_MONOTONIC_FIX=0 \
		FAKETIME=$1 FAKETIME_DONT_FAKE_MONOTONIC=1 "${@:2}"
}

logged() { grep -q -e "$1" "$log"; }

# Print the base URL of the daemon's /metrics and /healthz.
metrics_url() {
	sed -n 's/.*listen="\{0,1\}\([0-9.:]*\).*/http:\/\/\1/p' "$log" |
		head -n 1
}

# Wait for the daemon to exit and set $status.
snap_wait() {
	status=0
	wait "$daemon" || status=$?
	cat "$log"
}

# Start an object store with one bucket and set $store to its URL.
snap_store() { # [PORT]
	local bin store_log=$BATS_TEST_TMPDIR/store.log

	bin=$("$etcd_root/scripts/object-store" --list) ||
		skip "there is no object store; see scripts/object-store"
	mkdir -p "$BATS_TEST_TMPDIR/store/bucket"
	export AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secret
	: >"$store_log"
	RCLONE_CONFIG=$BATS_TEST_TMPDIR/rclone.conf "$bin/rclone" serve s3 \
		--addr "127.0.0.1:${1:-0}" --auth-key known,secret \
		"$BATS_TEST_TMPDIR/store" >"$store_log" 2>&1 </dev/null 3>&- &
	snap_register store $!
	disown $!
	until_true grep -q 'Starting s3 server on' "$store_log"
	store=$(sed -n 's|.*server on \[\(http://[^/]*\)/.*|\1|p' "$store_log")
	export AWS_ENDPOINT_URL=$store
}

# Serve the bucket over SFTP on standard input, without a connection.
serve_sftp() {
	mkdir "$D/bin"
	printf '#!/bin/sh\nexec %q serve sftp --stdio --config %q %q\n' \
		"$("$etcd_root/scripts/object-store" --list)/rclone" "$D/none" \
		"$D/store/bucket" >"$D/bin/ssh"
	chmod +x "$D/bin/ssh"
	PATH=$D/bin:$PATH
}

# Start MinIO with one bucket. Sets $store to its URL and exports credentials.
start_minio() { # [VARIABLE=VALUE...]
	local bin port D=$BATS_TEST_TMPDIR

	bin=$("$etcd_root/scripts/object-store" --list) ||
		skip "there is no object store; see scripts/object-store"
	export AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secretsecret
	port=$(etcd_ports 1)
	store=http://127.0.0.1:$port
	mkdir -p "$D/store/bucket"
	env MINIO_ROOT_USER=known MINIO_ROOT_PASSWORD=secretsecret \
		MINIO_BROWSER=off MINIO_UPDATE=off "$@" "$bin/minio" server \
		--config-dir "$D/minio" --address "127.0.0.1:$port" "$D/store" \
		>"$D/minio.log" 2>&1 </dev/null 3>&- &
	snap_register minio $!
	disown $!
	until_true curl -fs -o "$D/ready" "$store/minio/health/cluster"
	export AWS_ENDPOINT_URL=$store
}

s3_curl() { # ARG...
	curl -fsS --user known:secretsecret --aws-sigv4 aws:amz:us-east-1:s3 "$@"
}

# Create the bucket "locked", in which every version is retained for a day.
make_locked() {
	local rule='<ObjectLockConfiguration><ObjectLockEnabled>Enabled'

	rule+='</ObjectLockEnabled><Rule><DefaultRetention><Mode>COMPLIANCE</Mode>'
	rule+='<Days>1</Days></DefaultRetention></Rule></ObjectLockConfiguration>'
	s3_curl --retry 5 -X PUT -H 'x-amz-bucket-object-lock-enabled: true' \
		"$store/locked"
	s3_curl -X PUT --data-binary "$rule" -H 'Content-Type: text/xml' \
		-H "x-amz-content-sha256: $(printf %s "$rule" | sha256sum | cut -c -64)" \
		"$store/locked?object-lock="
}

# Write $D/keys, with temporary credentials for these S3 actions only.
limit_keys() { # ACTION...
	assume_policy "$(jq -cn '{Version: "2012-10-17", Statement: [{Effect: "Allow",
		Action: $ARGS.positional | map("s3:" + .),
		Resource: ["arn:aws:s3:::*"]}]}' --args "$@")"
}

# Likewise, with the permissions of an IAM policy.
assume_policy() { # JSON
	local policy body

	policy=$(jq -r 'tojson | @uri' <<<"$1")
	body=$(curl -fsS --retry 5 --user known:secretsecret \
		--aws-sigv4 aws:amz:us-east-1:sts "$store/" \
		-d "Action=AssumeRole&Version=2011-06-15&Policy=$policy")
	field() { sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" <<<"$body"; }
	(umask 077; cat >"$D/keys") <<-END
	[default]
	aws_access_key_id = $(field AccessKeyId)
	aws_secret_access_key = $(field SecretAccessKey)
	aws_session_token = $(field SessionToken)
	END
}
