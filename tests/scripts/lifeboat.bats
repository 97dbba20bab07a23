#!/usr/bin/env bats
# The lifeboat command and the rke link, on files and on mock hosts.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run and mock/hosts.bash

load mock/hosts

lifeboat() { "$bin/lifeboat" "$@"; }
rke() {
	ln -sf "$bin/lifeboat" "$BATS_TEST_TMPDIR/rke"
	"$BATS_TEST_TMPDIR/rke" "$@"
}

# Assert the exit code and a part of the output.
expect() { # CODE TEXT COMMAND...
	run "${@:3}"
	echo "${*:3}: $status: $output"
	[ "$status" -eq "$1" ] && [[ $output == *"$2"* ]]
}

# Move the cluster away, so that only an option can select it.
hide_cluster() {
	mkdir prod
	mv cluster.yml cluster.lifeboat prod
}

@test "help, version and completion" {
	expect 0 "$(lifeboat --version)" lifeboat version
	expect 0 "usage: lifeboat snapshot save" lifeboat help snapshot save
	expect 0 "cert rotate" lifeboat help cert
	expect 0 "usage: lifeboat-restore ls" restore help ls
	expect 2 "needs a subcommand: install, uninstall, run, check" lifeboat daemon
	lifeboat completion zsh | zsh -n
	lifeboat completion fish >c.fish
	expect 0 rotate fish -c 'source c.fish; complete -C "lifeboat cert ro"'
	expect 0 --service fish -c 'source c.fish; complete -C "lifeboat cert rotate --se"'
	eval "$(lifeboat completion bash)"
	COMP_WORDS=(lifeboat snapshot ver) COMP_CWORD=2
	_lifeboat lifeboat ver snapshot
	[ "${COMPREPLY[*]}" = verify ]
	COMP_WORDS=(lifeboat restore cluster --ab) COMP_CWORD=3
	_lifeboat lifeboat --ab cluster
	[ "${COMPREPLY[*]}" = --abort ]
}

@test "help lists the S3 options of daemon install as its own" {
	run -0 lifeboat help daemon install
	[[ $output == *--s3-endpoint=*--region=*"source options:"* ]]
	[[ $output != *"bucket of a cluster.yml"* ]]
}

@test "every command that reports a result has --json" {
	lifeboat --completion | grep -ve --json |
		sed -n "s/^\t'\(..*\)') words=.*/\1/p" | sort >without
	# These generate a file or a text, and the daemon has --log-format.
	printf '%s\n' 'cluster '{init,kubeconfig,lb} completion 'daemon run' help version |
		diff - without
}

# Print what bash offers for the last word.
bash_offers() { # WORD...
	COMP_WORDS=(lifeboat "$@") COMP_CWORD=$#
	_lifeboat lifeboat "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"
	echo "${COMPREPLY[*]}"
}
fish_offers() { fish -c "source c.fish; complete -C 'lifeboat $1'" | cut -f 1 | xargs; }

@test "completion offers what a command accepts" {
	names="s|/opt/rke/etcd-snapshots|$MOCK_DIR/snapshots|"
	touch "$MOCK_DIR"/snapshots/{.one.tar.zst.pin,one.changes}
	eval "$(lifeboat completion bash | sed "$names")"
	lifeboat completion fish | sed "$names" >c.fish
	[ "$(bash_offers get --output = j)" = json ]
	[ "$(bash_offers snapshot ls --js)" = --json ]
	[ "$(bash_offers snapshot info '')" = "$(compgen -f | xargs) latest one.tar.zst" ]
	[ "$(fish_offers 'ls on')" = one.tar.zst ]
	echo 'destinations: [{name: nas, url: /a}, {url: /b}]' >offsite.yml
	export LIFEBOAT_CONFIG=$PWD/offsite.yml PATH=$bin:$PATH
	[ "$(bash_offers snapshot info na)" = nas:latest ]
	while IFS='|' read -r command last want; do
		read -ra words <<<"$command"
		[ "$(bash_offers "${words[@]}" "$last")" = "$want" ]
		[ "$(fish_offers "$command $last")" = "$want" ]
	done <<-END
	completion|z|zsh
	help|sn|snapshot
	cluster up||
	get -o|r|raw
	rescue --output|c.f|c.fish
	daemon check|--pri|--print-config
	ls|--pri|
	get|depl|deployments
	log --destination||nas
	END
	lifeboat completion zsh >c.zsh
	# shellcheck disable=SC2016  # for zsh
	expect 0 _lifeboat zsh -fec 'autoload compinit; compinit -uD; source c.zsh
		echo $_comps[lifeboat]'
}

