# shellcheck shell=bash disable=SC2034,SC2154
# The programs of Kubernetes: the oldest version that the tests' cluster runs, and
# those that LAB_KUBERNETES names, for upgrades.  The first is the lab's kubectl.
kube_versions=${LAB_KUBERNETES:-1.20.3 1.30.3 1.31.4 1.32.3 1.33.4 1.34.3}

coredns() { # DIR
	MAMBA_ROOT_PREFIX=$1/root CONDA_PKGS_DIRS=$1/packages micromamba create \
		-y -q --no-deps -p "$1/env" -c conda-forge coredns=1.8.4
	mv "$1/env/bin/coredns" "$1"
	rm -rf "$1"/{root,packages,env}
}

have_kubernetes() { # -> $kubernetes, the folder of the first, and $kubes of all
	local all v

	# shellcheck disable=SC2086  # a list of words
	all=$("$tree/scripts/kube-versions" --hosts $kube_versions) ||
		die 1 "Kubernetes $kube_versions cannot be had"
	kubes=()
	for v in $kube_versions; do
		kubes+=("$(awk -v v="$v" '$1 == v { print $2 }' <<<"$all")")
	done
	kubernetes=${kubes[0]}
}

# What the packages kubeadm and kubelet bring to a host that runs systemd.  The
# programs lie in a folder that it has from the machine.
host_install() { # NAME VERSION
	local k into=$disks/$1/containerd/packages

	have_kubernetes
	for k in "${kubes[@]}" ''; do [ "${k##*/}" != "$2" ] || break; done
	[ -n "$k" ] || die 2 "the lab has Kubernetes $kube_versions, not '$2'"
	mkdir -p "$into"
	cp -lf "$k"/{kubelet,tools/kubeadm} "$into" 2>/dev/null ||
		cp -f "$k"/{kubelet,tools/kubeadm} "$into"
	host_enter "$1" sh -e <"$here/kubeadm-packages"
}
