# shellcheck shell=bash disable=SC2154
# Configures a host's root file system: host name, keys and container runtime.

host_settle() { # DIR NAME SYSTEMD
	local user

	echo "$2" >"$1/etc/hostname"
	[ -e "$1/etc/machine-id" ] ||
		tr -d - </proc/sys/kernel/random/uuid >"$1/etc/machine-id"
	cp "$keys/hosts" "$1/etc/hosts"
	: >"$1/etc/resolv.conf"
	for user in root home/rke; do
		install -d -m 700 "$1/$user/.ssh"
		install -m 600 "$keys/id_ed25519.pub" "$1/$user/.ssh/authorized_keys"
	done
	chown -R 1000:1000 "$1/home/rke"
	[ ! -e "$keys/host-$2" ] ||
		install -m 600 "$keys/host-$2" "$1/etc/ssh/ssh_host_ed25519_key"
	install -m 755 "$here/runc" "$1/usr/local/sbin/runc"
	cp "$here/go.env" "$1/etc"
	mkdir -p "$1/etc/containerd"
	sed "s/@SYSTEMD@/$3/" "$here/containerd.toml" \
		>"$1/etc/containerd/config.toml"
}
