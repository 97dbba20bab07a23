#!/usr/bin/env bats
# The lab itself: its hosts work, stop on request, and leave nothing behind.

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	export lab=$BATS_TEST_DIRNAME/lab before=$BATS_FILE_TMPDIR/before
	export slot=${LIFEBOAT_SLOT:-0}
	machine >"$before"
	"$lab" up --for $$ --masters 2 --workers 0 >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load ../common
	long "tests of the lab itself"
}

# Print the test machine's links and its routes to the hosts. No packet is sent.
machine() {
	ip -br link | cut -d' ' -f 1
	ip route get 192.168.0.11 2>&1 | head -n 1
	ip route show root 192.168.0.0/24
}

# List everything that belongs to the lab, except its cached files.
leftovers() {
	local groups

	mapfile -t groups < <(find /sys/fs/cgroup -type d -name "lb$slot-*")
	[ ${#groups[@]} -eq 0 ] || printf '%s\n' "${groups[@]}"
	grep "lab/disks-$slot" /proc/self/mountinfo
	losetup -a | grep "lab/disks-$slot"
	ls -d "/run/lifeboat-lab-$slot" 2>/dev/null
	pgrep -fa "tests/lab/(host|deployment)-.*/disks-$slot/"
	return 0
}

responds() { "$lab" ssh "$1" true 2>/dev/null; }

@test "a host accepts SSH logins as rke and as root" {
	run -0 "$lab" ssh m1 'id -un; hostname; docker version -f "{{.Server.Version}}"'
	[[ $output == $'rke\nm1\n'"$(sed -n 's/^docker=\([0-9.]*\).*/\1/p' \
		"$BATS_TEST_DIRNAME/packages.sh")".* ]]
	run -0 "$lab" ssh root@192.168.0.12 'id -un; hostname'
	[ "$output" = $'root\nm2' ]
}

@test "lab run keeps the working directory, the exit status and the files" {
	cd "$BATS_TEST_TMPDIR"
	run -7 "$lab" run sh -c 'hostname; pwd; echo x >file; exit 7'
	[ "$output" = $'d\n'"$PWD" ]
	[ "$(cat file)" = x ]
}

@test "Docker's socket is reachable through ssh -L" {
	cd "$BATS_TEST_TMPDIR"
	# shellcheck disable=SC2016  # expanded on the host
	run -0 "$lab" run sh -c '
		ssh -nNT -L "$PWD/s:/run/docker.sock" 192.168.0.11 &
		until [ -S s ]; do sleep 0.1; done
		curl -sS --unix-socket s http://docker/_ping
		kill $!'
	[ "$output" = OK ]
}

@test "a container of each image starts" {
	run -0 "$lab" ssh m1 docker images --format '{{.Repository}}:{{.Tag}}'
	tags=$(sort -V <<<"$output")
	start() { # IMAGE COMMAND...
		run -0 "$lab" ssh m1 docker run --rm "$(
			grep -m 1 "/$1:" <<<"$tags")" "${@:2}"
	}
	start busybox sh -c "'echo hello >/tmp/index.html; httpd -h /tmp
		wget -q -O - http://localhost/'"
	[ "$output" = hello ]
	start cni ls /opt/cni/bin
	[ "$output" = $'bridge\nhost-local\nloopback\nportmap' ]
	start etcd /usr/local/bin/etcd --version
	start hyperkube sh -c "'for p in apiserver controller-manager scheduler \
		proxy; do kube-\$p --version; done; kubelet --version'"
	[ "$(grep -c v1.20.3 <<<"$output")" -eq 5 ]
	start nginx nginx -t
	start pause --oom-score-adj=-998 -v
	[ "$output" = pause ]
	start rke-tools /opt/rke-tools/entrypoint.sh echo hello
	[ "$output" = hello ]
}

@test "cut, heal, kill, start, fill and wipe work" {
	"$lab" cut m2
	run ! "$lab" run ssh -o ConnectTimeout=1 m2 true
	[[ "$("$lab" status)" == *'192.168.0.12  cut'* ]]
	"$lab" heal m2
	"$lab" ssh m2 'touch kept; docker run -d --name kept --restart always \
		lifeboat-lab/pause:3.2'

	"$lab" kill m2
	run -255 "$lab" run ssh -o ConnectTimeout=1 m2 true
	[[ "$("$lab" status)" == *'192.168.0.12  off'* ]]
	"$lab" start m2
	run -0 "$lab" ssh m2 'ls; docker ps --format "{{.Names}}"'
	[ "$output" = $'kept\nkept' ]

	"$lab" fill m2
	run -1 "$lab" ssh m2 'echo 1 >more'
	[[ $output == *'No space left on device'* ]]
	"$lab" heal m2
	"$lab" ssh m2 'echo 1 >more'

	"$lab" wipe m2
	run -0 "$lab" ssh m2 'ls; docker ps -aq'
	[ -z "$output" ]
}

@test "a second lab up reports who owns the running lab" {
	run -5 "$lab" up
	[[ $output == *"the hosts are up already: since "*", from $PWD"* ]]
	responds m1
}

@test "the test machine gets no route to the hosts and none of their links" {
	machine | diff "$before" -
}

@test "hosts are removed after their owner process exits" {
	"$lab" down
	sleep 60 &
	"$lab" up --for $! --masters 1 --workers 0
	kill $!
	wait $! || true
	run -1 "$lab" status
	[[ $output == *'there are no hosts'* ]]
	[ -z "$(leftovers)" ]
}

@test "a new lab starts after all processes of the last one were killed" {
	"$lab" up --masters 2 --workers 0
	"$lab" ssh m1 docker run -d lifeboat-lab/pause:3.2
	find /sys/fs/cgroup/pids -path "*/lb$slot-*" -name cgroup.procs \
		-exec cat {} + >"$BATS_TEST_TMPDIR/all"
	xargs kill -KILL <"$BATS_TEST_TMPDIR/all" || true
	"$lab" up --masters 2 --workers 0
	responds m1

	# The same holds if the lab is killed while it starts.
	"$lab" down
	"$lab" up --masters 2 --workers 0 &
	sleep 1
	kill -KILL $!
	wait $! || true
	"$lab" up --masters 1 --workers 0
	responds m1
}

@test "lab down leaves nothing behind" {
	"$lab" up --masters 1 --workers 0 2>/dev/null || responds m1
	"$lab" run sleep 300 &
	[ -n "$(leftovers)" ]
	"$lab" down
	[ -z "$(leftovers)" ]
	machine | diff "$before" -
}
