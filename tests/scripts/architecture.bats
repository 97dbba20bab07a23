#!/usr/bin/env bats
# Cluster commands with a host of another CPU architecture.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run and mock/hosts.bash

load mock/hosts

# Install the programs into a directory of their own, and make the second host
# foreign.  $other is where the executable for it belongs.
install_programs() {
	mkdir "$BATS_TEST_TMPDIR/bin" "$MOCK_DIR/images"
	cp -a "$bin"/lifeboat{,-onhost,-restore,-provision} "$BATS_TEST_TMPDIR/bin"
	bin=$BATS_TEST_TMPDIR/bin
	make_foreign "$h2"
	other=$bin/lifeboat-$("$bin/lifeboat" version | cut -d' ' -f 2)-linux-$foreign
}

# Create $other from a local program, by changing the CPU in its ELF header.
forge_other() {
	local -A machine=([amd64]='\x3e' [arm64]='\xb7')

	cp "$root/build/lifeboat-probe" "$other"
	printf %b "${machine[$foreign]}" | dd of="$other" bs=1 seek=18 conv=notrunc status=none
}

in_image() { tar -xOf "$MOCK_DIR/images/$1.tar" "$2"; } # HOST FILE

@test "each host gets the executable and the CNI plugins of its architecture" {
	local plugin

	install_programs
	forge_other
	mkdir "$bin/cni-linux-$foreign"
	for plugin in bridge host-local loopback portmap; do
		echo "foreign $plugin" >"$bin/cni-linux-$foreign/$plugin"
	done
	run -0 restore cleanup
	in_image "$h1" usr/bin/lifeboat | cmp - "$bin/lifeboat"
	in_image "$h2" usr/bin/lifeboat | cmp - "$other"
	[ "$(in_image "$h2" cni/opt/cni/bin/portmap)" = "foreign portmap" ]
	run -0 tar -tvf "$MOCK_DIR/images/$h2.tar"
	[[ $output == *"usr/bin/lifeboat-onhost -> lifeboat"* && $output != *libc.so* ]]
}

@test "a missing, wrong or truncated executable is refused before any change" {
	install_programs
	refused() {
		run -4 provision up
		[[ $output == *"$h2: the host's CPU architecture is $foreign"*"$1"* ]]
		[ ! -e "$MOCK_DIR/images/$h2.tar" ]
		run ! requested ' (create .* install|stop) '
	}
	refused "'${other##*/}' is not installed in '$bin/'"
	cp "$bin/lifeboat-onhost" "$other"
	refused "is not a complete executable for $foreign"
	forge_other
	truncate -s -100 "$other"
	refused "is not a complete executable for $foreign"
}

@test "an executable that was copied without its agent names the remedy" {
	install_programs
	rm "$bin/lifeboat-onhost"
	run -6 "$bin/lifeboat" status --ssh "$h1"
	[[ $output == *"'lifeboat-onhost' is not installed"*"hint: "*"make install"* ]]
}

@test "a worker without an executable stops a rollout before it starts" {
	install_programs
	sed -i "/$h2/s/controlplane, etcd/worker/" cluster.yml
	add_container "$h2" kubelet running 0 '{"Image": "none"}'
	run -4 provision up
	[[ $output == *"the host's CPU architecture is $foreign"* ]]
	run ! requested ' (create .* install|stop) '
}

@test "a new cluster needs the CNI plugins for the foreign host" {
	install_programs
	forge_other
	rm cluster.lifeboat
	sed -i "2a - {address: $h2, user: rke, role: [controlplane, etcd, worker]}
		3,\$d" cluster.yml
	run -6 provision up
	[[ $output == *"cannot find the CNI plugins for $foreign"*"cni-linux-$foreign"* ]]
	[ ! -e cluster.lifeboat ]
}
