#!/usr/bin/env bats
# `lifeboat daemon install` on a booted copy of this machine, with a real systemd
# and a real etcd.
# shellcheck disable=SC2154,SC1091,SC2016,SC2317,SC2086,SC2119

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	unshare --mount --pid --fork true || skip "needs namespaces of its own"
}

# Run FUNCTION on a kubeadm node that has only a downloaded ./lifeboat.
on_node() { # FUNCTION [TAR ARGUMENT...]
	tar -c -C "$etcd_root/${BUILD:-build}" lifeboat \
		-C "$(etcd_bin "$(etcd_versions | tail -n 1)")" etcd \
		-C "$etcd_root" tests/etcd/{pages.sh,azurite.bash} scripts/azurite docs share/systemd "${@:2}" |
		"$etcd_root/tests/scripts/booted" bash -euxo pipefail -c "
			$(declare -f node_up expect state "$1"); node_up; $1"
}

node_up() {
	unit=/etc/systemd/system/lifeboat-snapshotd.service
	config=/etc/lifeboat/snapshotd.yml dir=/opt/rke/etcd-snapshots
	# The leak check of a build with SAN=1 needs ptrace, which the unit forbids.
	systemctl set-environment LSAN_OPTIONS=detect_leaks=0
	mkdir /tmp/download
	cd /tmp/download || return 1
	tar -x
	source tests/etcd/pages.sh
	PATH=/usr/local/bin:/usr/sbin:/usr/bin:/tmp/download
	rm -rf /opt/rke /opt/bin /etc/{lifeboat,kubernetes,etcd.env} \
		/var/lib/{etcd,rancher,k0s} /usr/{,local/}bin/lifeboat \
		/usr/{,local/}lib/systemd/system/{lifeboat-snapshotd,etcd}.service
	unset LIFEBOAT_HOST_ROOT
	host_addresses
	host_create_pki /etc/kubernetes/pki/etcd
	mkdir -p /etc/kubernetes/manifests
	host_manifest m1 | sed 's/,m2=.*//' >/tmp/etcd.yaml
	mapfile -t args < <(sed -n 's/^    - \(--.*\)/\1/p' /tmp/etcd.yaml)
	etcd "${args[@]}" --heartbeat-interval 20 --election-timeout 200 \
		</dev/null >/tmp/etcd.log 2>&1 &
	hosts_retry grep -q 'serving client' /tmp/etcd.log
	cp /tmp/etcd.yaml /etc/kubernetes/manifests
}

# Run a command, and check its exit code and output.
expect() { # CODE PATTERN COMMAND...
	local code=0

	out=$("${@:3}" 2>&1) || code=$?
	[ $code -eq "$1" ]
	# shellcheck disable=SC2053  # a pattern
	[[ $out == *$2* ]]
}

