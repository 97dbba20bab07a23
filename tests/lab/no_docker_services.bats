#!/usr/bin/env bats
# Lifeboat's own services and images on hosts that have no Docker.
# LAB_CONTAINERD=sid runs these tests with containerd 2.
# shellcheck disable=SC2154,SC2016  # quoted commands are expanded on the host

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	load cluster
	"$lab" up --for $$ --no-docker --masters 1 --workers 2 >&2
	"$lab" install 1.34.3 m1 w1
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load lifeboat
	long "a cluster without Docker"
	cd "$BATS_FILE_TMPDIR" || return 1
}

daemon=lifeboat-etcd-rolling-snapshots
services=/var/lib/lifeboat/services
manifest=/etc/kubernetes/manifests/lifeboat-nginx-proxy.yaml

property() { on m1 systemctl show --value -p "$2" "$1"; } # UNIT NAME

unchanged() {
	run -0 --separate-stderr provision up
	[ "$output" = "the cluster is up to date; nothing was changed" ]
}

# Print the files, units and containerd leases that drills have on m1.
drill_remains() {
	on m1 "ls $services /run/systemd/system
		systemctl list-units --all --plain
		ctr -n k8s.io leases ls; ctr -n k8s.io snapshots ls" |
		grep lifeboat-drill
}
no_drill() { [ -z "$(drill_remains)" ]; }

@test "up runs the daemon and routes as units, and the API proxy as a pod" {
	recipe 1 1 1.34.3 | sed '/hyperkube/d
		s/retention: 24h/&, drill: 24h/' >cluster.yml
	cat >>cluster.yml <<-END
	engine: kubeadm
	kubeadm: {image_repository: lifeboat-lab}
	network: {plugin: routes}
	images: [$("$lab" images | grep rke-tools)]
	END
	run -0 provision up
	[[ $output == *"lifeboat-lab/rke-tools:v1 sending"* ]]
	[[ $output != *"pod network setup"* ]]
	on m1 systemctl is-active $daemon
	on w1 ip route | grep '^10\.42\..* via 192\.168\.0\.11'
	eventually kubectl -n kube-system get pod lifeboat-nginx-proxy-w1
	unchanged
}

@test "the confined daemon takes snapshots, records changes and runs drills" {
	pid=$(property $daemon MainPID)
	on m1 cat "/proc/$pid/status" | grep -E '^CapEff:\s0+2$'
	run ! on m1 touch "/proc/$pid/root/etc/kubernetes/test"
	[[ $output == *"Read-only file system"* ]]
	eventually on m1 'ls /opt/rke/etcd-snapshots/*.tar.zst'
	eventually on m1 "journalctl -u $daemon | grep -E ' drill +name='"
	kubectl create configmap recorded-after-the-snapshot
	eventually sh -c "'$lab' run '$root/build/lifeboat' log \
		--cluster cluster.yml latest configmaps | grep recorded-after"
	run -0 provision status
}

@test "a drill leaves nothing behind" {
	run -0 restore drill
	[[ $output == *"started from the snapshot and its change log"* ]]
	no_drill
}

