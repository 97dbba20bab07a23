#!/usr/bin/env bats
# lifeboat-restore undelete prints deleted objects and omits existing ones.
# shellcheck disable=SC2030,SC2031  # each test runs in a subshell

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_TMPDIR" || return 1
	# shellcheck source=tests/etcd/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	restore=$etcd_root/${BUILD:-build}/lifeboat-restore
	version=$(etcd_versions | head -n 1)
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	put namespaces/shop v1 Namespace shop
}

teardown() { etcd_teardown; }

save() { etcd_ctl_at s snapshot save "$PWD/$1" >/dev/null; }

# Store an object under /registry as JSON, like a custom resource. META and REST
# are additional members of the metadata and of the object.
put() { # KEY VERSION KIND NAME [META [REST]]
	etcd_ctl_at s put "/registry/$1" "{\"apiVersion\":\"$2\",\"kind\":\"$3\",
		\"metadata\":{\"name\":\"$4\"${5:+,$5}}${6:+,$6}}" >/dev/null
}
del() { etcd_ctl_at s del "/registry/$1" >/dev/null; }

# Print one KIND/NAME line per object. Messages go to the file "stderr".
undelete() {
	"$restore" undelete "$@" 2>stderr | tee printed | awk '
		/^kind: / { kind = $2 }
		/^  name: / { print kind "/" $2 }'
}

here='"namespace":"shop"'

# Store an object that is not JSON, given as a printf format.
put_bytes() { # KEY FORMAT
	# shellcheck disable=SC2059  # the argument is a format
	printf "$2" | "$(etcd_bin "$version")/etcdctl" --endpoints "$(etcd_url s)" \
		put "/registry/$1" >/dev/null 3>&-
}

@test "a kind that is absent from kubectl's list does not count as deleted" {
	put configmaps/shop/prices v1 ConfigMap prices "$here"
	put services/specs/shop/web v1 Service web "$here"
	put services/specs/shop/old v1 Service old "$here"
	put run.example.org/services/shop/web run.example.org/v1 Service web "$here"
	save a.db
	item='{"apiVersion":"v1","kind":"Service","metadata":{"name":"web",'$here'}}'
	echo "{\"kind\":\"List\",\"items\":[$item]}" >now.json
	[ "$(undelete a.db now.json -n shop)" = Service/old ]
	grep "whether they still exist:.* 1 configmaps" stderr
	grep -F "kubectl get \"\$(kubectl api-resources" stderr
	grep -F "1 services.run.example.org" stderr
	run -4 "$restore" undelete a.db now.json --all-kinds
	[[ $output == *"does not cover all kinds"* ]]
	# A user who can list these may still lack access to ConfigMaps.
	all='{"apiVersion":"apiregistration.k8s.io/v1","kind":"APIService",
		"metadata":{"name":"v1."}}'
	echo "{\"kind\":\"List\",\"items\":[$item,$all]}" >now.json
	[ "$(undelete a.db now.json -n shop)" = Service/old ]
	grep "whether they still exist:.* 1 configmaps" stderr
	undelete a.db now.json -n shop --all-kinds | sort | diff - <(printf \
		'%s\n' ConfigMap/prices Namespace/shop Service/old Service/web)
	grep run.example.org/v1 printed
	# A kind whose definition is gone has no objects.
	all+=',{"apiVersion":"apiextensions.k8s.io/v1","metadata":{"name":"a.b.org"},
		"kind":"CustomResourceDefinition"}'
	echo "{\"kind\":\"List\",\"items\":[$item,$all]}" >now.json
	undelete a.db now.json -n shop | sort | diff - <(printf '%s\n' \
		Service/old Service/web)
}

@test "a list can be large, but not truncated" {
	put services/specs/shop/web v1 Service web "$here"
	put services/specs/shop/old v1 Service old "$here"
	save a.db
	# The list exceeds 64 MiB.
	awk 'BEGIN {
		for (long = "x"; length(long) < 65536;)
			long = long long
		print "{\"kind\":\"List\",\"items\":["
		for (i = 0; i < 1050; i++)
			print "{\"kind\":\"Service\",\"metadata\":{\"name\":\"s" i \
				"\",\"namespace\":\"shop\"},\"data\":\"" long "\"},"
		print "{\"kind\":\"Service\",\"metadata\":{\"name\":\"web\"," \
			"\"namespace\":\"shop\"}}]}"
	}' >now.json
	[ "$(undelete a.db now.json services)" = Service/old ]
	truncate -s -3 now.json
	run ! "$restore" undelete a.db now.json
	[[ $output == *"the list is truncated"* ]]
}

