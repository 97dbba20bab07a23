#!/usr/bin/env bats
# The life cycle of a new cluster with three control plane nodes and a worker.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
	settings >before
	# The second worker host runs the load balancer.
	"$lab" up --for $$ --masters 3 --workers 2 >&2
	recipe 3 1 | sed "s|^services:|&\n  kubelet: {extra_args: {$reserved}}|
		s|etcd: {|&gentle: true, drill: 7d, |
		s|_override: w1|&, labels: {disk: fast}|" >cluster.yml
	cat >>cluster.yml <<-'END'
	upgrade_strategy: {max_unavailable_worker: 2}
	network: {plugin: routes}
	load_balancer: {host: 192.168.0.15}
	END
	add_bucket
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load watch
	cd "$BATS_FILE_TMPDIR" || return 1
}

# Print the kernel settings that a kubelet normally changes.
settings() { grep . /proc/sys/kernel/{panic*,keys/root*} /proc/sys/vm/{over,panic}*; }

@test "up creates a cluster with all nodes Ready, even after it was killed" {
	delays=(9)
	[ -z "${LIFEBOAT_LONG-}" ] || mapfile -t delays < <(seq 40)
	for seconds in "${delays[@]}"; do
		killed_after "$seconds" up
		! grep -q '^the cluster is ' killed || break
	done
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	# Each run resumes the previous one, so one of them may have finished.
	[[ $output == "the cluster is up" ||
		(-n ${LIFEBOAT_LONG-} && $output == *"nothing was changed") ]]
	run kubectl get nodes -o 'jsonpath={range .items[*]}{.metadata.name}
{.status.conditions[?(@.type=="Ready")].status}{"\n"}{end}'
	[ "$(grep -c True <<<"$output")" -eq 4 ]
}

@test "allocatable resources match the plan, and reserved cgroups are limited" {
	size() { # capacity | allocatable: CPU, memory and disk
		kubectl get node w1 -o "jsonpath={.status.$1.cpu},{.status.$1.memory},{.status.$1.ephemeral-storage}"
	}
	run -0 provision plan --json --node-size "$(size capacity)"
	planned=$(jq -r '.allocatable | "\(.milliCores)m,\(.memoryBytes),\(.diskBytes)"' \
		<<<"$output")
	IFS=, read -r cpu memory disk < <(size allocatable)
	[ "$planned" = "$cpu,$(numfmt --from=auto <<<"$memory"),$(numfmt \
		--from=auto <<<"$disk")" ]
	# Docker on w1 uses the systemd cgroup driver.
	[ "$(limit m1 kube-reserved)" -eq 300 ]
	[ "$(limit w1 kube.slice/kube-reserved.slice)" -eq 300 ]
	# The limit applies to system services, not to the cluster's containers.
	[ "$(limit w1 system.slice)" -eq 800 ]
	# shellcheck disable=SC2016  # expanded on the host
	run -0 "$lab" ssh root@w1 'cat /proc/"$(docker inspect \
		-f "{{.State.Pid}}" kubelet)"/cgroup'
	[[ $output == *":/lifeboat.slice/docker-"* && $output != *system.slice* ]]
}

@test "the kernel settings of the test machine are unchanged" {
	settings | diff before -
}

@test "a second up changes nothing" {
	began=$(date +%s.%N)
	run --separate-stderr provision up
	[ "$status" -eq 0 ]
	[ "$output" = "the cluster is up to date; nothing was changed" ]
	run -0 changes_since "$began"
	[ -z "$output" ]
}

@test "a host that fails during up is reported, and a later run sets it up" {
	long "tests/unit/scenarios covers the logic"
	"$lab" wipe w1
	provision up >first 2>&1 &
	while kill -0 $! && ! grep -q '192.168.0.14 .*creating' first; do
		sleep 0.05
	done
	"$lab" kill w1
	status=0
	wait $! || status=$?
	cat first
	[ "$status" -eq 1 ]
	grep '192\.168\.0\.14: ' first
	run --separate-stderr provision up
	[ "$status" -eq 1 ]
	[[ $stderr == *"1 of 4 hosts could not be reached"* ]]
	"$lab" start w1
	run --separate-stderr provision up
	[ "$status" -eq 0 ]
}

