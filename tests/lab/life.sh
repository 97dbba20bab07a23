# shellcheck shell=bash disable=SC2034,SC2154
# Starting and stopping the lab, and tracking its owner.

# Take the lock for changes to the whole lab. It is held on file descriptor 9,
# which hosts must not inherit.
hold() { # COMMAND
	[ "$(id -u)" -eq 0 ] || die 1 "needs root"
	mkdir -p "$cache" "${lock%/*}"
	exec 9>>"$lock"
	flock -n 9 || die 5 "busy: $(cat "$lock")"
	echo "process $$ runs 'lab $1' in $PWD" >"$lock"
}

started() { # PID: print its start time in ticks since boot
	sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d' ' -f 20
}

# Succeed if a lab is fully started and its owner, if any, is still running.
is_up() {
	local pid since

	if [ ! -e "$live/up" ] || ! host_on d || ! host_on switch; then
		return 1
	fi
	read -r pid since <"$live/up"
	[ "$pid" = - ] || [ "$(started "$pid")" = "$since" ]
}

need_lab() {
	[ "$(id -u)" -eq 0 ] || die 1 "needs root"
	is_up && return
	hold status
	clear_leftovers
	die 1 "there are no hosts (hint: lab up)"
}

lab_able() {
	if [ "$(id -u)" -ne 0 ]; then
		echo "namespaces and mounts require root"
	elif ! hierarchies | grep -q ' pids '; then
		echo "cgroup v1 is not available"
	elif ! unshare --mount --pid --net --fork true 2>/dev/null; then
		echo "creating namespaces is not permitted"
	elif ! losetup -f >/dev/null 2>&1; then
		echo "no loop devices are available"
	else
		return 0
	fi
	return 1
}

# Clean up after a killed run.
clear_leftovers() { is_up || clear_all; }

# Killing the processes releases the namespaces, and with them all mounts, links
# and loop devices.
clear_all() {
	group_end
	rm -rf "$live" "$disks"
}

lab_up() {
	local masters=3 workers=4 images=1 systemd=w1 kernel='' owner='- -' h
	local names=() runtime=docker

	while [ $# -gt 0 ]; do
		case $1 in
		--masters) masters=${2-}; shift ;;
		--workers) workers=${2-}; shift ;;
		--no-images) images= ;;
		--systemd) systemd="[mw]?" ;;
		--no-docker) runtime=containerd systemd="[mw]?" ;;
		--kernel) kernel=${2-}; shift ;;
		--for)
			owner="${2-} $(started "${2-}")" ||
				die 2 "no process '${2-}'"
			shift
			;;
		*) die 2 "unknown option '$1' (see lab --help)" ;;
		esac
		shift || die 2 "a value is missing (see lab --help)"
	done
	[[ $masters =~ ^[0-3]$ ]] || die 2 "--masters must be 0 to 3, not '$masters'"
	[[ $workers =~ ^[0-5]$ ]] || die 2 "--workers must be 0 to 5, not '$workers'"
	[[ $kernel =~ ^(m[1-3]|w[1-5])?$ ]] || die 2 "--kernel requires a host, not '$kernel'"
	! is_up || die 5 "the hosts are up already: $(cat "$live/who")" \
		"(hint: lab down)"

	trap clear_all EXIT
	trap 'exit 130' INT TERM HUP
	mkdir -p "$live" "$disks"
	have_root
	have_keys
	echo "$runtime" >"$live/runtime"
	echo "${LAB_CONTAINERD-}" >"$live/containerd"
	[ "$runtime" = docker ] || have_layers
	: >"$live/docker"
	echo "$systemd" >"$live/systemd"
	echo "$kernel" >"$live/kernel"
	if [ -n "$images" ]; then
		have_docker
		echo "$docker" >"$live/docker"
		mkdir -p "$disks/d/home/bin"
		ln -s "$kubernetes/kubectl" "$disks/d/home/bin"
	fi
	switch_start
	deployment_start
	for ((h = 1; h <= masters; h++)); do names+=("m$h"); done
	for ((h = 1; h <= workers; h++)); do names+=("w$h"); done
	start_all "${names[@]}"
	echo "since $(date +%H:%M), from $PWD" >"$live/who"
	echo "$owner" >"$live/up"
	trap - EXIT
}

start_all() { # NAME...
	local h pids=() rc=0

	for h; do
		# Run in the host's cgroup, so that the next run finds the
		# process if this one is killed.
		(group_join "$h" && host_start "$h") 9>&- &
		pids+=($!)
	done
	for h in "${pids[@]}"; do wait "$h" || rc=1; done
	return $rc
}

lab_cluster() {
	local program=$tree/build/lifeboat-provision masters workers

	[ -x "$program" ] || die 1 "$program not found (hint: make)"
	[ ! -e cluster.yml ] || die 1 "cluster.yml already exists"
	is_up || "$here/lab" up
	masters=$(find "$disks" -maxdepth 1 -name 'm?' | wc -l)
	workers=$(find "$disks" -maxdepth 1 -name 'w?' | wc -l)
	recipe "$masters" "$workers" >cluster.yml
	"$here/lab" run "$program" up
	say "try: $here/lab run kubectl --kubeconfig kube_config_cluster.yml" \
		"get nodes"
}

lab_reference() { # OPTION_OF_UP...
	local program=$tree/build/lifeboat

	[ -x "$program" ] || die 1 "$program not found (hint: make)"
	# This also protects an admin.conf or backup.key of the user.
	[ -z "$(ls -A)" ] || die 1 "the current directory must be empty"
	"$here/lab" up --no-docker --masters 3 --workers 1 "$@"
	have_images
	"$here/reference" "$base" "$images" ||
		die 1 "cannot build the reference deployment (hint: lab down)"
	say "try: $here/lab run kubectl --kubeconfig admin.conf get nodes"
	say "try: $here/lab run $program snapshot list --config snapshotd.yml" \
		"--destination minio"
}

lab_down() { clear_all; }

lab_ssh() { # [USER@]HOST [COMMAND...]
	local user='' seconds=5

	[ $# -gt 0 ] || die 2 "ssh requires a host"
	[[ $1 != *@* ]] || user=${1%@*}@
	name_host "${1#*@}"
	shift
	! is_machine "$host" || seconds=60
	deployment_run ssh -o ConnectTimeout=$seconds "$user$(address "$host")" "$@"
}

lab_status() {
	local dir h state

	cat "$live/who"
	for dir in "$disks"/*/; do
		h=$(basename "$dir")
		state=on
		if ! host_on "$h"; then
			state=off
		elif in_switch ip link show "v$h" | grep -q 'state DOWN'; then
			state='cut'
		fi
		printf '%-3s %-13s %s\n' "$h" "$(address "$h")" $state
	done
}
