#!/usr/bin/env bats
# `undelete` prints the commands that save the disks of Terminating volumes.
# shellcheck disable=SC2154

load undelete

# A volume with the reclaim policy Delete, and its claim.
create_disk() { # NAME
	k apply -f - <<-END
	apiVersion: v1
	kind: PersistentVolume
	metadata: {name: $1}
	spec:
	  capacity: {storage: 1Gi}
	  accessModes: [ReadWriteOnce]
	  persistentVolumeReclaimPolicy: Delete
	  claimRef: {namespace: shop, name: $1}
	  csi: {driver: disk.example.org, volumeHandle: $1}
	---
	apiVersion: v1
	kind: PersistentVolumeClaim
	metadata: {name: $1, namespace: shop, finalizers: [kubernetes.io/test]}
	spec:
	  accessModes: [ReadWriteOnce]
	  volumeName: $1
	  resources: {requests: {storage: 1Gi}}
	END
}

# Run the printed commands that match.
follow_advice() { # PATTERN
	eval "$(sed -n "/$1/s/^  kubectl /k /p" stderr)"
}

@test "disks of Terminating volumes and claims are saved" {
	local version n release='{"metadata":{"finalizers":null}}'
	local bound='both Bound claim Bound forced Bound volume Bound'

	long "etcd/undelete.bats covers the logic"
	version=$(kube_versions | tail -n 1)
	kube_start a "$version" --controllers
	k create namespace shop
	for n in both claim forced volume; do create_disk $n; done
	until_prints "$bound" claims
	kube_save a "$PWD/a.db"
	# The claims' finalizer stands in for a Pod that still uses them.
	k delete pv both forced volume --wait=false
	k -n shop delete pvc both claim --wait=false
	k patch pv forced -p "$release"
	until_prints Lost k -n shop get pvc forced -o 'jsonpath={.status.phase}'
	kube_save a "$PWD/b.db"
	"$restore" undelete a.db b.db -n shop >shop.yml 2>stderr
	cat stderr
	run ! grep -e 'empty disks' -e 'nothing is missing' stderr
	[ "$(grep -o 'pv [a-z]* .*"Retain"' stderr | cut -d' ' -f2 | sort | xargs)" = \
		"both claim volume" ]
	grep -A 1 'volumes are Terminating' stderr | grep -x '  volume'
	for format in json yaml; do
		k get ns,pv,pvc -A -o $format >now
		"$restore" undelete a.db now pvc -n shop 2>from-list | diff shop.yml -
		diff <(grep '^  ' stderr) <(grep '^  kubectl [pw]\|^  [a-z]*$' from-list)
	done

	follow_advice '"Retain"'
	k -n shop delete pvc volume --wait=false
	for n in both claim volume; do k -n shop patch pvc $n -p "$release"; done
	until_prints "claim Released" k get pv \
		-o 'jsonpath={.items[*].metadata.name} {.items[*].status.phase}'
	follow_advice wait
	k apply --server-side -f shop.yml
	follow_advice claimRef
	kube_save a "$PWD/b.db"
	"$restore" undelete a.db b.db pvc/volume -n shop 2>stderr |
		k apply --server-side -f -
	follow_advice claimRef
	until_prints "$bound" claims
	[ "$(k get pv -o 'jsonpath={..persistentVolumeReclaimPolicy}')" = \
		"Retain Retain Retain Retain" ]
}
