#!/bin/sh
# Test a configuration with the host's nginx.  $1 is the text of nginx.conf.
set -eu

if ! command -v nginx >/dev/null; then
	echo "neither Docker nor nginx is installed" >&2
	exit 1
fi
dir=$(mktemp -d)
trap 'rm -r "$dir"' EXIT
printf %s "$1" >"$dir/nginx.conf"
nginx -t -q -c "$dir/nginx.conf" -g "error_log stderr; pid \"$dir/pid\";"
