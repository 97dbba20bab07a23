#!/usr/bin/env bats
# Resource reservations on a host with systemd and cgroup v2.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --kernel m1 --no-images --masters 1 --workers 0 >&2
	archives=$("$lab" images)
	grep -E '/(pause|busybox)-' <<<"$archives" | while read -r one; do
		"$lab" ssh root@m1 ctr -n k8s.io images import - <"$one" >&2
	done
	# The host's only CPU is slow and always busy, and sshd runs in
	# system.slice.
	reserved="${reserved/cpu=50m/cpu=800m}, housekeeping-interval: 1m"
	recipe 1 0 1.30.3 | sed "s/etcd]/etcd, worker]/
		s|^services:|&\n  kubelet: {extra_args: {$reserved}}|" >cluster.yml
	echo "images: [$(paste -sd, <<<"$archives")]" >>cluster.yml
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
}

memory_max() { "$lab" ssh root@m1 cat "/sys/fs/cgroup/$1/memory.max"; } # GROUP

is_limited() {
	for _ in {1..60}; do
		run --separate-stderr kubectl exec small -- \
			cat /sys/fs/cgroup/memory.max
		[ "$status" -ne 0 ] || break
		sleep 5
	done
	[ "$output" -eq $((64 << 20)) ]
	[ "$(memory_max kube.slice/kube-reserved.slice)" -eq $((300 << 20)) ]
	[ "$(memory_max system.slice)" -eq $((800 << 20)) ]
	[ "$(memory_max lifeboat.slice)" = max ]
}

@test "the cluster starts with its cgroup limits in place" {
	run -0 provision check --hosts
	run -0 provision up
	await_service_account
	kubectl create -f - <<-'END'
	apiVersion: v1
	kind: Pod
	metadata: {name: small}
	spec:
	  containers:
	  - name: small
	    image: lifeboat-lab/busybox:1.35
	    command: [sleep, "9999"]
	    resources: {limits: {memory: 64Mi}}
	END
	is_limited
	# shellcheck disable=SC2016  # expanded on the host
	run -0 "$lab" ssh root@m1 'cat /proc/"$(docker inspect \
		-f "{{.State.Pid}}" kube-apiserver)"/cgroup'
	[[ $output == 0::/lifeboat.slice/docker-* ]]
	run -0 provision status
}

@test "the cluster, its pod and its limits survive a power failure" {
	"$lab" ssh root@m1 sync
	"$lab" kill m1
	"$lab" start m1
	is_limited
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "the cluster is restored from a snapshot" {
	provision snapshot save --name before
	kubectl create configmap after
	run -0 restore cluster --snapshot before
	run -1 kubectl get configmap after
	is_limited
}

@test "the limits are removed when they are no longer enforced" {
	sed -i 's/,kube-reserved,system-reserved"/"/' cluster.yml
	run -0 provision up
	"$lab" ssh root@m1 systemctl daemon-reload
	[ "$(memory_max kube.slice/kube-reserved.slice)" = max ]
	[ "$(memory_max system.slice)" = max ]
}
