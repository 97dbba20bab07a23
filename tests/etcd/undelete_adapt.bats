#!/usr/bin/env bats
# undelete adapts stored objects so that they can be created, and reports each
# change. tests/kube/apply.bats checks the results against real API servers.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_TMPDIR" || return 1
	# shellcheck source=tests/etcd/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	restore=$etcd_root/${BUILD:-build}/lifeboat-restore
	etcd_start s "$(etcd_versions | head -n 1)" "$etcd_dir/s" --unsafe-no-fsync
}

teardown() { etcd_teardown; }

save() { etcd_ctl_at s snapshot save "$PWD/$1" >/dev/null; }

# Store an object as JSON. REST has its other members, and META those of its
# metadata.
put() { # KEY VERSION KIND REST [META]
	local space=''

	[[ $1 != */shop/* ]] || space=',"namespace":"shop"'
	etcd_ctl_at s put "/registry/$1" "{\"apiVersion\":\"$2\",\"kind\":\"$3\",
		\"metadata\":{\"name\":\"${1##*/}\"$space${5:+,$5}},$4}" >/dev/null
}
del() { etcd_ctl_at s del --prefix "/registry/$1" >/dev/null; }

# Write the manifest to "all.yml", and the messages to "stderr".
undelete() { "$restore" undelete "$@" >all.yml 2>stderr; }

# Does the manifest contain TEXT, apart from line breaks and indentation?
has() { # TEXT
	cat all.yml stderr
	{ cat all.yml; echo ---; } | tr -s ' \n' ' ' | grep -qF -- "$1"
}

@test "Pods lose what a new Pod cannot have, and nothing else" {
	local token=web-token-x7k2p path=/var/run/secrets/kubernetes.io/serviceaccount

	put secrets/shop/$token v1 Secret '"type":"kubernetes.io/service-account-token"' \
		'"annotations":{"kubernetes.io/service-account.name":"web"}'
	put secrets/shop/own-token-bcdfg v1 Secret '"type":"Opaque"'
	put serviceaccounts/shop/web v1 ServiceAccount \
		'"secrets":[{"name":"'$token'"},{"name":"own-token-bcdfg"}]'
	put pods/shop/tool v1 Pod '"spec":{"ephemeralContainers":[{"name":"debugger"}],
		"volumes":[{"name":"t","secret":{"secretName":"'$token'"}}],
		"containers":[{"volumeMounts":[{"name":"t","mountPath":"'$path'"}]}]}'
	# shellcheck disable=SC2016  # Kubernetes expands it
	put deployments/shop/api apps/v1 Deployment '"spec":{"template":{"spec":{
		"volumes":[{"name":"t","secret":{"secretName":"'$token'"}}],
		"containers":[{"env":[{"name":"A","value":"1"},{"name":"P","value":"x"},
		{"name":"A","value":"2"},{"name":"P","value":"$(P):y"}]}]}}}'
	save a.db
	undelete a.db -n shop
	has 'secrets: - name: own-token-bcdfg ---'
	has 'spec: containers: - volumeMounts: [] volumes: [] ---'
	# shellcheck disable=SC2016
	has 'env: - name: P value: x - name: A value: "2" - name: P value: $(P):y'
	grep 'pods/tool .*ephemeral container debugger is omitted' stderr
	grep 'deployments/api .*"A"; the earlier one has no effect' stderr
	grep 'deployments/api .*"P", which server-side apply rejects' stderr
	grep "deployments/api .*refers to the generated token Secret $token" stderr
	# A token that still exists is still used.
	del pods/
	save b.db
	undelete a.db b.db -n shop
	has "secretName: $token"
}

@test "custom resources follow their current definition" {
	local open='{"type":"object","x-kubernetes-preserve-unknown-fields":true}'

	define() { # PLURAL VERSIONS [SPEC]
		put "apiextensions.k8s.io/customresourcedefinitions/$1.example.org" \
			apiextensions.k8s.io/v1 CustomResourceDefinition \
			"\"spec\":{\"versions\":[$2]${3:+,$3}}"
	}
	version() { # NAME SERVED SCHEMA [REST]
		echo "{\"name\":\"$1\",\"served\":$2,\"storage\":$2,
			\"schema\":{\"openAPIV3Schema\":$3}${4:+,$4}}"
	}
	for kind in boats oars sails; do define $kind "$(version v0 true "$open")"; done
	put example.org/boats/shop/boat example.org/v0 Boat \
		'"spec":{"metadata":{"uid":"mine"}},"status":{"phase":"Done"}'
	put example.org/oars/shop/oar example.org/v0 Oar '"status":{"wet":true},
		"spec":{"old":1,"free":{"a":1},"parts":[{"size":1,"old":2}],"map":{"k":1}}'
	put example.org/sails/shop/sail example.org/v0 Sail '"spec":{}'
	save a.db
	del example.org/
	define boats "$(version v0 false "$open"),$(version v1 true "$open")"
	define oars "$(version v0 true '{"properties":{"spec":{"properties":{
		"free":'"$open"',"map":{"additionalProperties":{"type":"integer"}},
		"parts":{"items":{"properties":{"size":{"type":"integer"}}}}}}}}' \
		'"subresources":{"status":{}}')"
	define sails "$(version v0 false "$open"),$(version v1 true "$open")" \
		'"conversion":{"strategy":"Webhook"}'
	save b.db
	run -4 undelete a.db b.db -n shop
	has 'apiVersion: example.org/v1 kind: Boat'
	has 'spec: metadata: uid: mine status: phase: Done ---'
	has 'spec: free: a: 1 map: k: 1 parts: - size: 1 ---'
	grep 'boat .*converted from .* to example.org/v1' stderr
	grep -F 'field spec.parts[0].old is omitted' stderr
	grep 'without their status.*: 1 oars.example.org$' stderr
	grep 'sail .*is omitted: .*only a webhook can convert it' stderr
}

