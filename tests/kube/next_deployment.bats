#!/usr/bin/env bats
# After `undelete --apply`, the next deployment and the controllers must behave
# as they do in a twin namespace that had no accident.
# shellcheck disable=SC2154,SC1091

load undelete.bash

lifeboat() { "$kube_root/${BUILD:-build}/lifeboat" "$@"; }

undelete() {
	lifeboat undelete ./before.db "$@" --apply --yes --kubeconfig "$etcd_dir/a/kubeconfig"
}

field() { k -n "$1" get "$2" -o "jsonpath={$3}"; }

define() { # KIND
	k create -f - <<-END
	{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
	 "metadata": {"name": "${1,,}s.example.org"},
	 "spec": {"group": "example.org", "scope": "Namespaced",
	  "names": {"kind": "$1", "plural": "${1,,}s"},
	  "versions": [{"name": "v1", "served": true, "storage": true, "schema":
	   {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
	END
	until_prints 0 succeeds k get "${1,,}s.example.org"
}

# Version 1 has a setting that version 2 drops.
release() { # VERSION
	local extra='"debug": "on",' variable='{"name": "DEBUG", "value": "on"},'

	[ "$1" = 1 ] || extra='' variable=''
	cat <<-END
	{"apiVersion": "v1", "kind": "List", "items": [
	 {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "app",
	  "labels": {"app": "web"}}, "data": {$extra "version": "$1"}},
	 {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web",
	  "labels": {"app": "web"}}, "spec": {"selector": {"matchLabels": {"app": "web"}},
	  "strategy": {"type": "Recreate"}, "template": {"metadata": {"labels": {"app": "web"}},
	  "spec": {"containers": [{"name": "c", "image": "web:$1",
	   "env": [$variable {"name": "PORT", "value": "80"}]}]}}}}]}
	END
}

deploy() { # NAMESPACE VERSION
	local how=(--server-side --field-manager helm)

	[[ $1 != client* ]] || how=()
	release "$2" | k -n "$1" apply "${how[@]}" -f -
}

deployed() { k -n "$1" get configmap/app deployment/web -o json | jq -S '[.items[] | .data, .spec]'; }

owned() { # NAMESPACE API-VERSION KIND NAME OWNER-KIND OWNER
	k -n "$1" create -f - <<-END
	{"apiVersion": "$2", "kind": "$3", "metadata": {"name": "$4", "ownerReferences": [
	 {"apiVersion": "example.org/v1", "kind": "$5", "name": "$6", "controller": true,
	  "uid": "$(field "$1" "$5/$6" .metadata.uid)"}]}}
	END
}

belongs() { # OBJECT OWNER
	[ "$(field ops "$1" '.metadata.ownerReferences[*].uid')" = "$(field ops "$2" .metadata.uid)" ]
}

images() { # NAMESPACE
	field "$1" pods '.items[*].spec.containers[0].image' | xargs -n 1 | sort | xargs
}

managers() { k -n "$1" get "$2" -o json "${show_managers[@]}" | jq -r '.metadata.managedFields[]?.manager'; }

operator_state() {
	define Store
	define Machine
	k -n ops create -f - <<<'{"apiVersion": "example.org/v1", "kind": "Store", "metadata": {"name": "main"}}'
	owned ops v1 ConfigMap endpoints Store main
	owned ops example.org/v1 Machine a1 Store main
	owned ops v1 Secret a1-key Machine a1
	k -n ops patch serviceaccount default -p '{"imagePullSecrets": [{"name": "registry"}]}'
}

held_rollouts() {
	k -n held create -f - <<-END
	{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
	 "replicas": 3, "podManagementPolicy": "Parallel", "serviceName": "db",
	 "updateStrategy": {"rollingUpdate": {"partition": 2}},
	 "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels":
	  {"app": "db"}}, "spec": {"containers": [{"name": "c", "image": "db:14"}]}}}}
	END
	k -n held create deployment web --image=web:1
	until_prints 'db:14 db:14 db:14 web:1' images held
	k -n held set image statefulset/db c=db:15
	k -n held set image deployment/web web=web:2
	until_prints "$held" images held
	until_prints '3 1' field held statefulset/db "@['status.replicas','status.updatedReplicas']"
	until_prints '2 1' field held deployment/web "@['status.replicas','status.updatedReplicas']"
}

