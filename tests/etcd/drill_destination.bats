#!/usr/bin/env bats
# Drills of an encrypted off-site copy: their checks, receipts and key rotation.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034,SC2086

load one
load secrets

setup() {
	one_setup
	cd "$D" || return 1
	lifeboat=${snapshotd%-*} kube=host/etc/kubernetes config=host/etc/kubernetes/keys.yaml
	mkdir far tmp
	export TMPDIR=$D/tmp
	age-keygen -o backup.key 2>/dev/null
	age-keygen -o new.key 2>/dev/null
	encrypt_to backup.key
	etcd_ctl_at one del --prefix /registry/secrets/
}

encrypt_to() { # KEY-FILE...
	cat >daemon.yml <<-END
	destinations: [{name: offsite, url: $D/far, changes_every: 200ms}]
	recipients: [$(cat "$@" | age-keygen -y | paste -sd,)]
	reconcile: {every: 1s}
	listen: 127.0.0.1:0
	END
}

take() { "$lifeboat" snapshot save -q --config daemon.yml --dir "$folder" "${to[@]}" "$@"; }

drill() { # CODE ARG...
	run --separate-stderr "$lifeboat" snapshot drill --etcd "$etcd" "${@:2}"
	echo "$output$stderr"
	[ "$status" -eq "$1" ] && [ -z "$(ls -A tmp)" ]
}

result() { jq -e "$@" <<<"$output"; }
receipts() { jq -e ".drills | $1" far/.lifeboat-drills.remark; }
put() { etcd_ctl_at one put "$1" 1 -w json | jq .header.revision; }
is_off_site() { "$lifeboat" get far/latest "$1" -o raw -i backup.key -i new.key &>/dev/null; }
copies() { [ "$(compgen -G 'far/*.zst.age' | wc -l)" -eq "$1" ]; }

# Damage the encrypted data, which a listing does not read.
flip() { # FILE
	printf xx | dd of="$1" bs=1 seek=$(($(stat -c %s "$1") - 100)) conv=notrunc status=none
}

start_daemon() {
	snap_run daemon --config daemon.yml
	until_true copies 1
}

status_is() { # JQ-FILTER
	local url

	url=$(metrics_url)
	"$lifeboat" status --listen "${url#http://}" --json >status.json || true
	jq -e "$1" status.json
}

pod() { # NAME FLAGS
	cat >"$kube/manifests/$1.yaml" <<-END
	spec:
	  containers:
	  - image: registry.k8s.io/$1:v1.34.3
	    command: [$1, ${2-}]
	    volumeMounts: [{name: k, mountPath: /etc/kubernetes}, {name: d, mountPath: /d}]
	  volumes:
	  - {name: k, hostPath: {path: /etc/kubernetes}}
	  - {name: d, hostPath: {path: /var/lib/etcd}}
	END
}

create_ca() { # NAME
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 30 \
		-subj /CN=ca -keyout "$kube/pki/$1.key" -out "$kube/pki/$1.crt" 2>/dev/null
}

# tests/kube/rebuild_node.bats drills the files that kubeadm itself generates.
become_kubeadm_node() {
	mkdir -p $kube/{manifests,pki/etcd} host/var/lib/kubelet
	for ca in ca etcd/ca front-proxy-ca; do create_ca $ca; done
	echo key >$kube/pki/sa.key
	echo 'kind: KubeletConfiguration' >host/var/lib/kubelet/config.yaml
	echo '{current-context: a, contexts: [{name: a, context: {cluster: a}}],
	  clusters: [{name: a, cluster: {server: "https://10.0.0.1:6443"}}]}' >$kube/admin.conf
	pod kube-scheduler
	pod kube-controller-manager
	pod kube-apiserver '--advertise-address=10.0.0.1,
	      --encryption-provider-config=/etc/kubernetes/keys.yaml'
	pod etcd '--name=one, --data-dir=/d, "--initial-cluster=one=https://10.0.0.1:2380",
	      "--initial-advertise-peer-urls=https://10.0.0.1:2380",
	      "--advertise-client-urls=https://10.0.0.1:2379"'
	configure first 1
	to+=(--host-root "$D/host" --node-files on)
}

