#!/usr/bin/env bats
# What `revert` leaves alone, and how it handles bad input.
# shellcheck disable=SC2154,SC1091

load revert.bash

create() { k -n "$1" create -f - <<<"$2"; }
merge() { k -n "$1" patch "$2" --type=merge -p "$3"; }

# ---- what is left alone

pods() { field "$1" pods '.items[*].metadata.name'; }

workloads() {
	local good policy=''

	k create namespace work
	until_prints 0 succeeds k -n work get serviceaccount default
	kube_before "$version" 1.27 || policy='"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"},'
	create work '{"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": "db"}, "spec": {
	 "replicas": 1, "serviceName": "db", "podManagementPolicy": "Parallel", '"$policy"'
	 "selector": {"matchLabels": {"app": "db"}}, "template": {"metadata": {"labels": {"app": "db"}},
	 "spec": {"containers": [{"name": "c", "image": "db:1"}]}},
	 "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"],
	  "resources": {"requests": {"storage": "1Gi"}}}}]}}'
	until_prints db-0 pods work
	k -n work create deployment web --image=web:1
	k -n work autoscale deployment/web --min=1 --max=9
	good=$(revision)
	merge work statefulset/db '{"spec": {"replicas": 3, "template": {"spec": {"containers": [{"name": "c", "image": "db:bad"}]}}}}'
	k -n work scale deployment/web --replicas=4
	k -n work set image deployment/web web=web:bad
	until_prints db:bad field work pod/db-2 '.spec.containers[0].image'
	recorded

	revert 0 -n work --revision "$good" --apply --yes
	says 'kubectl scale statefulset db --replicas=1 -n work' 'kubectl delete pod db-2 -n work' \
		'spec.replicas is not reverted: a HorizontalPodAutoscaler' 'left to their controllers:' \
		'2 of them only in part'
	[ "$(field work statefulset/db .spec.replicas)" = 3 ]
	k -n work get pvc/data-db-1 pvc/data-db-2
	[ "$(field work statefulset/db '.spec.template.spec.containers[0].image')" = db:1 ]
	[ "$(field work deployment/web .spec.replicas)" = 4 ]
	[ "$(field work deployment/web '.spec.template.spec.containers[0].image')" = web:1 ]
	revert 0 -n work --revision "$good"
	says 'nothing to revert, apart from'
	kube_save a "$PWD/three.db"
	k -n work label statefulset/db unrecorded=yes
	run -0 lifeboat revert ./three.db statefulset/db -n work --apply --yes
	says 'saved the live version'
	[ -z "$policy" ] || lacks 'kubectl replace'
	revert 0 -n work --revision "$good"
	[ -z "$policy" ] || follow 'kubectl patch'
	follow 'kubectl scale'
	until_prints 1 field work statefulset/db .status.replicas
	[ "$(field work pvc '..metadata.name}{..ownerReferences}{..deletionTimestamp')" = 'data-db-0 data-db-1 data-db-2' ]
	k -n work label statefulset/db changed=yes
	revert 0 statefulsets,deployments -n work --revision "$good" --apply --yes
	says 'reverted 1 of 2 changed objects'
	revert 4 pod/db-0 -n work --revision "$good"
}

certificate() { # NAME DAYS
	openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=web -keyout "$1.key" 2>/dev/null |
		openssl x509 -req -signkey "$1.key" -days "$2" -out "$1.crt" 2>/dev/null
}

tls_secret() { # VERB NAME
	k -n kinds "$1" -f - <<-END
	{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "tls"}, "type": "kubernetes.io/tls",
	 "data": {"tls.crt": "$(base64 -w0 "$2.crt")", "tls.key": "$(base64 -w0 "$2.key")"}}
	END
}

service() { # SELECTOR
	create kinds '{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {
	 "type": "NodePort", "ports": [{"port": 80}], "selector": {"app": "'"$1"'"}}}'
}

