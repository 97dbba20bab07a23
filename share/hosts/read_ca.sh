#!/bin/sh
# Print the certificate of the Kubernetes CA, which identifies the cluster of
# this host.  Runs as the login user and changes nothing.
#
#   read_ca.sh
#
# Prints "lifeboat-ca " and the file with "|" for each newline.  Nothing follows
# the marker if the host has no such file.
file=/etc/kubernetes/pki/ca.crt
printf 'lifeboat-ca %s\n' "$({
	cat $file || { [ -d /etc/kubernetes ] && sudo -n cat $file; }
} 2>/dev/null </dev/null | tr '\n' '|')"
