#!/usr/bin/env bats
# The Debian package: its contents, and installing, upgrading and removing it on
# a system that runs systemd.

setup_file() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
	scripts/deb "$BATS_FILE_TMPDIR" >&2
	deb=$(echo "$BATS_FILE_TMPDIR"/lifeboat_*.deb)
	export deb x=$BATS_FILE_TMPDIR/x
	dpkg-deb -R "$deb" "$x"
}

setup() { load ../common; }

@test "the package has all installed files, and only root can write to them" {
	make -s install DESTDIR="$BATS_TEST_TMPDIR" PREFIX=/usr \
		ZSHDIR=/usr/share/zsh/vendor-completions >&2
	run -0 dpkg-deb -c "$deb"
	while read -r f; do
		[[ $output == *" ./$f"* ]] || { echo "missing: $f"; return 1; }
	done < <(cd "$BATS_TEST_TMPDIR" && find usr ! -type d)
	run -1 grep -vE -e '^lrwxrwxrwx root/root .* -> lifeboat$' \
		-e '^(drwxr-xr-x|-rw-r--r--|-rwxr-xr-x) root/root .* \./' \
		<<<"$output"
	[ -z "$output" ]
}

@test "the copyright file names the licence and the third-party tables" {
	doc=$x/usr/share/doc/lifeboat
	grep -q '^License: Apache-2.0' "$doc/copyright"
	# Each table in NOTICE exists and is also listed in the copyright file.
	run -0 grep -oE 'share/kubernetes/[a-z]+\.tsv' NOTICE
	[ "${#lines[@]}" -eq 2 ]
	for f in "${lines[@]}"; do
		[ -s "$f" ]
		grep -qF "$f" "$doc/copyright"
	done
}

@test "the package has the program's version and depends on its libraries" {
	run -0 "$x/usr/bin/lifeboat-snapshotd" --version
	[[ $(dpkg-deb -f "$deb" Version) == "$(cut -d' ' -f 2 <<<"$output")+deb"* ]]
	[[ $(dpkg-deb -f "$deb" Depends) == *"libc6 (>= "*libcurl4* ]]
}

# Print the effective configuration for the file on standard input.
effective() {
	cat >"$BATS_TEST_TMPDIR/c.yml"
	"$x/usr/bin/lifeboat-snapshotd" run --print-config \
		--config "$BATS_TEST_TMPDIR/c.yml"
}

@test "the packaged configuration has valid keys with their defaults" {
	[ "$(cat "$x/DEBIAN/conffiles")" = /etc/lifeboat/snapshotd.yml ]
	defaults=$(effective </dev/null)
	[ "$(effective <"$x$config")" = "$defaults" ]
	# With the keys uncommented, only those without a default differ.
	run -0 effective < <(sed -E 's/^#([^ ]|  )/\1/' "$x$config")
	run -0 grep -vxF "$defaults" <<<"$output"
	[ "$(cut -d: -f1 <<<"$output" | xargs)" = "endpoints cacert cert key" ]
}

config=/etc/lifeboat/snapshotd.yml
service=lifeboat-snapshotd

# Run the first FUNCTION in a freshly booted copy of this machine.  It may call
# the other ones.
booted() { # FUNCTION...
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	unshare --mount --pid --fork true || skip "needs namespaces of its own"
	"$BATS_TEST_DIRNAME/booted" bash -euxc "
		$(declare -p config service)
		dpkg -P lifeboat
		rm -rf /opt/rke /etc/lifeboat
		cat >/new.deb
		$(declare -f "$@"); $1" <"$deb"
}

is() { [ "$(systemctl is-active "$service")" = "$1" ]; }

writes_to() { # DIR
	sed -i "s|^#*dir:.*|dir: $1|" "$config"
	systemctl restart "$service"
	[ -e "$1/.daemon.lock" ]
}

directories() {
	dpkg -i /new.deb
	[ "$(stat -c '%U %a' /opt/rke/etcd-snapshots)" = "root 700" ]
	rm -r /opt/rke
	systemctl start "$service"
	[ "$(stat -c '%U %a' /opt/rke/etcd-snapshots)" = "root 700" ]
	[ -e /opt/rke/etcd-snapshots/.daemon.lock ]
	mkdir /tmp/mine
	writes_to /tmp/mine
	install -d -o nobody -m 700 /srv/theirs
	writes_to /srv/theirs
}

@test "the default directory is created, and the service can write to any" {
	booted directories writes_to
}

life() {
	local pid

	dpkg -i /new.deb
	is inactive
	echo 'endpoints: 127.0.0.1:1' >>"$config"
	lifeboat daemon check
	systemctl enable --now "$service"
	touch /opt/rke/etcd-snapshots/one
	pid=$(systemctl show -P MainPID "$service")

	dpkg -i /new.deb
	is active
	[ "$(systemctl show -P MainPID "$service")" != "$pid" ]

	dpkg -r lifeboat
	is inactive
	[ ! -e /usr/bin/lifeboat-snapshotd ]
	grep -x 'endpoints: 127.0.0.1:1' "$config"

	dpkg -i /new.deb
	is active

	dpkg -P lifeboat
	is inactive
	[ -z "$(find /etc -name '*lifeboat*')" ]
	[ -e /opt/rke/etcd-snapshots/one ]
}

@test "an upgrade restarts the service, a removal keeps configuration and snapshots" {
	long "another booted system"
	booted life is
}
