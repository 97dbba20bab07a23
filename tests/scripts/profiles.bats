#!/usr/bin/env bats
# Profiles whose hosts are down, and whose destinations are directories.  The
# order of precedence is tested in tests/unit/lifeboat/target_test.c.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	load ../common
	[[ ! -e /opt/rke/etcd-snapshots && ! -e /etc/lifeboat/snapshotd.yml ]] ||
		skip "this machine has backups of its own"
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	released=$root/tests/data/released/d060d2d
	cd "$BATS_TEST_TMPDIR" || return 1
	unset LIFEBOAT_PROFILE LIFEBOAT_CONFIG ETCDCTL_ENDPOINTS "${!AWS_@}"
	export HOME=$PWD XDG_CONFIG_HOME=$PWD/config MOCK_UNREACHABLE='p1 p2 s1'
	PATH=$root/${BUILD:-build}:$root/tests/scripts/mock:$PATH
	mkdir -p config/lifeboat copies/{prod,staging} elsewhere
	cp "$released/sealed-3.5.30.tar.zst.age" copies/prod/sealed.tar.zst.age
	cp "$released/etcd-3.5.30.tar.zst" copies/staging/plain.tar.zst
	install -m 600 "$released/identity" backup.key
	profile prod '[p1, p2]' "identity: $PWD/backup.key"
	profile staging s1
	cd elsewhere || return 1
}

profile() { # NAME HOSTS [LINE]
	printf '%s\n' "hosts: $2" "${3-}" \
		"destinations: [{url: $HOME/copies/$1}]" >"$HOME/config/lifeboat/$1.yml"
}

# Run a command on a terminal, and answer its prompt.
answer() { # TEXT COMMAND...
	python3 -c 'import os, pty, sys
sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))' "${@:2}" <<<"$1"
}

@test "the default profile is chosen, listed and announced" {
	run -6 lifeboat snapshot info
	run -6 lifeboat profile use nowhere
	lifeboat profile use prod
	run -0 lifeboat profile list
	[[ ${lines[1]} == '* prod '*/copies/prod*p1,p2 && ${lines[2]} == '  staging '* ]]
	lifeboat profile list --json | jq -e 'map(select(.default).name) == ["prod"]'
	run -1 --separate-stderr lifeboat status
	[[ $stderr == "lifeboat: using the profile prod, on p1,p2"* && $output == *p2* ]]
	LIFEBOAT_PROFILE=staging run -1 lifeboat doctor
	[[ $output == *"using the profile staging, on s1"* && $output != *p1* ]]
	LIFEBOAT_CONFIG=missing.yml run -6 lifeboat snapshot info
	[[ $output == *'$LIFEBOAT_CONFIG takes precedence'*"--profile prod"* ]]
	rm ../config/lifeboat/prod.yml
	run -6 lifeboat status
	[[ $output == *"profile 'prod' not found"*"profile use NAME"* ]]
}

@test "the destination and the key are used although the hosts are stale" {
	lifeboat profile use prod
	run -0 lifeboat snapshot info
	[[ $output == *"2 of 2 hosts cannot be reached"*"correct 'hosts' in "*/prod.yml* ]]
	[[ $output == *sealed.tar.zst.age*"39 live"* ]]
	run -0 lifeboat snapshot extract sealed files
	run -1 lifeboat snapshot list --profile staging
	[[ $output == *plain*"list is incomplete"* && $output != *sealed* ]]
	run -1 lifeboat member list
	[[ $output == *"p1"*"No route to host"* ]]
	# A path names another target, so it gets no key.
	run -4 lifeboat snapshot extract ../copies/prod/sealed.tar.zst.age other
	[[ $output != *profile* ]]
}

