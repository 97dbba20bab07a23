#!/usr/bin/env bats
# After `undelete --apply`, the next deployment and the controllers must behave
# as they do in a twin namespace that had no accident.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

load undelete.bash
load twins.bash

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

revisions() { k -n held get controllerrevisions -o name; }

# Kubernetes 1.17 discards the partition unless the strategy has a type.
held_rollouts() {
	k -n held create -f - <<-END
	{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
	 "replicas": 3, "podManagementPolicy": "Parallel", "serviceName": "db",
	 "updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}},
	 "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels":
	  {"app": "db"}}, "spec": {"containers": [{"name": "c", "image": "db:14",
	   "args": ["start && wait </dev/null"]}]}}}}
	END
	k -n held create deployment web --image=web:1
	until_prints 'db:14 db:14 db:14 web:1' images held
	k -n held set image statefulset/db c=db:15
	k -n held set image deployment/web web=web:2
	until_prints "$held" images held
	until_prints '3 1' field held statefulset/db "@['status.replicas','status.updatedReplicas']"
	until_prints '2 1' field held deployment/web "@['status.replicas','status.updatedReplicas']"
	revisions >revisions.txt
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
	# With a new revision, the controller would have restarted db-2.
	revisions | diff revisions.txt -
	k -n held delete pod db-0
	until_prints db:14 field held pod/db-0 '.spec.containers[0].image'
	[ "$(field held controllerrevisions '.items[*].metadata.ownerReferences[0].name')" = 'db db' ]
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
		# shellcheck disable=SC2086  # a list of words
		run -0 $command
		[[ $output == *"persistentvolumeclaims/orders in namespace shop was recreated"* ]]
		[[ $output == *"created at 2"*"persistentvolumes/with-data, which still exists"* ]]
		[[ $output == *"secrets/db in namespace shop was recreated"* && $output != *secrets/same* ]]
		[[ $output != *"nothing is missing"* ]]
	done
	[[ $output != *"kubectl delete"* ]]
	run -0 eval "$(grep '^  lifeboat undelete' <<<"$output") --kubeconfig $etcd_dir/a/kubeconfig"
	eval "$(sed -n 's/^  kubectl /k /p' <<<"$output")"
	eval "$(grep '^  lifeboat undelete' <<<"$output") --yes"
	until_prints "with-data Bound" claims
}

@test "among many objects, only the missing ones are created, with few lookups" {
	local lookups

	reads() {
		k get --raw /metrics | awk '/^apiserver_request_total.*resource="configmaps".*verb="GET"/ {
			sum += $2 } END { print sum + 0 }'
	}
	long
	kube_start a "$(kube_versions | tail -n 1)"
	jq -n '{apiVersion: "v1", kind: "List", items: [range(10; 70) | {apiVersion: "v1",
		kind: "ConfigMap", metadata: {name: "c\(.)", labels: {tenth: "\(. % 10)"}}}]}' |
		k create -f -
	kube_save a "$PWD/before.db"
	k delete --raw '/api/v1/namespaces/default/configmaps?labelSelector=tenth!=0' >/dev/null
	lookups=$(reads)
	run -0 undelete configmaps -n default
	[[ $output == *"restored 54 of 54 missing objects" ]]
	[ $(($(reads) - lookups)) -lt 30 ]
}

