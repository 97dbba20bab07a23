#!/usr/bin/env bats
# What returns with an object, what stays out, and copies in another namespace.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

load revert.bash
load twins.bash

create() { printf -- '---\n%s\n' "${@:2}" | k -n "$1" create --validate=false -f -; }
is_gone() { until_prints '' k -n "$1" get "${@:2}" -o name --ignore-not-found; }
helm() { HOME=$PWD "$(twins_helm 4)" "$@" 3>&-; }

undelete() { # EXIT-CODE ARG...
	recorded
	run lifeboat undelete "${@:2}" "${from[@]}" --apply --yes
	printf 'undelete %s\n%s\n' "${*:2}" "$output"
	[ "$status" -eq "$1" ]
}

define() { # GROUP KIND SCOPE
	create default "{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
	 metadata: {name: ${2,,}s.$1}, spec: {group: $1, scope: $3, names: {kind: $2, plural: ${2,,}s},
	 versions: [{name: v1, served: true, storage: true, subresources: {status: {}},
	  schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}"
	until_prints 0 succeeds k get "${2,,}s.$1"
}

owner() { # NAMESPACE OBJECT
	k -n "$1" get "$2" -o json | jq -c '[{apiVersion, kind, controller: true} + (.metadata | {name, uid})]'
}

disk() { # NAMESPACE OWNERS
	create "$1" "{apiVersion: v1, kind: PersistentVolume, metadata: {name: $1}, spec: {
	 capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], csi: {driver: example.org, volumeHandle: $1}}}" \
		"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, ownerReferences: $2},
	 spec: {volumeName: $1, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}"
}

# The garbage collector starts only while the command runs, and the operator never does.
named_owner() {
	local waiting

	define postgresql.cnpg.io Cluster Namespaced
	define example.org Claim Namespaced
	define example.org Part Cluster
	k create namespace db
	create db '{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: pg}}' \
		"{apiVersion: v1, kind: ServiceAccount, metadata: {name: default}}"
	create db "{apiVersion: v1, kind: Secret, stringData: {password: old},
	 metadata: {name: db, ownerReferences: $(owner db cluster/pg)}}"
	disk db "$(owner db cluster/pg)"
	k -n db create configmap unrelated
	k -n db delete cluster/pg configmap/unrelated
	recorded
	lifeboat undelete cluster/pg -n db "${from[@]}" --apply --yes >out 2>&1 3>&- &
	waiting=$!
	until_prints 0 succeeds grep 'its owner is gone' out
	kube_start_controllers a "$version" "$etcd_dir/a" "$(etcd_ports 1)"
	wait $waiting || { cat out; false; }
	cat out
	[ "$(sed -n 's/^created \([a-z]*\).*/\1/p' out | xargs)" = 'secrets persistentvolumeclaims clusters' ]
	[ "$(password db)" = old ]
	until_prints Bound field db pvc/data .status.phase
	[ -z "$(field db pvc/data .metadata.ownerReferences)" ]
	[ "$(field db secret/db '.metadata.ownerReferences[0].uid')" = "$(field db cluster/pg .metadata.uid)" ]
}

cluster_scoped_parts() {
	local selection

	k create namespace cloud
	create cloud '{apiVersion: example.org/v1, kind: Claim, metadata: {name: a}}' \
		'{apiVersion: example.org/v1, kind: Part, metadata: {name: b},
		 spec: {claimRef: {apiVersion: example.org/v1, kind: Claim, namespace: cloud, name: a}}}'
	create cloud "{apiVersion: example.org/v1, kind: Part,
	 metadata: {name: c, ownerReferences: $(owner cloud part/b)}}"
	for selection in '' claim/a; do
		k -n cloud delete claim/a part/b
		is_gone cloud part/c
		undelete 0 -n cloud ${selection:+"$selection"}
		[ "$(sed -n 's|^created [a-z.]*/\(.\).*|\1|p' <<<"$output" | xargs)" = 'c b a' ]
	done
}

deleted_node() {
	create default '{apiVersion: v1, kind: Node, metadata: {name: w2, labels: {pool: db}},
	 spec: {podCIDR: 127.44.0.0/24, taints: [{key: dedicated, effect: NoSchedule}]}}'
	k delete node/w2
	undelete 0 node/w2
	[ "$(field default node/w2 '.spec.podCIDR}{.spec.taints[0].key')" = dedicated ]
	k delete node/w2
	create default '{apiVersion: v1, kind: Node, metadata: {name: w2}}'
	undelete 0 node/w2
	run -0 follow 'lifeboat revert'
	follow 'kubectl taint'
	[[ $(field default node/w2 .spec.taints) == *dedicated* ]]
	k delete node/w2
}

