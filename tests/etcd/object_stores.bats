#!/usr/bin/env bats
# Object store failures and credential sources. The tests use MinIO, behind
# peer/store.py, which injects failures that a real store cannot produce on
# demand.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup_one one 100 100
	# Only the long tests need snapshots that are uploaded in parts.
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	for i in {1..20}; do etcd_put_noise one "noise-$i" 1000000; done
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/stores.bash"
	snap_setup
	snap_to one
	D=$BATS_TEST_TMPDIR
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none" AWS_EC2_METADATA_DISABLED=true
}

teardown() {
	local n

	for n in daemon peer minio issuer saver store; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill $n
	done
	cat "$D"/*.log || true  # a skipped test has no logs
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

# Check that the snapshot in the bucket matches the local one.
matches_local() { # NAME
	run -0 --separate-stderr "$restore" unpack "s3://bucket/$1.tar.zst" \
		"$D/parts"
	cmp <(tar --zstd -xOf "$folder/$1.tar.zst" manifest.json) \
		"$D/parts/manifest.json"
	rm -r "$D/parts"
}

@test "a copy succeeds although the store is busy or loses a response" {
	long "it waits for many retries"
	start_minio
	for each in busy late lost halting cut locked; do
		start_peer $each
		AWS_ENDPOINT_URL=$peer save --name $each --to s3://bucket
		[ "$status" -eq 0 ]
		AWS_ENDPOINT_URL=$peer matches_local $each
		grep "played for" "$D/peer.log"
		etcd_kill peer
		matches_local $each
	done
	snap_need_preload
	start_peer mute
	save --name mute
	AWS_ENDPOINT_URL=$peer run -0 faketime -f '+0 x10' "${restore%-restore}" \
		snapshot save mute --copy-only --dir "$folder" --to s3://bucket
	grep "played for" "$D/peer.log"
	etcd_kill peer
	matches_local mute
	start_peer silent
	# Speed up the clock, so that the timeout expires sooner.
	AWS_ENDPOINT_URL=$peer run -0 faketime -f '+0 x40' \
		"$snapshotd" pin busy --place s3://bucket
	AWS_ENDPOINT_URL=$peer run -0 faketime -f '+0 x40' \
		"$restore" unpack s3://bucket/busy.tar.zst "$D/parts"
	[ "$(grep -c "played for" "$D/peer.log")" -eq 2 ]
	etcd_kill peer
	start_peer expired
	AWS_ENDPOINT_URL=$peer run -2 "$snapshotd" list --place s3://bucket
	[[ $output == *"the session token has expired"* ]]
	etcd_kill peer
	start_peer other
	AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" list --place s3://bucket
	[[ $output == *"$peer: the server does not speak HTTP"* ]]
}

listed() { # DESTINATION JQ-FILTER
	"$snapshotd" list --place "$1" --json | jq -r "$2"
}

in_locked() { # KEY
	"$restore" ls s3://locked/latest 2>/dev/null | grep -q "$1"
}

@test "a bucket with Object Lock accepts change logs, pins and records" {
	long "another store"
	start_minio
	make_locked
	start_peer locked
	export AWS_ENDPOINT_URL=$peer
	echo 'places: [{at: "s3://locked", changes_every: 300ms}]' >"$D/c.yml"
	run -0 "$snapshotd" run --check --dir "$folder" "${to[@]}" \
		--config "$D/c.yml"
	[[ $output != *"not checked"* ]]
	snap_run daemon --config "$D/c.yml" --creation 1d --listen off
	until_true logged 'verdict=verified'
	etcd_ctl_at one put /after-the-snapshot 1
	until_true in_locked after-the-snapshot
	etcd_kill daemon
	name=$(listed s3://locked '.[0].file')
	run -0 "$snapshotd" pin --place s3://locked "$name"
	[ "$(listed s3://locked '.[0].pinned')" = true ]
	run -0 "$snapshotd" unpin --place s3://locked "$name"
	[ "$(listed s3://locked '.[0].pinned')" = false ]
	printf X | dd of="$folder/$name" bs=1 seek=200 conv=notrunc status=none
	s3_curl -T "$folder/$name" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
		"$store/locked/$name"
	run -3 "$snapshotd" verify --place s3://locked
	[ "$(listed s3://locked '.[0].verdict')" = damaged ]
	run ! grep rejected "$D/peer.log"
}

check() { # DESTINATION...
	printf 'places:\n' >"$D/c.yml"
	printf -- '- %s\n' "$@" >>"$D/c.yml"
	"$snapshotd" run --check --dir "$folder" "${to[@]}" --config "$D/c.yml"
}

# Print the encryption headers of each object below a prefix, one line each.
encryption_of() { # PREFIX
	local key

	for key in $(s3_curl "$store/bucket?prefix=$1" | grep -oP '(?<=<Key>)[^<]+'); do
		echo "$key $(s3_curl -I "$store/bucket/$key" | tr -d '\r' |
			sed -n 's/^x-amz-server-side-encryption[^:]*: //ip' | xargs)"
	done
}

@test "server-side encryption covers every object, and can be read back" {
	long "another store"
	start_minio "MINIO_KMS_SECRET_KEY=etcd:$(head -c 32 /dev/urandom | base64)"
	run -0 check '{url: "s3://bucket/s3", sse: AES256, changes_every: 300ms}' \
		'{url: "s3://bucket/kms", sse: "aws:kms", sse_kms_key_id: etcd,
		  changes_every: 300ms}'
	[[ $output != *"destination '"* ]]
	snap_run daemon --config "$D/c.yml" --creation 1d --listen off
	until_true logged 'copied.*bucket/kms snapshots=1'
	until_true logged 'copied.*bucket/s3 snapshots=1'
	etcd_ctl_at one put /encrypted 1
	has_key() { "$restore" ls "$1/latest" 2>/dev/null | grep -q encrypted; }
	until_true has_key s3://bucket/kms
	until_true has_key s3://bucket/s3
	etcd_kill daemon
	name=$(listed s3://bucket/kms '.[0].file')
	[ "$(stat -c %s "$folder/$name")" -gt $((16 << 20)) ]   # multipart
	for each in 's3|AES256' 'kms|aws:kms .*etcd'; do
		at=s3://bucket/${each%|*}
		run -0 "$snapshotd" verify --config "$D/c.yml" --place "$at"
		run -0 "$snapshotd" pin --config "$D/c.yml" --place "$at" "$name"
		# Damage makes verify write a verification record.
		head -c 9999 "$folder/$name" >"$D/cut.tar.zst"
		s3_curl -T "$D/cut.tar.zst" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
			"$store/bucket/${each%|*}/cut.tar.zst"
		run -3 "$snapshotd" verify --config "$D/c.yml" --place "$at" cut.tar.zst
		encryption_of "${each%|*}" | tee "$D/objects"
		for kind in "/$name " '\.pin ' '\.remark ' '\.changes'; do
			grep -q -e "$kind" "$D/objects"
		done
		[ "$(grep -v " ${each#*|}$" "$D/objects")" = "${each%|*}/cut.tar.zst " ]
	done
	run -2 check '{url: "s3://bucket", sse: "aws:kms", sse_kms_key_id: other}'
	[[ $output == *"hint: check the destination's 'sse' and 'sse_kms_key_id'" ]]
}

@test "encryption that is misconfigured, unavailable or ignored is reported" {
	long "two more stores"
	start_minio
	for each in 'sse: kms|AES256 or aws:kms' 'sse_kms_key_id: k|requires' \
		'sse: "aws:kms", sse_kms_key_id: "a\r\nb: c"|without spaces'; do
		run -2 check "{url: 's3://bucket', ${each%|*}}"
		[[ $output == *"destinations[0]: "*"${each#*|}"* ]]
	done
	run -2 check "{url: $D, sse: AES256}"
	[[ $output == *"applies only to S3"* ]]
	run -2 check '{url: "s3://bucket", sse: AES256}'
	[[ $output == *"KMS is not configured"* ]]
	save --config "$D/c.yml" --name plain
	[ "$status" -ne 0 ]
	[ -z "$(encryption_of plain)" ]
	etcd_kill minio
	snap_store
	run -0 check '{url: "s3://bucket", sse: AES256}'
	[[ $output == *"did not confirm the server-side encryption"* ]]
}

@test "run --check names the missing permission, and leaves nothing behind" {
	local at="at: 's3://bucket', keys: $D/keys"

	start_minio
	limit_keys GetObject PutObject
	run -2 check "{$at}"
	[[ $output == *"hint: the credentials need s3:ListBucket" ]]
	limit_keys ListBucket GetObject
	run -2 check "{$at}"
	[[ $output == *"cannot copy to destination 's3://bucket'"*"need s3:PutObject" ]]
	limit_keys ListBucket GetObject PutObject AbortMultipartUpload
	run -2 check "{$at}"
	[[ $output == *"need s3:DeleteObject, unless "*append_only* ]]
	run -2 check "{$at, append_only: FALSE}"
	[[ $output == *"need s3:DeleteObject"* ]]
	mkdir "$D/nas"
	run -0 check "{$at, append_only: True}" "{at: $D/nas}"
	[[ $output != *destination* ]]
	[ -z "$(ls -A "$D/nas")$(ls -A "$D/store/bucket")" ]
	[ -z "$(uploads .lifeboat-check)" ]
	put_all existing
	limit_keys ListBucket PutObject
	run -2 check "{at: 's3://bucket/many', keys: $D/keys, append_only: true}"
	[[ $output == *"have s3:GetObject"* ]]
	run -2 check "{at: 's3://no-such-bucket'}" "{at: $D/keys}"
	[[ $output == *NoSuchBucket*"Not a directory"* ]]
	# The directory may be mounted later.
	run -0 check "{at: $D/away}"
	[[ $output == *"warning: destination '$D/away' was not checked: "* ]]
}

@test "a store error is not mistaken for a missing or older snapshot" {
	start_minio
	save --name older --to s3://bucket
	etcd_ctl_at one put newer 1
	save --name newer --to s3://bucket
	for each in portal nowhere; do
		start_peer $each
		AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" list --place s3://bucket
		AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" verify --place s3://bucket newer
		etcd_kill peer
	done
	echo '{}' >"$D/.newer.tar.zst.remark"
	s3_curl -T "$D/.newer.tar.zst.remark" \
		-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' "$store/bucket/"
	for each in /newer.tar.zst 'remark$'; do
		FAILING=$each start_peer failing
		AWS_ENDPOINT_URL=$peer run -1 \
			"$restore" unpack s3://bucket/latest "$D/parts"
		[[ $output == *"cannot determine the latest snapshot"*"'newer.tar.zst' is unreadable: "* ]]
		etcd_kill peer
	done
	FAILING=/newer.tar.zst start_peer failing
	AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" verify --place s3://bucket
	[[ $output == *"verify 'newer.tar.zst'"*BackendDown* ]]
}

put_all() { # NAME...
	local n

	mkdir -p "$D/many"
	for n in "$@"; do echo x >"$D/many/$n"; done
	RCLONE_CONFIG=$D/rclone.conf "$("$etcd_root/scripts/object-store" \
		--list)/rclone" copy "$D/many" --s3-endpoint "$store" \
		":s3,provider=Minio,env_auth=true:bucket/many"
}

# Check that exactly these names are listed.
lists_all() { # NAME...
	run -0 "$snapshotd" list --place s3://bucket/many --json
	diff <(printf '%s\n' "$@" | sort) <(jq -r '.[].file' <<<"$output" | sort)
}

@test "every version of the listing API is read to the end" {
	local names=('a b+c%41' 'b&<' 'ü' d e f.tar.zst g)

	long "another store"
	start_minio
	put_all "${names[@]}"
	lists_all "${names[@]}"
	for each in old older; do
		start_peer $each
		AWS_ENDPOINT_URL=$peer lists_all "${names[@]}"
		etcd_kill peer
	done
	# XML cannot represent this name.
	put_all $'a\001b'
	lists_all "${names[@]}" $'a\001b'
	start_peer old
	AWS_ENDPOINT_URL=$peer lists_all "${names[@]}" $'a\001b'
	etcd_kill peer
	start_peer stuck
	AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" list --place s3://bucket/many
	[[ $output == *"'${peer#*//}/bucket': the listing is truncated, and the server does not support pagination"* ]]
}

