#!/usr/bin/env bats
# The commands that `undelete` prints lose no disk if they are run as they are.
# shellcheck disable=SC2154,SC1091

load revert.bash

owned_by() { # NAMESPACE CONFIGMAP
	echo "{apiVersion: v1, kind: ConfigMap, name: $2, uid: '$(field "$1" "configmap/$2" .metadata.uid)'}"
}

create() { printf -- '---\n%s\n' "${@:2}" | k -n "$1" create -f -; }

# No driver runs, so a Released volume with the policy Delete stands for a lost disk.
disk() { # NAMESPACE CLAIM VOLUME [OWNERS]
	create "$1" "{apiVersion: v1, kind: PersistentVolume, metadata: {name: $3}, spec: {
	 capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], persistentVolumeReclaimPolicy: Delete,
	 csi: {driver: example.org, volumeHandle: $3}}}" \
		"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: $2, ownerReferences: [${4-}]},
	 spec: {volumeName: $3, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
	until_prints 'Bound Delete' volume "$3"
}

volume() { field default "pv/$1" '.status.phase} {.spec.persistentVolumeReclaimPolicy'; }
undelete() { lifeboat undelete "$@" "${from[@]}" --kubeconfig "$KUBECONFIG" --apply --yes >out 2>&1; }

# The commands must name the cluster themselves: the default kubeconfig is invalid.
follow_all() {
	local command

	cat out
	echo '[' >invalid.conf
	while read -r command; do
		KUBECONFIG=invalid.conf bash -c "$command" <<<y
	done < <(grep -E '^  (kubectl|lifeboat) ' out)
}

terminating_owner() {
	local waiting

	k create namespace store
	create store '{apiVersion: v1, kind: ConfigMap, metadata: {name: owner, finalizers: [example.org/in-use]}}'
	create store "{apiVersion: v1, kind: ConfigMap, metadata: {name: part, ownerReferences: [$(owned_by store owner)]}}"
	disk store direct direct "$(owned_by store owner)"
	disk store indirect indirect "$(owned_by store part)"
	disk store unrelated unrelated
	k -n store delete configmap/owner --wait=false
	recorded
	undelete configmap/owner -n store 3>&- &
	waiting=$!
	until_prints 0 succeeds grep 'waiting for ConfigMap owner' out
	follow_all
	# This object shows when the garbage collector has run.
	create store "{apiVersion: v1, kind: ConfigMap, metadata: {name: late, ownerReferences: [$(owned_by store owner)]}}"
	k -n store patch configmap/owner -p '{"metadata": {"finalizers": null}}'
	wait $waiting
	until_prints '' k -n store get configmap/late --ignore-not-found
	k -n store get configmap/owner configmap/part pvc/direct pvc/indirect
	[ "$(volume direct), $(volume indirect), $(volume unrelated)" = 'Bound Retain, Bound Retain, Bound Delete' ]
}

# The last writes to the objects are older than all backups.
recreated_objects() {
	k create namespace shop
	disk shop data old
	k -n shop create secret generic db --from-literal=password=old
	stop_daemons
	rm -r 'off site'
	mkdir 'off site'
	revision
	etcd_ctl_at a compact --physical "$(revision)"
	start_daemon later
	recorded
	k -n shop delete pvc/data secret/db
	disk shop data new
	k -n shop create secret generic db --from-literal=password=new
	recorded
	undelete -n shop
	sed -i '/^  lifeboat revert/s/$/ --apply/' out
	follow_all
	until_prints 'Bound Retain' volume old
	until_prints 'Released Retain' volume new
	[ "$(password shop)" = old ]
}

# Only a snapshot has the claim, because the daemon missed its deletion.
recreated_in_a_gap() {
	k create namespace gap
	disk gap data before-gap
	stop_daemons
	rm -r 'off site'
	mkdir 'off site'
	lifeboat snapshot save before --config later.yml
	k -n gap delete pvc/data
	etcd_ctl_at a compact --physical "$(revision)"
	lifeboat snapshot save after --config later.yml
	disk gap data after-gap
	undelete pvc/data -n gap
	follow_all
	until_prints 'Bound Retain' volume before-gap
}

@test "the advice for a Terminating owner and for a recreated claim keeps every disk" {
	long "it needs the controllers"
	each_version --controllers terminating_owner recreated_objects recreated_in_a_gap
}
