#!/usr/bin/env bats
# The recipe with its reservations on a host of today: systemd, and control
# groups of version 2.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --kernel --no-images --masters 1 --workers 0 >&2
	archives=$("$lab" images)
	grep -E '/(pause|busybox)-' <<<"$archives" | while read -r one; do
		"$lab" ssh root@m1 ctr -n k8s.io images import - <"$one" >&2
	done
	# Its one slow processor is always busy, and sshd is of the system.
	reserved="${reserved/cpu=50m/cpu=800m}, housekeeping-interval: 1m"
	recipe 1 0 1.30.3 | sed "s/etcd]/etcd, worker]/
		s|^services:|&\n  kubelet: {extra_args: {$reserved}}|" >cluster.yml
	echo "images: [$(paste -sd, <<<"$archives")]" >>cluster.yml
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "a kernel of its own is for --long"
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
}

most() { "$lab" ssh root@m1 cat "/sys/fs/cgroup/$1/memory.max"; } # GROUP

is_limited() {
	for _ in {1..60}; do
		run kubectl exec small -- cat /sys/fs/cgroup/memory.max
		[ "$status" -ne 0 ] || break
		sleep 5
	done
	[ "$output" -eq $((64 << 20)) ]
	[ "$(most kube.slice/kube-reserved.slice)" -eq $((300 << 20)) ]
	[ "$(most system.slice)" -eq $((800 << 20)) ]
	[ "$(most lifeboat.slice)" = max ]
}

@test "it comes up, and is held by its limits" {
	run -0 provision check --hosts
	run -0 provision up
	takes_pods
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
	# shellcheck disable=SC2016  # for the shell there
	run -0 "$lab" ssh root@m1 'cat /proc/"$(docker inspect \
		-f "{{.State.Pid}}" kube-apiserver)"/cgroup'
	[[ $output == 0::/lifeboat.slice/docker-* ]]
	run -0 provision status
}

@test "it lives through a power cut, and so do its pod and its limits" {
	"$lab" ssh root@m1 sync
	"$lab" kill m1
	"$lab" start m1
	is_limited
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "it is restored" {
	provision snapshot save --name before
	kubectl create configmap after
	run -0 restore cluster --snapshot before
	run -1 kubectl get configmap after
	is_limited
}

@test "without the recipe its limits are gone" {
	sed -i 's/,kube-reserved,system-reserved"/"/' cluster.yml
	run -0 provision up
	"$lab" ssh root@m1 systemctl daemon-reload
	[ "$(most kube.slice/kube-reserved.slice)" = max ]
	[ "$(most system.slice)" = max ]
}