define_snapshots() { # KIND SCOPE
	k create -f - <<-END
	{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
	 "metadata": {"name": "${1,,}s.snapshot.storage.k8s.io",
	  "annotations": {"api-approved.kubernetes.io": "unapproved, for a test"}},
	 "spec": {"group": "snapshot.storage.k8s.io", "scope": "$2",
	  "names": {"kind": "$1", "plural": "${1,,}s"},
	  "versions": [{"name": "v1", "served": true, "storage": true, "schema":
	   {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}
	END
	until_prints 0 succeeds k get "${1,,}s"
}

@test "--apply imports a VolumeSnapshot, and leaves its old content unchanged" {
	local content old

	long "undelete_adapt.bats checks the manifest"
	kube_start a "$(kube_versions | tail -n 1)"
	define_snapshots VolumeSnapshot Namespaced
	define_snapshots VolumeSnapshotContent Cluster
	k create -f - <<-END
	{"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot",
	 "metadata": {"name": "nightly"}, "spec": {"source": {"persistentVolumeClaimName": "data"}},
	 "status": {"readyToUse": true, "boundVolumeSnapshotContentName": "old"}}
	END
	k create -f - <<-END
	{"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshotContent",
	 "metadata": {"name": "old"}, "status": {"snapshotHandle": "snap-1"},
	 "spec": {"deletionPolicy": "Retain", "source": {"volumeHandle": "disk"},
	  "volumeSnapshotRef": {"namespace": "default", "name": "nightly",
	   "uid": "$(field default volumesnapshot/nightly .metadata.uid)"}}}
	END
	old=$(k get volumesnapshotcontent/old -o json)
	kube_save a "$PWD/before.db"
	# The second round finds the unbound content, as after an interruption.
	for _ in 1 2; do
		k delete volumesnapshot/nightly
		undelete -n default
		content=$(field default volumesnapshot/nightly .spec.source.volumeSnapshotContentName)
		[ "$(k get volumesnapshotcontent/"$content" -o json | jq -c '.spec | .source, .volumeSnapshotRef')" = \
			'{"snapshotHandle":"snap-1"}'$'\n''{"name":"nightly","namespace":"default"}' ]
		[ "$(k get volumesnapshotcontents -o name | wc -l)" = 2 ]
	done
	[ "$(k get volumesnapshotcontent/old -o json)" = "$old" ]
}

destroy() { # APP
	case $1 in
	*-namespace) k delete namespace "$1" --wait=false ;;
	*-crd) k delete -f "$1/crds" ;;
	helm*-teardown) twins_run_helm "$1" uninstall app ;;
	*-teardown)
		k -n "$1" delete -f "$1/templates" -f "$1/crds"
		k delete namespace "$1" --wait=false
		;;
	esac
}

recover() { # APP
	local selection=(-n "$1")

	[[ $1 != *-crd ]] || selection=("crd/stores.$1.example.org")
	until_prints '' k -n "$1" get secret/main -o name --ignore-not-found
	twins_recorded
	lifeboat undelete "${selection[@]}" --apply --yes
}

check_recovered() { # APP PASSWORD
	twins_deploy "$1" 2
	twins_equal "$1"
	[ "$(field "$1" secret/main .data.password)" = "$2" ]
	run -1 k -n "$1" create -f - <<-END
	{"apiVersion": "$1.example.org/v1", "kind": "Store", "metadata": {"name": "bad"}}
	END
	[[ $output == *"no bad names"* ]]
	[[ $1 == helm* ]] || return 0
	twins_run_helm "$1" rollback app 1
	[ "$(field "$1" configmap/settings .data.debug)" = on ]
}

@test "after each accident and one command, the next version equals that of a twin" {
	local version methods method app apps twins
	local -A passwords

	long
	for version in $(kube_versions | sed -n '1p;$p' | uniq); do
		echo "Kubernetes $version"
		mkdir "$BATS_TEST_TMPDIR/$version"
		cd "$BATS_TEST_TMPDIR/$version"
		methods=$(twins_methods "$version") apps=() twins=()
		for method in $methods; do
			apps+=("$method"-{namespace,crd,teardown})
			twins+=("$method-twin")
		done
		twins_start "$version" "${twins[@]}" "${apps[@]}"
		for app in "${apps[@]}"; do
			passwords[$app]=$(field "$app" secret/main .data.password)
			destroy "$app"
		done
		for app in "${apps[@]}"; do recover "$app"; done
		for app in "${twins[@]}"; do
			twins_deploy "$app" 2
			twins_reconciled "$app" 2
		done
		for app in "${apps[@]}"; do
			echo "checking $app"
			check_recovered "$app" "${passwords[$app]}"
		done
		twins_stop
	done
}
