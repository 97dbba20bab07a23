#!/usr/bin/env bats
# What object stores do now and then, and the ways to their keys: MinIO, and
# peer/store.py before it, which plays what no real one does on request.
# Set by run, lib.sh and snap.bash; each test is a shell of its own.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup_one one 100 100
	for i in {1..20}; do etcd_put_noise one "noise-$i" 1000000; done
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	snap_setup
	snap_to one
	D=$BATS_TEST_TMPDIR
	export AWS_SHARED_CREDENTIALS_FILE=$D/none AWS_EC2_METADATA_DISABLED=true
}

teardown() {
	local n

	for n in peer minio office; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill $n
	done
	cat "$D"/*.log || true  # one that was skipped has none
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

# Start MinIO with one bucket -> $store, its address, and the keys.
start_minio() { # [VARIABLE=VALUE...]
	local bin port

	bin=$("$etcd_root/scripts/object-store" --list) ||
		skip "there is no object store; see scripts/object-store"
	export AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=secretsecret
	port=$(etcd_ports 1)
	store=http://127.0.0.1:$port
	mkdir -p "$D/store/bucket"
	env MINIO_ROOT_USER=known MINIO_ROOT_PASSWORD=secretsecret \
		MINIO_BROWSER=off "$@" "$bin/minio" server \
		--config-dir "$D/minio" --address "127.0.0.1:$port" "$D/store" \
		>"$D/minio.log" 2>&1 </dev/null 3>&- &
	snap_note minio $!
	disown $!
	until_true curl -fs -o "$D/ready" "$store/minio/health/ready"
	export AWS_ENDPOINT_URL=$store
}

# Have peer/store.py play SCENARIO before the store -> $peer, its address.
start_peer() { # SCENARIO
	: >"$D/port"
	python3 "$BATS_TEST_DIRNAME/peer/store.py" "$1" "$store" \
		>"$D/port" 2>"$D/peer.log" </dev/null 3>&- &
	snap_note peer $!
	disown $!
	until_true test -s "$D/port"
	peer=http://127.0.0.1:$(<"$D/port")
}

# What is in the bucket is what lies here.
same_there() { # NAME
	run -0 --separate-stderr "$restore" unpack "s3://bucket/$1.tar.zst" \
		"$D/parts"
	cmp <(tar --zstd -xOf "$folder/$1.tar.zst" manifest.json) \
		"$D/parts/manifest.json"
	rm -r "$D/parts"
}

@test "a store that is busy, or loses an answer, gets the copy" {
	start_minio
	for each in busy late lost halting mute cut locked; do
		start_peer $each
		AWS_ENDPOINT_URL=$peer save --name $each --to s3://bucket
		[ "$status" -eq 0 ]
		AWS_ENDPOINT_URL=$peer same_there $each
		grep "played for" "$D/peer.log"
		etcd_kill peer
		same_there $each
	done
	start_peer silent
	# Our clock runs faster, so that the patience ends sooner.
	AWS_ENDPOINT_URL=$peer run -0 faketime -f '+0 x40' \
		"$snapshotd" pin busy --place s3://bucket
	AWS_ENDPOINT_URL=$peer run -0 faketime -f '+0 x40' \
		"$restore" unpack s3://bucket/busy.tar.zst "$D/parts"
	[ "$(grep -c "played for" "$D/peer.log")" -eq 2 ]
	etcd_kill peer
	start_peer expired
	AWS_ENDPOINT_URL=$peer run -2 "$snapshotd" list --place s3://bucket
	[[ $output == *"the session of these keys has ended"* ]]
	etcd_kill peer
	start_peer other
	AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" list --place s3://bucket
	[[ $output == *"$peer: what answers there does not speak HTTP"* ]]
}

put_all() { # NAME...
	local n

	mkdir -p "$D/many"
	for n in "$@"; do echo x >"$D/many/$n"; done
	RCLONE_CONFIG=$D/rclone.conf "$("$etcd_root/scripts/object-store" \
		--list)/rclone" copy "$D/many" --s3-endpoint "$store" \
		":s3,provider=Minio,env_auth=true:bucket/many"
}

# These and no others are listed.
lists_all() { # NAME...
	run -0 "$snapshotd" list --place s3://bucket/many --json
	diff <(printf '%s\n' "$@" | sort) <(jq -r '.[].file' <<<"$output" | sort)
}

@test "whatever kind of list a store knows, it is read to the end" {
	local names=('a b+c%41' 'b&<' 'ü' d e f.tar.zst g)

	start_minio
	put_all "${names[@]}"
	lists_all "${names[@]}"
	for each in old older; do
		start_peer $each
		AWS_ENDPOINT_URL=$peer lists_all "${names[@]}"
		etcd_kill peer
	done
	# XML can have no such name.
	put_all $'a\001b'
	lists_all "${names[@]}" $'a\001b'
	start_peer old
	AWS_ENDPOINT_URL=$peer lists_all "${names[@]}" $'a\001b'
	etcd_kill peer
	start_peer stuck
	AWS_ENDPOINT_URL=$peer run -1 "$snapshotd" list --place s3://bucket/many
	[[ $output == *"'${peer#*//}/bucket': it has more objects than it lists, and no way to ask for the rest"* ]]
}

# The ids of unfinished uploads to KEY, as the store itself has them.
uploads() { # KEY
	curl -fsS --user known:secretsecret --aws-sigv4 aws:amz:us-east-1:s3 \
		"$store/bucket?prefix=$1&uploads=" | grep -o '<UploadId>[^<]*' || true
}