@test "the man page can be searched and copied from" {
	lifeboat --man >page.8
	MANWIDTH=60 man -E UTF-8 -l page.8 >page
	run ! grep -e '‐$' -e Etcd page
	sed -n '/^\.SH OPTIONS/,/^\\fB\\-h/p' page.8 | sed '$d' | tr -d "\\" |
		sed -nE 's/^(fB-.fR, )?fB--([a-z0-9-]*)fR.*/\2/p' >options
	[ "$(wc -l <options)" -gt 100 ]
	LC_ALL=C sort -c options
}

@test "habits from other tools get a pointer" {
	expect 2 "'lifeboat snapshot save b --dir /srv'" lifeboat snapshot save /srv/b.db
	expect 2 "'lifeboat snapshot info'" lifeboat snapshot status x
	expect 2 "'lifeboat restore data-dir'" lifeboat snapshot restore x
	expect 2 "'lifeboat snapshot prune'" lifeboat snapshot rm x
	expect 2 "'lifeboat cluster up'" lifeboat up
	expect 2 "did you mean 'snapshot list'?" lifeboat snapshot lsit
	expect 2 "as the first argument" lifeboat restore cluster --snapshot latest
	expect 2 "as the second argument" lifeboat snapshot fetch one -o dir/
	expect 2 "takes no option '--keep'" lifeboat snapshot list --keep
	run -2 "$bin/lifeboat" snapshot list -o wide
	[[ $output == *"takes no option '--output'"* && $output != *"second argument"* ]]
	expect 2 "is not one of" lifeboat get cm -o dir/
	expect 2 "use --cluster" lifeboat cluster up --config cluster.yml
	expect 2 "use --cluster" lifeboat cluster up cluster.yml
	expect 2 "'lifeboat snapshot list'" restore list
	expect 2 "'lifeboat undelete'" provision undelete
	expect 2 "cannot be combined with --cluster" \
		lifeboat snapshot list --cluster cluster.yml --dir .
	expect 2 "cannot be combined with --dir" lifeboat snapshot verify --ssh "$h1" -d .
	expect 2 "cannot be combined with --ssh" lifeboat snapshot list . --ssh "$h1"
	expect 2 "--region applies only to" lifeboat snapshot fetch ./one --region x
	expect 2 "is reserved" lifeboat snapshot save latest --print-config
	expect 2 "is reserved" lifeboat snapshot save --name latest --cluster cluster.yml
	expect 2 "--folder needs --cluster" lifeboat snapshot list --folder x
	expect 2 AWS_ENDPOINT_URL lifeboat snapshot drill --bucket-name x
	expect 2 "with data directories" lifeboat doctor . --ssh "$h1"
	echo "{}" >own.yml
	expect 2 "each host reads its own" lifeboat snapshot save --ssh "$h1" -c own.yml
	expect 2 "absolute path on the hosts" lifeboat defrag --ssh "$h1" --dir .
	[ ! -s "$MOCK_DIR/log" ]
}