other_kinds() {
	local good addresses='.spec.clusterIP}{.spec.ports[0].nodePort' new

	k create namespace kinds
	create kinds '{"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
	 "metadata": {"name": "stores.example.org"}, "spec": {"group": "example.org", "scope": "Namespaced",
	 "names": {"kind": "Store", "plural": "stores"}, "versions": [{"name": "v1", "served": true, "storage": true,
	 "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}}]}}'
	until_prints 0 succeeds k get stores
	create kinds '{"apiVersion": "example.org/v1", "kind": "Store", "metadata": {"name": "main"}, "spec": {"version": 14}}'
	create kinds '{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1", "labels": {"zone": "a"}}}'
	create kinds '{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "orders"},
	 "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}'
	create kinds '{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "ending",
	 "finalizers": ["example.org/wait"]}, "data": {"a": "1"}}'
	k -n kinds create configmap gone
	certificate expired -1
	certificate valid 30
	tls_secret create expired
	service web
	good=$(revision)
	merge kinds store/main '{"spec": {"version": 15}}'
	merge kinds node/n1 '{"metadata": {"labels": {"zone": null}}, "spec": {"unschedulable": true}}'
	k -n kinds label pvc/orders crd/stores.example.org changed=yes
	set_value kinds ending 2
	k -n kinds delete configmap/ending configmap/gone service/web --wait=false
	tls_secret replace valid
	service wrong
	new=$(field kinds service/web "$addresses")
	recorded

	revert 0 -n kinds --revision "$good" --apply --yes
	says 'reverted 1 of 5' 'skip stores.example.org/main' 'skip persistentvolumeclaims/orders' \
		'skip secrets/tls' 'skip configmaps/ending' 'skip configmaps/gone in namespace kinds: it was deleted'
	[ "$(field kinds service/web .spec.selector.app)" = web ]
	[ "$(field kinds service/web "$addresses")" = "$new" ]
	[ "$(field kinds store/main .spec.version)" = 15 ]
	revert 6 configmap/gone -n kinds --revision "$good"
	follow 'lifeboat undelete'
	k -n kinds get configmap/gone
	revert 4 crd/stores.example.org --revision "$good" --apply --yes
	revert 4 pvc/orders -n kinds --revision "$good" --apply --yes
	revert 0 stores -n kinds --revision "$good" --apply --yes
	[ "$(field kinds store/main .spec.version)" = 14 ]
	revert 0 secret/tls -n kinds --revision "$good"
	says 'certificate in tls.crt expired'
	revert 0 nodes --revision "$good" --apply --yes
	[ "$(field kinds node/n1 '.metadata.labels.zone}{.spec.unschedulable')" = atrue ]
}

webhook_bundle() {
	local good hook=validatingwebhookconfiguration/check

	create default '{"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
	 "metadata": {"name": "check"}, "webhooks": [{"name": "check.example.org", "sideEffects": "None",
	 "admissionReviewVersions": ["v1"], "timeoutSeconds": 5,
	 "clientConfig": {"url": "https://127.0.0.1:1", "caBundle": "b2xk"}}]}'
	good=$(revision)
	k patch $hook -p '{"webhooks": [{"name": "check.example.org", "timeoutSeconds": 1, "clientConfig": {"caBundle": "bmV3"}}]}'
	recorded
	revert 0 validatingwebhookconfigurations --revision "$good" --apply --yes
	[ "$(field default $hook '..timeoutSeconds}{..caBundle')" = 5bmV3 ]
	revert 0 $hook --revision "$good" --apply --yes
	[ "$(field default $hook ..caBundle)" = b2xk ]
}

recreated_secret() {
	local good

	deploy_with_twin again
	good=$(revision)
	k -n again delete secret/db
	k -n again create secret generic db --from-literal=password=wrong --from-literal=user=root
	recorded
	revert 0 secret/db -n again --revision "$good" --apply --yes
	next_deployment_equals_twin again
}

@test "unsafe objects and fields are listed and left alone" {
	long "revert.bats reverts a namespace too"
	each_version --controllers workloads other_kinds webhook_bundle recreated_secret
}