state() {
	find /etc/lifeboat /etc/systemd/system /{usr/local,opt}/bin/*lifeboat* \
		! -type d -printf '%p %s\n' 2>/dev/null | sort || true
	systemctl show -p MainPID,ActiveState,UnitFileState lifeboat-snapshotd
}

life() {
	local before

	before=$(state)
	expect 0 "would create $unit" \
		bash -ec "$(step 1 docs/quick-start.md '1. Check that etcd is found')"
	[ "$(state)" = "$before" ]
	[ ! -e /opt/rke ]

	echo mine >/usr/local/bin/lifeboat
	expect 4 'did not put it there' ./lifeboat daemon install
	[ "$(cat /usr/local/bin/lifeboat)" = mine ]
	rm /usr/local/bin/lifeboat

	expect 0 'found etcd (kubeadm)*CA and service account keys*health*ok*tar.zst' \
		bash -ec "$(step 1 docs/quick-start.md '2. Start the daemon')"
	cmp lifeboat /usr/local/bin/lifeboat
	systemctl is-enabled lifeboat-snapshotd
	[ "$(stat -c %a $dir)" = 700 ]
	tar --zstd -tf $dir/*.tar.zst | grep -x node-files.tar

	echo 'interval: 6h' >>$config
	before=$(state)
	expect 0 'keeping the configuration*reloaded' ./lifeboat daemon install
	expect 0 reloaded /usr/local/bin/lifeboat daemon install --interval 6h
	expect 4 "its 'endpoints' differs" \
		env ETCDCTL_ENDPOINTS=127.0.0.1:1 ./lifeboat daemon install
	expect 0 'would remove' ./lifeboat daemon uninstall --dry-run
	[ "$(state)" = "$before" ]

	bash -ec "$(step 1 docs/backup.md 'Remove the service')"
	[ "$(state | grep lifeboat | cut -d ' ' -f 1)" = $config ]
	expect 3 inactive systemctl is-active lifeboat-snapshotd
	expect 0 'not installed' ./lifeboat daemon uninstall
	expect 0 verified ./lifeboat snapshot list
}

@test "a copied executable installs itself, can repeat that, and uninstalls" {
	on_node life
}

json() {
	local all=(./lifeboat daemon install --destination /srv/far --generate-key key)

	# Each line must be one object.
	events() { "${@:2}" --json | jq -R fromjson | tee events | jq -es "$1"; }
	mkdir /srv/far
	events "any(.how == \"would create $unit\") and last.what == \"dry run\"" \
		"${all[@]}" --dry-run
	events 'all(.event) and last == {event: "end", how: "done"}' "${all[@]}"
	jq -r '.keep[]?' events | grep -x "the age key: $PWD/key"
	jq -r .rebuild events | grep '^lifeboat restore rebuild /srv/far'
	jq -r .drill events |
		grep -x "lifeboat snapshot drill --destination /srv/far --identity $PWD/key --signer $(
			sed -n 's/^# lifeboat signer: //p' key)"

	# An empty CA key makes the daemon unhealthy.
	: >/etc/kubernetes/pki/etcd/ca.key
	hosts_retry bash -c '! ./lifeboat status'
	expect 1 'health*ca.key' ./lifeboat daemon install
	expect 1 'installed, but unhealthy' ./lifeboat daemon install --json
	events "any(.how == \"removed $unit\") and last.event == \"end\"" \
		./lifeboat daemon uninstall
}

@test "with --json, an installation and a removal print only objects" {
	on_node json
}

settings() {
	local before all=(./lifeboat daemon install --destination /srv/far)

	mkdir /srv/{far,other} /etc/lifeboat
	printf '# mine\ncron: "@daily" # at night\nretention: 9d\n' | tee mine >$config
	./lifeboat daemon install
	before=$(state)
	expect 4 'would not be encrypted' "${all[@]}"
	expect 2 'requires --destination s3:' "${all[@]}" --region here
	expect 2 'not an age secret key' "${all[@]}" --generate-key <(echo text)
	expect 6 'does not exist' "${all[@]/far/none}" --generate-key key
	expect 2 'absolute path' ./lifeboat daemon install --destination ./far
	expect 4 'session token' env AWS_{ACCESS_KEY_ID,SECRET_ACCESS_KEY,SESSION_TOKEN}=x \
		./lifeboat daemon install --destination s3://b --s3-endpoint 127.0.0.1:1
	[ "$(state)" = "$before" ]
	[ ! -e key ]

	expect 0 "copied*restore rebuild /srv/far --identity $PWD/key --signer ed25519:* --ssh HOSTS" \
		"${all[@]}" --generate-key key --interval 1h
	[ "$(stat -c %a key)" = 600 ]
	grep "$(age-keygen -y key)" $config
	cmp mine $config.previous
	[[ $(<$config) == $'# mine\ncron: null # at night\nretention: 9d\n'* ]]
	age -d -i key "$(compgen -G '/srv/far/*.age' | tail -n 1)" |
		tar --zstd -t | grep -x node-files.tar

	before=$(state; cat key)
	expect 0 'reloaded*copied' "${all[@]}" --generate-key key
	expect 4 'already have an age key' "${all[@]}" --generate-key other.key
	expect 4 'recipients is empty' ./lifeboat daemon install --recipients ''
	[ "$(state; cat key)" = "$before" ]

	# Only the service cannot write below /usr.
	cp $config mine
	chown 1:2 $config
	expect 1 'first copy failed*rolled back' \
		./lifeboat daemon install --destination /usr/local/share
	cmp mine $config
	expect 0 'to /srv/far*to /srv/other' "${all[@]/far/other}"
	[ "$(stat -c %u:%g $config)" = 1:2 ]

	# Without --destination, an outage is no obstacle, and a repeated run does
	# not displace older snapshots.
	mv /srv/other /srv/unmounted
	expect 0 'started*waiting for' ./lifeboat daemon install --interval 2h
	expect 0 reloaded ./lifeboat daemon install
	[[ $out != *'waiting for the first'* ]]
}

@test "a second run adds encryption and destinations, and keeps other settings" {
	on_node settings
}

# The machine is its own host of --ssh.
over_ssh() {
	local before on=(--ssh 127.0.0.1) pki=/etc/kubernetes/pki/etcd
	local install=(./lifeboat daemon install "${on[@]}" --config operator.yml)

	mv ssh /usr/local/bin
	printf '#!/bin/sh\ncd / && exec "$@"\n' | install /dev/stdin /usr/local/bin/enter
	export MOCK_DIR=$PWD
	echo '{}' >operator.yml
	mkdir /srv/far /etc/lifeboat
	printf '%s\n' 'changes: {keep: 1d}' 'retention: 9d' 'cron: "@daily"' \
		'jitter: 1s' >$config
	(umask 077 && echo http://127.0.0.1:1/secret >ping.url)
	before=$(state)
	expect 2 'needs --copy-files' "${install[@]}" --ping-url-file ping.url
	expect 6 'unless --copy-files*no host was changed' "${install[@]}" --ping-url-file /none
	expect 2 'not a text file' "${install[@]}" --copy-files --etcd /bin/true
	expect 2 "'pitr-window' is not a setting" "${install[@]}" --unset pitr-window
	expect 2 'to stop encrypting' "${install[@]}" --unset recipients
	expect 2 'use --credentials-file' "${install[@]}" --destination /srv/far \
		--destination-setting credentials_file=keys
	expect 2 'the same name' "${install[@]}" --ssh 127.0.0.2 --node one
	[ "$(state)" = "$before" ]

	"${install[@]}" --pitr-window 7d --keep-daily 14 --unset cron,jitter --copy-files \
		--ping-url-file ping.url --endpoints https://127.0.0.1:2379 \
		--cacert $pki/ca.crt --cert $pki/server.crt --key $pki/server.key \
		--destination /srv/far --generate-key key \
		--destination-setting retention.age=30d --destination-setting append_only=true
	cmp ping.url /etc/lifeboat/copied-ping-url-file
	[ "$(stat -c %a /etc/lifeboat/copied-* | uniq)" = 600 ]
	expect 0 'key: "/etc/lifeboat/copied-key"*jitter: 1m*age: 9d*daily: 14*pitr_window: 7d*copied-ping*append_only: true*age: 30d' \
		./lifeboat daemon check --print-config
	[[ $out != *cron* ]]

	# The remaining settings are checked before any change.
	expect 1 'requires a client certificate*no host was changed' "${install[@]}" --unset cert
	"${install[@]}" --unset retention,endpoints,cacert,cert,key --destination /srv/far \
		--destination-setting append_only=
	expect 0 'age: 3d*daily: 0*append_only: false*age: 30d' ./lifeboat daemon check --print-config

	expect 0 'etcd is defragmented' ./lifeboat defrag "${on[@]}"
	[[ $out != *'cannot check the free space'* ]]
	expect 0 'would stop' ./lifeboat daemon uninstall "${on[@]}" --dry-run
	systemctl is-active lifeboat-snapshotd
	echo 'Connection refused' >127.0.0.2.error
	expect 1 '127.0.0.2*refused*stopped and disabled*failed on 1 of 2 hosts' \
		./lifeboat daemon uninstall --ssh 127.0.0.2,127.0.0.1
	[ ! -e $unit ]
}

@test "--ssh sets and resets any setting, copies files, and uninstalls" {
	long "two installations"
	on_node over_ssh -C "$etcd_root/tests/scripts/mock/shell" ssh \
		-h -C "$etcd_root/${BUILD:-build}" lifeboat-{onhost,probe}
}

behind_proxy() {
	local all=(./lifeboat daemon install --destination s3://bucket --generate-key key
		--s3-endpoint http://127.0.0.1:9000)

	mkdir -p store/bucket
	./rclone serve s3 --addr 127.0.0.1:9000 --auth-key known,longsecret store </dev/null &>store.log &
	printf '%s\n' 'Port 3128' 'Listen 127.0.0.1' 'BasicAuth me hunter2' >proxy.conf
	tinyproxy -d -c proxy.conf </dev/null &>proxy.log &
	hosts_retry grep -q 'Starting s3' store.log
	hosts_retry grep -q Accepting proxy.log
	(umask 077 && echo hunter2 >password)
	export AWS_ACCESS_KEY_ID=known AWS_SECRET_ACCESS_KEY=longsecret
	expect 1 'HTTP 407' "${all[@]}" --proxy http://127.0.0.1:3128
	expect 0 copied "${all[@]}" --proxy http://me@127.0.0.1:3128 --proxy-password-file password
	[[ $out$(cat $config $unit) != *hunter2* ]]
	grep 'PUT .*\.age ' proxy.log
	[ "$(stat -c %a /etc/lifeboat/*-proxy.password)" = 600 ]
	# A rebuild takes the password from the snapshot.
	age -d -i key "$(compgen -G 'store/bucket/*.age' | tail -n 1)" |
		tar --zstd -xO node-files.tar | tar -t | grep proxy.password
	rm password
	expect 0 'keeping the configuration' "${all[@]}"
	kill $!
	expect 0 copied "${all[@]}" --proxy off
}

@test "the service gets the proxy and its password, and keeps them until told otherwise" {
	long "three installations"
	command -v tinyproxy || skip "tinyproxy is not installed"
	bin=$("$etcd_root/scripts/object-store" --list) || skip "there is no rclone"
	on_node behind_proxy -h -C "$bin" rclone
}

azure() {
	local before all=(./lifeboat daemon install --destination azure://bucket/prod --generate-key key)

	source tests/etcd/azurite.bash
	etcd_ports() { echo 10000; }
	snap_register() { :; }
	etcd_root=. BATS_TEST_TMPDIR=/tmp start_azurite
	expect 0 'copied*AZURE_STORAGE_ACCOUNT=acct*restore rebuild azure://' "${all[@]}"
	before=$(state)
	expect 0 reloaded "${all[@]}"
	[ "$(state)" = "$before" ]
	unset "${!AZURE_@}"
	install -m 600 <(echo "AZURE_STORAGE_SAS_TOKEN=$(azure_sas rwdl)") sas
	expect 0 copied "${all[@]}" --credentials-file sas
	[[ $out$(cat $config; journalctl) != *'&sig='* ]]
	grep -q sig= /etc/lifeboat/*.keys
	./lifeboat snapshot drill azure://bucket/prod --identity key
}

@test "the service gets the operator's Azure settings, and later a SAS" {
	long Azurite
	bin=$("$etcd_root/scripts/azurite" --list) || skip "there is no Azurite; see scripts/azurite"
	LIFEBOAT_CACHE=${bin%/azurite-*} on_node azure
}

slow_etcd() {
	local etcd=$!

	{
		timeout 60 sh -c "until [ -e $unit ]; do sleep 0.01; done"
		kill -STOP $etcd
		timeout 60 sh -c "until journalctl -u ${unit##*/} | grep -q snapshot-failed
			do sleep 1; done"
		kill -CONT $etcd
	} </dev/null &
	expect 0 'to retry after*snapshot-failed' ./lifeboat daemon install
	./lifeboat snapshot verify
}

