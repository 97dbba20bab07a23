#!/usr/bin/env bats
# The plain manifest of docs/in-cluster.md runs in a kubeadm cluster from the OCI image,
# and its backup restores.  Set LAB_IMAGE to use an image that is already built.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	find_image
	"$lab" up --for $$ --systemd --masters 1 --workers 1 >&2
	"$lab" install 1.34.3 m1
	add_pod_network m1 0
	kubeadm_init '{}'
	cp admin.conf kube_config_cluster.yml
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load kubeadm
	load chart
	load ../etcd/pages.sh
	long "another cluster, and a release build"
	cd "$BATS_FILE_TMPDIR" || return 1
}

teardown() {
	[ -n "${BATS_TEST_COMPLETED-}${BATS_TEST_SKIPPED-}" ] ||
		on_m1 'tail -n 30 /var/log/pods/lifeboat_*/*/*.log' ||
		kubectl -n lifeboat describe daemonset,pods
}

on_m1() { "$lab" ssh root@m1 bash -euxo pipefail <<<"$1"; } # SCRIPT
in_pod() { kubectl -n lifeboat exec daemonset/lifeboat -- /usr/bin/lifeboat "$@"; }
status_shows() { in_pod status | grep -e "$1"; }

# shellcheck disable=SC2034  # for eventually()
eventually_tries=300

@test "the DaemonSet finds etcd and takes a verified snapshot" {
	"$lab" ssh root@m1 ctr -n k8s.io images import - <"$LAB_IMAGE"
	cp "$root/share/in-cluster/lifeboat.yml" .
	as_admin "$(step 1 docs/in-cluster.md 'Install without Helm')"
	eventually status_shows '^health  *ok: the last verified snapshot'
	in_pod snapshot extract latest /opt/rke/etcd-snapshots/parts
	on_m1 'cd /opt/rke/etcd-snapshots
		tar -tf parts/node-files.tar >parts/names
		grep var/lib/kubelet/config.yaml parts/names
		grep var/lib/kubelet/kubeadm-flags.env parts/names
		rm -r parts'
	kubectl -n lifeboat logs daemonset/lifeboat | tee log
	grep -q 'discovered.*kubeadm' log
	run ! grep -E '^[^ ]+ (warn|error) ' log
	"$lab" run curl -fsS http://192.168.0.11:9420/metrics |
		grep '^lifeboat_node_info{node="m1"'
}

@test "a deleted namespace is restored from the pod's change log" {
	local layer revision

	kubectl create namespace shop
	revision=$(kubectl -n shop create configmap stock --from-literal apples=7 \
		-o 'jsonpath={.metadata.resourceVersion}')
	kubectl delete namespace shop
	layer=$(tar -xOf "$LAB_IMAGE" manifest.json | jq -r '.[0].Layers[0]')
	tar -xOf "$LAB_IMAGE" "$layer" >files.tar
	tar -xOf files.tar --wildcards '*usr/bin/lifeboat' |
		"$lab" ssh root@m1 'cat >/usr/bin/lifeboat; chmod +x /usr/bin/lifeboat'
	eventually on_m1 "lifeboat ls latest --revision $revision configmaps -n shop"

	on_m1 "$(step 1 docs/restore-etcd.md '1. Stop etcd and the API server')"
	eventually on_m1 '! pgrep -x etcd && ! pgrep -x kube-apiserver'
	"$lab" run curl -fsS http://192.168.0.11:9420/livez
	on_m1 "mkdir /var/lib/etcd.old
		mv /var/lib/etcd/* /var/lib/etcd.old
		lifeboat restore data-dir latest --revision $revision \
			--data-dir /var/lib/etcd --name m1 \
			--initial-advertise-peer-urls https://192.168.0.11:2380 \
			--initial-cluster m1=https://192.168.0.11:2380 \
			--initial-cluster-token restored-1 --clear-alarms \
			--bump-revision 1000000000 --mark-compacted"
	on_m1 "$(step 1 docs/restore-etcd.md '4. Start etcd and the API server')"
	eventually kubectl -n shop get configmap stock
	[ "$(kubectl -n shop get configmap stock -o 'jsonpath={.data.apples}')" = 7 ]
	# The same process backs up the restored cluster.
	eventually on_m1 "lifeboat snapshot list --json | grep -E '\"revision\": *1[0-9]{9}'"
	eventually status_shows '^health  *ok'
	[ "$(kubectl -n lifeboat get pods -o 'jsonpath={..restartCount}')" = 0 ]
}

@test "credentials and the ping URL come from the Secret" {
	local bin

	bin=$("$root/scripts/object-store" --list) ||
		skip "there is no object store; see scripts/object-store"
	cp "$bin/rclone" "$root/tests/etcd/peer/ping.py" .
	mkdir -p store/backups
	"$lab" run env RCLONE_CONFIG=none ./rclone serve s3 store \
		--addr 192.168.0.10:9000 --auth-key known,secret >store.log 2>&1 3>&- &
	"$lab" run python3 ping.py pings 192.168.0.10 >port 2>ping.log 3>&- &
	eventually test -s port
	printf '%s\n' '[default]' aws_{access_key_id=known,secret_access_key=secret} >s3.keys
	echo "http://192.168.0.10:$(<port)/etcd-{node}" >ping-url
	age-keygen -o identity
	kubectl -n lifeboat create secret generic lifeboat --from-file s3.keys --from-file ping-url
	sed 's/^/    /' >settings <<-END
	recipients: $(age-keygen -y identity)
	ping_url_file: /etc/lifeboat/ping-url
	destinations:
	- url: s3://backups/prod
	  credentials_file: /etc/lifeboat/s3.keys
	  endpoint: http://192.168.0.10:9000
	END
	sed -i '/^    interval:/r settings' lifeboat.yml
	as_admin "$(step 1 docs/in-cluster.md 'Install without Helm')"
	eventually grep '^/etcd-m1 m1: ok' pings
	in_pod snapshot save --name encrypted
	"$root/build/lifeboat" ls store/backups/prod/encrypted.tar.zst.age \
		--identity identity configmaps -n shop | grep stock
}