# Print the IDs of the store's incomplete uploads to KEY.
uploads() { # KEY
	s3_curl "$store/bucket?prefix=$1&uploads=" | grep -o '<UploadId>[^<]*' || true
}

begin_upload() { # KEY
	s3_curl --retry 5 -X POST "$store/bucket/$1?uploads=" >/dev/null
}

@test "only incomplete uploads that a killed run left behind are aborted" {
	long "large snapshots"
	snap_need_preload
	start_minio
	begin_upload ours.tar.zst
	begin_upload dump.tar
	foreign=$(uploads ours.tar.zst)
	[ -n "$foreign" ]
	start_peer silent
	export AWS_ENDPOINT_URL=$peer
	"$snapshotd" save --dir "$folder" "${to[@]}" --name ours \
		--to s3://bucket >"$D/save.log" 2>&1 3>&- &
	saver=$!
	snap_register saver $saver
	until_true grep -q "played for put" "$D/peer.log"
	[ "$(uploads ours.tar.zst | wc -l)" -eq 2 ]
	# Neither a concurrent run nor one days later aborts a running upload.
	mkdir "$D/beside"
	folder=$D/beside save --name beside --to s3://bucket
	[ "$status" -eq 0 ]
	run -0 faketime -f +9d "$snapshotd" save --dir "$folder" "${to[@]}" \
		--name later --to s3://bucket
	[ "$(uploads ours.tar.zst | wc -l)" -eq 2 ]
	kill -KILL $saver
	etcd_wait_exit saver
	save --name next --to s3://bucket
	[ "$status" -eq 0 ]
	[ "$(uploads ours.tar.zst)" = "$foreign" ]
	[ "$(uploads dump.tar | wc -l)" -eq 1 ]
	run ! compgen -G "$folder/.upload-*"
}