begin_upload() { # KEY
	curl -fsS --retry 5 --user known:secretsecret --aws-sigv4 aws:amz:us-east-1:s3 \
		-X POST "$store/bucket/$1?uploads=" >/dev/null
}

@test "of unfinished uploads only those are ended that a killed run of ours left" {
	start_minio
	begin_upload ours.tar.zst
	begin_upload dump.tar
	theirs=$(uploads ours.tar.zst)
	[ -n "$theirs" ]
	start_peer silent
	export AWS_ENDPOINT_URL=$peer
	"$snapshotd" save --dir "$folder" "${to[@]}" --name ours \
		--to s3://bucket >"$D/said.log" 2>&1 3>&- &
	saver=$!
	snap_note office $saver
	until_true grep -q "played for put" "$D/peer.log"
	[ "$(uploads ours.tar.zst | wc -l)" -eq 2 ]
	# One that goes on is left alone, by a run beside it and days later.
	mkdir "$D/beside"
	folder=$D/beside save --name beside --to s3://bucket
	[ "$status" -eq 0 ]
	run -0 faketime -f +9d "$snapshotd" save --dir "$folder" "${to[@]}" \
		--name later --to s3://bucket
	[ "$(uploads ours.tar.zst | wc -l)" -eq 2 ]
	kill -KILL $saver
	etcd_gone office
	save --name next --to s3://bucket
	[ "$status" -eq 0 ]
	[ "$(uploads ours.tar.zst)" = "$theirs" ]
	[ "$(uploads dump.tar | wc -l)" -eq 1 ]
	run ! compgen -G "$folder/.upload-*"
}

@test "a region that nobody named, a clock, and objects of other programs" {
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
	# Whoever asks at the host of another region is sent on.
	start_peer moved
	AWS_ENDPOINT_URL=http://s3.us-east-1.localhost:${peer##*:} \
		run -0 "$snapshotd" verify --place s3://bucket/b
	for off in +2h -3d; do
		run -0 faketime -f $off "$restore" status s3://bucket/b/theirs.tar.zst
	done
}

letters() { base64 -w 0 | tr '+/' '-_' | tr -d =; }

# A party that vouches for tokens -> $office, its address, and $D/token.
start_office() {
	local now port head body

	port=$(etcd_ports 1)
	office=http://127.0.0.1:$port
	mkdir -p "$D/office/.well-known"
	openssl genrsa -out "$D/key" 2048 2>/dev/null
	jq -n --arg n "$(openssl rsa -in "$D/key" -noout -modulus | cut -d = -f 2 |
		xxd -r -p | letters)" \
		'{keys: [{kty: "RSA", alg: "RS256", use: "sig", kid: "k", $n, e: "AQAB"}]}' \
		>"$D/office/keys"
	jq -n --arg at "$office" '{issuer: $at, jwks_uri: "\($at)/keys",
		authorization_endpoint: $at, token_endpoint: $at}' \
		>"$D/office/.well-known/openid-configuration"
	now=$(date +%s)
	head=$(letters <<<'{"alg": "RS256", "kid": "k"}')
	body=$(jq -n --arg iss "$office" --argjson now "$now" '{$iss, sub: "m1",
		aud: "lifeboat", iat: $now, exp: ($now + 600)}' | letters)
	echo "$head.$body.$(printf %s "$head.$body" |
		openssl dgst -sha256 -sign "$D/key" | letters)" >"$D/token"
	python3 -m http.server --bind 127.0.0.1 -d "$D/office" "$port" \
		>"$D/office.log" 2>&1 </dev/null 3>&- &
	snap_note office $!
	disown $!
	until_true curl -fs -o "$D/ready" "$office/keys"
}

@test "the keys of a role: for a token, and of the machine" {
	start_office
	start_minio MINIO_IDENTITY_OPENID_CLIENT_ID=lifeboat \
		MINIO_IDENTITY_OPENID_ROLE_POLICY=readwrite \
		"MINIO_IDENTITY_OPENID_CONFIG_URL=$office/.well-known/openid-configuration"
	unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
	export AWS_WEB_IDENTITY_TOKEN_FILE=$D/token
	until_true grep -q arn: "$D/minio.log"
	AWS_ROLE_ARN=$(grep -o 'arn:[^ ]*' "$D/minio.log")
	export AWS_ROLE_ARN
	save --name token --to s3://bucket
	[ "$status" -eq 0 ]
	echo other >"$D/token"
	run -2 "$snapshotd" list --place s3://bucket
	[[ $output == *"gives no keys for the token: 400 "* ]]
	unset AWS_WEB_IDENTITY_TOKEN_FILE AWS_ROLE_ARN
	echo 'places: [{name: store, at: s3://bucket, machine_role: true}]' \
		>"$D/snapshotd.yml"
	run -2 "$snapshotd" list --place store --config "$D/snapshotd.yml"
	[[ $output == *"AWS_EC2_METADATA_DISABLED forbids"* ]]
	export ACCESS=known SECRET=secretsecret
	start_peer machine
	run -0 env -u AWS_EC2_METADATA_DISABLED \
		"AWS_EC2_METADATA_SERVICE_ENDPOINT=$peer" \
		"$snapshotd" list --place store --config "$D/snapshotd.yml"
	[[ $output == *token.tar.zst* ]]
}