@test "an object that cannot be printed does not block the others" {
	local type='k8s\0\x0a\x0f\x0a\x02v1\x12\x09ConfigMap'

	put configmaps/shop/a v1 ConfigMap a "$here"
	put_bytes configmaps/shop/damaged "$type"'\x12\x03\x0a\x05a'
	put_bytes configmaps/shop/other '\xd9\xd9\xf7\xa1\x61a\x01'
	put_bytes secrets/shop/closed 'k8s:enc:aescbc:v1:k1:0123456789abcdef'
	put configmaps/shop/z v1 ConfigMap z "$here"
	save a.db
	run -4 --separate-stderr "$restore" undelete a.db -n shop
	[ "$(grep -c '^  name: [az]$' <<<"$output")" -eq 2 ]
	# shellcheck disable=SC2154  # bats sets it
	for n in secrets/closed configmaps/damaged configmaps/other; do
		grep "warning: $n in namespace shop is omitted" <<<"$stderr"
	done
	grep "3 of the objects could not be printed" <<<"$stderr"
	run -3 --separate-stderr "$restore" get a.db configmaps -n shop
	[ "$(grep -c '^  name: [az]$' <<<"$output")" -eq 2 ]
	grep "2 of the objects could not be printed" <<<"$stderr"
}

@test "an unknown field is reported if the output lacks it" {
	# A field 99 in the spec, and one in the status.
	put_bytes pods/shop/p 'k8s\0\x0a\x09\x0a\x02v1\x12\x03Pod\x12\x15\x0a\x09\x0a\x01p\x1a\x04shop\x12\x03\x98\x06\x05\x1a\x03\x98\x06\x05'
	save a.db
	[ "$(undelete a.db pods)" = Pod/p ]
	grep -v -e '^note: the snapshot was not compared' -e '^note: a manifest' stderr >warnings
	diff warnings - <<-'END'
	warning: pods/p in namespace shop has unknown fields, which are omitted:
	  spec: field 99
	END
	"$restore" get a.db pods/p -o json 2>&1 >/dev/null | grep "  status: field 99"
}

@test "objects are printed in API versions that the cluster serves" {
	put poddisruptionbudgets/shop/web policy/v1beta1 PodDisruptionBudget web "$here"
	save none.db
	put minions/m1 v1 Node m1 "" '"status":{"nodeInfo":{"kubeletVersion":"v1.17.9+k3s1"}}'
	save a.db
	for command in undelete get; do
		"$restore" $command none.db pdb | grep 'apiVersion: policy/v1$'
		"$restore" $command a.db pdb 2>stderr | grep 'apiVersion: policy/v1beta1$'
		grep "API versions of this cluster's Kubernetes 1.17" stderr
		"$restore" $command a.db pdb --for-version 1.34 |
			grep 'apiVersion: policy/v1$'
	done
	# The current state takes precedence, even if no node reports a version.
	put apiregistration.k8s.io/apiservices/v1.policy \
		apiregistration.k8s.io/v1 APIService v1.policy
	del poddisruptionbudgets/shop/web
	save b.db
	"$restore" undelete a.db b.db | grep 'apiVersion: policy/v1$'
	echo '{"kind":"List","items":[{"kind":"APIService","metadata":{"name":"v1."}},
		{"kind":"Node","metadata":{"name":"m1"},
		"status":{"nodeInfo":{"kubeletVersion":"v1.25.3"}}}]}' >now.json
	"$restore" undelete a.db now.json --all-kinds | grep 'apiVersion: policy/v1$'
	# kubectl 1.30 emits an item for a kind that has no objects.
	jq '.items += [{kind: "ValidatingAdmissionPolicyList", metadata: {}}]' \
		now.json >odd.json
	"$restore" undelete a.db odd.json --all-kinds | grep 'apiVersion: policy/v1$'
}

