# shellcheck shell=bash disable=SC2034,SC2154
# Debian packages from the machine's own mirror, and the cache directories that
# are built from them.
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

# Print a digest of shell function definitions, file contents and the names of
# cache directories, which already contain a digest.
digest() { # FUNCTION|FILE|DIR...
	local x

	for x; do
		if declare -F "$x" >/dev/null; then
			declare -f "$x"
		elif [ -d "$x" ]; then
			basename "$x"
		else
			cat "$x"
		fi
	done | sha256sum | cut -c 1-12
}

# Set $built to the cache directory NAME-KEY. If it is missing, BUILDER fills a
# temporary directory, which is then renamed; other labs wait for it.
# Directories with other keys are deleted unless another lab may be using them.
once() { # NAME KEY BUILDER
	built=$cache/$1-$2
	[ ! -d "$built" ] || return 0
	exec 8>>"$cache/.lock-$1"
	flock 8
	[ -d "$built" ] || build "$1" "$3"
	exec 8>&-
}

build() { # NAME BUILDER
	local part=$cache/.part-$1 old

	group_end build
	rm -rf "$part"
	mkdir -p "$part" "$logs"
	say "building $1 ..."
	# Run in the background, where -e stays in effect, and in a cgroup, so
	# that the next run finds the process if this one is killed.
	(group_join build && "$2" "$part") >"$logs/$1" 2>&1 </dev/null \
		8>&- 9>&- &
	wait $! || die 1 "cannot build $1: $(tail -n 1 "$logs/$1")" \
		"(full log: $logs/$1)"
	group_end build
	sync -f "$part"
	mv -T "$part" "$built"
	for old in "$cache/$1"-*; do
		[ "$old" = "$built" ] || ! alone || rm -rf "$old"
	done
}

# Succeed if no lab is running.
alone() {
	local other

	for other in "${live%-*}"-*; do
		[ "$other" = "$live" ] || [ ! -e "$other" ] || return 1
	done
	! is_up
}

mirror() {
	local uri

	uri=$(apt-get indextargets --format \
		"\$(REPO_URI) \$(RELEASE) \$(COMPONENT)" 'Created-By: Packages' |
		awk '$2 ~ /^(oldstable|stable|testing|unstable|sid|bookworm|trixie|forky)$/ &&
			$3 == "main" { print $1; exit }')
	[ -n "$uri" ] || {
		echo "no Debian mirror in the machine's apt sources" >&2
		return 1
	}
	echo "$uri"
}

# Run apt for $suite, by default Debian 12, with a private configuration in DIR.
# It ignores the machine's sources, packages and pins, but uses its proxy.
private_apt() { # DIR TOOL ARG...
	local d=$1 tool=$2 uri

	shift 2
	if [ ! -e "$d/sources.list" ]; then
		mkdir -p "$d/lists/partial" "$d/cache/archives/partial"
		: >"$d/status"
		uri=$(mirror)
		echo "deb [signed-by=$keyring] $uri ${suite:-bookworm} main" \
			>"$d/sources.list"
		private_apt "$d" apt-get update -o APT::Update::Error-Mode=any
	fi
	"$tool" -q -o Dir::Etc::sourcelist="$d/sources.list" \
		-o Dir::Etc::sourceparts=/dev/null \
		-o Dir::Etc::preferences=/dev/null \
		-o Dir::Etc::preferencesparts=/dev/null \
		-o Dir::State="$d" -o Dir::State::Lists="$d/lists" \
		-o Dir::State::status="$d/status" -o Dir::Cache="$d/cache" \
		-o Acquire::Check-Valid-Until=false -o Acquire::Retries=3 \
		-o Acquire::Languages=none -o APT::Sandbox::User=root "$@"
}

# Unpack packages of $suite below DIR/x, without installing them.
unpack() { # DIR PACKAGE...
	local d=$1 deb

	shift
	private_apt "$d/apt" true
	mkdir -p "$d/debs"
	(cd "$d/debs" && private_apt "$d/apt" apt-get download "$@")
	for deb in "$d"/debs/*.deb; do dpkg-deb -x "$deb" "$d/x"; done
	rm -rf "$d/debs"
}

# Create a Debian 13 root file system in DIR. The mounts are in a namespace, so
# none is left behind if the process is killed.
debian() { # DIR PACKAGE...
	local dir=$1 uri proxy

	shift
	uri=$(mirror)
	proxy=$(apt-config shell p Acquire::http::Proxy)
	eval "$proxy"
	http_proxy=${p-${http_proxy-}} unshare --mount --pid --fork \
		--kill-child --mount-proc debootstrap --variant=minbase \
		--keyring="$keyring" --include="$(IFS=, && echo "$*")" \
		trixie "$dir" "$uri"
	rm -rf "$dir"/var/cache/apt/* "$dir"/var/lib/apt/lists/* \
		"$dir"/usr/share/{doc,man,locale,info}/*
	find "$dir/var/log" -type f -delete
}

# ---- the base image of all hosts
docker=26.1     # Debian's version; lab.bats checks it

host_root() { # DIR
	debian "$1" docker.io docker-cli crun openssh-server iptables iproute2 \
		procps kmod ca-certificates netcat-openbsd conntrack systemd \
		dbus
	chroot "$1" useradd -m -s /bin/bash -G docker -p '*' rke
	rm -f "$1"/etc/ssh/ssh_host_* "$1/etc/machine-id"
	# PAM would set limits that require a capability that is not available
	# here.
	printf '%s\n' 'UsePAM no' 'PasswordAuthentication no' \
		'PermitRootLogin prohibit-password' 'UseDNS no' \
		>"$1/etc/ssh/sshd_config.d/lab.conf"
}

have_root() { # -> $root
	once host-root "$(digest host_root debian)" host_root
	root=$built
}

# An overlay layer for the base image that adds sudo and hides Docker.
sudo_layer() { # DIR
	local file

	unpack "$1" sudo
	mkdir -p "$1"/{etc/sudoers.d,etc/pam.d,usr/bin}
	mv "$1/x/usr/bin/sudo" "$1/usr/bin"
	mv "$1/x/usr/libexec" "$1/usr"
	rm -r "$1"/{x,apt}
	chmod 4755 "$1/usr/bin/sudo"
	printf '%s\n' 'Defaults env_reset' 'root ALL=(ALL:ALL) ALL' \
		'rke ALL=(ALL) NOPASSWD: ALL' '@includedir /etc/sudoers.d' \
		>"$1/etc/sudoers"
	chmod 440 "$1/etc/sudoers"
	printf '%s\n' 'auth required pam_unix.so' 'account required pam_permit.so' \
		'session required pam_permit.so' >"$1/etc/pam.d/sudo"
	(cd "$root" && find etc usr/bin usr/sbin usr/lib/systemd -name '*docker*' \
		! -type d) | while read -r file; do
		mkdir -p "$1/${file%/*}"
		mknod "$1/$file" c 0 0
	done
}

have_sudo() { # -> $sudo
	once sudo "$(digest sudo_layer "$root")" sudo_layer
	sudo=$built
}

# An overlay layer that replaces containerd with that of $suite.
containerd_layer() { # DIR
	unpack "$1" containerd
	mkdir "$1/usr"
	mv "$1/x/usr/bin" "$1/usr"
	rm -r "$1"/{x,apt}
}

have_layers() { # -> $layers, for hosts without Docker
	local suite

	have_sudo
	layers=("$sudo")
	suite=$(cat "$live/containerd")
	[ -n "$suite" ] || return 0
	once "containerd.$suite" "$(digest containerd_layer)" containerd_layer
	layers+=("$built")
}
