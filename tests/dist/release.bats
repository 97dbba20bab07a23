#!/usr/bin/env bats
# The files of `make dist`, on systems that have none of this machine's libraries.
# run and lib.sh set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup_file() {
	source "$BATS_TEST_DIRNAME/../etcd/lib.sh"
	etcd_setup
	export etcd_dir
	etcd_start one "$(etcd_installed | tail -n 1)" "$etcd_dir/etcd" --tls
	etcd_ctl_at one put /registry/configmaps/shop/prices '{"apiVersion": "v1",
		"kind": "ConfigMap", "metadata": {"name": "prices", "namespace": "shop"}}'
}

teardown_file() { etcd_teardown; }

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/../etcd/lib.sh"
	source "$BATS_TEST_DIRNAME/../etcd/pages.sh"
	source "$BATS_TEST_DIRNAME/../lab/packages.sh"
	[ "$(id -u)" -eq 0 ] || skip "chroot needs root"
	release=$etcd_root/build/dist/release
	version=$("$etcd_root/build/lifeboat" version | grep -oE '[0-9][^ ]*' | head -n 1)
	name=lifeboat-$version-linux-$(dpkg --print-architecture)
	top=$BATS_TEST_TMPDIR/root
	mkdir "$top"
	cp -r "$etcd_dir/etcd/pki" "$top"
	client=(--endpoints "$(etcd_url one)" --cert /pki/client.crt --key /pki/client.key)
	unset SSL_CERT_FILE TMPDIR
}

# Run a command in $top.  /proc is mounted only in the command's namespace.
inside() { # COMMAND...
	mkdir -p "$top/proc"
	unshare --mount --root="$top" --mount-proc "$@"
}

backs_up_and_restores() { # EXECUTABLE
	mkdir -p "$top/snapshots" "$top/var/tmp"
	run -0 inside "$1" snapshot save first --dir /snapshots "${client[@]}" \
		--cacert /pki/ca.crt
	run -0 inside "$1" snapshot verify /snapshots/first.tar.zst
	[[ $output == *verified* ]]
	run -0 inside "$1" ls /snapshots/first.tar.zst configmaps -n shop
	[[ $output == *prices* ]]
	run -0 inside "$1" restore data-dir /snapshots/first.tar.zst --data-dir /data
	[ -s "$top/data/member/snap/db" ]
}

@test "every file has a checksum, and every linked library has a notice" {
	local source

	cd "$release"
	sha256sum --quiet --check SHA256SUMS
	[ "$(cut -d' ' -f 3 SHA256SUMS | sort)" = \
		"$(find . -type f ! -name SHA256SUMS -printf '%P\n' | sort)" ]
	grep -q '^glibc ' "$name.libraries.txt"
	while read -r source; do
		grep -qxF "======== $source ========" THIRD-PARTY-NOTICES
	done <"$name.libraries.txt"
	grep -q 'GNU LESSER GENERAL PUBLIC LICENSE' THIRD-PARTY-NOTICES
}

@test "the executable and the source archive name this commit" {
	local commit

	commit=$("$etcd_root/scripts/version" --commit)
	[ "$("$release/$name" version)" = "lifeboat $version (commit $commit)" ]
	[ -e "$etcd_root/.git" ] || skip "this is not a git checkout"
	tar -xzf "$release/lifeboat-$version-source.tar.gz" -C "$top"
	[ "$("$top/lifeboat-$version/scripts/version" --commit)" = "${commit%-dirty}" ]
}

@test "each SBOM has the checksum of its file, and lists its packages" {
	local file sbom

	packages() { jq -r '.components[] | "\(.name) \(.version)"' "$1" | sort; }
	cd "$release"
	for file in "$name"{,.oci.tar,.tools.oci.tar}; do
		sbom=${file%.tar}.cdx.json
		echo "$(jq -r '.metadata.component.hashes[0].content' "$sbom")  $file" |
			sha256sum --check
		[ -z "$(sort "$name.libraries.txt" | comm -23 - <(packages "$sbom"))" ]
	done
	packages "$name.oci.cdx.json" | grep '^tzdata '
	[ "$(packages "$name.tools.oci.cdx.json" | grep -cE '^(etcd|openssh) ')" -eq 2 ]
}

