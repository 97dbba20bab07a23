#!/usr/bin/env bats
# The reference deployment loses its node files, gets bad edits, and rolls back an
# upgrade.  Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC2086

load reference

export LAB_KUBEADM=1.33.4
mapfile -t masters < <(seq -f m%g "${LAB_MASTERS:-3}")
ssh_hosts=$(seq -s , -f m%g "${LAB_MASTERS:-3}")
files=(restore files --ssh "$ssh_hosts" "${identity[@]}")
restore=(restore cluster --ssh "$ssh_hosts" "${identity[@]}")

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" reference --masters "${LAB_MASTERS:-3}" --workers 0 --for $$ >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

on_all() { # COMMAND
	local host

	for host in "${masters[@]}"; do on "$host" "$1" || return; done
}

says() { # CODE TEXT ARG...
	expect "$1" "${@:3}"
	[[ $output == *"$2"* ]]
}

misspell_flag() { on "$1" sed -i s/--allow-privileged/--alow-privileged/ $manifests/kube-apiserver.yaml; }
checksums() { on_all "sha256sum $manifests/* /var/lib/kubelet/*.yaml /var/lib/kubelet/*.env"; }
version() { kubectl_at m1 get --raw /version | jq -r .gitVersion; }

# Start a Pod, take a backup, and wait until its files are recorded as working.
works() {
	local name=pod-$RANDOM host

	await api run "$name" --image lifeboat-lab/busybox:1.35 \
		--overrides '{"spec": {"nodeName": "m1"}}' -- sleep 86400
	await api wait --for condition=Ready "pod/$name"
	for host in "${masters[@]}"; do
		await on "$host" lifeboat snapshot save
		await on "$host" 'cd /opt/rke/etcd-snapshots
			grep -qF "$(ls -t *.tar.zst.age | head -n 1)" .*.working'
	done
}

upgrade() {
	api -n kube-system get configmap kubeadm-config -o yaml |
		sed 's/imageTag: v3.5.16$/imageTag: v3.5.17/' >objects.yml
	api replace -f objects.yml
	on m1 ctr -n k8s.io images tag --force docker.io/lifeboat-lab/etcd:v3.5.{16,17}
	"$lab" install 1.34.3 m1
	on m1 kubeadm upgrade apply v1.34.3 --yes --ignore-preflight-errors=all
	on m1 systemctl restart kubelet
	await prints v1.34.3 version
	on m1 grep -F etcd:v3.5.17 $manifests/etcd.yaml
}

@test "a bad edit is undone, although it has been backed up" {
	long "another cluster"
	works
	checksums >before
	etcd=$(on_all 'pgrep -x etcd')
	misspell_flag m1
	on m1 lifeboat snapshot save
	says 6 'no usable node files' "${files[@]}" --at 2020-01-01
	says 4 --identity restore files --ssh m1
	says 0 'no node files had to be restored' "${files[@]}" latest --dry-run
	says 0 '- --alow-privileged=true' "${files[@]}" --dry-run
	follow_doctor restore-files
	grep -q 'last worked.*kube-apiserver.yaml' doctor.json
	diff before <(checksums)
	[ "$(on_all 'pgrep -x etcd')" = "$etcd" ]
	on m1 'grep -q alow-privileged /var/lib/lifeboat/node-files/*/old.tar'
	has_all_writes
	works
}

@test "an edit that shows only at the next restart is undone, and a new key stays" {
	long "another cluster"
	on m1 "echo 'maxPods: [' >>/var/lib/kubelet/config.yaml"
	on_all "echo '      - {name: key2, secret: \"$(openssl rand -base64 32)\"}' >>$secrets_keys"
	on m1 'lifeboat snapshot save; sleep 12; systemctl restart kubelet'
	says 0 'enc.yaml keeps its later contents' "${files[@]}"
	diff before <(checksums)
	for host in "${masters[@]}"; do
		on "$host" grep -q key2 $secrets_keys
		restart_api_server "$host"
	done
	works
}

