# shellcheck shell=bash disable=SC2034,SC2154
# Builds the images as archives for `docker load`. This needs neither a registry
# nor Docker: an archive consists of layer tar files and two JSON files.

# The base layer of the larger images.
image_base() { # DIR
	debian "$1" iptables conntrack ethtool iproute2 procps ca-certificates \
		netcat-openbsd socat nginx-light libnginx-mod-stream
}

# Pack a directory as the layer $work/NAME.tar.
layer() { # NAME DIR
	tar --sort=name --numeric-owner --mtime=@0 -C "$2" -cf "$work/$1.tar" .
}

# Write the archive of an image into $out.
image() { # NAME:TAG CONFIG LAYER...
	local d=$work/image name=$1 config=$2 l sums=()

	shift 2
	mkdir "$d"
	for l; do
		[ -e "$work/$l.sum" ] ||
			sha256sum <"$work/$l.tar" | cut -d' ' -f 1 >"$work/$l.sum"
		ln "$work/$l.tar" "$d/$l.tar"
		sums+=("sha256:$(cat "$work/$l.sum")")
	done
	jq -n --argjson config "$config" '{
		architecture: $arch, os: "linux", created: "2000-01-01T00:00:00Z",
		config: ({Env: ["PATH=" + $path]} + $config),
		rootfs: {type: "layers", diff_ids: $ARGS.positional}}' \
		--arg path /usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
		--arg arch "$(dpkg --print-architecture)" \
		--args "${sums[@]}" >"$d/config.json"
	jq -n '[{Config: "config.json", RepoTags: [$name],
		Layers: $ARGS.positional}]' --arg name "lifeboat-lab/$name" \
		--args "${@/%/.tar}" >"$d/manifest.json"
	tar -C "$d" -cf "$out/${name/:/-}.tar" manifest.json config.json \
		"${@/%/.tar}"
	rm -r "$d"
}

images() { # DIR
	local out=$1 work=$1/work x=$1/work/x etcd lib k

	mkdir -p "$work"/{small,etcd/usr/local/bin} \
		"$work"/{pause,cni/opt/cni/bin,rke/opt/rke-tools,rke/usr/bin}
	unpack "$work" busybox-static containernetworking-plugins libc6
	layer base "$base"

	# Use busybox's own version of libc, because it loads parts of it.
	mkdir -p "$work"/small/{bin,etc,tmp,lib64,lib/x86_64-linux-gnu}
	cp "$x/bin/busybox" "$work/small/bin"
	"$x/bin/busybox" --list | while read -r lib; do
		[ "$lib" = busybox ] || ln -s busybox "$work/small/bin/$lib"
	done
	for lib in ld-linux-x86-64.so.2 libc.so.6 libpthread.so.0 libresolv.so.2 \
		libdl.so.2; do
		cp -L "$x/lib/x86_64-linux-gnu/$lib" \
			"$work/small/lib/x86_64-linux-gnu"
	done
	ln -s ../lib/x86_64-linux-gnu/ld-linux-x86-64.so.2 "$work/small/lib64"
	echo root:x:0:0:root:/:/bin/sh >"$work/small/etc/passwd"
	echo root:x:0: >"$work/small/etc/group"
	layer small "$work/small"
	image busybox:1.35 '{"Cmd": ["sh"]}' small

	"$("$here/../../scripts/compiler")" -Os -s -static -o "$work/pause/pause" \
		"$here/image/pause.c"
	layer pause "$work/pause"
	image pause:3.2 '{"Entrypoint": ["/pause"]}' pause

	while read -r etcd lib; do
		cp "$lib"/etcd* "$work/etcd/usr/local/bin"
		layer etcd "$work/etcd"
		image "etcd:v$etcd" '{"Cmd": ["/usr/local/bin/etcd"]}' small etcd
		rm "$work"/etcd.{tar,sum} "$work"/etcd/usr/local/bin/*
	done < <("$tree/scripts/etcd-versions" | grep -E '^3\.(4\.|5\.16 )')

	cp "$x"/usr/lib/cni/{bridge,host-local,loopback,portmap} \
		"$work/cni/opt/cni/bin"
	layer cni "$work/cni"
	image cni:v1.1.1 '{"Cmd": ["sh", "-c",
		"cp /opt/cni/bin/* /host/opt/cni/bin/"]}' small cni

	image nginx:v1 '{"Cmd": ["nginx", "-g", "daemon off;"]}' base

	cp "$here"/image/{entrypoint.sh,keep-kernel} "$work/rke/opt/rke-tools"
	cp "$here/image/nginx-proxy" "$work/rke/usr/bin"
	layer rke "$work/rke"
	image rke-tools:v1 '{"Cmd": ["bash"], "Volumes": {"/opt/rke-tools": {}}}' \
		base rke

	mkdir -p "$work/coredns"
	cp "$coredns/coredns" "$work/coredns"
	layer coredns "$work/coredns"
	image coredns:1.8.4 '{"Entrypoint": ["/coredns"]}' small coredns

	for k in "${kubes[@]}"; do
		mkdir -p "$work"/hyperkube/usr/{bin,local/bin}
		cp "$k"/kube* "$work/hyperkube/usr/bin"
		ln -s ../../bin/kube-proxy "$work/hyperkube/usr/local/bin"
		layer hyperkube "$work/hyperkube"
		image "hyperkube:v${k##*/}" '{"Cmd": ["bash"]}' base hyperkube
		rm -r "$work/hyperkube" "$work"/hyperkube.{tar,sum}
	done
	rm -r "$work"
}

have_images() { # -> $images
	have_kubernetes
	once image-base "$(digest image_base debian)" image_base
	base=$built
	once coredns "$(digest coredns)" coredns
	coredns=$built
	once images "$(digest layer image images "$here"/image/* \
		"$base" "$coredns" "${kubes[@]}")" images
	images=$built
}

lab_images() {
	have_images
	ls "$images"/*.tar
}

# ---- a Docker data directory with all images loaded

docker_folder() { # DIR
	local h=t tar

	mkdir -p "$live" "$disks"
	host_disk $h
	host_boot $h
	host_wait $h
	for tar in "$images"/*.tar; do host_enter $h docker load <"$tar"; done
	# Pod images, for kubelets that use containerd.
	for tar in pause busybox coredns; do
		host_enter $h ctr -n k8s.io images import - <"$images/$tar"-*.tar
	done
	# kubeadm expects a separate image for each component.
	for tar in "$images"/hyperkube-v1.3*.tar; do
		host_enter $h ctr -n k8s.io images import - <"$tar"
		tar=${tar##*-}
		host_enter $h ctr -n k8s.io images tag \
			docker.io/lifeboat-lab/{hyperkube,kube-{apiserver,controller-manager,scheduler,proxy}}:"${tar%.tar}"
	done
	host_enter $h ctr -n k8s.io images import - <"$images/etcd-v3.5.16.tar"
	# shellcheck disable=SC2016  # expanded on the host
	host_enter $h sh -c 'for p in dockerd containerd; do
		pkill -x $p; while pidof $p; do sleep 0.1; done; done'
	host_kill $h
	rm "$disks/$h/docker/engine-id"         # unique per host
	mv "$disks/$h/docker" "$1/docker"
	mv "$disks/$h/containerd" "$1/containerd"
	rm -rf "${disks:?}/$h"
}

have_docker() { # -> $docker
	have_images
	once docker "$(digest docker_folder "$images" "$root")" docker_folder
	docker=$built/docker
}
