#!/usr/bin/env bats
# A bucket that is old, full, locked or partly archived, and the order of uploads.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

setup() {
	one_setup
	lifeboat=${snapshotd%/*}/lifeboat files=$D/store/bucket/a
	cd "$D" || return 1
	mkdir -p "$files" seed
	echo '{}' >snapshotd.yml
	rules
	python3 "$BATS_TEST_DIRNAME/peer/bucket.py" store requests >port </dev/null 3>&- &
	snap_register bucket $!
	disown $!
	until_true test -s port
	AWS_ENDPOINT_URL=http://127.0.0.1:$(<port)
	export AWS_ENDPOINT_URL AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secret \
		LIFEBOAT_CONFIG=$D/snapshotd.yml AWS_EC2_METADATA_DISABLED=true \
		AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none"
}

rules() { printf '%s\n' latency=0 "$@" >rules && mv rules requests.rules; }
put() { revision=$(etcd_ctl_at one put /probe "$1" -w json | jq .header.revision); }
count() { grep -c -e "$1" "${2:-$log}" || true; }
counts() { [ "$(count "${@:2}")" -ge "$1" ]; }
status_is() { curl -s "$(metrics_url)/healthz.json" | jq -e "$1" >/dev/null; }
drill() { "$lifeboat" snapshot drill --destination s3://bucket/a --etcd "$etcd"; }

# Add a period, between two ages in days, in which etcd was at $revision.
add_history() { # FROM UNTIL [PREFIX]
	put "$1"
	"$lifeboat" snapshot save "$revision" --dir seed "${to[@]}" -q
	"$etcd_root/tests/aged/history.py" bucket "store/bucket/${3:-a}" \
		"seed/$revision.tar.zst" $(($1 * 24)) $(($2 * 24))
}

reaches() { # REVISION PATH [OPTION...]
	[ "$("$lifeboat" snapshot info "s3://bucket/$2" --json "${@:3}" | jq .revision)" = "$1" ]
}

start() { # DESTINATION-KEYS [LINE...]
	printf '%s\n' "destinations: [{url: 's3://bucket/a', changes_every: 200ms, $1}]" \
		'node: m1' "${@:2}" >snapshotd.yml
	snap_run daemon --config snapshotd.yml --interval 365d --listen 127.0.0.1:0
	until_true logged 'copied .*snapshots=1'
}

uploads_a_change() {
	put $RANDOM
	until_true status_is ".healthy and .destinations[0].revision >= $revision"
}

@test "latest costs the same in an old bucket, whose past stays reachable" {
	add_history 30 20
	old=$revision
	add_history 20 0
	reaches "$revision" a/latest 2>notes
	grep 'backups dated before .* were not considered' notes
	(($(count GET requests) < 280 && $(count LIST requests) <= 8))
	set -- "$files"/*.tar.zst
	reaches "$old" "a/$(basename "$1" .tar.zst)"
	reaches "$old" a/latest --at 25d
}

put_object() { # NAMESPACE/NAME
	etcd_ctl_at one put "/registry/namespaces/${1%/*}" \
		'{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "'"${1%/*}"'"}}'
	etcd_ctl_at one put "/registry/configmaps/$1" '{"apiVersion": "v1", "kind": "ConfigMap",
		"metadata": {"namespace": "'"${1%/*}"'", "name": "'"${1#*/}"'"}}'
	etcd_ctl_at one put "/plain/$1" "${1#*/}-value"
}
delete_object() {
	etcd_ctl_at one del "/registry/configmaps/$1"
	etcd_ctl_at one del "/plain/$1"
}

# Run a query of the bucket, which must print TEXT, and read old files or not.
finds() { # recent|older TEXT ARG...
	: >requests
	run "$lifeboat" "${@:3}" --destination s3://bucket/a
	echo "$output"
	[[ $status == 0 && $output == *"$2"* ]]
	if [ "$1" = recent ]; then
		[[ $output != *"searching older"* ]]
		(($(count GET requests) < 300))
	else
		[[ $output == *"searching older"* ]]
	fi
}

@test "a search lists old files only if it reaches them" {
	put_object old/first
	put_object new/second
	add_history 10 9
	delete_object old/first
	add_history 9 2
	add_history 2 1
	delete_object new/second
	add_history 1 0
	finds recent 'name: second' undelete cm/second
	finds recent 'were not considered' ls namespaces
	finds older 'name: first' undelete cm/first
}

