# shellcheck shell=bash
# setup() and the cluster.yml for a managed cluster on hosts without Docker.

setup() {
	load cluster
	load watch
	load kubeadm
	load lifeboat
	long "another cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

describe_without_docker() { # VERSION
	describe "$1" | sed '/hyperkube/d; /^load_balancer/d'
}