@test "region discovery, clock skew, and objects written by other programs" {
	long "another store"
	start_minio MINIO_REGION=eu-central-1
	save --name ours --to s3://bucket/a
	[ "$status" -eq 0 ]
	export RCLONE_CONFIG=$D/rclone.conf
	there=":s3,provider=Minio,env_auth=true,region=eu-central-1"
	there+=",endpoint='$store':bucket"
	rclone=$("$etcd_root/scripts/object-store" --list)/rclone
	"$rclone" copyto "$there/a/ours.tar.zst" "$D/back" 2>>"$D/rclone.log"
	cmp "$D/back" "$folder/ours.tar.zst"
	"$rclone" copyto "$D/back" "$there/b/theirs.tar.zst" 2>>"$D/rclone.log"
	run -0 "$snapshotd" verify --place s3://bucket/b
	# A request to the wrong region's host is redirected.
	start_peer moved
	AWS_ENDPOINT_URL=http://s3.us-east-1.localhost:${peer##*:} \
		run -0 "$snapshotd" verify --place s3://bucket/b
	snap_need_preload
	for off in +2h -3d; do
		run -0 faketime -f $off "$restore" status s3://bucket/b/theirs.tar.zst
	done
}

base64url() { base64 -w 0 | tr '+/' '-_' | tr -d =; }

