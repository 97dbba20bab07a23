#!/usr/bin/env bats
# Cluster commands on mock hosts, with a real etcd or a real object store.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run, lib.sh and hosts.bash

load ../scripts/mock/hosts
load lib.sh

# Let the ssh tunnel to etcd on the first host end at a real server.
start_etcd() { # OPTION...
	local etcd peer

	etcd=$(etcd_bin "$(etcd_versions | tail -n 1)")
	read -r -d '' port peer < <(etcd_ports 2) || true
	jq -r ".certificates[\"kube-etcd-${h1//./-}\"] | .cert, .key" \
		cluster.lifeboat >etcd.pem
	"$etcd/etcd" --data-dir data --unsafe-no-fsync \
		--listen-client-urls "unixs://localhost:1,http://127.0.0.1:$port" \
		--advertise-client-urls "http://127.0.0.1:$port" \
		--listen-peer-urls "http://127.0.0.1:$peer" \
		--cert-file etcd.pem --key-file etcd.pem "$@" >etcd.log 2>&1 3>&- &
	started+=("$!")
	mkdir bin
	cat >bin/ssh <<-END
	#!/bin/bash
	mapfile -t sockets < <(printf '%s\n' "\$@" | sed -n 's/^-L\([^:]*\):.*/\1/p')
	[ "\${*: -1}" != $h1 ] || ln -s "$PWD/localhost:1" "\${sockets[1]}"
	exec "$root/tests/scripts/mock/ssh" "\$@"
	END
	chmod +x bin/ssh
	PATH=$PWD/bin:$etcd:$PATH
	export ETCDCTL_ENDPOINTS=http://127.0.0.1:$port MOCK_UNREACHABLE="$h2 $h3"
	await etcdctl put ready 1
}

fill() { ! head -c 200000 /dev/zero | etcdctl put big; }

@test "the advice for a full etcd makes it writable again" {
	start_etcd --quota-backend-bytes 2000000
	await fill
	run -1 "$bin/lifeboat" cluster status
	[[ $output == *"(NOSPACE alarm): run 'lifeboat defrag'"* ]]
	run ! etcdctl put ready 2
	run -4 "$bin/lifeboat" defrag --dry-run
	[[ $output == *"all etcd hosts must be reachable: $h2"* ]]
	cluster_yml "$h1" >cluster.yml
	run -0 "$bin/lifeboat" defrag --skip-snapshot
	[[ $output == *"of the 1.9 MiB quota"* ]]
	head -c 200000 /dev/zero | etcdctl put big
}

lost_leader() { etcdctl endpoint status -w fields | grep -qx '"Leader" : 0'; }

@test "without a leader, status does not wait for the API servers" {
	start_etcd --heartbeat-interval 20 --election-timeout 200
	etcdctl member add absent --peer-urls "http://127.0.0.1:$(etcd_ports 1)"
	await lost_leader
	run -1 "$bin/lifeboat" cluster status
	[[ $output == *"$h1: etcd has no leader"* ]]
	[[ $output == *"API servers and nodes were not queried"* ]]
	[[ $output != *"no API server responds"* ]]
}

start_bucket() { # FILE...
	store=$("$root/scripts/object-store" --list) ||
		skip "there is no object store; see scripts/object-store"
	port=$(etcd_ports 1)
	mkdir -p store/bucket
	cp "$@" store/bucket
	make_pki "$PWD/pki"
	RCLONE_CONFIG=rclone.conf "$store/rclone" serve s3 --addr "127.0.0.1:$port" \
		--auth-key known,secret --cert pki/server.crt --key pki/server.key \
		store >store.log 2>&1 3>&- &
	started+=("$!")
	await grep -q 'Starting s3 server' store.log
	echo "services: {etcd: {backup_config: {s3backupconfig: {
		endpoint: '127.0.0.1:$port', bucket_name: bucket, access_key: known,
		secret_key: secret, custom_ca: $(jq -Rs . pki/ca.crt)}}}}" |
		tr '\t' ' ' >>cluster.yml
}

@test "a snapshot that is damaged on all hosts is read from the bucket" {
	start_bucket "$MOCK_DIR/snapshots/one.tar.zst"
	printf damage | dd of="$MOCK_DIR/snapshots/one.tar.zst" bs=1 seek=600 conv=notrunc
	revision=$(jq .revision "$MOCK_DIR/content.json")
	for command in 'snapshot fetch one fetched' 'snapshot extract one extracted' \
		'ls one' "restore data-dir one --revision $revision --data-dir data"; do
		# shellcheck disable=SC2086  # a list of words
		run -0 "$bin/lifeboat" $command --cluster cluster.yml
		[[ $output == *warning:*"using s3://bucket/one.tar.zst"* ]]
	done
	cmp fetched "$archive"
	"$bin/lifeboat" snapshot extract "$archive" intact
	diff -r extracted intact
}

