# shellcheck shell=bash
# A cluster of three control plane nodes whose Docker is docker.py.  Nothing is
# sent to the network: see the ssh in this directory.
# shellcheck disable=SC2034  # the tests use the variables

root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
bin=${BIN:-$root/${BUILD:-build}}
h1=192.0.2.1 h2=192.0.2.2 h3=192.0.2.3
archive=$root/tests/data/released/d060d2d/etcd-3.5.30.tar.zst

cluster_yml() { # ADDRESS...
	echo 'kubernetes_version: v1.20.15-rancher2-2'
	echo 'nodes:'
	printf -- '- {address: %s, user: rke, role: [controlplane, etcd]}\n' "$@"
}

# The tests of a file share the state, which is slow to create.
setup_file() {
	cd "$BATS_FILE_TMPDIR" || return 1
	cluster_yml $h1 $h2 $h3 >cluster.yml
	provision cert recover --snapshot "$archive" >/dev/null
	provision cert create --key-type ecdsa-p256 >/dev/null
	restore data-dir "$archive" --json --data-dir data |
		jq '{revision, keys, hash_kv, hash: .hash_kv, version: "3.5.30"}' \
			>content.json
}

# Start the hosts, and enter an operator's directory.
setup() {
	bats_require_minimum_version 1.5.0
	load ../common
	export MOCK_DIR=$BATS_TEST_TMPDIR/mock
	PATH=$root/tests/scripts/mock:$PATH
	mkdir -p "$MOCK_DIR/snapshots"
	cp "$BATS_FILE_TMPDIR/content.json" "$MOCK_DIR"
	cp "$archive" "$MOCK_DIR/snapshots/one.tar.zst"
	ln -s "$BATS_FILE_TMPDIR/digest" "$BATS_TEST_TMPDIR/digest"
	: >"$MOCK_DIR/log"
	python3 -S "$root/tests/scripts/mock/docker.py" "$MOCK_DIR" \
		"$bin" $h1 $h2 $h3 3>&- &
	started=("$!")
	await test -e "$MOCK_DIR/ready"
	operator alice $h1 $h2 $h3
}

teardown() {
	local pid

	for pid in "${started[@]}"; do
		kill -KILL "$pid" || true
		wait "$pid" || true
	done 2>/dev/null
	tail -n 12 "$BATS_TEST_TMPDIR"/*.out "$MOCK_DIR/log" 2>/dev/null || true
}

# Enter the directory of an operator whose cluster.yml lists these hosts.
operator() { # NAME ADDRESS...
	mkdir -p "$BATS_TEST_TMPDIR/$1"
	cd "$BATS_TEST_TMPDIR/$1" || return 1
	cp -p "$BATS_FILE_TMPDIR/cluster.lifeboat" .
	cluster_yml "${@:2}" >cluster.yml
}

restore() { "$bin/lifeboat-restore" "$@"; }
provision() { "$bin/lifeboat-provision" "$@"; }

# Start a program in the background; its PID is in $pid.
start() { # OUTPUT PROGRAM ARG...
	"$bin/lifeboat-$2" "${@:3}" >"$BATS_TEST_TMPDIR/$1.out" 2>&1 3>&- &
	pid=$!
	started+=("$pid")
}
printed() { grep -q -e "$2" "$BATS_TEST_TMPDIR/$1.out"; } # OUTPUT PATTERN

exits() { # PID CODE
	local code=0 i

	wait "$1" || code=$?
	for i in "${!started[@]}"; do
		[ "${started[i]}" != "$1" ] || unset 'started[i]'
	done
	[ "$code" -eq "$2" ] || { echo "exit code $code, not $2"; return 1; }
}

await() { # COMMAND...
	for _ in {1..600}; do
		! "$@" || return 0
		sleep 0.05
	done
	echo "timed out: $*"
	return 1
}

# Let programs that start from now on run on a clock that `advance` moves.
fake_clock() {
	local lib

	lib=$(faketime_library libfaketimeMT.so.1)
	[ -n "$lib" ] || skip "libfaketime is not installed"
	advance +0
	export FAKETIME_TIMESTAMP_FILE=$MOCK_DIR/clock FAKETIME_NO_CACHE=1 \
		FAKETIME_DONT_FAKE_MONOTONIC=0
	faketime=$lib
}
advance() { # OFFSET
	echo "$1" >"$MOCK_DIR/clock.new"
	mv "$MOCK_DIR/clock.new" "$MOCK_DIR/clock"
}

# See docker.py for the members.
rule() { jq -cn --arg on "$1" "{\$on, $2}" >>"$MOCK_DIR/rules"; } # ON MEMBERS
no_rules() { rm -f "$MOCK_DIR/rules"; }
release() { : >"$MOCK_DIR/$1"; } # FILE
requested() { grep -E -e "$1" "$MOCK_DIR/log"; } # PATTERN
clear_log() { : >"$MOCK_DIR/log"; }

# Let HOST report the architecture that this machine does not have, and set
# $foreign to its name.
make_foreign() { # HOST
	local cpu=aarch64

	foreign=arm64
	[ "$(uname -m)" != aarch64 ] || cpu=x86_64 foreign=amd64
	rule "$1 version" "body: ({ApiVersion: \"1.41\", Version: \"20.10.24\",
		Arch: \"$foreign\"} | tojson)"
	rule "$1 info" "body: ({Architecture: \"$cpu\", SystemTime: (now | todate)} | tojson)"
}

api() { # HOST PATH [CURL-OPTION...]
	curl -fsS --noproxy '*' --unix-socket "$MOCK_DIR/$1.sock" "${@:3}" \
		"http://docker$2"
}
containers() { api "$1" /containers/json | jq -r '.[].Names[0][1:]' | sort; }
has() { containers "$1" | grep -q -e "$2"; } # HOST PATTERN
lacks() { ! has "$@"; }

add_container() { # HOST NAME created|running [AGE-IN-SECONDS [CONFIG]]
	api "$1" "/containers/create?name=$2&age=${4-0}" -d "${5-{\}}" >/dev/null
	[ "$3" = created ] || api "$1" "/containers/$2/start" -d ''
}

# Give all hosts a control plane; etcd is stopped, and nothing responds.
add_control_plane() {
	local host etcd

	etcd=$(jq -c '.[] | select(.Name == "/etcd") | .Config + {HostConfig}' \
		"$root/tests/data/running/192.168.0.11.json")
	for host in $h1 $h2 $h3; do
		add_container "$host" etcd created 0 "$etcd"
		add_container "$host" kube-proxy running 0 '{"Image": "none"}'
	done
}
