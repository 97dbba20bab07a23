# shellcheck shell=bash disable=SC2154
# Helpers that install the container image and the Helm chart.  Source this after
# cluster.bash.  Set LAB_IMAGE to use an image that is already built.

find_image() {
	if [ -z "${LAB_IMAGE-}" ]; then
		"$root/scripts/dist" amd64 >&2
		LAB_IMAGE=$(echo "$root"/build/dist/release/lifeboat-[0-9]*-linux-amd64.oci.tar)
	fi
	export LAB_IMAGE
}

import_image() { "$lab" ssh "root@$1" ctr -n k8s.io images import - <"$LAB_IMAGE"; } # HOST

# Put Helm, a current kubectl and the packaged chart into the current directory.
package_chart() { # HELM_MAJOR_VERSION
	mkdir bin
	cp "$("$root/scripts/helm-versions" | sed -n "s/^$1\.[^ ]* //p")" bin/helm
	cp "$("$root/scripts/kube-versions" --list | sed -n 's/^1\.34\.3 //p')/kubectl" bin
	bin/helm package "$root/share/chart/lifeboat" >&2
}

as_admin() { # SCRIPT
	"$lab" run env KUBECONFIG=admin.conf HELM_{CACHE,CONFIG,DATA}_HOME="$PWD/helm" \
		bash -eu -c "PATH='$PWD/bin:$root/build':\$PATH; set -x; $1"
}

# Adapt the manual's values, on standard input, to the lab.
write_values() { # DESTINATION_SETTING...
	{
		sed "s/age1\.\.\./$(age-keygen -y backup.key)/; s|registry.example.com/||"
		printf '      %s\n' "$@"
	} >values.yaml
}

# Check that only the signer in backup.key is accepted for the newest backup.
is_signed() { # SNAPSHOT [OPTION...]
	rm -f other.key other-signing.key
	lifeboat key create --identity other.key --signing-key-file other-signing.key
	grep '^# lifeboat signer: ' backup.key
	expect 0 ls "$@" --identity backup.key
	{ grep '^# lifeboat signer: ' other.key; grep -v '^#' backup.key; } |
		install -m 600 /dev/stdin mixed.key
	run ! lifeboat ls "$@" --identity mixed.key
	echo "$output"
	[[ $output == *signed* ]]
}