@test "a drill checks the newest state and any earlier one, and the daemon reports it" {
	become_kubeadm_node
	start_daemon
	before=$(put /before)
	write_secret a first 1
	last=$(put /last)
	until_true is_off_site /last

	drill 0 --config daemon.yml --destination offsite -i backup.key --json
	[ -z "$stderr" ]
	result ".revision == $last and .replayed == 3"
	result '.ok and .latest and .receipt and all(.checks[]; .result == "passed") and
		(.checks.secrets.note | test("decrypt 1 value")) and
		.durationMs >= .buildMs + .startMs and .dataAgeMs >= 0'
	first=$(jq -r .file <<<"$output")
	until_true status_is ".healthy and (.. | .drills? | arrays | last |
		.ok and .latest and .revision == $last)"

	drill 0 ./far --revision "$before" -i backup.key --json
	result ".revision == $before and .replayed == 1 and (.latest | not) and
		.checks.secrets.result == \"skipped\" and .dataTime != null"
	sleep 1.1                       # --at has whole seconds here
	time=$(date -u +%FT%TZ)
	put /later
	until_true is_off_site /later
	drill 0 ./far --at "$time" -i backup.key
	[[ $output == *"Secrets     passed"*"files of one suffice"*"at revision $last;"* ]]
	[[ $output == *"before the drill"*duration*"receipt     left"* ]]
	drill 0 ./far --timeline "$first" -i backup.key --json
	result ".revision == $last + 1"
	drill 6 ./far --at 2001-01-01T00:00:00Z -i backup.key
	receipts 'map(.latest) == [true, false, false, false]'
}

@test "a wrong key is recorded, and only a drill of the newest state clears it" {
	start_daemon
	revision=$(put /a)
	until_true is_off_site /a
	drill 4 ./far -i new.key
	[[ $stderr == *"not encrypted to any of the given keys"* ]]
	until_true status_is '.healthy | not'
	grep "the last drill of destination 'offsite' failed" status.json
	run -1 "$lifeboat" status --destination "$PWD/far"
	[[ $output == *"failing; has "* && $output != *restores* ]]

	# These receipts fill the file.
	jq '.drills += [range(11) | {time: 1, ok: true, latest: false}]' \
		far/.lifeboat-drills.remark >full
	mv full far/.lifeboat-drills.remark
	drill 0 ./far --revision "$revision" -i backup.key
	until_true status_is ".. | .drills? | arrays | last | .revision == $revision"
	status_is '.healthy | not'
	drill 0 ./far -i backup.key
	until_true status_is .healthy
}

@test "a failure of this machine leaves no receipt, but a damaged copy does" {
	take a
	drill 4 ./far
	drill 2 ./far -i daemon.yml
	drill 6 ./far -i backup.key --etcd /none/etcd
	drill 1 ./far -i backup.key --etcd /bin/false
	[[ $stderr == *"does not start even without data"* ]]
	drill 4 ./far -i backup.key --reserve 1000TiB
	[[ $stderr == *"not enough space"* ]]
	drill 6 ./tmp -i backup.key
	[ ! -e far/.lifeboat-drills.remark ]

	echo invalid >far/.lifeboat-drills.remark
	drill 0 ./far -i backup.key --json
	result '.checks | .nodeFiles.result == "skipped" and .secrets.result == "skipped"
		and (.nodeFiles.note | test("no node files"))'
	put /newer
	take b
	flip far/b.tar.zst.age
	drill 3 ./far -i backup.key
	# The copy is now marked, but a restore of the newest state still fails.
	drill 3 ./far -i backup.key
	[[ $stderr == *"cannot recover the newest state"*b.tar.zst.age* ]]
	receipts 'map(.ok) == [true, false, false] and all(.latest)'
}

