#!/usr/bin/env bats
# Backups that other programs wrote: dated files, tarballs and armored age.
# shellcheck disable=SC2154,SC2030,SC2031

load one

setup() {
	one_setup
	cd "$D" || return 1
	lifeboat=${snapshotd%-*}
	mkdir cron
}

take() { # FILE VALUE
	etcd_ctl_at one put /registry/configmaps/shop/"$2" "$(jq -nc --arg n "$2" \
		'{apiVersion: "v1", kind: "ConfigMap", metadata: {name: $n, namespace: "shop"}}')"
	etcd_ctl_at one snapshot save "$1"
	etcd_ctl_at one del /registry/configmaps/shop/"$2"
}

@test "latest is the newest of one dated series, and never a guess" {
	take cron/etcd-2026-11-30.db older
	gzip -1 cron/*.db
	take cron/etcd-2026-12-01.db newer
	echo sum >cron/etcd-2026-12-01.db.sha256
	tar -czf cron/pki-2026-12-02.tar.gz cron/*.sha256
	run -0 "$lifeboat" get cron/latest cm -n shop
	[[ $output == *"using etcd-2026-12-01.db"*"name: newer"* ]]
	"$lifeboat" undelete --dir cron cm/older -n shop | grep 'name: older'

	: >cron/etcd-2026-12-02.db
	run -3 "$lifeboat" ls cron/latest
	rm cron/etcd-2026-12-02.db
	cp cron/etcd{,2}-2026-12-01.db
	run -6 "$lifeboat" ls cron/latest
	[[ $output == *etcd2-*"different clusters"* ]]
	rm cron/etcd2-*
	touch -d '1 hour ago' cron/*.db
	run -6 "$lifeboat" ls cron/latest
	[[ $output == *"modification times"* ]]

	for name in m prod- prod0; do
		mkdir $name
		cp cron/*.db "$name/2026-12-01T03h00-${name}1.db"
		cp cron/*.db "$name/2026-12-02T04h10-${name}1.db"
		"$lifeboat" ls ./$name/latest cm -n shop
		cp cron/*.db "$name/2026-12-02T04h10-${name}2.db"
		run -6 "$lifeboat" ls ./$name/latest cm -n shop
		[[ $output == *"different clusters"* ]]
	done
}

@test "an armored tarball with many other files is verified and restored" {
	mkdir -p backup/pki/etcd
	take backup/snapshot packed
	touch backup/{1..70}
	echo '{"files": 73}' >backup/manifest.json
	echo kubernetes >backup/pki/ca.crt
	echo etcd >backup/pki/etcd/ca.crt
	age-keygen -o key 2>/dev/null
	tar -c --sort=name backup | gzip -1 | age -a -r "$(age-keygen -y key)" >cron/all.tgz.age

	run -4 "$lifeboat" ls cron/latest
	[[ $output == *--identity* ]]
	run -2 "$lifeboat" ls cron/latest -i key -i - <<<nonsense
	[[ $output == *"'-', line 1"* ]]
	mkfifo pipe
	timeout 60 cp key pipe 3>&- &
	"$lifeboat" get cron/latest cm -n shop -i pipe | grep 'name: packed'
	"$lifeboat" snapshot verify cron/all.tgz.age -i key
	"$lifeboat" restore data-dir cron/latest -i key --data-dir data
	"$lifeboat" snapshot extract cron/latest parts -i key
	cmp parts/db backup/snapshot
	[ "$(cat parts/ca.crt parts/ca.crt.2)" = $'kubernetes\netcd' ]
}

lists() { # LOCATION TEXT
	run -0 "$lifeboat" snapshot list "$1"
	[[ $output == *"$2"* && ! $output =~ (0|no)\ snapshots ]]
	run -1 "$lifeboat" status --destination "$1"
	[[ $output == *"no verified snapshot"*"$2"*"not verified"* ]]
	[[ ${lines[-1]} == next* && $output != *"restore nothing"* ]]
}

# The layouts of talos-backup, k3s and adfinis's kubernetes-etcd-backup.
write_other_tools() { # DIR
	mkdir -p "$1"/{talos,k3s,subdirs/{logs,etcd-backup-2026-12-0{1,2}T03:00:00+00:00}}
	take "$1/k3s/etcd-snapshot-a-1766000100" kept
	age-keygen -o key 2>/dev/null
	for day in 2026-12-0{1,2}T03:00:00; do
		age -r "$(age-keygen -y key)" -o "$1/talos/prod-${day}Z.snap.age" "$1"/k3s/*
		cp "$1"/k3s/* "$1/subdirs/etcd-backup-$day+00:00/snapshot.db"
	done
	echo notes >"$1/talos/README"
}

lists_other_tools() { # LOCATION
	lists "$1/k3s" '1 snapshot'
	lists "$1/talos" '2 possible snapshots'
	[[ $output == *"verify' with --identity"*prod-2026-12-02* ]]
	"$lifeboat" snapshot verify "$1/talos/$(cut -d "'" -f 4 <<<"${lines[-1]}")" --identity key
	lists "$1/subdirs" '2 possible snapshots'
	newest=$1/subdirs/$(cut -d "'" -f 4 <<<"${lines[-1]}")
	[[ $newest == *2026-12-02* ]]
	lists "$newest" '1 snapshot'
	"$lifeboat" get "$newest/snapshot.db" cm -n shop | grep 'name: kept'
}

@test "listings count the snapshots of other tools, and retention leaves them" {
	write_other_tools other
	lists_other_tools "$D/other"
	head -c 999 other/talos/prod-2026-12-01* >cron/truncated.tar.zst.age
	run -1 "$lifeboat" status --destination "$D/cron"
	[[ $output == *"can restore nothing"* && $output != *"other tools"* ]]

	mv other/*/* cron
	find cron -exec touch -d '1 year ago' {} +
	find cron >before
	"$lifeboat" snapshot save -q --dir cron "${to[@]}"
	"$lifeboat" snapshot prune --dir cron --keep 1 --keep-at-least 1 --delete-named
	xargs ls -d <before
	run -0 "$lifeboat" snapshot list cron
	[[ $output == *"2 snapshots, "*"2 possible snapshots of other tools"* ]]
}

@test "listings count the snapshots of other tools in a bucket" {
	start_minio
	write_other_tools other
	find other -type f | while read -r file; do
		path=${file//:/%3A}
		s3_curl -T "$file" -H 'x-amz-content-sha256: UNSIGNED-PAYLOAD' \
			"$store/bucket/${path//+/%2B}"
	done
	lists_other_tools s3://bucket/other
	[ "$("$lifeboat" snapshot list s3://bucket/other/subdirs --json | jq length)" -eq 0 ]
}