@test "a host that belongs to another cluster is refused" {
	long "tests/unit/scenarios covers the logic"
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
		-keyout other.key -out other.pem -subj /CN=kube-ca 2>/dev/null
	"$lab" ssh root@w2 "docker create --name kubelet lifeboat-lab/busybox:1.35
		mkdir -p etc/kubernetes/ssl && cat >etc/kubernetes/ssl/kube-ca.pem
		docker cp etc kubelet:/" <other.pem
	cp cluster.lifeboat more.lifeboat
	sed '/192.168.0.14/{ p; s/14/15/; s/w1/w2/ }; /^load_balancer/d' cluster.yml \
		>more.yml
	run --separate-stderr provision up more.yml
	[ "$status" -eq 4 ]
	[[ $stderr == *"192.168.0.15 belongs to another cluster"* ]]
	# remove refuses it too, even if only the other cluster's files remain.
	run -4 --separate-stderr provision remove --force more.yml
	"$lab" ssh root@w2 'docker rm kubelet
		cp -r etc/kubernetes/ssl /etc/kubernetes; rm -r etc'
	run -4 --separate-stderr provision remove --force more.yml
	"$lab" ssh root@w2 rm -r /etc/kubernetes/ssl
	[[ $stderr == *"nothing was removed: 192.168.0.15 belongs to another cluster"* ]]
	kubectl get nodes
}

@test "hosts that kubeadm manages are left unchanged" {
	long "tests/unit/scenarios covers the logic"
	"$lab" ssh root@m2 'mkdir /etc/kubernetes/manifests
		touch /etc/kubernetes/manifests/etcd.yaml'
	started() { "$lab" ssh root@m2 "docker inspect -f \
		'{{.Id}} {{.State.StartedAt}}' \$(docker ps -q)"; }
	before=$(started)
	for command in 'provision up' 'provision cert rotate' \
		'provision remove --force' 'restore member --host m2' \
		'restore cluster --snapshot latest'; do
		# shellcheck disable=SC2086  # word splitting is intended
		run -4 --separate-stderr "$lab" run "$root/build/"lifeboat-$command
		[[ $stderr == *"192.168.0.12 is managed by kubeadm"* ]]
	done
	"$lab" ssh root@m2 rm -r /etc/kubernetes/manifests
	[ "$(started)" = "$before" ]
}

@test "a second concurrent up fails on the lock" {
	rm -f first
	"$lab" run "$root/build/lifeboat-provision" up >first 2>&1 &
	until [ -s first ]; do sleep 0.05; done
	kill -STOP $!                   # or it may finish before the second starts
	run --separate-stderr provision up
	kill -CONT $!
	[ "$status" -eq 5 ]
	[[ $stderr == *"'$PWD' is in use by process "* ]]
	wait $!
}

@test "a renamed container from an interrupted run does not block up" {
	long "tests/unit/scenarios covers the logic"
	"$lab" ssh root@m1 'docker stop kube-scheduler &&
		docker rename kube-scheduler old-kube-scheduler'
	run provision up
	[ "$status" -eq 0 ]
	run ! "$lab" ssh root@m1 docker inspect old-kube-scheduler
	"$lab" ssh root@m1 docker inspect kube-scheduler >/dev/null
}

@test "pods can reach a pod on another node, and a service" {
	kubectl create -f "$BATS_TEST_DIRNAME/pods.yml"
	kubectl wait --for condition=Ready --timeout 90s pod --all
	ip=$(kubectl get pod on-w1 -o 'jsonpath={.status.podIP}')
	run --separate-stderr kubectl exec on-m1 -- \
		timeout 5 wget -q -O - "http://$ip:8080/"
	[ "$output" = hello ]
	ip=$(kubectl get service hello -o 'jsonpath={.spec.clusterIP}')
	run --separate-stderr kubectl exec on-m1 -- \
		timeout 5 wget -q -O - "http://$ip/"
	[ "$output" = hello ]
}

