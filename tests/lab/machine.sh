# shellcheck shell=bash disable=SC2034,SC2154
# A host that runs its own kernel, User Mode Linux, to provide cgroup v2. It has
# one CPU, and is much slower than the other hosts.

kernel() { # DIR
	unpack "$1" user-mode-linux
	rm -rf "$1/apt"
}

is_machine() { [ "$1" = "$(cat "$live/kernel" 2>/dev/null)" ]; } # NAME

machine_add_images() { # ROOT
	local from runtime link

	from=$(cat "$live/docker")
	[ -n "$from" ] || return 0
	for runtime in containerd $(without_docker || echo docker); do
		mkdir -p "$1/var/lib/$runtime"
		cp -al "${from%/*}/$runtime/." "$1/var/lib/$runtime"
	done
	# Like the host, kube-proxy must use the legacy iptables; see machine-init.
	find "$1/var/lib" -path '*/etc/alternatives/ip*tables*' -lname '*-nft*' |
		while read -r link; do
			ln -sfT "$(readlink "$link" | sed s/-nft/-legacy/)" "$link"
		done
}

machine_disk() { # NAME
	local dir=$disks/$1 root_fs=$disks/$1/root

	[ ! -e "$dir/disk" ] || return 0
	mkdir -p "$dir/memory"
	cp -a "$root" "$root_fs"
	cp -a "$kernel/x/usr/lib/uml/modules" "$root_fs/usr/lib"
	if without_docker; then
		have_layers
		cp -a --remove-destination "${layers[@]/%//.}" "$root_fs"
		find "$root_fs"/{etc,usr} -type c -delete
	fi
	machine_add_images "$root_fs"
	host_settle "$root_fs" "$1" true
	install -m 755 "$here/machine-init" "$root_fs/init"
	mkfs.ext4 -q -E lazy_itable_init=1,lazy_journal_init=1 \
		-d "$root_fs" "$dir/disk.part" 60G >/dev/null
	rm -rf "$root_fs"
	mv "$dir/disk.part" "$dir/disk"
}

machine_answers() { # NAME
	local ready='ctr version && { ! command -v docker || docker version; }'

	! host_on "$1" || (lab_ssh "root@$1" "$ready") &>/dev/null </dev/null
}

# The guest needs several times as much CPU time as another host for the same work.
machine_raise_weight() { # NAME
	local group

	for group in $(group_list "$1"); do
		[ ! -e "$group/cpu.shares" ] || echo 8192 >"$group/cpu.shares"
	done
}

machine_start() { # NAME
	local dir=$disks/$1 limit=300 until

	once kernel "$(digest kernel)" kernel
	kernel=$built
	have_keys
	machine_disk "$1"
	unplug "$1"
	in_switch ip tuntap add "v$1" mode tap
	# The guest's driver drops frames that are larger than the MTU.
	in_switch ip link set "v$1" gso_max_segs 1 master lb0 up
	(
		group_join "$1"
		machine_raise_weight "$1"
		# Each system call of the guest switches between two processes, which
		# is several times faster if they share a CPU.
		taskset -cp "$(ps -o psr= -p $$ | xargs)" $BASHPID >/dev/null
		# shellcheck disable=SC2016  # expanded on the host
		HOME=$dir TMPDIR=$dir/memory exec setsid nsenter \
			--net="/proc/$(cat "$live/switch")/ns/net" unshare --mount \
			sh -c 'mount -t tmpfs -o size=6G none "$TMPDIR" && exec "$@"' - \
			"$kernel/x/usr/bin/linux.uml" mem=5G ubd0="$dir/disk" \
			root=/dev/ubda rw init=/init con=null con0=null,fd:1 \
			vec0:transport=tap,ifname="v$1",depth=128,gro=0 \
			lab_address="$(address "$1")"
	) >"$logs/$1" 2>&1 </dev/null 9>&- &
	disown
	echo $! >"$live/$1"
	until=$((SECONDS + limit))
	until machine_answers "$1"; do
		[ $SECONDS -lt $until ] ||
			die 1 "$1 did not boot within $limit seconds (see $logs/$1)"
		sleep 1
	done
	host_on "$1" || host_fails "$1"
}
