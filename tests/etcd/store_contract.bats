#!/usr/bin/env bats
# Every store must pass the same two tests: store_contract.c, and a backup with a
# recovery. `daemon check` must report a store that would not pass them.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

load one

setup() {
	one_setup
	source "$BATS_TEST_DIRNAME/stores.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	lifeboat=${restore%-restore}
	manual=docs/reference/providers.md
	unset "${!AWS_@}"
	export AWS_{SHARED_CREDENTIALS,CONFIG}_FILE="$D/none" AWS_EC2_METADATA_DISABLED=true
	export LIFEBOAT_CONFIG=$D/c.yml
	mkdir "$D/nas"
}

configure() { # URL [KEYS]
	printf '%s\n' "dir: $folder" "endpoints: ${to[1]}" \
		"destinations: [{name: far, url: '$1', changes_every: 100ms, ${2-}}]" \
		>"$LIFEBOAT_CONFIG"
}

listed() { "$lifeboat" snapshot list --destination far --json | jq -r "$1"; }
has() { "$lifeboat" ls "${@:2}" 2>/dev/null | grep -qw "$1"; } # KEY SOURCE...

# Copy a snapshot and two changes, and then lose the host's files.
back_up() {
	run -0 "$lifeboat" daemon check
	[[ $output == *"the configuration is valid"* ]]
	run -0 "$lifeboat" snapshot save old
	[[ $output == *"copied to 'far'"* ]]
	saved_at=$EPOCHSECONDS
	snap_run daemon --interval 1d --jitter 0s --listen off
	until_true logged following
	for key in {early,late}"$BATS_TEST_NUMBER"; do
		revision=$("$probe" "${to[@]}" put "$key" 1 | cut -d = -f 2)
		until_true has "$key" far:latest
	done
	etcd_kill_and_drain daemon
	run ! logged 'failed\|repaired'
	mv "$folder" "$D/lost"
}

recover() {
	run -0 "$lifeboat" snapshot list --destination far
	[[ $output == *"old.tar.zst "*" verified "*"recovery window: "* ]]
	"$lifeboat" snapshot fetch far:old "$D/old.tar.zst"
	cmp "$D/old.tar.zst" "$D/lost/old.tar.zst"
	run -0 --separate-stderr "$lifeboat" ls far:latest --revision $((revision - 1))
	[[ $output == *"${key/late/early}"* && $output != *"$key"* ]]
	"$lifeboat" restore data-dir far:latest --data-dir "$D/data"
	has "$key" "$D/data/member/snap/db"
}

prune() {
	local rules=(--destination far --keep 1 --keep-at-least 1 --retention 0 --delete-named)

	mv "$D/lost" "$folder"
	# Snapshots from the same second are equally new.
	until [ "$EPOCHSECONDS" -gt "$saved_at" ]; do sleep 0.05; done
	"$lifeboat" snapshot save new
	"$lifeboat" snapshot pin far:old
	"$lifeboat" snapshot prune "${rules[@]}"
	[ "$(listed '.[] | select(.pinned).file')" = old.tar.zst ]
	"$lifeboat" snapshot unpin far:old
	"$lifeboat" snapshot prune "${rules[@]}"
	run -0 listed '.[].file'
	[[ $output == *new.tar.zst* && $output != *old.tar.zst* ]]
	"$lifeboat" snapshot verify --destination far
	has "$key" far:latest
}

conforms() { # URL [KEYS]
	configure "$@"
	"${probe%/*}/store_contract" "$LIFEBOAT_CONFIG" far
	back_up
	recover
	prune
}

rejects_a_wrong_key() {
	AWS_SECRET_ACCESS_KEY=wrong AZURE_STORAGE_KEY=d3Jvbmch run -2 "$lifeboat" daemon check
	[[ $output == *"cannot copy to destination 'far'"*"hint: "* ]]
}

# Print the manual's policy for the test bucket, with the matching statements.
policy() { # PATTERN
	step 1 "$manual" 'IAM policy' | sed 's/:backups/:bucket/' |
		jq -c --arg id "$1" '.Statement |= map(select(.Sid | test($id)))'
}

enable_versioning() {
	s3_send PUT 'bucket?versioning=' \
		'<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
}