@test "a v1beta1 definition keeps unknown fields" {
	local kind keep='"preserveUnknownFields":true,'

	for kind in boats oars; do
		put apiextensions.k8s.io/customresourcedefinitions/$kind.example.org \
			apiextensions.k8s.io/v1beta1 CustomResourceDefinition \
			'"spec":{'"$keep"'"version":"v1","validation":{"openAPIV3Schema":
			{"properties":{"spec":{"properties":{"size":{"type":"integer"}}}}}}}'
		put example.org/$kind/shop/one example.org/v1 Thing \
			'"spec":{"extra":"'$kind'","size":1}'
		keep=''                         # true is the default
	done
	save a.db
	undelete a.db -n shop
	has 'extra: boats'
	has 'extra: oars'
	run ! grep 'is omitted' stderr
	# A missing definition is restored as v1, with a schema that keeps them.
	del ''
	save b.db
	undelete a.db b.db -n shop
	has 'extra: boats'
	has 'extra: oars'
	run ! grep 'is omitted' stderr
}

@test "a Service gives up only the addresses that another Service has" {
	local now

	put services/specs/shop/web v1 Service '"spec":{"clusterIP":"127.43.0.9",
		"clusterIPs":["127.43.0.9"],"ports":[{"nodePort":31080},{"nodePort":31443}]},
		"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.7"}]}}'
	save a.db
	del services/
	put services/specs/bank/other v1 Service \
		'"spec":{"clusterIP":"127.43.0.9","ports":[{"nodePort":31080}]}' \
		'"namespace":"bank"'
	save b.db
	etcd_ctl_at s get /registry/services/specs/bank/other --print-value-only |
		jq '{items: [., {kind: "Service",
		metadata: {name: "x", namespace: "shop"}}]}' >now.json
	for now in b.db now.json; do
		undelete a.db $now -n shop
		has 'spec: ports: - {} - nodePort: 31443 ---'
		grep 'node port 31080 now belongs to Service bank/other' stderr
		grep 'cluster IP 127.43.0.9 now belongs' stderr
		grep 'load balancer had the address 192.0.2.7' stderr
	done
}

@test "a paused Deployment brings its ReplicaSet, and webhooks come last" {
	local owner='"ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment",
		"name":"web","uid":"1","controller":true}]'

	hook() { # NAME NAMESPACE
		put "mutatingwebhookconfigurations/$1" admissionregistration.k8s.io/v1 \
			MutatingWebhookConfiguration \
			'"webhooks":[{"clientConfig":{"service":{"namespace":"'"$2"'"}}}]'
	}
	names() { sed -n 's/^  name: //p' all.yml | xargs; }
	hook own shop
	hook unrelated bank
	put deployments/shop/web apps/v1 Deployment '"spec":{"paused":true}' '"uid":"1"'
	put replicasets/shop/web-new apps/v1 ReplicaSet '"spec":{"replicas":2}' "$owner"
	put replicasets/shop/web-old apps/v1 ReplicaSet '"spec":{"replicas":0}' "$owner"
	put statefulsets/shop/server apps/v1 StatefulSet '"spec":{}'
	save a.db
	del ''
	save b.db
	undelete a.db b.db -n shop
	[ "$(names)" = "web-new web server own" ]
	grep 'without their owner references: 1 replicasets' stderr
	undelete a.db b.db deploy/web -n shop
	[ "$(names)" = "web-new web" ]

	# The list does not show whether the webhook exists.
	echo '{"items":[{"kind":"StatefulSet",
		"metadata":{"name":"x","namespace":"shop"}}]}' >now.json
	undelete a.db now.json -n shop
	grep 'whether they still exist:.* 1 mutatingwebhookconfigurations' stderr

	# An interrupted restore has created only the Deployment.
	put deployments/shop/web apps/v1 Deployment '"spec":{"paused":true}' '"uid":"2"'
	save c.db
	undelete a.db c.db -n shop
	[ "$(names)" = "web-new server own" ]
	undelete a.db c.db deploy/web -n shop
	[ "$(names)" = web-new ]
	undelete a.db c.db statefulsets -n shop
	[ "$(names)" = server ]
	put deployments/shop/web apps/v1 Deployment '"spec":{}' '"uid":"2"'
	save d.db
	undelete a.db d.db -n shop
	[ "$(names)" = "server own" ]
}