# ---- bad input

# Change the cluster while the command waits for its confirmation.
# shellcheck disable=SC2094  # the prompt is read while it is written
while_confirming() { # EXIT-CODE COMMAND ARG...
	local status=0

	rm -f prompt
	{
		until_prints 1 grep -c 'Apply this plan' prompt >&2
		eval "$2" >&2
		echo y
	} | lifeboat revert "${@:3}" "${from[@]}" --apply >prompt 2>&1 || status=$?
	output=$(cat prompt)
	echo "$output"
	[ "$status" -eq "$1" ]
}

# Change the cluster while the command is stopped after printing its plan.
before_first_write() { # EXIT-CODE COMMAND ARG...
	local tracer status=0

	: >plan
	LSAN_OPTIONS=detect_leaks=0 \
		strace -qq -o trace -P "$PWD/plan" -e inject=write:signal=STOP:when=1 \
		lifeboat revert "${@:3}" "${from[@]}" --apply --yes >plan 3>&- &
	tracer=$!
	until_prints 1 grep -c 'stopped by SIGSTOP' trace
	eval "$2"
	kill -CONT "$(pgrep -P $tracer)"
	wait $tracer || status=$?
	output=$(cat plan)
	echo "$output"
	rm trace
	[ "$status" -eq "$1" ]
}

changes_during_the_write() {
	local good

	deploy_with_twin retry
	good=$(revision)
	set_value retry app bad version
	recorded
	before_first_write 4 'set_value retry app hotfix version' configmap/app -n retry --revision "$good"
	says '! data.version'
	[ "$(field retry configmap/app .data.version)" = hotfix ]
	before_first_write 0 'set_value retry app later; set_value retry-twin app later' \
		configmap/app -n retry --revision "$good"
	next_deployment_equals_twin retry
}

changes_between_plan_and_write() {
	local good

	deploy_with_twin race
	good=$(revision)
	set_password race wrong
	set_value race app bad version
	recorded
	while_confirming 4 'set_value race app hotfix version' -n race --revision "$good"
	says '! data.version' 'nothing was changed'
	[ "$(password race)" = wrong ]
	while_confirming 0 'set_value race app later; set_value race-twin app later' -n race --revision "$good"
	next_deployment_equals_twin race

	k -n race create configmap short-lived --from-literal=a=1
	good=$(revision)
	set_value race short-lived 2
	recorded
	while_confirming 4 'k -n race delete configmap/short-lived' configmap/short-lived -n race --revision "$good"
	run -1 k -n race get configmap/short-lived
}

immutable_field() {
	local good

	deploy_with_twin fixed
	create fixed '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "typed"}, "type": "example.org/a"}'
	good=$(revision)
	k -n fixed delete secret/typed
	create fixed '{"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "typed"}, "type": "example.org/b"}'
	set_password fixed wrong
	recorded
	revert 4 -n fixed --revision "$good" --apply --yes
	says 'rejected secrets/typed' immutable
	revert 4 secret/typed -n fixed --revision "$good" --apply --yes --skip-conflicts
	[ "$(password fixed)" = wrong ]
	revert 0 -n fixed --revision "$good" --apply --yes --skip-conflicts
	says 'lifeboat revert secrets/db -n fixed '
	next_deployment_equals_twin fixed
}

reconciler_overwrites() {
	local good

	deploy_with_twin gitops
	k -n gitops label configmap/app kustomize.toolkit.fluxcd.io/name=apps
	good=$(revision)
	set_value gitops app bad version
	recorded
	{
		until_prints 1 field gitops configmap/app .data.version
		set_value gitops app bad version
	} 3>&- &
	revert 4 -n gitops --revision "$good" --apply --yes
	wait $!
	says 'Flux manages it' 'overwritten; suspend Flux'
	revert 0 -n gitops --revision "$good" --apply --yes
	next_deployment_equals_twin gitops
}

