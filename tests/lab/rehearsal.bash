# shellcheck shell=bash disable=SC2154,SC2016,SC2034
# The reference deployment with the spare host w2.  Load this after reference.bash.

rebuild=(restore rebuild s3://backups/prod --config snapshotd.yml "${identity[@]}")
rehearse=("${rebuild[@]}" --rehearse)
discard=(restore rebuild --rehearse --discard)

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" reference --masters "${LAB_MASTERS:-3}" --workers 2 --for $$ >&2
	prepare_spare
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

masters() { seq -f m%g "${LAB_MASTERS:-3}"; }

refuses() { # CODE TEXT ARG...
	expect "$1" "${@:3}"
	[[ $output == *"$2"* ]]
}

# Count what w2 sends, except for SSH and the resets with which any closed port
# responds.  Rules in POSTROUTING see only the packets that leave the host.
count_packets() {
	on w2 sh -e <<-'END'
	iptables -w -t mangle -F POSTROUTING
	for rule in '-o lo' '-p tcp --sport 22' '-p tcp --tcp-flags RST RST' ''; do
		iptables -w -t mangle -A POSTROUTING $rule -j ACCEPT
	done
	END
}

packets() { on w2 iptables -w -t mangle -nvxL POSTROUTING 4 | awk '{ print $1 }'; }

spare_state() {
	ssh_hosts=w2 configuration
	on w2 'find /etc/default /etc/lifeboat /etc/vip /var/lib/etcd /var/lib/kubelet \
		2>/dev/null | sort; cat /etc/default/kubelet
		{ iptables -w -S; ip6tables -w -S; } | grep LIFEBOAT
		ctr -n k8s.io containers ls -q'
}

spare_is_clean() { diff spare <(spare_state); }

# Production gets a foreign static pod, and a file that the spare also has.
prepare_spare() {
	install_packages w2
	on w2 'echo "# spare" >/etc/default/kubelet'
	spare_state >spare
	deploy shop
	on m1 sh -e <<-'END'
	echo '# production' >/etc/default/kubelet
	mkdir /etc/vip
	echo 192.168.0.110 >/etc/vip/address
	echo '{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "vip"}, "spec": {
	"hostNetwork": true, "volumes": [{"name": "v", "hostPath": {"path": "/etc/vip"}}],
	"containers": [{"name": "vip", "image": "lifeboat-lab/busybox:1.35",
	"command": ["tail", "-f", "/etc/vip/address"],
	"volumeMounts": [{"name": "v", "mountPath": "/etc/vip"}]}]}}' \
		>/etc/kubernetes/manifests/vip.json
	lifeboat snapshot save
	END
	await is_off_site shop
}

production_is_unaffected() {
	local hosts

	prints '' api get node w2 --ignore-not-found
	prints '' find minio/data/backups -name '*-w2*'
	has_all_writes
	mapfile -t hosts < <(masters)
	works_with "${hosts[@]}"
}

copy() { on w2 /var/lib/containerd/kubectl --kubeconfig /etc/kubernetes/admin.conf "$@"; }

keeps_an_isolated_copy() {
	"$lab" run sh -c 'cat "$(command -v kubectl)"' |
		on w2 install /dev/stdin /var/lib/containerd/kubectl
	count_packets
	expect 0 "${rehearse[@]}" --ssh w2 --keep-copy --json
	grep '^{' <<<"$output" | jq -se 'any(.what == "dataAgeMs") and last.how == "done"'
	prints "$(printf password-of-shop | base64)" \
		copy -n shop get secret login -o 'jsonpath={.data.password}'
	copy create configmap only-in-copy
	prints '' api get configmap only-in-copy --ignore-not-found

	# These make the copy call production's webhook and kubelet.
	run ! copy create deployment web --image web
	[[ $output == *'failed calling webhook'* ]]
	run ! copy get --raw /api/v1/nodes/w1/proxy/healthz
	run ! kubectl_at w2 get --raw /readyz
	prints '' copy get node w2 --ignore-not-found
	prints 4 on w2 'ls /var/lib/kubelet/pods | wc -l'
	on w2 test ! -e /etc/lifeboat
	production_is_unaffected
	prints 0 packets

	refuses 5 --discard "${rehearse[@]}" --ssh w2
	refuses 5 --discard "${rebuild[@]}" --ssh w2
	expect 0 "${discard[@]}" --ssh w2
	spare_is_clean
	prints 0 packets
	on w2 "bash -c ': </dev/tcp/192.168.0.10/6443'"
	[ "$(packets)" -gt 0 ]
}
