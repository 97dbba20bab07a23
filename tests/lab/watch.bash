# shellcheck shell=bash disable=SC2154
# Helpers that observe a cluster. Source this after cluster.bash.

# Print the name of an object, or nothing if it does not exist.
has() { kubectl get "$@" --ignore-not-found -o name; }

# Print the Docker events that changed something on the hosts. Health checks,
# file reads and the lock container do not count.
changes_since() { # UNIX-TIME
	local host events

	for host in m1 m2 m3 w1; do
		events=$("$lab" ssh root@$host "docker events --since $1 --until 0s") || return 1
		[ "$(wc -l <<<"$events")" -lt 256 ] || echo "Docker on $host has dropped events"
		grep -vE ' (exec_|health_status|archive-path|volume )|lifeboat.holder=|name=none,|^$' \
			<<<"$events" || true
	done
}

# Print the memory limit of a cgroup in MiB.
limit() { # HOST GROUP
	echo $(($("$lab" ssh "root@$1" \
		cat "/sys/fs/cgroup/memory/$2/memory.limit_in_bytes") >> 20))
}

# Print the serial number of a server's certificate.
serial() { # ADDRESS:PORT
	"$lab" run openssl s_client -connect "$1" </dev/null 2>/dev/null |
		openssl x509 -noout -serial
}

# Make the etcd member on HOST the leader. etcdctl runs without its environment
# variables, which would conflict with the options.
lead() { # HOST
	"$lab" ssh "root@$1" docker exec -i etcd sh -s "$1" <<-'END'
	all=$(etcdctl member list | tr -d ' ')
	env -i /usr/local/bin/etcdctl --cacert "$ETCDCTL_CACERT" \
		--cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" \
		--endpoints "$(echo "$all" | cut -d, -f 5 | xargs | tr ' ' ,)" \
		move-leader "$(echo "$all" | grep ",etcd-$1," | cut -d, -f 1)"
	END
}

# Poll the API five times a second, or twenty with --long; see poll.py.
poll() {
	local calls=5

	[ -z "${LIFEBOAT_LONG-}" ] || calls=20
	admin_files
	"$lab" run python3 "$BATS_TEST_DIRNAME/poll.py" $calls
}

# Run `provision` while polling the API, and return 99 if a call fails. The
# client makes one call at a time, so etcd may cut off at most a few.
without_downtime() {
	local failed=0

	rm -f enough polled etcd
	poll >polled &
	provision "$@" || failed=$?
	touch enough
	wait $!
	sort polled etcd | uniq -c
	[ "$(sort -u polled)" = 200 ] && [ "$(grep -vc 'leader changed' etcd)" -le 2 ] || return 99
	return $failed
}

# Run `provision`, and kill it after a delay. The program is started directly,
# because $! would otherwise be the function's subshell.
killed_after() { # SECONDS ARG...
	"$lab" run "$root/build/lifeboat-provision" "${@:2}" >killed 2>&1 &
	sleep "$1"
	kill -KILL $! || true
	wait $! || true
	tail -n 1 killed
}

# Run `provision`, and kill it as soon as it prints TEXT.
killed_at() { # TEXT ARG...
	rm -f killed
	"$lab" run "$root/build/lifeboat-provision" "${@:2}" >killed 2>&1 &
	while kill -0 $! && ! grep -qs "$1" killed; do sleep 0.02; done
	kill -KILL $! || true
	wait $! || true
	grep "$1" killed || { cat killed; false; }
}

# List the containers, firewall rules and files of a cluster on a host.
leftovers() { # HOST
	"$lab" ssh "root@$1" 'docker ps -aq; iptables-save | grep -E "KUBE|CNI-"
		find /etc/kubernetes /var/lib/{etcd,kubelet,cni} ! -type d
		true' 2>/dev/null
}
