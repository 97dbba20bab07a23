#!/usr/bin/env bats
# The lifeboat command against a real etcd.
# Set by run, lib.sh and snap.bash; each test is a shell of its own.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	lifeboat=$etcd_root/${BUILD:-build}/lifeboat
	version=$(etcd_versions | tail -n 1)
	cd "$BATS_TEST_TMPDIR" || return 1
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	mkdir nas
	cat >c.yml <<-END
	endpoints: $(etcd_url s)
	dir: $folder
	listen: 127.0.0.1:$(etcd_ports 1)
	interval: 1h
	retention: 7d
	destinations: [{name: nas, url: $PWD/nas}]
	END
	export LIFEBOAT_CONFIG=$PWD/c.yml
}

teardown() { etcd_teardown; }

put() { # NAME
	etcd_ctl_at s put "/registry/configmaps/shop/$1" \
		'{"apiVersion":"v1","kind":"ConfigMap",
		"metadata":{"name":"'"$1"'","namespace":"shop"}}' >/dev/null
}

@test "save, inspect, drill and restore" {
	put prices
	"$lifeboat" snapshot save first
	etcd_ctl_at s del /registry/configmaps/shop/prices
	"$lifeboat" snapshot save --name second --low-priority
	run -0 "$lifeboat" snapshot list --destination nas --quiet
	[[ $output == *first*second* ]]
	"$lifeboat" snapshot verify
	"$lifeboat" snapshot compare
	"$lifeboat" snapshot compare first
	run -6 "$lifeboat" snapshot compare frist
	[[ $output == *"no snapshot 'frist'"* ]]
	"$lifeboat" snapshot prune --dry-run
	"$lifeboat" snapshot drill first --etcd "$(etcd_bin "$version")/etcd"
	run -0 "$lifeboat" diff first second
	[[ $output == *"- "*prices* ]]
	run -0 "$lifeboat" get first configmap/prices -n shop -o json
	[[ $output == *'"prices"'* ]]
	run -0 "$lifeboat" undelete first second -n shop
	[[ $output == *"name: prices"* ]]
	"$lifeboat" snapshot extract first parts
	"$lifeboat" restore data-dir parts/db --data-dir data --skip-hash-check
	[ -s data/member/snap/db ]
}

log_shows() { "$lifeboat" log 2>/dev/null | grep -q "$1"; }

@test "the daemon records changes, and reloads its configuration" {
	"$lifeboat" daemon check
	log=$PWD/daemon.log
	"$lifeboat" daemon run --jitter 0 >"$log" 2>&1 </dev/null 3>&- &
	daemon=$!
	snap_register daemon $daemon
	until_true "$lifeboat" snapshot verify latest
	put late
	until_true log_shows late
	run -0 "$lifeboat" ls latest -n shop
	[[ $output == *late* ]]
	etcd_ctl_at s del /registry/configmaps/shop/late
	until_true log_shows delete
	run -0 "$lifeboat" undelete latest -n shop --dir "$folder" --revision 2
	[[ $output == *"name: late"* ]]
	until_true "$lifeboat" status
	echo 'intervall: 2h' >>c.yml
	kill -HUP $daemon
	until_true logged "did you mean 'interval'"
	kill $daemon
	snap_wait
	[ "$status" -eq 0 ]
}

@test "members are listed and replaced by --endpoints, despite a cluster.yml" {
	echo 'nodes: []' >cluster.yml
	run -0 "$lifeboat" member list --endpoints "$(etcd_url s)"
	[[ $output == *$'\n's\ *leader* ]]
	run -4 "$lifeboat" member replace s --endpoints "$(etcd_url s)"
	run -6 "$lifeboat" member replace nobody --endpoints "$(etcd_url s)"
}

