#!/usr/bin/env bats
# Real API servers accept the manifests in share/in-cluster, and the controllers
# create the daemon's pods.  tests/lab/in_cluster.bats runs the pods.
# shellcheck disable=SC2154  # set by run and lib.sh

setup() {
	bats_require_minimum_version 1.5.0
	# shellcheck source=tests/kube/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	long "another API server"
	kube_setup
	build=$kube_root/${BUILD:-build}
	kube_start a "$(kube_versions | tail -n 1)" --controllers
}

teardown() { kube_teardown; }

get() { kube_ctl a -n lifeboat get "$1" -o json | jq -r "$2"; } # OBJECT FILTER

add_node() { # NAME LABELS
	kube_ctl a create -f - <<-END
	apiVersion: v1
	kind: Node
	metadata: {name: $1, labels: {$2}}
	spec: {taints: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]}
	END
}

# Define a resource of the Prometheus Operator, without its schema.
define() { # KIND
	kube_ctl a create -f - <<-END
	apiVersion: apiextensions.k8s.io/v1
	kind: CustomResourceDefinition
	metadata: {name: ${1,,}s.monitoring.coreos.com}
	spec:
	  group: monitoring.coreos.com
	  scope: Namespaced
	  names: {kind: $1, plural: ${1,,}s}
	  versions:
	  - {name: v1, served: true, storage: true, schema: {openAPIV3Schema:
	      {type: object, x-kubernetes-preserve-unknown-fields: true}}}
	END
	kube_ctl a wait --for condition=Established crd --all
}

@test "the DaemonSet gets a pod on each control plane node, which the PodMonitor selects" {
	add_node m1 'node-role.kubernetes.io/control-plane: ""'
	add_node w1 ''
	define PodMonitor
	define PrometheusRule
	run -0 kube_ctl a apply --validate=strict --warnings-as-errors \
		-f "$kube_root/share/in-cluster/lifeboat.yml" -f "$build/monitoring.yml"
	for _ in {1..300}; do
		[ "$(get pods '.items | length')" -eq 0 ] || break
		sleep 0.2
	done
	[ "$(get pods '.items[].spec.affinity | .. | .values? // empty | .[]')" = m1 ]
	[ "$(get pods '.items[].spec.volumes[].projected.defaultMode // empty')" -eq $((0400)) ]
	get configmap/lifeboat '.data["snapshotd.yml"]' >"$etcd_dir/c.yml"
	"$build/lifeboat" daemon run --config "$etcd_dir/c.yml" --print-config |
		grep -x "listen: \":$(get pods '.items[].spec.containers[].ports[].hostPort')\""

	[ "$(get podmonitor/lifeboat '.spec.selector.matchLabels | tojson')" = \
		"$(get daemonset/lifeboat '.spec.template.metadata.labels | tojson')" ]
	[ "$(get podmonitor/lifeboat '.spec.podMetricsEndpoints[].port')" = \
		"$(get pods '.items[].spec.containers[].ports[].name')" ]
	job=$(get pods ".items[].metadata.labels[\"$(get podmonitor/lifeboat .spec.jobLabel)\"]")
	get prometheusrule/lifeboat '.spec.groups[].rules[].expr' | grep "job=\"$job\""
	[ "$(get prometheusrule/lifeboat '.spec.groups[].rules[].alert')" = \
		"$(sed -n 's/.*- alert: //p' "$kube_root/share/prometheus/lifeboat.rules.yml")" ]
}

@test "the API server accepts the chart with every preset, and 'restricted' its other modes" {
	load ../chart
	chart_setup
	define PodMonitor
	define PrometheusRule
	kube_ctl a create namespace backups
	accepts() { # OPTION...
		chart_render --no-hooks "$@" >"$etcd_dir/all.yml"
		kube_ctl a apply --dry-run=server --validate=strict --warnings-as-errors \
			-f "$etcd_dir/all.yml"
	}
	# Kubernetes warns about the node label that OpenShift uses.
	for preset in $(jq -r '.properties.preset.enum[]' "$chart/values.schema.json"); do
		accepts --set "preset=$preset,nodeSelector.etcd=yes,monitoring.labels.release=prometheus" \
			--set=monitoring.{podMonitor,alerts,dashboard}=true
	done
	kube_ctl a label namespace backups pod-security.kubernetes.io/warn=restricted
	run ! accepts
	for mode in Deployment CronJob; do
		for preset in kubeadm openshift; do
			accepts --set "mode=$mode,preset=$preset,config.endpoints=etcd:2379" \
				--set existingClaim=backups,cronJob.timeZone=Europe/Oslo
		done
	done
}
