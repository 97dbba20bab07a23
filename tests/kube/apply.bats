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

eventually() { # COMMAND...
	local end=$((SECONDS + 90))

	until "$@"; do
		[ $SECONDS -lt $end ] || return 1
		sleep 0.5
	done
}

prints() { [ "$("${@:2}")" = "$1" ]; }

field() { k -n shop get "$1" -o "jsonpath={$2}"; }

has_pods() { [ "$(k -n shop get pods -o name | wc -l)" -eq "$1" ]; }

is_logged() { lifeboat log latest -n shop --expand | grep " delete .*services/door"; }

start_shop() { # VERSION
	local ingress=networking.k8s.io/v1 encrypted='*.*'

	! kube_before "$1" 1.27 || encrypted=secrets
	! kube_before "$1" 1.19 || ingress=networking.k8s.io/v1beta1
	cat >keys.yml <<-END
	apiVersion: apiserver.config.k8s.io/v1
	kind: EncryptionConfiguration
	resources:
	- resources: ['$encrypted']
	  providers: [{aescbc: {keys: [{name: 'k-10:15:30Z', secret: $(printf %032d 1 | base64)}]}}]
	END
	kube_start a "$1" --controllers -- --encryption-provider-config="$PWD/keys.yml" \
		--client-ca-file="$etcd_dir/a/pki/ca.crt"
	k create clusterrolebinding client --clusterrole=cluster-admin --user=client
	sed "s|token: test-token|client-certificate: pki/client.crt, client-key-data: \
		$(base64 -w 0 "$etcd_dir/a/pki/client.key")|" "$KUBECONFIG" >"$KUBECONFIG.cert"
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

# Deploy a ConfigMap that an operator's resource owns, as Helm 4 would.
settings() { # DATA
	k -n shop apply --server-side --field-manager helm -f - <<-END
	{"apiVersion": "v1", "kind": "ConfigMap", "data": {$1}, "metadata": {"name": "settings",
	 "ownerReferences": [{"apiVersion": "example.org/v1", "kind": "Database", "name": "orders",
	  "controller": true, "uid": "$(field database/orders .metadata.uid)"}]}}
	END
}

# With the keys, queries work as they do without encryption.
check_queries() { # VERSION
	local keys=(-n shop --encryption-config keys.yml) revision

	lifeboat undelete "${keys[@]}" 2>notes | grep 'kind: Database'
	revision=$(sed -n 's/.*just before.*, at revision //p' notes)
	lifeboat ls dbs,secrets "${keys[@]}" --revision "$revision" --json |
		jq -se 'all(.created) and any(.kind == "Database") and any(.encrypted)'
	lifeboat get dbs/orders "${keys[@]}" --revision "$revision" | grep 'rows: 7'
	lifeboat log secret/late "${keys[@]}" --patch >history
	kube_before "$1" 1.18 || grep -F '(manager: kubectl' history
	grep -F '+ data.password: (hidden)' history
}

# A snapshot has no WAL, so the result of --salvage is uncertain.
check_salvage_is_refused() {
	kube_save a "$PWD/salvage.db"
	run -4 lifeboat undelete ./salvage.db --salvage --apply --yes
	[[ $output == *"--apply is refused"*"nothing was changed"* ]]
	rm salvage.db
}

# Up to Kubernetes 1.20, the API server mounts the ServiceAccount's generated
# token Secret into each Pod.
pod_token() { field pod/debug '.spec.volumes[*].secret.secretName'; }

account_token() { field serviceaccount/ci '.secrets[*].name'; }

has_token() { [ -n "$(field "secret/$("$1")" .data.token)" ]; } # FUNCTION

check_tokens() { # OLD-POD-TOKEN OLD-ACCOUNT-TOKEN
	grep "pods/debug .* token Secret $1 is omitted" out
	grep "serviceaccounts/ci .* token Secret $2 is omitted" out
	eventually has_token pod_token
	eventually has_token account_token
	k -n shop get serviceaccounts,pods,secrets -o json >restored.json
	run -1 grep -F -e "$1" -e "$2" restored.json
}

deletions() { lifeboat log secret/late -n shop --expand | grep -c ' delete '; }

# An object that a recovery has created is deleted again, the last time at once.
check_second_accident() {
	local managers count

	managers=$(field secret/late '.metadata.managedFields[*].manager')
	for count in 2 3; do
		k -n shop delete secret/late
		eventually prints $count deletions
		lifeboat undelete -n shop --apply --yes --encryption-config keys.yml
		prints "$managers" field secret/late '.metadata.managedFields[*].manager'
	done
}

@test "a deleted application comes back working" {
	local version versions tokens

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
		settings '"debug": "on"'
		tokens=("$(pod_token)" "$(account_token)")

		# A namespace's resources are deleted in random order. If the Secrets go
		# first, a controller removes the reference that check_tokens needs.
		! kube_before "$version" 1.21 || k -n shop delete serviceaccount/ci
		k delete namespace shop --wait=false
		k create configmap unrelated
		k delete validatingwebhookconfiguration/guard crd/databases.example.org
		eventually prints '' field service/door .metadata.name
		eventually k create service nodeport other --tcp 80 --node-port 31080
		eventually is_logged
		check_queries "$version"
		check_salvage_is_refused
		lifeboat undelete -n shop --apply --dry-run --json --encryption-config keys.yml |
			jq -e '(.applied | not) and any(.objects[]; .name == "late" and
				.action == "create" and .state == "pending")'
		lifeboat undelete -n shop --apply --yes --encryption-config keys.yml \
			--kubeconfig "$KUBECONFIG.cert" >out 2>&1 || { cat out; false; }
		cat out
		[ "$(grep -c '^rebound persistentvolumes/disk-' out)" -eq 2 ]
		grep 'services/door .*node port 31080 is not available' out
		tail -n 2 out | grep 'created validatingwebhookconfigurations/guard'

		eventually prints "Bound Bound" field pvc '..status.phase'
		eventually has_pods 6
		prints YQ== field secret/late .data.password
		prints 7 field database/orders .status.rows
		prints true field deployment/web .spec.paused
		prints "$(field database/orders .metadata.uid)" \
			field configmap/settings '.metadata.ownerReferences[0].uid'
		settings '"version": "2"'
		prints '' field configmap/settings .data.debug
		k -n shop get role/reader ingress/web endpoints/erp secret/ci-token
		if kube_before "$version" 1.21; then check_tokens "${tokens[@]}"; fi
		run -0 lifeboat undelete -n shop --apply --encryption-config keys.yml \
			</dev/null
		[[ $output == *"nothing to restore"* ]]
		check_second_accident
		stop "$daemon"
		daemon=''
		kube_stop a
		rm -r "$etcd_dir/a"
	done
}

