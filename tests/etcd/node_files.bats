#!/usr/bin/env bats
# The node files: what they include, whose they are, and what they lack.
# shellcheck disable=SC2154,SC2030,SC2031,SC2086

load one

setup() {
	one_setup
	cd "$D" || return 1
	lifeboat=${snapshotd%-*} kube=host/etc/kubernetes
	to+=(--host-root "$D/host" --node-files on)
	mkdir -p $kube/{manifests,ssl} host/{etc/ssl/etcd/ssl,var/lib/kubelet/pki,srv} far
	ln -s ssl $kube/pki
	create $kube/{ssl/{ca.crt,ca.key,sa.key},{admin,kubelet}.conf} \
		host/{var/lib/kubelet/config.yaml,srv/client.key}
	pod kube-scheduler
	pod kube-controller-manager --cluster-signing-key-file=/etc/kubernetes/pki/ca.key
	become cp1 10.0.0.1
}

create() { echo text | tee "$@" >/dev/null; } # FILE...

pod() { # NAME FLAGS
	cat >"$kube/manifests/$1.yaml" <<-END
	spec:
	  containers:
	  - command: [$1, ${2-}]
	    volumeMounts: [{name: a, mountPath: /e}, {name: b, mountPath: /s},
	      {name: c, mountPath: /etc/kubernetes/pki}]
	  volumes:
	  - {name: a, hostPath: {path: /etc/ssl/etcd/ssl}}
	  - {name: b, hostPath: {path: /srv}}
	  - {name: c, hostPath: {path: /etc/kubernetes/pki}}
	END
}

become() { # NAME ADDRESS
	echo "KUBELET_HOSTNAME=\"--hostname-override=$1\"" >$kube/kubelet.env
	pod kube-apiserver "--advertise-address=$2, --kubelet-client-key=/s/client.key,
	    --audit-log-path=/s/audit.log, --log-file=/s/log"
}

take() { "$lifeboat" snapshot save --dir "$folder" "${to[@]}" "$@"; }

install_files() { # SNAPSHOT OPTION...
	rm -rf parts new
	mkdir new
	"$lifeboat" snapshot extract "$1" parts "${@:2}" &&
		tar -C new -xf parts/node-files.tar
}

@test "links are kept, and the certificates of many workers displace nothing" {
	create host/etc/ssl/etcd/ssl/node-{1..120}{,-key}.pem host/etc/ssl/etcd/ssl/own.pem
	echo ETCD_CERT_FILE=/etc/ssl/etcd/ssl/own.pem >host/etc/etcd.env
	pod kube-vip
	mv $kube/manifests/kube-vip.yaml host/srv
	ln -s ../../../srv/kube-vip.yaml $kube/manifests
	chmod 700 host/srv
	touch host/var/lib/kubelet/pki/kubelet-client-current.pem
	install_files "$(take)"
	[ "$(diff -r --no-dereference host new)" = 'Only in host/var/lib/kubelet: pki' ]
	[ "$(stat -c %a new/srv)" = 700 ]

	touch host/etc/ssl/etcd/ssl/node-{121..520}{,-key}.pem
	run -0 take
	[[ $output == *"exceed the limit"* && $output != *"cannot rebuild"* ]]
	install_files "${lines[-1]}"
	diff -r -x 'node-*.pem' host/etc new/etc
}

@test "the daemon's secrets are saved only encrypted, and an age key never" {
	local etc=$D/host/etc/lifeboat key=$kube/ssl/age.key

	mkdir "$etc"
	age-keygen -o $key
	printf '%s\n' '[default]' aws_{access_key_id,secret_access_key}=x |
		install -m 600 /dev/stdin "$etc/s3"
	echo "destinations: [{url: 's3://bucket/a', endpoint: 'http://127.0.0.1:1'," \
		"credentials_file: $etc/s3}]" >"$etc/snapshotd.yml"
	to+=(--config "$etc/snapshotd.yml" --to '')
	install_files "$(take --recipients "$(age-keygen -y $key)")" --identity $key
	diff -r "$etc" new/etc/lifeboat
	run -1 grep -r AGE-SECRET new
	echo ping_url: >>"$etc/snapshotd.yml"
	install_files "$(take)"
	[ "$(ls new/etc/lifeboat)" = snapshotd.yml ]
	for comment in '' '#'; do
		sed -i "\$c ${comment}ping_url: http://127.0.0.1:1/token" "$etc/snapshotd.yml"
		install_files "$(take)"
		[ ! -e new/etc/lifeboat ]
	done
}

