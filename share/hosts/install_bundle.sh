#!/bin/sh
# Install an agent bundle on a host without Docker.  Runs as root.
#
#   install_bundle.sh HOME DIGEST ACTIVATE LOADER LIBC
#
# If the host lacks the bundle, this prints "lifeboat-send" and reads it as a
# tar archive from standard input.  It prints "lifeboat-done" on success.  With
# ACTIVATE=1 the bundle becomes the current one.  LOADER and LIBC are the paths
# of the dynamic loader and the C library in the bundle, or "-" for a static
# executable.  The other libraries are in the directory of LIBC.
#
# The shell reads this script from standard input too, so all of it must be
# parsed before the archive is requested.
command=/usr/local/bin/lifeboat

refuse() {
	printf '%s\nhint: %s\n' "$1" "$2" >&2
	exit 4
}

# Root runs the programs in these directories, so nobody else may change them.
check_directory() {
	[ -e "$1" ] || [ -L "$1" ] || mkdir -p "$1"
	[ -n "$(find -H "$1" -prune -type d -user 0 ! -perm -020 ! -perm -002)" ] ||
		refuse "$1 must be a directory that only root can write to" \
			"Lifeboat installs its programs there; move other data away"
}

check_executable() {
	printf '#!/bin/sh\n' >"$1/test"
	chmod 700 "$1/test"
	[ -x "$1/test" ] ||
		refuse "cannot run programs in $home: it is mounted noexec" \
			"remount it with 'exec', or mount another file system at /var/lib/lifeboat"
	rm "$1/test"
}

# A dynamic executable must use the libraries in the bundle, not the host's.
add_launchers() {
	mkdir "$part/launch"
	for name in lifeboat lifeboat-onhost; do
		if [ "$loader" = - ]; then
			ln -s ../usr/bin/lifeboat "$part/launch/$name"
			continue
		fi
		printf '#!/bin/sh\nexec %s --library-path %s %s "$@"\n' \
			"$bundle/$loader" "$bundle/${libc%/*}" "$bundle/usr/bin/$name" \
			>"$part/launch/$name"
		chmod 755 "$part/launch/$name"
	done
}

# A sync may delay etcd, and a private home need not survive a crash.
sync_disk() {
	[ "$home" != /var/lib/lifeboat ] || sync -f "$home" 2>/dev/null || sync
}

unpack() {
	part=$(mktemp -d "$home/bundles/.part.XXXXXX")
	trap 'rm -rf "$part"' EXIT
	trap 'exit 1' HUP PIPE TERM
	check_executable "$part"
	echo lifeboat-send
	tar -x -m -C "$part" -f -
	# tar accepts an archive that ends between two files.
	if [ ! -d "$part/var/tmp" ]; then
		echo "the upload of Lifeboat's programs is incomplete" >&2
		exit 1
	fi
	add_launchers
	chmod 755 "$part"
	sync_disk
	# Another run may have installed the same bundle meanwhile.
	mv -T "$part" "$bundle" 2>/dev/null || [ -d "$bundle" ] ||
		mv -T "$part" "$bundle"
	sync_disk
}

activate() {
	if [ "$(readlink "$home/current")" != "bundles/$digest" ]; then
		ln -sfn "bundles/$digest" "$home/.current.$$"
		mv -T "$home/.current.$$" "$home/current"
		sync_disk
	fi
}

# A lifeboat that the user installed is neither replaced nor hidden.  Some
# distributions have a read-only /usr/local.
add_command() {
	if [ ! -e "$command" ] && [ ! -L "$command" ] &&
		[ ! -e /usr/bin/lifeboat ] && [ -w "${command%/*}" ]; then
		ln -s "$home/current/launch/lifeboat" "$command" ||
			[ -L "$command" ]
	fi
}

# Each run touches its bundle, so one that is a day old is not in use.
prune() {
	find "$home/bundles/" -mindepth 1 -maxdepth 1 -mtime +0 \
		! -name "$digest" -exec rm -rf {} +
}

main() {
	set -eu
	umask 022
	PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH
	home=$1 digest=$2 activate=$3 loader=$4 libc=$5 bundle=$1/bundles/$2
	check_directory "$home"
	check_directory "$home/bundles"
	[ -d "$bundle" ] || unpack
	touch "$bundle"
	[ -x "$bundle/launch/lifeboat-onhost" ] ||
		refuse "cannot run programs in $home: it is mounted noexec" \
			"remount it with 'exec', or mount another file system at /var/lib/lifeboat"
	if [ "$activate" = 1 ]; then
		activate
		add_command
		prune
	elif [ ! -L "$home/current" ]; then
		activate
	fi
	echo lifeboat-done
	exit 0
}

main "$@"