@test "Terminating objects and namespaces count as deleted, with their contents" {
	put configmaps/shop/prices v1 ConfigMap prices "$here"
	put example.org/boats/shop/b1 example.org/v1 Boat b1 "$here"
	save a.db
	put example.org/boats/shop/b1 example.org/v1 Boat b1 \
		"$here,"'"deletionTimestamp":"2026-01-01T10:00:00Z"'
	save b.db
	[ "$(undelete a.db b.db)" = Boat/b1 ]
	put namespaces/shop v1 Namespace shop \
		'"deletionTimestamp":"2026-01-01T10:00:00Z"'
	save b.db
	[ "$(undelete a.db b.db | wc -l)" -eq 3 ]
	grep -F "kubectl wait --for=delete --timeout=10m namespace/shop" stderr
}

@test "PVCs are bound to their old volumes, or the volumes are reported as gone" {
	local bound='"annotations":{"pv.kubernetes.io/bind-completed":"yes",
		"pv.kubernetes.io/bound-by-controller":"yes","mine":"yes"}' n
	volume() { # NAME POLICY
		put "persistentvolumes/$1" v1 PersistentVolume "$1" "" '"spec":{
			"persistentVolumeReclaimPolicy":"'"$2"'",
			"claimRef":{"namespace":"shop","name":"'"$1"'","uid":"7"}}'
	}
	for n in kept lost gone; do
		put persistentvolumeclaims/shop/$n v1 PersistentVolumeClaim $n \
			"$here,$bound" '"spec":{"volumeName":"'$n'"}'
	done
	volume kept Retain
	volume lost Retain
	volume gone Delete
	save a.db
	for n in kept lost gone; do del persistentvolumeclaims/shop/$n; done
	del persistentvolumes/lost
	del persistentvolumes/gone
	save b.db
	undelete a.db b.db -n shop | sort | diff - <(printf '%s\n' \
		PersistentVolume/lost PersistentVolumeClaim/{gone,kept,lost})
	run ! grep -e bind-completed -e bound-by-controller -e uid: printed
	[ "$(grep -c 'mine: "yes"' printed)" -eq 3 ]
	[ "$(grep -c volumeName: printed)" -eq 2 ]
	grep "gone in namespace shop" stderr
	grep -F "kubectl patch pv kept --type=json -p '[{\"op\":\"remove\"" stderr
	run ! grep -e "patch pv lost" -e "patch pv gone" stderr
}