@test "a VolumeSnapshot imports its retained data instead of taking a new snapshot" {
	local group=snapshot.storage.k8s.io selection

	snapshot() { # NAME POLICY
		put $group/volumesnapshots/shop/"$1" $group/v1 VolumeSnapshot \
			'"spec":{"source":{"persistentVolumeClaimName":"data"}},"status":
			{"readyToUse":true,"boundVolumeSnapshotContentName":"of-'"$1"'"}' "\"uid\":\"$1\""
		content "$@"
	}
	content() { # NAME POLICY
		put $group/volumesnapshotcontents/of-"$1" $group/v1 VolumeSnapshotContent \
			'"spec":{"deletionPolicy":"'"$2"'","source":{"volumeHandle":"disk"},
			"volumeSnapshotRef":{"namespace":"shop","name":"'"$1"'","uid":"'"$1"'"}},
			"status":{"snapshotHandle":"snap-'"$1"'"}' "\"uid\":\"c-$1\""
	}
	sources() { sed -n 's/^    \(.*\(Handle\|Name\)\): /\1=/p' all.yml | xargs; }
	snapshot kept Retain
	snapshot lost Delete
	snapshot saved Delete
	save a.db
	del $group/
	content saved Retain
	save b.db
	for selection in '-n shop' ''; do
		# shellcheck disable=SC2086  # a list of words
		undelete a.db b.db $selection
		[ "$(sources)" = "$(echo snapshotHandle=snap-{kept,saved} \
			volumeSnapshotContentName=restored-c-{kept,saved}-1)" ]
		[ "$(grep -c -e '^  name: restored-c-' -e 'deletionPolicy: Retain' all.yml)" = 4 ]
		run -1 grep -e uid: -e status: all.yml
		grep 'lost in namespace shop: its data, snap-lost, is not recovered' stderr
	done

	# An interrupted run has created one content, and another is already used.
	put $group/volumesnapshotcontents/restored-c-kept-1 $group/v1 VolumeSnapshotContent '"spec":{}'
	put $group/volumesnapshotcontents/restored-c-saved-1 $group/v1 VolumeSnapshotContent \
		'"spec":{"volumeSnapshotRef":{"uid":"other"}}'
	save c.db
	undelete a.db c.db -n shop
	[ "$(sources)" = "$(echo snapshotHandle=snap-saved \
		volumeSnapshotContentName=restored-c-{kept-1,saved-2})" ]
}

# Only `lifeboat` has the newer options.
use_lifeboat() { restore=${restore%-restore}; }
names() { cat stderr >&2; sed -n 's/^  name: //p' all.yml | xargs; }

owned() { # UID OWNER-VERSION OWNER-UID
	echo "\"uid\":\"$1\",\"ownerReferences\":[{\"apiVersion\":\"$2\",\"uid\":\"$3\",\"controller\":true}]"
}

@test "an owner is restored or excluded together with what it owned" {
	use_lifeboat
	put a.org/stores/shop/main a.org/v1 Store '"spec":{}' '"uid":"1"'
	put statefulsets/shop/db apps/v1 StatefulSet '"spec":{}' "$(owned 2 a.org/v1 1)"
	put secrets/shop/key v1 Secret '"type":"Opaque"' "$(owned 3 apps/v1 2)"
	put pods/shop/db-0 v1 Pod '"spec":{}' "$(owned 4 apps/v1 2)"
	put a.org/disks/cloud a.org/v1 Disk \
		'"spec":{"claimRef":{"apiVersion":"a.org/v1","kind":"Store","namespace":"shop","name":"main"}}' '"uid":"5"'
	put secrets/system/login v1 Secret '"type":"Opaque"' "$(owned 6 a.org/v1 5)"
	put minions/w2 v1 Node '"spec":{}' '"uid":"7"'
	put cilium.io/ciliumnodes/cidr cilium.io/v2 CiliumNode '"spec":{}' '"ownerReferences":[{"uid":"7"}]'
	put argoproj.io/applications/shop/app argoproj.io/v1alpha1 Application '"operation":{"sync":{}}'
	save a.db
	del secrets
	save alive.db
	del ''
	save b.db
	undelete ./a.db ./alive.db store/main -n shop
	[ "$(names)" = '' ]
	undelete ./a.db ./b.db store/main -n shop
	[ "$(names)" = 'key db cloud main' ]
	undelete ./a.db ./b.db store/main
	[ "$(names)" = 'key login db cloud main' ]
	undelete ./a.db store/main -n shop
	grep 'that it owned are not included' stderr
	undelete ./a.db ./b.db node/w2
	[ "$(names)" = w2 ]
	run -2 undelete ./a.db ./b.db -n shop --exclude sts,secrts
	undelete ./a.db ./b.db -n shop --exclude sts/db --exclude disks --exclude jobs
	[ "$(names)" = 'main app' ]
	grep 'warning: --exclude jobs matches nothing' stderr
	run ! grep operation all.yml
	for typo in sts/bd secrts ''; do
		run -6 undelete ./a.db ./b.db -n shop --exclude "$typo"
		[ ! -s all.yml ]
	done
}

