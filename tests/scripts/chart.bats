#!/usr/bin/env bats
# The Helm chart renders what its values describe, and refuses values that would
# look like a working backup.  tests/lab/chart*.bats install it.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

setup() {
	load ../common
	load ../chart
	bats_require_minimum_version 1.5.0
	chart_setup
	root=$chart/../../..
	cd "$BATS_TEST_TMPDIR" || return 1
	key=$(age-keygen 2>/dev/null | age-keygen -y)
	cat >values.yaml <<-END
	secrets: [{name: lifeboat}]
	config:
	  endpoints: http://etcd:2379
	  recipients: $key
	  signing_key_file: /etc/lifeboat/signing.key
	  destinations: [{url: "s3://backups/prod"}, {name: nas, url: /mnt/nas}]
	volumes: [{name: nas, nfs: {server: nas, path: /etcd}}]
	volumeMounts: [{name: nas, mountPath: /mnt/nas}]
	END
}

query() { chart_render -f values.yaml "${@:3}" 2>/dev/null | chart_query "$1" "$2"; } # KIND FILTER OPTION...

refuses() { # MESSAGE OPTION...
	run -1 chart_render "${@:2}"
	echo "$output"
	[[ $output == *"$1"* ]]
}

@test "the plain manifests are generated from the chart" {
	"$root/scripts/manifests" --check
}

@test "the chart has the program's version, and passes the linter of each Helm" {
	local version

	version=$(sed -n 's/^#define LIFEBOAT_VERSION "\(.*\)"/\1/p' "$root/lib/util/base/version.h")
	[ "$(grep -cxE "(appV|v)ersion: $version" "$chart/Chart.yaml")" -eq 2 ]
	for helm in "${helms[@]}"; do
		"$helm" lint --strict "$chart" -f values.yaml --set mode=Deployment
	done
}

@test "the daemon accepts the configuration of each mode" {
	for mode in DaemonSet Deployment CronJob; do
		query ConfigMap '.data[]' --set mode=$mode,config.node_files=false \
			--set config.retention.count=1000000 >$mode.yml
		"$root/build/lifeboat" daemon run --config $mode.yml --print-config >/dev/null
	done
	grep -x 'node_files: "off"' DaemonSet.yml
	grep -x 'node: lifeboat' Deployment.yml
	grep -xF 'cron: 0 */6 * * *' CronJob.yml
}

@test "the manual's values are valid" {
	source "$root/tests/etcd/pages.sh"
	step 2 docs/in-cluster.md 'Install the chart' >nodes.yaml
	step 1 docs/in-cluster.md 'Back up an etcd behind a Service' >service.yaml
	step 1 docs/restore-etcd.md 'Restore a StatefulSet' >restore.yaml
	for files in nodes.yaml service.yaml,restore.yaml; do
		chart_render -f $files --set "config.recipients=$key" |
			chart_query ConfigMap '.data[]' >c.yml
		grep s3://backups c.yml
		"$root/build/lifeboat" daemon run --config c.yml --print-config >/dev/null
	done
}

@test "the schema has every value, and refuses unknown ones" {
	[ "$({ echo 'kind: Values'; cat "$chart/values.yaml"; } |
		chart_query Values 'keys - ["kind"] | .[]')" = \
		"$(jq -r '.properties | keys - ["enabled", "global"] | .[]' "$chart/values.schema.json")" ]
	refuses nodeselector --set nodeselector.a=b
	refuses mode --set mode=StatefulSet
	refuses preset --set preset=k0s
	refuses relative --set hostPaths.relative=File
	refuses url --set 'config.destinations[0].name=a'
}

@test "values that would lose or expose backups are refused" {
	refuses 'set config.recipients' -f values.yaml --set config.recipients=
	refuses 'would not be signed' -f values.yaml --set config.signing_key_file=
	chart_render -f values.yaml --set config.signing_key_file=,allowUnsigned=true >/dev/null
	refuses 'requires config.endpoints' --set mode=Deployment
	refuses 'deleted with the pod' --set mode=CronJob,config.endpoints=etcd:2379
	for url in /var/tmp file:///var/tmp /mnt/nas2 /mnt/nas/../other; do
		refuses 'deleted with the pod' -f values.yaml --set "config.destinations[1].url=$url"
	done
	refuses 'deleted with the pod' -f values.yaml --set-json 'volumes=[{"name": "nas", "emptyDir": {}}]'
	chart_render -f values.yaml --set 'config.destinations[1].url=/mnt/nas/etcd/' >/dev/null
	refuses 'age private key' -f values.yaml --set config.recipients=AGE-SECRET-KEY-1ABC
	refuses mode -f values.yaml --set mode=null
	refuses 'has no metrics' -f values.yaml --set mode=CronJob,monitoring.alerts=true
	refuses 'remove config.dir' --set config.dir=/backups
	refuses 'values under cronJob' --set mode=CronJob,config.endpoints=http://e:1,config.interval=1h
	refuses 'set config.ping_url_file' --set config.ping_url=https://example.com/a
}