@test "only objects that a controller would recreate are omitted" {
	local owner='"ownerReferences":[{"controller":true,"kind":"Boat","uid":"1"}]'
	local token='"type":"kubernetes.io/service-account-token","data":{"token":"eA=="}'
	local ci='"annotations":{"kubernetes.io/service-account.name":"ci",
		"kubernetes.io/service-account.uid":"8"}'
	local slice=endpointslice.kubernetes.io/managed-by

	put services/specs/shop/web v1 Service web "$here" '"spec":{"selector":{"a":"b"}}'
	put services/endpoints/shop/web v1 Endpoints web "$here"
	put services/specs/shop/erp v1 Service erp "$here"
	put services/endpoints/shop/erp v1 Endpoints erp "$here"
	put endpointslices/shop/web-1 discovery.k8s.io/v1 EndpointSlice web-1 \
		"$here,"'"labels":{"'$slice'":"endpointslice-controller.k8s.io"}'
	put endpointslices/shop/erp-1 discovery.k8s.io/v1 EndpointSlice erp-1 "$here"
	put secrets/shop/ci-token v1 Secret ci-token "$here,$ci" "$token"
	put secrets/shop/ci-token-x7k2p v1 Secret ci-token-x7k2p "$here,$ci" "$token"
	put example.org/boats/shop/b1 example.org/v1 Boat b1 "$here,"'"uid":"1"'
	put secrets/shop/password v1 Secret password "$here,$owner"
	put configmaps/shop/made v1 ConfigMap made "$here,$owner"
	put pods/shop/made v1 Pod made "$here,$owner"
	put pods/shop/orphan v1 Pod orphan "$here,${owner/\"1\"/\"2\"}"
	put jobs/shop/over batch/v1 Job over "$here" \
		'"status":{"conditions":[{"type":"Complete","status":"True"}]}'
	put jobs/shop/open batch/v1 Job open "$here" \
		'"spec":{"selector":{"matchLabels":{"controller-uid":"5"}}}'
	put flowschemas/own flowcontrol.apiserver.k8s.io/v1 FlowSchema own
	put flowschemas/exempt flowcontrol.apiserver.k8s.io/v1 FlowSchema exempt
	put podtemplates/shop/t v1 PodTemplate t "$here"
	# The cluster recreates the first, but not what users added to the
	# second.
	put serviceaccounts/shop/default v1 ServiceAccount default "$here"
	put serviceaccounts/other/default v1 ServiceAccount default '"namespace":"other"' \
		'"imagePullSecrets":[{"name":"registry"}]'
	for n in v1.apps v1.boats.org; do
		put apiregistration.k8s.io/apiservices/$n \
			apiregistration.k8s.io/v1 APIService $n \
			"$([ $n != v1.apps ] || echo \
			'"labels":{"kube-aggregator.kubernetes.io/automanaged":"true"}')"
	done
	save a.db
	undelete a.db | sort | diff - <(printf '%s\n' APIService/v1.boats.org \
		Boat/b1 ConfigMap/made EndpointSlice/erp-1 Endpoints/erp \
		FlowSchema/own Job/open Namespace/shop Pod/orphan PodTemplate/t \
		Secret/ci-token Secret/password Service/erp Service/web \
		ServiceAccount/default)
	grep "namespace: other" printed
	run ! grep -e token: -e uid printed
	grep "controllers recreate them:.* 1 pods" stderr
	restore=${restore%-restore} undelete a.db --show-omitted
	grep -x "omitted pods/made in namespace shop: its controller recreates it" stderr
	grep "had finished: 1 jobs" stderr
	# An object that is requested by name is always printed.
	[ "$(undelete a.db jobs/over -n shop)" = "$(printf '%s\n' \
		Namespace/shop Job/over)" ]
}

@test "several namespaces, objects and labels are all restored" {
	local n

	for n in a b c; do
		put "configmaps/$n/one" v1 ConfigMap "one-$n" \
			'"namespace":"'$n'","labels":{"app":"web"}'
		put "configmaps/$n/two" v1 ConfigMap "two-$n" '"namespace":"'$n'"'
	done
	etcd_ctl_at s put /other/deployments/a/web '{"kind":"Deployment"}'
	save a.db
	restore=${restore%-restore}
	[ "$(undelete a.db -n a -n b | xargs)" = \
		"ConfigMap/one-a ConfigMap/two-a ConfigMap/one-b ConfigMap/two-b" ]
	[ "$(undelete a.db -n c,a -l 'app in (web)' | xargs)" = \
		"ConfigMap/one-c ConfigMap/one-a" ]
	[ "$(undelete a.db cm/two configmaps/one -n b | xargs)" = \
		"ConfigMap/two-b ConfigMap/one-b" ]
	# One missing namespace neither hides nor is hidden by the others.
	run -6 "$restore" undelete a.db -n nowhere,a
	[[ $output == *"name: two-a"* ]]
	run -6 "$restore" undelete a.db -n a -l app=db
	run -2 "$restore" undelete a.db -n a -l 'app in web'
	undelete a.db --show-omitted
	grep 'omitted .*web.*: it is not a Kubernetes object' stderr
	# Without kube-system, the prefix is not recognised as that of a cluster.
	etcd_ctl_at s put /other/deployments/a/api '{"apiVersion":"apps/v1","kind":"Deployment"}'
	save b.db
	"$restore" ls b.db -n a | grep deployments/api
	run -0 "$restore" undelete b.db deploy/api -n a
	echo "$output"
	[[ $output == *"not Kubernetes objects: 1 keys"* && $output != *"nothing is missing"* ]]
}

