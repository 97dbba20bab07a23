# shellcheck shell=bash
# Runs real etcd servers on 127.0.0.1 for tests and demos. Source it from bash.
#
#   setup()    { load lib.sh; etcd_setup; }         # bats
#   teardown() { etcd_teardown; }
#
# A script only calls etcd_setup, which sets a trap when it runs outside bats.
# All files are kept in $etcd_dir, a temporary directory that etcd_teardown
# removes even if a test failed. Signals go only to processes that were started
# here, identified by PID and start time.
#
# Servers are identified by NAME. DIR is a directory in $etcd_dir, and each
# server keeps its data, log and arguments in DIR/NAME. With --tls, clients and
# peers must present certificates from DIR/pki, which is created if it is
# missing. Variables avoid the prefix ETCD_, because etcd reads options from the
# environment.
#
# The helpers that tests call most often avoid starting other programs.
etcd_root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
etcd_wait_s=60
export LIFEBOAT_HOST_ROOT=off   # never discover an etcd of this machine

# shellcheck source=tests/common.bash
source "$etcd_root/tests/common.bash"

# ---- directories and versions

etcd_setup() {
	local list

	etcd_dir=$(mktemp -d "${TMPDIR:-/tmp}/lifeboat-etcd.XXXXXX") || return 1
	mkdir "$etcd_dir/servers"
	# The tests of a file share the list.
	list=${BATS_FILE_TMPDIR:-$etcd_dir}/.etcd-versions
	[ -s "$list" ] || etcd_list >"$list" || true
	cp "$list" "$etcd_dir/versions"
	if [ -z "${BATS_VERSION-}" ]; then
		trap etcd_teardown EXIT
		trap 'exit 130' INT TERM HUP
	fi
}

# For setup_file: start one server of the newest version and fill it with keys.
etcd_setup_one() { # NAME KEYS BYTES
	etcd_setup
	export etcd_dir
	etcd_start "$1" "$(etcd_versions | tail -n 1)" "$etcd_dir/$1" \
		--unsafe-no-fsync
	"${PROBE:-$etcd_root/build/tests/etcd/probe}" \
		--endpoints "$(etcd_url "$1")" fill "$2" "$3"
}

etcd_teardown() {
	local f

	[ -n "${etcd_dir-}" ] && [ -d "$etcd_dir/servers" ] || return 0
	for f in "$etcd_dir"/servers/*; do
		[ ! -e "$f" ] || etcd_signal_all "${f##*/}"
	done
	for f in "$etcd_dir"/servers/*; do
		[ ! -e "$f" ] || etcd_wait_exit "${f##*/}"
	done
	rm -rf "$etcd_dir"
}

# Print "VERSION DIRECTORY" lines, oldest first, as cached by etcd_setup.
etcd_list() {
	local which=--tested

	[ -z "${LIFEBOAT_LONG-}" ] || which=--list
	cat "${etcd_dir-}/versions" 2>/dev/null ||
		"$etcd_root/scripts/etcd-versions" $which 2>/dev/null
}

# Print the installed versions, oldest first.
etcd_installed() {
	local have

	have=$(etcd_list | cut -d' ' -f1)
	if [ -z "$have" ]; then
		echo "no etcd is installed: run scripts/etcd-versions" >&2
		return 1
	fi
	echo "$have"
}