check_operator_state() {
	belongs configmap/endpoints store/main
	belongs machine/a1 store/main
	belongs secret/a1-key machine/a1
	# The operator must find its objects when it first sees the Store.
	grep -o 'created [a-z]*' out | grep -A 1 machines | grep stores
	[ "$(field ops serviceaccount/default '.imagePullSecrets[0].name')" = registry ]
	k -n ops delete store main
	until_prints '' k -n ops get machines,secret/a1-key -o name --ignore-not-found
}

check_held_rollouts() {
	until_prints "$held" images held
	k -n held delete pod db-0
	until_prints db:14 field held pod/db-0 '.spec.containers[0].image'
	k -n held rollout undo deployment/web
	[ "$(field held deployment/web '.spec.template.spec.containers[0].image')" = web:1 ]
}

check_next_deployment() {
	local space

	for space in client server; do
		deploy $space 2
		deploy $space-twin 2
		diff <(deployed $space-twin) <(deployed $space)
		run -1 grep -i debug <(deployed $space)
		run -1 grep lifeboat <(managers $space deployment/web)
	done
}

# A run that is killed after a create request leaves its field manager behind.
check_interrupted() {
	k -n server delete configmap/app deployment/web
	release 1 | jq '.items[0]' >app.json
	k create --raw '/api/v1/namespaces/server/configmaps?fieldManager=lifeboat-undelete' -f app.json
	run -0 undelete -n server -l 'app in (web,db)' --dry-run
	[[ $output == *"finish configmaps/app"* && $output == *"create deployments/web"* ]]
	run -1 k -n server get deployment/web
	undelete -n server configmap/app deploy/web
	[ "$(managers server configmap/app)" = helm ]
	deploy server 2
	diff <(deployed server-twin) <(deployed server)
}

@test "the next deployment, the operator and a held rollout notice no accident" {
	local held='db:14 db:14 db:15 web:1 web:2' version space show_managers

	long "apply.bats restores a field manager and an owner too"
	for version in $(kube_newest | sed -n '1p;$p' | uniq); do
		echo "Kubernetes $version"
		show_managers=()
		kube_before "$version" 1.21 || show_managers=(--show-managed-fields)
		kube_start a "$version" --controllers
		for space in {client,server}{,-twin} ops held; do
			k create namespace "$space"
			until_prints 0 succeeds k -n "$space" get serviceaccount default
			[[ $space == ops || $space == held ]] || deploy "$space" 1
		done
		operator_state
		held_rollouts
		kube_save a "$PWD/before.db"
		k delete namespace client server ops held --wait=false
		undelete -n client,server -n ops -n held --show-omitted >out 2>&1 ||
			{ cat out; false; }
		grep 'omitted replicasets/web-.* in namespace server: its controller' out
		check_next_deployment
		check_operator_state
		check_held_rollouts
		kube_before "$version" 1.18 || check_interrupted
		kube_stop a
		rm -r "$etcd_dir/a" before.db
	done
}

disk() { # NAME
	k -n shop create -f - <<-END
	{"apiVersion": "v1", "kind": "List", "items": [
	 {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "$1"}, "spec": {
	  "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
	  "persistentVolumeReclaimPolicy": "Retain", "csi": {"driver": "example.org", "volumeHandle": "$1"}}},
	 {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "orders"}, "spec": {
	  "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]}
	END
	until_prints "$1 Bound" claims
}

secrets() { # PASSWORD
	k -n shop create secret generic db --from-literal=password="$1"
	k -n shop create secret generic same --from-literal=password=same
}

@test "a claim and a Secret that were recreated without their data are named" {
	long
	kube_start a "$(kube_versions | tail -n 1)" --controllers
	k create namespace shop
	disk with-data
	secrets old
	kube_save a "$PWD/before.db"
	k -n shop delete pvc,secrets --all
	disk empty
	secrets new
	kube_save a "$PWD/after.db"
	for command in 'undelete -n shop' 'lifeboat undelete ./before.db ./after.db -n shop'; do
		run -0 $command
		[[ $output == *"persistentvolumeclaims/orders in namespace shop was recreated"* ]]
		[[ $output == *"persistentvolumes/with-data, which still exists"* ]]
		[[ $output == *"secrets/db in namespace shop was recreated"* && $output != *secrets/same* ]]
		[[ $output != *"nothing is missing"* ]]
	done
	k -n shop delete pvc orders
	undelete -n shop
	until_prints "with-data Bound" claims
}
