#!/usr/bin/env bats
# `undelete --apply` against real API servers and controllers.
# `run` and lib.sh set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$kube_root/${BUILD:-build}:$PATH
	export KUBECONFIG=$etcd_dir/a/kubeconfig
}

teardown() {
	stop "${applying-}"
	stop "${daemon-}"
	kube_teardown
}

stop() { [ -z "$1" ] || { kill "$1" && wait "$1"; } 2>/dev/null || true; }

k() { kube_ctl a "$@"; }

eventually() { # COMMAND...
	local end=$((SECONDS + 90))

	until "$@"; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.2
	done
}

prints() { [ "$("${@:2}")" = "$1" ]; }

field() { k -n shop get "$1" -o "jsonpath={$2}"; }

has_pods() { [ "$(k -n shop get pods -o name | wc -l)" -eq "$1" ]; }

is_logged() { lifeboat log latest -n shop --expand | grep " delete .*services/door"; }

start_shop() { # VERSION
	local ingress=networking.k8s.io/v1

	! kube_before "$1" 1.19 || ingress=networking.k8s.io/v1beta1
	cat >keys.yml <<-END
	apiVersion: apiserver.config.k8s.io/v1
	kind: EncryptionConfiguration
	resources:
	- resources: [secrets]
	  providers: [{aescbc: {keys: [{name: k, secret: $(printf %032d 1 | base64)}]}}]
	END
	kube_start a "$1" --controllers -- --encryption-provider-config="$PWD/keys.yml"
	sed "s|@INGRESS@|$ingress|" "$BATS_TEST_DIRNAME/shop.yml" >shop.yml
	# A Pod needs the ServiceAccount, which a controller creates.
	eventually k apply -f shop.yml
	echo '{"apiVersion": "example.org/v1", "kind": "Database", "status": {"rows": 7},
		"metadata": {"name": "orders", "namespace": "shop"}}' >orders.json
	eventually k apply -f orders.json
	k -n shop create service nodeport door --tcp 80 --node-port 31080
	eventually has_pods 6
	k -n shop rollout pause deployment/web
	eventually prints "Bound Bound" field pvc '..status.phase'
	webhook guard roles '"service": {"namespace": "shop", "name": "web"}'
}

# A webhook for the creation of RESOURCE. It has no server, so it blocks that.
webhook() { # NAME RESOURCE CLIENT
	k create -f - <<-END
	{"apiVersion": "admissionregistration.k8s.io/v1",
	 "kind": "ValidatingWebhookConfiguration", "metadata": {"name": "$1"},
	 "webhooks": [{"name": "$1.example.org", "clientConfig": {$3},
	  "admissionReviewVersions": ["v1"], "sideEffects": "None",
	  "rules": [{"operations": ["CREATE"], "apiGroups": ["*"],
	   "apiVersions": ["*"], "resources": ["$2"]}]}]}
	END
}

@test "a deleted application comes back working" {
	local version versions

	versions=$(kube_versions | sed -n '1p;$p' | uniq)
	[ -n "${LIFEBOAT_LONG-}" ] || versions=$(tail -n 1 <<<"$versions")
	for version in $versions; do
		echo "Kubernetes $version"
		start_shop "$version"
		mkdir "$version"
		export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
		printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/$version" \
			'jitter: 0' 'listen: off' >snapshotd.yml
		lifeboat daemon run >"$version.log" 2>&1 3>&- &
		daemon=$!
		eventually grep -q following "$version.log"
		eventually grep -q verdict=verified "$version.log"
		k -n shop create secret generic late --from-literal=password=a

		k delete namespace shop --wait=false
		k create configmap unrelated
		k delete validatingwebhookconfiguration/guard crd/databases.example.org
		eventually prints '' field service/door .metadata.name
		eventually k create service nodeport other --tcp 80 --node-port 31080
		eventually is_logged
		lifeboat undelete -n shop --apply --yes --encryption-config keys.yml \
			>out 2>&1 || { cat out; false; }
		cat out
		[ "$(grep -c '^rebound persistentvolumes/disk-' out)" -eq 2 ]
		grep 'services/door .*node port 31080 is not available' out
		tail -n 2 out | grep 'created validatingwebhookconfigurations/guard'

		eventually prints "Bound Bound" field pvc '..status.phase'
		eventually has_pods 6
		prints YQ== field secret/late .data.password
		prints 7 field database/orders .status.rows
		prints true field deployment/web .spec.paused
		k -n shop get role/reader ingress/web endpoints/erp secret/ci-token
		run -0 lifeboat undelete -n shop --apply --encryption-config keys.yml \
			</dev/null
		[[ $output == *"nothing to restore"* ]]
		stop "$daemon"
		daemon=''
		kube_stop a
		rm -r "$etcd_dir/a"
	done
}

