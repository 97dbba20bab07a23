#!/usr/bin/env bats
# `undelete` undoes whole accidents.  Secrets are encrypted at rest, and the
# backups are read from an encrypted destination, without the daemon's settings.
# shellcheck disable=SC2154,SC1091

load undelete.bash

teardown() {
	stop_daemon
	kube_teardown
}

stop_daemon() {
	[ -z "${daemon-}" ] || { kill "$daemon" && wait "$daemon"; } || true
	daemon=
}

start() { # VERSION
	mkdir snapshots 'off site'
	age-keygen -o key 2>/dev/null
	cat >keys.yml <<-END
	apiVersion: apiserver.config.k8s.io/v1
	kind: EncryptionConfiguration
	resources:
	- resources: [secrets]
	  providers: [{aescbc: {keys: [{name: k, secret: $(printf %032d 1 | base64)}]}}]
	END
	kube_start a "$1" --controllers -- --encryption-provider-config="$PWD/keys.yml"
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/snapshots" 'jitter: 0' 'listen: off' \
		"destinations: [{url: '$PWD/off site', changes_every: 300ms}]" >snapshotd.yml
	lifeboat daemon run --config snapshotd.yml --recipients "$(age-keygen -y key)" \
		>daemon.log 2>&1 3>&- &
	daemon=$!
	from=(--destination "$PWD/off site" -i key --encryption-config keys.yml)
	until_prints 0 succeeds k get serviceaccount default
	recorded
}

recorded() {
	local mark=/mark$RANDOM$RANDOM

	etcd_ctl_at a put $mark x >/dev/null
	until_prints x lifeboat get latest $mark -o raw "${from[@]}"
}

undelete() {
	recorded
	run -0 lifeboat undelete "$@" "${from[@]}" --kubeconfig "$etcd_dir/a/kubeconfig" --apply --yes
	echo "$output"
}

# Run the first command that standard input suggests, and confirm its plan.
follow() {
	local command

	command=$(grep -m 1 '^ *lifeboat undelete ')
	bash -c "$command" <<<y
}

field() { k -n "$1" get "$2" -o "jsonpath={$3}"; }
password() { field "$1" secret/db .data.password | base64 -d; }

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

# The order is that of `kubectl delete -f`: cluster objects, contents, Namespace.
namespace_deleted_last() {
	k create namespace shop
	k create -f - <<-END
	{"apiVersion": "v1", "kind": "List", "items": [
	 {"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "disk"}, "spec": {
	  "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
	  "persistentVolumeReclaimPolicy": "Retain", "csi": {"driver": "example.org", "volumeHandle": "disk"}}},
	 {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "orders", "namespace": "shop"},
	  "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}},
	 {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": "v1.shop.example.org"},
	  "spec": {"group": "shop.example.org", "version": "v1", "groupPriorityMinimum": 1, "versionPriority": 1,
	   "insecureSkipTLSVerify": true, "service": {"namespace": "shop", "name": "api"}}}]}
	END
	k create clusterrole reader --verb=list --resource=pods
	k create clusterrolebinding reader --clusterrole=reader --serviceaccount=shop:web
	k create priorityclass urgent --value=1
	k -n default create configmap neighbour
	k -n shop create serviceaccount web
	k -n shop create deployment web --image=web:1
	k -n shop create secret generic db --from-literal=password=old
	until_prints 'disk Bound' claims

	k delete clusterrole/reader clusterrolebinding/reader priorityclass/urgent \
		apiservice/v1.shop.example.org configmap/neighbour
	k -n shop delete deployment/web serviceaccount/web pvc/orders
	until_prints Released field shop pv/disk .status.phase
	k delete pv/disk
	k -n shop patch secret/db -p '{"stringData": {"password": "rotated"}}'
	k -n shop create configmap late
	k delete namespace shop

	undelete -n shop
	k -n shop get deployment/web serviceaccount/web configmap/late apiservice/v1.shop.example.org
	[ "$(password shop)" = rotated ]
	k auth can-i list pods -A --as system:serviceaccount:shop:web
	until_prints 'disk Bound' claims
	[[ $output == *$'included:\n  priorityclasses/urgent\nto restore'* ]]
	follow <<<"$output"
	k get priorityclass/urgent
	run -1 k get configmap/neighbour
	undelete configmap/neighbour -n default
	# The APIService has no server, and would block garbage collection.
	k delete apiservice/v1.shop.example.org
}

