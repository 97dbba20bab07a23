#!/usr/bin/env bats
# The keys for Secrets: the daemon saves them, and other commands check them.
# shellcheck disable=SC2154,SC2030,SC2031

load one
load secrets

setup() {
	one_setup
	cd "$D" || return 1
	lifeboat=${snapshotd%-*} config=host/etc/kubernetes/keys.yaml
	mkdir -p host/etc/kubernetes/manifests far
	cat >host/etc/kubernetes/manifests/kube-apiserver.yaml <<-END
	spec:
	  containers:
	  - command: [kube-apiserver, "--etcd-servers=$(etcd_url one)",
	      --encryption-provider-config=/k/keys.yaml]
	    volumeMounts: [{name: k, mountPath: /k}]
	  volumes: [{name: k, hostPath: {path: /etc/kubernetes}}]
	END
	age-keygen -o age.key 2>/dev/null
	to+=(--host-root "$D/host" --node-files on)
	echo "{destinations: [{url: $D/far}], listen: off," \
		"recipients: $(age-keygen -y age.key)}" >daemon.yml
	etcd_ctl_at one del --prefix /registry/secrets/
}

copies() { [ "$(compgen -G 'far/*.zst.age' | wc -l)" -eq "$1" ]; }

verify_says() { # TEXT
	run "$lifeboat" snapshot verify far/latest --identity age.key --verbose
	[[ $output == *"$1"* ]]
}

stop_daemon() { kill "$daemon"; snap_wait; }

@test "a key that the change log needs is reported, and saved when it appears" {
	snap_run daemon --config daemon.yml
	until_true copies 1
	write_secret a first 1
	until_true verify_says "key 'first' is missing"
	[ "$status" -eq 4 ]
	configure first 1
	until_true copies 2
	verify_says 'the snapshot decrypt 1 value'
	"$lifeboat" snapshot verify --dir far --identity age.key

	"$lifeboat" snapshot extract far/latest parts --identity age.key
	tar -xf parts/node-files.tar
	"$lifeboat" restore data-dir far/latest --identity age.key --data-dir data \
		--encryption-config etc/kubernetes/keys.yaml
}

@test "queries find the keys in the backups, after both kinds were replaced" {
	local both=(-i age.key -i 'new,key') revision

	age-keygen -o new,key 2>/dev/null
	configure key 1
	write_secret a key 1
	snap_run daemon --config daemon.yml
	until_true copies 1
	write_secret b key 2
	write_secret c lost 3
	revision=$(etcd_ctl_at one get x -w json | jq .header.revision)
	etcd_ctl_at one del /registry/secrets/default/b
	has_deletion() { "$lifeboat" log far secrets -i age.key | grep 'delete.*/b'; }
	until_true has_deletion
	stop_daemon
	configure key 2
	sed -i "s/age1[a-z0-9]*/$(age-keygen -y new,key)/" daemon.yml
	save --name second --config daemon.yml
	copies 2
	rm -r host

	set -- -n default --revision "$revision" --show-secrets
	run -0 "$lifeboat" get far/latest secret/a "$@" -i - <age.key
	[[ $output == *"using the encryption keys in "*data1000* ]]
	run -4 "$lifeboat" get far/latest secret/b "$@" -i age.key
	[[ $output == *"keys are unavailable: "*second* ]]
	run -0 "$lifeboat" get far/latest secret/b "$@" -i <(cat age.key) -i new,key
	[[ $output == *"keys in far/second"*data2000* ]]
	run -4 "$lifeboat" get far/latest secret/c "$@" "${both[@]}"
	[[ $output == *"key 'lost'"* ]]
	run -0 "$lifeboat" ls far/latest secret/a "${both[@]}"
	[[ $output == *"using the encryption keys in "* ]]
	run "$lifeboat" diff far/latest far/second secret/b "$@" "${both[@]}" --patch
	[[ $output == *data2000* ]]
	"$lifeboat" log far secret/b --patch --show-secrets "${both[@]}" | grep data2000
	"$lifeboat" undelete --dir far secret/b -n default "${both[@]}" | grep data2000
	# The snapshot has Secrets whose keys it lacks.
	run -4 "$lifeboat" snapshot drill far/second --etcd "$etcd" -i - -i age.key < <(cat new,key)
	[[ $output == *"hash        passed"*"Secrets     failed"*"2 values"* ]]
}

