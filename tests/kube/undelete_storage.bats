#!/usr/bin/env bats
# `undelete` with objects that the API server stores encrypted or as CBOR.
# shellcheck disable=SC2154

load undelete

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
