#!/bin/sh
# Wait until the run that created a temporary service has exited, then remove
# the service.  A run that ends normally stops this script first.
#
#   discard_service.sh DIRECTORY UNIT
set -u
directory=$1 unit=$2
# Outlive flock.  In a container with cgroup v1, systemd does not unload a unit
# whose main process was not the last one to exit.
trap 'exit 0' TERM

# The run holds an exclusive lock on its lease.
[ ! -e "$directory/lease" ] || flock --shared 9 9<"$directory/lease" || exit
if [ -e "/run/systemd/system/$unit" ]; then
	systemctl kill --signal=KILL "$unit" 2>/dev/null
	systemctl stop "$unit" || exit
	systemctl reset-failed "$unit" 2>/dev/null
	rm "/run/systemd/system/$unit"
	systemctl daemon-reload
fi
# The run was killed while it copied the image.
[ ! -d "$directory/image" ] ||
	ctr --address "$directory/containerd" --namespace k8s.io \
		images unmount --rm "$directory/image"
# One of the run's programs may still be writing.
for pause in 1 2 5 10; do
	rm -rf --one-file-system "$directory" && exit
	sleep $pause
done
exit 1
