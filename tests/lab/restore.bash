# shellcheck shell=bash disable=SC2154
# The cluster of the restore*.bats files, with the RKE engine and a snapshot.

# One API server is enough here, and starts faster than three. Kubelets clear
# DiskPressure after five seconds instead of five minutes.
small_recipe() {
	recipe 3 1 | sed '/: m[23]}/s/controlplane, //
		s/^services:/&\n  kubelet: {extra_args: {eviction-pressure-transition-period: 5s}}/'
}

create_cluster() {
	load cluster
	"$lab" up --for $$ --masters 3 --workers 1 >&2
	cd "$BATS_FILE_TMPDIR" || return 1
	small_recipe >cluster.yml
	add_bucket
	provision up >&2
	kubectl create configmap before
	if [ -n "${LIFEBOAT_LONG-}" ]; then
		# Take a snapshot that does not contain the worker.
		kubectl delete node w1
		provision snapshot save --name older
		provision up >&2
	fi
	provision snapshot save --name one
	kubectl create configmap after
}

setup() {
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
}

# Check which ConfigMaps exist: "before" was created before the snapshot, and
# "after" after it.
has_configmaps() { # before | both
	local names

	names=$(kubectl get configmap before after --ignore-not-found -o name)
	echo "the API has: ${names//$'\n'/, }"
	case $1 in
	before) [ "$names" = configmap/before ] ;;
	both) [ "$names" = $'configmap/before\nconfigmap/after' ] ;;
	esac
}
