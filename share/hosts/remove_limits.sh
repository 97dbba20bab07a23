#!/bin/sh
# Remove the limits that a previous kubelet set on its reserved cgroups, in
# cgroup v1 and v2, and in systemd, which would otherwise restore them.
#
#   remove_limits.sh [CGROUP SLICE SLICE_PATH]...
#
# CGROUP is the name that the kubelet's flag used.
put() { [ ! -e "$2" ] || echo "$1" >"$2"; }
# shellcheck disable=SC2164  # put skips files that do not exist
cd /sys/fs/cgroup
all='MemoryLimit=infinity CPUShares=1024'
[ ! -e cgroup.controllers ] ||
	all='MemoryMax=infinity CPUWeight=100'
while [ $# -gt 0 ]; do
	for at in "$1" "$3"; do
		put -1 "memory/$at/memory.limit_in_bytes"
		put 1024 "cpu/$at/cpu.shares"
		put max "pids/$at/pids.max"
		put max "./$at/memory.max"
		put 100 "./$at/cpu.weight"
		put max "./$at/pids.max"
	done
	# shellcheck disable=SC2086  # $all is a list of properties
	[ ! -d /run/systemd/system ] || systemctl set-property \
		--runtime "$2" $all TasksMax=infinity
	shift 3
done
