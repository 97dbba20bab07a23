#!/usr/bin/env bats
# The transport for hosts without Docker, with the real agent on a host that
# consists of namespaces.  Nothing is sent to the network.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
bin=${BIN:-$root/${BUILD:-build}}
mock=$root/tests/scripts/mock/shell
archive=$root/tests/data/released/d060d2d/etcd-3.5.30.tar.zst
namespaces=(unshare --map-root-user --mount --pid --net --fork --kill-child)

setup_file() {
	cd "$BATS_FILE_TMPDIR" || return 1
	cat >cluster.yml <<-END
	kubernetes_version: v1.34.3
	network: {plugin: none}
	nodes: [{address: 192.0.2.1, user: rke, role: [controlplane, etcd, worker]}]
	END
	"$bin/lifeboat" cert create --key-type ecdsa-p256 >/dev/null
	# Mark the state as that of a kubeadm cluster, as 'cluster up' would.
	jq '.schema = 3' cluster.lifeboat >state
	cat state >cluster.lifeboat
}

setup() {
	load ../common
	bats_require_minimum_version 1.5.0
	started=()
	"${namespaces[@]}" --mount-proc true 2>/dev/null ||
		skip "creating user namespaces is not permitted"
	export MOCK_DIR=$BATS_TEST_TMPDIR/mock
	PATH=$mock:$PATH
	mkdir "$MOCK_DIR"
	"${namespaces[@]}" "$mock/host-init" "$MOCK_DIR" >"$MOCK_DIR/log" 3>&- &
	started+=("$!")
	await grep -q ready "$MOCK_DIR/log"
	pgrep -P $! >"$MOCK_DIR/pid"
	operator alice
}

teardown() {
	local pid

	for pid in "${started[@]}"; do
		kill -KILL "$pid" || true
		wait "$pid" || true
	done 2>/dev/null
	tail -n 12 "$BATS_TEST_TMPDIR"/*/*.out 2>/dev/null || true
}

operator() { # NAME
	mkdir "$BATS_TEST_TMPDIR/$1"
	cd "$BATS_TEST_TMPDIR/$1" || return 1
	cp -p "$BATS_FILE_TMPDIR"/cluster.{yml,lifeboat} .
}

await() { # COMMAND...
	for _ in {1..300}; do
		! "$@" || return 0
		sleep 0.05
	done
	echo "timed out: $*"
	return 1
}

lifeboat() { "$bin/lifeboat" "$@"; }
host() { "$mock/enter" sh -c "$1" sh "${@:2}"; } # SCRIPT ARG...

# Start a command in the background; its PID is in $pid.
start() { # ARG...
	"$bin/lifeboat" "$@" >run.out 2>&1 3>&- &
	pid=$!
	started+=("$pid")
}

add_program() { # NAME SCRIPT
	host 'printf "#!/bin/sh\n%s\n" "$2" >"/usr/local/bin/$1"
		chmod +x "/usr/local/bin/$1"' "$@"
}

# Log in as a user other than root, whose sudo runs SCRIPT.
add_sudo() { # SCRIPT
	add_program id 'echo 1000'
	add_program sudo "$1"
}

start_docker() {
	docker=$BATS_TEST_TMPDIR/docker
	mkdir "$docker"
	: >"$docker/log"
	python3 -S "$mock/../docker.py" "$docker" "$bin" 192.0.2.1 3>&- &
	started+=("$!")
	await test -e "$docker/ready"
	ln -s "$docker/192.0.2.1.sock" "$MOCK_DIR/docker.sock"
	: >"$MOCK_DIR/docker-installed"
	add_program dockerd 'exit 1'
}

# Start a run that holds the lock and waits for a program on the host.
start_holder() {
	add_program kubeadm 'rm "$0"; exec sleep 599'
	start cluster up
	holder=$pid
	await program_runs
}
program_runs() { host 'pgrep -fx "sleep 599"' >/dev/null; }
program_is_gone() { ! program_runs; }
agents_are_gone() { ! host 'pgrep -f "[l]ifeboat-onhost"' >/dev/null; }

@test "the listing of a cluster counts the snapshots of other tools" {
	host 'mkdir -p /opt/rke/etcd-snapshots
		echo encrypted >/opt/rke/etcd-snapshots/prod-2026-12-02.snap.age'
	run -0 lifeboat snapshot list --cluster cluster.yml
	[[ $output == *"1 possible snapshot of other tools"*"next: "*prod-2026* ]]
}

@test "the bundle is installed once, and only a run with the lock activates it" {
	run -0 lifeboat snapshot list --cluster cluster.yml
	inode=$(host 'stat -c %i /var/lib/lifeboat/bundles/*/usr/bin/lifeboat')
	host 'test ! -L /usr/local/bin/lifeboat'
	host 'cd /var/lib/lifeboat && mkdir bundles/recent bundles/old &&
		touch -d "2 days ago" bundles/old && ln -sfn bundles/recent current'
	run -0 lifeboat snapshot list --cluster cluster.yml
	[ "$(host 'readlink /var/lib/lifeboat/current')" = bundles/recent ]

	run -0 lifeboat restore cleanup
	[ "$(host 'stat -c %i /var/lib/lifeboat/current/usr/bin/lifeboat')" = "$inode" ]
	[ "$(host 'lifeboat version')" = "$(lifeboat version)" ]
	host 'cd /var/lib/lifeboat && test -d bundles/recent -a ! -e bundles/old'
	[ -z "$(host 'find /var/lib/lifeboat/tmp /run/lifeboat/calls -mindepth 1')" ]
	run ! grep sudo "$MOCK_DIR/commands"
}