@test "the tarball has the alert rules and the in-cluster manifests" {
	cmp "$release/lifeboat.rules.yml" "$etcd_root/share/prometheus/lifeboat.rules.yml"
	tar -xzOf "$release/$name.tar.gz" "$name/lifeboat.rules.yml" |
		cmp - "$release/lifeboat.rules.yml"
	tar -xzOf "$release/$name.tar.gz" "$name/in-cluster/lifeboat.yml" |
		cmp - "$etcd_root/share/in-cluster/lifeboat.yml"
	tar -tzf "$release/$name.tar.gz" "$name"/in-cluster/{monitoring.yml,dashboard.json}
}

@test "the packaged chart has this version, and renders like its source" {
	local helm chart=$release/lifeboat-$version.tgz
	local values=(--set 'monitoring.alerts=true,monitoring.dashboard=true')

	[ "$(tar -xzOf "$chart" lifeboat/Chart.yaml |
		grep -cxE "(version|appVersion): \"?$version\"?")" -eq 2 ]
	helm=$("$etcd_root/scripts/helm-versions" --list | sed -n '1s/^[^ ]* //p')
	[ -n "$helm" ] || skip "no Helm; run scripts/helm-versions"
	"$helm" template lifeboat "$chart" "${values[@]}" >"$top/packaged"
	"$helm" template lifeboat "$etcd_root/share/chart/lifeboat" "${values[@]}" |
		cmp - "$top/packaged"
	grep -q LifeboatDataLost "$top/packaged"
}

@test "the executable backs up and restores in an empty root directory" {
	cp "$release/$name" "$top/lifeboat"
	backs_up_and_restores /lifeboat
}

@test "the CA bundle of each distribution is found, and a missing one is reported" {
	local bundle save=(/lifeboat snapshot save --dir /snapshots "${client[@]}")

	cp "$release/$name" "$top/lifeboat"
	mkdir "$top/snapshots"
	run -1 inside "${save[@]}"
	[[ $output == *"this system has no CA bundle"* ]]
	[ -z "$(find "$top/snapshots" -name '*.tar.zst*')" ]
	SSL_CERT_FILE=/pki/ca.crt run -0 inside "${save[@]}" given
	SSL_CERT_FILE=/missing.pem run -2 inside "${save[@]}"
	[[ $output == */missing.pem* ]]
	for bundle in ssl/certs/ca-certificates.crt pki/tls/certs/ca-bundle.crt \
		ssl/ca-bundle.pem ssl/cert.pem; do
		install -D "$top/pki/other-ca.crt" "$top/etc/$bundle"
		run -1 inside "${save[@]}"
		[[ $output == *"only the system's CAs are trusted"* ]]
		cp "$top/pki/ca.crt" "$top/etc/$bundle"
		run -0 inside "${save[@]}" "${bundle//[\/.]/-}"
		rm "$top/etc/$bundle"
	done
}

@test "the tarball installs and runs on Debian 11, and ignores its NSS modules" {
	command -v debootstrap >/dev/null || skip "debootstrap is not installed"
	curl -fsI "$(mirror)dists/bullseye/Release" >/dev/null ||
		skip "the Debian mirror does not have Debian 11"
	unshare --mount debootstrap --variant=minbase \
		--include=libnss-myhostname,libnss-systemd bullseye "$top" "$(mirror)"
	printf '%s\n' 'hosts: files myhostname dns' 'passwd: files systemd' \
		'group: files systemd' >"$top/etc/nsswitch.conf"
	cp "$release/$name.tar.gz" "$top"
	inside sh -euc "$(step 2 docs/install.md 'Install on any Linux')"
	backs_up_and_restores /usr/local/bin/lifeboat

	inside lifeboat restore data-dir /snapshots/first.tar.zst --data-dir /owned \
		--owner daemon:daemon
	[ "$(stat -c %u "$top/owned")" -eq 1 ]
	run -2 inside lifeboat restore data-dir /snapshots/first.tar.zst \
		--data-dir /other --owner unknown:unknown
	# The new network namespace keeps the DNS query on this machine.
	run -1 inside unshare --net lifeboat snapshot save --dir /snapshots \
		--endpoints http://none.invalid:2379
	[[ $output == *"cannot resolve the host name"* ]]
}

