#!/usr/bin/env bats
# Cluster commands of the unpacked tarball, against the mock hosts.
# shellcheck disable=SC2154  # set by run and mock/hosts.bash

load ../scripts/mock/hosts

@test "the agents in each host's image run, and ldd is not needed" {
	local -A qemu=([amd64]=qemu-x86_64 [arm64]=qemu-aarch64)
	local d=$BATS_TEST_TMPDIR

	tar -xzf "$root"/build/dist/release/*-"$(dpkg --print-architecture)".tar.gz \
		-C "$d" --strip-components=1
	make_foreign "$h2"
	compgen -G "$d/lifeboat-*-$foreign" || skip "$foreign was not built"
	mkdir "$MOCK_DIR/images" "$d"/{path,local,foreign}
	ln -s /bin/false "$d/path/ldd"
	PATH=$d/path:$PATH run -0 "$d/lifeboat" restore cleanup
	tar -xf "$MOCK_DIR/images/$h1.tar" -C "$d/local"
	tar -xf "$MOCK_DIR/images/$h2.tar" -C "$d/foreign"
	run -2 "$d/local/usr/bin/lifeboat-onhost"
	[ "$output" = "this is an internal helper of lifeboat" ]
	run -2 "${qemu[$foreign]}" "$d/foreign/usr/bin/lifeboat-onhost"
	[ "$output" = "this is an internal helper of lifeboat" ]
}
