#!/usr/bin/env bats
# An application is deleted and works again after `undelete`, as checked with
# real API servers and controllers.
# shellcheck disable=SC2154

load undelete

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
	local version versions

	long "apply.bats also recovers an application"
	versions=$(kube_versions)
	# apply.bats recovers an application with the newest version.
	[ -n "${LIFEBOAT_LONG-}" ] || versions=$(head -n 1 <<<"$versions")
	for version in $versions; do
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
