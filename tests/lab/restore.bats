#!/usr/bin/env bats
# Restores, drills and member replacement on a running cluster with the RKE
# engine.  Without --long, the cluster is created, loses two hosts and is restored.
# shellcheck disable=SC2154

load restore

setup_file() {
	bats_require_minimum_version 1.5.0
	create_cluster
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

member() { restore member "$@"; }
drill() { restore drill "$@"; }

# A member that has just started does not respond for a few seconds.
await_status() { # CODE TEXT [FILE]
	for _ in {1..20}; do
		run provision status "${@:3}"
		[[ $status -ne $1 || $output != *"$2"* ]] || return 0
		sleep 1
	done
	echo "$status: $output"
	return 1
}

@test "a new cluster is healthy" {
	await_status 0 "no problems found"
}

@test "a new cluster is up to date, and its snapshot passes a drill" {
	long "tests/unit/scenarios and scripts/drill.bats cover the logic"
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -0 drill --snapshot one
}

@test "all checks run before any service is stopped" {
	long "tests/unit/scenarios covers the logic"
	started=$("$lab" ssh root@m1 docker inspect -f '{{.State.StartedAt}}' etcd)
	run -0 restore cluster --snapshot latest --dry-run
	[[ $output == *"configmaps/default/after"* ]]
	[[ $output == *"no service was stopped"* ]]
	run -6 restore cluster --snapshot none
	[[ $output == *"no snapshot 'none' in "* ]]
	cp cluster.yml other.yml
	provision cert create other.yml
	provision snapshot fetch one
	run -4 restore cluster --config other.yml --snapshot one.tar.zst
	[[ $output == *" belongs to another cluster: "* ]]
	"$lab" fill m2
	run -4 restore cluster --snapshot one
	"$lab" heal m2
	[[ $output == *"not enough disk space: "*" free in '/var/lib/etcd'"* ]]
	[ "$started" = "$("$lab" ssh root@m1 docker inspect -f \
		'{{.State.StartedAt}}' etcd)" ]
	has_configmaps both
}

@test "status and restore work without a known Kubernetes version" {
	long "two more dry runs"
	cp cluster.lifeboat bare.lifeboat
	for version in '' 'kubernetes_version: v1.99.0'; do
		sed '/^kubernetes_version/d; /^system_images/,/^  pod_infra/d' \
			cluster.yml >bare.yml
		echo "$version" >>bare.yml
		await_status 0 "no problems found" bare.yml
		run -0 restore cluster --config bare.yml --snapshot latest --dry-run
		[[ $output == *"no service was stopped"* ]]
	done
	run -2 provision up bare.yml
	[[ $output == *"Kubernetes v1.99.0 is not a known version"* ]]
}

# Two operators each have a copy of the cluster's files.
@test "concurrent restores run one after the other" {
	long "tests/unit/scenarios covers the logic"
	mkdir second
	cp cluster.yml cluster.lifeboat second
	"$lab" run "$root/build/lifeboat-restore" cluster --snapshot one \
		--dry-run >first.log 2>&1 &
	first=$!
	timeout 60 sh -c "until grep -qs ^snapshot first.log; do sleep 0.05; done"
	kill -STOP $first
	(cd second && exec "$lab" run "$root/build/lifeboat-restore" cluster \
		--snapshot one --dry-run) >second/output.log 2>&1 &
	second=$!
	timeout 60 sh -c \
		"until grep -qs 'waiting for .lifeboat-restore. on' second/output.log; do
			sleep 0.05; done"
	# Read-only commands neither take the lock nor wait for it.
	provision snapshot list >listed &
	run -0 provision snapshot list
	wait $!
	kill -KILL $first
	wait $first || true
	wait $second || { cat second/output.log; false; }
	run -0 traces
	[[ $output != *lifeboat-lock* && $output != *lifeboat-onhost* ]]
	has_configmaps both
}

@test "a drill starts etcd from a snapshot and cleans up" {
	long "two more drills"
	volumes=$("$lab" ssh root@m2 docker volume ls -q)
	# It also removes the container and the volume of a killed drill.
	"$lab" run "$root/build/lifeboat-restore" drill --snapshot one --host m2 \
		>killed 2>&1 &
	timeout 60 sh -c "until grep -qs building killed; do sleep 0.05; done"
	kill -KILL $!
	wait $! || true
	run --separate-stderr drill --snapshot one --host m2
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[[ $output == *" keys at revision "*", as expected"* ]]
	run -0 "$lab" ssh root@m2 docker ps -aq --filter name=lifeboat-drill
	[ -z "$output" ]
	[ "$volumes" = "$("$lab" ssh root@m2 docker volume ls -q)" ]
	has_configmaps both
}

# List everything that a run could leave behind, locally and on the etcd hosts.
# Docker takes a moment to remove a lock container.
traces() {
	ls -A
	for host in m1 m2 m3; do
		"$lab" ssh root@$host 'timeout 20 sh -c "while docker ps -a |
			grep -q lifeboat-lock; do sleep 0.1; done"
			docker ps -a --format "{{.Names}}" | grep lifeboat-
			docker volume ls -q; find /var/lib/etcd -mindepth 1 -maxdepth 2 |
			sed "/member/d"'
	done | sort
}

@test "Ctrl-C stops a restore or a drill, which then cleans up" {
	long "tests/unit/scenarios covers the logic"
	touch output.log
	before=$(traces)
	kill_points=('cluster staging 3')
	[ -z "${LIFEBOAT_LONG-}" ] || kill_points+=('drill building 1' 'drill starting 1')
	for at in "${kill_points[@]}"; do
		read -r command word hosts <<<"$at"
		: >output.log
		"$lab" run env --default-signal=INT "$root/build/lifeboat-restore" \
			"$command" --snapshot one >output.log 2>&1 &
		timeout 60 sh -c "until [ \$(grep -c $word output.log) = $hosts ]; do
			sleep 0.02; done"
		kill -INT $!
		code=0
		wait $! || code=$?
		cat output.log
		[ $code -eq 1 ]
		grep -q '^lifeboat-restore: .*stopped' output.log
		diff <(echo "$before") <(traces)
	done
	has_configmaps both
}

@test "a drill falls back to an intact snapshot, and records the damage" {
	long "a second drill"
	provision snapshot save --name rotten
	for host in m1 m2 m3; do
		"$lab" ssh root@$host "printf '\\377\\377' | dd conv=notrunc bs=1 \
			seek=20000 of=/opt/rke/etcd-snapshots/rotten.tar.zst"
	done
	run -3 --separate-stderr drill
	echo "$stderr" >&2
	[[ $output == *" keys at revision "*", as expected"* ]]
	[[ $stderr == *"etcd cannot start from the newest snapshot; the newest usable one is "* ]]
	# The copy in the bucket is intact. It may be a second newer than the
	# copies on some hosts, in which case it is tried before them.
	provision snapshot list --json |
		jq -e '[.[] | select(.file == "rotten.tar.zst") |
			select(.host | startswith("s3:") | not) | .state] |
			length == 3 and any(. == "damaged")'
	run -0 drill
	[[ $output == *"started from the snapshot and its change log: "* ]]
	for host in m1 m2 m3; do
		"$lab" ssh root@$host rm /opt/rke/etcd-snapshots/rotten.tar.zst
	done
}