# An admission webhook that refuses names that start with "bad". While the file
# "down" exists, it fails instead.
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

# The first pass over the plan calls the webhook once for each of two ConfigMaps.
is_in_second_pass() { [ "$(grep -c '" 503 ' "$etcd_dir/hook/log")" -gt 2 ]; }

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

volumes() { k get pv -o 'jsonpath={.items[*].metadata.resourceVersion}'; }

# A webhook refuses the claim of a StatefulSet, and another claim has the volume
# "taken".
check_volumes() {
	local name before

	for name in bad-db-0 taken; do
		create_disk $name
		k patch pv $name -p '{"spec": {"claimRef": {"uid": "old"}}}'
	done
	k -n shop create deployment db --image=web --dry-run=client -o json |
		jq '.kind = "StatefulSet" | del(.spec.strategy) | .spec.serviceName = "db" |
		.spec.volumeClaimTemplates = [{metadata: {name: "bad"}, spec: {accessModes:
		["ReadWriteOnce"], resources: {requests: {storage: "1Gi"}}}}]' |
		k -n shop create -f -
	kube_save a "$PWD/volumes.db"
	k -n shop delete pvc,statefulset --all --wait=false
	release pvc/bad-db-0
	release pvc/taken
	k patch pv taken -p '{"spec": {"claimRef": {"name": "other", "uid": "new"}}}'
	k patch validatingwebhookconfiguration policy --type=json -p '[{"op": "add",
		"path": "/webhooks/0/rules/0/resources/-", "value": "persistentvolumeclaims"}]'
	eventually is_claim_refused
	before=$(volumes)
	run -4 lifeboat undelete ./volumes.db -n shop --apply --yes
	echo "$output"
	[[ $output == *"persistentvolumeclaims/bad-db-0 in namespace shop: "*"no bad names"* ]]
	[[ $output == *"statefulsets/db in namespace shop: it needs"* && $output == *shop/other* ]]
	[ "$(volumes)" = "$before" ]
}