@test "without the default directory, the hints lead to the etcd hosts" {
	[ ! -e /opt/rke/etcd-snapshots ] || skip "this machine has the default directory"
	mkdir workstation
	cd workstation
	touch empty.yml
	export LIFEBOAT_CONFIG=$PWD/empty.yml
	expect 6 "run this command on an etcd host" "$bin/lifeboat" snapshot save
	[[ $output != *--ssh* ]]
	expect 6 "run this command on an etcd host" "$bin/lifeboat" snapshot pin one
	[[ $output != *--ssh* ]]
	for command in list verify; do
		expect 6 "the etcd hosts with --ssh" "$bin/lifeboat" snapshot $command
	done
}

@test "all commands find a snapshot in the same ways" {
	mkdir s
	cp "$archive" s/one.tar.zst
	printf 'dir: s\ndestinations: [{name: nas, url: %s/s}]\n' "$PWD" >c.yml
	for way in s/one.tar.zst s/latest "one --dir s" "latest --config c.yml" \
		"nas:latest -c c.yml" "one.tar.zst --destination nas -c c.yml" \
		"latest --cluster cluster.yml" "one --cluster cluster.yml"; do
		read -ra words <<<"$way"
		expect 0 configmaps/c14 lifeboat ls "${words[@]}" configmaps
		expect 0 "live" lifeboat snapshot info "${words[@]}"
		expect 0 "" lifeboat snapshot verify "${words[@]}"
		expect 0 manifest.json lifeboat snapshot extract "${words[@]}" out
		expect 0 one.tar.zst lifeboat snapshot fetch "${words[@]}" out
		cmp "$archive" out/one.tar.zst
		expect 0 "" lifeboat restore data-dir "${words[@]}" --data-dir out/d
		rm -r out
	done
	expect 0 "pinned one.tar.zst" lifeboat snapshot pin nas:latest -c c.yml
	[[ $output == *"using the newest snapshot, nas:one.tar.zst"* ]]
	expect 0 "unpinned one.tar.zst" lifeboat snapshot unpin s/one.tar.zst
	expect 0 one lifeboat snapshot ls s
	expect 0 one lifeboat snapshot list nas -c c.yml
	expect 0 "" lifeboat diff one latest --cluster cluster.yml
	echo 'not a snapshot' >one
	expect 0 "" lifeboat snapshot verify one --cluster cluster.yml
	rm one
	expect 6 "using $h1:one.tar.zst" lifeboat ls one pods --cluster cluster.yml
	expect 2 "cannot be combined" lifeboat ls one -d s --cluster cluster.yml
	expect 6 "snapshot directory 'gone' does not exist" lifeboat ls latest -d gone
	expect 6 "there is also no snapshot 'eno' in 's'" lifeboat ls eno -c c.yml
	expect 6 "cannot open 'gone/file'" lifeboat log gone/file
	expect 2 "unknown destination 'tape'" lifeboat ls latest --destination tape -c c.yml
	expect 2 "neither a directory nor a URL" lifeboat ls latest --destination "file://$PWD/s"
	TMPDIR=gone expect 1 "set TMPDIR" lifeboat ls s/one.tar.zst
	expect 2 "different locations" lifeboat snapshot delete s/one nas:one -c c.yml
}

@test "a key or a namespace given as a snapshot gets a hint" {
	mkdir s
	cp "$archive" s/one.tar.zst
	expect 6 "if '/myapp' is an etcd key, give a snapshot" lifeboat ls /myapp -d s
	expect 6 "if '/myapp' is an etcd key" lifeboat log /myapp -d s
	expect 6 "etcd key, give two snapshots" lifeboat diff one /myapp -d s
	expect 2 "'lifeboat get latest /myapp/a --dir s'" lifeboat get /myapp/a -d s
	expect 6 "'lifeboat undelete -n shop --dir s'" lifeboat undelete shop -d s
	expect 6 "" lifeboat ls /gone/one.db
	[[ $output != *"etcd key"* ]]
	expect 6 "" lifeboat ls latest /myapp -d s
	[[ $output != *"etcd key"* ]]
}

