#!/usr/bin/env bats
# Every command that reads backups, with every form of reference, in every kind
# of location.  Without LIFEBOAT_LONG, only a directory gets the whole table, and
# the other locations get each command with two of the forms, or one on hosts.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

# The results for the snapshot "first", and for the newest state.  REF stands for
# the reference, and OUT for a new path.  A command with `-` needs a reference.
table='
ls REF cm --json                    | + | "a".*"modRevision":3  | "b".*"modRevision":5
get REF cm -n shop                  | + | v: one                | v: three
get REF cm/a --revision 4           | + | v: two                | v: two
get REF ns/shop --revision 2        | + | name: shop            | name: shop
diff REF cm --revision 3 --to-revision 4 | - | 0 removed, 1 changed | 0 removed, 1 changed
log REF cm --deletions              | + | 6 .*configmaps/a      | 6 .*configmaps/a
undelete REF cm/a --revision 5      | + | v: two                | v: two
snapshot info REF --json            | + | "revision": 3,        | "revision": 6,
snapshot export REF OUT --json      | - | "revision": 3,        | "revision": 6,
restore data-dir REF --data-dir OUT | + | revision +3           | revision +6
snapshot drill REF --json           | + | "revision": 3,        | "revision": 6,
snapshot verify REF                 | + | revision 3,           | revision 4,
snapshot extract REF OUT            | - | "revision": 3,        | "revision": 4,
snapshot fetch REF OUT              | - | first.tar.zst         | deploy-v2.tar.zst
rescue REF --dry-run --json         | - | "revision": 3,        | "revision": 4,'
names=(first.tar.zst latest first '' fir absent)

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	D=$BATS_TEST_TMPDIR bin=$etcd_root/${BUILD:-build} mock=$etcd_root/tests/scripts/mock
	files=$D/store/bucket/a version=$(etcd_versions | tail -n 1)
	PATH=$bin:$(etcd_bin "$version"):$PATH
	cd "$D" || return 1
	[ -d "$BATS_FILE_TMPDIR/files" ] || make_backups "$BATS_FILE_TMPDIR/files"
	mkdir -p store/bucket
	cp -a "$BATS_FILE_TMPDIR/files" "$files"
	echo "{dir: $D/none, destinations: [{name: nas, url: $files}]}" >config.yml
	export LIFEBOAT_CONFIG=$D/config.yml
	# No reference may select this file.
	cp "$files/first.tar.zst" latest
}

teardown() { etcd_teardown; }

put() { # KEY KIND VALUE
	etcd_ctl_at live put "/registry/$1" "{\"apiVersion\":\"v1\",\"kind\":\"$2\",
		\"metadata\":{\"name\":\"${1##*/}\"},\"data\":{\"v\":\"$3\"}}" >/dev/null
}

make_backups() { # DIRECTORY
	mkdir "$1"
	etcd_start live "$version" "$etcd_dir/live" --unsafe-no-fsync
	put namespaces/shop Namespace ''                # revision 2
	put configmaps/shop/a ConfigMap one
	lifeboat snapshot save first -q --dir "$1" --endpoints "$(etcd_url live)"
	put configmaps/shop/a ConfigMap two
	lifeboat snapshot save deploy-v2 -q --dir "$1" --endpoints "$(etcd_url live)"
	put configmaps/shop/b ConfigMap three
	etcd_ctl_at live del /registry/configmaps/shop/a        # revision 6
	"$bin/tests/etcd/follow" "$(etcd_url live)" "$1" 4 6 >/dev/null
}

check() { # COMMAND REFERENCE CODE PATTERN
	local words code=0

	read -ra words <<<"${1/REF/$2}"
	rm -rf OUT
	lifeboat "${words[@]}" >out 2>err </dev/null || code=$?
	[ ! -e OUT/manifest.json ] || cat OUT/manifest.json >>out
	[[ $code == "$3" && $(<out) =~ $4 && $(<err) != */proc/self* ]] && return
	echo "lifeboat ${words[*]}: exit code $code; expected $3 and '$4'"
	tail -n 5 out err
	wrong=1
}

is_sampled() { # COMMAND NUMBER
	[ -n "${LIFEBOAT_LONG-}" ] || [[ -n ${whole-} && $1 != *drill* ]] ||
		((($2 + BATS_TEST_NUMBER) % ${stride:-3} == 0))
}

