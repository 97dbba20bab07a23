#!/bin/sh
# Create the cgroups that the kubelet's flags name, and start it.
#
#   groups.sh CGROUP... -- COMMAND...
#
# The kubelet exits if such a cgroup is missing, and cgroups do not survive a
# reboot.  With Docker's systemd cgroup driver, the kubelet reads "/a-b" as
# /a.slice/a-b.slice, so both are created.  A new v1 cpuset has no CPUs to give
# to its children, so the parent's are copied.
#
# Hosts get the text after the first empty line.  Changing it restarts their kubelets.
# shellcheck disable=SC1007,SC2013,SC2086

roots='/sys/fs/cgroup/*/'
[ ! -e /sys/fs/cgroup/cgroup.procs ] || roots=/sys/fs/cgroup
group() {
	for root in $roots; do
		at=${root%/}
		IFS=/
		for part in ${1#/}; do
			unset IFS
			for c in $(cat $at/cgroup.controllers); do
				echo +$c >$at/cgroup.subtree_control
			done 2>/dev/null
			at=$at/$part
			mkdir -p $at
			for f in cpuset.cpus cpuset.mems; do
				[ -n "$(cat $at/$f)" ] || cat $at/../$f >$at/$f
			done 2>/dev/null
		done
	done
}
mount -o remount,rw /sys/fs/cgroup 2>/dev/null
while [ "$1" != -- ]; do
	group "$1"
	name=${1##*/} all= slice=
	IFS=-
	for part in ${name%.slice}; do
		all=$all${all:+-}$part
		slice=$slice/$all.slice
	done
	unset IFS
	group "$slice"
	shift
done
shift
exec "$@"