# Print the versions to test, oldest first: those listed in $etcd_only, or all
# with LIFEBOAT_LONG. Otherwise each test file gets one version in rotation, so
# that the files together cover all versions.
etcd_versions() {
	local have v files turn=0

	mapfile -t have < <(etcd_installed)
	[ ${#have[@]} -gt 0 ] || return 1
	if [ -n "${etcd_only-}" ]; then
		for v in "${have[@]}"; do
			[[ " ${etcd_only//$'\n'/ } " != *" $v "* ]] || echo "$v"
		done
	elif [ -n "${LIFEBOAT_LONG-}" ] || [ -z "${BATS_TEST_FILENAME-}" ]; then
		printf '%s\n' "${have[@]}"
	else
		files=("$etcd_root"/tests/etcd/*.bats)
		while [ $turn -lt ${#files[@]} ] &&
			[ "${files[turn]##*/}" != "${BATS_TEST_FILENAME##*/}" ]; do
			turn=$((turn + 1))
		done
		echo "${have[turn % ${#have[@]}]}"
	fi
}

# Print the directory with etcd, etcdctl and (if it exists) etcdutl of VERSION.
etcd_bin() { # VERSION
	local list line=$'\n'"$1 "

	if [ -e "${etcd_dir-}/versions" ]; then
		list=$'\n'$(<"$etcd_dir/versions")
	else
		list=$'\n'$(etcd_list)
	fi
	[[ $list =~ "$line"([^[:cntrl:]]+) ]] && echo "${BASH_REMATCH[1]}"
}

# ---- ports and keys

# Print COUNT free TCP ports below the ephemeral range. Test files that run in
# parallel have different values of LIFEBOAT_SLOT, and so use separate ranges.
# Recent ports are not repeated, because their server may be stopped, or may not
# have bound them yet.
etcd_ports() { # COUNT
	local p hex taken n=0 span=750 given=${etcd_dir-}/ports

	[ -d "${etcd_dir-}" ] || given=/dev/null

	# Bats traces every command, so a shell loop over thousands of sockets
	# would take seconds.  The list of ports is in hexadecimal.
	taken=$(awk '{ sub(/.*:/, "", $2); printf "<%s>", $2 }' \
		/proc/net/tcp /proc/net/tcp6 2>/dev/null) || true
	[ ! -s "$given" ] || taken+=$(tail -n 100 "$given")
	while [ "$n" -lt "$1" ]; do
		p=$((20000 + ${LIFEBOAT_SLOT:-0} % 16 * span + RANDOM % span))
		printf -v hex '<%04X>' "$p"
		[[ $taken != *"$hex"* ]] || continue
		taken+=$hex
		echo "$hex" >>"$given"
		n=$((n + 1))
		echo "$p"
	done
}

pki_ca() { # DIR NAME
	openssl req -x509 -config "$1/openssl.cnf" -extensions ca_cert -nodes \
		-newkey ec -pkeyopt ec_paramgen_curve:P-256 -days 3650 \
		-subj "/CN=$2" -keyout "$1/$2.key" -out "$1/$2.crt" 2>/dev/null
}

pki_leaf() { # DIR CA EXTENSIONS NAME START END
	openssl req -new -config "$1/openssl.cnf" -nodes -newkey ec \
		-pkeyopt ec_paramgen_curve:P-256 -subj "/CN=$4" \
		-keyout "$1/$4.key" -out "$1/$4.csr" 2>/dev/null &&
		openssl ca -batch -config "$1/openssl.cnf" -notext \
			-cert "$1/$2.crt" -keyfile "$1/$2.key" \
			-extensions "$3" -startdate "$5" -enddate "$6" \
			-in "$1/$4.csr" -out "$1/$4.crt" 2>/dev/null
}

# Create NAME.crt and NAME.key in DIR for: ca, server (127.0.0.1, localhost),
# elsewhere (a server with another host name), client, expired and
# expired-server. other-client and other-server are signed by other-ca.
make_pki() { # DIR
	local from=20200101000000Z to=20490101000000Z

	mkdir -p "$1/issued" || return 1
	: >"$1/index.txt"
	cat >"$1/openssl.cnf" <<-END
	[req]
	distinguished_name = dn
	[dn]
	[ca]
	default_ca = issuer
	[issuer]
	default_md = sha256
	new_certs_dir = $1/issued
	database = $1/index.txt
	rand_serial = yes
	unique_subject = no
	policy = any
	[any]
	commonName = supplied
	[ca_cert]
	basicConstraints = critical, CA:true
	keyUsage = critical, keyCertSign, cRLSign, digitalSignature
	subjectKeyIdentifier = hash
	[server]
	keyUsage = critical, digitalSignature
	extendedKeyUsage = serverAuth, clientAuth
	subjectAltName = IP:127.0.0.1, DNS:localhost
	[elsewhere]
	keyUsage = critical, digitalSignature
	extendedKeyUsage = serverAuth, clientAuth
	subjectAltName = DNS:elsewhere.example
	[client]
	keyUsage = critical, digitalSignature
	extendedKeyUsage = clientAuth
	END
	(
		umask 077
		pki_ca "$1" ca && pki_ca "$1" other-ca &&
		pki_leaf "$1" ca server server $from $to &&
		pki_leaf "$1" ca client client $from $to &&
		pki_leaf "$1" ca elsewhere elsewhere $from $to &&
		pki_leaf "$1" ca client expired $from 20200201000000Z &&
		pki_leaf "$1" ca server expired-server $from 20200201000000Z &&
		pki_leaf "$1" other-ca server other-server $from $to &&
		pki_leaf "$1" other-ca client other-client $from $to
	) || { echo "cannot create certificates in '$1'" >&2; return 1; }
	rm -f "$1"/*.csr
}

# ---- processes, identified by PID and start time

# Read the record of server NAME into the caller's array $record. From index 1,
# its fields are: pid, start, home, version, url.
etcd_record() { mapfile -t -O 1 record 2>/dev/null <"$etcd_dir/servers/$1"; }

# Print field N of the record of server NAME.
etcd_noted() { # NAME N
	local record

	etcd_record "$1" && echo "${record[$2]-}"
}

proc_start() { # PID: print its start time; fail if it has exited
	local stat

	# $(<FILE) would exit the shell if the file is missing.
	{ read -r stat <"/proc/$1/stat"; } 2>/dev/null || return 1
	# shellcheck disable=SC2086  # the fields after the command's name
	set -- ${stat##*) }
	# A zombie keeps its ports and locks until its last thread has exited.
	[[ $1 != [ZX] || ${18} -gt 1 ]] && echo "${20}"
}

etcd_alive() { # NAME
	local record now

	etcd_record "$1" && now=$(proc_start "${record[1]}") &&
		[ "$now" = "${record[2]}" ]
}

etcd_signal() { # NAME SIGNAL
	! etcd_alive "$1" || kill -s "$2" "$(etcd_noted "$1" 1)" 2>/dev/null
}

etcd_wait_exit() { # NAME: wait until its process has exited
	local i

	for ((i = 0; i < etcd_wait_s * 20; i++)); do
		etcd_alive "$1" || return 0
		sleep 0.05
	done
	echo "etcd '$1' does not exit" >&2
	return 1
}

# Kill a process and its workers, as systemd does.  Without its daemon, nothing ends
# a worker that retries its last upload.  A stopped process starts no more workers.
etcd_signal_all() { # NAME
	etcd_alive "$1" || return 0
	etcd_signal "$1" STOP
	pkill -KILL -P "$(etcd_noted "$1" 1)" || true
	etcd_signal "$1" KILL
}

etcd_stop() { etcd_signal "$1" TERM; etcd_wait_exit "$1"; }
etcd_kill() { etcd_signal_all "$1"; etcd_wait_exit "$1"; }
etcd_kill_parent() { etcd_signal "$1" KILL; etcd_wait_exit "$1"; }
# Kill only a daemon, and wait until its workers have finished their uploads.
etcd_kill_and_drain() { # NAME
	local workers pid i

	workers=$(pgrep -P "$(etcd_noted "$1" 1)") || true
	etcd_kill_parent "$1" || return 1
	for pid in $workers; do
		for ((i = 0; i < etcd_wait_s * 20; i++)); do
			proc_start "$pid" >/dev/null || continue 2
			sleep 0.05
		done
		echo "worker $pid of '$1' does not exit" >&2
		return 1
	done
}
etcd_pause() { etcd_signal "$1" STOP; }
etcd_resume() { etcd_signal "$1" CONT; }

# ---- servers

etcd_url() { etcd_noted "$1" 5; }       # the client URL of server NAME
etcd_home() { etcd_noted "$1" 3; }      # its directory

# The client URLs of servers NAME..., separated by commas.
etcd_urls() { # NAME...
	local n all=

	for n in "$@"; do
		all=$all${all:+,}$(etcd_url "$n") || return 1
	done
	echo "$all"
}

# Start a program that etcd_teardown will kill. Its output goes to HOME/log.
etcd_run() { # NAME VERSION HOME URL COMMAND...
	local pid

	# Bats waits for every process that keeps descriptor 3 open.
	"${@:5}" >>"$3/log" 2>&1 </dev/null 3>&- &
	pid=$!
	disown "$pid" 2>/dev/null
	printf '%s\n' "$pid" "$(proc_start "$pid")" "$3" "$2" "$4" \
		>"$etcd_dir/servers/$1"
}

etcd_launch() { # NAME VERSION HOME URL: run HOME/args
	local bin args

	bin=$(etcd_bin "$2") || { echo "no etcd $2 is installed" >&2; return 1; }
	mapfile -d '' -t args <"$3/args" || return 1
	etcd_run "$@" "$bin/etcd" "${args[@]}"
}

# Write the arguments of one server. CLUSTER is etcd's --initial-cluster.
etcd_prepare() { # NAME VERSION HOME SCHEME CLIENT-PORT PEER-PORT CLUSTER ARG...
	local name=$1 home=$3 pki client=$4://127.0.0.1:$5 peer=$4://127.0.0.1:$6
	local cluster=$7 tls=() timing=()

	pki=$(dirname "$home")/pki
	if [ "$4" = https ]; then
		[ -e "$pki/client.crt" ] || make_pki "$pki" || return 1
		tls=(--cert-file "$pki/server.crt" --key-file "$pki/server.key"
			--trusted-ca-file "$pki/ca.crt" --client-cert-auth
			--peer-cert-file "$pki/server.crt"
			--peer-key-file "$pki/server.key"
			--peer-trusted-ca-file "$pki/ca.crt"
			--peer-client-cert-auth)
	fi
	# On a busy machine, a single stall must not cause an election. A single
	# member can use short timeouts.
	case $cluster in
	*,*) timing=(--heartbeat-interval 300 --election-timeout 3000) ;;
	*) timing=(--heartbeat-interval 20 --election-timeout 200) ;;
	esac
	shift 7
	mkdir -p "$home"
	printf '%s\0' --name "$name" --data-dir "$home/data" --logger zap \
		--listen-client-urls "$client" --advertise-client-urls "$client" \
		--listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \
		--initial-cluster "$cluster" --initial-cluster-token harness \
		"${timing[@]}" "${tls[@]}" "$@" >"$home/args"
}

# Parse the options of the start functions into the caller's $scheme and $more.
etcd_options() { # VERSION OPTION...
	etcd_bin "$1" >/dev/null || { echo "no etcd $1 is installed" >&2; return 1; }
	shift
	while [ $# -gt 0 ]; do
		case $1 in
		--tls) scheme=https ;;
		--unsafe-no-fsync) more+=("$1") ;;
		--) shift; more+=("$@"); return 0 ;;
		*) echo "unknown option '$1'" >&2; return 1 ;;
		esac
		shift
	done
}

# Start one server and wait until it is healthy. The options are --tls,
# --unsafe-no-fsync, and -- followed by etcd flags.
etcd_start() { # NAME VERSION DIR [OPTION...]
	etcd_start_all "$2" "$3" "$1" -- "${@:4}"
}

# Like etcd_start, for a cluster of COUNT members named m1, m2, ...
etcd_cluster_start() { # VERSION DIR COUNT [OPTION...]
	local i names=()

	for ((i = 1; i <= $3; i++)); do names+=("m$i"); done
	etcd_start_all "$1" "$2" "${names[@]}" -- "${@:4}"
}

etcd_start_all() { # VERSION DIR NAME... -- [OPTION...]
	local version=$1 dir=$2 names=() scheme=http more=() ports i try cluster n

	shift 2
	while [ "$1" != -- ]; do names+=("$1"); shift; done
	shift
	etcd_options "$version" "$@" || return 1
	# Another process may take a port before etcd binds it.
	for try in 1 2 3; do
		mapfile -t ports < <(etcd_ports $((2 * ${#names[@]})))
		cluster=
		for i in "${!names[@]}"; do
			cluster+=${cluster:+,}${names[i]}=$scheme://127.0.0.1:${ports[2 * i + 1]}
		done
		for i in "${!names[@]}"; do
			n=${names[i]}
			rm -rf "${dir:?}/$n"
			etcd_prepare "$n" "$version" "$dir/$n" $scheme \
				"${ports[2 * i]}" "${ports[2 * i + 1]}" \
				"$cluster" "${more[@]}" &&
				etcd_launch "$n" "$version" "$dir/$n" \
				"$scheme://127.0.0.1:${ports[2 * i]}" || return 1
		done
		! etcd_wait "${names[@]}" || return 0
		for n in "${names[@]}"; do etcd_kill "$n"; done
		grep -q 'address already in use' "${names[@]/#/$dir/}" -r \
			--include log || break
	done
	for n in "${names[@]}"; do
		echo "etcd '$n' $version failed ($try tries):" >&2
		{ head -n 3; echo ...; tail -n 5; } <"$dir/$n/log" >&2
	done
	return 1
}

# Restart a server with the same directory and ports.
etcd_restart() { # NAME
	etcd_stop "$1" && etcd_relaunch "$1"
}

# Start a server that has exited, with the same directory and ports.
etcd_relaunch() { # NAME
	local version home url

	version=$(etcd_noted "$1" 4) && home=$(etcd_home "$1") &&
		url=$(etcd_url "$1") &&
		etcd_launch "$1" "$version" "$home" "$url"
}

# Wait until each server serves a linearizable read. A server with an alarm
# does, although etcdctl reports it as unhealthy.
etcd_wait() { # NAME...
	local n health end=$((SECONDS + etcd_wait_s))

	for n in "$@"; do
		until health=$(etcd_ctl_at "$n" --command-timeout=2s \
			endpoint health 2>&1) || [[ $health == *"Active Alarm"* ]]; do
			if ! etcd_alive "$n" || [ $SECONDS -ge $end ]; then
				echo "etcd '$n' is not healthy:"
				tail -n 3 "$(etcd_home "$n")/log"
				return 1
			fi >&2
			sleep 0.1
		done
	done
}

# Run etcdctl of VERSION without additional arguments.
etcd_ctl() { # VERSION ARG...
	local bin

	bin=$(etcd_bin "$1") || { echo "no etcd $1 is installed" >&2; return 1; }
	shift
	"$bin/etcdctl" "$@" </dev/null 3>&-
}

# Run etcdutl of VERSION, or etcdctl if that version has no etcdutl.
etcd_util() { # VERSION ARG...
	local bin

	bin=$(etcd_bin "$1") || { echo "no etcd $1 is installed" >&2; return 1; }
	if [ -x "$bin/etcdutl" ]; then
		"$bin/etcdutl" "${@:2}" </dev/null 3>&-
	else
		etcd_ctl "$@"
	fi
}

# Run the matching etcdctl against a server, with a client certificate if
# needed.
etcd_ctl_at() { # NAME ARG...
	local record pki tls=()

	etcd_record "$1" || return 1
	[[ ${record[5]} != https:* ]] || {
		pki=${record[3]%/*}/pki
		tls=(--cacert "$pki/ca.crt" --cert "$pki/client.crt"
			--key "$pki/client.key")
	}
	etcd_ctl "${record[4]}" --endpoints "${record[5]}" "${tls[@]}" "${@:2}"
}

# Put a random value of BYTES bytes. etcdctl cannot send more than 2 MiB.
etcd_put_noise() { # NAME KEY BYTES
	{
		printf '{"key":"%s","value":"' "$(printf %s "$2" | base64)"
		head -c "$3" /dev/urandom | base64 -w 0
		printf '"}'
	} | curl -sf --data-binary @- "$(etcd_url "$1")/v3/kv/put" >/dev/null
}
