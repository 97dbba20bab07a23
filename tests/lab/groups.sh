# shellcheck shell=bash disable=SC2034,SC2154
# Control groups (version 1): a host has one in each hierarchy, below that of who
# starts it.  So all its processes are found whatever they do, its containers lie
# below it, and the machine's limits hold.

# Lines "MOUNT OPTIONS OWN-GROUP", one a hierarchy.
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
		# What is mounted says "rw,cpu,cpuacct", the group "cpu,cpuacct".
		sub(/^rw,/, "", name)
		sub(/xattr,/, "", name)
		sub(/,?release_agent=[^,]*/, "", name)
		if (name in own && !seen[name]++)
			print $5, name, own[name]
	}' /proc/self/cgroup /proc/self/mountinfo
}

# Put process $BASHPID, and what it will start, into the groups of a host.
group_join() { # NAME
	local mount options own g f

	while read -r mount options own; do
		# Of a process that is in a host's group already, the parent's.
		own=${own%%/lb[0-9]*}
		g=$mount${own%/}/$prefix$1
		mkdir -p "$g"
		if [ "$options" = cpuset ]; then
			for f in cpuset.cpus cpuset.mems; do
				cat "$g/../$f" >"$g/$f"
			done
		fi
		echo "$BASHPID" >"$g/cgroup.procs"
	done < <(hierarchies)
}

# The groups of a host, or of all, in all hierarchies.  Those of others come and go
# meanwhile, which fails `find`.
group_list() { # [NAME]
	local mount rest

	while read -r mount rest; do
		find "$mount" -type d -name "$prefix${1-*}" -prune 2>/dev/null || true
	done < <(hierarchies)
}

# The processes of a host, or of all; one hierarchy has them all.
group_processes() { # [NAME]
	local g

	group_list "$@" | grep '/pids/' | while read -r g; do
		find "$g" -name cgroup.procs -exec cat {} + 2>/dev/null
	done
}

# End what runs there; false when there was something.
group_quiet() { # [NAME]
	local pids

	mapfile -t pids < <(group_processes "$@")
	[ ${#pids[@]} -eq 0 ] || ! kill -KILL "${pids[@]}" 2>/dev/null
}

# End all processes of a host, or of all hosts, and remove the groups.
group_end() { # [NAME]
	local g

	within 20 group_quiet "$@" ||
		die 1 "these do not end: $(group_processes "$@" | xargs)"
	group_list "$@" | while read -r g; do
		within 5 group_remove "$g" || die 1 "the group $g stays"
	done
}

# A group can go by itself while others are looked for.
group_remove() { # FOLDER
	find "$1" -depth -type d -exec rmdir {} + 2>/dev/null || [ ! -e "$1" ]
}
