# shellcheck shell=bash disable=SC2034,SC2154
# The lab's network: a bridge in its own network namespace, with a veth link to
# each host. The machine has no route to the hosts, and the hosts have no route
# out. Everything disappears when the processes exit.

in_switch() { nsenter --net="/proc/$(cat "$live/switch")/ns/net" "$@"; }

switch_start() {
	(
		group_join switch
		exec setsid unshare --net sleep infinity
	) >/dev/null 2>&1 </dev/null 9>&- &
	disown
	echo $! >"$live/switch"
	within 60 own_net $! || die 1 "cannot create a network namespace"
	# Connections to addresses outside the lab fail immediately.
	in_switch sh -ec "
		ip link set lo up
		ip link add lb0 type bridge
		ip addr add $net.1/24 dev lb0
		ip link set lb0 up
		ip route add unreachable default
		echo 1 >/proc/sys/net/ipv4/ip_forward"
}

# Succeed if a process is in a different network namespace from this one.
own_net() { # PID
	local ns

	# Fail if the process has just exited and has no namespace.
	ns=$(readlink "/proc/$1/ns/net") &&
		[ "$ns" != "$(readlink /proc/self/ns/net)" ]
}

# Remove the link of a host, if it has one. The kernel keeps the network of a
# killed host for a while, and would refuse connections like a running host.
unplug() { # NAME
	[ ! -e "$live/switch" ] || in_switch ip link del "v$1" 2>/dev/null || true
}

# Connect the network namespace of a process to the bridge. A host keeps its
# MAC address, because the others cache it while the host is off.
cable() { # NAME PID
	local at

	at=$(address "$1")
	unplug "$1"
	in_switch ip link add "v$1" type veth peer name eth0 netns "$2"
	in_switch ip link set "v$1" master lb0 up
	nsenter --net="/proc/$2/ns/net" sh -ec "
		ip link set lo up
		ip link set eth0 address 02:00:00:00:00:${at##*.}
		ip addr add $at/24 dev eth0
		ip link set eth0 up
		ip route add default via $net.1"
}

# Remove a host from the deployment host's ARP cache, as would happen after a
# few seconds. Connections to it then fail quickly with "no route to host".
forget() { # NAME
	[ ! -e "$live/d" ] || nsenter --net="/proc/$(cat "$live/d")/ns/net" \
		ip neigh flush to "$(address "$1")" 2>/dev/null || true
}

cable_set() { # NAME up|down
	in_switch ip link set "v$1" "$2"
}
