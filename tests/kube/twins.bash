# shellcheck shell=bash disable=SC2154
# Copies of one application, to compare a recovered copy with a twin that had no
# accident.  Load undelete.bash first.
#
# A copy is named METHOD-ANYTHING, and has a namespace and an API group of that
# name.  It has a CRD, a ClusterRole, a webhook, a StatefulSet, and a Store for
# which store_operator.py creates the Secret "main".
#
#   twins_methods VERSION        print the methods that support this Kubernetes
#   twins_start VERSION APP...   start the servers and the daemon, deploy version 1
#   twins_deploy APP N           deploy version N; versions after 1 drop settings
#   twins_reconciled APP N       wait until the operator has seen version N
#   twins_recorded               wait until the change log is up to date
#   twins_equal APP              wait for the operator, and compare with METHOD-twin
#   twins_stop                   stop everything; kube_teardown does so too
#
# After twins_start, `lifeboat` needs no options to find the backups or the cluster.

twins_helm() { # MAJOR: print the program, if it is installed
	"$kube_root/scripts/helm-versions" --list | awk -v v="$1." 'index($1, v) == 1 { print $2 }'
}

# Helm supports only recent versions of Kubernetes.
twins_methods() { # VERSION
	local major

	printf '%s\n' client server
	! kube_before "$1" 1.32 || return 0
	for major in 3 4; do
		[ -n "$(twins_helm $major)" ] ||
			{ echo "Helm $major is not installed: run scripts/helm-versions" >&2; return 1; }
		echo helm$major
	done
}

twins_run_helm() { # APP ARG...
	HOME=$PWD "$(twins_helm "${1:4:1}")" -n "$1" "${@:2}" 3>&-
}

twins_definition() { # APP
	cat <<-END
	{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition,
	 metadata: {name: stores.$1.example.org},
	 spec: {group: $1.example.org, scope: Namespaced, names: {kind: Store, plural: stores},
	  versions: [{name: v1, served: true, storage: true, subresources: {status: {}}, schema:
	   {openAPIV3Schema: {type: object, properties: {spec: {type: object, properties:
	    {size: {type: integer}, debug: {type: string}}}}}}}]}}
	END
}

twins_objects() { # APP N
	local debug='debug: "on",' variable='{name: DEBUG, value: "on"},' verb=watch,

	[ "$2" = 1 ] || debug='' variable='' verb=''
	cat <<-END
	{apiVersion: v1, kind: ServiceAccount, metadata: {name: db}}
	{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: $1},
	 rules: [{apiGroups: [$1.example.org], resources: [stores], verbs: [$verb list]}]}
	{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRoleBinding, metadata: {name: $1},
	 roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: $1},
	 subjects: [{kind: ServiceAccount, name: db, namespace: $1}]}
	{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {$debug version: "$2"}}
	{apiVersion: v1, kind: Service, metadata: {name: hook},
	 spec: {type: ExternalName, externalName: localhost}}
	{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {serviceName: db,
	 selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {
	  containers: [{name: db, image: "db:$2", env: [$variable {name: PORT, value: "80"}]}]}},
	 volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce],
	  resources: {requests: {storage: 1Gi}}}}]}}
	{apiVersion: $1.example.org/v1, kind: Store, metadata: {name: main}, spec: {$debug size: $2}}
	{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingWebhookConfiguration,
	 metadata: {name: $1}, webhooks: [{name: stores.example.org, sideEffects: None,
	  admissionReviewVersions: [v1], timeoutSeconds: $((20 + $2)), rules: [{apiVersions: [v1],
	   apiGroups: [$1.example.org], resources: [stores], operations: [CREATE, UPDATE]}],
	  clientConfig: {caBundle: $(base64 -w 0 hook/server.crt),
	   service: {namespace: $1, name: hook, port: $twins_hook_port}}}]}
	END
}

# Write the chart APP/.  The other methods apply its files.
twins_render() { # APP N
	mkdir -p "$1"/{crds,templates}
	echo "{apiVersion: v2, name: app, version: $2.0.0}" >"$1/Chart.yaml"
	{ echo ---; twins_definition "$1"; } >"$1/crds/stores.yaml"
	twins_objects "$1" "$2" | sed 's/^{/---\n&/' >"$1/templates/app.yaml"
}

