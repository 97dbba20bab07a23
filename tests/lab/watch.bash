# shellcheck shell=bash disable=SC2154
# What a test sees of a cluster; sourced by tests, after cluster.bash.

# The name of an object, or nothing when there is none.
has() { kubectl get "$@" --ignore-not-found -o name; }

# How many times did something change in the hosts' Docker?  Health checks, files
# that are read, and the container that keeps others away change nothing.
changes() {
	local host

	for host in m1 m2 m3 w1; do
		"$lab" ssh root@$host 'docker events --since 2h --until 0s' |
			grep -vE ' (exec_|health_status|archive-path|volume )|lifeboat.holder=|name=none,' ||
			true
	done | wc -l
}

# The memory that a control group of a host may have, in MiB.
limit() { # HOST GROUP
	echo $(($("$lab" ssh "root@$1" \
		cat "/sys/fs/cgroup/memory/$2/memory.limit_in_bytes") >> 20))
}

# The serial number of the certificate that a server shows.
serial() { # ADDRESS:PORT
	"$lab" run openssl s_client -connect "$1" </dev/null 2>/dev/null |
		openssl x509 -noout -serial
}

# Make the member of etcd on that host the leader.  For that etcdctl takes its
# options from no variables.
lead() { # HOST
	"$lab" ssh "root@$1" docker exec -i etcd sh -s "$1" <<-'END'
	all=$(etcdctl member list | tr -d ' ')
	env -i /usr/local/bin/etcdctl --cacert "$ETCDCTL_CACERT" \
		--cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY" \
		--endpoints "$(echo "$all" | cut -d, -f 5 | xargs | tr ' ' ,)" \
		move-leader "$(echo "$all" | grep ",etcd-$1," | cut -d, -f 1)"
	END
}

# A client, with --long twenty times a second; see poll.py.
poll() {
	local calls=5

	[ -z "${LIFEBOAT_LONG-}" ] || calls=20
	admin_files
	"$lab" run python3 "$BATS_TEST_DIRNAME/poll.py" $calls
}

# The same as `provision`, while no client is refused; else 99.  It makes one call
# at a time, and so can lose few to etcd.
unseen() {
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

# `provision`, killed after that time, if it has not ended.  The function's own
# process would be another one.
killed_after() { # SECONDS ARG...
	"$lab" run "$root/build/lifeboat-provision" "${@:2}" >killed 2>&1 &
	sleep "$1"
	kill -KILL $! || true
	wait $! || true
	tail -n 1 killed
}

# `provision`, killed as soon as it says these words, or has ended.
killed_at() { # WORDS ARG...
	rm -f killed
	"$lab" run "$root/build/lifeboat-provision" "${@:2}" >killed 2>&1 &
	while kill -0 $! && ! grep -qs "$1" killed; do sleep 0.02; done
	kill -KILL $! || true
	wait $! || true
	grep "$1" killed || { cat killed; false; }
}

# Containers, rules and files of a cluster.
left() { # HOST
	"$lab" ssh "root@$1" 'docker ps -aq; iptables-save | grep -E "KUBE|CNI-"
		find /etc/kubernetes /var/lib/{etcd,kubelet,cni} ! -type d
		true' 2>/dev/null
}
