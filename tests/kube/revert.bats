#!/usr/bin/env bats
# After `revert`, the next deployment must behave as it does in a twin namespace
# that had no accident.
# shellcheck disable=SC2154,SC1091

load revert.bash

overwritten_secret() {
	local good

	deploy_with_twin shop
	good=$(revision)
	set_password shop wrong1
	set_password shop wrong2
	recorded

	revert 0 secret/db -n shop
	[ "$(grep -c ' update .*secrets/db' <<<"$output")" -eq 2 ]
	revert 0 secret/db -n shop --revision "$good"
	says 'revert secrets/db in namespace shop' 'data.password: (hidden)' \
		'kubectl rollout restart deployments web -n shop'
	lacks "$(printf right1 | base64)"
	revert 0 secret/db -n shop --revision "$good" --apply --yes --dry-run
	[ "$(password shop)" = wrong2 ]

	revert 0 secret/db -n shop --revision "$good" --apply --yes
	[ "$(password shop)" = right1 ]
	lacks 'saved the live version'
	recorded
	follow 'lifeboat revert'
	[ "$(password shop)" = wrong2 ]
	revert 0 secret/db -n shop --revision "$good" --apply --yes --json
	jq -e '.applied and (.undo | length == 1) and (.objects[0] | .state == "reverted"
		and .fields == [{path: "data.password", change: "changed", hidden: true}])' \
		< <(sed -n '/^{/,$p' <<<"$output")
	revert 0 secret/db -n shop --revision "$good" --apply --yes
	says 'nothing to revert'
	next_deployment_equals_twin shop
}

# Each value is also valid base64.  The Secret is named after its map.
apply_secret() { # data|stringData MANAGER KEYS [OPTION]
	k -n default apply --server-side --field-manager "$2" "${@:4}" -f - <<-END
	apiVersion: v1
	kind: Secret
	metadata: {name: ${1,,}}
	$1: {$3}
	END
}

a_forced_apply_keeps_no_field() {
	local map good bad

	for map in data stringData; do
		apply_secret $map pipeline 'user: same, password: good, token: same'
		good=$(revision)
		apply_secret $map oops 'user: same, password: oops, extra: oops' --force-conflicts
		bad=$(revision)
		apply_secret $map later 'token: same' --force-conflicts
		recorded
		revert 0 "secret/${map,,}" -n default --revision "$good" --to-revision "$bad" \
			--apply --yes
		run -1 apply_secret $map other 'password: next'
		says 'conflict with "pipeline"'
		run -1 apply_secret $map pipeline 'token: next'
		says 'conflict with "later"'
		apply_secret $map pipeline 'user: next, password: next, extra: next'
	done
}

# The accident changes the image, and adds and removes a variable.
accident() { # NAMESPACE
	k -n "$1" set image deployment/web c=web:bad
	k -n "$1" set env deployment/web DEBUG- WRONG=1
	set_value "$1" app bad version
	k -n "$1" create configmap new
}

later_changes_survive() {
	local start end space

	deploy_with_twin client
	deploy_with_twin server
	start=$(date +%FT%T.%3N%:z)
	sleep 0.1
	accident client
	accident server
	sleep 0.3
	end=$(date +%FT%T.%3N%:z)
	sleep 0.1
	for space in {client,server}{,-twin}; do
		k -n "$space" scale deployment/web --replicas=2
		set_value "$space" app later
		# Without field managers, a list of containers is one field.
		! has_managers || k -n "$space" set env deployment/web LATER=1
	done
	recorded
	revert 0 -n client -n server --at "$start" --until "$end" --apply --yes
	says 'reverted 4 of 4' 'skip configmaps/new in namespace client: it was created since' \
		'the period ends at revision'
	k -n client get configmap/new
	next_deployment_equals_twin client
	next_deployment_equals_twin server
}