@test "undelete, log and the other queries reach the past of an old bucket" {
	long "it reads the whole bucket many times"
	put_object old/first
	put_object mid/third
	put_object new/second
	add_history 30 20
	old=$revision
	"$lifeboat" snapshot save nodes --dir seed "${to[@]}"
	cp seed/nodes.tar.zst "$files"
	touch -d '20 days ago' "$files/nodes.tar.zst"
	delete_object old/first
	add_history 20 5
	delete_object mid/third
	add_history 5 2
	add_history 2 1
	delete_object new/second
	etcd_ctl_at one del /registry/namespaces/new
	add_history 1 0
	finds recent 'name: new' undelete -n new
	finds recent /plain/new/second undelete key:/plain/new/second --exact "${to[@]}"
	finds older 'name: third' undelete -n mid
	finds older 'name: first' undelete -n old --since 25d
	finds older /plain/old/first undelete key:/plain/old/ "${to[@]}"
	finds older mid undelete --list
	finds older first ls nodes
	finds older 'name: first' get cm/first -n old --revision "$old"
	finds recent '--since includes them' log
	finds older 'no matching entries' log --since 28d --until 27d
	[[ $output != *'starts later'* ]]
	run -6 "$lifeboat" undelete cm/never --destination s3://bucket/a
	[[ $output == *"searching older"*"not in the change log or in any snapshot"* ]]
}

@test "old backups are found by revision, after a long pause, and without start-after" {
	long "it reads the whole bucket several times"
	add_history 40 30
	old=$revision
	add_history 30 9
	reaches "$revision" a/latest
	reaches "$old" a/latest --revision "$old"
	set -- "$files"/*.tar.zst
	reaches "$old" "a/${1##*/}" --at 35d
	put named
	"$lifeboat" snapshot save "$(date -u +%F)-upgrade" --dir seed "${to[@]}" --to s3://bucket/a
	reaches "$revision" a/latest
	rules no_skipping=1
	reaches "$revision" a/latest
}

@test "MinIO skips the pages with old names" {
	long "it uploads thousands of files"
	add_history 19 1
	add_history 1 0
	mv "$files" history
	start_minio
	RCLONE_CONFIG=none "$("$etcd_root/scripts/object-store" --list)/rclone" -q copy \
		--s3-endpoint "$store" --s3-env-auth --s3-provider Minio --s3-no-head \
		--skip-links history :s3:bucket/a
	reaches "$revision" a/latest
	"$lifeboat" status --destination s3://bucket/a | grep 'older files not checked'
}

@test "new snapshots and changes pass a listing and a join that hang" {
	start '' 'reconcile: {every: 1s}'
	uploads_a_change
	for held in 'PUT .*\.changes$' 'prefix=a%2F(&|$)'; do
		: >requests
		rules "hold=$held"
		if [[ $held == PUT* ]]; then
			kill -HUP "$daemon"     # finishes the log
			until_true counts 1 'HELD .*changes' requests
		else
			until_true counts 1 'HELD bucket/\? ' requests
		fi
		put $RANDOM
		until_true eval "'$lifeboat' ls '$files/latest' --revision $revision &>/dev/null"
		kill -USR1 "$daemon"
		until_true counts 1 'PUT .*zst' requests
	done
	rules
	until_true counts 3 'copied .*snapshots=1'
	uploads_a_change
	run ! logged 'failed\|pieces-stay'
}

@test "a snapshot passes the listing of a check that starts as it is published" {
	start '' 'reconcile: {every: 1s}'
	uploads_a_change
	# Keep the snapshot's process alive after the file has got its name.
	strace -fq -o trace -p "$daemon" -P "$folder" -e trace=fsync \
		-e inject=fsync:delay_exit=3s 3>&- &
	tracer=$!
	snap_register tracer $tracer
	until_true grep -q "TracerPid:.$tracer" "/proc/$daemon/status"
	: >requests
	kill -USR1 "$daemon"
	until_true compgen -G "$folder/*-r*0$revision.tar.zst"
	rules 'hold=prefix=a%2F(&|$)'
	until_true counts 1 'PUT .*zst' requests
	kill $tracer
	wait $tracer || true
	rules
	until_true counts 2 'copied .*snapshots=1'
	[ "$(count 'PUT .*zst' requests)" -eq 1 ]
}