@test "a node with unmanaged pods is drained only with force" {
	long "tests/unit/scenarios covers the logic"
	sed -i 's/max_unavailable_worker: 2/&, drain: true/' cluster.yml
	"$lab" ssh root@w1 'docker rm -f kube-proxy &&
		docker create --name kube-proxy lifeboat-lab/busybox:1.35'
	run -4 --separate-stderr provision up
	[[ $stderr == *"cannot drain node 'w1' because pods would be lost"*"default/on-w1"*" without a controller (force)"* ]]
	run -0 kubectl get node w1 -o 'jsonpath={.spec.unschedulable}'
	[ -z "$output" ]
	kubectl get pod on-w1
	sed -i 's/drain: true/&, node_drain_input: {force: true}/' cluster.yml
	run -0 provision up
	[ -z "$(has pod on-w1)" ]
	sed -i 's/, drain: true.*}}/}/' cluster.yml
}

@test "every etcd host takes a verified snapshot" {
	for host in m1 m2 m3; do
		for _ in $(seq 30); do
			run "$lab" ssh root@$host 'docker exec \
				etcd-rolling-snapshots lifeboat-snapshotd list'
			[[ $output != *" verified "* ]] || break
			sleep 1
		done
		[[ $output == *" verified "* ]]
	done
}

@test "snapshots are saved, listed and fetched across the etcd hosts" {
	run -0 provision snapshot save --name before
	[ "$(grep -c ' before  verified, revision ' <<<"$output")" -eq 3 ]
	run provision snapshot save --name before
	[ "$status" -eq 1 ]
	[[ $output == *"3 of 3 hosts took no snapshot"* ]]
	run -0 provision snapshot list
	[ "$(grep -c '^192.* before.tar.zst  *verified ' <<<"$output")" -eq 3 ]
	run -0 provision snapshot fetch latest --output latest.tar.zst
	run -0 "$root/build/lifeboat-snapshotd" verify latest.tar.zst
	tar --zstd -xOf latest.tar.zst cluster.yml | cmp - cluster.yml
	tar --zstd -xOf latest.tar.zst cluster.state | cmp - cluster.lifeboat
	run -6 provision snapshot fetch none
	[[ $output == *"no snapshot 'none' in "* ]]
	# Snapshot commands do not need the workers.
	"$lab" cut w1
	run -0 provision snapshot save --name worker-away
	run -0 provision snapshot list
	run -6 provision snapshot fetch none
	"$lab" heal w1
}

@test "snapshots are uploaded to the bucket of RKE's s3backupconfig" {
	[ -d store ] || skip "there is no object store; see scripts/object-store"
	for _ in {1..50}; do
		hosts=$(find store/backups/prod -name '*.tar.zst' | grep -o 'm[123]' |
			sort -u | wc -l)
		[ "$hosts" -lt 3 ] || break
		sleep 0.2
	done
	cat store.log
	[ "$hosts" -eq 3 ]
	# A snapshot that no host has is fetched from the bucket.
	for host in m1 m2 m3; do
		"$lab" ssh "root@$host" rm /opt/rke/etcd-snapshots/before.tar.zst
	done
	run -0 provision snapshot list
	[[ $output == *"s3://backups/prod  before.tar.zst "*" verified "* ]]
	run -0 --separate-stderr provision snapshot fetch before --output stored.tar.zst
	[[ $output == "stored.tar.zst: "*" from s3://backups/prod/before.tar.zst" ]]
	# RKE's --folder option selects another prefix.
	run -0 provision snapshot save --name apart --s3 --folder apart
	run -0 provision snapshot list --s3-endpoint 192.168.0.10:1
	[[ $output == *"cannot list snapshots: "*"192.168.0.11 "* ]]
	run -0 provision snapshot list --folder apart
	[[ $output == *"s3://backups/apart  apart.tar.zst "*" verified "* ]]
	# If the first host fails, the next one uploads its snapshot.
	"$lab" ssh root@m1 touch /opt/rke/etcd-snapshots/next.tar.zst
	run -1 provision snapshot save --name next
	"$lab" ssh root@m1 rm /opt/rke/etcd-snapshots/next.tar.zst
	[[ $output == *"1 of 3 hosts took no snapshot"* ]]
	tar --zstd -xOf store/backups/prod/next.tar.zst manifest.json | grep '"m2"'
}

@test "a drill on an etcd host starts a separate etcd from the newest snapshot" {
	run -0 --separate-stderr "$lab" ssh root@m2 docker exec \
		etcd-rolling-snapshots lifeboat-snapshotd drill --json
	echo "$output"
	[ "$(jq '.keys > 100' <<<"$output")" = true ]
	run -0 "$lab" ssh root@m2 docker top etcd-rolling-snapshots
	[[ $output != *--name=drill* ]]
	# The container has a tenth of the default CPU shares.
	run -0 "$lab" ssh root@m2 docker inspect -f '{{.HostConfig.CpuShares}}' \
		etcd-rolling-snapshots
	[ "$output" = 102 ]
}