@test "an etcd that misses the first snapshot does not undo the installation" {
	long "the daemon's first retry"
	on_node slow_etcd
}

refusals() {
	local before m=/etc/kubernetes/manifests

	before=$(state)
	expect 4 'does not run systemd' unshare --mount sh -c \
		'mount -t tmpfs tmpfs /run; ./lifeboat daemon install'
	expect 4 'must be run as root' \
		setpriv --reuid 1 --regid 1 --clear-groups ./lifeboat daemon install
	mv /etc/kubernetes/pki/etcd/server.key .
	expect 6 'cannot use its certificates' ./lifeboat daemon install
	mv server.key /etc/kubernetes/pki/etcd
	expect 1 "'/usr/local/bin': Read-only*'/opt': Read-only" unshare --mount sh -c \
		'mount -o bind,ro /usr /usr; mount -o bind,ro /opt /opt
		./lifeboat daemon install --dir /srv'
	rm $m/etcd.yaml
	expect 6 'no etcd found' ./lifeboat daemon install
	install -D /dev/null /var/lib/rancher/k3s/server/db/state.db
	expect 4 SQLite ./lifeboat daemon install
	cp /tmp/etcd.yaml $m
	sed 's/127.0.0.1:2379,//; s/11:2379/11:2479/' /tmp/etcd.yaml >$m/etcd-pod.yaml
	expect 2 'more than one etcd' ./lifeboat daemon install
	rm $m/etcd-pod.yaml

	# The service cannot write below /usr.
	expect 1 'Read-only file system*rolled back' \
		./lifeboat daemon install --dir /usr/local/share
	# A snapshot cannot leave the default reserve free here.
	mount -t tmpfs -o size=1m tmpfs /srv
	expect 1 'not enough space*first snapshot failed*rolled back' \
		./lifeboat daemon install --dir /srv

	mkdir -p $dir
	./lifeboat daemon run </dev/null 2>log &
	hosts_retry grep -q verdict=verified log
	expect 5 'another Lifeboat daemon' ./lifeboat daemon install
	install -D /dev/null /etc/kubernetes/lifeboat/snapshotd.yml
	expect 0 'nothing to install*health' ./lifeboat daemon install
	[ "$(state)" = "$before" ]
}

