#!/usr/bin/env bats
# The manual restores three members that systemd runs, without Kubernetes.
# shellcheck disable=SC2154,SC2016

load unmanaged

setup_file() {
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --no-docker --masters 1 --workers 3 >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

ctl() { # HOST ARG...
	"$lab" run ./etcdctl --endpoints "https://$(address_of "$1"):2379" \
		--cacert ssl/ca.pem --cert ssl/node.pem --key ssl/node-key.pem "${@:2}"
}

manual() { # STEP HEADING
	# shellcheck source=tests/etcd/pages.sh
	(. "$root/tests/etcd/pages.sh" && step "$1" docs/restore-etcd.md "$2") |
		sed 's/10\.0\.0\.11/192.168.0.14/g; s/10\.0\.0\.12/192.168.0.15/g
			s/10\.0\.0\.13/192.168.0.16/g; s/\bm\([123]\)\b/etcd\1/g'
}

@test "after quorum loss, the manual restores a service that has its own user" {
	cp "$("$root/scripts/etcd-versions" | sed -n 's/^3\.5\.16 //p')/etcdctl" .
	mkdir ssl
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 \
		-subj /CN=etcd-ca -keyout ca-key.pem -out ssl/ca.pem
	issue_etcd_certificate node 127.0.0.1
	for host in w1 w2 w3; do
		issue_etcd_certificate member-$host "$(address_of $host)"
		tar -c ssl | on $host 'mkdir -p /etc/ssl/etcd /etc/systemd/system/etcd.service.d
			tar -x -C /etc/ssl/etcd; chown -R nobody /etc/ssl/etcd
			install -d -m 700 -o nobody /var/lib/etcd
			printf "[Service]\nUser=nobody\n" >/etc/systemd/system/etcd.service.d/user.conf'
		install_etcd_service $host
	done
	await ctl w1 put /stock 6
	in_parallel install_daemon w1 w2 w3
	ctl w1 put /stock 7
	await on w1 'lifeboat get latest /stock -o raw | grep 7'
	on w2 lifeboat daemon check | tr -s ' ' >found
	grep -x ' member etcd2' found
	grep -x ' data /var/lib/etcd' found
	damage w2
	damage w3

	for host in w1 w2 w3; do on $host "$(manual 1 'Restore a systemd service')"; done
	# The hosts have no SSH keys for each other.
	on w1 systemctl stop lifeboat-snapshotd
	for host in w1 w2 w3; do
		on w1 tar -c -C /opt/rke/etcd-snapshots . | on $host 'mkdir backup; tar -x -C backup'
	done
	time=$(on w1 "$(manual 1 '3. Create the data directories')")
	for n in 1 2 3; do
		on w$n bash -eu <<-END
		$(manual 2 'From a backup')
		$time
		$(manual 2 '3. Create the data directories' |
			sed "1s/.*/NAME=etcd$n ADDRESS=$(address_of w$n)/")
		END
	done
	for host in w1 w2 w3; do on $host "$(manual 2 'Restore a systemd service')"; done

	for host in w1 w2 w3; do await ctl $host endpoint health; done
	[ "$(ctl w3 get /stock --print-value-only)" = 7 ]
	on w1 'systemctl start lifeboat-snapshotd && lifeboat snapshot save --new-cluster'
	for host in w1 w2 w3; do await on $host lifeboat status; done
}