namespace_admin() {
	k create namespace team
	k -n team create serviceaccount dev
	k -n team create rolebinding dev --clusterrole admin --serviceaccount team:dev
	k create priorityclass high --value 1
	create team '{apiVersion: v1, kind: PodTemplate, metadata: {name: unreadable},
	 template: {spec: {priorityClassName: high, containers: [{name: c, image: c}]}}}'
	k -n team create deployment web --image web
	k -n team create job purge --image purge
	disk team '[]'
	create team '{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: pending},
	 spec: {volumeName: none, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}'
	sed "s/test-token/$(k -n team create token dev)/" "$KUBECONFIG" >dev.conf
	k -n team delete deployment/web job/purge
	is_gone team pods
	recorded
	run -4 lifeboat undelete -n team "${from[@]}" --apply </dev/null
	says 'repeat the command, add --accident '
	undelete 0 -n team --accident "${output##* }" --exclude job/purge --kubeconfig dev.conf
	says 'created deployments/web'
	[ "${lines[-1]}" = 'restored 1 of 1 missing objects' ]
	k -n team delete podtemplate/unreadable priorityclass/high
	undelete 4 podtemplate/unreadable -n team --kubeconfig dev.conf
	undelete 0 podtemplate/unreadable -n team
	says 'it needs priorityclasses/high'
}

own_webhook() {
	k create namespace guard
	k -n guard create deployment hook --image hook
	create guard '{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
	 metadata: {name: guard}, webhooks: [{name: a.example.org, sideEffects: None, admissionReviewVersions: [v1],
	  clientConfig: {service: {namespace: guard, name: absent}},
	  rules: [{apiGroups: [apps], apiVersions: [v1], resources: [deployments], operations: [CREATE]}]}]}'
	k -n guard delete deployment/hook
	undelete 4 deployment/hook -n guard
	says failurePolicy
	lacks timeout-factor
	k patch validatingwebhookconfiguration/guard \
		-p '{"webhooks": [{"name": "a.example.org", "failurePolicy": "Ignore"}]}'
	undelete 0 deployment/hook -n guard
}

install_chart() { # NAMESPACE ARG...
	mkdir -p chart/templates
	echo '{apiVersion: v2, name: web, version: 1.0.0}' >chart/Chart.yaml
	{
		k create deployment web -n NS --image 'web:TAG' --dry-run=client -o yaml
		echo ---
		k create service loadbalancer web -n NS --tcp 80 --dry-run=client -o yaml
	} | sed 's/TAG/{{.Values.tag}}/; s/NS/{{.Release.Namespace}}/' >chart/templates/all.yaml
	helm upgrade --install web ./chart --create-namespace -n "$@"
}

reinstalled_release() {
	local before

	install_chart again --set tag=1
	install_chart again --set tag=2
	before=$(revision)
	helm uninstall web -n again
	install_chart again --set tag=new
	undelete 0 -n again --revision "$before"
	install_chart again --reuse-values
	[ "$(field again deployment/web ..image)" = web:new ]
}

edit_before_upgrade() {
	local before edited upgraded

	install_chart edit --set tag=1
	before=$(revision)
	k -n edit set env deployment/web BAD=1
	k -n edit label service/web kept=yes
	edited=$(revision)
	install_chart edit --set tag=2
	upgraded=$(revision)
	install_chart edit --set tag=3
	recorded
	revert 0 -n edit --revision "$edited" --to-revision "$upgraded"
	says 'helm history web'
	lacks 'helm rollback web'
	revert 0 -n edit --revision "$before" --to-revision "$edited" --exclude svc --apply --yes
	says 'reverted 1 of 1'
	[ "$(field edit deployment/web '..image}{..env')" = web:3 ]
	[ "$(field edit service/web .metadata.labels.kept)" = yes ]
}

original() {
	k -n shop get deployment,service,secret,pvc,clusterrolebinding -o json | jq '.items[] | .metadata.uid, .spec'
	field shop pv/shop .spec
}

copy() {
	local before

	install_chart shop --set tag=1
	create shop "{apiVersion: v1, kind: Secret, stringData: {password: old},
	 metadata: {name: db, ownerReferences: $(owner shop deployment/web)}}"
	disk shop "$(owner shop namespace/shop)"
	k -n shop create rolebinding app --clusterrole view --serviceaccount shop:default
	k create clusterrolebinding shop --clusterrole view --serviceaccount shop:default
	until_prints Bound field shop pvc/data .status.phase
	before=$(revision)
	set_password shop new
	original >before.txt
	undelete 0 -n shop --revision "$before" --to-namespace copy
	says 'create deployments/web in namespace copy: starts Pods'
	[ "$(password copy)" = old ]
	[ "$(field copy secret/db '.metadata.ownerReferences[0].uid')" = "$(field copy deploy/web .metadata.uid)" ]
	[ -z "$(field copy pvc/data '.spec.volumeName}{.metadata.ownerReferences')" ]
	[ "$(field copy rolebinding/app '.subjects[0].namespace')" = copy ]
	undelete 0 latest -n shop --to-namespace copy
	says 'nothing to restore' 'secrets/db in namespace copy already exists'
	run ! helm uninstall web -n copy
	install_chart copy --set tag=2
	helm uninstall web -n copy
	is_gone copy deployment/web
	original | diff before.txt -
	k delete namespace shop
	undelete 0 -n shop --to-namespace rescued
	[ "$(password rescued)" = new ]
	is_gone shop namespace/shop
}

@test "related objects return or stay out, and a copy leaves its original alone" {
	long "it needs the controllers and Helm"
	kube_only=$(kube_versions | tail -n 1) each_version named_owner cluster_scoped_parts \
		deleted_node namespace_admin own_webhook reinstalled_release edit_before_upgrade copy
}
