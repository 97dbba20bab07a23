#!/usr/bin/env bats
# `lifeboat-onhost clean` and `install`, which delete and replace a host's files.
# `clean` runs in its own mount and PID namespaces.

setup() {
	host=$BATS_TEST_TMPDIR/host
	mkdir -p "$host"/{kubelet/pods/one,disk,elsewhere/deep}
	echo kept >"$host/disk/volume"
	touch "$host"/{kubelet/pods/one/file,elsewhere/deep/file}
	ln -s "$host/disk" "$host/kubelet/link"
	ln -s elsewhere "$host/linked"
}

clean() { # SETUP DIR...: SETUP runs in the namespaces first
	unshare --mount --pid --fork --mount-proc sh -euc "$1"'
		shift; exec "$@"' sh "$1" "$PWD/build/lifeboat-onhost" clean "${@:2}"
}

@test "the contents of a mount inside the directory are kept" {
	clean "mount --bind $host/disk $host/kubelet/pods/one" "$host/kubelet"
	[ ! -e "$host/kubelet" ]
	[ "$(cat "$host/disk/volume")" = kept ]
}

@test "a mount point and a symlink are emptied but kept" {
	clean "mount --bind $host/kubelet $host/kubelet" "$host/kubelet" \
		"$host/linked" "$host/missing"
	[ -z "$(ls -A "$host/kubelet")" ]
	[ -L "$host/linked" ]
	[ -z "$(ls -A "$host/elsewhere")" ]
	[ "$(cat "$host/disk/volume")" = kept ]
}

@test "a top-level directory is refused" {
	ln -s / "$host/root"
	run clean "mount -t tmpfs none /mnt; touch /mnt/file" /mnt "$host/root"
	[ "$status" -eq 2 ]
	[[ $output == *"refusing to remove the top-level directory '/mnt'"* ]]
}

@test "a spared directory is kept, under whatever path the tree has it" {
	ln -s kubelet/pods "$host/snapshots"
	touch "$host"/{kubelet/pods-old,elsewhere/data}
	clean "mount --bind $host/elsewhere/deep $host/disk" \
		--spare="$host"/{snapshots,disk,missing} "$host"/{kubelet,linked}
	[ -e "$host/snapshots/one/file" ]
	[ -e "$host/elsewhere/deep/file" ]
	[ "$(ls -A "$host/kubelet") $(ls -A "$host/elsewhere")" = "pods deep" ]
}

@test "a Secrets key that an installed file drops is kept in a copy" {
	stage=$BATS_TEST_TMPDIR/stage
	mkdir -p "$stage/ssl"
	for names in a 'a b' b; do
		echo 'resources: [{resources: [secrets], providers: [{aescbc: {keys: [' \
			"$(for name in $names; do
				printf '{name: %s, secret: %s},' "$name" "$(printf %32s "$name" | base64)"
			done)" ']}}]}]' >"$stage/ssl/encryption.yaml"
		build/lifeboat-onhost install "$stage" "$host"
	done
	cmp "$stage/ssl/encryption.yaml" "$host/ssl/encryption.yaml"
	[ "$(grep -c 'name: a.*name: b' "$host"/ssl/encryption.yaml.replaced-*)" = 1 ]
}
