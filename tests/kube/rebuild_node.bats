#!/usr/bin/env bats
# rebuild.md by hand, with the files that kubeadm generates and a real etcd and API
# server.  A function stands in for the kubelet.
# shellcheck disable=SC2154,SC1091,SC2317

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	long
	[ "$(id -u)" -eq 0 ] || skip "namespaces need root"
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	kube_setup
}

teardown() { kube_teardown; }

rebuild() { # WORK PATH STEPS
	local pids=() phase token

	systemctl() { # start the two static pods, or stop them
		local pod args

		[ $# -eq 3 ] || { kill -KILL "${pids[@]}"; wait; pids=(); return; }
		for pod in etcd kube-apiserver; do
			# These flags need etcd 3.6.
			mapfile -t args < <(sed -n '/--feature-gates/d; /--watch-progress/d
				s/^    - \(--.*\)/\1/p' \
				/etc/kubernetes/manifests/$pod.yaml)
			$pod "${args[@]}" 2>>$pod.log &
			pids+=($!)
		done
		hosts_retry kubectl get --raw /readyz 2>/dev/null ||
			{ tail -n 5 ./*.log; return 1; }
	}
	hosts_empty "$1" "$2"
	mkdir -p /opt/keys home/backup
	cat >/opt/keys/secrets.yaml <<-END
	kind: EncryptionConfiguration
	apiVersion: apiserver.config.k8s.io/v1
	resources: [{resources: [secrets], providers: [{aescbc: {keys:
	 [{name: k, secret: "$(head -c 32 /dev/urandom | base64)"}]}}]}]
	END
	cat >kubeadm.yml <<-END
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: InitConfiguration
	localAPIEndpoint: {advertiseAddress: 10.0.0.11}
	nodeRegistration: {name: m1}
	---
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: ClusterConfiguration
	kubernetesVersion: $(kubeadm version -o short)
	encryptionAlgorithm: ECDSA-P256
	apiServer:
	  extraArgs: [{name: encryption-provider-config, value: /opt/keys/secrets.yaml}]
	  extraVolumes: [{name: keys, hostPath: /opt/keys, mountPath: /opt/keys}]
	END
	for phase in 'certs all' 'kubeconfig all' 'etcd local' 'control-plane all'; do
		# shellcheck disable=SC2086  # two words
		kubeadm init phase $phase --config kubeadm.yml
	done
	mkdir -p /var/lib/kubelet
	echo 'kind: KubeletConfiguration' >/var/lib/kubelet/config.yaml
	# As on a running node, the kubelet's certificate is in another file.
	kubectl config --kubeconfig /etc/kubernetes/kubelet.conf set-credentials \
		system:node:m1 --client-{certificate,key}=/var/lib/kubelet/pki/current.pem
	cp /etc/kubernetes/super-admin.conf .
	export KUBECONFIG=$PWD/super-admin.conf HOME=$PWD/home
	systemctl enable --now kubelet
	kubectl create secret generic word --from-literal text=hello
	kubectl create serviceaccount app
	token=$(kubectl create token app)
	lifeboat daemon check --dir home/backup
	lifeboat snapshot save --dir home/backup
	lifeboat snapshot drill --dir home/backup

	kill -STOP "${pids[@]}"
	rm -r /etc/kubernetes /var/lib/etcd /opt/keys
	eval "${3//\/root/$PWD/home}"
	kubectl get secret word -o 'jsonpath={.data.text}' | base64 -d
	kubectl --kubeconfig /etc/kubernetes/kubelet.conf auth whoami
	kubectl --kubeconfig /dev/null --server https://10.0.0.11:6443 --token "$token" \
		--certificate-authority /etc/kubernetes/pki/ca.crt auth whoami
}

@test "a node is rebuilt from its snapshot, with its Secrets and tokens" {
	local kube

	kube=$(kube_bin "$(kube_newest | tail -n 1)")
	[ -x "$kube/tools/kubeadm" ] || skip "kubeadm is not installed"
	run -0 hosts_run rebuild "$BATS_TEST_TMPDIR" \
		"$kube:$kube/tools:$(etcd_bin "$(etcd_installed | tail -n 1)")" \
		"$(page docs/rebuild.md 'Rebuild one node by hand' | tr -d '\0')"
	[[ $output == *"encryption   /opt/keys/secrets.yaml"* && $output != *warning:* ]]
	[[ $output == *"Secrets     passed"*"node files  passed: the files of m1"* ]]
	[[ $output == *hello*system:node:m1*system:serviceaccount:default:app* ]]
}