@test "a finished database restore is named, and is restored only on request" {
	put example.org/databases/shop/db example.org/v1 Database db \
		"$here,"'"uid":"7"' '"status":{"phase":"Succeeded"}'
	save without.db
	put example.org/restores/shop/may example.org/v1 Restore may "$here" \
		'"status":{"state":"ready"}'
	put example.org/backups/shop/april example.org/v1 Backup april \
		"$here,"'"ownerReferences":[{"uid":"7","controller":true}]' \
		'"status":{"phase":"completed"}'
	save a.db
	[ "$(undelete a.db -n shop | xargs)" = "Namespace/shop Database/db" ]
	grep 'restores.example.org/may in namespace shop is omitted' stderr
	grep 'backups.example.org/april in namespace shop is omitted' stderr
	[ -z "$(undelete a.db without.db -n shop)" ]
	run ! grep 'nothing is missing' stderr
	[ "$(undelete a.db without.db restores.example.org/may -n shop)" = Restore/may ]
	grep 'warning: .* can run again' stderr
}

@test "custom resources come with their CRDs, and foreign keys are omitted" {
	etcd_ctl_at s put /calico/ipam/v2/host/n1/ipv4/block/x '{"a":1}' >/dev/null
	etcd_ctl_at s put /calico/resources/v3/projectcalico.org/pools/x \
		'{"kind":"IPPool","apiVersion":"projectcalico.org/v3"}' >/dev/null
	put example.org/boats/shop/b1 example.org/v1 Boat b1 \
		"$here,"'"finalizers":["example.org/x"]'
	put apiextensions.k8s.io/customresourcedefinitions/boats.example.org \
		apiextensions.k8s.io/v1 CustomResourceDefinition boats.example.org
	save a.db
	undelete a.db -n shop | diff - <(printf '%s\n' Namespace/shop \
		CustomResourceDefinition/boats.example.org Boat/b1)
	grep "apply the manifest twice" stderr
	grep -A 1 "have finalizers" stderr | grep -x "  boats.example.org/b1 -n shop"
	[ "$(undelete a.db | wc -l)" -eq 3 ]
	# Foreign keys are listed as keys, not as objects.
	"$restore" ls a.db | grep -F " /calico/ipam/v2/host/n1/ipv4/block/x"
	run -6 "$restore" ls a.db ipam
}

@test "an --etcd-prefix may have several parts, and other keys keep their names" {
	local deleted='"deletionTimestamp":"2026-01-01T10:00:00Z"'

	put prod/namespaces/kube-system v1 Namespace kube-system
	put prod/namespaces/bank v1 Namespace bank
	put prod/example.org/boats/bank/b1 example.org/v1 Boat b1
	put prod/apiextensions.k8s.io/customresourcedefinitions/boats.example.org \
		apiextensions.k8s.io/v1 CustomResourceDefinition boats.example.org
	etcd_ctl_at s put /app/jobs/bank/1 running
	etcd_ctl_at s put /app/manifests/bank/1 '{"apiVersion":"v1","kind":"Pod"}'
	save a.db
	[ "$(undelete a.db -n bank | xargs)" = \
		"Namespace/bank CustomResourceDefinition/boats.example.org Boat/b1" ]
	run ! grep 'kind: Pod' printed
	put prod/namespaces/bank v1 Namespace bank "$deleted"
	save b.db
	[ "$(undelete a.db b.db | xargs)" = "Namespace/bank Boat/b1" ]
	"$restore" ls a.db boats | grep -E '^bank +boats.example.org/b1 '
	run -6 "$restore" ls a.db jobs
	[ "$("$restore" ls a.db /app/jobs --json | jq -c '[.key, .resource]')" = \
		'["/app/jobs/bank/1",""]' ]
}

# An item of kubectl's output.
item() { # KIND NAME [NAMESPACE]
	jq -nc --arg kind "$1" --arg name "$2" --arg space "${3-}" \
		'{kind: $kind, metadata: {name: $name, namespace: $space}}'
}
list() { jq -s '{kind: "List", items: .}'; }

