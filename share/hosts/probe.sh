#!/bin/sh
# Report the facts that decide how Lifeboat accesses this host.  Runs as the
# login user and changes nothing.
#
#   probe.sh
#
# Prints "lifeboat-probe DOCKER INSTALLED UID ARCHITECTURE TIME".  DOCKER is 1
# if Docker is installed, even if it is not running.  INSTALLED is 1 if
# Lifeboat has installed services that do not use Docker.
PATH=$PATH:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
PATH=$PATH:/opt/bin:/snap/bin
docker=0 installed=0
! command -v dockerd >/dev/null || docker=1
for file in /var/run/docker.sock /snap/bin/docker \
	/etc/systemd/system/docker.service /lib/systemd/system/docker.service \
	/usr/lib/systemd/system/docker.service; do
	# A masked unit is a link to /dev/null.
	if [ -S "$file" ] || [ -f "$file" ]; then docker=1; fi
done
[ ! -d /var/lib/lifeboat/services ] || installed=1
echo "lifeboat-probe $docker $installed $(id -u) $(uname -m) $(date +%s.%N)"
