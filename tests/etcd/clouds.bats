#!/usr/bin/env bats
# Cloud logins and Azure Blob, against Azurite and peer/logins.py.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup_one one 100 100
}

# Every endpoint, including those of instance metadata, is on loopback.
setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/azurite.bash"
	snap_setup
	snap_to one
	D=$BATS_TEST_TMPDIR PATH=$BATS_TEST_TMPDIR:$etcd_root/${BUILD:-build}:$PATH
	python3 "$BATS_TEST_DIRNAME/peer/logins.py" "$D/token" >"$D/port" 2>"$D/peer.log" 3>&- &
	snap_register peer $!
	disown $!
	until_true test -s "$D/port"
	peer=http://127.0.0.1:$(<"$D/port")
	unset "${!AWS_@}" "${!AZURE_@}" REQUESTS_CA_BUNDLE
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/profile" AZURE_STORAGE_ACCOUNT=acct \
		AWS_{ENDPOINT_URL,EC2_METADATA_SERVICE_ENDPOINT}="$peer" \
		AZURE_{POD_IDENTITY_AUTHORITY_HOST,STORAGE_SERVICE_ENDPOINT}="$peer"
	program az 'exit 1'
}

teardown() {
	for n in daemon peer azurite; do
		[ ! -e "$etcd_dir/servers/$n" ] || etcd_kill $n
	done
	tail -n 20 "$D"/*.log
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

program() { # NAME LINE...
	printf '%s\n' '#!/bin/sh' "${@:2}" >"$D/$1"
	chmod +x "$D/$1"
}

# Check the exit code and the output, which must not show a SAS.
expect() { # CODE PATTERN ARG...
	run lifeboat "${@:3}"
	echo "$output"
	[ "$status" -eq "$1" ]
	[[ $output == *$2* && $output != *sig=* ]]
}

configure() { echo "destinations: [{$1}]" >"$D/c.yml"; }

check() { expect "$@" daemon check --dir "$folder" "${to[@]}" --config "$D/c.yml"; }

session() { # TOKEN LIFETIME
	jq -n --arg t "$1" --arg e "$(date -ud "$2" +%FT%TZ)" \
		'{Version: 1, AccessKeyId: "a", SecretAccessKey: "s", SessionToken: $t, Expiration: $e}'
}

@test "an SSO session is renewed in the middle of a command" {
	printf '[default]\nsso_account_id = 1\n' >"$D/profile"
	program aws "cat $D/now && mv $D/next $D/now"
	session old '1 hour' >"$D/now"
	session new '3 hours' >"$D/next"
	expect 2 "profile 'default' in '$D/profile'*aws sso login" snapshot list s3://bucket
	program aws "cat $D/now && cp $D/next $D/now"
	session old '1 hour' | tee "$D/now" >"$D/next"
	expect 2 "profile 'default'*ExpiredToken" snapshot list s3://bucket
	session new '3 hours' >"$D/next"
	expect 0 '' snapshot list s3://bucket
}

@test "a copy of a host's configuration is named if its credentials fail" {
	export AWS_{ACCESS_KEY_ID,SECRET_ACCESS_KEY}=own AWS_EC2_METADATA_DISABLED=true
	for key in 'machine_role: true' "credentials_file: $D/none"; do
		configure "url: 's3://bucket', $key"
		expect 2 "'${key%:*}' in '$D/c.yml'" ls s3://bucket/latest --config "$D/c.yml"
		expect 2 "'${key%:*}' in '$D/c.yml'" snapshot list s3://bucket --config "$D/c.yml"
	done
}

@test "a SAS is not shown, even if it is given in the wrong place" {
	export AZURE_STORAGE_SAS_TOKEN='sv=1&sig=x'
	for url in {azure://bucket,azure://bucket/prod,"$peer/bucket"}"?$AZURE_STORAGE_SAS_TOKEN"; do
		expect 2 '' ls "$url"
		expect 2 '' snapshot list "$url"
		expect 2 '' snapshot drill --destination "$url"
		expect 2 '' snapshot save --dir "$folder" "${to[@]}" --to "$url"
		configure "url: '$url'"
		check 2 SAS
	done
	AZURE_STORAGE_SERVICE_ENDPOINT="$peer?sig=x" expect 2 endpoint ls azure://bucket
	AZURE_STORAGE_SERVICE_ENDPOINT="http://me:sig=x@${peer#*//}" expect 2 endpoint ls azure://bucket
}