@test "a drill does not mark an intact snapshot as damaged if etcd crashes on it" {
	long "a third drill"
	provision snapshot save --name tried
	# A crash, as opposed to a kill.  etcd must have set its signal handlers.
	# shellcheck disable=SC2016  # expanded on the host
	"$lab" ssh root@m1 'timeout 120 sh -c "
		until id=\$(docker ps -qf name=lifeboat-drill | grep .); do
			sleep 0.02; done
		while docker kill -s ABRT \$id; do :; done"' >/dev/null 2>&1 &
	run -3 --separate-stderr drill --host m1
	echo "$stderr" >&2
	wait $!
	[[ $stderr == *"tried.tar.zst "*"etcd cannot start from this snapshot: "* ]]
	provision snapshot list --json | jq -e '[.[] |
		select(.file == "tried.tar.zst") | .state] | unique == ["verified"]'
	for host in m1 m2 m3; do
		"$lab" ssh root@$host rm /opt/rke/etcd-snapshots/tried.tar.zst
	done
}

# Raise the alarm that etcd raises when its corruption check finds a member that
# differs. etcd rejects the request during a leader election.
raise_alarm() { # MEMBER-ID
	jq -r '.certificates["kube-etcd-ca"].cert' cluster.lifeboat >etcd-ca
	jq -r '.certificates["kube-apiserver-etcd-client"] | .cert + .key' \
		cluster.lifeboat >etcd-client
	"$lab" run curl -fsS --retry 30 --retry-delay 1 --retry-all-errors \
		--cacert etcd-ca --cert etcd-client -d "{\"action\": \"ACTIVATE\",
			\"memberID\": $1, \"alarm\": \"CORRUPT\"}" \
		https://192.168.0.11:2379/v3/maintenance/alarm
}

