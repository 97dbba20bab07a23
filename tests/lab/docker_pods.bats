#!/usr/bin/env bats
# Pods that run in Docker, as those of RKE do, through a hand-over to kubeadm.
# No distribution has cri-dockerd: LAB_CRI_DOCKERD names that program.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LAB_CRI_DOCKERD-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --masters ${#masters[@]} --workers 2 >&2
	for host in "${nodes[@]}"; do
		"$lab" ssh "root@$host" 'cat >/opt/cri-dockerd
			chmod +x /opt/cri-dockerd' <"$LAB_CRI_DOCKERD"
	done
	describe 1.30.3 | sed '/container-runtime-endpoint/c\
    }, extra_binds: ["/opt/cri-dockerd:/usr/local/bin/cri-dockerd"]}' >cluster.yml
	up_as_rke >&2
	start_shop >&2
	"$lab" install 1.30.3 "${nodes[@]}"
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LAB_CRI_DOCKERD-}" ] || skip "LAB_CRI_DOCKERD names no cri-dockerd"
	load cluster
	load watch
	load kubeadm
	cd "$BATS_FILE_TMPDIR" || return 1
}

# What its package brings, which starts it at once; and kubeadm's images.
install_package() { # HOST
	"$lab" ssh "root@$1" sh -e <<-'END'
	ln -sf /opt/cri-dockerd /usr/bin
	for name in apiserver controller-manager scheduler proxy; do
		docker tag lifeboat-lab/hyperkube:v1.30.3 lifeboat-lab/kube-$name:v1.30.3
	done
	cd /usr/lib/systemd/system
	printf '%s\n' [Unit] PartOf=cri-docker.service [Socket] \
		ListenStream=%t/cri-dockerd.sock \
		[Install] WantedBy=sockets.target >cri-docker.socket
	printf '%s\n' [Unit] Requires=cri-docker.socket After=docker.service \
		StartLimitBurst=3 StartLimitIntervalSec=60 \
		[Service] Type=notify Restart=always KillMode=process \
		"ExecStart=/usr/bin/cri-dockerd --container-runtime-endpoint fd:// \
		--pod-infra-container-image lifeboat-lab/pause:3.2" \
		[Install] WantedBy=multi-user.target >cri-docker.service
	systemctl daemon-reload
	systemctl --quiet enable --now cri-docker.socket cri-docker.service
	END
}

runtimes() {
	kubectl get nodes -o 'jsonpath={..containerRuntimeVersion}' |
		xargs -n 1 | cut -d: -f 1 | sort -u
}

@test "pods run on in Docker, there and back" {
	there
	run -4 provision plan
	[[ $output == *"its pods run on in Docker"*"install the package cri-dockerd"* ]]
	for host in "${nodes[@]}"; do install_package "$host"; done
	run -0 smoothly up
	is_kubeadms
	[ "$(runtimes)" = docker ]
	undisturbed
	run -0 provision status

	provision snapshot save --name in-docker
	run -0 restore cluster --snapshot in-docker
	works

	back
	run -0 smoothly up
	is_rkes
	undisturbed
}

@test "or they start anew in containerd, and nothing of them stays in Docker" {
	there
	# As RKE has it: DNS has no place while the worker is drained.
	kubectl -n kube-system patch deployment coredns -p '{"spec": {"template":
		{"spec": {"nodeSelector": {"kubernetes.io/hostname": "w1"}}}}}'
	works
	sed -i 's/^kubeadm: {/&runtime: containerd, /' cluster.yml
	run -0 provision plan
	[[ $output == *"it is drained, and its pods start anew in containerd"* ]]
	run -0 smoothly up
	is_kubeadms
	[ "$(runtimes)" = containerd ]
	works
	for host in "${nodes[@]}"; do
		[ -z "$("$lab" ssh "root@$host" docker ps -q --filter name=k8s_)" ]
	done
	run -0 provision status
}