@test "objects that a list does not cover do not count as deleted" {
	put namespaces/bank v1 Namespace bank
	put configmaps/bank/rate v1 ConfigMap rate '"namespace":"bank"'
	put configmaps/shop/kept v1 ConfigMap kept "$here"
	put configmaps/shop/lost v1 ConfigMap lost "$here"
	save a.db
	{ item APIService v1.; item Namespace shop; item ConfigMap kept shop; } >items
	{ cat items; item Namespace bank; } | list >now.json
	[ "$(undelete a.db now.json)" = ConfigMap/lost ]
	grep 'namespaces are skipped.*: bank$' stderr
	[ "$(undelete a.db now.json --all-kinds)" = ConfigMap/lost ]
	[ -z "$(undelete a.db now.json -n bank)" ]
	run ! grep 'nothing is missing' stderr
	# The contents of a deleted namespace are printed.
	list <items >now.json
	[ "$(undelete a.db now.json -n bank | xargs)" = "Namespace/bank ConfigMap/rate" ]
	# One object says nothing about the others of its kind.
	item ConfigMap kept shop >now.json
	[ -z "$(undelete a.db now.json)" ]
	# Every list in the file counts.
	for n in kept lost; do item ConfigMap $n shop | list; done >now.json
	[ -z "$(undelete a.db now.json -n shop)" ]
	for separator in '' ---; do
		for n in kept lost; do
			printf '%s\n' items: "- $(item ConfigMap $n shop)" "$separator"
		done >now.yml
		run -3 "$restore" undelete a.db now.yml
		[[ $output == *"a second YAML document or list"* ]]
	done
	undelete a.db
	grep "not compared with the cluster; 'kubectl apply' overwrites" stderr
}

@test "the second argument is a snapshot, a kind, or an error without output" {
	put configmaps/shop/kept v1 ConfigMap kept "$here"
	put configmaps/shop/lost v1 ConfigMap lost "$here"
	save a.db
	del configmaps/shop/lost
	mkdir backups configmaps
	"${restore%restore}snapshotd" save --dir "$PWD/backups" --name friday \
		--endpoints "$(etcd_url s)"
	echo "dir: $PWD/backups" >config.yml
	export LIFEBOAT_PLACES=$PWD/config.yml
	for b in latest backups/latest friday; do
		[ "$(undelete a.db $b)" = ConfigMap/lost ]
		[ "$(undelete a.db $b cm -n shop)" = ConfigMap/lost ]
	done
	[ "$(undelete a.db configmaps | xargs)" = "ConfigMap/kept ConfigMap/lost" ]
	for words in nwo.json "nwo.json cm" "nwo.json cm kept" "./nwo.json cm"; do
		# shellcheck disable=SC2086  # several arguments
		run -6 --separate-stderr "$restore" undelete a.db $words -n shop
		[[ -z $output && $stderr == *"nwo.json': No such file"* ]]
	done
	undelete backups/latest a.db
	run -6 "$restore" diff a.db latest configmapz
	[[ $output == *"unrecognized kind 'configmapz'"* ]]
}

@test "a namespace that was already being deleted is reported as incomplete" {
	local deleted='"deletionTimestamp":"2026-01-01T10:00:00Z"'

	put configmaps/shop/a v1 ConfigMap a "$here"
	put configmaps/shop/b v1 ConfigMap b "$here"
	put namespaces/shop v1 Namespace shop "$deleted"
	del configmaps/shop/a
	save a.db
	undelete a.db -n shop
	grep "namespace 'shop' was already being deleted" stderr
	grep 'retry with --revision 4$' stderr
	[ "$(undelete a.db -n shop --revision 4 | wc -l)" -eq 3 ]
	run ! grep 'being deleted' stderr
	put namespaces/shop v1 Namespace shop "$deleted" '"status":{"conditions":[{}]}'
	save a.db
	undelete a.db -n shop
	grep 'lifeboat log a.db namespaces/shop' stderr
}