@test "a key command runs once and only if needed, and its failure is explained" {
	extract=(lifeboat snapshot extract sealed --profile prod)
	profile prod p1 "identity_command: echo >>$PWD/runs; cat $HOME/backup.key"
	run -1 lifeboat status --profile prod
	[ ! -e runs ]
	run -0 "${extract[@]}" one
	[ "$(wc -l <runs)" -eq 1 ]
	profile prod p1 "identity_command: echo Password >&2; read -r _ && cat $HOME/backup.key"
	run -1 "${extract[@]}" two <<<secret
	[[ $output == *Password*"identity_command: exited with code 1"*terminal*--identity* ]]
	run -2 "${extract[@]}" two --destination "$HOME/copies/prod" <<<secret
	run -0 answer secret "${extract[@]}" three
	run -0 "${extract[@]}" four --identity ../backup.key
	profile prod p1 'identity_command: "true"'
	run -2 "${extract[@]}" five
	[[ $output == *identity_command*"contains no secret key"* ]]
}

@test "a restore of the default profile asks first, and names the cluster" {
	lifeboat profile use prod
	run -4 answer n lifeboat restore cluster
	[[ $output == *"Run 'restore cluster' for the cluster prod?"*"nothing was changed"* ]]
	run -1 answer y lifeboat restore cluster
	[[ $output == *"No route to host"* ]]
	run -1 answer n lifeboat restore cluster --profile prod
}

@test "pin, unpin and delete change the destination, and prune needs its rules" {
	lifeboat profile use staging
	cp ../copies/staging/{plain,second}.tar.zst
	run -0 lifeboat snapshot pin plain
	[[ $output == *"using the profile staging"*"pinned plain.tar.zst" ]]
	run -4 lifeboat snapshot delete plain
	[[ $output == *"it is pinned"* ]]
	run -6 lifeboat snapshot unpin plain --profile prod
	lifeboat snapshot unpin plain
	run -4 answer n lifeboat snapshot delete plain
	[[ $output == *"for the cluster staging?"* && -e ../copies/staging/plain.tar.zst ]]
	run -0 answer y lifeboat snapshot delete plain
	[ ! -e ../copies/staging/plain.tar.zst ]
	run -2 lifeboat snapshot prune --profile staging
	[[ $output == *"no retention rules"*--config* ]]
	run ! lifeboat snapshot prune
	[[ $output != *profile* && -e ../copies/staging/second.tar.zst ]]
}

@test "an invalid profile is refused with its position" {
	profile prod p1 'identiy: /key'
	run -2 lifeboat status --profile prod
	[[ $output == *"prod.yml':2:1: unknown key 'identiy', did you mean 'identity'"* ]]
	run -2 lifeboat profile list
	[[ $output == *identiy* && $output == *staging* ]]
	profile prod p1 'identity: backup.key'
	run -2 lifeboat ls --profile prod
	[[ $output == *"absolute path"* ]]
	run -2 lifeboat ls --profile ../lifeboat/staging
}

@test "the S3 options and --identity are accepted wherever backups are read" {
	# An ignored option must not lead to a real service.
	export AWS_ENDPOINT_URL=http://127.0.0.1:2 AWS_ACCESS_KEY_ID=a AWS_SECRET_ACCESS_KEY=b
	printf '[default]\naws_access_key_id=a\naws_secret_access_key=b\n' |
		install -m 600 /dev/stdin keys
	echo 'destinations: [{url: "s3://bucket", endpoint: "127.0.0.1:2", ca: /other}]' >c.yml
	shared=(--s3-endpoint 127.0.0.1:1 --s3-endpoint-ca "$PWD/no-ca" --region r
		--credentials-file keys --identity ../backup.key)
	for command in status 'snapshot list' 'snapshot verify' 'snapshot fetch latest' \
		'snapshot drill' ls 'ls --config c.yml' 'status --config c.yml'; do
		# shellcheck disable=SC2086  # a list of words
		run ! lifeboat $command --destination s3://bucket "${shared[@]}"
		[[ $output == *"$PWD/no-ca"* ]]
	done
	run -2 lifeboat ls --destination s3://bucket --config c.yml --s3-endpoint 'ftp://127.0.0.1:1' \
		--credentials-file keys
	[[ $output == *ftp://* ]]
}
