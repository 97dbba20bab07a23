#!/usr/bin/env bats
# The procedures that Lifeboat prints are safe to follow literally.  Scripts that
# record their arguments stand in for the programs of the distributions.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	mkdir bin
	for program in systemctl k3s rke2 rke2-killall.sh talosctl; do
		printf '#!/bin/sh\necho %s "$@" >>calls\n' $program >bin/$program
		chmod +x bin/$program
	done
	PATH=$PWD/bin:$etcd_root/${BUILD:-build}:$PATH
	version=$(etcd_versions | tail -n 1)
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
}

teardown() { etcd_teardown; }

put() { etcd_ctl_at s put "$@" -w json | jq .header.revision; }

export_steps() {
	rm -f in.db out.db
	etcd_ctl_at s snapshot save in.db
	lifeboat snapshot export in.db out.db --safe-revision now |
		sed -n '/^To restore/,$p' | tee steps
}

# Run one numbered step with the paths of the simulated host.
follow() { # NUMBER
	rm -f calls
	sed -n "/# $1\. /,/# $(($1 + 1))\. /p" steps |
		sed -E "s#( |=)/(etc|srv|var)/#\1$PWD/host/\2/#g" | bash
}

# Keep the steps for a plain etcd, without the summary in the last line.
rescue_steps() { sed '1,/^For any other/d;$d'; }

# Restore an old snapshot with the steps of rescue, and undo that with UNDO.
restore_and_undo() { # UNDO [OPTION]
	export NAME=s PEER_URL=http://127.0.0.1:1 DATA_DIR=$etcd_dir/s/s/data
	export ALL_MEMBERS=s=$PEER_URL OLD_DATA_DIR=old
	put key first
	etcd_ctl_at s snapshot save first.db
	put key second
	etcd_stop s
	mv "$DATA_DIR" old

	lifeboat rescue first.db --output "it's.db" | rescue_steps |
		sed "s/restore data-dir/& ${2-}/" >steps
	run ! bash steps
	RESTORE_TIME=$(($(date +%s) - 5)) bash -e steps >report
	etcd_relaunch s
	etcd_wait s
	[ "$(etcd_ctl_at s get key --print-value-only)" = first ]
	seen=$(put key third)
	etcd_stop s

	mv "$DATA_DIR" undone
	RESTORE_TIME=$(date +%s) "$1"
	etcd_relaunch s
	etcd_wait s
	[ "$(etcd_ctl_at s get key --print-value-only)" = second ]
	run ! etcd_ctl_at s watch key --rev $((seen + 1))
	[[ $output == *compacted* ]]
	[ "$(put key fourth)" -gt "$seen" ]
}

# shellcheck disable=SC2317  # restore_and_undo calls the function
@test "the steps of rescue and of the undo never lower the revision" {
	undo() { sed '1,/^To undo/d' report | bash -e; }
	restore_and_undo undo --verbose
}

@test "the undo in the manual never lowers the revision" {
	source "$BATS_TEST_DIRNAME/pages.sh"
	undo() {
		grep '^to undo .*restore-etcd.md' report
		step 1 docs/restore-etcd.md 'Undo the restore' |
			sed 's,/var/lib/etcd.old,old,; s,/root/,,' | bash -e
		step 2 docs/restore-etcd.md '3. Create the data directories' |
			sed -E "s,/var/lib/etcd\.old,newer,; s,/var/lib/etcd,$DATA_DIR,
				s,NAME=m1,NAME=s,; s,m1=[^ ]*,$ALL_MEMBERS,
				s,https://.ADDRESS:2380,$PEER_URL," >manual
		mkdir "$DATA_DIR"
		SOURCE=undo.db bash -e manual
	}
	restore_and_undo undo
}

flag_of() { # NAME FLAG
	grep -z -x -A 1 -e "$2" "$(etcd_home "$1")/args" | tr '\0' '\n' | sed -n 2p
}

# Run a script on m1, m2 and m3, and start them.  Their data moves to NAME.old.
restore_three() { # SCRIPT
	local m

	for m in m1 m2 m3; do
		etcd_kill $m
		rm -rf $m.old
		mv "$(etcd_home $m)/data" $m.old
	done
	for m in m1 m2 m3; do
		NAME=$m DATA_DIR=$(etcd_home $m)/data \
			PEER_URL=$(flag_of $m --listen-peer-urls) \
			ALL_MEMBERS=$(flag_of $m --initial-cluster) bash -e "$1"
		etcd_relaunch $m
	done
	etcd_wait m1 m2 m3
	etcd_ctl_at m1 put after "$1"
	[ "$(etcd_ctl_at m3 get after --print-value-only)" = "$1" ]
}

old_member_cannot_join() {
	etcd_kill m3
	rm -r "$(etcd_home m3)/data"
	mv m3.old "$(etcd_home m3)/data"
	: >"$(etcd_home m3)/log"
	etcd_relaunch m3
	until_true grep -q 'cluster ID mismatch' "$(etcd_home m3)/log"
	etcd_wait m1 m2         # m3 may have been the leader
	etcd_ctl_at m1 put later 1
	run ! etcd_ctl_at m3 --command-timeout 300ms --dial-timeout 300ms get later
}