@test "a node gets its own newest files from a shared directory" {
	take --name old
	echo renewed >$kube/admin.conf
	etcd_ctl_at one put a 1
	take --name own
	become cp2 10.0.0.2
	etcd_ctl_at one put a 2
	other=$(take --name other)
	"$lifeboat" snapshot list "$folder" | grep '^own.* cp1 (10.0.0.1)'
	"$lifeboat" snapshot info "$other" | grep 'node files *cp2 (10.0.0.2)$'
	run -0 install_files "$folder/latest"
	[[ $output == *"those of node cp2 (10.0.0.2)"* ]]

	run -6 install_files "$folder/latest" --files-of cp3
	zstd -dc "$other" >repacked.tar
	for file in "$other" repacked.tar; do
		run -4 install_files "$file" --files-of cp1
		[[ $output == *"cp2 (10.0.0.2), not of cp1"* && ! -e parts ]]
	done
	for node in cp1 10.0.0.1; do
		install_files "$folder/latest" --files-of $node
		grep renewed new/etc/kubernetes/admin.conf
		grep cp1 new/etc/kubernetes/kubelet.env
	done
}

@test "each essential file is reported, unless the node's roles do not need it" {
	for path in /etc/kubernetes/{pki/{ca.{crt,key},sa.key},manifests/kube-apiserver.yaml} \
		/var/lib/kubelet/config.yaml; do
		mv "host$path" aside
		[ "$(manifest "$(take)" .nodeFiles.missing)" = "$path" ]
		mv aside "host$path"
	done
	# No flag names this key.
	path=/etc/kubernetes/pki/front-proxy-ca.key
	touch host$path
	[ "$(manifest "$(take)" .nodeFiles.missing)" = $path ]
	rm host$path
	# An external CA.
	rm $kube/pki/ca.key
	pod kube-controller-manager --cluster-signing-key-file=
	[ "$(manifest "$(take)" .nodeFiles.missing)" = null ]
	rm -r $kube
	echo 'ETCD_INITIAL_ADVERTISE_PEER_URLS=https://[fd00::1]:2380' >host/etc/etcd.env
	[ "$(manifest "$(take --node e1)" '.nodeFiles | join(",")')" = e1,fd00::1, ]
}

@test "the DaemonSet mounts all essential files, and a pod without them is reported" {
	mkdir pod
	create host/var/lib/kubelet/kubeadm-flags.env
	grep -oP 'mountPath: /host/\K[^,]+' "$etcd_root/share/in-cluster/lifeboat.yml" |
		(cd host && xargs cp -a --parents -t ../pod srv)
	rm -r host
	mv pod host
	age-keygen -o key
	to+=(--to "$D/far" --recipients "$(age-keygen -y key)")
	install_files "$(take --name a)" -i key
	[ -s new/var/lib/kubelet/kubeadm-flags.env ]
	"$lifeboat" status --destination "$D/far"
	rm -r host/var
	take --name b
	run -1 "$lifeboat" status --destination "$D/far"
	[[ $output == *"cannot rebuild"*"lacks /var/lib/kubelet/config.yaml"* ]]
}

@test "health fails from the daemon's start until the missing file is saved" {
	rm host/srv/client.key
	run -0 take
	[[ $output == *"cannot rebuild the node: it lacks /srv/client.key"* ]]
	"$lifeboat" snapshot list "$folder" | grep 'lacks /srv/client.key'
	"$lifeboat" snapshot info "$folder/latest" | grep 'lack /srv/client.key'
	snap_run daemon --listen 127.0.0.1:0
	health_says() { "$lifeboat" status --listen "$(metrics_url | cut -c 8-)" | grep "$1"; }
	until_true logged started
	until_true health_says 'cannot rebuild.*/srv/client.key'
	create host/srv/client.key
	kill -USR1 "$daemon"
	until_true health_says 'health  *ok'
	install_files "$folder/latest" --files-of cp1
	[ -e new/srv/client.key ]
}