@test "the daemon uploads before it lists, and reads no old file twice" {
	long "it waits for the daemon's first checks"
	add_history 30 0
	start 'append_only: true'
	uploads_a_change
	status_is '.destinations[0].recent_only'
	sleep 2
	: >requests
	kill -USR1 "$daemon"
	until_true counts 2 'copied .*snapshots=1'
	[[ $(grep -m 1 'LIST\|GET\|PUT .*zst' requests) == *PUT* ]]
	(($(count 'GET .*-m[23]-' requests) <= 4 && $(count LIST requests) <= 21))
	drill
	run ! compgen -G "$files/.*-since-*"
}

@test "a slow clock does not hide the newest state among old files" {
	long "it reads the whole bucket"
	add_history 60 0
	put slow
	snap_faketime -20d start 'append_only: true'
	until_true compgen -G "$files/.*-since-*"
	put slower
	until_true reaches "$revision" a/latest
}

@test "another cluster is still reported when its backups have aged" {
	long "it reads the whole bucket"
	add_history 20 10
	etcd_start other "$(etcd_versions | tail -n 1)" "$D/etcd" --unsafe-no-fsync
	snap_to other
	start 'append_only: true'
	until_true compgen -G "$files/.*-since-*"
	"$etcd_root/tests/aged/history.py" bucket "$files" "$folder"/*.zst 120 0
	run -4 "$lifeboat" snapshot info s3://bucket/a/latest
	[[ $output == *ambiguous* ]]
}

@test "archived files have their own state, and fail only what needs them" {
	long "it runs a drill"
	add_history 2 1
	old=$revision
	put between
	add_history 1 0
	rules "archived=-r0*($old|$((old + 1)))\\."
	set -- "$files"/*.tar.zst
	drill
	"$lifeboat" snapshot list s3://bucket/a | grep "^$(basename "$1" .tar.zst).* archived "
	run -0 "$lifeboat" snapshot verify --destination s3://bucket/a
	[[ $output == *"archived snapshots were not checked: 6"* ]]
	run -4 "$lifeboat" snapshot info s3://bucket/a/latest --at 30h
	[[ $output == *"is archived"* ]]
	"$lifeboat" snapshot delete "s3://bucket/a/${1##*/}"
	[ ! -e "$1" ]
}

@test "records, pins and receipts change in a bucket that forbids overwriting" {
	long "it runs several drills"
	add_history 1 0
	rules locked=1
	set -- "$files"/*.tar.zst
	url=s3://bucket/a/${1##*/}
	is() { "$lifeboat" snapshot list "$1" --json | jq -e ".[0].verdict == \"$2\""; }
	cp "$1" intact
	for _ in 1 2; do
		printf damage | dd of="$1" bs=1 seek=200 conv=notrunc
		run -3 "$lifeboat" snapshot verify "$url"
		for each in s3://bucket/a "$files"; do is "$each" damaged; done
		cp intact "$1"
		"$lifeboat" snapshot verify "$url"
		for each in s3://bucket/a "$files"; do is "$each" verified; done
		"$lifeboat" snapshot pin "$url"
	done
	for _ in 1 2 3; do drill; done
	start 'append_only: true'
	status_is '.destinations[0].drills | length == 3'
	rules
	echo '{}' >snapshotd.yml
	"$lifeboat" snapshot unpin "$url"
	"$lifeboat" snapshot delete "$url"
	run ! compgen -G "$files/.${1##*/}*"
}

@test "a full bucket is pruned within the rules, and the upload is retried" {
	long "it waits for several uploads"
	add_history 2 0
	cp seed/.timeline "$folder"
	rules "quota=$(cat "$files"/*.zst | wc -c)"
	start 'retention: {count: 2, at_least: 2, age: 0}'
	counts 1 'REFUSED' requests
	uploads_a_change
	rules quota=1
	kill -USR1 "$daemon"
	until_true logged 'copy-failed .*add space'
	# Two rounds stay, and the snapshot whose date no other node has confirmed.
	[ "$(find "$files" -name '*.zst' | wc -l)" -eq 7 ]
}