@test "a build that differs in one byte gets its own bundle" {
	mkdir other
	for byte in a b b; do
		cp "$BATS_TEST_DIRNAME/../../${BUILD:-build}"/lifeboat{,-onhost} other
		printf %s $byte >>other/lifeboat-onhost
		other/lifeboat snapshot list --cluster cluster.yml
	done
	[ "$(host 'ls /var/lib/lifeboat/bundles' | wc -l)" -eq 2 ]
}

@test "the bundle works with a library from outside the loader's own directories" {
	mkdir libraries
	cp "$(ldd "$bin/lifeboat" | awk '/libyaml/ { print $3 }')" libraries
	LD_LIBRARY_PATH=$PWD/libraries run -0 lifeboat snapshot list --cluster cluster.yml
}

@test "the bundle has its loader in the usual place if ldd prints it with an arrow" {
	local loader

	loader=$(ldd "$bin/lifeboat" | awk '$1 ~ /^\// { print $1 }')
	mkdir programs
	printf '#!/bin/sh\n%s "$@" | sed "s|%s|& => %s|"\n' \
		"$(command -v ldd)" "$loader" "$(realpath "$loader")" >programs/ldd
	chmod +x programs/ldd
	PATH=$PWD/programs:$PATH run -0 lifeboat snapshot list --cluster cluster.yml
	host "/usr/sbin/chroot /var/lib/lifeboat/current /usr/bin/lifeboat version"
}

@test "a lifeboat that the user installed is kept" {
	add_program lifeboat 'echo own'
	run -0 lifeboat restore cleanup
	[ "$(host lifeboat)" = own ]
}

@test "files are read unchanged, and arguments pass through no shell" {
	name='a b;$(touch run)'\''".tar.zst'
	add_sudo 'shift 2; exec "$@"'
	host 'mkdir -p /opt/rke/etcd-snapshots; cat >"/opt/rke/etcd-snapshots/$1"' \
		"$name" <"$archive"
	run -0 lifeboat snapshot fetch --cluster cluster.yml "$name"
	cmp "$name" "$archive"
	grep -q 'sudo -n' "$MOCK_DIR/commands"
	run ! grep -F 'touch run' "$MOCK_DIR/commands"
}

@test "a recording of sudo's streams shows the commands, but no file contents" {
	add_sudo 'shift 2; exec bash -c '\''exec "$@" < <(exec tee -a /tmp/input 2>&-) \
		> >(exec tee -a /tmp/output)'\'' bash "$@"'
	host 'mkdir -p /opt/rke/etcd-snapshots; cat >/opt/rke/etcd-snapshots/a.tar.zst' \
		<"$archive"
	run -0 lifeboat snapshot fetch --cluster cluster.yml a.tar.zst
	cmp a.tar.zst "$archive"
	host 'grep -q etcd-snapshots/a.tar.zst /tmp/input'
	[ "$(host 'wc -c </tmp/output')" -gt "$(wc -c <"$archive")" ]
	# The agent sends the file in a tar archive.
	run -1 host 'grep -e ustar -e a.tar.zst /tmp/output'
}

