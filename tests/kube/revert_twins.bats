#!/usr/bin/env bats
# `revert` of a whole application, deployed with kubectl or Helm: the next
# release must give the same objects and field managers as in a twin.
# shellcheck disable=SC2154,SC1091

load undelete.bash
load twins.bash

revision() { etcd_ctl_at a put /mark x -w json | jq .header.revision; }

edits_are_reverted() { # APP
	local good

	good=$(revision)
	k -n "$1" patch configmap/settings -p '{"data": {"debug": null, "version": "bad", "wrong": "1"}}'
	k -n "$1" set image statefulset/db db=db:bad
	k -n "$1" set env statefulset/db DEBUG- WRONG=1
	k -n "$1" patch "stores.$1.example.org/main" --type=merge -p '{"spec": {"size": 9}}'
	k patch "clusterrole/$1" -p '{"rules": []}'
	twins_recorded
	lifeboat revert -n "$1" --revision "$good" --apply --yes
	lifeboat revert "stores.$1.example.org/main" "clusterrole/$1" -n "$1" --revision "$good" --apply --yes
	twins_equal "$1"
}

objects() { twins_state "$1" | grep -v '^\['; }
objects_differ() { diff -U 6 <(objects "${1%%-*}-twin") <(objects "$1"); }

# Only Helm's own history may differ from the twin's afterwards.
upgrade_is_rolled_back() { # APP
	local good rollback

	good=$(revision)
	twins_deploy "$1" 3
	twins_recorded
	run -0 lifeboat revert -n "$1" --revision "$good" --apply --yes
	echo "$output"
	[[ $output == *"skip configmaps/settings in namespace $1: its Helm release app has a new revision"* ]]
	[[ $output == *"skip secrets/sh.helm.release.v1.app.v2"* && $output == *"nothing to revert"* ]]
	run -4 lifeboat revert secret/sh.helm.release.v1.app.v2 -n "$1" --revision "$good" --apply --yes
	run -0 lifeboat revert configmap/settings -n "$1" --revision "$good" --apply --yes
	[ "$(k -n "$1" get configmap/settings -o 'jsonpath={.data.version}')" = 2 ]
	read -ra rollback < <(grep '^  helm ' <<<"$output")
	[ "${rollback[*]}" = "helm rollback app 2 -n $1" ]
	twins_run_helm "$1" "${rollback[@]:1}"
	twins_deploy "$1" 4
	twins_deploy "${1%%-*}-twin" 4
	until_prints '' objects_differ "$1"
}

@test "after a revert, the next release equals that of a twin" {
	local version methods method apps

	long "revert.bats compares with a twin too"
	for version in $(kube_newest | sed -n '1p;$p' | uniq); do
		mkdir "$BATS_TEST_TMPDIR/$version"
		cd "$BATS_TEST_TMPDIR/$version"
		methods=$(twins_methods "$version")
		apps=()
		for method in $methods; do apps+=("$method"-{app,twin}); done
		twins_start "$version" "${apps[@]}"
		for method in $methods; do
			echo "== $method on Kubernetes $version"
			edits_are_reverted "$method-app"
			twins_deploy "$method-app" 2
			twins_deploy "$method-twin" 2
			twins_equal "$method-app"
			[[ $method != helm* ]] || upgrade_is_rolled_back "$method-app"
		done
		twins_stop
	done
}