is_claim_refused() {
	lifeboat get ./volumes.db pvc/bad-db-0 -n shop |
		k create --dry-run=server -f - 2>&1 | grep 'no bad names'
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

	long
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
	[[ $output == *"cannot read them: 1 validatingwebhookconfigurations"*super-admin.conf* ]]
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
	# The Secret is completed in the background, until the first pass ends.
	eventually is_in_second_pass
	stop "$applying"
	applying=''
	cat out
	grep 'retrying configmaps/good' out
	grep 'restored 1 of 3' out
	grep 'run the same command again' out
	rm down
	run -4 "${apply[@]}" <<<y
	[[ $output == *"restored 1 of 2"*"configmaps/bad in namespace shop: "*"no bad names"* ]]
	k -n shop get configmap/good secret/password
	run -4 --separate-stderr "${apply[@]}" --yes --json
	jq -e '.applied and (.objects | length == 1) and (.objects[0] |
		.name == "bad" and .state == "failed" and (.reason | test("no bad names")))' <<<"$output"
	prints yes field configmap/kept .metadata.labels.changed

	# A cluster is identified by the UID of kube-system.
	etcd_ctl_at a del /registry/namespaces/kube-system
	k create namespace kube-system || k get namespace kube-system
	k -n shop delete secret/password
	run -4 "${apply[@]}" --yes
	[[ $output == *"backup is of another cluster"* ]]
	mkdir lifeboat
	printf '%s\n' 'hosts: unused' "kubeconfig: $KUBECONFIG" >lifeboat/prod.yml
	XDG_CONFIG_HOME=$PWD KUBECONFIG=absent run -4 "${apply[@]}" --yes --profile prod
	[[ $output == *"backup is of another cluster"*"check 'kubeconfig'"*prod.yml* ]]
	run ! k -n shop get secret/password
	run -0 lifeboat undelete ./a.db secrets -n shop --apply --yes --other-cluster
	k -n shop get secret/password

	check_unrecorded_deletion
	check_paused_deployment
	check_volumes
	check_missing_key
}

# A volume with the reclaim policy Delete, and its claim. The claim's finalizer
# stands in for a Pod that still uses it.
create_disk() { # NAME
	k create -f - <<-END
	{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "$1"},
	 "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"],
	  "persistentVolumeReclaimPolicy": "Delete",
	  "claimRef": {"namespace": "shop", "name": "$1"},
	  "csi": {"driver": "disk.example.org", "volumeHandle": "$1"}}}
	{"apiVersion": "v1", "kind": "PersistentVolumeClaim",
	 "metadata": {"name": "$1", "namespace": "shop", "finalizers": ["a.org/b"]},
	 "spec": {"accessModes": ["ReadWriteOnce"], "volumeName": "$1",
	  "resources": {"requests": {"storage": "1Gi"}}}}
	END
}

release() { k -n shop patch "$1" -p '{"metadata":{"finalizers":null}}'; }

@test "a disk with the policy Delete is saved while it exists, or reported as lost" {
	long
	kube_start a "$(kube_versions | tail -n 1)" --controllers
	k create namespace shop
	create_disk lost
	create_disk saved
	eventually prints "Bound Bound" field pvc '..status.phase'
	kube_save a "$PWD/a.db"
	k delete namespace shop --wait=false
	# Act as the CSI driver, which deletes the volume of a deleted claim.
	eventually prints "lost saved" field pvc '.items[?(@.metadata.deletionTimestamp)].metadata.name'
	release pvc/lost
	eventually k delete pv/lost --ignore-not-found

	lifeboat undelete ./a.db -n shop --apply --yes >out 2>&1 3>&- &
	applying=$!
	eventually grep 'waiting for Namespace shop' out
	eval "$(sed -n '/"Retain"/s/^  kubectl /k /p' out)"
	release pvc/saved
	wait "$applying" || { cat out; false; }
	applying=''
	cat out
	grep -x 'rebound persistentvolumes/saved' out
	grep 'empty disks' out
	eventually prints Bound field pvc/saved .status.phase
	prints "saved Retain" k get pv -o \
		'jsonpath={.items[*].metadata.name} {..persistentVolumeReclaimPolicy}'
	prints '' field pvc/lost .spec.volumeName
}

@test "a claim that was recreated from the manifest gets its released volume" {
	long
	kube_start a "$(kube_versions | tail -n 1)" --controllers
	k create namespace shop
	create_disk bound
	create_disk released
	k patch pv/released -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'
	eventually prints "Bound Bound" field pvc '..status.phase'
	kube_save a "$PWD/a.db"
	release pvc/released
	k -n shop delete pvc/released
	kube_save a "$PWD/b.db"
	lifeboat undelete ./a.db ./b.db -n shop | k create -f -
	eventually prints Released k get pv/released -o 'jsonpath={.status.phase}'
	prints Pending field pvc/released .status.phase

	run -0 lifeboat undelete ./a.db -n shop --apply --yes
	[ "${lines[*]:1}" = "  rebind persistentvolumes/released rebound persistentvolumes/released" ]
	eventually prints "Bound Bound" field pvc '..status.phase'
	run -0 lifeboat undelete ./a.db -n shop --apply --yes
	[ "$output" = "nothing to restore" ]
}

