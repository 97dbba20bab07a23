#!/usr/bin/env bats
# Run the manual's installation steps on a minimal Debian system.

releases='12 13'

setup() {
	bats_require_minimum_version 1.5.0
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long: it bootstraps two Debian releases"
	[ "$(id -u)" -eq 0 ] || skip "debootstrap needs root"
	# shellcheck source=tests/etcd/pages.sh
	source "$root/tests/etcd/pages.sh"
	# shellcheck source=tests/lab/packages.sh
	source "$root/tests/lab/packages.sh"
}

# Call this in a mount namespace, so that a killed test leaves no mounts.
run_in_debian() { # DIR SUITE MIRROR ROOT COMMANDS
	set -eux -o pipefail
	debootstrap --variant=minbase "$2" "$1" "$3"
	mkdir "$1/lifeboat"
	tar -c -C "$4" --exclude=./.git --exclude='./build*' . |
		tar -x -C "$1/lifeboat"
	install -D "$4/tests/data/rke/snapshot-s2.zip" \
		"$1/opt/rke/etcd-snapshots/s2.zip"
	cp /etc/resolv.conf "$1/etc"
	mount --bind /etc/apt/apt.conf.d "$1/etc/apt/apt.conf.d"
	install -D /dev/null "$1/root/.ssh/authorized_keys"
	echo 'APT::Get::Assume-Yes "true";' >"$1/yes"
	# This machine's settings, such as LDFLAGS, may name tools that Debian lacks.
	chroot "$1" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root \
		${http_proxy:+"http_proxy=$http_proxy"} APT_CONFIG=/yes \
		DEBIAN_FRONTEND=noninteractive MAKEFLAGS="-j$(nproc)" \
		bash -euxc "cd /lifeboat; $5"
}

@test "the package builds, installs and verifies a snapshot on a minimal Debian" {
	local release names=([12]=bookworm [13]=trixie) script

	script=$(step 1 docs/install.md 'Install the package'
		step 2 docs/verification.md 'Check stored snapshots'
		step 1 docs/create-cluster.md '1. Prepare the hosts')
	for release in $releases; do
		echo "Debian $release"
		run -0 unshare --mount --pid --fork --kill-child --mount-proc \
			bash -c "$(declare -f run_in_debian)"'; run_in_debian "$@"' - \
			"$BATS_TEST_TMPDIR/$release" "${names[release]}" \
			"$(mirror)" "$root" "$script"
		[[ $output == *"s2.zip: unproven (intact"*"revision 515, 302 live keys"* ]]
		rm -rf "${BATS_TEST_TMPDIR:?}/$release"
	done
}