@test "a disk counts as lost only when its volume and claim are gone" {
	volume() { # CLAIM
		put persistentvolumes/disk v1 PersistentVolume disk "" '"spec":{
			"persistentVolumeReclaimPolicy":"Delete",
			"claimRef":{"namespace":"shop","name":"'"$1"'","uid":"7"}}'
	}
	put namespaces/kube-system v1 Namespace kube-system '"uid":"old"'
	put persistentvolumeclaims/shop/data v1 PersistentVolumeClaim data \
		"$here" '"spec":{"volumeName":"disk"}'
	volume data
	save a.db
	del persistentvolumeclaims/shop/data
	save b.db
	[ "$(undelete a.db b.db)" = PersistentVolumeClaim/data ]
	grep -A 2 'patch pv disk .*"Retain"' stderr | grep 'patch pv disk .*claimRef/uid'
	volume other
	save b.db
	undelete a.db b.db
	grep 'disk (claim shop/other)' stderr
	run ! grep 'kubectl patch' stderr
	del persistentvolumes/disk
	save b.db
	[ "$(undelete a.db b.db)" = PersistentVolumeClaim/data ]
	run ! grep volumeName printed
	[ -z "$(undelete a.db b.db pv)" ]
	grep 'claim data in namespace shop (volume disk)' stderr
	run ! grep 'nothing is missing' stderr
	[ "$(undelete a.db b.db pvc/data | wc -l)" -eq 2 ]
	# Another cluster never had the volume.
	put namespaces/kube-system v1 Namespace kube-system '"uid":"new"'
	save b.db
	[ "$(undelete a.db b.db | xargs)" = \
		"PersistentVolume/disk PersistentVolumeClaim/data" ]
	grep 'volumeName: disk' printed
	run ! grep ReclaimPolicy printed
}

@test "a manifest that could not be written is an error" {
	put configmaps/shop/big v1 ConfigMap big "$here" \
		"\"data\":{\"a\":\"$(printf '%020000d' 0)\"}"
	save a.db
	write_to_full_disk() { "$restore" undelete a.db cm >/dev/full; }
	run -1 write_to_full_disk
}

@test "--salvage reads a damaged database, and reports what may be missing" {
	local lifeboat=${restore%-restore} data db i at before

	for i in $(seq 10 29); do
		put "configmaps/shop/c$i" v1 ConfigMap "c$i" "$here" \
			"\"data\":{\"a\":\"$(printf %0900d 0)\"}"
	done
	etcd_ctl_at s defrag
	data=$(etcd_home s)/data
	db=$data/member/snap/db
	run -5 "$lifeboat" undelete "$data" -n shop --salvage
	etcd_stop s
	cp "$db" intact.db
	at=$(grep -abo shop/c20 "$db" | head -n 1 | cut -d: -f1)
	dd if=/dev/zero of="$db" bs=4096 seek=$((at / 4096)) count=1 conv=notrunc
	before=$(find "$data" -type f -exec cksum {} +)
	mkdir tmp
	export TMPDIR=$PWD/tmp

	run -3 --separate-stderr "$lifeboat" undelete "$db" -n shop
	[[ -z $output && $stderr == *"hint: --salvage"* ]]
	run ! "$lifeboat" undelete "$data" -n shop
	[[ $output == *"hint: --salvage"* ]]
	run -3 --separate-stderr "$lifeboat" undelete "$db" -n shop --salvage
	[[ $output == *"name: c10"*"name: c29"* && $output != *"name: c20"* ]]
	[[ $stderr == *"verdict      uncertain"*"may be missing or outdated"* ]]
	run -4 "$lifeboat" undelete "$db" -n shop --salvage --revision 3
	[[ $output == *"cannot select an earlier state"* ]]
	# A lost object is not reported as one that never existed.
	run -3 "$lifeboat" undelete "$db" cm/c20 -n shop --salvage
	run -3 "$lifeboat" undelete "$db" intact.db -n shop --salvage
	[[ $output != *"nothing is missing"* ]]
	# Without its WAL, even an intact database may lack the last writes.
	run -3 "$lifeboat" undelete intact.db -n shop --salvage
	run -2 "$lifeboat" undelete "$db" -n shop --salvage --at 1m
	run -2 "$lifeboat" undelete -n shop --salvage --dir tmp

	# The WAL has the lost rows.
	run -0 --separate-stderr "$lifeboat" undelete "$data" -n shop --salvage
	[[ $stderr == *"nothing is lost up to"* && $stderr != *outdated* ]]
	[ "$output" = "$("$lifeboat" undelete intact.db -n shop)" ]
	[ "$(undelete "$data" -n shop --salvage --revision 3 | xargs)" = \
		"Namespace/shop ConfigMap/c10" ]
	[ "$(find "$data" -type f -exec cksum {} +)" = "$before" ]
	[ -z "$(ls -A tmp)" ]
}