# Each reference is PREFIX, a name, and OPTIONS.
check_table() { # PREFIX OPTIONS
	local command optional first newest name n=0

	wrong=''
	while IFS='|' read -r command optional first newest; do
		n=$((n + 1))
		# With --cluster, the drill runs on a host; see scripts/drill.bats.
		[[ $command != *drill* || $2 != --cluster* ]] || continue
		for name in "${names[@]}"; do
			is_sampled "$command" $((n++)) || continue
			[[ -n $1$name || $optional == + ]] || continue
			# For rescue, a directory is that of a member.
			[[ $command != rescue* || ! -d $1$name ]] || continue
			set -- "$1" "$2" "$1$name $2"
			[[ $command != diff* ]] || set -- "$1" "$2" "$1$name $3"
			case $name in
			fir*) check "$command" "$3" 0 "$first" ;;
			absent) check "$command" "$3" 6 '^$' ;;
			*) check "$command" "$3" 0 "$newest" ;;
			esac
		done
	done < <(sed '/^$/d; s/ *| */|/g' <<<"$table")
	check 'snapshot list REF' "$1 $2" 0 'first.*deploy-v2'
	# Without a name, undelete finds the deletion, and a kind stays a kind.
	check 'undelete REF cm/a' "$1 $2" 0 'v: two'
	check 'ls REF deploy' "$1 $2" 6 '^$'
	[ -z "$wrong" ]
}

start_host() {
	local namespaces=(unshare --map-root-user --mount --pid --net --fork --kill-child)

	"${namespaces[@]}" --mount-proc true 2>/dev/null ||
		skip "creating user namespaces is not permitted"
	export MOCK_DIR=$D/mock
	PATH=$mock/shell:$PATH
	mkdir mock
	"${namespaces[@]}" "$mock/shell/host-init" "$MOCK_DIR" >mock/log 3>&- &
	snap_register host $!
	disown $!
	until_true grep -q ready mock/log
	pgrep -P $! >mock/pid
	tar -C "$files" -c . | "$mock/shell/enter" sh -c \
		'mkdir -p /opt/rke/etcd-snapshots && tar -C /opt/rke/etcd-snapshots -xo'
}

@test "a directory" {
	whole=1 check_table "$files/" ''
	check_table '' "--dir $files"
	run -6 lifeboat snapshot verify "$folder"
}

@test "the snapshot directory" {
	echo "dir: $files" >config.yml
	check_table '' ''
	run -0 lifeboat get latest cm
	[[ $output == *"give ./latest"*"using $files/deploy-v2.tar.zst"* ]]
	run -0 lifeboat get ./latest cm
	[[ $output == *"v: one"* ]]
	run -0 lifeboat-restore get latest cm
	[[ $output == *"v: one"* ]]
	run -6 lifeboat get '' cm
}

@test "a configured destination" {
	check_table nas: ''
	check_table '' '--destination nas'
	run -0 lifeboat get nas cm
	[[ $output == *"v: three"* ]]
	run -2 lifeboat snapshot unpin nas:
}

@test "a bucket, without a configuration file" {
	unset LIFEBOAT_CONFIG
	snap_store
	check_table s3://bucket/a/ ''
	check_table '' '--destination s3://bucket/a'
	run -0 lifeboat get s3://bucket/a cm
	[[ $output == *"v: three"* ]]
}

@test "an SFTP server" {
	"$etcd_root/scripts/object-store" --list || skip "there is no rclone"
	serve_sftp
	check_table ssh://localhost/a/ ''
}

@test "the hosts of a cluster.yml" {
	long "the next test also reads from hosts"
	start_host
	echo '{kubernetes_version: v1.34.3, network: {plugin: none}, nodes:
	  [{address: 192.0.2.1, user: rke, role: [controlplane, etcd]}]}' |
		tr -d '\t' >cluster.yml
	lifeboat cert create --key-type ecdsa-p256 >/dev/null
	# Only the state of a kubeadm cluster allows hosts without Docker.
	jq '.schema = 3' cluster.lifeboat >state
	cat state >cluster.lifeboat
	stride=6 check_table '' '--cluster cluster.yml'
}

@test "the hosts of --ssh" {
	start_host
	stride=6 check_table '' '--ssh 192.0.2.1'
}
