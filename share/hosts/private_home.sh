#!/bin/sh
# Keep a directory for the agent of one reading command.  Runs as root.
#
#   private_home.sh
#
# Prints "lifeboat-home DIRECTORY", and removes the directory at the end of
# standard input, which is also when the connection is lost.  The shell reads
# this script from there too, so all of it must be parsed first.

# The directory has only a copy of the programs and their scratch files.  A call
# that is being killed may still add one.
remove() { rm -rf "$1" 2>/dev/null || { sleep 1 && rm -rf "$1"; }; }

main() {
	set -eu
	PATH=/usr/sbin:/usr/bin:/sbin:/bin:$PATH
	shared=/var/lib/lifeboat
	prefix=$shared-reader
	# The operator has provided this if /var/lib is noexec or small.
	if { [ -L $shared ] || mountpoint -q $shared; } &&
		[ -n "$(find -H $shared -prune -user 0 ! -perm -020 ! -perm -002)" ]; then
		prefix=$shared/lifeboat-reader
	fi
	# A power cut leaves the directory of a process that no longer exists.
	for old in "$prefix".[0-9]*; do
		if [ "${old##*.}" = $$ ] || [ ! -d "/proc/${old##*.}" ]; then
			remove "$old"
		fi
	done
	trap 'remove "$prefix.$$"' EXIT
	trap 'exit 1' HUP INT PIPE TERM
	mkdir -m 700 "$prefix.$$"
	echo "lifeboat-home $prefix.$$"
	read -r _ || true
	exit 0
}

main
