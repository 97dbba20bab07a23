#!/bin/sh
# Isolate a spare host for a rehearsal, and undo all changes afterwards.
#
#   rehearsal.sh UNIT check ENTRY...
#   rehearsal.sh UNIT begin PORTS ENTRY...
#   rehearsal.sh UNIT discard
#   rehearsal.sh UNIT pause-image
#
# An ENTRY is "file PATH" for a path that will be written, "tree PATH" for a
# directory that the copy fills, or "manifests PATH" for the tree that gets the
# record of the setup.  PORTS are those on which the copy listens.
#
# UNIT is a drop-in that lets the kubelet start only behind the firewall.  Its
# comments list what to undo.  It is written first and removed last, so a host
# that has this list cannot have joined a cluster since.
set -eu
unit=$1 action=$2
shift 2
chain=LIFEBOAT-REHEARSAL
firewalls=iptables
[ ! -e /proc/net/if_inet6 ] || firewalls='iptables ip6tables'

fail() {
	echo "$1" >&2
	exit 1
}

exists() { [ -e "$1" ] || [ -L "$1" ]; }
aside() { echo "${1%/*}/.${1##*/}.lifeboat-rehearsal"; }
listed() { sed -En "s/^# ($1) //p" "$unit"; }

files_in() { # DIRECTORY ACTION...
	top=$1
	shift
	[ ! -d "$top" ] || find "$top/" ! -type d ! -name .kubelet-keep \
		! -path '*/lost+found/*' "$@"
}

# ---- the firewall

# The host keeps its connections, its address and its clock.  SSH does not
# depend on connection tracking, which may have missed the handshake.
rules() { # PORTS
	cat <<-END
	*filter
	:$chain-IN - [0:0]
	:$chain-OUT - [0:0]
	-A $chain-IN -i lo -j RETURN
	-A $chain-IN -p tcp -m multiport --dports $1 -j REJECT --reject-with tcp-reset
	-A $chain-OUT -o lo -j RETURN
	-A $chain-OUT -p tcp --syn -j REJECT --reject-with tcp-reset
	-A $chain-OUT -p tcp -j RETURN
	-A $chain-OUT -p 58 -j RETURN
	-A $chain-OUT -p udp -m multiport --dports 67,123,547 -j RETURN
	-A $chain-OUT -m conntrack --ctstate ESTABLISHED,RELATED -j RETURN
	-A $chain-OUT -j REJECT
	-I INPUT -j $chain-IN
	-I OUTPUT -j $chain-OUT
	COMMIT
	END
}

remove_rules() { # PROGRAM
	all=$("$1" -w -S)
	for side in IN OUT; do
		case $all in *"-j $chain-$side"*)
			"$1" -w -D "${side}PUT" -j "$chain-$side" ;;
		esac
		case $all in *"-N $chain-$side"*)
			"$1" -w -F "$chain-$side"
			"$1" -w -X "$chain-$side" ;;
		esac
	done
}

# ---- before the rehearsal

check() {
	for program in $firewalls; do
		rules 1 | "$program-restore" -w --noflush --test ||
			fail "$program is missing or does not work"
	done
	for entry; do
		[ "${entry%% *}" != file ] || continue
		found=$(files_in "${entry#* }" -print -quit)
		[ -z "$found" ] || fail "it already has '$found'"
	done
}

list_changes() { # KIND PATH
	if [ "$1" != file ]; then
		echo "# $1 $2"
		[ ! -d "$2" ] || find "$2/" -type d -printf '# existing %p\n'
	elif exists "$2"; then
		echo "# replaced $2"
	fi
	path=$2
	while [ -n "$path" ] && ! exists "$path"; do
		echo "# created $path"
		path=${path%/*}
	done
}

print_unit() {
	echo "# To remove: lifeboat restore rebuild --rehearse --discard --ssh HOST"
	echo '[Service]'
	for program in $firewalls; do
		echo "ExecStartPre=$(command -v "$program") -w -C OUTPUT -j $chain-OUT"
	done
	systemctl -q is-enabled kubelet || echo '# disabled kubelet'
	for entry; do list_changes "${entry%% *}" "${entry#* }"; done
}

begin() {
	ports=$1
	shift
	check "$@"
	mkdir -p "${unit%/*}"
	print_unit "$@" >"$unit.new"
	sync "$unit.new"
	mv "$unit.new" "$unit"
	sync
	systemctl daemon-reload
	for program in $firewalls; do
		rules "$ports" | "$program-restore" -w --noflush
	done
	listed replaced | while read -r path; do
		mv -T "$path" "$(aside "$path")"
	done
}

# ---- afterwards

# The trees had no files before the rehearsal.  The record is removed last.
remove_files() {
	listed 'tree|manifests' | while read -r path; do
		files_in "$path" -xdev ! -name '.lifeboat-setup-*' -delete
	done
	listed created | while read -r path; do
		if [ -L "$path" ] || [ -f "$path" ]; then rm "$path"; fi
	done
	sync
	rm "$(listed manifests)"/.lifeboat-setup-*
}

# A killed setup leaves the file that it was writing, which may be the record.
remove_partial_files() {
	{
		listed 'created|replaced'
		echo "$(listed manifests)/.lifeboat-setup-begun"
	} | while read -r path; do
		part=${path%/*}/.${path##*/}.part
		[ ! -f "$part" ] || rm "$part"
	done
}

remove_empty_directories() {
	{
		listed created
		listed 'tree|manifests' | while read -r path; do
			[ ! -d "$path" ] || find "$path/" -xdev -mindepth 1 -type d
		done
	} | LC_ALL=C sort -r | while read -r path; do
		grep -qxF "# existing $path" "$unit" || rmdir "$path" 2>/dev/null || :
	done
}

discard() {
	# After `kubeadm reset`, the record is gone, and any files may be the user's.
	if grep -qs -e --rehearse "$(listed manifests)"/.lifeboat-setup-*; then
		remove_files
	fi
	remove_partial_files
	remove_empty_directories
	listed replaced | while read -r path; do
		exists "$(aside "$path")" || continue
		rm -f "$path"
		mv -T "$(aside "$path")" "$path"
	done
	listed tree | while read -r path; do
		files_in "$path" -printf "'%H' still has files; remove them yourself\n" -quit
	done
	[ -z "$(listed disabled)" ] || systemctl -q disable --no-reload kubelet
	for program in $firewalls; do remove_rules "$program"; done
	sync
	rm "$unit"
	rmdir --ignore-fail-on-non-empty "${unit%/*}"
	systemctl daemon-reload
}

# CRI-O and containerd 2 do not report this image through CRI.
pause_image() {
	{ crio status config || containerd config dump; } 2>/dev/null |
		sed -En "s/^\s*(sandbox|pause_image) = ['\"](.+)['\"]\$/\2/p"
}

case $action in
check) check "$@" ;;
begin) begin "$@" ;;
discard) discard ;;
pause-image) pause_image ;;
esac