@test "consecutive calls share one session, which ends with the command" {
	host 'mkdir -p /opt/rke/etcd-snapshots; cat >/opt/rke/etcd-snapshots/a.tar.zst' \
		<"$archive"
	run -0 lifeboat snapshot fetch --cluster cluster.yml a.tar.zst
	cmp a.tar.zst "$archive"
	[ "$(grep -c 'lifeboat-onhost.* serve' "$MOCK_DIR/commands")" -eq 1 ]
	await agents_are_gone
}

# The host has a snapshot and a change log up to revision 32 in /srv/backups.
add_backups() {
	tar -C "$root/tests/data/released/6c1e28a/changes" -c . |
		host 'mkdir -p /srv/backups /etc/lifeboat; tar -xo -C /srv/backups
			echo "dir: /srv/backups" >/etc/lifeboat/snapshotd.yml'
	export TMPDIR=$BATS_TEST_TMPDIR/t
	mkdir "$TMPDIR"
}
nothing_is_left() { [ -z "$(host 'ls -A /var/lib')$(ls -A "$TMPDIR")" ]; }

@test "--ssh reads without etcd, and a host that is down is unknown" {
	add_backups
	echo 'No route to host' >"$MOCK_DIR/192.0.2.2.error"
	run -1 lifeboat snapshot list --ssh 192.0.2.2,192.0.2.1
	[[ $output == *r000000000001*incomplete* ]]
	run -0 lifeboat snapshot export latest out.db --ssh 192.0.2.2,192.0.2.1
	[[ $output == *"cannot list 192.0.2.2"*"revision 32"* ]]
	nothing_is_left
}

@test "list --quiet prints a name that two hosts have once" {
	add_backups
	lifeboat snapshot list --ssh 192.0.2.1,192.0.2.3 --json | jq -e '
		map(select(.file | endswith(".zst"))) | length == 2'
	run -0 --separate-stderr lifeboat snapshot list --ssh 192.0.2.1,192.0.2.3 --quiet
	[ "$output" = 20261226T155256Z-m1-r000000000001.tar.zst ]
}

@test "a copy of a bucket on a host is read with its segments" {
	add_backups
	lifeboat snapshot export latest whole.db --ssh 192.0.2.1
	host 'cd /srv/backups; log=$(echo *.changes); mkdir -p .pieces/$log
		head -c 500 $log >.$log.first
		head -c 1100 $log | tail -c +501 >.pieces/$log/000000000500
		tail -c +1001 $log >.pieces/$log/000000001000
		echo stray >.pieces/$log/000000001400.part
		rm $log'
	run -0 lifeboat snapshot export latest joined.db --ssh 192.0.2.1
	[[ $output == *"revision 32"* && $output != *unusable* ]]
	cmp whole.db joined.db
	host 'mv /srv/backups/.*.first /tmp'
	run -3 lifeboat snapshot export latest older.db --ssh 192.0.2.1
	[[ $output == *"first segment is missing"* ]]
	host 'mv /tmp/.*.first /srv/backups; rm /srv/backups/.pieces/*/*500'
	run -3 lifeboat snapshot export latest older.db --ssh 192.0.2.1
}

@test "a host records the damage that --ssh finds, and its repair" {
	add_backups
	host 'cd /srv/backups; cp *.zst /tmp
		printf xxxx | dd of="$(echo *.zst)" bs=1 seek=200 conv=notrunc status=none'
	run -3 lifeboat snapshot verify --ssh 192.0.2.1
	host 'grep -q damaged /srv/backups/.*.remark && cp /tmp/*.zst /srv/backups'
	run -0 lifeboat snapshot verify --ssh 192.0.2.1
	run ! host 'grep damaged /srv/backups/.*.remark'
}

@test "a reader shares nothing with other runs, and a signal leaves nothing" {
	add_backups
	start log latest --follow --ssh 192.0.2.1
	await grep -qw 32 run.out
	host 'test ! -e /var/lib/lifeboat -a ! -e /run/lifeboat/cluster.lock &&
		mkdir /var/lib/lifeboat-reader.999999'
	lifeboat log latest --ssh 192.0.2.1 | true
	host 'test -x /var/lib/lifeboat-reader.$(ls /var/lib | cut -d. -f2 |
		sort -n | head -n 1)/current/launch/lifeboat-onhost'
	kill "$pid"
	await nothing_is_left
	await agents_are_gone
}