# An admission webhook that refuses objects named "bad". While the file "down"
# exists, it fails instead.
start_webhook() {
	local port pki=$etcd_dir/a/pki

	port=$(etcd_ports 1)
	mkdir "$etcd_dir/hook"
	etcd_run hook - "$etcd_dir/hook" - python3 "$BATS_TEST_DIRNAME/webhook.py" \
		"$port" "$pki" "$PWD/down"
	webhook policy configmaps "\"url\": \"https://127.0.0.1:$port\",
		\"caBundle\": \"$(base64 -w 0 "$pki/ca.crt")\""
	eventually is_refused
}

is_refused() {
	k create configmap bad --dry-run=server 2>&1 | grep 'no bad names'
}

revision() { etcd_ctl_at a get --prefix /registry/configmaps/shop/ -w json | jq -c .kvs; }

# The backups have a deletion of configmap/twice, but not the one after it.
check_unrecorded_deletion() {
	local undelete=(lifeboat undelete configmap/twice -n shop --apply --yes)

	mkdir backups
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/backups" >snapshotd.yml
	k -n shop create configmap twice --from-literal=day=monday
	lifeboat snapshot save monday
	k -n shop delete configmap twice
	k -n shop create configmap twice --from-literal=day=friday
	lifeboat snapshot save friday
	run -0 "${undelete[@]}"
	[[ $output == *"nothing to restore"* ]]

	k -n shop patch configmap twice -p '{"metadata":{"finalizers":["example.org/a"]}}'
	k -n shop delete configmap twice --wait=false
	run -4 "${undelete[@]}"
	k -n shop patch configmap twice -p '{"metadata":{"finalizers":null}}'
	run -4 "${undelete[@]}"
	[[ $output == *"nothing was changed"*"give 'latest'"* ]]
	k -n shop create configmap twice
	run -4 "${undelete[@]}"
	k -n shop delete configmap twice
	lifeboat undelete latest "${undelete[@]:2}"
	prints friday field configmap/twice .data.day
}

# An earlier run has created a paused Deployment, but not its ReplicaSet.
check_paused_deployment() {
	k -n shop create deployment web --image=web --dry-run=client -o json |
		jq '.spec.paused = true' >web.json
	k -n shop create -f web.json -o json | jq '{apiVersion, kind: "ReplicaSet",
		spec: (.spec | {replicas, selector, template}),
		metadata: {name: "web-1", ownerReferences: [{apiVersion, kind,
		name: "web", uid: .metadata.uid, controller: true}]}}' >web-1.json
	k -n shop create -f web-1.json
	kube_save a "$PWD/paused.db"
	k -n shop delete deployment/web replicaset/web-1
	k -n shop create -f web.json
	lifeboat undelete ./paused.db -n shop --apply --yes
	k -n shop get replicaset/web-1
}

check_missing_key() {
	etcd_ctl_at a put /registry/secrets/shop/locked k8s:enc:aescbc:v1:k:0123
	kube_save a "$PWD/locked.db"
	etcd_ctl_at a del /registry/secrets/shop/locked
	k -n shop delete configmap/good
	run -4 lifeboat undelete ./locked.db -n shop --apply --yes
	[[ $output == *"secrets/locked"*"could not be exported; nothing was changed"* ]]
	run ! k -n shop get configmap/good
}

