# shellcheck shell=bash disable=SC2034,SC2154
# The Kubernetes binaries: the oldest version that the tests run, and the ones
# to upgrade to. LAB_KUBERNETES overrides the list. The first provides kubectl.
kube_versions=${LAB_KUBERNETES:-1.20.3 1.30.3 1.31.4 1.32.3 1.33.4 1.34.3}

coredns() { # DIR
	MAMBA_ROOT_PREFIX=$1/root CONDA_PKGS_DIRS=$1/packages micromamba create \
		-y -q --no-deps -p "$1/env" -c conda-forge coredns=1.8.4
	mv "$1/env/bin/coredns" "$1"
	rm -rf "$1"/{root,packages,env}
}

have_kubernetes() { # -> $kubernetes, the first version's directory; $kubes, all
	local all v

	# shellcheck disable=SC2086  # a list of words
	all=$("$tree/scripts/kube-versions" --hosts $kube_versions) ||
		die 1 "cannot download Kubernetes $kube_versions"
	kubes=()
	for v in $kube_versions; do
		kubes+=("$(awk -v v="$v" '$1 == v { print $2 }' <<<"$all")")
	done
	kubernetes=${kubes[0]}
}

# Imitate the kubeadm and kubelet packages on a host that runs systemd. The
# binaries are in a directory that is bind-mounted from the machine.
host_install() { # NAME VERSION
	local k file into=$disks/$1/containerd/packages

	have_kubernetes
	for k in "${kubes[@]}" ''; do [ "${k##*/}" != "$2" ] || break; done
	[ -n "$k" ] || die 2 "the lab has Kubernetes $kube_versions, not '$2'"
	if is_machine "$1"; then
		# Not with tar, which fails if another lab links a file meanwhile.
		for file in "$k"/{kubelet,tools/kubeadm}; do
			host_enter "$1" install -D /dev/stdin \
				"/var/lib/containerd/packages/${file##*/}" <"$file"
		done
	else
		mkdir -p "$into"
		cp -lf "$k"/{kubelet,tools/kubeadm} "$into" 2>/dev/null ||
			cp -f "$k"/{kubelet,tools/kubeadm} "$into"
	fi
	host_enter "$1" sh -e <"$here/kubeadm-packages"
}