# Apply the first COUNT lifecycle rules of the manual, in the XML of the S3 API.
apply_lifecycle() { # COUNT
	s3_send PUT 'bucket?lifecycle=' "$(page "$manual" 'Lifecycle rules' json | tr -d '\0' |
		jq -sj --argjson n "$1" 'def xml: if type == "object" then to_entries |
			map("<\(.key)>\(.value | xml)</\(.key)>") | add else . end;
		{LifecycleConfiguration: [.[:$n][] | (.Rules // [.])[] | {Rule: .} | xml] |
			add} | xml')"
	[ "$(s3_send GET 'bucket?lifecycle=' '' | grep -o '<Rule>' | wc -l)" -eq "$1" ]
}

# Print the distinct lifecycle rules by which MinIO will expire the objects.
expiries() {
	local name

	for name in $(s3_curl "$store/bucket" | grep -oP '(?<=<Key>)[^<]+'); do
		s3_curl -I "$store/bucket/$name" | grep -oP 'rule-id="\K[^"]+' || echo never
	done | sort -u
}

# ---- the contract

@test "a directory conforms" {
	conforms "$D/nas"
}

@test "OpenSSH conforms" {
	need_server openssh
	sftp_through "$bin/sftp-server"
	conforms "ssh://localhost$D/nas"
}

@test "MinIO conforms, with the manual's policy and lifecycle rule" {
	start_minio
	assume_policy "$(policy .)"
	enable_versioning
	apply_lifecycle 1
	conforms s3://bucket/prod/ "credentials_file: $D/keys"
	has "$key" far:latest --versions-at "$(date -u +%FT%T.%3NZ)"
	[ "$(expiries)" = never ]
	configure s3://bucket/production "credentials_file: $D/keys"
	run -2 "$lifeboat" daemon check
	configure s3://bucket/prod
	rejects_a_wrong_key
}

@test "the manual's reduced policies suffice for append_only and for a recovery" {
	long "another store"
	start_minio
	assume_policy "$(policy 'List|Read|Write')"
	apply_lifecycle 2
	configure s3://bucket/prod "credentials_file: $D/keys, append_only: true"
	back_up
	[ "$(expiries)" = lifeboat-append-only ]
	"$lifeboat" snapshot drill --destination far --etcd "$etcd"
	assume_policy "$(policy 'List|Read')"
	recover
}

@test "SeaweedFS conforms" {
	long "another store"
	start_seaweedfs
	conforms s3://bucket/a/b
	rejects_a_wrong_key
	rm -f "${sockets[@]}"
}

@test "Ceph RGW conforms, with a listing that is limited to the prefix" {
	long "another store"
	start_ceph
	ceph_add_user limited
	s3_send PUT 'bucket?policy=' "$(policy . | jq '
		.Statement[].Principal.AWS = ["arn:aws:iam:::user/limited"] |
		.Statement[0].Condition.StringLike["s3:prefix"] = "prod/*"')"
	apply_lifecycle 1
	export AWS_ACCESS_KEY_ID=limited
	conforms s3://bucket/prod
	rejects_a_wrong_key
	"${ceph[@]}" radosgw-admin quota set --bucket bucket --max-size 1M
	"${ceph[@]}" radosgw-admin quota enable --bucket bucket
	run -2 "$lifeboat" daemon check
	[[ $output == *QuotaExceeded* ]]
}

@test "Azurite conforms" {
	long "another store"
	source "$BATS_TEST_DIRNAME/azurite.bash"
	start_azurite
	conforms azure://bucket/prod
	rejects_a_wrong_key
}

imitate() { # SCENARIO
	start_peer "$1"
	export AWS_ENDPOINT_URL=$peer
}

@test "an imitation of Amazon S3 with Object Lock conforms" {
	long "another store"
	start_minio
	make_locked
	imitate locked
	conforms s3://locked
}

@test "an imitation of Cloudflare R2 conforms" {
	long "another store"
	start_minio
	imitate r2
	conforms s3://bucket/prod 'region: auto'
	rejects_a_wrong_key
}

@test "an imitation of Google Cloud Storage conforms, and generations are refused" {
	long "another store"
	start_minio
	imitate gcs
	conforms s3://bucket/prod 'region: auto'
	rejects_a_wrong_key
	enable_versioning
	run -1 "$lifeboat" ls far:latest --versions-at "$(date -u +%FT%T.%3NZ)"
	[[ $output == *"no version ID"* ]]
}

# ---- stores with limits

@test "daemon check reports a size limit and a quota, and aborts its upload" {
	start_minio
	configure s3://bucket
	imitate small
	run -2 "$lifeboat" daemon check
	[[ $output == *"HTTP 413"*"hint: "*client_max_body_size* ]]
	grep -F "$(grep -o 'bodies of [0-9]* MiB' <<<"$output")" "$etcd_root/$manual"
	etcd_kill peer
	echo PUT >"$D/denied"
	DENIED_FILE=$D/denied DENIED_CODE=QuotaExceeded imitate denying
	run -2 "$lifeboat" daemon check
	[[ $output == *"is full"* ]]
	run -0 s3_curl "$store/bucket?prefix=.lifeboat-check&uploads="
	[[ $output != *"<UploadId>"* ]]
}

@test "daemon check reports an SFTP server that is full or cannot append" {
	need_server openssh
	configure "ssh://localhost$D/nas"
	sftp_through env --ignore-signal=XFSZ prlimit --fsize=100000 "$bin/sftp-server"
	run -2 "$lifeboat" daemon check
	[[ $output == *full* ]]
	need_server minio
	sftp_through "$bin/rclone" serve sftp --stdio --config "$D/none" "$D"
	configure ssh://localhost/nas
	run -2 "$lifeboat" daemon check
	[[ $output == *"cannot append"*snapshots_only* ]]
	configure ssh://localhost/nas 'snapshots_only: true'
	run -0 "$lifeboat" daemon check
	[[ $output == *"the configuration is valid"* ]]
	[ -z "$(ls -A "$D/nas")" ]
}

@test "pinning deletes nothing in an append_only destination" {
	configure "$D/nas" 'append_only: true'
	"$lifeboat" snapshot save old
	"$lifeboat" snapshot pin old
	before=$(sums "$D/nas")
	"$lifeboat" snapshot pin far:old
	run -0 "$lifeboat" snapshot unpin old
	[[ $output == *"keeps its pins"* ]]
	[ "$(sums "$D/nas")" = "$before" ]
	[ "$(listed '.[].pinned')" = true ]
}