@test "an Azure listing is read to its end, and is not confused with one of S3" {
	export AZURE_STORAGE_SAS_TOKEN='sv=1&sig=x'
	expect 0 second snapshot list azure://blobs --json
	expect 1 'not a bucket listing' ls azure://bucket
	expect 2 'requires an S3' ls azure://bucket --versions-at 2020-01-01T00:00:00Z
}

@test "Azure has everything for a recovery, written with a SAS and read with the key" {
	long Azurite
	start_azurite
	at='azure://bucket/a b+c'
	for i in {1..10}; do etcd_put_noise one "noise-$i" 1000000; done
	age-keygen -o "$D/key"
	configure "url: '$at', changes_every: 300ms, credentials_file: $D/sas"
	sas() { (umask 077; echo "AZURE_STORAGE_SAS_TOKEN=$(azure_sas "$@")" >"$D/sas"); }
	sas rl
	check 2 "$D/sas*permission 'w'"
	sas rwl
	check 2 "permission 'd'"
	sas rwdl yesterday
	check 2 'expired at'
	sas rwdl tomorrow
	check 0 'SAS*expires'
	snap_run daemon --config "$D/c.yml" --listen off --recipients "$(age-keygen -y "$D/key")"
	until_true logged 'verdict=verified'
	etcd_ctl_at one put /later arrived
	arrived() { lifeboat get "$at" /later --output raw -i "$D/key" | grep -q arrived; }
	until_true arrived
	etcd_kill daemon
	run ! logged sig=

	PATH=$(etcd_bin "$(etcd_versions | tail -n 1)"):$PATH \
		expect 0 '' snapshot drill "$at" -i "$D/key"
	start_on new "$at/latest" -i "$D/key"
	[ "$(etcd_ctl_at new get /later --print-value-only)" = arrived ]
	etcd_ctl_at new put /next 1

	expect 0 '' snapshot save --dir "$folder" "${to[@]}" --name named --to "$at"
	expect 0 '' snapshot verify "$at/named"
	expect 0 '' snapshot pin "$at/named"
	expect 4 pinned snapshot delete "$at/named"
	expect 0 '' snapshot unpin "$at/named"
	expect 0 '' snapshot delete "$at/named"
	expect 6 '' snapshot verify "$at/named"
	expect 2 'create the container' ls azure://other
	AZURE_STORAGE_KEY=d3Jvbmc= expect 4 'from AZURE_STORAGE_KEY' ls "$at"
}

@test "Azure accepts the token of a managed identity or of the CLI" {
	long Azurite
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=azure \
		-addext subjectAltName=IP:127.0.0.1 -keyout "$D/tls.key" -out "$D/ca.pem"
	start_azurite --oauth basic --cert "$D/ca.pem" --key "$D/tls.key"
	unset AZURE_STORAGE_KEY
	# Azurite checks the claims locally, and not the signature.
	jq -nj '[{alg: "none", typ: "JWT"}, {iss: "https://sts.windows.net/test/", iat: 1, nbf: 1,
		aud: "https://storage.azure.com", exp: (now + 3600 | floor)}, ""] |
		map(@base64) | join(".")' | tr -d = | tr +/ -_ >"$D/token"
	configure "url: 'azure://bucket', machine_role: true, ca: $D/ca.pem"
	expect 0 '' snapshot save --dir "$folder" "${to[@]}" --name first --config "$D/c.yml"
	AZURE_CLIENT_ID=unknown expect 2 'Identity not found' ls azure://bucket --config "$D/c.yml"
	program az "jq -R '{accessToken: .}' $D/token"
	REQUESTS_CA_BUNDLE=$D/ca.pem expect 0 first snapshot list azure://bucket
	AZURE_STORAGE_SERVICE_ENDPOINT=$peer expect 2 'with TLS' ls azure://bucket
}