@test "Helm's history is completed, but never placed above a new installation" {
	record() { # RELEASE REVISION UID DATA
		put "secrets/shop/sh.helm.release.v1.$1.v$2" v1 Secret "\"data\":{\"release\":\"$4\"}" "\"uid\":\"$3\""
	}
	for release in new resumed; do
		record $release 1 a b2xk
		record $release 2 b b2xk
	done
	record pruned 12 c b2xk
	save a.db
	del secrets
	record new 1 d bmV3
	record pruned 1 e bmV3
	record resumed 1 f b2xk
	save b.db
	undelete a.db b.db -n shop
	[ "$(names)" = sh.helm.release.v1.resumed.v2 ]
	[ "$(grep -c 'has been reinstalled' stderr)" = 2 ]
}

@test "a copy has nothing that belongs to the original" {
	local copy=(./a.db -n shop --to-namespace copy)

	use_lifeboat
	put namespaces/shop v1 Namespace '"spec":{}' '"labels":{"kustomize.toolkit.fluxcd.io/name":"taken"}'
	put persistentvolumes/taken v1 PersistentVolume \
		'"spec":{"persistentVolumeReclaimPolicy":"Delete","claimRef":{"namespace":"shop","name":"data"}}'
	put persistentvolumeclaims/shop/data v1 PersistentVolumeClaim '"spec":{"volumeName":"taken"}'
	put services/specs/shop/web v1 Service \
		'"spec":{"clusterIP":"taken","externalIPs":["taken"],"ports":[{"nodePort":"taken"}]}'
	put rolebindings/shop/app rbac.authorization.k8s.io/v1 RoleBinding '"subjects":[{"namespace":"shop"},
		{"name":"system:serviceaccount:shop:a"},{"namespace":"shop2"}]'
	put secrets/shop/sh.helm.release.v1.web.v1 v1 Secret '"data":{}'
	put ingress/shop/www networking.k8s.io/v1 Ingress '"spec":{}' "$(owned 3 a.org/v1 1)"
	put a.org/stores/shop/main a.org/v1 Store '"spec":{}' '"uid":"1"'
	put statefulsets/shop/db apps/v1 StatefulSet '"spec":{"template":{"spec":{"containers":[{}]}}}' \
		"$(owned 2 a.org/v1 1)"
	put pods/shop/db-0 v1 Pod '"spec":{"containers":[{}]}' "$(owned 4 apps/v1 2)"
	put services/endpoints/shop/web v1 Endpoints '"subsets":[{"addresses":[{"ip":"taken"}]}]'
	put pods/shop/nfs v1 Pod '"spec":{"containers":[{}],"volumes":[{"nfs":{}}]}'
	put pods/shop/tool v1 Pod '"spec":{"containers":[{"args":["db.shop.svc"]}]}'
	save a.db
	undelete "${copy[@]}"
	[ "$(names)" = 'copy app data web tool' ]
	run ! grep -E 'taken|shop(:|$)' all.yml
	has 'namespace: shop2'
	[ "$(grep -c 'not copied' stderr)" = 6 ]
	grep 'pods/tool.*starts Pods' stderr
	grep 'pods/tool.*names a Service in shop' stderr
	undelete "${copy[@]}" ingress/www
	[ "$(names)" = 'copy www' ]
	undelete "${copy[@]}" store/main
	[ "$(names)" = 'copy db main' ]
	grep 'www.*not copied' stderr
	undelete ./a.db -n shop --exclude pv
	grep 'patch pv taken.*Retain' stderr
	grep 'volumes are excluded' stderr
	run ! grep claimRef stderr
	run -4 undelete "${copy[@]}" secret/sh.helm.release.v1.web.v1
	run -6 undelete "${copy[@]}" secret/none
	run -2 undelete "${copy[@]}" -n other
	run -2 undelete ./a.db -n shop --to-namespace shop
	run -2 undelete ./a.db -n shop --to-namespace a/b
}