@test "log reads the bucket if no host can be reached" {
	start_bucket "$root"/tests/data/released/6c1e28a/changes/*
	"$bin/lifeboat" log --json store/bucket >want
	[ -s want ]
	MOCK_UNREACHABLE="$h1 $h2 $h3" run -0 --separate-stderr \
		"$bin/lifeboat" log --json --cluster cluster.yml
	[ "$output" = "$(cat want)" ]
	[[ $stderr == *"cannot list $h1, which may have newer backups"* ]]
}

@test "the state's signer protects every way of reading a cluster's bucket" {
	start_etcd
	age-keygen -o key 2>/dev/null
	start_bucket "$archive"
	rm store/bucket/*
	sed -i "s/^services: {etcd: {/& sign: true, recipients: [$(age-keygen -y key)],/" cluster.yml
	run -0 "$bin/lifeboat" cert create
	[[ $output == "backup-signing-key "* ]]
	(umask 077 && jq -r .signingKey cluster.lifeboat >signing.key)
	save() {
		"$bin/lifeboat" snapshot save -q --dir store/bucket --endpoints "$ETCDCTL_ENDPOINTS" \
			--recipients "$(age-keygen -y key)" "$@"
	}
	save ours --signing-key-file signing.key
	save forged
	[ "$(grep -ao 'ed25519:[0-9a-f]*' store/bucket/ours.tar.zst.age)" = \
		"$("$bin/lifeboat" cert list --json | jq -r .backupSigner)" ]
	run -0 "$bin/lifeboat" ls ours -i key --cluster cluster.yml
	for command in 'ls forged' 'ls forged --cluster cluster.yml' \
		'ls store/bucket/forged.tar.zst.age --cluster cluster.yml' \
		'snapshot fetch forged'; do
		# shellcheck disable=SC2086  # a list of words
		run -4 "$bin/lifeboat" $command -i key
		[[ $output == *"it is not signed"* ]]
	done
	run -0 "$bin/lifeboat" ls forged -i key --accept-unsigned

	# Without the state, the line that `cert list` prints has the same effect.
	"$bin/lifeboat" cert list | tail -n 1 >>key
	cp cluster.lifeboat state
	rm cluster.lifeboat
	run -4 "$bin/lifeboat" ls store/bucket/forged.tar.zst.age -i key
	run -0 "$bin/lifeboat" ls store/bucket/ours.tar.zst.age -i key
	sed 's/BEGIN PRIVATE KEY-----\\nMC4/BEGIN/' state >cluster.lifeboat
	run -3 "$bin/lifeboat" ls store/bucket/ours.tar.zst.age -i key --cluster cluster.yml
	[[ $output == *"the signing key is invalid"* ]]
}

@test "doctor examines the members and files of a cluster.yml" {
	add_control_plane
	start_etcd --quota-backend-bytes 2000000
	mkdir -p damaged/member/snap
	head -c 65536 /dev/zero >damaged/member/snap/db
	report_of() { env -u ETCDCTL_ENDPOINTS "$bin/lifeboat" doctor --json "$1" | jq tojson; }
	rule "$h1 wait .* doctor --json /host/var/lib/" "exit: 1, stdout: $(report_of data)"
	rule "$h2 wait .* doctor" "exit: 3, stdout: $(report_of damaged)"
	MOCK_UNREACHABLE=$h3 run -3 "$bin/lifeboat" doctor
	[[ $output == *"damage       $h2: the database has no valid meta page"* ]]
	[[ $output == *"problem      $h3: etcd does not respond: "* ]]
	[[ $output == *$'\n'"    lifeboat member replace $h2"$'\n'* ]]

	# Files that are ahead of the running cluster must be kept.
	ahead='{"findings": [], "directories": [{"revision": 9000000}]}'
	rule "$h3 wait .* doctor .*--skip-rescue" "exit: 0, stdout: $(jq tojson <<<"$ahead")"
	MOCK_UNREACHABLE=$h2 run -3 "$bin/lifeboat" doctor
	[[ $output == *"$h3: split brain: its files are at revision 9000000"* ]]
	[[ $output != *"member replace"* ]]

	await fill
	cluster_yml "$h1" >one.yml
	cp -p cluster.lifeboat one.lifeboat
	run -1 "$bin/lifeboat" doctor --cluster one.yml --json
	[ "$(jq -r '.next[].command' <<<"$output")" = "lifeboat defrag --cluster one.yml" ]

	# No member responds, and two of the three are damaged.
	kill -KILL "${started[-1]}"
	rule "$h3 wait .* doctor" "exit: 3, stdout: $(report_of damaged)"
	MOCK_UNREACHABLE=$h1 run -3 "$bin/lifeboat" doctor
	[[ $output == *"next "*"    lifeboat restore cluster latest --dry-run"* ]]
}

@test "a restore without the key says once that the snapshot is encrypted" {
	long "another cluster with a bucket"
	command -v age-keygen >/dev/null || skip "age is not installed"
	add_control_plane
	start_etcd
	age-keygen -o key 2>/dev/null
	rm "$MOCK_DIR"/snapshots/*
	"$bin/lifeboat" snapshot save one --dir "$MOCK_DIR/snapshots" \
		--endpoints "$ETCDCTL_ENDPOINTS" --recipients "$(age-keygen -y key)"
	kill -KILL "${started[-1]}"
	unset MOCK_UNREACHABLE
	for target in one latest 'one --revision 2' '--revision 2'; do
		# shellcheck disable=SC2086  # several words
		run -4 "$bin/lifeboat" restore cluster $target --dry-run
		[ "$(grep -c 'is encrypted' <<<"$output")" -eq 1 ]
		[[ $output == *--identity* && $output != */proc/* ]]
	done
	run -0 "$bin/lifeboat" restore cluster latest --dry-run --identity key
}
