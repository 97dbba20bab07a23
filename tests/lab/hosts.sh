# shellcheck shell=bash disable=SC2034,SC2154
# A host is a set of namespaces with its own root file system, sshd and dockerd.
#
# Its persistent data is in $disks/NAME: "disk" is an 8 GiB ext4 file system
# that tests can fill, and "docker" and "containerd" are separate because they
# cannot be on an overlay.

host_on() { # NAME
	[ -e "$live/$1" ] && [ -e "/proc/$(cat "$live/$1")/ns/net" ]
}

without_docker() { [ "$(cat "$live/runtime" 2>/dev/null)" = containerd ]; }

# Run a command on a host as root.
host_enter() { # NAME COMMAND...
	local pid

	if is_machine "$1"; then
		(lab_ssh "root@$1" "$(printf '%q ' "${@:2}")")
		return
	fi
	pid=$(cat "$live/$1")
	shift
	nsenter -t "$pid" -m -u -i -n -p -C --root="/proc/$pid/root" \
		--wd="/proc/$pid/root" "$@"
}

host_disk() { # NAME [DOCKER]
	local dir=$disks/$1 from=${2-}

	[ ! -d "$dir" ] || return 0
	mkdir -p "$dir.part"/{mnt,root,docker,containerd}
	truncate -s 8G "$dir.part/disk"
	mkfs.ext4 -q -m 0 -E lazy_itable_init=1,lazy_journal_init=1 \
		"$dir.part/disk"
	# Image layers are read-only, so all hosts share them through hard
	# links. Everything else is copied.
	if [ -n "$from" ]; then
		cp -al "$from/overlay2" "$dir.part/docker/"
		find "$from" -mindepth 1 -maxdepth 1 ! -name overlay2 \
			-exec cp -a -t "$dir.part/docker" {} +
		cp -al "${from%/*}/containerd/." "$dir.part/containerd"
		(cd "${from%/*}/containerd" && find . -name '*.db' -exec cp \
			--parents --remove-destination -t "$dir.part/containerd" {} +)
	fi
	mv -T "$dir.part" "$dir"
}

# Start the init process of a host, which waits for its network link.
host_boot() { # NAME
	local systemd=false lower=$root

	# shellcheck disable=SC2053  # it is a pattern
	[[ $1 != $(cat "$live/systemd" 2>/dev/null) ]] || systemd=true
	if [[ $1 == [mw]? ]] && without_docker; then
		have_layers
		lower=$(IFS=: && echo "${layers[*]}:$root")
	fi
	have_keys
	mkdir -p "$logs"
	(
		group_join "$1"
		exec setsid unshare --mount --pid --uts --ipc --net --cgroup \
			--fork --kill-child "$here/host-init" "$1" \
			"$(address "$1" || true)" "$lower" "$disks/$1" "$keys" \
			$systemd
	) >"$logs/$1" 2>&1 </dev/null 9>&- &
	disown
	within 60 first_child "$1" $! || host_fails "$1"
}

# Record the PID of a host's init process, which is the child of unshare.
first_child() { # NAME UNSHARE
	local child

	child=$(cat "/proc/$2/task/$2/children") || return 1
	child=${child%% *}
	[ -n "$child" ] && own_net "$child" && echo "$child" >"$live/$1"
}

host_ready() { # NAME
	[ -e "/proc/$(cat "$live/$1")/root/run/ready" ] || ! host_on "$1"
}

host_wait() { # NAME
	if ! within 60 host_ready "$1" || ! host_on "$1"; then
		host_fails "$1"
	fi
}

host_fails() { # NAME
	die 1 "$1 failed to start: $(tail -n 1 "$logs/$1") (see $logs/$1)"
}

host_start() { # NAME
	if host_on "$1"; then
		say "$1 is already running"
		return
	fi
	if is_machine "$1"; then
		machine_start "$1"
		return
	fi
	host_disk "$1" "$(cat "$live/docker")"
	host_boot "$1"
	cable "$1" "$(cat "$live/$1")"
	host_wait "$1"
}

# Simulate a power failure: no process gets a chance to clean up.
host_kill() { # NAME
	group_end "$1"
	rm -f "${live:?}/$1"
	unplug "$1"
	forget "$1"
	# The loop device must be released before the disk is mounted again.
	within 60 disk_free "$1" || die 1 "the disk of $1 is still in use"
}

disk_free() { [ -z "$(losetup -j "$disks/$1/disk")" ]; }

host_wipe() { # NAME
	host_kill "$1"
	rm -rf "${disks:?}/$1"
	host_start "$1"
}

# Fill the disk completely. It holds everything except /var/lib/docker.
host_fill() { # NAME
	# shellcheck disable=SC2016  # expanded on the host
	host_enter "$1" sh -c '
		mkdir -p /full
		free=$(df --output=avail -k / | tail -n 1)
		fallocate -l "$((free * 98 / 100))K" /full/most
		cat /dev/zero >/full/rest
		sync -f /
		i=0
		while [ $i -lt 10000 ] && echo >/full/$i; do i=$((i + 1)); done
		df -h / | tail -n 1' 2>/dev/null
}

host_heal() { # NAME
	cable_set "$1" up
	host_enter "$1" rm -rf /full
}

host_add_sudo() { # NAME
	have_root
	have_sudo
	tar -C "$sudo" -c etc/{sudoers,sudoers.d,pam.d/sudo} usr/{bin/sudo,libexec} |
		host_enter "$1" tar -C / -x
}
