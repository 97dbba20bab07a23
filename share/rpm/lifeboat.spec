# scripts/dist defines `lifeboat_version`, and `tree` as the files to package.
Name: lifeboat
Version: %{lifeboat_version}
Release: 1
Summary: Backup and disaster recovery for etcd and Kubernetes
License: Apache-2.0 and others, see THIRD-PARTY-NOTICES
AutoReqProv: no

# Package the files as they are.
%global __os_install_post %{nil}
%global _build_id_links none

%description
Lifeboat takes scheduled etcd snapshots, verifies each one against the live
members, and records a change log for point-in-time recovery. It restores
deleted Kubernetes objects, a failed etcd member or an entire cluster.

%install
cp -a '%{tree}/.' '%{buildroot}'

# The scriptlets are in Lua, so that the package does not depend on a shell.
# They do the same as those in share/debian.
%post -p <lua>
if tonumber(arg[2]) == 1 then
	posix.mkdir("/opt")
	posix.mkdir("/opt/rke")
	if posix.mkdir("/opt/rke/etcd-snapshots") == 0 then
		posix.chmod("/opt/rke/etcd-snapshots", "0700")
	end
end
if posix.access("/run/systemd/system") then
	os.execute("systemctl daemon-reload")
	os.execute("systemctl try-restart lifeboat-snapshotd.service")
end

%preun -p <lua>
if tonumber(arg[2]) == 0 and posix.access("/run/systemd/system") then
	os.execute("systemctl disable --now lifeboat-snapshotd.service")
	os.execute("systemctl stop 'lifeboat-drill@*.timer'")
	os.execute("systemctl disable lifeboat-drill@.timer")
end

%files
%dir /etc/lifeboat
%config(noreplace) /etc/lifeboat/snapshotd.yml
/usr/bin/*
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/*
/usr/share/fish/vendor_completions.d/*
/usr/share/lifeboat
/usr/share/zsh/site-functions/*
%doc /usr/share/doc/lifeboat
%doc /usr/share/man/man8/*
