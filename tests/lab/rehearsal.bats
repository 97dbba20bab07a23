#!/usr/bin/env bats
# Rehearsals on the spare host w2, while the reference deployment runs.  The load
# balancer has w2 among its backends.  LAB_KUBEADM selects the version.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2034

load reference
load rehearsal

@test "a rehearsal has no contact with production, and cleans the host" {
	long "another cluster"
	count_packets
	expect 0 "${rehearse[@]}" --ssh w2
	[[ $output == *'vip.json is left out'* ]]
	[[ ${lines[-1]} == 'the rehearsal passed in '*'age of the data'*': '[0-9]* ]]
	prints 0 packets
	spare_is_clean
	find minio/data/backups/prod -maxdepth 1 | grep drill
	production_is_unaffected
}

@test "a kept copy works, and stays isolated until it is discarded" {
	long "another cluster"
	keeps_an_isolated_copy
}

@test "a host that is in use is refused as a spare" {
	long "another cluster"
	ssh_hosts=m1,w1
	configuration >before
	for host in m1 w1; do
		refuses 4 'is a node of a cluster' "${rehearse[@]}" --ssh $host
		refuses 0 'has no rehearsal copy' "${discard[@]}" --ssh $host
	done
	on w1 mv /etc/kubernetes /etc/hidden
	refuses 4 'has Pods' "${rehearse[@]}" --ssh w1
	on w1 mv /etc/hidden /etc/kubernetes
	unchanged
	on w2 touch "$manifests/own.yaml"
	refuses 4 own.yaml "${rehearse[@]}" --ssh w2 --dry-run
	on w2 rm "$manifests/own.yaml"
	refuses 2 'one spare host' "${rehearse[@]}" --ssh w2,w1
	refuses 2 --workers "${rehearse[@]}" --ssh w2 --workers w1
	refuses 2 'needs --ssh' "${rehearse[@]}"
	refuses 2 'need --rehearse' "${rebuild[@]}" --ssh w2 --keep-copy
	refuses 4 --rehearse "${rebuild[@]}" --ssh w2
	expect 0 "${rehearse[@]}" --ssh w2 --dry-run
	spare_is_clean
}

# The random kills of the next test rarely hit the write of the record.
@test "a discard removes the partial files of a setup that has no record yet" {
	long "another cluster"
	on w2 "sh -s /etc/systemd/system/kubelet.service.d/zz-lifeboat-rehearsal.conf \
		begin 6443 'manifests $manifests' 'tree /etc/kubernetes' \
		'file /etc/default/kubelet' 'file /etc/vip/address'" \
		<"$root/share/hosts/rehearsal.sh"
	on w2 mkdir -p "$manifests" /etc/vip
	on w2 touch "$manifests/..lifeboat-setup-begun.part" /etc/default/.kubelet.part \
		/etc/vip/.address.part
	refuses 0 'was removed' "${discard[@]}" --ssh w2
	spare_is_clean
	expect 0 "${rehearse[@]}" --ssh w2 --dry-run
}

@test "a killed rehearsal starts again, and a reboot stops a kept copy" {
	long "another cluster"
	RANDOM=${LIFEBOAT_SEED:=$RANDOM}
	echo "LIFEBOAT_SEED=$LIFEBOAT_SEED"
	for step in firewall 'node files' 'kube-apiserver starting' 'copy removing'; do
		kill_after "$step" "0.$((RANDOM % 10))" "${rehearse[@]}" --ssh w2
	done
	interrupt_after '^etcd$' "${rehearse[@]}" --ssh w2
	spare_is_clean
	expect 0 "${rehearse[@]}" --ssh w2 --keep-copy
	"$lab" kill w2
	"$lab" start w2
	run ! on w2 systemctl restart kubelet
	run -1 on w2 "pgrep -x 'etcd|kube-apiserver|kubelet'"
	expect 0 "${discard[@]}" --ssh w2
	spare_is_clean
	production_is_unaffected
}

@test "a real rebuild on the spare explains a NotReady node, and finds the lost ones" {
	long "another cluster"
	apply <<-END
	apiVersion: admissionregistration.k8s.io/v1
	kind: ValidatingWebhookConfiguration
	metadata: {name: closed}
	webhooks:
	- name: closed.example.com
	  clientConfig: {url: "https://127.0.0.1:1"}
	  admissionReviewVersions: [v1]
	  sideEffects: None
	  rules: [{operations: [CREATE], apiGroups: [""], apiVersions: [v1], resources: [pods]}]
	END
	api -n kube-system delete pod etcd-m1 --force
	deploy last
	await is_off_site last
	for host in $(masters); do "$lab" kill "$host"; done
	on w2 rm /etc/cni/net.d/10-lab.conflist
	expect 0 "${rebuild[@]}" --ssh w2
	[[ $output == *'not Ready yet'*'kube-proxy: FailedCreate'*closed.example.com* ]]
	api delete validatingwebhookconfiguration closed
	add_bridge w2 5
	works_with w2
}
