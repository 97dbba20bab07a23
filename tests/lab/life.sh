# shellcheck shell=bash disable=SC2034,SC2154
# The lab as a whole: up, down, and whose it is.

# Be the only one that changes the lab as a whole; file 9 is the lock, which no
# host may inherit.
hold() { # COMMAND
	[ "$(id -u)" -eq 0 ] || die 1 "needs root"
	mkdir -p "$cache" "${lock%/*}"
	exec 9>>"$lock"
	flock -n 9 || die 5 "busy: $(cat "$lock")"
	echo "process $$ runs 'lab $1' in $PWD" >"$lock"
}

started() { # PID: when it did, in ticks since the machine started
	sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | cut -d' ' -f 20
}

# Is there a lab that is complete, and that somebody still wants?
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
		echo "only root can make namespaces and mounts"
	elif ! hierarchies | grep -q ' pids '; then
		echo "it has no control groups of version 1"
	elif ! unshare --mount --pid --net --fork true 2>/dev/null; then
		echo "it lets nobody make namespaces"
	elif ! losetup -f >/dev/null 2>&1; then
		echo "it has no loop devices"
	else
		return 0
	fi
	return 1
}

# Take away what a killed run left.
clear_leftovers() { is_up || clear_all; }

# Processes hold all namespaces, and these all mounts, links and loop devices.
clear_all() {
	group_end
	rm -rf "$live" "$disks"
}

lab_up() {
	local masters=3 workers=4 images=1 systemd=w1 kernel='' owner='- -' h
	local names=()

	while [ $# -gt 0 ]; do
		case $1 in
		--masters) masters=${2-}; shift ;;
		--workers) workers=${2-}; shift ;;
		--no-images) images= ;;
		--systemd) systemd="[mw]?" ;;
		--kernel) kernel=m1 ;;
		--for)
			owner="${2-} $(started "${2-}")" ||
				die 2 "no process '${2-}'"
			shift
			;;
		*) die 2 "unknown word '$1' (see lab --help)" ;;
		esac
		shift || die 2 "a value is missing (see lab --help)"
	done
	[[ $masters =~ ^[0-3]$ ]] || die 2 "0 to 3 masters, not '$masters'"
	[[ $workers =~ ^[0-5]$ ]] || die 2 "0 to 5 workers, not '$workers'"
	! is_up || die 5 "the hosts are up already: $(cat "$live/who")" \
		"(hint: lab down)"

	trap clear_all EXIT
	trap 'exit 130' INT TERM HUP
	mkdir -p "$live" "$disks"
	have_root
	have_keys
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
		# In the host's group, so that the next run finds it when this one
		# was killed.
		(group_join "$h" && host_start "$h") 9>&- &
		pids+=($!)
	done
	for h in "${pids[@]}"; do wait "$h" || rc=1; done
	return $rc
}

lab_cluster() {
	local program=$tree/build/lifeboat-provision masters workers

	[ -x "$program" ] || die 1 "there is no $program (hint: make)"
	[ ! -e cluster.yml ] || die 1 "there is a cluster.yml here already"
	is_up || "$here/lab" up
	masters=$(find "$disks" -maxdepth 1 -name 'm?' | wc -l)
	workers=$(find "$disks" -maxdepth 1 -name 'w?' | wc -l)
	recipe "$masters" "$workers" >cluster.yml
	"$here/lab" run "$program" up
	say "try: $here/lab run kubectl --kubeconfig kube_config_cluster.yml" \
		"get nodes"
}

lab_down() { clear_all; }

lab_ssh() { # [USER@]HOST [COMMAND...]
	local user=

	[ $# -gt 0 ] || die 2 "which host?"
	[[ $1 != *@* ]] || user=${1%@*}@
	name_host "${1#*@}"
	shift
	deployment_run ssh -o ConnectTimeout=5 "$user$(address "$host")" "$@"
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