# Start an OpenID Connect provider. Sets $issuer to its URL and writes $D/token.
start_issuer() {
	local now port head body

	port=$(etcd_ports 1)
	issuer=http://127.0.0.1:$port
	mkdir -p "$D/issuer/.well-known"
	openssl genrsa -out "$D/key" 2048 2>/dev/null
	jq -n --arg n "$(openssl rsa -in "$D/key" -noout -modulus | cut -d = -f 2 |
		xxd -r -p | base64url)" \
		'{keys: [{kty: "RSA", alg: "RS256", use: "sig", kid: "k", $n, e: "AQAB"}]}' \
		>"$D/issuer/keys"
	jq -n --arg at "$issuer" '{issuer: $at, jwks_uri: "\($at)/keys",
		authorization_endpoint: $at, token_endpoint: $at}' \
		>"$D/issuer/.well-known/openid-configuration"
	now=$(date +%s)
	head=$(base64url <<<'{"alg": "RS256", "kid": "k"}')
	body=$(jq -n --arg iss "$issuer" --argjson now "$now" '{$iss, sub: "m1",
		aud: "lifeboat", iat: $now, exp: ($now + 600)}' | base64url)
	echo "$head.$body.$(printf %s "$head.$body" |
		openssl dgst -sha256 -sign "$D/key" | base64url)" >"$D/token"
	python3 -m http.server --bind 127.0.0.1 -d "$D/issuer" "$port" \
		>"$D/issuer.log" 2>&1 </dev/null 3>&- &
	snap_register issuer $!
	disown $!
	until_true curl -fs -o "$D/ready" "$issuer/keys"
}

