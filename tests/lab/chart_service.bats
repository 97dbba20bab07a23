#!/usr/bin/env bats
# The chart's Deployment and CronJob back up a StatefulSet with authentication,
# under the Pod Security level "restricted", and the manual restores it.  Each test
# continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	find_image
	{
		"$lab" up --for $$ --no-docker --masters 1 --workers 0
		start_cluster
		start_etcd
		start_bucket
		import_image m1
		package_chart 3
	} >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load kubeadm
	load chart
	load ../etcd/pages.sh
	load lifeboat
	long "another cluster, and a release build"
	cd "$BATS_FILE_TMPDIR" || return 1
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED-}${BATS_TEST_SKIPPED-}" ] || {
		k get pods,events
		on m1 'tail -n 15 /var/log/pods/shop_*/{lifeboat,restore,swap}/*.log | cut -c -300'
	}
}

k() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }
ctl() { k exec etcd-0 -- etcdctl --user root:secret "$@"; }
value() { ctl get "$1" --print-value-only; } # KEY

start_cluster() {
	"$lab" install 1.34.3 m1
	tar -xOf "$("$lab" images | grep /cni-)" cni.tar | on m1 tar -x -C / ./opt/cni
	on m1 install -D /dev/stdin /etc/cni/net.d/10-lab.conflist <<-END
	{"cniVersion": "0.3.1", "name": "lab", "plugins": [{"type": "bridge",
	"isDefaultGateway": true, "ipMasq": true, "hairpinMode": true,
	"ipam": {"type": "host-local", "subnet": "10.244.0.0/24"}}]}
	END
	kubeadm_init $'{}\ndns: {imageTag: 1.8.4}'
	on m1 kubeadm init phase addon coredns --config init.yml
	# The lab has no upstream name server, and CoreDNS would cache missing pods.
	k -n kube-system create configmap coredns --dry-run=client -o yaml \
		--from-literal $'Corefile=.:53 {\nhealth\nready\nkubernetes cluster.local\n}' >dns.yml
	k replace -f dns.yml
	k -n kube-system patch deployment coredns --type json -p '[
		{"op": "replace", "path": "/spec/replicas", "value": 1},
		{"op": "remove", "path": "/spec/template/spec/containers/0/securityContext"}]'
	k taint nodes m1 node-role.kubernetes.io/control-plane-
	k -n kube-system rollout status --timeout 5m deployment/coredns
	k create namespace shop
	k label namespace shop pod-security.kubernetes.io/enforce=restricted
	k config set-context --current --namespace shop
}

start_etcd() {
	for n in 0 1 2; do
		on m1 mkdir -p /srv/etcd-$n
		k create -f - <<-END
		apiVersion: v1
		kind: PersistentVolume
		metadata: {name: etcd-$n}
		spec:
		  capacity: {storage: 1Gi}
		  accessModes: [ReadWriteOnce]
		  claimRef: {namespace: shop, name: data-etcd-$n}
		  local: {path: /srv/etcd-$n}
		  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions:
		    [{key: kubernetes.io/hostname, operator: Exists}]}]}}
		END
	done
	k create -f "$BATS_TEST_DIRNAME/statefulset.yml"
	k create secret generic etcd-root --from-literal password=secret
	enable_authentication
}

enable_authentication() {
	k rollout status --timeout 5m statefulset/etcd
	k exec etcd-0 -- sh -ec 'etcdctl user add root:secret
		etcdctl user grant-role root root; etcdctl auth enable'
}

start_bucket() {
	cp "$("$root/scripts/object-store")/rclone" .
	mkdir -p store/backups
	setsid -f "$lab" run env RCLONE_CONFIG=none ./rclone serve s3 store \
		--addr 192.168.0.10:9000 --auth-key known,secret >store.log 2>&1 </dev/null 3>&-
	printf '%s\n' '[default]' aws_{access_key_id=known,secret_access_key=secret} >s3.keys
}