@test "a command never falls back to another location than the given one" {
	put prices
	"$lifeboat" snapshot save first
	etcd_ctl_at s del /registry/configmaps/shop/prices
	"$lifeboat" snapshot save second
	# The local copy is intact, and the one in the destination is gone.
	mv nas/second.tar.zst .
	run -6 "$lifeboat" snapshot verify nas:second.tar.zst
	run -6 "$lifeboat" undelete first.tar.zst second -n shop --destination nas
	mkdir -p elsewhere/nas
	cd elsewhere
	run -0 "$lifeboat" snapshot list nas: --quiet
	[[ $output == *first* ]]
	run -2 "$lifeboat" snapshot fetch first --dir "$folder" --cluster c.yml
	echo 'nodes: []' >cluster.yml
	run -2 "$lifeboat" member replace s --start true
	[[ $output == *"--start needs --endpoints"* ]]
	LIFEBOAT_CONFIG=typo.yml run -6 "$lifeboat" ls latest
	[[ $output == *"'typo.yml', which does not exist"* ]]
}

@test "a URL gets the settings of the destination that has it" {
	mkdir -p store/bucket/a
	cp -r "$etcd_root/tests/data/released/6c1e28a/changes" store/bucket/a/old
	snap_store
	printf '%s\n' '[default]' aws_access_key_id=known \
		aws_secret_access_key=secret >keys
	chmod 600 keys
	entry="url: s3://bucket/a/, endpoint: '$store', credentials_file: $PWD/keys"
	sed -i "s|^destinations:.*|destinations:\n- {name: minio, $entry}|" c.yml
	# These reach the same server, which rejects the key.
	export AWS_SECRET_ACCESS_KEY=wrong
	put prices
	"$lifeboat" snapshot save first
	rm "$folder/first.tar.zst"
	run -0 "$lifeboat" snapshot list --destination s3://bucket/a
	[[ $output == *first* ]]
	run -0 "$lifeboat" ls first -n shop --destination s3://bucket/a
	[[ $output == *prices* ]]
	"$lifeboat" snapshot fetch s3://bucket/a/latest
	"$lifeboat" restore data-dir s3://bucket/a/first --data-dir data
	# log cannot tell from the URL whether its last part is a snapshot.
	"$lifeboat" log --json store/bucket/a/old >want
	[ -s want ]
	"$lifeboat" log --json s3://bucket/a/old | diff want -
	"$lifeboat" log 20261226T155256Z-m1-r000000000001 --json \
		--destination s3://bucket/a/old | diff want -
	echo "- {name: other, $entry}" >>c.yml
	run -2 "$lifeboat" ls s3://bucket/a/first
	[[ $output == *"several destinations have the URL 's3://bucket/a'"* ]]
	run -2 "$lifeboat" snapshot list s3://bucket/a
	[[ $output == *"several destinations have the URL 's3://bucket/a'"* ]]
	"$lifeboat" ls other:first
}

@test "names in a destination are abbreviated like local ones" {
	put prices
	"$lifeboat" snapshot save first
	"$lifeboat" snapshot save configmaps-moved
	etcd_ctl_at s del /registry/configmaps/shop/prices
	"$lifeboat" snapshot save second
	rm "$folder"/*.tar.zst
	"$lifeboat" snapshot info nas:fir
	for where in nas "$PWD/nas"; do
		run -0 "$lifeboat" diff first second --destination "$where"
		[[ $output == *"- "*prices* ]]
		run -0 "$lifeboat" undelete first second -n shop --destination "$where"
		[[ $output == *"name: prices"* ]]
		# A kind takes precedence over a snapshot whose name starts with it.
		run -0 "$lifeboat" undelete first configmaps -n shop --destination "$where"
		[[ $output == *"name: prices"* && $output != *configmaps-moved* ]]
		run -6 "$lifeboat" undelete first secnod -n shop --destination "$where"
		[[ $output == *"no snapshot 'secnod'"* ]]
	done
	cp nas/first.tar.zst nas/final.tar.zst
	run -2 "$lifeboat" ls nas:fi
	[[ $output == *"ambiguous name: 2 files in 'nas'"* ]]
}

@test "a missing destination is not called a snapshot directory" {
	rmdir nas
	for command in "snapshot list nas:" "ls nas:latest" "log nas:" \
		"ls latest --destination $PWD/nas"; do
		# shellcheck disable=SC2086  # words
		run -6 "$lifeboat" $command
		[[ $output == *"destination directory '$PWD/nas' does not exist"* ]]
	done
}