@test "bad input changes nothing, and an interrupted run can be repeated" {
	local version before apply=(lifeboat undelete ./a.db -n shop --apply)

	[ -n "${LIFEBOAT_LONG-}" ] || skip "set LIFEBOAT_LONG=1"
	version=$(kube_versions | tail -n 1)
	echo 'viewer-token,viewer,viewer' >extra-tokens
	echo 'test-token,admin,admin,"system:masters"' >>extra-tokens
	kube_start a "$version" -- --token-auth-file="$PWD/extra-tokens"
	k create namespace shop
	for name in bad good kept; do k -n shop create configmap $name; done
	k -n shop create secret generic password
	k create clusterrole viewer --verb=get --resource=namespaces,configmaps
	k create clusterrolebinding viewer --clusterrole=viewer --user=viewer
	webhook guard roles '"service": {"namespace": "shop", "name": "web"}'
	kube_save a "$PWD/a.db"
	k -n shop delete configmap/bad configmap/good secret/password
	k -n shop label configmap kept changed=yes
	before=$(revision)

	run -4 "${apply[@]}" </dev/null
	[[ $output == *"create configmaps/good"*"add --yes"* && $output != *kept* ]]
	run -4 "${apply[@]}" <<<n
	sed 's/token: test-token/exec: {command: login}/' "$KUBECONFIG" >plugin
	run -2 "${apply[@]}" --yes --kubeconfig plugin
	[[ $output == *"exec credential plugin"* ]]
	sed 's/test-token/wrong/' "$KUBECONFIG" >wrong
	run -4 "${apply[@]}" --yes --kubeconfig wrong
	[[ $output == *"rejected the credentials"* ]]
	sed 's/test-token/viewer-token/' "$KUBECONFIG" >viewer
	KUBECONFIG=absent:viewer:$KUBECONFIG run -4 "${apply[@]}" --yes
	[[ $output == *"get secrets"*"create configmaps in namespace shop"* ]]
	[[ $output == *"missing permission: get validatingwebhookconfigurations"* ]]
	sed 's/certificate-authority: "[^"]*"/insecure-skip-tls-verify: true/' \
		"$KUBECONFIG" >unverified
	run -4 "${apply[@]}" --kubeconfig unverified </dev/null
	[[ $output == "warning: "*insecure-skip-tls-verify*"create configmaps/good"* ]]
	HOME=$PWD KUBECONFIG="" run -2 "${apply[@]}" --yes
	[[ $output == *".kube/config' does not exist"* ]]
	run -4 lifeboat undelete ./a.db ./a.db -n shop --apply --yes
	[ "$(revision)" = "$before" ]

	start_webhook
	touch down
	"${apply[@]}" --yes >out 2>&1 3>&- &
	applying=$!
	eventually grep 'retrying configmaps/good' out
	stop "$applying"
	applying=''
	grep 'restored 1 of 3' out
	grep 'run the same command again' out
	rm down
	run -4 "${apply[@]}" <<<y
	[[ $output == *"restored 1 of 2"*"configmaps/bad in namespace shop: "*"no bad names"* ]]
	k -n shop get configmap/good secret/password
	prints yes field configmap/kept .metadata.labels.changed

	# A cluster is identified by the UID of kube-system.
	etcd_ctl_at a del /registry/namespaces/kube-system
	k create namespace kube-system || k get namespace kube-system
	k -n shop delete secret/password
	run -4 "${apply[@]}" --yes
	[[ $output == *"backup is of another cluster"* ]]
	run ! k -n shop get secret/password
	run -0 lifeboat undelete ./a.db secrets -n shop --apply --yes --other-cluster
	k -n shop get secret/password

	check_unrecorded_deletion
	check_paused_deployment
	check_missing_key
}