manual() { # STEP [OPTIONS]
	as_admin "$(step "$1" docs/in-cluster.md 'Install the chart' |
		sed '/namespace/d; s/-n lifeboat//') ${2-}"
}
restore_step() { as_admin "$(step "$1" docs/restore-etcd.md 'Restore a StatefulSet')"; }

is_off_site() { # KEY VALUE
	[ "$(lifeboat get store/backups/shop/latest "$1" -o raw --identity backup.key)" = "$2" ]
}

restore_statefulset() {
	restore_step 2
	restore_step 3 | tee restored
	[ "$(grep '^cluster ' restored | uniq -c | awk '{ print $1 }')" = 3 ]
	restore_step 4
	k rollout status --timeout 5m statefulset/etcd
}

empty_etcd() {
	k scale --replicas 0 statefulset/etcd
	k delete pods -l app=etcd
	on m1 'rm -r /srv/etcd-?/*'
	k scale --replicas 3 statefulset/etcd
	enable_authentication
}

@test "the Deployment backs up etcd without root, and survives an upgrade" {
	for n in {1..9}; do ctl put "/stock/$n" 7; done
	manual 1
	step 1 docs/in-cluster.md 'Back up an etcd behind a Service' |
		write_values 'endpoint: http://192.168.0.10:9000'
	manual 3
	await is_off_site /stock/1 7
	is_signed store/backups/shop/latest
	manual 4
	[ "$(on m1 ps -o uid= -C lifeboat | sort -u | xargs)" = 65532 ]
	k logs deployment/lifeboat | tee log
	grep -q 'snapshot .*verdict=verified' log
	run ! grep -P '^\S+ (warn|error) (?!.*forwards to several members)' log

	manual 3 '--set config.interval=1h'
	k logs deployment/lifeboat | grep 'started .*1h'
	ctl put /stock/1 8
	await is_off_site /stock/1 8
	manual 4
	expect 0 snapshot drill --destination "$PWD/store/backups/shop" --identity backup.key \
		--etcd "$("$root/scripts/etcd-versions" | sed -n 's/^3\.5\.16 //p')/etcd"
}

@test "the manual restores the StatefulSet to an earlier revision, but not while it runs" {
	revision=$(ctl put /stock/1 9 -w fields | sed -n 's/^"Revision" : //p')
	ctl del --prefix /stock
	ctl put /later yes
	await is_off_site /later yes
	{
		step 1 docs/restore-etcd.md 'Restore a StatefulSet'
		echo '  shellImage: lifeboat-lab/busybox:1.35'
		echo "  args: [--revision, $revision]"
	} >restore.yaml
	run -1 restore_step 3
	[[ $output == *'pods "etcd-0" already exists'* ]]
	k delete secret backup-key

	restore_statefulset
	[ "$(value /stock/1)" = 9 ]
	[ -z "$(value /later)" ]
	run ! k exec etcd-1 -- etcdctl get /stock/1
	on m1 'ls /srv/etcd-{0,1,2}/lifeboat-old-*/member/snap/db'
	ctl put /stock/1 10
	await is_off_site /stock/1 10
	manual 4
}

@test "the CronJob continues those backups, and fails from an empty restart until that is accepted" {
	has_succeeded() { k get jobs -o 'jsonpath={..status.succeeded}' | grep 1; }

	manual 3 "--set mode=CronJob,cronJob.schedule='* * * * *'"
	k delete pods -l app.kubernetes.io/name=lifeboat
	ctl put /stock/1 11
	await has_succeeded
	manual 3 '--set mode=CronJob,cronJob.schedule=@yearly'
	manual 4
	is_off_site /stock/1 11

	empty_etcd
	run -1 manual 4
	echo "$output"
	[[ $output == *"health ok=false"*"etcd lost its data"* ]]
	as_admin "$(sed -n 's/^#  *\(kubectl debug\) POD/\1 lifeboat-test-0/p' \
		"$root/share/chart/lifeboat/values.yaml")"
	as_admin 'kubectl wait pod/accept --for jsonpath=.status.phase=Succeeded --timeout 5m'
	manual 4
}
