# shellcheck shell=bash disable=SC2034,SC2154
# The deployment host: the machine's files and programs, in the lab's network.
# It has a private /etc and home directory, so the user's ~/.ssh and ~/.config
# are neither used nor changed.

deployment_start() {
	local dir=$disks/d

	have_keys
	mkdir -p "$logs" "$dir"/{upper,work,home/.ssh}
	cp "$keys"/{id_ed25519,id_ed25519.pub,known_hosts,config} "$dir/home/.ssh"
	chmod -R go= "$dir/home"
	(
		group_join d
		exec setsid unshare --mount --propagation slave --uts --net \
			"$here/deployment-init" "$dir" "$keys/hosts"
	) >"$logs/d" 2>&1 </dev/null 9>&- &
	disown
	echo $! >"$live/d"
	within 60 [ -e "$dir/home/.ready" ] ||
		die 1 "the deployment host failed to start: $(tail -n 1 "$logs/d")"
	cable d "$(cat "$live/d")"
}

# Execute a command on the deployment host, in the current directory.
deployment_run() { # COMMAND...
	local pid

	pid=$(cat "$live/d")
	group_join d
	export HOME=$disks/d/home LIFEBOAT_CACHE=$cache_all
	unset XDG_CONFIG_HOME           # profiles belong in that home too
	PATH=$HOME/bin:$PATH
	exec nsenter --mount="/proc/$pid/ns/mnt" --uts="/proc/$pid/ns/uts" \
		--net="/proc/$pid/ns/net" --wdns="$PWD" -- "$@"
}
