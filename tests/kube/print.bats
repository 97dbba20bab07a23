#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031
# The output of `get` matches what the API server and kubectl report.

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
	cd "$etcd_dir" || return 1
}

teardown() { kube_teardown; }

# Print the user-supplied fields of each object, in order.
user_fields() {
	jq -S 'if .kind == "List" then .items[] else . end |
		{kind, name: .metadata.name, annotations: .metadata.annotations, data}'
}

text_stays_text() { # NAME
	local seed=$RANDOM

	echo "hard_texts.py $seed"
	python3 "$BATS_TEST_DIRNAME/hard_texts.py" $seed >maps.json
	kube_ctl "$1" create -f maps.json >/dev/null
	kube_save "$1" a.db
	"$restore" get a.db configmaps -n default >maps.yaml
	kube_ctl "$1" get -f maps.json -o json | user_fields >want
	kube_ctl "$1" delete -f maps.json >/dev/null
	kube_ctl "$1" create -f maps.yaml >/dev/null
	kube_ctl "$1" get -f maps.json -o json | user_fields | diff want -
}

# Apply an old object over one that another field manager has since recreated.
old_object_applies() { # NAME VERSION
	local k=(kube_ctl "$1")

	"${k[@]}" create configmap tariff --from-literal=eur=10
	kube_save "$1" b.db
	"${k[@]}" delete configmap tariff
	"${k[@]}" create configmap tariff --from-literal=eur=12
	"$restore" get b.db cm/tariff -n default >old.yaml
	"${k[@]}" apply -f old.yaml
	[ "$("${k[@]}" get cm tariff -o jsonpath='{.data.eur}')" = 10 ]
	kube_before "$2" 1.18 || "${k[@]}" apply --server-side \
		--force-conflicts -f old.yaml
}

@test "the output can be applied, and strings stay strings" {
	for v in $(kube_newest); do
		kube_start "$v" "$v"
		text_stays_text "$v"
		old_object_applies "$v" "$v"
		kube_stop "$v"
	done
}

# Kubernetes 1.17 stores these objects in versions that 1.34 does not serve.
@test "objects from an old cluster can be created in a new one" {
	long "two more API servers"
	kube_only='1.17.5 1.34.3'
	kube_bin 1.17.5 && kube_bin 1.34.3 ||
		skip "needs Kubernetes 1.17.5 and 1.34.3"
	kube_start old 1.17.5
	kube_ctl old create -f "$BATS_TEST_DIRNAME/old.yaml"
	kube_save old a.db
	# It rejects newer API versions, so the version comes from the snapshot.
	kube_ctl old -n shop delete pdb/web ingress/web cronjob/report
	"$restore" undelete a.db pdb,ing,cj -n shop >own-objects.yaml
	kube_ctl old apply -f own-objects.yaml
	kube_ctl old -n shop get pdb/web ingress/web cronjob/report
	kube_stop old
	"$restore" get a.db psp/careful | grep 'name: careful'
	run -0 "$restore" status a.db --for-version 1.18
	[ "${lines[-1]}" = "Kubernetes 1.18 can read all stored objects" ]
	"$restore" status a.db --for-version 1.34 --json | jq -e \
		'[.unknown[].name] == ["policy/v1beta1 PodSecurityPolicy"]'
	for kind in crd ing pdb cj; do
		"$restore" get a.db $kind --for-version 1.34
		echo ---
	done >old-objects.yaml
	kube_start new 1.34.3
	kube_ctl new create namespace shop
	kube_ctl new create -f old-objects.yaml
	kube_ctl new -n shop get ingress web -o json | jq -e \
		'.spec.rules[0].http.paths[0].backend.service.port.number == 80'
	kube_ctl new wait --for=condition=Established crd/boats.example.org
}