@test "a damaged member is replaced while the others keep running" {
	long "tests/unit/scenarios covers the logic"
	# After a restore, a member's WAL is not enough to rebuild its database.
	run -0 restore cluster --snapshot one
	kubectl create configmap after
	# Damage the leader, so that the others must elect a new one.
	for host in m1 m2 m3; do
		run -0 "$lab" ssh "root@$host" docker exec etcd etcdctl endpoint status
		[[ $output != *" kB, true, "* && $output != *" MB, true, "* ]] || break
	done
	id=$("$lab" ssh "root@$host" docker exec etcd etcdctl endpoint status -w json |
		grep -o '"member_id":[0-9]*')
	"$lab" ssh "root@$host" \
		'rm -r /var/lib/etcd/member/snap; docker restart -t 0 etcd'
	raise_alarm "${id#*:}"
	await_status 3 "etcd has different data from the other members: run 'lifeboat member replace"
	[ "$(grep -c 'lifeboat member replace' <<<"$output")" -eq 1 ]
	[[ $output == *"etcd rejects writes because its members hold different data"* ]]
	run ! kubectl create configmap refused
	run --separate-stderr member --host "$host"
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	kubectl create configmap accepted
	"$lab" ssh "root@$host" 'ls /var/lib/etcd/lifeboat-restore/*-member/old/member/wal'
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -0 provision snapshot save --name replaced
	[ "$(grep -c 'replaced *verified' <<<"$output")" -eq 3 ]
}