@test "queries find the keys in each form of the cluster state" {
	local form

	configure key 1
	write_secret a key 1
	etcd_ctl_at one snapshot save db
	for form in '{certificates: {}, encryption: .}' \
		'{currentState: {encryptionConfig: .}}' \
		'{certificates: {}, customFiles: [[1, ""], [3, .], [2, ""] | {files: [{
			kind: "encryption", generation: .[0], base64: (.[1] | @base64)}]}]}'; do
		jq -Rs "$form" "$config" >cluster.state
		tar -cf old.tar cluster.state db
		"$lifeboat" undelete old.tar secret/a -n default | grep data1000
	done
}

@test "a restarted daemon takes a snapshot only if the files have changed" {
	long "waits for several comparisons"
	configure first 1
	snap_run daemon --config daemon.yml
	until_true copies 1
	stop_daemon
	touch "$config"
	snap_run daemon --config daemon.yml
	sleep 4
	mv host/etc/kubernetes/manifests/kube-apiserver.yaml .
	echo x >host/etc/kubernetes/admin.conf
	sleep 8
	stop_daemon
	run ! logged node-files-changed
	mv kube-apiserver.yaml host/etc/kubernetes/manifests
	rm host/etc/kubernetes/admin.conf
	configure first 2
	snap_run daemon --config daemon.yml
	until_true copies 2
	logged node-files-changed
}

@test "a changed cluster state is saved" {
	long "the same mechanism as for node files"
	snap_to one
	echo one >state
	snap_run daemon --config daemon.yml --cluster-state state
	until_true copies 1
	echo two >state
	until_true copies 2
	"$lifeboat" snapshot extract far/latest parts --identity age.key
	cmp state parts/cluster.state
}

@test "a key with the right name and another secret is found, and is no damage" {
	configure key 1
	write_secret rewritten retired 3
	write_secret rewritten key 1
	write_secret other key 2
	save
	run -4 "$lifeboat" snapshot verify --dir "$folder" --json
	jq -e '.[0] | .ok and (.keys.note | test("1 value.*different secret"))' <<<"$output"
	run -4 "$lifeboat-restore" verify "$folder/latest"

	for command in "snapshot export $folder/latest out" \
		"restore data-dir $folder/latest --data-dir out"; do
		read -ra words <<<"$command"
		run -4 "$lifeboat" "${words[@]}" --encryption-config "$config"
		[ ! -e out ]
		run -0 "$lifeboat" "${words[@]}" --encryption-config "$config" \
			--accept-missing-keys
		[[ $output == *"different secret"* ]]
		rm -r out
		LIFEBOAT_HOST_ROOT=$D/host run -0 "$lifeboat" "${words[@]}"
		[[ $output == *"different secret"* ]]
		rm -r out
		run -0 "$lifeboat" "${words[@]}"
		[[ $output == *"2 encrypted values were not checked"* ]]
		rm -r out
	done
}

@test "KMS is reported as not checked, and plain Secrets need the identity provider" {
	configure key 1
	etcd_ctl_at one put /registry/secrets/default/a k8s:enc:kms:v2:vault:x
	etcd_ctl_at one put /registry/secrets/default/b '{}'
	save
	run -0 "$lifeboat" snapshot verify --dir "$folder"
	[[ $output == *"were not checked"*KMS* ]]
	run -4 "$lifeboat" snapshot export "$folder/latest" out --encryption-config "$config"
	[[ $output == *"'identity' provider"* ]]
	sed -i 's/providers: \[/&identity: {}, /' "$config"
	"$lifeboat" snapshot export "$folder/latest" out --encryption-config "$config"
}

@test "a Secret is recovered from rolled-back data with the keys in the backups" {
	# shellcheck source=tests/etcd/pages.sh
	source "$BATS_TEST_DIRNAME/pages.sh"
	configure key 1
	write_secret late key 1
	etcd_ctl_at one snapshot save flushed.db
	for copy in m1 m2 m3; do cp -a "$(etcd_home one)/data" $copy; done
	etcd_ctl_at one del /registry/secrets/default/late
	save --config daemon.yml
	rm -r host

	page docs/restore-cluster.md 'Recover writes after a rollback' | tr -d '\0' |
		sed 's/-n shop/-n default --dir far -i age.key/' >steps
	PATH=${lifeboat%/*}:$PATH run -0 bash -e steps
	[[ $output == *"lifeboat undelete ./rolled-back.tar.zst -n "*"1 added"* ]]
	grep data1000 shop.yml
}