@test "--ssh reads a managed host while its cluster is locked" {
	add_backups
	host 'mkdir -p /var/lib/lifeboat/services'
	start_holder
	run -0 lifeboat snapshot list --ssh 192.0.2.1
	program_runs
	host 'lifeboat version'
}

@test "each reason why sudo fails has its own message" {
	while IFS='|' read -r said message; do
		add_sudo "echo \"$said\" >&2; exit 1"
		run -4 lifeboat cluster up
		[[ $output == *"192.0.2.1: user 'rke' cannot become root: $message"*hint:* ]]
	done <<-'END'
	sudo: a password is required|sudo requires a password
	sudo: sorry, you must have a tty to run sudo|sudo requires a terminal
	rke is not in the sudoers file.|sudo is not permitted
	sudo-rs: I'm sorry rke. I'm afraid I can't do that|sudo is not permitted
	END
	host 'test ! -e /var/lib/lifeboat'
}

@test "leaving a host out is suggested only if it did not respond" {
	suggestions() {
		{
			lifeboat restore cluster --ssh 192.0.2.2,192.0.2.1
			lifeboat restore cluster latest
			lifeboat cluster up
		} >run.out 2>&1
		grep -c 'permanently lost' run.out
	}
	echo 'No route to host' >"$MOCK_DIR/192.0.2.2.error"
	add_sudo 'echo "an unknown refusal" >&2; exit 1'
	[ "$(suggestions)" -eq 0 ]
	[ "$(grep -c '192.0.2.1: an unknown refusal' run.out)" -eq 3 ]
	echo 'Connection refused' >"$MOCK_DIR/192.0.2.1.error"
	[ "$(suggestions)" -eq 0 ]
	echo 'No route to host' >"$MOCK_DIR/192.0.2.1.error"
	[ "$(suggestions)" -eq 3 ]
}

@test "a noexec or unprotected directory is refused" {
	host 'mount -t tmpfs -o noexec,mode=755 tmpfs /var/lib'
	run -4 lifeboat cluster up
	[[ $output == *"cannot run programs in /var/lib/lifeboat: it is mounted noexec"* ]]
	host 'umount /var/lib; mkdir -m 777 /var/lib/lifeboat'
	run -4 lifeboat cluster up
	[[ $output == *"/var/lib/lifeboat must be a directory that only root can write to"* ]]
}

agent() { host '/var/lib/lifeboat/current/launch/lifeboat-onhost "$@"' "$@"; }

@test "with SELinux, a service's programs are labelled, or it is refused" {
	run -0 lifeboat snapshot list --cluster cluster.yml
	host 'mkdir -p /stage /etc/systemd/system; cat >/stage/spec.json' \
		< <("$mock/../daemon-spec" "$bin/lifeboat")
	add_program systemctl '[ "$1" != is-active ]'
	add_program chcon 'type=$3; shift 3; printf "$type %s\n" "$@" >>/labels'
	agent service - create disabled -
	host 'test ! -e /labels'

	host 'mkdir -p /sys/fs/selinux; printf 1 >/sys/fs/selinux/enforce'
	for call in 'create enforcing -' 'start enforcing'; do
		# shellcheck disable=SC2086
		agent service - $call
		host 'cat /labels; rm /labels' >labels
		grep -x 'bin_t .*/enforcing/root/usr/bin/lifeboat' labels
		grep -x 'var_lib_t .*/enforcing/root/usr/bin' labels
		run -1 grep 'var_lib_t .*/ld-linux' labels
	done

	add_program chcon 'echo Operation not supported; exit 1'
	run -4 agent service - create other -
	[[ $output == *"SELinux is enforcing"*"Operation not supported"* ]]
	host 'test ! -e /var/lib/lifeboat/services/other'
	host 'printf 0 >/sys/fs/selinux/enforce'
	agent service - create other -
}

put() { host 'mkdir -p "${1%/*}"; f=$1; shift; printf "%s\n" "$@" >"$f"' "$@"; } # FILE LINE...

# No runtime is listening, so the error shows which socket was chosen.
runtime_is() { # SOCKET
	run ! agent kubeadm why etcd
	[[ $output == *"$1"* ]]
}