@test "each obstacle has its own message, and leaves nothing installed" {
	long
	on_node refusals
}

read_only_then_package() {
	mkdir /srv/backups
	mount -o bind,ro /usr/local /usr/local
	expect 0 'using /opt/bin instead' env -C /srv "$PWD/lifeboat" daemon install \
		--dir backups
	grep -x 'dir: "/srv/backups"' $config
	grep ExecStart=/opt/bin/lifeboat $unit

	cp lifeboat /usr/bin
	sed '/^#/d; s|/opt/bin|/usr/bin|' $unit >/lib/systemd/system/${unit##*/}
	expect 0 "using the package's*removed $unit" ./lifeboat daemon install
	[ ! -e /opt/bin/lifeboat ]
	[ "$(readlink "/proc/$(systemctl show -P MainPID ${unit##*/})/exe")" = \
		/usr/bin/lifeboat ]
	systemctl is-enabled lifeboat-snapshotd
	./lifeboat daemon uninstall
	[ -e /usr/bin/lifeboat ]
	expect 1 disabled systemctl is-enabled lifeboat-snapshotd
}

@test "a read-only /usr is avoided, and a package takes over the service" {
	long
	on_node read_only_then_package
}

schedule_drills() {
	local steps

	install lifeboat etcd /usr/local/bin
	for file in share/systemd/lifeboat-drill@.*.in; do
		sed 's|@BINDIR@|/usr/local/bin|' "$file" >"/etc/systemd/system/$(basename "$file" .in)"
	done
	mkdir -p /srv/offsite $dir /etc/lifeboat
	age-keygen -o backup.key
	lifeboat snapshot save --recipients "$(age-keygen -y backup.key)" --to /srv/offsite
	rm -r /opt/rke
	step 1 docs/verification.md 'Schedule drills of a destination' |
		sed 's|s3://.*|/srv/offsite|; /credentials_file/d' >$config
	steps=$(step 2 docs/verification.md 'Schedule drills of a destination')
	bash -ec "$steps" || { journalctl -u lifeboat-drill@offsite; return 1; }
	systemctl is-active lifeboat-drill@offsite.timer
	grep '"ok": true' /srv/offsite/.lifeboat-drills.remark
	bash -ec "$(step 1 docs/verification.md 'Drill a destination')"
	bash -ec "$(step 2 docs/verification.md 'Drill a destination' | sed 's/ --at .*/ --at latest/')"
}

@test "the timer of verification.md drills a destination" {
	long "another systemd"
	on_node schedule_drills
}

signing() {
	local first second install=(./lifeboat daemon install --ssh 127.0.0.1)
	signers() { sed -n 's/^# lifeboat signer: //p' key | paste -sd,; }
	# The key file, the profile and the host agree, and the key opens the copies.
	agree() {
		grep -F "signers: \"$(signers)\"" $config
		grep -F "signers: \"$(signers)\"" ~/.config/lifeboat/far.yml
		./lifeboat snapshot info /srv/far/latest -i key
	}

	mv ssh /usr/local/bin
	printf '#!/bin/sh\ncd / && exec "$@"\n' | install /dev/stdin /usr/local/bin/enter
	export MOCK_DIR=$PWD
	unset LIFEBOAT_PROFILE XDG_CONFIG_HOME
	mkdir /srv/far /etc/lifeboat
	echo 'retention: 9d' >$config
	expect 0 'signing as ed25519:*--identity */key --signer ed25519:' \
		"${install[@]}" --destination /srv/far --generate-key key
	[ "$(stat -c %a /etc/lifeboat/signing.key)" = 600 ]
	first=$(signers)
	agree
	install+=(--profile far)
	expect 0 'keeping the configuration' "${install[@]}"
	[ "$(signers)" = "$first" ]

	rm /etc/lifeboat/signing.key
	expect 4 "is missing or damaged*'--sign on'*no host was changed" "${install[@]}"
	"${install[@]}" --sign on
	[[ $(signers) == "$first",ed25519:* ]]
	agree

	second=$(signers)
	sleep 1.1                       # names have whole seconds
	"${install[@]}" --sign new-key
	[[ $second != *"$(signers)"* ]]
	agree
	expect 0 'before the current signing key' ./lifeboat snapshot verify /srv/far -i key

	"${install[@]}" --sign off
	[ -z "$(signers)" ]
	./lifeboat snapshot verify -i key
	# An existing installation does not begin to sign by itself.
	./lifeboat daemon install -i key
	expect 1 '' grep '^sign.*: "' $config
	./lifeboat snapshot verify /srv/far -i key
	expect 0 'updated the signers in the age key key' ./lifeboat daemon install -i key --sign on
	grep -F "signers: \"$(signers)\"" $config
}

@test "a new installation signs, and its key can be replaced after a loss or a leak" {
	long "another systemd"
	on_node signing -C "$etcd_root/tests/scripts/mock/shell" ssh \
		-h -C "$etcd_root/${BUILD:-build}" lifeboat-{onhost,probe}
}