other_users_and_clusters() {
	local good

	deploy_with_twin users
	good=$(revision)
	set_password users wrong
	recorded
	revert 2 --at 1s
	revert 2 secret/db -n users --apply
	revert 2 secret/db -n users --revision "$good" --to-revision $((good - 1))
	revert 6 secret/bd -n users --revision "$good"
	run -4 lifeboat revert secret/db -n users --revision "$good" "${from[@]:0:4}"
	says 'cannot read secrets/db'
	revert 4 secret/db -n users --revision "$good" --apply </dev/null

	sed 's|{token: test-token}|{exec: {apiVersion: client.authentication.k8s.io/v1beta1, command: "false"}}|' \
		"$KUBECONFIG" >failing.conf
	run ! lifeboat revert secret/db -n users --revision "$good" "${from[@]}" --kubeconfig failing.conf
	says "'false'"

	k create clusterrole reader --verb=get,list --resource=namespaces,secrets
	k create clusterrolebinding reader --clusterrole=reader --serviceaccount=users:reader
	k -n users create serviceaccount reader
	create_token() {
		k create --raw /api/v1/namespaces/users/serviceaccounts/reader/token -f - \
			<<<'{"apiVersion": "authentication.k8s.io/v1", "kind": "TokenRequest", "spec": {}}'
	}
	sed "s|test-token|$(create_token | jq -r .status.token)|" "$KUBECONFIG" >reader.conf
	revert 4 secret/db -n users --revision "$good" --kubeconfig reader.conf --apply --yes
	says 'missing permission: update secrets in namespace users'

	etcd_start other "$(etcd_installed | tail -n 1)" "$PWD"
	etcd_ctl_at other put /registry/namespaces/kube-system \
		'{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "kube-system", "uid": "1"}}'
	kube_save other "$PWD/other.db"
	etcd_kill other
	revert 4 ./other.db -n users --apply --yes
	says 'the backup is of another cluster'
	[ "$(password users)" = wrong ]
}

# With a named snapshot, the end of the period comes from a second database.
named_snapshot() {
	local good bad snapshots=('off site'/*.tar.zst.age)

	deploy_with_twin named
	good=$(revision)
	set_value named app bad version
	bad=$(revision)
	set_value named app later
	set_value named-twin app later
	recorded
	revert 0 "${snapshots[0]}" -n named --revision "$good" --to-revision "$bad" --apply --yes
	diff <(deployed named-twin) <(deployed named)
	recorded
	follow 'lifeboat revert'
	[ "$(field named configmap/app .data.version)" = bad ]
	revert 0 -n named --revision "$good" --to-revision "$bad" --apply --yes
	next_deployment_equals_twin named
}

# The daemons are down when the password changes, so no backup has it.
gap_and_only_copy() {
	local good gap file

	deploy_with_twin gap
	good=$(revision)
	recorded
	kube_save a "$PWD/good.db"
	stop_daemons
	set_password gap only-copy
	gap=$(date +%FT%T.%3N%:z)
	revert 6 secret/db -n gap --at "$gap" --apply --yes
	says 'outside the recovery window'
	revert 6 secret/db -n gap --revision "$good" --until "$gap" --apply --yes

	revert 0 secret/db -n gap --revision "$good" --apply --yes
	file=$(echo lifeboat-revert-secrets-gap-db-r*.json)
	says "$file"
	[ "$(stat -c %a "$file")" = 600 ]
	follow 'kubectl replace'
	[ "$(password gap)" = only-copy ]

	run -0 lifeboat revert ./good.db secret/db -n gap --encryption-config keys.yml --apply --yes
	[ "$(password gap)" = right1 ]
	follow 'kubectl replace'
	[ "$(password gap)" = only-copy ]
	revert 0 secret/db -n gap --revision "$good" --apply --yes
	next_deployment_equals_twin gap
}

@test "bad input gets a clear message, and loses no value" {
	long "revert.bats tests a conflict and a kill between the writes"
	each_version changes_between_plan_and_write changes_during_the_write immutable_field \
		reconciler_overwrites other_users_and_clusters named_snapshot gap_and_only_copy
}