@test "--timeout-factor extends the wait for a Terminating object" {
	local factor clock

	long
	clock=$(faketime_library libfaketimeMT.so.1)
	[ -n "$clock" ] || skip "libfaketime is not installed"
	kube_start a "$(kube_versions | tail -n 1)"
	k create namespace shop
	k -n shop create configmap stuck
	kube_save a "$PWD/a.db"
	k -n shop patch configmap stuck -p '{"metadata":{"finalizers":["a.org/b"]}}'
	k -n shop delete configmap stuck --wait=false
	for factor in 1 100; do
		echo +0 >offset
		LD_PRELOAD=$clock FAKETIME_TIMESTAMP_FILE=$PWD/offset FAKETIME_NO_CACHE=1 \
			FAKETIME_DONT_FAKE_MONOTONIC=0 \
			NO_FAKE_STAT=1 lifeboat undelete ./a.db -n shop --apply --yes \
			--timeout-factor $factor >"out$factor" 2>&1 3>&- &
		applying=$!
		eventually grep 'waiting for ConfigMap stuck' "out$factor"
		echo +11m >later
		mv later offset
		[ $factor -eq 1 ] || release configmap/stuck
		wait "$applying" || echo "exit code $?" >>"out$factor"
		applying=''
	done
	cat out1 out100
	# The clock may jump during a request, which then times out instead.
	[[ $(<out1) == *"exit code 1" ]]
	[[ $(<out100) == *"restored 1 of 1 missing objects" ]]
}

boats() { # VERSIONS
	jq -n --argjson v "$1" '{apiVersion: "apiextensions.k8s.io/v1",
		kind: "CustomResourceDefinition", metadata: {name: "boats.example.org"},
		spec: {group: "example.org", scope: "Namespaced",
		names: {plural: "boats", kind: "Boat"},
		versions: ($v | map(. + {storage: .served, schema: {openAPIV3Schema:
		{type: "object", "x-kubernetes-preserve-unknown-fields": true}}}))}}' |
		k apply -f -
}

@test "objects that the API server rejects as they are stored come back" {
	local way objects=(deployment/web pod/tool boats.v1.example.org/one)

	long
	kube_start a "$(kube_versions | tail -n 1)"
	k create namespace shop
	boats '[{"name": "v1alpha1", "served": true}]'
	echo '{"apiVersion": "example.org/v1alpha1", "kind": "Boat",
		"metadata": {"name": "one"}, "status": {"afloat": true}}' >boat.json
	eventually k -n shop create -f boat.json
	boats '[{"name": "v1alpha1", "served": false}, {"name": "v1", "served": true}]'
	k -n shop create deployment web --image=web --dry-run=client -o json |
		jq '.spec.template.spec.containers[0].env = [{name: "MODE", value: "a"},
		{name: "MODE", value: "b"}]' | k -n shop create -f -
	k -n shop run tool --image tool
	k -n shop debug tool --image shell --profile general -- true
	eventually k -n shop get "${objects[@]}"
	kube_save a "$PWD/a.db"
	for way in manifest apply; do
		k -n shop delete "${objects[@]}"
		if [ $way = apply ]; then
			lifeboat undelete ./a.db -n shop --apply --yes 2>notes
			prints "a b" field deployment/web '..env[*].value'
		else
			lifeboat undelete ./a.db -n shop 2>notes | k apply --server-side -f -
			prints b field deployment/web '..env[*].value'
			grep 'deployments/web .*MODE' notes
		fi
		grep 'pods/tool .*ephemeral' notes
		grep 'boats.example.org/one .*v1alpha1' notes
		k -n shop get pod/tool
		prints true field boats.v1.example.org/one .status.afloat
	done

	# A CRD is not established while another one has its kind.
	k get crd boats.example.org -o json | jq '{apiVersion, kind,
		metadata: {name: "ships.example.org"},
		spec: (.spec | .names = {plural: "ships", kind: "Boat"})}' >ships.json
	k delete crd boats.example.org
	k create -f ships.json
	k wait --for=condition=Established crd/ships.example.org
	lifeboat undelete ./a.db -n shop --apply --yes >out 2>&1 3>&- &
	applying=$!
	eventually grep -e 'retrying boats' -e '^restored' out
	k delete crd ships.example.org
	wait "$applying" || { cat out; k get crd -o yaml; tail "$(etcd_home a-api)/log"; false; }
	applying=''
}
