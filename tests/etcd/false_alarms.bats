#!/usr/bin/env bats
# No command reports a problem with an undamaged etcd that has authentication.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/false_alarms.bash"
	etcd_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
}

teardown() { etcd_teardown; }

ctl() { etcd_ctl_at one "$@"; }

start() { # VERSION [OPTION...]
	mkdir "$BATS_TEST_TMPDIR/$1"
	cd "$BATS_TEST_TMPDIR/$1" || return 1
	etcd_start one "$1" "$etcd_dir" --unsafe-no-fsync "${@:2}" -- --bcrypt-cost 4
	ctl put /app/before x
	ctl role add root
}

@test "no false alarm with passwords and a restricted user" {
	for v in $(etcd_versions); do
		unset ETCDCTL_USER
		start "$v"
		ctl role add app
		ctl role grant-permission app readwrite /app/ --from-key
		for user in root app; do
			ctl user add $user:secret
			ctl user grant-role $user $user
		done
		ctl auth enable
		export ETCDCTL_USER=root:secret
		install -m 600 <(echo secret) password
		login=(--user root --password-file password)
		no_alarm_while_running one 'user: root' "password_file: $PWD/password"
		ETCDCTL_USER=app:secret run ! ctl put /a-forbidden-key x
		ETCDCTL_USER=app:secret ctl put /app/after x
		no_alarm_when_stopped one

		# Only the drill's copy is without authentication.
		rm -r "$(etcd_home one)/data"
		lifeboat restore data-dir backups/latest --identity key \
			--data-dir "$(etcd_home one)/data"
		etcd_relaunch one
		etcd_wait one
		ETCDCTL_USER='' run ! ctl get /app/before
		ETCDCTL_USER=app:secret ctl put /app/restored x
		etcd_kill one
	done
}

@test "a drill does not retry an authentication error" {
	v=$(etcd_versions | tail -n 1)
	start "$v"
	lifeboat snapshot save --dir . --endpoints "$(etcd_url one)"
	ctl user add root:secret
	ctl user grant-role root root
	ctl auth enable
	etcd_stop one
	printf '#!/bin/bash\nexec %q "$@" --data-dir=%q\n' "$(etcd_bin "$v")/etcd" \
		"$(etcd_home one)/data" >etcd
	chmod +x etcd
	run ! timeout 200 lifeboat snapshot drill --dir . --etcd ./etcd
	[[ $output == *"user name is empty"* ]]
}

@test "no false alarm when root has no password" {
	long "another server"
	for v in $(etcd_versions); do
		start "$v" --tls
		for user in root client; do
			ctl user add $user --no-password
			ctl user grant-role $user root
		done
		ctl auth enable
		snap_to one
		login=("${to[@]:2}")
		no_alarm_while_running one "cacert: ${to[3]}" "cert: ${to[5]}" "key: ${to[7]}"
		no_alarm_when_stopped one
	done
}
