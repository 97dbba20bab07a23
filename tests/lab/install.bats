#!/usr/bin/env bats
# `lifeboat daemon install --ssh` on two hosts that run a plain etcd, and have
# neither Lifeboat nor its libraries.  Each test continues from the previous one.
# shellcheck disable=SC2154,SC1091,SC2016

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --no-images --masters 2 --workers 0 >&2
	start_bucket
	for host in m1 m2; do
		tar -c -C "$(etcd_directory)" etcd etcdctl | on $host tar -x -C /usr/bin
		start_etcd $host m1 m2
	done
	await on m1 etcdctl put first 1
	await "$lab" run curl -fs --cacert ca.pem "$AWS_ENDPOINT_URL/minio/health/cluster"
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load lifeboat
	long "one more lab"
	cd "$BATS_FILE_TMPDIR" || return 1
	export AWS_ENDPOINT_URL=https://192.168.0.10:9000 AWS_CA_BUNDLE=ca.pem \
		AWS_SHARED_CREDENTIALS_FILE="bucket's keys"
	config=/etc/lifeboat/snapshotd.yml bucket_url=s3://backups/prod
	install=(daemon install --ssh 'm1,m2')
	everything=("${install[@]}" --destination "$bucket_url" --generate-key backup.key)
}

etcd_directory() (
	source "$root/tests/etcd/lib.sh"
	etcd_bin "$(etcd_versions | tail -n 1)"
)

start_bucket() {
	mkdir -p minio/{certs,data/backups}
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
		-subj /CN=minio -addext subjectAltName=IP:192.168.0.10 \
		-keyout minio/certs/private.key -out ca.pem 2>/dev/null
	cp ca.pem minio/certs/public.crt
	printf '[default]\naws_access_key_id=known\naws_secret_access_key=secretsecret\n' |
		install -m 600 /dev/stdin "$AWS_SHARED_CREDENTIALS_FILE"
	setsid -f "$lab" run env MINIO_ROOT_USER=known MINIO_ROOT_PASSWORD=secretsecret \
		MINIO_BROWSER=off MINIO_UPDATE=off "$("$root/scripts/object-store")/minio" \
		server --certs-dir minio/certs --address 192.168.0.10:9000 minio/data \
		>minio.log 2>&1 </dev/null 3>&-
}