@test "a gap in the change log, or a snapshot that a restore avoids, fails a drill" {
	long "two more daemons"
	for run in 1 2 3; do
		snap_run daemon --config daemon.yml
		until_true logged following
		until_true copies 1
		put "/key-$run"
		until_true is_off_site "/key-$run"
		kill "$daemon"
		snap_wait
	done
	set -- far/*.changes
	mv "$2" aside
	drill 3 ./far -i backup.key
	[[ $stderr == *"change log did not"* ]]
	receipts 'map(.ok) == [false]'

	mv aside "$2"
	take b
	snap_run daemon --config daemon.yml
	last=$(put /last)
	until_true is_off_site /last
	kill "$daemon"
	snap_wait
	flip far/b.tar.zst.age
	drill 3 ./far -i backup.key --json
	result ".revision == $last and .failed[0].file == \"b.tar.zst.age\""
	receipts 'map(.ok) == [false, false]'
}

@test "without a rebuild, a Secret is decrypted with the keys of a later snapshot" {
	long "another daemon"
	become_kubeadm_node
	rm $kube/manifests/etcd.yaml
	start_daemon
	write_secret a second 2
	revision=$(put /a)
	put /b
	configure second 2
	until_true copies 2
	until_true is_off_site /b
	drill 0 ./far --revision "$revision" -i backup.key
	[[ $output == *"2 revisions after it"*"Secrets     passed: the keys in '"* ]]
}

@test "missing keys and node files fail a drill, and an external etcd is skipped" {
	become_kubeadm_node
	write_secret a lost 2
	take
	drill 4 ./far -i backup.key --json
	result '(.ok | not) and .checks.secrets.result == "failed"'
	receipts 'last | .reason | test("key .lost. is missing")'

	configure lost 2
	rm -r far/* "${folder:?}"/* $kube/pki/etcd/ca.key
	take
	drill 4 ./far -i backup.key
	[[ $output == *"Secrets     passed"*"node files  failed"*etcd/ca.key* ]]

	rm -r far/* "${folder:?}"/* $kube/manifests/etcd.yaml
	take
	drill 0 ./far -i backup.key
	[[ $output == *"Secrets     passed"*"node files  skipped"*"external etcd"* ]]
	receipts 'map(.ok) == [false, false, true]'
}

@test "a read-only drill succeeds, and says once that it left no receipt" {
	start_minio
	take a --to s3://bucket/prod
	cp -a store/bucket before
	limit_keys ListBucket GetObject
	(
		unset AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY
		AWS_SHARED_CREDENTIALS_FILE=$D/keys drill 0 s3://bucket/prod -i backup.key --json
		result '.ok and (.receipt | not) and (.receiptError | test("AccessDenied"))'
		[[ $stderr == *"warning: no receipt was left"*AccessDenied* ]]
		[ "${#stderr_lines[@]}" -eq 1 ]
	)
	diff -r before store/bucket
}

@test "a receipt needs no deletion, so it suits append_only and Object Lock" {
	long "another store"
	start_minio
	make_locked
	take b --to s3://locked
	limit_keys ListBucket GetObject PutObject
	echo "destinations: [{name: l, url: 's3://locked', append_only: true," \
		"credentials_file: $D/keys}]" >operator.yml
	for _ in 1 2; do drill 0 l: --config operator.yml -i backup.key; done
	s3_curl "$store/locked/.lifeboat-drills.remark" | jq -e '.drills | length == 2'
}

@test "a destination that is mounted read-only can be drilled" {
	unshare --map-root-user --mount true || skip "needs a mount namespace"
	take a
	run -0 unshare --map-root-user --mount sh -c 'mount --bind -o ro far far && "$@"' \
		sh "$lifeboat" snapshot drill ./far -i backup.key --etcd "$etcd" --quiet
	[[ $output == *"no receipt was left"*"Read-only file system"* ]]
	[ "${#lines[@]}" -eq 1 ]
}

@test "destinations.md rotates the key, and no point in time is lost" {
	source "$BATS_TEST_DIRNAME/pages.sh"
	follow() { # CODE-BLOCK
		PATH=${lifeboat%/*}:${etcd%/*}:$PATH LIFEBOAT_CONFIG=$D/daemon.yml \
			bash -ec "$(step "$1" docs/destinations.md 'Rotate the key')"
	}
	reload() { # COPIES KEY-FILE...
		encrypt_to "${@:2}"
		kill -HUP "$daemon"
		until_true copies "$1"
		put "/after-$1"
		until_true is_off_site "/after-$1"
	}
	rm new.key
	follow 1
	start_daemon
	old=$(put /old)
	until_true is_off_site /old
	run -4 follow 2

	reload 2 backup.key new.key
	follow 2
	reload 3 new.key
	follow 2
	until_true status_is .healthy
	set -- far/*.zst.age
	drill 4 "$1" --at latest -i new.key
	drill 0 "$1" --at latest -i new.key -i backup.key
	[[ $output == *"at revision $((old + 2));"* ]]
	receipts 'map(select(.latest)) | last.ok'

	# The former key still reads an older snapshot, which must not hide this.
	drill 4 ./far -i backup.key
	receipts 'last | .latest and (.ok | not)'
}

@test "a drill finds a member whose recipients nobody has the key of" {
	long "three members"
	etcd_cluster_start "$(etcd_versions | tail -n 1)" "$D/three" 3
	encrypt_to new.key
	snap_to m1
	take --node m1
	etcd_ctl_at m2 put newer 1
	encrypt_to backup.key
	snap_to m2
	take --node m2
	drill 4 ./far -i backup.key
	[[ $output == *"recipients  failed"*"newest snapshot of m1"* ]]
	drill 0 ./far -i backup.key -i new.key
	receipts 'map(.ok) == [false, true]'
}
