#!/usr/bin/env bats
# Certificates that expire in the reference deployment.  Each test continues with
# the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086

load reference
load ../aged/past

masters=$(seq -s ' ' -f m%g "${LAB_MASTERS:-3}")
ssh_hosts=${masters// /,},w1
rotate=(cert rotate --ssh "$ssh_hosts")
kube=/etc/kubernetes
kubelet_pem=/var/lib/kubelet/pki/kubelet-client-current.pem

setup_file() {
	bats_require_minimum_version 1.5.0
	setup
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	"$lab" reference --masters "${LAB_MASTERS:-3}" --workers 1 --for $$ >&2
	on m1 tar -c -C $kube pki | tar -x
	export KUBECONFIG=$PWD/admin.conf
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Read a certificate and its key, and print one that expires in so many days.
sign() { # DAYS CA
	cat >pair.pem
	backdate_certificate $((365 - $1)) pair.pem "pki/$2"
}

age_file() { # DAYS FILE
	local ca=ca text

	[[ $2 != *etcd* ]] || ca=etcd/ca
	[[ $2 != *front-proxy* ]] || ca=front-proxy-ca
	if [[ $2 == *.conf ]]; then
		text=$(awk '/client-.*-data/ { print $2 }' "$2" | base64 -d |
			sign "$1" $ca | base64 -w 0)
		sed -i "s|\(client-certificate-data:\).*|\1 $text|" "$2"
	elif [[ $2 == *.crt ]]; then
		text=$(cat "$2" "${2%.crt}.key" | sign "$1" $ca)
		echo "$text" >"$2"
	else
		text=$(sign "$1" $ca <"$2" && sed -n '/BEGIN.*KEY/,/^-----END/p' "$2")
		echo "$text" >"$2"
	fi
}

age_control_plane() { # DAYS
	local host file

	for host in $masters; do
		rm -rf files && mkdir files
		on $host "cd $kube; tar -c --exclude '*ca.crt' --exclude kubelet.conf \
			*.conf pki" | tar -xv -C files | grep -E '(conf|crt)$' >names
		while read -r file; do age_file "$1" "files/$file"; done <names
		tar -c -C files -T names | on $host "tar -x -C $kube; sync"
	done
	age_file "$1" admin.conf
}

# The first node's kubelet.conf may embed its certificate.
expire_kubelet() { # HOST
	local file

	on "$1" systemctl stop kubelet
	for file in $(on "$1" "grep -lsE 'BEGIN|client-certificate-data' \
		$kubelet_pem $kube/kubelet.conf"); do
		on "$1" cat $file >"${file##*/}"
		age_file -1 "${file##*/}"
		on "$1" "cat >$file; sync" <"${file##*/}"
	done
}

etcd_processes() { for host in $masters; do on $host pgrep -x etcd; done; }
warns() { lifeboat status --ssh "${masters// /,}" | grep 'm1: the certificate.*cert rotate'; }

# kubeadm applies the certificateValidityPeriod of the aged cluster, 165 days.
all_are_renewed() {
	local host port

	lifeboat cert list --ssh "$ssh_hosts" --json >list.json
	jq -e '[.hosts[].certificates[] | select(.purpose != "kubelet").daysLeft] |
		length > 13 and min > 160' list.json
	awk '/client-certificate-data/ { print $2 }' admin.conf | base64 -d |
		openssl x509 -noout -checkend $((160 * 86400))
	for host in $masters; do
		on $host iptables -w -I INPUT -s 192.168.0.10 -j ACCEPT
		for port in 2379 2380 6443; do
			"$lab" run openssl s_client "$(address_of $host):$port" </dev/null \
				2>/dev/null | openssl x509 -noout -checkend $((160 * 86400))
		done
		on $host iptables -w -D INPUT -s 192.168.0.10 -j ACCEPT
	done
	! warns
}

rejections() {
	for host in $masters w1; do
		on $host 'cat /var/log/pods/kube-system_*/*/*.log; journalctl -u kubelet'
	done | grep -E 'Unauthorized|certificate has expired' | sort
}

refused() { # MESSAGE ARG...
	configuration >before
	expect 4 "${@:2}"
	[[ $output == *"$1"* ]]
	unchanged
}

@test "a dry run and each refusal change nothing" {
	long "another cluster"
	configuration >before
	expect 0 "${rotate[@]}" --dry-run
	unchanged
	"$lab" cut w1
	expect 1 "${rotate[@]}"
	[[ $output == *"remove that host from --ssh"* && $output != *--lost* ]]
	expect 1 cert list --ssh "$ssh_hosts"
	[[ $output == *apiserver.crt*"w1: not checked"* ]]
	"$lab" heal w1
	unchanged
	refused 'add a control plane node' cert rotate --ssh w1

	on m1 mv $kube/pki/ca.key .
	refused 'external CA' "${rotate[@]}"
	on m1 mv ca.key $kube/pki
	cat pki/front-proxy-ca.* | sign -1 front-proxy-ca |
		on m1 "cat >$kube/pki/front-proxy-ca.crt"
	refused 'cannot renew a CA' "${rotate[@]}"
	on m1 "cat >$kube/pki/front-proxy-ca.crt" <pki/front-proxy-ca.crt

	on w1 "echo 'rke ALL=(ALL) PASSWD: ALL' >/etc/sudoers.d/a"
	refused visudo cert rotate --ssh m1,rke@w1
	grep -o 'USER ALL.*: ALL' <<<"$output" | sed s/USER/rke/ |
		on w1 'cat >/etc/sudoers.d/lifeboat'
	expect 0 cert list --ssh rke@w1
}

@test "status warns, and a renewal survives kills without restarting etcd" {
	long "another cluster"
	on m1 "cat >$manifests/vip.yaml" <<-END
	apiVersion: v1
	kind: Pod
	metadata: {name: vip, namespace: kube-system}
	spec:
	  hostNetwork: true
	  volumes: [{name: admin, hostPath: {path: $kube/admin.conf}}]
	  containers:
	  - {name: vip, image: "lifeboat-lab/busybox:1.35", command: [sleep, "7777"],
	     volumeMounts: [{name: admin, mountPath: /admin.conf}]}
	END
	age_control_plane 29
	on m1 systemctl reload lifeboat-snapshotd
	await warns
	members=$(etcd_processes)
	kill_after 'certificates.*renewing' 1 "${rotate[@]}"
	kill_after 'kube-apiserver.*restarting' 1 "${rotate[@]}"
	await kubectl_at m1 get --raw /readyz
	# This is the state after a kill between a certificate and its key.
	on m1 "cd $kube/pki; cp apiserver.key etcd/healthcheck-client.key"
	expect 0 "${rotate[@]}" --kubeconfig admin.conf
	has_no_warning
	[[ $output == *"kubelet certificate is not due"*"next: the certificate of "*" expires at "* ]]
	[ "$(etcd_processes)" = "$members" ]
	on m1 "cmp $kube/admin.conf /proc/\$(pgrep -f '^sleep.7777')/root/admin.conf"
	on m1 "rm $manifests/vip.yaml; ls $kube/tmp/lifeboat-certificates-*/pki/apiserver.key"
	all_are_renewed
	has_all_writes
}

@test "doctor's advice repairs a cluster in which everything expired during a shutdown" {
	long "another cluster"
	age_control_plane -1
	for host in $masters w1; do expire_kubelet $host; done
	for host in $masters w1; do "$lab" kill $host; done
	for host in $masters w1; do "$lab" start $host; done
	expect 3 cert list --ssh "$ssh_hosts"
	cp admin.conf expired.conf
	follow_doctor renew-certificates
	cmp admin.conf expired.conf
	on m1 cat $kube/admin.conf >admin.conf
	rejections >rejected
	all_are_renewed
	has_all_writes
	works_with $masters
	on m1 lifeboat snapshot save
	[ -z "$(rejections | comm -13 rejected - | tee /dev/stderr)" ]
	doctor_is_content
}