@test "deleted directories are restored, also after a kill" {
	long "another cluster"
	on_all 'rm -rf /etc/kubernetes/pki'
	says 6 'lifeboat restore files' "${restore[@]}"
	says 6 'lifeboat restore files' member replace m1 --ssh "$ssh_hosts"
	on m1 'mv /var/lib/etcd/member /var/lib/etcd/away'
	says 4 'etcd has no data' "${files[@]}"
	on m1 'mv /var/lib/etcd/away /var/lib/etcd/member'
	kill_after writing 1 "${files[@]}"
	expect 0 "${files[@]}"
	[[ $output != *BEGIN* ]]

	on_all 'rm -rf /etc/kubernetes'
	await on_all '! pgrep -x "etcd|kube-apiserver"'
	says 4 'lifeboat restore files' "${restore[@]}"
	says 4 'lifeboat restore files' member replace m1 --ssh "$ssh_hosts"
	says 4 'lifeboat restore files' restore rebuild --ssh "$ssh_hosts" "${bucket[@]}" \
		"${identity[@]}"
	follow_doctor restore-files
	diff before <(checksums)
	has_all_writes
	works
}

@test "a kubelet that has lost its files gets a new certificate" {
	long "another cluster"
	on m1 'cd /var/lib/kubelet; rm -r pki ./*.yaml ./*.env; systemctl restart kubelet'
	follow_doctor restore-files
	diff before <(checksums)
	has_all_writes
	works
}

@test "doctor leads to the rollback of an upgrade that does not start" {
	long "another cluster"
	misspell_flag m1
	on m1 sed -i s/:v1.33.4/:v1.34.3/ $manifests/kube-apiserver.yaml
	on m1 lifeboat snapshot save
	says 4 --with-files "${files[@]}"
	follow_doctor roll-back
	diff before <(checksums)
	works
}

@test "an upgrade is rolled back and repeated" {
	long "another cluster"
	on m1 "echo 'spec: {containers: [{image: \"127.0.0.1:1/gone\"}]}' >$manifests/gone.yaml
		lifeboat snapshot save image-gone; rm $manifests/gone.yaml"
	on m1 lifeboat snapshot save before-upgrade
	upgrade
	checksums >upgraded
	says 0 'kube-apiserver v1.34.3, but the backup is from v1.33.4' \
		"${restore[@]}" before-upgrade --dry-run
	rollback=("${restore[@]}" before-upgrade --with-files)
	says 4 'cannot be pulled' "${restore[@]}" image-gone --with-files

	kill_after 'has the replaced' 0 "${rollback[@]}"
	expect 0 restore cluster --ssh "$ssh_hosts" --abort
	diff upgraded <(checksums)
	await prints v1.34.3 version

	kill_after 'has the replaced' 0 "${rollback[@]}"
	says 0 'downgrade the package kubelet to v1.33.4' "${rollback[@]}"
	diff before <(checksums)
	prints v1.33.4 version
	on m1 lifeboat doctor | grep 'kubelet 1.34 is newer than kube-apiserver v1.33.4'
	"$lab" install 1.33.4 m1
	on m1 systemctl restart kubelet
	forget_writes
	works
	upgrade
	works
}

@test "a rebuild to a named snapshot takes the manifests of that time" {
	long "another cluster"
	reinstall "${masters[@]}"
	rebuild=(restore rebuild --ssh "$ssh_hosts" "${bucket[@]}" "${identity[@]}")
	# The snapshots of past months have no node files, and no signatures.
	old=$(lifeboat snapshot list "${bucket[@]}" --json | jq -r 'min_by(.revision).file')
	says 4 --accept-unsigned "${rebuild[@]}" "$old"
	says 6 --newest-files "${rebuild[@]}" "$old" --accept-unsigned
	# That timeline ended with the upgrade that did not start.
	says 4 'the control plane has 1.34' "${rebuild[@]}" "$old" --newest-files \
		--accept-unsigned
	expect 0 "${rebuild[@]}" before-upgrade
	prints v1.33.4 version
	works
}