a_conflict_stops_every_write() {
	local good bad

	deploy_with_twin hotfix
	good=$(revision)
	accident hotfix
	bad=$(revision)
	k -n hotfix set image deployment/web c=web:hotfix
	recorded
	revert 4 configmap/app deploy/web -n hotfix --revision "$good" --to-revision "$bad" --apply --yes
	says '! spec.template.spec.containers[name=c].image' 'nothing was changed'
	[ "$(field hotfix configmap/app .data.version)" = bad ]
	revert 0 -l app=web -n hotfix --revision "$good" --to-revision "$bad" --apply --yes --skip-conflicts
	[ "$(field hotfix configmap/app .data.version)" = 1 ]
	[ "$(field hotfix deploy/web '..env[*].name')" = 'PORT WRONG' ]

	# The second output follows the plan, and comes between the two writes.
	recorded
	touch killed.out
	strace -qq -o /dev/null -P "$PWD/killed.out" -e inject=write:signal=KILL:when=2 \
		lifeboat revert deploy/web -n hotfix --revision "$good" "${from[@]}" --apply --yes >killed.out || true
	[ "$(field hotfix deploy/web ..image)" = web:1 ]
	revert 0 -n hotfix --revision "$good" --apply --yes
	says 'finish deployments/web'
	next_deployment_equals_twin hotfix
}

# Write lossy.conf, a kubeconfig with which each write loses its response once.
lose_responses() { # FAULT
	local url

	url=$(etcd_url a-api)
	[ ! -d lossy ] || etcd_kill lossy
	rm -rf lossy
	mkdir lossy
	etcd_run lossy - "$PWD/lossy" - \
		python3 "$BATS_TEST_DIRNAME/lossy_proxy.py" "${url##*:}" "$etcd_dir/a/pki" "$1"
	until_prints 0 succeeds test -s lossy/log
	sed "s|$url|https://127.0.0.1:$(head -n 1 lossy/log)|" "$KUBECONFIG" >lossy.conf
}

# The first revert writes only a Deployment, whose status changes at once.  The
# second only removes a key from the ConfigMap, which leaves no field manager.
revert_with_lost_responses() { # NAMESPACE FAULT
	local good bad kinds

	k -n "$1" autoscale deployment/web --min=1 --max=9
	good=$(revision)
	k -n "$1" scale deployment/web --replicas=0
	set_value "$1" app extra
	set_password "$1" wrong
	bad=$(deployed "$1")
	for kinds in deployments deployments,configmaps,secrets; do
		recorded
		lose_responses "$2"
		revert 0 $kinds -n "$1" --revision "$good" --apply --yes --kubeconfig lossy.conf
		grep '^PUT .*/deployments/web' lossy/log
		recorded
		follow 'lifeboat revert'
		diff <(echo "$bad") <(deployed "$1")
	done
	revert 0 -n "$1" --revision "$good" --apply --yes
}

undelete_with_lost_responses() { # NAMESPACE FAULT
	local good addresses='.spec.clusterIP}{..nodePort' old

	k -n "$1" create -f - <<-END
	{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "empty"}}
	{"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web", "ownerReferences": [{"name": "web",
	 "apiVersion": "apps/v1", "kind": "Deployment", "uid": "$(field "$1" deploy/web .metadata.uid)"}]},
	 "spec": {"type": "NodePort", "ports": [{"port": 80}]}}
	{"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": "$1"}, "spec": {
	 "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/none"},
	 "claimRef": {"namespace": "$1", "name": "data", "uid": "old"}}}
	{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
	 "accessModes": ["ReadWriteOnce"], "volumeName": "$1", "resources": {"requests": {"storage": "1Gi"}}}}
	END
	old=$(field "$1" service/web "$addresses")
	good=$(revision)
	k -n "$1" patch pvc/data -p '{"metadata": {"finalizers": null}}'
	k -n "$1" delete deployment/web configmap/empty service/web pvc/data
	recorded
	lose_responses "$2"
	run lifeboat undelete -n "$1" --revision "$good" "${from[@]}" --apply --yes --kubeconfig lossy.conf
	echo "$output"
	[ "$status" -eq 0 ]
	says 'restored 4 of 4' "rebound persistentvolumes/$1"
	lacks 'allocates another'
	[ "$(grep -c '^POST' lossy/log)" -eq 4 ]
	[ "$(field "$1" service/web "$addresses")" = "$old" ]
	[ "$(field "$1" service/web '..ownerReferences[*].uid')" = "$(field "$1" deploy/web .metadata.uid)" ]
}

lost_responses() {
	local fault

	for fault in close ${LIFEBOAT_LONG:+truncate 504}; do
		deploy_with_twin "lost-$fault"
		revert_with_lost_responses "lost-$fault" "$fault"
		undelete_with_lost_responses "lost-$fault" "$fault"
		next_deployment_equals_twin "lost-$fault"
	done
	etcd_kill lossy
}

@test "the next deployment notices no accident, and later changes survive" {
	each_version overwritten_secret a_forced_apply_keeps_no_field \
		later_changes_survive a_conflict_stops_every_write lost_responses
}
