#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031
# The field table, share/kubernetes/types.tsv, is complete, and conversions to
# another API version lose no field.

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	cd "$etcd_dir" || return 1
}

teardown() { kube_teardown; }

@test "every field of every kind is printed as the API server prints it" {
	local script=$BATS_TEST_DIRNAME/every_field.py

	for v in $(kube_newest); do
		echo "Kubernetes $v"
		kube_start "$v" "$v" -- --runtime-config=api/all=true
		python3 "$script" fill "$(etcd_noted "$v-api" 5)" \
			"$etcd_dir/$v/pki/ca.crt" test-token "$(etcd_url "$v")" >want
		kube_save "$v" a.db
		"$restore" get a.db /registry/ -o json --show-secrets >got ||
			true
		python3 "$script" compare want <got
		kube_stop "$v"
	done
}

specs() { k get crd -o json | jq -S '[.items[].spec]'; }

@test "every field of a CRD is restored, from a manifest and with --apply" {
	local script=$BATS_TEST_DIRNAME/every_crd_field.py

	long "api_convert_test.c converts these fields too"
	kube_start a "$(kube_versions | tail -n 1)"
	python3 "$script" print "$(base64 -w 0 a/pki/ca.crt)" | k create -f -
	k get --raw /openapi/v2 >openapi.json
	k get crd -o json | python3 "$script" check openapi.json
	specs >want
	kube_save a a.db

	k delete crd --all
	"$restore" undelete ./a.db crd >back.yml
	k apply --server-side -f back.yml
	specs | diff want -

	k delete crd --all
	"$restore" undelete ./a.db crd --apply --yes --kubeconfig a/kubeconfig
	specs | diff want -

	# A CRD that was created as v1beta1 preserves unknown fields at any depth.
	etcd_ctl_at a put /registry/apiextensions.k8s.io/customresourcedefinitions/olds.example.org \
		'{"apiVersion": "apiextensions.k8s.io/v1beta1", "kind": "CustomResourceDefinition",
		"metadata": {"name": "olds.example.org", "uid": "1"},
		"spec": {"group": "example.org", "version": "v1", "scope": "Cluster",
		 "names": {"kind": "Old", "plural": "olds"}, "preserveUnknownFields": true,
		 "validation": {"openAPIV3Schema": {"properties": {"metadata": {"type": "object"},
		  "spec": {"properties": {
		   "list": {"type": "array", "items": {"type": "object"}},
		   "map": {"type": "object", "additionalProperties": {"type": "object"}}}}}}}}}'
	kube_save a old.db
	"$restore" undelete ./old.db crd/olds.example.org | sed 's/example.org/example.com/' |
		k create -f -
	k wait --for condition=Established --timeout 120s crd/olds.example.com
	local spec='{"list":[{"a":1}],"map":{"b":{"c":2}},"other":3}'
	[ "$(k create --raw /apis/example.com/v1/olds -f - <<<'{"apiVersion": "example.com/v1",
		"kind": "Old", "metadata": {"name": "n"}, "spec": '"$spec}" | jq -cS .spec)" = "$spec" ]
}
