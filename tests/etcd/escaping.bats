#!/usr/bin/env bats
# Text from a backup never reaches the terminal with its control characters.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
	echo "dir: $folder" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
}

teardown() { etcd_teardown; }

# Each ~ stands for an escape character.
put() { etcd_ctl_at s put "/registry/${1//\~/$'\e'}" "${2//\~/\\u001b}"; }

@test "no command prints the control characters in keys, values or member names" {
	etcd_start s "$(etcd_versions | tail -n 1)" "$etcd_dir/s" --unsafe-no-fsync
	snap_to s
	save --name empty
	snap_run daemon --interval 12h --jitter 0s
	until_true logged following
	put 'secrets/shop/s~' $'k8s:enc:aescbc:v1:key\e:0123456789abcdef'
	put 'pods/shop/bad' $'{"a":\e'
	put 'ex~.org/runs~/n~/r~' '{"apiVersion":"ex~.org/v1","kind":"~Run",
		"metadata":{"name":"r~"},"status":{"phase":"Done"}}'
	put 'configmaps/n~/c' '{"apiVersion":"v1","kind":"ConfigMap","data":{"k~":"v~"},
		"metadata":{"name":"c","managedFields":[{"manager":"m~"}]}}'
	until_true lifeboat get latest configmaps/c -A
	etcd_ctl_at s snapshot save full.db
	etcd_stop s
	lifeboat restore data-dir full.db --data-dir named --name ESCAPE \
		--initial-cluster ESCAPE=http://localhost:2380 --quiet
	sed -i 's/ESCAPE/\\u001b/g' named/member/snap/db

	failed=0
	while read -ra words; do
		run lifeboat "${words[@]}"
		[[ $status -ne 2 && -n $output && $output != *$'\e'* ]] ||
			{ echo "${words[*]}: ${output@Q}"; failed=1; }
	done <<-END
	snapshot info latest
	snapshot info named/member/snap/db
	snapshot list
	snapshot verify empty
	ls latest
	ls latest -n n
	ls latest runs
	ls latest --revision 3
	get latest configmaps -A
	get latest configmaps/c -n shop
	get latest secrets -n shop --show-secrets
	diff empty latest --patch --show-secrets
	log latest --patch --show-secrets
	log latest --top
	undelete latest
	rescue $etcd_dir/s/s/data --dry-run
	doctor named
	restore data-dir full.db --data-dir new
	END
	[ $failed -eq 0 ]
}
