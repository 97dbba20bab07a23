#!/usr/bin/env bats
# Snapshots and change logs in an SFTP destination.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
	"$lab" up --for $$ --masters 1 --workers 0 --no-images >&2
	# shellcheck source=tests/etcd/lib.sh
	. "$root/tests/etcd/lib.sh"
	etcd_list | tail -n 1 | cut -d ' ' -f 2 >bin
	"$lab" run "$(<bin)/etcd" --data-dir etcd --unsafe-no-fsync \
		>etcd.log 2>&1 3>&- &
	"$lab" ssh root@m1 mkdir /srv/backups
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
	destination=ssh://root@192.168.0.11/srv/backups
}

snapshotd() {
	run --separate-stderr "$lab" run "$root/build/lifeboat-snapshotd" "$@"
	echo "$output$stderr"
}

save() { snapshotd save --dir own --endpoints http://127.0.0.1:2379 "$@"; }

remote() { "$lab" ssh root@m1 "cd /srv/backups && $1"; }

@test "save uploads to an SFTP destination, and other commands read from it" {
	mkdir own
	save --name one --to "$destination"
	[ "$status" -eq 0 ]
	[[ $stderr == *"copied to '$destination'"* ]]
	[ "$(remote 'sha256sum one.tar.zst')" = "$(cd own && sha256sum one.tar.zst)" ]
	[ "$(remote 'ls -A')" = one.tar.zst ]
	snapshotd verify --place "$destination"
	[ "$status" -eq 0 ]
	snapshotd pin --place "$destination" one.tar.zst
	snapshotd pin --place "$destination" one.tar.zst
	[ "$status" -eq 0 ]
	snapshotd list --place "$destination" --json
	[ "$(jq -r '.[0] | "\(.verdict) \(.pinned)"' <<<"$output")" = "verified true" ]
	snapshotd unpin --place "$destination" one.tar.zst
	[ "$status" -eq 0 ]
	run -0 restore status \
		sftp://root@192.168.0.11:22/srv/backups/one.tar.zst
	run -0 restore data-dir \
		ssh://root@192.168.0.11/~/../srv/backups/one.tar.zst -d data
	[ -s data/member/snap/db ]
}

@test "remote damage is recorded until the file is repaired" {
	remote 'cp one.tar.zst kept'
	remote 'printf "\377\377\377" | dd of=one.tar.zst bs=1 seek=1000 conv=notrunc'
	# The second record must replace the first atomically, so this server
	# refuses to remove files.
	mkdir -p no-remove
	printf '#!/bin/sh\nexec /usr/bin/ssh root@192.168.0.11 %s\n' \
		'/usr/lib/openssh/sftp-server -P remove' >no-remove/ssh
	chmod +x no-remove/ssh
	for _ in 1 2; do
		run -3 "$lab" run env PATH="$PWD/no-remove:$PATH" \
			"$root/build/lifeboat" snapshot verify \
			--destination "$destination" one
		[[ $output != *warning* ]]
		snapshotd list --place "$destination" --json
		[ "$(jq -r '.[] | select(.file == "one.tar.zst") | .verdict' \
			<<<"$output")" = damaged ]
	done
	remote 'mv kept one.tar.zst'
	snapshotd verify --place "$destination" one
	[ "$status" -eq 0 ]
	[ "$(remote 'ls -A')" = one.tar.zst ]
}

@test "an existing remote file is not overwritten" {
	remote 'echo other >two.tar.zst'
	save --name two --to "$destination"
	[ "$status" -eq 4 ]
	[[ $stderr == *"already contains a different 'two.tar.zst'"* ]]
	[ "$(remote 'cat two.tar.zst')" = other ]
	[ "$(remote 'ls -A | wc -l')" -eq 2 ]
	remote 'rm two.tar.zst'
}

@test "SSH and SFTP errors are reported with their cause" {
	long "five more connections"
	snapshotd list --place "$destination/none"
	[ "$status" -eq 6 ]
	[[ $stderr == *"192.168.0.11: '/srv/backups/none' does not exist"* ]]
	save --name three --to ssh://rke@192.168.0.11/srv/backups
	[ "$status" -eq 4 ]
	[[ $stderr == *"192.168.0.11: permission denied for '/srv/backups/.three"* ]]
	snapshotd list --place ssh://nobody@192.168.0.11/srv
	[ "$status" -eq 4 ]
	[[ $stderr == *"as 'nobody': sshd rejected the keys offered for this user"* ]]
	snapshotd list --place ssh://root@192.168.0.11:1/srv
	[ "$status" -eq 1 ]
	[[ $stderr == *"sshd is not listening"* ]]
	"$lab" ssh root@m1 'cp .bashrc kept; sed -i "1i echo hello" .bashrc'
	snapshotd list --place "$destination"
	"$lab" ssh root@m1 'mv kept .bashrc'
	[ "$status" -eq 1 ]
	[[ $stderr == *"does not speak SFTP"*"must print nothing"* ]]
}

@test "run --check tests write access and leaves no file behind" {
	check() { # DIRECTORY
		echo "places: [{at: 'ssh://rke@192.168.0.11$1'}]" >c.yml
		snapshotd run --check --dir own --config c.yml \
			--endpoints http://127.0.0.1:2379
	}
	remote 'mkdir -m 777 ../open; mkdir -m 755 ../closed
		mkdir -m 744 ../unsearchable; touch ../unsearchable/a.tar.zst'
	check /srv/open
	[ "$status" -eq 0 ]
	[[ $stderr != *destination* ]]
	[ -z "$(remote 'ls -A ../open')" ]
	check /srv/closed
	[ "$status" -eq 2 ]
	[[ $stderr == *"cannot copy to destination "*/srv/closed* ]]
	# OpenSSH lists such a directory as empty.
	snapshotd list --place ssh://rke@192.168.0.11/srv/unsearchable
	[ "$status" -eq 4 ]
}

@test "a full disk or an interrupted upload leaves no incomplete snapshot" {
	long "large snapshots"
	"$lab" fill m1
	save --name four --to "$destination"
	"$lab" heal m1
	[ "$status" -eq 1 ]
	[[ $stderr == *"the remote disk may be full"* ]]
	[ "$(remote 'ls -A')" = one.tar.zst ]
	for i in {1..30}; do
		head -c 700000 /dev/urandom | base64 -w 0 |
			"$lab" run "$(<bin)/etcdctl" put "noise-$i" >/dev/null
	done
	# Kill the SFTP server as soon as the upload has begun.
	for i in 0 2 5; do
		remote "until ls -A | grep -q killed-$i; do :; done
			sleep 0.0$i; pkill -KILL sftp-server" 3>&- &
		save --name "killed-$i" --to "$destination"
		wait $!
		[ "$status" -eq 0 ]
	done
	[[ $(remote 'ls -A') != *.part* ]]
	remote 'sha256sum -- *.tar.zst' >sums
	(cd own && sha256sum -c ../sums)
}

@test "uploads work with an SFTP server other than OpenSSH" {
	long "another server"
	bin=$("$root/scripts/object-store" --list) ||
		skip "there is no rclone; see scripts/object-store"
	mkdir -p served/backups
	cp "$bin/rclone" .
	"$lab" run sh -c 'exec ./rclone serve sftp served --addr 192.168.0.10:2022 \
		--config none --authorized-keys ~/.ssh/id_ed25519.pub' \
		>served.log 2>&1 3>&- &
	"$lab" run sh -c 'until ssh-keyscan -p 2022 192.168.0.10 2>/dev/null |
		grep . >>~/.ssh/known_hosts; do sleep 0.1; done'
	save --name five --to ssh://any@192.168.0.10:2022/backups
	kill %%
	[ "$status" -eq 0 ]
	cmp own/five.tar.zst served/backups/five.tar.zst
	[ "$(ls -A served/backups)" = five.tar.zst ]
}

@test "the change log is uploaded at once, and resumes after a disconnect" {
	long "it waits for a reconnection"
	echo "places: [{at: '$destination'}]" >changes.yml
	"$lab" run "$root/build/lifeboat-snapshotd" run --dir own --listen off \
		--config changes.yml --endpoints http://127.0.0.1:2379 \
		>daemon.log 2>&1 3>&- &
	timeout 60 sh -c 'until grep -qs following daemon.log; do sleep 0.1; done'
	for key in before meanwhile; do
		[ $key = before ] || remote 'pkill -KILL sftp-server || true'
		"$lab" run "$(<bin)/etcdctl" put $key 1
		"$lab" run timeout 60 sh -c "until '$root/build/lifeboat-restore' \
			ls $destination/latest 2>/dev/null | grep -qw $key; do sleep 0.2; done"
	done
	kill $!
	wait $! || true
	cat daemon.log
	[ "$(remote 'sha256sum *.changes')" = "$(cd own && sha256sum -- *.changes)" ]
}
