#!/usr/bin/env bats
# What users of kubectl and etcdctl type works, and hints keep their options.
# shellcheck disable=SC2030,SC2031,SC2154,SC1091

put() { # NAMESPACE NAME APP
	etcd_ctl_at s put "/registry/configmaps/$1/$2" '{"apiVersion": "v1",
		"kind": "ConfigMap", "metadata": {"name": "'"$2"'",
		"namespace": "'"$1"'", "labels": {"app": "'"$3"'"}}}' >/dev/null
}

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_TMPDIR" || return 1
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	etcd_start s "$(etcd_versions | tail -n 1)" "$etcd_dir/s" --unsafe-no-fsync
	put shop prices web
	put shop hours db
	put default prices web
	mkdir backups
	printf '%s\n' "dir: $PWD/backups" "endpoints: $(etcd_url s)" >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	lifeboat snapshot save first
}

teardown() { etcd_teardown; }

names() { sed -n 's/^  name: //p' | xargs; }

@test "the selections and formats of kubectl work" {
	lifeboat get cm/prices -n shop -o json >want
	lifeboat get cm/prices -nshop -o=json | cmp - want
	lifeboat get cm prices -n=shop --json | cmp - want
	[ "$(lifeboat get cm/prices -nshop -oyaml | names)" = prices ]
	run -2 lifeboat get cm/prices -namespace shop

	[ "$(lifeboat get cm -n shop -o name | xargs)" = "configmaps/hours configmaps/prices" ]
	[ "$(lifeboat ls cm -n shop -oname -l app=db)" = configmaps/hours ]
	[ "$(lifeboat get cm -n shop -l 'app notin (db)' | names)" = prices ]
	run -6 lifeboat ls cm -l app=none
	run -2 lifeboat ls cm -l 'app in'
	[[ $(lifeboat get cm -A -o wide) == NAMESPACE*default*shop* ]]
	[[ $(lifeboat ls cm -A --no-headers) == default* ]]
	[ "$(lifeboat ls cm -n shop -o json)" = "$(lifeboat ls cm -n shop --json)" ]
	[ "$(lifeboat snapshot list -o json | jq -r '.[].file')" = first.tar.zst ]

	# Each object is a document of its own.
	for selection in 'get cm prices hours -n shop' 'get first cm/prices cm/hours -n shop' \
		'get cm/prices -A' 'undelete first cm/prices -n shop -n default'; do
		# shellcheck disable=SC2086  # a list of words
		lifeboat $selection >objects
		[ "$(grep -c '^kind: ConfigMap' objects)" -eq 2 ]
		[ "$(grep -cx -e --- objects)" -eq 1 ]
	done
	run -6 lifeboat get cm prices absent -n shop
	run -0 --separate-stderr lifeboat get cm/prices
	[[ $output == *"namespace: default"* && $stderr == *"-A also prints the object in 'shop'"* ]]
}

@test "small results are available as JSON, and times have a zone that --at accepts" {
	[ "$(lifeboat snapshot pin first --json | jq -c '[.file, .pinned]')" = '["first.tar.zst",true]' ]
	[ "$(lifeboat snapshot unpin first --json | jq .pinned)" = false ]
	lifeboat snapshot extract first parts --json >extracted
	lifeboat snapshot fetch first copy.tar.zst --dir backups --json >>extracted
	[ "$(jq -r '"\(.bytes) \(.file)"' extracted)" = \
		"$(jq -r .file extracted | xargs stat -c '%s %n')" ]
	[ "$(wc -l <extracted)" -ge 3 ]

	taken=$(TZ=XXX-5:30 lifeboat snapshot list | grep -oE '20[0-9-]+ [0-9:]+\+05:30')
	[ "$(date -u -d "$taken" +%T)Z" = \
		"$(TZ=UTC lifeboat snapshot list | grep -oE '[0-9:]+Z ' | xargs)" ]
	run lifeboat ls --at "$taken"
	[ "$status" -ne 2 ]
}

@test "a hint repeats the source and the key" {
	age-keygen -o 'my key' 2>/dev/null
	mv backups elsewhere
	for source in '--dir elsewhere' elsewhere/latest; do
		# shellcheck disable=SC2086  # one or two words
		run -6 lifeboat ls $source -n blog --identity 'my key'
		[[ $output == *"'lifeboat undelete -n blog --dir elsewhere --identity 'my key''"* ]]
	done
	run -0 lifeboat undelete --help
	[[ $output == *--apply*"source options:"*--destination*"key options:"*--identity* ]]
}

@test "the user and the password of etcdctl's variables are used, and never shown" {
	etcd_ctl_at s user add root:hunter:2
	etcd_ctl_at s auth enable
	run ! lifeboat snapshot save
	ETCDCTL_USER=root:hunter:2 lifeboat snapshot save
	ETCDCTL_USER=root ETCDCTL_PASSWORD=hunter:2 lifeboat member list -e "$(etcd_url s)"
	ETCDCTL_USER=root run -2 lifeboat snapshot save
	ETCDCTL_USER=root:hunter:3 run ! lifeboat snapshot save
	[[ $output != *hunter* ]]
	ETCDCTL_USER=root:hunter:2 run -0 lifeboat daemon check --print-config
	[[ $output != *hunter* ]]
}
