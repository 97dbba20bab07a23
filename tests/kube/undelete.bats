#!/usr/bin/env bats
# An application is deleted and works again after `undelete`, as checked with
# real API servers and controllers.

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	# shellcheck source=tests/etcd/pages.sh
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	cd "$BATS_TEST_TMPDIR" || return 1
}

teardown() { kube_teardown; }

k() { kube_ctl a "$@"; }

# Wait until the command prints TEXT.
until_prints() { # TEXT COMMAND...
	local want=$1 got i

	shift
	for ((i = 0; i < 100; i++)); do
		got=$("$@" 2>last) || true
		[ "$got" != "$want" ] || return 0
		sleep 0.2
	done
	printf '%s\nprints\n%s\nin place of\n%s\n' "$*" "$got" "$want"
	cat last
	return 1
}

succeeds() { "$@" >&2 && echo 0; }

# Check what the controllers create. Without a node, the Pods stay pending.
is_running() {
	until_prints "disk-0 Bound disk-1 Bound" claims
	until_prints "2 db 1 import 2 web" pods
	until_prints 192.0.2.10 k -n shop get endpoints erp \
		-o 'jsonpath={.subsets[*].addresses[*].ip}'
	until_prints yes has_token
	k -n shop get configmap/prices secret/sh.helm.release.v1.shop.v3 pod/debug \
		ingress/web role/reader rolebinding/reader service/web service/db
	until_prints database.example.org/orders k -n shop get databases -o name
}

claims() {
	k -n shop get pvc -o jsonpath='{range .items[*]}{.spec.volumeName} {.status.phase}{"\n"}{end}' |
		sort | paste -sd' '
}

pods() {
	k -n shop get pods -o json | jq -r '.items[].metadata |
		.ownerReferences[0].name // empty' | sed 's/^web-.*/web/' |
		sort | uniq -c | awk '{ print $1, $2 }' | paste -sd' '
}

has_token() {
	[ -z "$(k -n shop get secret ci-token -o 'jsonpath={.data.token}')" ] ||
		echo yes
}

start_shop() { # VERSION
	local ingress=networking.k8s.io/v1

	! kube_before "$1" 1.19 || ingress=networking.k8s.io/v1beta1
	kube_start a "$1" --controllers
	sed "s|@INGRESS@|$ingress|" "$BATS_TEST_DIRNAME/shop.yml" >shop.yml
	# A Pod needs the ServiceAccount, which a controller creates.
	until_prints 0 succeeds k apply -f shop.yml
	k wait --for=condition=Established crd/databases.example.org
	k apply -f - <<-'END'
	apiVersion: example.org/v1
	kind: Database
	metadata: {name: orders, namespace: shop}
	spec: {size: 3}
	END
	is_running
}

@test "a complete application is recovered with its volumes" {
	local version

	for version in $(kube_versions); do
		echo "Kubernetes $version"
		start_shop "$version"
		kube_save a "$PWD/a.db"
		k delete namespace shop --timeout=60s
		k delete crd databases.example.org
		kube_save a "$PWD/b.db"
		"$restore" undelete a.db b.db -n shop \
			--for-version "${version%.*}" >shop.yml 2>stderr
		cat stderr
		# A list created as documented gives the same result.
		PATH=$(kube_bin "$version"):$PATH KUBECONFIG=$etcd_dir/a/kubeconfig \
			bash -euxc "$(step 1 docs/undelete.md \
			'Compare with the live cluster')"
		"$restore" undelete a.db now.json --all-kinds -n shop \
			--for-version "${version%.*}" | diff shop.yml -
		k apply --server-side -f shop.yml || true
		k apply --server-side -f shop.yml
		# The volumes still exist, and are reserved for the old claims.
		sed -n 's/^  kubectl patch pv/k patch pv/p' stderr >patches
		[ "$(wc -l <patches)" -eq 2 ]
		# shellcheck disable=SC1091  # just written
		source ./patches
		is_running
		kube_stop a
	done
}