@test "a drill is isolated, and is removed when its run is killed" {
	"$lab" run sh -c 'echo $$ >drill.pid; exec "$0" drill' \
		"$root/build/lifeboat-restore" &>drill.log 3>&- &
	# Freeze its etcd, so that the drill cannot finish.
	pid=$(on m1 'for _ in $(seq 3000); do
		pid=$(systemctl show --value -p MainPID "lifeboat-drill.??????.service")
		[ "$(cat "/proc/$pid/comm")" = etcd ] && kill -STOP "$pid" && break
		sleep 0.02
	done 2>/dev/null; echo "$pid"')
	[ "$(on m1 nsenter -n -t "$pid" ip -o link show up | cut -d' ' -f 2)" = lo: ]
	unit=$(on m1 ps -o unit= "$pid")
	[ "$(property "$unit" CPUWeight)" -eq 10 ]
	"$lab" run kill -KILL "$(<drill.pid)"
	wait $! || true
	eventually no_drill
	run ! on m1 test -e "/proc/$pid"
}

@test "a changed setting or an edited unit replaces the daemon" {
	sed -i 's/drill: 24h/&, low_priority: true/' cluster.yml
	run -0 provision up
	[[ $output == *"etcd-rolling-snapshots"*"replacing"* ]]
	[ "$(property $daemon CPUWeight)" -eq 10 ]
	on m1 sed -i /^CPUWeight/d /etc/systemd/system/$daemon.service
	run -0 provision up
	[[ $output == *"etcd-rolling-snapshots"*"replacing"* ]]
	on m1 grep ^CPUWeight /etc/systemd/system/$daemon.service
	on m1 systemctl stop $daemon
	run -0 provision up
	[[ $output == *"etcd-rolling-snapshots"*"starting"* ]]
	[[ $(on m1 ls $services) != *old-* ]]
}

@test "the old daemon is restarted if the new one cannot start" {
	dropin=/run/systemd/system/$daemon.service.d
	on m1 "mkdir $dropin; cat >$dropin/fail.conf" <<-END
	[Service]
	ExecStartPre=+/bin/sh -c 'grep lowPriority.*true $services/etcd-rolling-snapshots/spec.json || { echo refused by the test; exit 1; }'
	RootDirectoryStartOnly=yes
	END
	sed -i 's/, low_priority: true//' cluster.yml
	run -1 provision up
	[[ $output == *"so the old one was restarted"*"refused by the test"* ]]
	on m1 systemctl is-active $daemon
	[ "$(property $daemon CPUWeight)" -eq 10 ]
	on m1 "rm -r $dropin; systemctl daemon-reload"
	run -0 provision up
}

# Start a password-protected registry on w1, with the proxy's image, and with one
# that lacks the proxy.
start_registry() {
	local program

	program=$("$root/scripts/unpacked" docker-registry)/usr/bin/docker-registry
	on w1 'cat >/registry && chmod 755 /registry' <"$program"
	on w1 'cat >/passwords' <<<"me:$(perl -e \
		'print crypt("secret", q($2y$05$abcdefghijklmnopqrstuu))')"
	on w1 'cat >/registry.yml' <<-'END'
	version: 0.1
	storage: {filesystem: {rootdirectory: /images}}
	http: {addr: "127.0.0.1:5000"}
	auth: {htpasswd: {realm: lab, path: /passwords}}
	END
	on w1 'systemd-run /registry serve /registry.yml
		until nc -z 127.0.0.1 5000; do sleep 0.1; done
		push() { ctr -n k8s.io images push --plain-http -u me:secret "$@"; }
		push 127.0.0.1:5000/tools:v1 docker.io/lifeboat-lab/rke-tools:v1 &&
		push 127.0.0.1:5000/tools:bad docker.io/lifeboat-lab/busybox:1.35' \
		>/dev/null
}

@test "the proxy's image is pulled with credentials, and a bad one is rolled back" {
	start_registry
	sed -i '/services_sidecar/s|: .*|: 127.0.0.1:5000/tools:bad|' cluster.yml
	echo 'private_registries: [{url: "127.0.0.1:5000", user: me,' \
		'password: wrong}]' >>cluster.yml
	run -1 provision up
	[[ $output == *"cannot pull '127.0.0.1:5000/tools:bad'"*"401"* ]]

	sed -i 's/password: wrong/password: secret/' cluster.yml
	run -1 provision up
	[[ $output == *"the new nginx-proxy failed, so the old one was restarted"*"not found"* ]]
	on w1 grep lifeboat-lab/rke-tools:v1 $manifest
	[[ $output != *"has not recovered"* ]]
	on w1 nc -z 127.0.0.1 6443

	sed -i 's/tools:bad/tools:v1/' cluster.yml
	run -0 provision up
	on w1 grep 127.0.0.1:5000/tools:v1 $manifest
	on w1 nc -z 127.0.0.1 6443
	unchanged
}

install_nginx() { # HOST
	local nginx

	nginx=$("$root/scripts/unpacked" nginx libnginx-mod-stream)
	tar -c -C "$nginx" usr/sbin/nginx usr/lib/nginx/modules | on "$1" tar -x -C /
	on "$1" 'mkdir -p /etc/nginx/modules-enabled /var/log/nginx
		echo "load_module /usr/lib/nginx/modules/ngx_stream_module.so;" \
			>/etc/nginx/modules-enabled/stream.conf'
}

balances() { "$lab" run curl -fsk "https://$1/healthz"; } # ADDRESS:PORT
balancer_pid() { on "$1" systemctl show --value -p MainPID lifeboat-balancer; } # HOST

@test "the load balancer can share its host with a node" {
	install_nginx w1
	echo 'load_balancer: {host: 192.168.0.14, port: 8443}' >>cluster.yml
	run -0 provision up
	balances 192.168.0.14:8443
	unchanged
	sed -i '/^load_balancer/d' cluster.yml
}

@test "the load balancer uses the host's nginx, and needs no container runtime" {
	on w2 systemctl -q disable --now containerd
	echo 'load_balancer: {host: 192.168.0.15}' >>cluster.yml
	run -1 provision up
	[[ $output == *"neither Docker nor nginx is installed"*"apt install"* ]]
	install_nginx w2
	run -0 provision up
	grep -q 192.168.0.15:6443 kube_config_cluster.yml
	kubectl get nodes
	unchanged

	pid=$(balancer_pid w2)
	sed -i '/^load_balancer/s/}/, port: 9443}/' cluster.yml
	run -0 provision up
	balances 192.168.0.15:9443
	[ "$(balancer_pid w2)" -eq "$pid" ]
	run -0 provision status
}

@test "the services start again after a reboot" {
	on w2 systemctl -q enable containerd    # the lab waits for it
	for host in m1 w1 w2; do "$lab" kill $host; done
	for host in m1 w1 w2; do "$lab" start $host; done
	eventually on w1 nc -z 127.0.0.1 6443
	eventually provision status
	on m1 systemctl is-active $daemon
	on w1 ip route | grep '^10\.42\..* via 192\.168\.0\.11'
	unchanged
}

@test "the confined daemon uploads snapshots and change logs to S3" {
	add_bucket
	[ -d store ] || skip "there is no object store; see scripts/object-store"
	run -0 provision up
	run -0 provision snapshot save --name uploaded
	on m1 rm /opt/rke/etcd-snapshots/uploaded.tar.zst
	run -0 provision snapshot fetch uploaded
	[[ $output == *" from s3://backups/prod/uploaded.tar.zst"* ]]
	eventually sh -c "find store -type f -path '*.changes*' | grep ."
	eventually on m1 "journalctl -u $daemon | grep -E ' copied .* snapshots=[1-9]'"
}

@test "remove deletes all services, and keeps the snapshots" {
	on w2 systemctl stop containerd
	run -0 provision remove --force
	[[ $output != *warning* ]]
	on w2 systemctl start containerd
	on w2 rmdir /etc/kubernetes/lifeboat    # a node on that host may use it
	for host in m1 w1 w2; do
		run -1 on $host 'systemctl list-units --all --plain --type service |
			grep lifeboat'
		run on $host "find /etc/systemd /etc/kubernetes /var/lib \
			-maxdepth 3 -name '*lifeboat*' 2>/dev/null"
		[ -z "$output" ]
		[ -z "$(on $host ctr -n k8s.io containers ls -q)" ]
	done
	run ! on w1 nc -z 127.0.0.1 6443
	on m1 'ls /opt/rke/etcd-snapshots/*.tar.zst'
}
