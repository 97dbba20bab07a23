# Azurite, the emulator of Azure Blob Storage.  Source lib.sh and snap.bash first.
# shellcheck disable=SC2154

# Print an account SAS with PERMISSIONS, such as rwdl.
azure_sas() { # PERMISSIONS [EXPIRY]
	local end signature

	end=$(date -u -d "${2:-1 year}" +%FT%TZ)
	signature=$(printf '%s\n' acct "$1" b sco '' "$end" '' '' 2019-12-12 |
		openssl dgst -sha256 -hmac secretsecret0 -binary | base64 | jq -Rr @uri)
	echo "sv=2019-12-12&ss=b&srt=sco&sp=$1&se=${end//:/%3A}&sig=$signature"
}

azure_curl() { # PATH QUERY [ARG...]
	curl -fsSk --noproxy '*' "${@:3}" "$store/$1?${2:+$2&}$(azure_sas rwdlc)"
}

# Start the server "azurite" with the container "bucket".  Set $store to the URL
# of its account, and export the variables that open azure://bucket.
start_azurite() { # [OPTION...]
	local bin port scheme=http D=${BATS_TEST_TMPDIR:-$BATS_FILE_TMPDIR}

	bin=$("$etcd_root/scripts/azurite" --list) ||
		skip "there is no Azurite; see scripts/azurite"
	port=$(etcd_ports 1)
	[[ $* != *--cert* ]] || scheme=https
	store=$scheme://127.0.0.1:$port/acct
	AZURE_STORAGE_KEY=$(printf secretsecret0 | base64)
	export AZURE_STORAGE_KEY AZURE_STORAGE_ACCOUNT=acct AZURE_STORAGE_SERVICE_ENDPOINT=$store
	unset AZURE_STORAGE_SAS_TOKEN
	mkdir -p "$D/azurite"
	AZURITE_ACCOUNTS=acct:$AZURE_STORAGE_KEY "$bin/azurite-blob" --disableTelemetry \
		--silent --blobHost 127.0.0.1 --blobPort "$port" --location "$D/azurite" "$@" \
		>"$D/azurite.log" 2>&1 </dev/null 3>&- &
	snap_register azurite $!
	disown $!
	azure_curl bucket restype=container -X PUT -H 'Content-Length: 0' \
		--retry 180 --retry-delay 1 --retry-connrefused --no-show-error
}