@test "the RPM installs into an empty root, and removing it keeps the snapshots" {
	rpm --root "$top" --initdb
	rpm --root "$top" -i "$release/lifeboat-$version-1.$(uname -m).rpm"
	cmp "$release/$name" "$top/usr/bin/lifeboat"
	grep -q '^ExecStart=/usr/bin/lifeboat ' \
		"$top/usr/lib/systemd/system/lifeboat-snapshotd.service"
	[ "$(stat -c %a "$top/opt/rke/etcd-snapshots")" = 700 ]
	backs_up_and_restores /usr/bin/lifeboat
	run -0 inside /usr/bin/lifeboat-snapshotd save --name kept "${client[@]}" \
		--cacert /pki/ca.crt
	rpm --root "$top" -e lifeboat
	[ ! -e "$top/usr/bin/lifeboat" ]
	[ -s "$top/opt/rke/etcd-snapshots/kept.tar.zst" ]
}

@test "the image has the entry point, CAs, time zones and /var/tmp" {
	cd "$BATS_TEST_TMPDIR"
	mkdir layout
	tar -xf "$release/$name.oci.tar" -C layout
	[ "$(jq -r '.[].RepoTags[]' layout/manifest.json)" = "lifeboat-backup:$version" ]
	umoci unpack --image "layout:$version" bundle
	[ "$(jq -r '.process.args[]' bundle/config.json)" = /usr/bin/lifeboat ]
	mv "$top/pki" bundle/rootfs
	top=$PWD/bundle/rootfs
	[ "$(stat -c %a "$top/var/tmp")" = 1777 ]
	[ "$(grep -c '^-----BEGIN' "$top/etc/ssl/certs/ca-certificates.crt")" -gt 100 ]
	backs_up_and_restores /usr/bin/lifeboat
	run -0 inside /usr/bin/lifeboat daemon check --dir /snapshots "${client[@]}" \
		--cacert /pki/ca.crt --cron '0 3 * * *' --timezone Europe/Berlin
}

@test "the tools image runs a drill, and has ssh, a shell and the other executables" {
	local file

	cd "$BATS_TEST_TMPDIR"
	mkdir layout
	tar -xf "$release/$name.tools.oci.tar" -C layout
	[ "$(jq -r '.[].RepoTags[]' layout/manifest.json)" = "lifeboat-tools:$version" ]
	umoci unpack --image "layout:$version" bundle
	mv "$top/pki" bundle/rootfs
	top=$PWD/bundle/rootfs
	mknod -m 666 "$top/dev/null" c 1 3
	mknod -m 666 "$top/dev/urandom" c 1 9
	backs_up_and_restores /usr/bin/lifeboat
	PATH=/usr/bin run -0 inside lifeboat snapshot drill --dir /snapshots
	[[ $output == *"drill passed: etcd 3.5."* ]]
	PATH=/usr/bin run -0 inside sh -c 'ssh -G cp1 | grep -x "user root"'
	for file in "$release/lifeboat-$version"-linux-{amd64,arm64}; do
		[[ ! -e $file || $file == */"$name" ]] || cmp "$file" "$top/usr/bin/${file##*/}"
	done
}

@test "both architectures verify each other's snapshots and restore the same data" {
	local -A qemu=([amd64]=qemu-x86_64 [arm64]=qemu-aarch64)
	local arch program

	cd "$top"
	mkdir snapshots
	for arch in amd64 arm64; do
		program=$release/lifeboat-$version-linux-$arch
		[ -e "$program" ] || skip "$arch was not built"
		"${qemu[$arch]}" "$program" snapshot save $arch --dir snapshots \
			--endpoints "$(etcd_url one)" --cacert pki/ca.crt \
			--cert pki/client.crt --key pki/client.key
	done
	for arch in amd64 arm64; do
		program=("${qemu[$arch]}" "$release/lifeboat-$version-linux-$arch")
		run -0 "${program[@]}" snapshot verify snapshots/{amd64,arm64}.tar.zst
		[ "$(grep -c verified <<<"$output")" -ge 2 ]
		"${program[@]}" restore data-dir snapshots/arm64.tar.zst --data-dir $arch \
			--initial-cluster-token same
	done
	diff -r amd64/member arm64/member
}
