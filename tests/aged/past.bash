# shellcheck shell=bash
# Certificates and backups from months ago.  Real programs create them, with a
# clock that is set back.

hours_ago() { # HOURS COMMAND...
	NO_FAKE_STAT=1 FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME=-$1h \
		LD_PRELOAD=/usr/\$LIB/faketime/libfaketimeMT.so.1 "${@:2}"
}

# Write PATH.crt and PATH.key.
create_old_ca() { # DAYS PATH NAME
	mkdir -p "$(dirname "$2")"
	hours_ago $(($1 * 24)) openssl req -x509 -newkey rsa:2048 -nodes -days 3650 \
		-subj "/CN=$3" -addext keyUsage=critical,digitalSignature,keyCertSign \
		-keyout "$2.key" -out "$2.crt" 2>/dev/null
}

# Print a certificate like the one in FILE, which also has its key.
backdate_certificate() { # DAYS FILE CA_PATH
	openssl x509 -x509toreq -copy_extensions copy -in "$2" -key "$2" |
		hours_ago $(($1 * 24)) openssl x509 -req -copy_extensions copy \
			-CA "$3.crt" -CAkey "$3.key" -days 365 2>/dev/null
}

# Save COUNT snapshots of a running etcd, HOURS apart, up to HOURS ago.
save_old_snapshots() { # COUNT HOURS LIFEBOAT OPTION...
	local n

	for ((n = $1; n > 0; n--)); do
		hours_ago $((n * $2)) "$3" snapshot save "${@:4}" >/dev/null || return 1
	done
}

# Upload backups to MinIO, as if that had happened at the time in their names.
upload_as_old() { # DIR URL CURL_OPTION...
	local file t

	for file in "$1"/2*; do
		t=${file##*/}
		t=${t::4}-${t:4:2}-${t:6:5}:${t:11:2}:${t:13:3}
		curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 "${@:3}" -T "$file" \
			-H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
			-H "x-amz-meta-sha256: $(sha256sum <"$file" | cut -c -64)" \
			-H "x-minio-source-mtime: $t" "$2/${file##*/}" || return 1
	done
}