start_etcd() { # HOST MEMBER...
	local own=http://192.168.0.1${1#m} member members=

	for member in "${@:2}"; do members+=,$member=http://192.168.0.1${member#m}:2380; done
	on "$1" 'cat >/etc/systemd/system/etcd.service
		systemctl daemon-reload; systemctl restart etcd' <<-END
	[Service]
	ExecStart=/usr/bin/etcd --name $1 --data-dir /var/lib/etcd/of-$(($# - 1)) \
	 --listen-client-urls $own:2379,http://127.0.0.1:2379 \
	 --advertise-client-urls $own:2379 --listen-peer-urls $own:2380 \
	 --initial-advertise-peer-urls $own:2380 --initial-cluster ${members#,}
	END
}

files() { # HOST
	on "$1" 'find /etc/lifeboat /usr/local/{bin,lib}/lifeboat* -type f \
		-exec cksum {} + 2>/dev/null | sort -k 3'
}
pid() { on "$1" systemctl show -P MainPID lifeboat-snapshotd; } # HOST
state() { for host in m1 m2; do files $host; pid $host; done; }

@test "a dry run, or an obstacle on any host, changes nothing" {
	before=$(state)
	expect 0 "${everything[@]}" --dry-run
	[[ $output == *m2*"would create $config"*'would create the age key'* ]]
	on m2 systemctl mask lifeboat-snapshotd
	expect 4 "${everything[@]}"
	[[ $output == *m2*masked*'no host was changed'* ]]
	on m2 systemctl unmask lifeboat-snapshotd
	AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=wrong expect 1 "${everything[@]}"
	[[ $output == *"cannot copy to destination '$bucket_url'"* && $output != */proc/* ]]
	[ "$(state)" = "$before" ]
	[ ! -e backup.key ]
}

@test "one command leads to encrypted copies that the printed options open" {
	on m1 'echo "Defaults log_input, log_output, !compress_io" >/etc/sudoers.d/log'
	command=$(source "$root/tests/etcd/pages.sh"
		step 1 docs/backup.md 'Set up the whole cluster')
	run -0 eval "${command/cp1,cp2,cp3/m1,m2}"
	echo "$output" >&2
	rebuild=$(grep 'lifeboat restore rebuild' <<<"$output")
	[[ $rebuild == *" restore rebuild $bucket_url --identity $PWD/backup.key --signer ed25519:"*" --ssh m1,m2" ]]
	run -0 lifeboat snapshot list --destination "$bucket_url" --quiet
	[[ $output == *-m1-*.age* && $output == *-m2-*.age* ]]

	# A second run reads the signing key from the hosts.
	lifeboat "${install[@]}"
	signing_key=$(on m1 sed -n 2p /etc/lifeboat/signing.key)
	[ "$(on m2 sed -n 2p /etc/lifeboat/signing.key)" = "$signing_key" ]
	on m1 'grep -rq -e --recipients /var/log/sudo-io'
	run -1 on m1 'grep -rE "secretsecret|AGE-SECRET-KEY-1[0-9A-Z]" /var/log/sudo-io'
	run -1 on m1 "grep -rF '$signing_key' /var/log/sudo-io"
	on m1 'rm /etc/sudoers.d/log; lifeboat status'
	[ "$(on m1 'stat -c %a /etc/lifeboat/*.keys')" = 600 ]

	unset "${!AWS_@}"
	cd /
	rebuild=${rebuild% --ssh *}
	eval "${rebuild/restore rebuild/snapshot info}"
}

@test "the same command restarts nothing" {
	before=$(state; cat backup.key)
	lifeboat "${everything[@]}" --json >events
	jq -es 'any(.host == "m2") and any(.rebuild) and last.event == "end"' events
	on m1 lifeboat daemon install --destination "$bucket_url"
	[ "$(state; cat backup.key)" = "$before" ]
}

@test "a failure rolls that host back, and leaves the next one alone" {
	before=$(files m1; files m2; pid m2)
	expect 1 "${install[@]}" --dir /usr/local/share
	[[ $output == *Read-only*'rolled back'*'0 of 2 hosts'* ]]
	[ "$(files m1; files m2; pid m2)" = "$before" ]
	on m1 lifeboat status
}

@test "an upgrade under load leaves no gap in the change log" {
	mkdir new
	cp "$root"/build/lifeboat{,-onhost} new
	echo newer >>new/lifeboat
	on m1 "systemd-run -u load timeout 300 sh -c \
		'while sleep 0.3; do etcdctl put load 1; done'"
	"$lab" run new/lifeboat "${install[@]}" --interval 3h
	on m1 systemctl stop load
	for host in m1 m2; do
		on $host 'cat /usr/local/lib/lifeboat-runtime/*/lifeboat' | cmp - new/lifeboat
		on $host "grep -x 'interval: \"3h\"' $config"
		on $host lifeboat status --json |
			jq -e '.changes.gaps == 0 and (.recoveryWindows | length) == 1'
	done
	# A drill starts the program again, which needs the same libraries.
	on m1 lifeboat snapshot drill --identity - <backup.key
}

@test "a restored etcd gets its first copy, with or without the old snapshots" {
	on m2 systemctl stop lifeboat-snapshotd
	on m1 'lifeboat snapshot save --recipients= --to= --dir /root old &&
		systemctl stop lifeboat-snapshotd etcd &&
		lifeboat restore data-dir /root/old.tar.zst --accept-unsigned \
			--data-dir /var/lib/etcd/of-1 \
			--name m1 --initial-cluster m1=http://192.168.0.11:2380 \
			--initial-advertise-peer-urls http://192.168.0.11:2380 \
			--bump-revision 1000000000000 --mark-compacted'
	start_etcd m1 m1
	await on m1 etcdctl put restored 1
	# This is the request that a rebuild sends.
	for dir in /opt/rke/etcd-snapshots /srv/new/snapshots; do
		run -0 on m1 "printf 'r\\0' >request
			time lifeboat daemon install --request --dir $dir <request"
		echo "$output" >&2
		[[ $output == *"copied "*"-m1-"*" to $bucket_url"* ]]
		on m1 lifeboat status
	done
	expect 4 "${install[@]}"
	[[ $output == *'different etcd clusters'* ]]
}

@test "uninstalling also removes the libraries" {
	on m1 lifeboat daemon uninstall
	[[ $(files m1) != */usr/local* ]]
}