# The earlier deletion of the namespace has the old password.
contents_deleted_later() {
	k -n shop patch secret/db -p '{"stringData": {"password": "current"}}'
	k -n shop delete secret/db deployment/web
	undelete -n shop
	[ "$(password shop)" = current ]
	k -n shop get deployment/web
}

owned() { # NAMESPACE NAME OWNER-VERSION OWNER-KIND OWNER
	k -n "$1" create -f - <<-END
	{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "$2", "ownerReferences": [
	 {"apiVersion": "$3", "kind": "$4", "name": "$5", "uid": "$(field "$1" "$4/$5" .metadata.uid)"}]}}
	END
}

definition_deleted() {
	local space

	define Widget
	for space in shop default; do
		k -n $space create -f - <<<'{"apiVersion": "example.org/v1", "kind": "Widget", "metadata": {"name": "w"}}'
	done
	k -n shop create -f - <<<'{"apiVersion": "example.org/v1", "kind": "Widget", "metadata": {"name": "done"},
		"status": {"phase": "Succeeded", "completionTime": "2026-01-01T10:00:00Z"}}'
	owned shop child example.org/v1 Widget w
	owned shop grandchild v1 Secret child
	k -n default delete widget/w configmap/neighbour
	k delete crd widgets.example.org
	# The garbage collector would need up to 30 seconds to discover the kind.
	k -n shop delete secret/child secret/grandchild --ignore-not-found

	undelete crd/widgets.example.org
	k -n default get widget/w
	k -n shop get widget/w secret/child secret/grandchild
	[[ $output == *"/done in namespace shop is omitted, because it could run again"* ]]
	run -1 k -n default get configmap/neighbour
}

# These are the steps of `helm uninstall`.
release_uninstalled() {
	local release=secret/sh.helm.release.v1.app.v2 revision

	k create namespace app
	for revision in 1 2; do
		k -n app create secret generic sh.helm.release.v1.app.v$revision --from-literal=release=$revision
	done
	k -n app label $release status=deployed
	k -n app create configmap settings
	k -n app annotate configmap settings meta.helm.sh/release-{name,namespace}=app
	k -n app label $release status=uninstalling --overwrite
	k -n app delete configmap/settings
	k -n app delete secret/sh.helm.release.v1.app.v1 $release
	recorded

	KUBECONFIG=$etcd_dir/a/kubeconfig follow < <(lifeboat undelete --list --json -n app "${from[@]}" |
		jq -r '.bursts[].command')
	k -n app get configmap/settings secret/sh.helm.release.v1.app.v1
	[ "$(field app $release .metadata.labels.status)" = deployed ]
}

# The backups have a deliberate deletion, but not the accident after it.
accident_is_not_recorded() {
	k -n app create configmap retired
	k -n app delete configmap/retired
	recorded
	stop_daemon
	k -n app delete configmap/settings
	run -4 lifeboat undelete -n app "${from[@]}" --kubeconfig "$etcd_dir/a/kubeconfig" --apply --yes
	[[ $output == *"configmaps/settings in namespace app was deleted after the newest backup"* ]]
}

@test "a teardown is undone, and with --long a deleted CRD and an uninstall too" {
	local version from

	PATH=$kube_root/${BUILD:-build}:$PATH
	for version in $(kube_newest | sed -n '1p;$p' | uniq); do
		echo "Kubernetes $version"
		mkdir "$BATS_TEST_TMPDIR/$version"
		cd "$BATS_TEST_TMPDIR/$version"
		start "$version"
		namespace_deleted_last
		if [ -n "${LIFEBOAT_LONG-}" ]; then
			contents_deleted_later
			definition_deleted
			release_uninstalled
			accident_is_not_recorded
		fi
		stop_daemon
		kube_stop a
		rm -r "$etcd_dir/a"
	done
}