twins_deploy() { # APP N
	local how=()

	twins_render "$1" "$2"
	if [[ $1 == helm* ]]; then
		twins_run_helm "$1" upgrade --install app "./$1" >/dev/null
		return
	fi
	[[ $1 == client* ]] || how=(--server-side --field-manager deployer)
	k apply "${how[@]}" -f "$1/crds"
	until_prints 0 succeeds k get --raw "/apis/$1.example.org/v1/stores"
	rm -rf "$etcd_dir/a/cache"
	k -n "$1" apply "${how[@]}" -f "$1/templates"
}

twins_spawn() { # NAME COMMAND...
	mkdir -p "$etcd_dir/a/$1"
	etcd_run "a-$1" - "$etcd_dir/a/$1" - "${@:2}"
}

twins_start_webhook() { # APP...
	local names

	printf -v names 'DNS:hook.%s.svc,' "$@"
	mkdir hook
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=hook \
		-addext "subjectAltName = ${names%,}" -keyout hook/server.key \
		-out hook/server.crt 2>/dev/null
	twins_hook_port=$(etcd_ports 1)
	twins_spawn webhook python3 "$kube_root/tests/kube/webhook.py" "$twins_hook_port" \
		"$PWD/hook" "$PWD/hook/down"
}

twins_start() { # VERSION APP...
	local app api

	twins_version=$1
	kube_start a "$1"
	api=$(etcd_url a-api)
	mkdir snapshots
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/snapshots" 'jitter: 0' \
		'listen: off' >snapshotd.yml
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml KUBECONFIG=$etcd_dir/a/kubeconfig
	PATH=$kube_root/${BUILD:-build}:$PATH
	twins_spawn daemon "$kube_root/${BUILD:-build}/lifeboat" daemon run
	twins_start_webhook "${@:2}"
	for app in "${@:2}"; do
		k create namespace "$app"
		twins_deploy "$app" 1
	done
	# A running garbage collector would need up to 30 seconds to discover the CRDs.
	kube_start_controllers a "$1" "$etcd_dir/a" "$(etcd_ports 1)"
	twins_spawn operator python3 "$kube_root/tests/kube/store_operator.py" "${api##*:}" \
		"$etcd_dir/a/pki/ca.crt"
	for app in "${@:2}"; do
		until_prints 0 succeeds k -n "$app" get secret/main pvc/data-db-0 pod/db-0
	done
}

twins_stop() {
	local name

	for name in operator webhook daemon; do etcd_kill a-$name; done
	kube_stop a
	rm -r "$etcd_dir/a"
}

twins_reconciled() { # APP N
	until_prints "$(printf %s "$2" | base64)" k -n "$1" get secret/main -o 'jsonpath={.data.size}'
}

twins_recorded() {
	local mark=/mark$RANDOM$RANDOM

	etcd_ctl_at a put $mark x >/dev/null
	until_prints x lifeboat get latest $mark -o raw
}

# Print the objects without their identities, times, status and random values.
twins_state() { # APP
	local all=("namespace/$1" "crd/stores.$1.example.org" "stores.$1.example.org/main"
		{clusterrole,clusterrolebinding,validatingwebhookconfiguration}/"$1" serviceaccount/db
		configmap/settings service/hook statefulset/db pvc/data-db-0 secret/main)

	kube_before "$twins_version" 1.21 || all+=(--show-managed-fields)
	k -n "$1" get "${all[@]}" -o json | jq -S '.items[] |
		del(.status, .secrets, .data.password) |
		.metadata |= {name, labels, annotations, finalizers, ownerReferences,
			managedFields: [.managedFields[]? | del(.time)] | sort}' |
		sed -E "s/$1/APP/g; s/-token-[a-z0-9]{5}/-token/
			s/[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}/UID/g"
	[[ $1 != helm* ]] ||
		twins_run_helm "$1" history app -o json | jq -c '.[] | [.revision, .status, .chart]'
}

twins_equal() { # APP
	local app

	for app in "${1%%-*}-twin" "$1"; do
		twins_reconciled "$app" "$(k -n "$app" get "stores.$app.example.org/main" \
			-o 'jsonpath={.spec.size}')"
	done
	twins_state "${1%%-*}-twin" >twin.state
	twins_state "$1" >app.state
	[ "$(grep -c '^  "kind"' app.state)" = 12 ]
	diff -U 6 twin.state app.state
}