@test "log reads the change logs of the hosts" {
	expect 6 "'cluster.yml' has no change log" lifeboat log --cluster cluster.yml
	MOCK_UNREACHABLE=$h2 expect 1 "$h2" lifeboat log --cluster cluster.yml
	rm "$MOCK_DIR"/snapshots/*
	cp "$root"/tests/data/released/6c1e28a/restored/* "$MOCK_DIR/snapshots"
	# The last warning contains the current time.
	lifeboat log --dir "$MOCK_DIR/snapshots" 2>&1 | sed '$d' >want
	[ "$(grep -c '^--- ' want)" -eq 2 ]
	lifeboat log --cluster cluster.yml 2>&1 | sed '$d' | diff want -
	MOCK_UNREACHABLE=$h1 expect 0 "cannot list $h1, which may have newer" \
		lifeboat log latest --cluster cluster.yml
	[[ $output == *"$(cat want)"* ]]
	expect 0 "" lifeboat log --cluster cluster.yml --accept-new-hosts
	expect 6 absent lifeboat log absent --cluster cluster.yml
	expect 2 "cannot be combined" lifeboat log -d . --cluster cluster.yml
}

@test "a backup that the hosts lack may be in a destination" {
	local hint='--destination URL reads the off-site copies'

	rm "$MOCK_DIR"/snapshots/*
	cp "$root"/tests/data/released/6c1e28a/restored/* "$MOCK_DIR/snapshots"
	for request in 'ls gone' {ls,log}' latest --timeline 9' 'ls --at 2020-01-01T00:00:00Z'; do
		# shellcheck disable=SC2086  # several words
		expect 6 "$hint" lifeboat $request --cluster cluster.yml
		# shellcheck disable=SC2086
		expect 6 "" lifeboat $request --dir "$MOCK_DIR/snapshots"
		[[ $output != *"$hint"* ]]
		# shellcheck disable=SC2086
		MOCK_UNREACHABLE=$h1 expect 1 "may have it" lifeboat $request --cluster cluster.yml
	done
}

@test "log --follow asks a host again after a failed listing" {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	cp "$root"/tests/data/released/6c1e28a/changes/* "$MOCK_DIR/snapshots"
	rm "$MOCK_DIR/snapshots/one.tar.zst"
	rule "$h1 create .* backups" 'status: 500, times: 1'
	"$bin/lifeboat" log --follow --cluster cluster.yml \
		>"$BATS_TEST_TMPDIR/log.out" 2>&1 3>&- &
	started+=("$!")
	await requested "$h1 wait .* backups"
	printed log "cannot list $h1"
}

# Docker sends one path for each request, so each file that is read costs a call.
@test "a reader lists each host once, and downloads only the files that it needs" {
	rm "$MOCK_DIR"/snapshots/*
	cp "$root"/tests/data/released/6c1e28a/changes/* "$MOCK_DIR/snapshots"
	makes_calls() { # COUNT ARG...
		clear_log
		lifeboat "${@:2}" --cluster cluster.yml
		requested ' create ' | grep -v lifeboat-lease | tee calls
		[ "$(grep -c ' backups ' calls)" -eq 3 ]
		[ "$(wc -l <calls)" -eq "$1" ]
	}
	makes_calls 3 snapshot list
	makes_calls 4 snapshot fetch latest
	makes_calls 5 snapshot export latest out.db
	# verify checks the change log of every host.
	makes_calls 7 snapshot verify latest
	rm "$MOCK_DIR"/snapshots/*.changes
	makes_calls 4 snapshot verify latest
}

@test "next to a cluster.yml, queries reach the hosts by themselves" {
	echo 'dir: gone' >c.yml
	export LIFEBOAT_CONFIG=$PWD/c.yml
	expect 0 configmaps/c14 lifeboat ls configmaps
	expect 0 configmaps/c14 lifeboat ls configmaps --cluster cluster.yml
	expect 6 "'nowhere' is not in the change log" lifeboat undelete -n nowhere
}

@test "a download from the hosts goes to TMPDIR, and leaves other runs alone" {
	hide_cluster
	mkdir tmp gone
	# Not even root can create a file in a deleted directory.
	cd gone && rmdir ../gone
	cluster=$BATS_TEST_TMPDIR/alice/prod/cluster.yml
	export TMPDIR=$BATS_TEST_TMPDIR/alice/tmp
	lifeboat ls one configmaps --cluster "$cluster" >"$BATS_TEST_TMPDIR/ls.out" 3>&- &
	expect 0 configmaps/c14 lifeboat ls one configmaps --cluster "$cluster"
	wait $!
	printed ls configmaps/c14
	[ -z "$(ls -A "$TMPDIR")" ]
}

@test "fetch refuses S3 options unless it reads a cluster" {
	hide_cluster
	echo "{dir: $MOCK_DIR/snapshots, destinations: [{name: nas, url: $PWD}]}" >c.yml
	cp "$archive" one.tar.zst
	for name in one nas:one ./one.tar.zst; do
		expect 2 "--bucket-name applies only" \
			lifeboat snapshot fetch "$name" copy -c c.yml --bucket-name other
	done
	[ ! -e copy ]
}

@test "fetch writes neither a damaged snapshot nor over a file" {
	head -c 2000 "$archive" >cut.tar.zst
	run -3 lifeboat snapshot fetch ./cut.tar.zst copy
	[ ! -e copy ]
	echo mine >copy
	run -4 lifeboat snapshot fetch "$archive" copy
	[ "$(cat copy)" = mine ]
}

@test "cluster and cert commands use --cluster" {
	hide_cluster
	c=(--cluster prod/cluster.yml)
	expect 6 "pass --cluster FILE" lifeboat restore cluster one
	expect 6 "pass --cluster FILE" lifeboat cluster up
	lifeboat cluster init --cluster new.yml </dev/null
	[ -s new.yml ]
	expect 0 "" lifeboat cluster check "${c[@]}"
	expect 0 kube-apiserver lifeboat cluster plan "${c[@]}"
	expect 0 "listen 7443" lifeboat cluster lb --port 7443 "${c[@]}"
	expect 0 "kind: Config" lifeboat cluster kubeconfig "${c[@]}"
	expect 1 "$h3" lifeboat cluster status "${c[@]}"
	expect 1 "$h3" lifeboat status "${c[@]}"
	expect 1 "$h3" lifeboat member list "${c[@]}"
	expect 0 --force lifeboat cluster remove "${c[@]}"
	expect 2 --kubeconfig lifeboat cluster adopt --cluster adopted.yml
	expect 0 one.tar.zst lifeboat snapshot list "${c[@]}"
	expect 0 kube-ca lifeboat cert list "${c[@]}"
	expect 0 "" lifeboat cert create --dry-run "${c[@]}"
	rm prod/cluster.lifeboat
	expect 0 "" lifeboat cert recover "$archive" "${c[@]}"
	[ -s prod/cluster.lifeboat ]
}

@test "cluster check names the source of an external etcd's certificates" {
	sed -i 's/, etcd]/]/' cluster.yml
	echo 'services: {etcd: {external_urls: ["https://192.0.2.9:2379"], path: /k}}' \
		>>cluster.yml
	expect 2 "the cluster state has no certificates for this etcd" \
		lifeboat cluster check
	[[ $output == *" 1 error,"* ]]
	jq '.certificates |= . + {"kube-etcd-client": .["kube-admin"],
		"kube-etcd-client-ca": .["kube-ca"]}' cluster.lifeboat >state
	cat state >cluster.lifeboat
	expect 0 " 0 errors" lifeboat cluster check
	sed -i 's/path:/ca_cert: PEM, path:/' cluster.yml
	expect 0 "services.etcd.ca_cert: this setting is ignored" lifeboat cluster check
}

@test "commands that change hosts reach them" {
	hide_cluster
	rule . 'status: 500'
	for command in "cluster up" "cert rotate" "member replace $h1" \
		"restore cleanup" "restore rebuild one" "snapshot drill" \
		"cluster finish-migration --force"; do
		clear_log
		read -ra words <<<"$command"
		run ! lifeboat "${words[@]}" --cluster prod/cluster.yml
		echo "$command: $output"
		requested "^$h1 "
	done
}

@test "irreversible commands are not run by accident" {
	expect 4 --force lifeboat cluster finish-migration
	expect 4 --force lifeboat cluster finish-migration --force=false
	expect 2 "needs a target" lifeboat restore cluster
	cp cluster.yml other.yml
	expect 2 "is a cluster.yml" lifeboat restore cluster one --config other.yml
	expect 6 typo.yml lifeboat restore cluster one --config typo.yml
	expect 2 --print-config lifeboat restore cluster one --print-config
	[ ! -s "$MOCK_DIR/log" ]
}

@test "restore cluster takes the snapshot as its argument" {
	add_control_plane
	expect 0 one.tar.zst lifeboat restore cluster latest --dry-run
	[ "$(requested 'start .* swap begin' | wc -l)" -eq 3 ]
	expect 6 two lifeboat restore cluster two --dry-run
}

# Let etcd report that it is healthy on every host.  The second socket that ssh
# forwards leads to etcd.
give_quorum() {
	local host

	mkdir bin
	cat >bin/ssh <<-END
	#!/bin/bash
	mapfile -t sockets < <(printf '%s\n' "\$@" | sed -n 's/^-L\([^:]*\):.*/\1/p')
	ln -s "$MOCK_DIR/\${*: -1}.etcd" "\${sockets[1]}"
	exec "$root/tests/scripts/mock/ssh" "\$@"
	END
	chmod +x bin/ssh
	PATH=$PWD/bin:$PATH
	for host in $h1 $h2 $h3; do
		jq -r ".certificates[\"kube-etcd-${host//./-}\"] | .cert, .key" \
			cluster.lifeboat >"$host.pem"
		python3 -S "$root/tests/scripts/mock/healthy_etcd.py" \
			"$MOCK_DIR/$host.etcd" "$host.pem" 3>&- &
		started+=("$!")
		await test -e "$MOCK_DIR/$host.etcd"
	done
}