@test "the cluster is restored to just before a namespace was deleted" {
	long "one more restore"
	has_configmaps both || kubectl create configmap after
	kubectl create namespace lost
	kubectl -n lost create configmap prices --from-literal=tea=3
	sleep 1
	kubectl delete namespace lost --wait=false
	later=$(kubectl create configmap later \
		-o 'jsonpath={.metadata.resourceVersion}')
	await_status 0 "changes at risk   192.168.0.13: "
	[[ $output == *"recovery window   from "* ]]
	run -6 restore cluster --at '2020-01-01 00:00'
	[[ $output == *"is outside the recovery window"*"the change log of "*" covers "* ]]
	run -0 --separate-stderr "$lab" ssh rke@m2 docker exec \
		etcd-rolling-snapshots lifeboat-restore log latest namespaces
	read -r day time _ < <(grep 'namespaces/lost  is being deleted' <<<"$output")
	at=$(date -u -d "@$(date -u -d "$day $time" +%s.%3N | awk \
		'{ printf "%.3f", $1 - 0.5 }')" +%FT%T.%3NZ)
	run --separate-stderr restore cluster --at "$at"
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[ "$(kubectl -n lost get configmap prices -o 'jsonpath={.data.tea}')" = 3 ]
	[ "$(kubectl get namespace lost -o 'jsonpath={.status.phase}')" = Active ]
	run ! kubectl get configmap later
	has_configmaps both
	# The earlier timeline still has the state from before that restore.
	run -0 --separate-stderr provision snapshot list --json
	earlier=$(jq -r 'map(.timeline | values) | last as $now |
		map(select(. != $now)) | last' <<<"$output")
	run -0 restore cluster --timeline "$earlier" --dry-run
	reached=$(grep -oP 'ready to restore revision \K\d+' <<<"$output")
	[ "$reached" -ge "$later" ]
	[ "$reached" -lt $((later + 10000)) ]
}

@test "an etcd that restarts empty is not mistaken for the latest state" {
	long "two more restores"
	for host in m1 m2 m3; do
		"$lab" ssh root@$host 'docker stop etcd && rm -r /var/lib/etcd/member'
	done
	for host in m1 m2 m3; do "$lab" ssh root@$host docker start etcd; done
	await_status 1 "etcd lost its data"
	run -4 restore cluster --snapshot latest
	[[ $output == *"etcd lost its data"*"--timeline "* ]]
	good=$(grep -oP -- '--timeline \K\S+' <<<"$output")
	run -4 provision snapshot fetch latest
	run -0 provision snapshot save --accept-reset
	run -0 restore cluster --snapshot latest --dry-run
	run -0 restore cluster --timeline "$good"
	has_configmaps both
}

@test "a deleted namespace is recovered from an encrypted, signed snapshot" {
	long "reference.bats also recovers a namespace"
	age-keygen -o admin.key 2>/dev/null
	sed -i "s/snapshot: true/&, sign: true, recipients: [$(age-keygen -y admin.key)]/" \
		cluster.yml
	run -0 provision up
	grep -o '# lifeboat signer: .*' <<<"$output" >>admin.key
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	"$lab" ssh root@m1 test "\$(stat -c %a /etc/kubernetes/lifeboat/signing.key)" = 600
	"$lab" ssh root@w1 test ! -e /etc/kubernetes/lifeboat/signing.key
	kubectl create namespace shop
	kubectl -n shop create configmap prices --from-literal=tea=3
	kubectl -n shop create secret generic till --from-literal=code=1234
	kubectl -n shop create deployment web --image=lifeboat-lab/pause:3.2
	provision snapshot save --name shop
	provision snapshot fetch shop
	kubectl delete namespace shop
	"$root/build/lifeboat-restore" undelete shop.tar.zst.age -n shop \
		--identity admin.key >shop.yml
	kubectl apply -f shop.yml
	[ "$(kubectl -n shop get configmap prices -o 'jsonpath={.data.tea}')" = 3 ]
	[ "$(kubectl -n shop get secret till -o 'jsonpath={.data.code}')" = MTIzNA== ]
	kubectl -n shop rollout status deployment web --timeout=60s
	run -4 drill --snapshot shop
	[[ $output == *"pass --identity FILE"* ]]
	run -0 drill --snapshot shop --identity admin.key
}

@test "the other hosts are rolled back if one fails during a restore" {
	long "tests/unit/scenarios covers the logic"
	has_configmaps both || kubectl create configmap after
	"$lab" run "$root/build/lifeboat-restore" cluster --snapshot one \
		>dying 2>&1 &
	timeout 60 sh -c "until grep -qs 'etcd starting' dying; do sleep 0.05; done"
	"$lab" kill m3
	failed=0
	wait $! || failed=$?
	tail -n 2 dying
	[ "$failed" -eq 1 ]
	grep -q 'the other hosts were rolled back' dying
	has_configmaps both
}

@test "two hosts are lost; the last one is restored" {
	has_configmaps both || kubectl create configmap after
	[ -n "${LIFEBOAT_LONG-}" ] || "$lab" kill m3
	run -4 member --host m2
	[[ $output == *"apart from this member, only 1 of the 3 etcd members are healthy"* ]]

	"$lab" kill m2
	run -1 restore cluster --snapshot one
	[[ $output == *"if a host is permanently lost, remove it from the cluster.yml first"* ]]
	sed -i.three '/hostname_override: m[23]/d' cluster.yml
	# The surviving member has newer data than any snapshot.
	run --separate-stderr restore cluster --snapshot latest
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[[ $stderr == *"1 of 3, which is not a quorum"*"source: the members' databases and WALs"* ]]
	[[ $stderr == *"node m3 "*"wipe the host"* ]]
	has_configmaps both
	# The API server must no longer use the removed members.
	run -0 "$lab" ssh root@m1 docker inspect -f "'{{.Args}}'" kube-apiserver
	[[ $output == *"--etcd-servers=https://192.168.0.11:2379 "* ]]
}

@test "a former member that comes back has no quorum, and is reported" {
	long "tests/unit/scenarios covers the logic"
	"$lab" start m2
	mkdir three
	cp cluster.lifeboat three
	small_recipe | sed '/: m3}/d' >three/cluster.yml
	await_status 1 "192.168.0.12: etcd belongs to another cluster" \
		three/cluster.yml
	has_configmaps both
}

@test "two new control plane nodes replace the lost ones" {
	long "two more control plane nodes"
	"$lab" wipe m2
	"$lab" wipe m3
	mv cluster.yml one.yml
	mv cluster.yml.three cluster.yml
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[ "$(grep -c 'etcd joining' <<<"$stderr")" -eq 2 ]
	has_configmaps both
	run -0 provision status
	[ "$(grep -c ' same$' <<<"$output")" -eq 3 ]
	mv one.yml cluster.yml
	run -0 provision up
	has_configmaps both
}

rebuild() { restore rebuild "$@"; }

@test "the cluster is rebuilt on new hosts after all hosts are lost" {
	long "one more cluster"
	kubectl create deployment web --image=lifeboat-lab/pause:3.2
	kubectl rollout status deployment web --timeout=60s
	provision snapshot save --name last
	provision snapshot fetch last
	kubectl create configmap newest
	sleep 12                # until the change is uploaded
	"$lab" kill m1
	"$lab" wipe m2
	"$lab" wipe w1

	mkdir new
	cd new
	run -2 rebuild
	[[ $output == *"no snapshot given"* ]]
	run -6 rebuild --snapshot ../last.tar.zst.age
	[[ $output == *"'cluster.yml'"*"lifeboat snapshot extract"* ]]
	"$root/build/lifeboat-restore" unpack ../last.tar.zst.age old \
		--identity ../admin.key
	sed 's/192.168.0.11/192.168.0.12/; s/: m1}/: m2}/' \
		old/cluster.yml >cluster.yml
	run -4 rebuild --snapshot ../last.tar.zst.age
	[[ $output == *"pass --identity FILE"* ]]
	# The cluster.yml and the bucket that it names are sufficient.
	last=(--snapshot ../last.tar.zst.age)
	[ ! -d ../store ] || last=(--snapshot last --at latest)
	run --separate-stderr rebuild "${last[@]}" --identity ../admin.key
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	run -0 kubectl get nodes -o name
	[ "$output" = $'node/m2\nnode/w1' ]
	has_configmaps both
	[ ! -d ../store ] || kubectl get configmap newest
	kubectl rollout status deployment web --timeout=90s
	# The old cluster's credentials are valid for the new one.
	sed 's/192.168.0.11/192.168.0.12/' ../kube_config_cluster.yml >older.yml
	"$lab" run kubectl --kubeconfig older.yml get configmap before
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -4 rebuild --snapshot ../last.tar.zst.age --identity ../admin.key
	[[ $output == *"2 of the 2 hosts already have a cluster installed"* ]]
}