@test "status reports a healthy cluster" {
	run -0 provision status
	[[ $output == *"no problems found"* ]]
	[ "$(grep -c '9 as planned' <<<"$output")" -eq 3 ]
	[ "$(grep -c ' same$' <<<"$output")" -eq 3 ]
	run -0 provision status --json
	jq -e '.troubles == [] and (.hosts | all(.ready)) and
		([.etcd[] | select(.leader)] | length) == 1' <<<"$output"
}

@test "settings that are removed from cluster.yml are removed from the hosts" {
	long "two more runs of up"
	disk() { kubectl get node w1 -o 'jsonpath={.metadata.labels.disk}'; }
	[ "$(disk)" = fast ]
	sed -i 's/,system-reserved"/"/' cluster.yml
	cp cluster.yml with.yml
	sed -i 's/drill: 7d, snapshot: true/snapshot: false/
		s/, labels: {disk: fast}//' cluster.yml
	run -0 provision up
	[ -z "$(disk)" ]
	[ "$(grep -c 'lifeboat-etcd removing' <<<"$output")" -eq 3 ]
	run -0 "$lab" ssh root@m1 "docker ps --all --format '{{.Names}}'
		ls /etc/kubernetes/lifeboat"
	[[ $output != *etcd-rolling-snapshots* && $output == *kubelet* ]]
	[[ $output != *cluster.lifeboat* ]]
	# The cgroup no longer has a limit.
	[ "$(limit w1 system.slice)" -gt 1000000 ]
	cp with.yml cluster.yml
	run -0 provision up
}

@test "the API is reachable through the load balancer" {
	grep 'server: "*https://192.168.0.15:6443' kube_config_cluster.yml
	run -0 provision status
	[[ $output == *"192.168.0.15:6443, an API server responds"* ]]
}

@test "addons are applied, and deleted when cluster.yml no longer lists them" {
	long "four more runs of up"
	cat >>cluster.yml <<-'END'
	addons: |-
	  apiVersion: v1
	  kind: Namespace
	  metadata: {name: tools}
	  ---
	  apiVersion: v1
	  kind: ConfigMap
	  metadata: {name: first, namespace: tools}
	addons_include: [more.yml]
	END
	cat >more.yml <<-'END'
	apiVersion: v1
	kind: Hammer
	metadata: {name: one}
	---
	apiVersion: v1
	kind: List
	items:
	- {apiVersion: v1, kind: ConfigMap, metadata: {name: second, uid: 6fc78944-c79c}}
	END
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 1 ]
	[[ $stderr == *"1 of 4 addon objects failed: the cluster has no resource kind 'Hammer'"* ]]
	[ "$(has configmap second)" = configmap/second ]
	sed -i '1,/---/d' more.yml
	run -0 provision up
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	[ -n "$(has -n tools configmap first)" ]
	sed -i '/^addons/,$d' cluster.yml
	run -0 provision up
	[ -z "$(has -n tools configmap first)$(has configmap second)" ]
}

# The lab does not have their images, so only the objects are checked.
@test "the built-in addons are installed by default, and can be disabled" {
	long "two more runs of up"
	sed -i '/^dns:/d; /^monitoring:/d' cluster.yml
	run -0 provision up
	run -0 kubectl -n kube-system get service kube-dns -o 'jsonpath={.spec.clusterIP}'
	[ "$output" = 10.43.0.10 ]
	[ "$(has -n kube-system deployment coredns metrics-server | wc -l)" -eq 2 ]
	sed -i 's/^services:/dns: {provider: none}\nmonitoring: {provider: none}\n&/' \
		cluster.yml
	run -0 provision up
	[ -z "$(has -n kube-system deployment coredns metrics-server)" ]
}