start_three() {
	etcd_cluster_start "$version" "$etcd_dir/three" 3 --unsafe-no-fsync -- \
		--heartbeat-interval 100 --election-timeout 1000
	etcd_ctl_at m1 put key kept
	etcd_ctl_at m1 snapshot save in.db
}

@test "the steps of rescue give one cluster, which no old member can join" {
	start_three
	lifeboat rescue in.db --output out.db | rescue_steps >steps
	run ! grep token steps
	RESTORE_TIME=$(date +%s) restore_three steps
	[ "$(etcd_ctl_at m2 get key --print-value-only)" = kept ]
	old_member_cannot_join
}

@test "no member of a restore can join a second one from the same file" {
	long "another cluster"
	start_three
	lifeboat rescue in.db --output out.db | rescue_steps >steps
	RESTORE_TIME=$(($(date +%s) - 5)) restore_three steps
	RESTORE_TIME=$(date +%s) restore_three steps
	old_member_cannot_join
}

@test "the steps of export give one cluster, which no old member can join" {
	long "another cluster"
	version=$(etcd_installed | tail -n 1)
	start_three
	# shellcheck disable=SC2016  # the script expands the variable
	lifeboat snapshot export in.db out.db --safe-revision now |
		sed '1,/^To restore/d; s,/var/lib/etcd-restored,"$DATA_DIR",' >steps
	PATH=$(etcd_bin "$version"):$PATH
	run ! bash steps
	[[ $output == *NEW_TOKEN* ]]
	NEW_TOKEN=new restore_three steps
	old_member_cannot_join
}

@test "old data is moved out of a mount point, and never over an earlier copy" {
	unshare -m true 2>/dev/null || skip "mount namespaces are not allowed"
	etcd_ctl_at s snapshot save in.db
	mkdir "it's"
	unshare -m bash -ex <<-'END'
	mount -t tmpfs none "it's"
	mkdir "it's/lost+found" "it's/member"
	restore() { lifeboat restore data-dir in.db --data-dir "it's/" --wal-dir wal; }
	for round in 1 2; do
		restore 2>&1 | sed '1,/^hint:/d' | bash -e
		restore
	done
	test -d "it's/lost+found"
	END
	[ "$(find it?s.old.* -name member | wc -l)" -eq 2 ]
}

@test "the steps for k3s use the host's settings, and start no second cluster" {
	put /bootstrap/0123456789ab x
	put k3s/apiaddresses '[]'
	db=host/srv/k3s/server/db config=host/etc/rancher/k3s/config.yaml
	mkdir -p $db/etcd host/etc/{systemd/system,rancher/k3s}
	echo "listen-client-urls: $(etcd_url s)" >$db/etcd/config
	printf '%s\n' 'cluster-init: true' '#server: https://127.0.0.1:1' >$config
	cat >host/etc/systemd/system/k3s.service <<-'END'
	[Service]
	Environment=K3S_AGENT_TOKEN=hunter2
	ExecStart=/bin/k3s server -d /srv/k3s --token -hunter2 --secrets-encryption \
	  --server https://127.0.0.1:1 --node-name one --vpn-auth=hunter2 --etcd-s3
	END
	LIFEBOAT_HOST_ROOT=$PWD/host export_steps
	run ! grep hunter2 steps
	grep -e '#.* --vpn-auth K3S_AGENT_TOKEN$' steps
	follow 3
	grep -e "=false --data-dir $PWD/host/srv/k3s --secrets-encryption --node-name one --cluster-reset-r" calls

	run ! follow 4
	[[ -e $db/etcd/config && ! -e calls ]]
	echo 'server: "https://127.0.0.1:1"' >$config
	follow 4
	[[ ! -e $db/etcd && $(<calls) == "systemctl start k3s" ]]
	ls $db.old.*/etcd/config

	echo 'data-dir: /srv/k3s' >host/etc/k3s.yaml
	printf '%s\n' Environment=K3S_CONFIG_FILE=/etc/k3s.yaml \
		'ExecStart=/bin/k3s server' >host/etc/systemd/system/k3s.service
	mv $db.old.*/etcd $db/
	LIFEBOAT_HOST_ROOT=$PWD/host export_steps
	follow 3
	grep -e "--data-dir $PWD/host/srv/k3s --config $PWD/host/etc/k3s.yaml " calls

	etcd_ctl_at s del k3s/apiaddresses
	put rke2/apiaddresses '[]'
	LIFEBOAT_HOST_ROOT=off export_steps
	follow 2
	grep -x rke2-killall.sh calls
	follow 3
	run ! grep -e --data-dir calls
}

@test "only Talos gets a reset, and OpenShift's steps need its own archive" {
	put /kubernetes.io/minions/a '{}'
	put /openshift.io/routes/shop/web '{}'
	export_steps
	[ "$(grep ^To steps)" = "To restore OpenShift:" ]
	BACKUP=. run ! bash <(sed 1d steps)
	rmdir openshift-restore
	touch static_kuberesources_1.tar.gz
	BACKUP=. bash <(sed 1d steps)
	cmp out.db openshift-restore/snapshot*.db

	put /registry/minions/a '{"status":{"nodeInfo":{"osImage":"Talos (v1.14.0)"}}}'
	export_steps
	NODE=a run ! bash <(sed 1d steps)
	run ! grep reset calls
	NODE=a LABEL=ETCD bash <(sed 1d steps)
	grep -e 'reset .*-to-wipe=ETCD$' calls
}