@test "a changed configuration restarts the pods" {
	local sum='.spec.template.metadata.annotations["checksum/config"]'

	for mode in DaemonSet Deployment; do
		[ "$(query $mode "$sum" --set mode=$mode)" != \
			"$(query $mode "$sum" --set mode=$mode,config.interval=1h)" ]
	done
}

@test "values replace the preset's nodes and host paths" {
	local spec='.spec.template.spec | (.nodeSelector | keys[]), .volumes[].hostPath.path // empty'

	run -0 query DaemonSet "$spec" --kube-version 1.34.0
	[[ $output == *control-plane*/var/lib/kubelet/instance-config.yaml* ]]
	run -0 query DaemonSet "$spec" --set preset=k3s,nodeSelector.backup=yes \
		--set hostPaths./var/lib/rancher/k3s/server=None,hostPaths./srv/server=Directory
	[[ $output == backup*/srv/server* && $output != *rancher* && $output != *node-role* ]]
	[ "$(query DaemonSet '[.. | .hostPath? // empty | .type // "none"] | unique[]' \
		--set preset=talos)" = none ]
	[ "$(query Role '.rules[].resourceNames[]' --set preset=openshift)" = privileged ]
	[ "$(query Deployment .spec.template.spec.securityContext.runAsUser \
		--set preset=openshift,mode=Deployment)" = null ]
}

@test "the packaged chart has the alerts and the dashboard" {
	"$helm" package "$chart"
	chart=$(echo lifeboat-*.tgz)
	[ "$(query PrometheusRule '.spec.groups[].rules[].alert' --set monitoring.alerts=true)" = \
		"$(sed -n 's/.*- alert: //p' "$root/share/prometheus/lifeboat.rules.yml")" ]
	[ "$(query ConfigMap '.data["lifeboat.json"] // empty | fromjson | tojson' \
		--set monitoring.dashboard=true)" = "$(jq -r tojson "$root/share/in-cluster/dashboard.json")" ]
}

@test "the tests check every destination, and fail without one" {
	local commands='.spec.containers[].command[1:] | join(" ")'

	[ "$(query Pod "$commands")" = "daemon check --require-etcd
status
status --destination=s3://backups/prod
status --destination=nas" ]
	read -ra last < <(query Pod "$commands" --set-json 'config.destinations=[]' | tail -n 1)
	query ConfigMap '.data[]' --set-json 'config.destinations=[]' >c.yml
	run -2 "$root/build/lifeboat" "${last[@]}" --config c.yml
	[[ $output == *"unknown destination"* ]]
}

@test "a restore is only rendered, and gives all members the same data" {
	local restore=(--set 'mode=Deployment,restore.statefulSet=etcd,restore.user=1001'
		--set-string 'restore.peerURL=http://{name}.etcd:2380')

	[ "$(query Pod '.spec.initContainers[].command[]' "${restore[@]}" -s templates/restore.yaml \
		--set-json 'restore.args=["--revision", 12345678901]' |
		sort | uniq -c | grep -cE '^ *3 (--safe-revision=|--initial-cluster=|12345678901$)')" -eq 3 ]
	refuses "only for 'helm template'" -f values.yaml "${restore[@]}" --is-upgrade
	refuses restore.user -f values.yaml --set restore.statefulSet=etcd
}

@test "a restore keeps the old data, and refuses the wrong data directory" {
	mkdir -p data/member/old lifeboat-new-7/member/new
	run -1 sh "$chart/files/swap.sh" . 7
	[[ $output == *"etcd's data is in 'data'"* ]]
	[ -d data/member/old ]
	sh "$chart/files/swap.sh" data 7
	[ "$(echo ./*/member/*)" = "./data/member/new ./lifeboat-old-7/member/old" ]
	# The volume was replaced, or the data was lost.
	rm -r data
	mkdir -p lifeboat-new-8/member/new
	sh "$chart/files/swap.sh" data 8
	[ -d data/member/new ]
}