@test "objects encrypted at rest are reported, or decrypted with the cluster's keys" {
	local version key=MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=

	long "apply.bats also decrypts Secrets"
	version=$(kube_versions | tail -n 1)
	provider() { # RESOURCE PROVIDER
		echo "- resources: [$1]"
		echo "  providers:"
		echo "  - $2: {keys: [{name: 'k-10:15:30Z', secret: $key}]}"
		echo "  - identity: {}"
	}
	{
		echo "apiVersion: apiserver.config.k8s.io/v1"
		echo "kind: EncryptionConfiguration"
		echo "resources:"
		provider secrets aescbc
		provider configmaps aesgcm
		provider limitranges secretbox
	} >keys.yml
	kube_start a "$version" -- --encryption-provider-config="$PWD/keys.yml"
	k create secret generic password --from-literal=p=treasure
	k create configmap settings --from-literal=long="$(seq 200)"
	k apply -f - <<-'END'
	apiVersion: v1
	kind: LimitRange
	metadata: {name: limits}
	spec: {limits: [{type: Container, default: {cpu: 123m}}]}
	END
	kube_save a "$PWD/a.db"
	k delete secret/password configmap/settings limitrange/limits
	kube_save a "$PWD/b.db"
	run -4 "$restore" undelete a.db b.db
	[[ $output == *"secrets/password in namespace default is omitted"* ]]
	[[ $output == *"key 'k-10:15:30Z' of aescbc"*"3 of the objects could not"* ]]
	[[ $output != *"nothing is missing"* ]]
	"$restore" undelete a.db b.db --encryption-config keys.yml >all.yml
	k apply --server-side -f all.yml
	[ "$(k get secret password -o 'jsonpath={.data.p}' | base64 -d)" = treasure ]
	[ "$(k get configmap settings -o 'jsonpath={.data.long}')" = "$(seq 200)" ]
	k get limitrange limits -o yaml | grep 123m
	# The cluster state file also contains the keys.
	jq -n --rawfile c keys.yml --rawfile ca "$etcd_dir/a/pki/ca.crt" \
		'{schema: 1, encryption: $c,
		certificates: {"kube-ca": {cert: $ca, key: ""}}}' >cluster.lifeboat
	"$restore" undelete a.db b.db --encryption-config cluster.lifeboat |
		cmp all.yml -
	sed "s/$key/${key/MDE/MDI}/" keys.yml >wrong.yml
	run -4 "$restore" undelete a.db b.db --encryption-config wrong.yml
	# That an object is Terminating only shows once it is decrypted.
	k patch configmap settings -p '{"metadata":{"finalizers":["a.org/b"]}}'
	k delete configmap settings --wait=false
	kube_save a "$PWD/b.db"
	run -0 "$restore" undelete a.db b.db cm
	[[ $output == *"may be Terminating"* && $output != *"nothing is missing"* ]]
	"$restore" undelete a.db b.db cm --encryption-config keys.yml 2>stderr |
		grep 'name: settings'
	grep 'kubectl wait .* configmaps/settings -n default' stderr
}

@test "the documented command that lists all kinds works as written" {
	local version line

	long "another API server"
	line=$(sed -n 's/^kubectl get "\(.*\)/kubectl get "\1/p' \
		"$kube_root/docs/undelete.md")
	[ -n "$line" ]
	kubectl() { k "$@"; }
	for version in $(kube_newest); do
		kube_start a "$version"
		k create configmap gone --from-literal=a=1
		k create configmap lives --from-literal=a=monday
		kube_save a "$PWD/a.db"
		k delete configmap gone
		eval "$line"
		"$restore" undelete a.db now.json >all.yml
		cat all.yml
		[ "$(grep -c '^kind: ' all.yml)" -eq 1 ]
		grep 'name: gone' all.yml
		# A list of one namespace says nothing about the others.
		eval "${line/ -A / -n kube-system }"
		run -0 --separate-stderr "$restore" undelete a.db now.json --all-kinds
		# shellcheck disable=SC2154  # bats sets it
		[[ -z $output && $stderr == *"namespaces are skipped"*" default"* ]]
		kube_stop a
	done
}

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

@test "a custom resource that is stored as CBOR is reported as such" {
	local v

	v=$(kube_versions | tail -n 1)
	! kube_before "$v" 1.32 || skip "CBOR storage needs Kubernetes 1.32"
	kube_start a "$v" -- --feature-gates=CBORServingAndStorage=true
	kube_ctl a create -f - <<-END
	apiVersion: apiextensions.k8s.io/v1
	kind: CustomResourceDefinition
	metadata: {name: carts.example.com}
	spec:
	  group: example.com
	  scope: Namespaced
	  names: {plural: carts, kind: Cart}
	  versions:
	  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}
	END
	until_prints 0 succeeds kube_ctl a get carts
	kube_ctl a create namespace shop
	kube_ctl a create -n shop -f - <<<'{"apiVersion": "example.com/v1", "kind": "Cart",
		"metadata": {"name": "one"}}'
	kube_save a "$etcd_dir/a.db"
	run -4 "$restore" undelete "$etcd_dir/a.db" -n shop
	[[ $output == *"carts"*"one"*"stored as CBOR"* ]]
}