@test "the CA and all certificates are rotated without downtime" {
	long "two rolling restarts"
	etcd=$(serial 192.168.0.11:2379)
	api=$(serial 192.168.0.15:6443)
	cp kube_config_cluster.yml old.yml
	without_downtime cert rotate --rotate-ca
	[ "$etcd" != "$(serial 192.168.0.11:2379)" ]
	[ "$api" != "$(serial 192.168.0.15:6443)" ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	"$lab" run kubectl --kubeconfig old.yml get nodes
}

@test "kubeconfig creates credentials for a user" {
	(umask 077 && "$lab" run "$root/build/lifeboat-provision" kubeconfig \
		--user anna --group ops >anna.yml)
	as_anna() { "$lab" run kubectl --kubeconfig anna.yml "$@"; }
	run -1 as_anna get pods
	[[ $output == *'User "anna" cannot list'* ]]
	kubectl create clusterrolebinding ops --clusterrole view --group ops
	for _ in {1..20}; do            # each API server has its own cache
		run as_anna get pods
		[ "$status" -ne 0 ] || break
		sleep 1
	done
	as_anna get pods
	run -1 as_anna get secrets
}

# Succeed if the API accepts this service account token.
accepts_token() { # TOKEN
	"$lab" run curl -sSfk -o /dev/null -H "Authorization: Bearer $1" \
		https://192.168.0.11:6443/api
}

@test "the service account signing key is rotated without downtime" {
	long "three rolling restarts"
	token() { # ACCOUNT
		kubectl create serviceaccount "$1" >&2
		for _ in {1..60}; do
			kubectl get secret -o json | jq -er --arg a "$1" '
				first(.items[] | select(.metadata.annotations[
					"kubernetes.io/service-account.name"]
					== $a) | .data.token | @base64d)' &&
				return
			sleep 1
		done
		return 1
	}
	old=$(token old)
	killed_at 'kube-apiserver replacing' cert rotate --service tokens
	without_downtime cert rotate --service tokens
	new=$(token new)
	[ "$(cut -d. -f 1 <<<"$old")" != "$(cut -d. -f 1 <<<"$new")" ]
	accepts_token "$old"
	accepts_token "$new"
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	without_downtime cert rotate --drop-old-tokens
	run ! accepts_token "$old"
	accepts_token "$new"
}

@test "every container restarts after its process is killed" {
	long "a restart of all containers"
	# shellcheck disable=SC2016  # expanded on the host
	"$lab" ssh root@m2 'for c in $(docker ps -q); do
		kill -9 "$(docker inspect -f "{{.State.Pid}}" $c)"; done'
	for _ in $(seq 60); do
		run "$lab" ssh root@m2 'docker ps --format "{{.Names}}"'
		[ "$(grep -cE '^(etcd|kube|lifeboat)' <<<"$output")" -lt 8 ] ||
			break
		sleep 1
	done
	run provision up
	[ "$status" -eq 0 ]
}

@test "the old container is restored if its replacement fails" {
	long "tests/unit/scenarios covers the logic"
	sed 's/^services:/&\n  scheduler: {extra_args: {no-such-flag: "1"}}/' \
		cluster.yml >bad.yml
	cp cluster.lifeboat bad.lifeboat
	run --separate-stderr provision up bad.yml
	[ "$status" -eq 1 ]
	[[ $stderr == *"the new kube-scheduler failed, so the old one was restarted"* ]]
	[[ $stderr == *"unknown flag: --no-such-flag"* && $stderr != *"has not recovered"* ]]
	# The restored container matches the original cluster.yml.
	run --separate-stderr provision up
	[ "$status" -eq 0 ]
	[[ $stderr != *kube-scheduler* ]]
}

@test "the API survives a lost control plane node, and up reports it" {
	long "tests/unit/scenarios covers the logic"
	"$lab" kill m3
	kubectl get nodes
	run --separate-stderr provision up
	[ "$status" -eq 1 ]
	[[ $stderr == *"1 of 4 hosts could not be reached"* ]]
	run -1 provision status
	[[ $output == *"192.168.0.13  "*"unreachable"*$'\nproblems:'* ]]
}

@test "etcd members restart one at a time, and only if quorum is kept" {
	long "tests/unit/scenarios covers the logic"
	sed -i 's/etcd: {/&extra_args: {snapshot-count: "20000"}, /' cluster.yml
	run --separate-stderr provision up
	[ "$status" -eq 4 ]
	# The leader is handled last, and either member may be the leader.
	[[ $stderr == *"192.168.0.1"[12]": etcd must be restarted, but only 1 of the 2 other members are healthy"* ]]
	"$lab" start m3
	run --separate-stderr provision up
	[ "$status" -eq 0 ]
	[ "$(grep -c 'etcd replacing' <<<"$stderr")" -eq 3 ]
	for host in m1 m2 m3; do
		"$lab" ssh root@$host docker inspect -f '{{.Args}}' etcd |
			grep -- --snapshot-count=20000
		run ! "$lab" ssh root@$host docker inspect old-etcd
	done
}

@test "one host joins etcd while another leaves the cluster" {
	long "tests/unit/scenarios covers the logic"
	before=$(serial 192.168.0.11:2379)
	[ -n "$(leftovers m3)" ]
	sed -i 's/role: \[worker\]/role: [worker, etcd]/; /192.168.0.13/d' cluster.yml
	echo 'authentication: {sans: [api.example.org]}' >>cluster.yml
	# The Node's annotation points to the load balancer, not to the host.
	kubectl annotate --overwrite node m3 rke.cattle.io/external-ip=192.168.0.15
	lead m3
	run --separate-stderr provision up
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[[ $stderr == *"192.168.0.14     etcd joining"* ]]
	[[ $stderr == *"etcd transferring leadership"* ]]
	[[ $stderr != *"while it elects a leader"* ]]
	# The new name changes only the API server's certificate.
	[ "$before" = "$(serial 192.168.0.11:2379)" ]
	[ "$(grep -c 'etcd replacing' <<<"$stderr")" -eq 0 ]
	[ -z "$(has node m3)" ]
	[[ $stderr == *"192.168.0.13 "*"/opt/rke/etcd-snapshots remains on the host and contains the cluster's Secrets"* ]]
	leftovers m3
	# What a restore or a rejoin has moved aside stays on a removed host.
	[ "$(leftovers m3 | grep -vc /lifeboat-restore/)" -eq 0 ]
	run -0 provision snapshot save --name three
	[ "$(grep -c 'three *verified' <<<"$output")" -eq 3 ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "two hosts change roles without downtime" {
	long "another membership change"
	sed -i '/192.168.0.12/s/role: [^]]*/role: [worker/
		/192.168.0.14/s/role: [^]]*/role: [controlplane, etcd, worker/' cluster.yml
	# Without a leader, etcd would be unavailable for up to ten seconds.
	lead m2
	run -0 without_downtime up
	[[ $output == *"etcd transferring leadership"* ]]
	[[ $output != *"while it elects a leader"* ]]
	run -0 "$lab" ssh root@m2 'docker ps --all --format "{{.Names}}"
		ls /etc/kubernetes/ssl'
	[[ $output == *nginx-proxy* && $output == *kube-node-key.pem* ]]
	[[ $output != *etcd* && $output != *kube-apiserver* &&
		$output != *kube-ca-key* ]]
	run -0 kubectl get node m2 -o 'jsonpath={.metadata.labels} {.spec.taints}'
	[[ $output == *node-role.kubernetes.io/worker* ]]
	[[ $output != *kubernetes.io/controlplane* && $output != *kubernetes.io/etcd* ]]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	# Replacing all members at once would start an empty etcd.
	sed -i.kept '/address/s/, etcd//; /0.12/s/worker/&, etcd/' cluster.yml
	run -4 --separate-stderr provision up
	mv cluster.yml.kept cluster.yml
	[[ $stderr == *"no host with the etcd role has its data"* ]]
}

@test "the old CA is no longer trusted after --drop-old-ca" {
	long "more rolling restarts"
	run --separate-stderr provision cert rotate --drop-old-ca
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	[ "$output" = "the cluster is up" ]
	kubectl get nodes
	run ! "$lab" run kubectl --kubeconfig old.yml get nodes
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "remove --purge leaves nothing on the hosts" {
	run --separate-stderr provision remove --force --purge
	echo "$stderr" >&2
	[ "$status" -eq 0 ]
	for host in m1 m2 w1 w2; do
		leftovers $host
		[ -z "$(leftovers $host)" ]
		run -0 "$lab" ssh root@$host 'find /opt/rke -mindepth 1
			docker images | grep -E "hyperkube *v1.20|rke-tools|^lifeboat " || true'
		[ -z "$output" ]
	done
}