@test "with quorum, restore cluster needs an explicit target" {
	add_control_plane
	give_quorum
	expect 4 "still has quorum" lifeboat restore cluster latest --dry-run
	expect 4 "still has quorum" lifeboat restore cluster latest \
		--dir "$MOCK_DIR/snapshots"
	run ! requested 'swap begin'
	expect 0 one.tar.zst lifeboat restore cluster one --dry-run
	expect 0 one.tar.zst restore cluster --snapshot latest --dry-run
}

@test "rke: RKE's commands and options" {
	add_control_plane
	hide_cluster
	run rke --debug etcd snapshot-save --config prod/cluster.yml --name x1 \
		--ssh-agent-auth
	[[ $output == *"warning: --ssh-agent-auth has no effect"* ]]
	[ "$(requested 'create .* save .*x1' | wc -l)" -eq 3 ]
	export RKE_CONFIG=prod/cluster.yml
	expect 0 one.tar.zst rke etcd snapshot-restore --name one --dry-run
	clear_log
	expect 2 "--name is required" rke etcd snapshot-restore
	expect 2 "--update-only is not supported" rke up --update-only
	expect 2 "--cert-dir is not supported" rke up --cert-dir certs
	expect 2 "'lifeboat cluster init'" rke config
	expect 4 "nothing was removed" rke remove <<<n
	[ ! -s "$MOCK_DIR/log" ]
	rule . 'status: 500'
	for command in up "cert rotate --service etcd --service kubelet" remove; do
		clear_log
		read -ra words <<<"$command"
		run ! rke "${words[@]}" <<<y
		requested "^$h1 "
	done
}