@test "role credentials come from a web identity token or from instance metadata" {
	long "another store"
	start_issuer
	start_minio MINIO_IDENTITY_OPENID_CLIENT_ID=lifeboat \
		MINIO_IDENTITY_OPENID_ROLE_POLICY=readwrite \
		"MINIO_IDENTITY_OPENID_CONFIG_URL=$issuer/.well-known/openid-configuration"
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	export AWS_WEB_IDENTITY_TOKEN_FILE=$D/token
	until_true grep -q arn: "$D/minio.log"
	AWS_ROLE_ARN=$(grep -o 'arn:[^ ]*' "$D/minio.log")
	export AWS_ROLE_ARN
	save --name token --to s3://bucket
	[ "$status" -eq 0 ]
	echo other >"$D/token"
	run -2 "$snapshotd" list --place s3://bucket
	[[ $output == *"returned no credentials for the web identity token: 400 "* ]]
	unset AWS_WEB_IDENTITY_TOKEN_FILE AWS_ROLE_ARN
	echo 'places: [{name: store, at: s3://bucket, machine_role: true}]' \
		>"$D/snapshotd.yml"
	run -2 "$snapshotd" list --place store --config "$D/snapshotd.yml"
	[[ $output == *"AWS_EC2_METADATA_DISABLED is set"* ]]
	export ACCESS=known SECRET=secretsecret
	start_peer machine
	run -0 env -u AWS_EC2_METADATA_DISABLED \
		"AWS_EC2_METADATA_SERVICE_ENDPOINT=$peer" \
		"$snapshotd" list --place store --config "$D/snapshotd.yml"
	[[ $output == *token.tar.zst* ]]
}

