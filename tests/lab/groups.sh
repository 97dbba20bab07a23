# shellcheck shell=bash disable=SC2034,SC2154
# Each host has a cgroup in every v1 hierarchy, below the caller's cgroup. This
# tracks all its processes and containers, and keeps the machine's limits in
# force.

# Print "MOUNT OPTIONS OWN-GROUP" for each hierarchy.
hierarchies() {
	awk '
	FNR == NR {
		n = split($0, f, ":")
		own[f[2]] = f[3]
		next
	}
	{
		for (i = 7; $i != "-"; i++)
			;
		if ($(i + 1) != "cgroup") next
		name = $(i + 3)
		# The mount options are "rw,cpu,cpuacct", the name "cpu,cpuacct".
		sub(/^rw,/, "", name)
		sub(/xattr,/, "", name)
		sub(/,?release_agent=[^,]*/, "", name)
		if (name in own && !seen[name]++)
			print $5, name, own[name]
	}' /proc/self/cgroup /proc/self/mountinfo
}

# Move process $BASHPID, and thus its future children, into a host's cgroups.
group_join() { # NAME
	local mount options own g f

	while read -r mount options own; do
		# If the process is already in a host's cgroup, use the parent.
		own=${own%%/lb[0-9]*}
		g=$mount${own%/}/$prefix$1
		mkdir -p "$g"
		if [ "$options" = cpuset ]; then
			for f in cpuset.cpus cpuset.mems; do
				cat "$g/../$f" >"$g/$f"
			done
		fi
		# The kernel may give each session of another test the default
		# weight of 1024, in spite of nice.  A starved control plane loses
		# its leases, and then needs even more CPU time.
		[ ! -e "$g/cpu.shares" ] || echo 3072 >"$g/cpu.shares"
		echo "$BASHPID" >"$g/cgroup.procs"
	done < <(hierarchies)
}

# List the cgroups of one host or of all hosts. Errors are ignored, because
# `find` fails when unrelated cgroups disappear during the search.
group_list() { # [NAME]
	local mount rest

	while read -r mount rest; do
		find "$mount" -type d -name "$prefix${1-*}" -prune 2>/dev/null || true
	done < <(hierarchies)
}

# List the processes of one host or of all hosts; one hierarchy is enough.
group_processes() { # [NAME]
	local g

	group_list "$@" | grep '/pids/' | while read -r g; do
		find "$g" -name cgroup.procs -exec cat {} + 2>/dev/null
	done
}

# Kill the processes, and fail if there were any.
group_quiet() { # [NAME]
	local pids

	mapfile -t pids < <(group_processes "$@")
	[ ${#pids[@]} -eq 0 ] || ! kill -KILL "${pids[@]}" 2>/dev/null
}

# Kill all processes of one host or of all hosts, and remove the cgroups.
group_end() { # [NAME]
	local g

	within 60 group_quiet "$@" ||
		die 1 "these processes do not exit: $(group_processes "$@" | xargs)"
	group_list "$@" | while read -r g; do
		within 60 group_remove "$g" || die 1 "cannot remove the cgroup $g"
	done
}

# A cgroup may disappear by itself during the search.
group_remove() { # DIR
	find "$1" -depth -type d -exec rmdir {} + 2>/dev/null || [ ! -e "$1" ]
}