@test "the runtime's socket is the one that the kubelet uses" {
	run -0 lifeboat snapshot list --cluster cluster.yml
	host 'ln -s / /host'
	runtime_is /run/containerd/containerd.sock
	put /run/crio/crio.sock
	runtime_is /run/crio/crio.sock
	put /var/lib/kubelet/config.yaml 'containerRuntimeEndpoint: unix:///kubeadm.sock'
	runtime_is /kubeadm.sock
	put /etc/systemd/system/kubelet.service '[Service]' EnvironmentFile=-/etc/kubelet.env \
		'ExecStart=/usr/bin/kubelet --config=/etc/kubelet.yaml $ARGS'
	put /etc/kubelet.yaml 'containerRuntimeEndpoint: unix:///config.sock'
	runtime_is /config.sock
	put /etc/kubelet.env "ARGS=\"--v=2 \\" '--container-runtime-endpoint unix:///flag.sock"'
	runtime_is /flag.sock
}

@test "CRI-O is refused by name where containerd is required" {
	put /run/crio/crio.sock
	run ! lifeboat cluster up
	[[ $output == *"CRI-O is not supported"* && $output != *"ctr is missing"* ]]
	put /stage/file
	run -4 agent image unix:///var/run/crio/crio.sock load
	[[ $output == *"runtime is CRI-O"* ]]
}

@test "an incomplete bundle is not installed" {
	host 'mount -t tmpfs -o size=1m,mode=755 tmpfs /var/lib'
	run -1 lifeboat cluster up
	[[ $output == *"192.0.2.1: "*tar* ]]
	[ -z "$(host 'ls -A /var/lib/lifeboat/bundles')" ]
}

@test "a host of another architecture is refused" {
	add_program uname 'echo riscv64'
	run -4 lifeboat cluster up
	[[ $output == *"192.0.2.1: the host's CPU architecture is riscv64"* ]]
	host 'test ! -e /var/lib/lifeboat'
}

@test "a host whose Docker is down does not switch to sudo" {
	: >"$MOCK_DIR/docker-installed"
	add_program dockerd 'exit 1'
	run -1 lifeboat cluster up
	[[ $output == *"192.0.2.1: Docker"* ]]
	rm "$MOCK_DIR/docker-installed"
	sed -i 's|user: rke|&, docker_socket: /srv/docker.sock|' cluster.yml
	run -1 lifeboat cluster up
	[[ $output == *"192.0.2.1: Docker"* ]]
	host 'test ! -e /var/lib/lifeboat'
}

@test "the RKE engine is refused without Docker" {
	sed -i 's/v1.34.3/v1.20.15-rancher2-2/' cluster.yml
	rm cluster.lifeboat
	run -4 lifeboat cluster up
	[[ $output == *"Docker is not installed, and the RKE engine requires it"* ]]
	host 'test ! -e /var/lib/lifeboat'
}

@test "a killed run's program ends, and the waiting run gets the lock" {
	start_holder
	operator bob
	start restore cleanup
	await grep -q "waiting for 'lifeboat' on " run.out
	program_runs
	kill -KILL "$holder"
	wait "$pid"
	await program_is_gone
	await agents_are_gone
}

@test "the next holder of the lock kills the programs of the previous one" {
	start_holder
	host 'kill -KILL $(pgrep -f "^lifeboat-onhost lock")'
	program_runs
	operator bob
	run -0 lifeboat restore cleanup
	program_is_gone
}

@test "a host that gets Docker later keeps using sudo, and takes both locks" {
	start_docker
	host 'mkdir -p /var/lib/lifeboat/services'
	start_holder

	# A run with the RKE engine uses Docker.
	operator bob
	sed -i 's/v1.34.3/v1.20.15-rancher2-2/' cluster.yml
	rm cluster.lifeboat
	start cluster up
	await grep -q "waiting for 'lifeboat' on " run.out
}

@test "a Docker that cannot be locked is reported" {
	: >"$MOCK_DIR/docker-installed"
	add_program dockerd 'exit 1'
	host 'mkdir -p /var/lib/lifeboat/services'
	run -0 lifeboat restore cleanup
	[[ $output == *"lock does not exclude Lifeboat commands that use Docker on this host: Docker"* ]]
}

@test "without a shell, Docker is used only if the host has no systemd services" {
	start_docker
	add_program uname 'kill -KILL $PPID'
	run -0 lifeboat restore cleanup
	grep -q 'test ! -d.* /var/lib/lifeboat/services' "$docker/log"

	echo '{"on": "wait.*test ! -d", "exit": 1}' >"$docker/rules"
	run -1 lifeboat restore cleanup
	[[ $output == *"cannot run commands over SSH, and cannot use Docker instead"* ]]
}
