#!/usr/bin/env bats
# The daemon follows a replaced resolv.conf, under a real systemd that has only a
# loopback network.
# shellcheck disable=SC2154,SC1091,SC2317,SC2086

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	[ "$(id -u)" -eq 0 ] || skip "needs root"
	unshare --mount --pid --fork true || skip "needs namespaces of its own"
}

on_host() { # FUNCTION
	tar -c -C "$etcd_root/${BUILD:-build}" lifeboat lifeboat-onhost \
		-C "$(etcd_bin "$(etcd_versions | tail -n 1)")" etcd \
		-C "$etcd_root/tests/etcd/peer" dns.py \
		-C "$etcd_root/tests/scripts/mock" daemon-spec \
		-C "$etcd_root/share/systemd" lifeboat-snapshotd.service.in |
		"$etcd_root/tests/scripts/booted" bash -euxo pipefail -c "
			$(declare -f host_up await replace asks "$1"); host_up; $1"
}

await() { # COMMAND...
	for _ in {1..200}; do
		! "$@" || return 0
		sleep 0.1
	done
	journalctl -n 20 -u "$unit"
	return 1
}

# Start a name server, and rename a file that names it to FILE.
replace() { # FILE ADDRESS
	python3 -S dns.py "$2" >"$2.log" 2>&1 &
	await grep -q ready "$2.log"
	mkdir -p "${1%/*}"
	echo "nameserver $2" >"$1.new"
	mv "$1.new" "$1"
}

# Request a snapshot, and check whether that name server has got a query.
asks() { # ADDRESS
	kill -USR1 "$pid"
	grep -q query "$1.log"
}

host_up() {
	unit=lifeboat-test
	cd /tmp || return 1
	tar -x --no-same-owner
	rm -rf /opt/rke /etc/{lifeboat,kubernetes} /var/lib/lifeboat
	mkdir -p /etc/{,kubernetes/}lifeboat
	echo 'endpoints: http://etcd.test:2379' | tee /etc/{,kubernetes/}lifeboat/snapshotd.yml
	echo 'hosts: files dns' >/etc/nsswitch.conf
	./etcd --heartbeat-interval 20 --election-timeout 200 \
		--{listen,advertise}-client-urls=http://127.0.0.1:2379 >etcd.log 2>&1 &
	replace /etc/resolv.conf 127.0.0.2
}

managed() {
	local bundle=/var/lib/lifeboat/bundles/test

	install -D lifeboat $bundle/usr/bin/lifeboat-snapshotd
	mkdir -p $bundle/{,var/}tmp /stage
	# The static executable has no libraries.
	ldd lifeboat >libraries || true
	awk '$1 ~ /^\// { print $1 }' libraries | xargs -r cp --parents -t $bundle
	awk '$3 ~ /^\// { print $3 }' libraries |
		xargs -r install -D -t "$bundle/lib/$(uname -m)-linux-gnu"
	ln -s $bundle /var/lib/lifeboat/current
	echo 'nodes: [{address: 192.0.2.1, user: rke, role: [controlplane, etcd, worker]}]' >cluster.yml
	./daemon-spec ./lifeboat >/stage/spec.json
	./lifeboat-onhost service - create test -
	./lifeboat-onhost service - start test
	pid=$(systemctl show --value -p MainPID $unit)
	await asks 127.0.0.2
	replace /etc/resolv.conf 127.0.0.3
	await asks 127.0.0.3
	ln -sf /run/systemd/resolve/resolv.conf /etc/resolv.conf
	for address in 127.0.0.44 127.0.0.5; do
		replace /run/systemd/resolve/resolv.conf $address
		await asks $address
	done

	# A link to a directory that is not mounted needs a restart.
	replace /run/other/resolv.conf 127.0.0.6
	ln -sf /run/other/resolv.conf /etc/resolv.conf
	kill -USR1 "$pid"
	await sh -c "journalctl -u $unit | grep dns-update-failed"
	grep 127.0.0.5 "/proc/$pid/root/etc/resolv.conf"
	systemctl stop $unit
	rm -r /run/systemd/resolve /opt/rke/etcd-snapshots/*
	systemctl start $unit
	pid=$(systemctl show --value -p MainPID $unit)
	await asks 127.0.0.6
	await ./lifeboat snapshot verify latest
}

@test "the daemon of a cluster.yml follows a replaced resolv.conf" {
	on_host managed
}

installed() {
	sed 's|@BINDIR@|/tmp|' lifeboat-snapshotd.service.in >/etc/systemd/system/$unit.service
	systemctl start $unit
	pid=$(systemctl show --value -p MainPID $unit)
	await asks 127.0.0.2
	replace /etc/resolv.conf 127.0.0.3
	await asks 127.0.0.3
	await ./lifeboat snapshot verify latest
}

@test "the host service follows a replaced resolv.conf" {
	long
	on_host installed
}