@test "a bucket opens from its URL and the variables or a profile of the AWS tools" {
	long "another store, with TLS"
	rclone=$("$etcd_root/scripts/object-store" --list)/rclone ||
		skip "there is no object store; see scripts/object-store"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=s3 \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$D/tls.key" -out "$D/ca"
	mkdir -p "$D/store/bucket" "$D/.aws"
	folder=$D/store/bucket save --name found
	url=https://127.0.0.1:$(etcd_ports 1)
	"$rclone" serve s3 --config "$D/none" --addr "${url#*//}" --auth-key known,secret \
		--cert "$D/ca" --key "$D/tls.key" "$D/store" >"$D/store.log" 2>&1 3>&- &
	snap_register store $!
	until_true grep -q 'Starting s3 server' "$D/store.log"
	# If the endpoint were ignored, this region would make the URL invalid, so that
	# no request leaves the machine.
	list() { env -i "HOME=$D" 'AWS_REGION=no#where' "$@" "$snapshotd" list --place s3://bucket; }
	opens() { list "$@" | grep -w verified; }
	keys=(AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secret)
	run ! list "${keys[@]}" "AWS_ENDPOINT_URL=$url"
	[[ $output == *certificate* ]]
	opens "${keys[@]}" "AWS_CA_BUNDLE=$D/ca" "AWS_ENDPOINT_URL=$url"
	opens "${keys[@]}" "AWS_CA_BUNDLE=$D/ca" "AWS_ENDPOINT_URL_S3=$url" \
		"AWS_ENDPOINT_URL=$url/wrong"
	printf '%s\n' '[dr]' "${keys[@],,}" >"$D/.aws/credentials"
	printf '%s\n' '[profile dr]' "endpoint_url = $url" "ca_bundle = $D/ca" \
		'sqs =' "  endpoint_url = $url/wrong" >"$D/.aws/config"
	opens AWS_PROFILE=dr
	mv "$D/.aws" "$D/moved"
	opens AWS_DEFAULT_PROFILE=dr "AWS_CONFIG_FILE=$D/moved/config" \
		"AWS_SHARED_CREDENTIALS_FILE=$D/moved/credentials"
	printf '%s\n' "${keys[@],,}" >>"$D/moved/config"
	opens AWS_PROFILE=dr "AWS_CONFIG_FILE=$D/moved/config"
}

@test "segments are deleted with one request, or singly where that fails" {
	long "another store"
	start_minio
	echo 'places: [{at: "s3://bucket/a&b", changes_every: 100ms}]' >"$D/c.yml"
	# A failed listing must not pass for an empty one.
	list() { s3_curl -o "$D/listing" "$store/bucket?prefix=a"; }
	count() { grep -oF "/$name/" "$D/listing" | wc -l; }
	grows() { etcd_ctl_at one put /segment 1 && list && [ "$(count)" -ge 3 ]; }
	merged() { list && ! grep -qF "$name.first" "$D/listing" && [ "$(count)" -eq 0 ]; }
	copied() { list && grep -qF '.tar.zst<' "$D/listing"; }
	name=none
	for each in log log failing; do
		FAILING=delete= start_peer $each
		AWS_ENDPOINT_URL=$peer snap_run daemon --config "$D/c.yml" --creation 1d \
			--listen off
		until_true merged
		run ! grep '^DELETE .*/.pieces/' "$D/peer.log"
		until_true logged following
		name=$(sed -n 's/.*following.* file=\([^ ]*\).*/\1/p' "$log" | tail -n 1)
		until_true grows
		until_true copied
		kill -TERM "$daemon"
		snap_wait
		etcd_kill peer
	done
	"$restore" ls "s3://bucket/a&b/latest" | grep -q segment
}

@test "--versions-at reads backups that were deleted or overwritten" {
	long "another store"
	local lifeboat=${restore%-restore} at=s3://locked/a
	start_minio
	make_locked
	echo "places: [{name: off, at: '$at', changes_every: 100ms}]" >"$D/c.yml"
	snap_run daemon --config "$D/c.yml" --creation 1d --listen off
	has() { "$lifeboat" ls "${@:2}" 2>/dev/null | grep -q "$1"; }
	until_true logged 'copied.*snapshots=1'
	for key in early kept late; do
		before=$(date -u +%FT%T.%3NZ)
		etcd_ctl_at one put "/version-$key" 1
		until_true has "version-$key" $at/latest
	done
	etcd_kill daemon
	name=$(listed $at '.[0].file')
	# These versions of one object fill more than a page of the listing.
	s3_curl -X PUT -H 'Content-Length: 0' "$store/locked/a/$name#[1-1001]"
	for key in $(s3_curl "$store/locked?prefix=a" | grep -oP '(?<=<Key>)[^<]+'); do
		[ "$key" = "a/$name" ] || s3_curl -X DELETE "$store/locked/$key"
	done
	run ! has version-early $at/latest
	now=$(date -u +%FT%T.%3NZ)
	run -3 "$lifeboat" snapshot verify $at --versions-at "$now"
	[[ $output == *"read-only with --versions-at"* ]]
	[[ $(s3_curl "$store/locked?prefix=a") != *remark* ]]
	run ! "$lifeboat" log $at --versions-at "$now"
	run -0 "$lifeboat" snapshot list $at --versions-at "$before"
	[[ $output == *" verified "*"recovery window: "* ]]
	run -0 "$lifeboat" snapshot verify "$at/$name" --versions-at "$before"
	has version-kept off:latest --config "$D/c.yml" --versions-at "$before"
	run -0 "$lifeboat" snapshot export $at/latest "$D/etcd.db" --config "$D/c.yml" \
		--versions-at "$before"
	has version-kept "$D/etcd.db"
	run ! has version-late "$D/etcd.db"
	run -0 "$lifeboat" restore data-dir "$D/etcd.db" --data-dir "$D/data"

	run -4 "$lifeboat" snapshot list s3://bucket --versions-at "$before"
	[[ $output == *"versioning is not enabled"* ]]
	run -2 "$lifeboat" ls $at/latest --versions-at soon
	for each in "$folder" "$folder/$name" "--destination=$folder"; do
		run -2 "$lifeboat" ls "$each" --versions-at "$before"
		[[ $output == *"--versions-at requires an S3 bucket"* ]]
	done
}
