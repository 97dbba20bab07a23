#!/bin/sh
# Put restored data into etcd's data directory, and keep the old data.  This runs
# in the top directory of the member's volume.
#
#   swap.sh DATA_DIR TIME
set -eu
umask 077

# etcd would ignore a restore into the wrong directory.
for found in member */member */*/member; do
	case $found in lifeboat-*) continue ;; esac
	if [ -d "$found" ] && [ ! -d "$1/member" ]; then
		echo "etcd's data is in '$(dirname "$found")', not in '$1'; set restore.dataDir" >&2
		exit 1
	fi
done
mkdir -p "$1"
if [ -d "$1/member" ]; then
	mkdir "lifeboat-old-$2"
	mv "$1/member" "lifeboat-old-$2"
	echo "the old data is in lifeboat-old-$2 on the volume"
fi
mv "lifeboat-new-$2/member" "$1"
rmdir "lifeboat-new-$2"
sync
