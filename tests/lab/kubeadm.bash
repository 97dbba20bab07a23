# shellcheck shell=bash disable=SC2154
# A cluster for kubeadm tests, with a sample application. Source this after
# cluster.bash and watch.bash.

# One control plane node shows that an operation works; three show that it
# causes no downtime.
masters=(m1)
[ -z "${LIFEBOAT_LONG-}" ] || masters=(m1 m2 m3)
nodes=("${masters[@]}" w1)

# Run `provision`. With several control plane nodes, fail on API downtime.
provision_live() {
	if [ ${#masters[@]} -eq 1 ]; then
		provision "$@"
	else
		without_downtime "$@"
	fi
}

# An empty name means that the lab was started without such a host.
has_cgroup_v2() { # HOST
	[ -z "$1" ] || on "$1" grep -qw memory /sys/fs/cgroup/cgroup.controllers
}

# Print a cluster.yml with DNS, and with a load balancer on the second worker
# host. In the lab, RKE's kubelets use containerd.
describe() { # VERSION
	recipe ${#masters[@]} 1 "$1" | sed 's|^system_images:|&\
  coredns: lifeboat-lab/coredns:1.8.4|
		s/^dns: .*/dns: {upstreamnameservers: [192.168.0.10]}/
		s|^services:|&\
  kube-api: {secrets_encryption_config: {enabled: true}}\
  kubelet: {extra_args: {eviction-hard: "memory.available<1%",\
    container-runtime-endpoint: "unix:///run/containerd/containerd.sock"}}|'
	cat <<-'END'
	network: {plugin: routes}
	load_balancer: {host: 192.168.0.15}
	kubeadm: {image_repository: lifeboat-lab}
	END
}

# Create the cluster with the keys that RKE generated for these addresses: all
# kubelets share one, and etcd accepts all of them. Grant the kubelets and RKE's
# jobs the permissions that RKE does.
up_as_rke() {
	provision cert recover --snapshot "$root/tests/data/rke/snapshot-s2.zip"
	provision up &
	for _ in {1..300}; do
		kubectl --server https://192.168.0.11:6443 patch \
			clusterrolebinding system:node -p '{"subjects": [{"kind":
			"Group", "name": "system:nodes"}]}' 2>/dev/null && break
		sleep 1
	done
	wait $!
	kubectl -n kube-system create serviceaccount rke-job-deployer
	kubectl create clusterrolebinding job-deployer --clusterrole \
		cluster-admin --serviceaccount kube-system:rke-job-deployer
}

# Start a server with a volume and a Secret, and a client that calls its service
# five times a second. Also create a legacy service account token.
start_shop() {
	await_service_account
	kubectl create -f - <<-'END'
	apiVersion: v1
	kind: Secret
	metadata: {name: word}
	stringData: {index.html: hello}
	---
	apiVersion: v1
	kind: Secret
	metadata:
	  name: token
	  annotations: {kubernetes.io/service-account.name: default}
	type: kubernetes.io/service-account-token
	---
	apiVersion: v1
	kind: PersistentVolume
	metadata: {name: disk}
	spec:
	  capacity: {storage: 1Gi}
	  accessModes: [ReadWriteOnce]
	  hostPath: {path: /srv/shop}
	---
	apiVersion: v1
	kind: PersistentVolumeClaim
	metadata: {name: disk}
	spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
	---
	apiVersion: v1
	kind: Pod
	metadata: {name: web, labels: {app: web}}
	spec:
	  volumes:
	  - {name: word, secret: {secretName: word}}
	  - {name: disk, persistentVolumeClaim: {claimName: disk}}
	  containers:
	  - name: web
	    image: lifeboat-lab/busybox:1.35
	    command: [httpd, -f, -h, /word]
	    volumeMounts: [{name: word, mountPath: /word}, {name: disk, mountPath: /disk}]
	---
	apiVersion: v1
	kind: Service
	metadata: {name: web}
	spec: {selector: {app: web}, clusterIP: 10.43.0.80, ports: [{port: 80}]}
	---
	apiVersion: v1
	kind: Pod
	metadata: {name: client}
	spec:
	  nodeName: m1
	  tolerations: [{operator: Exists}]
	  containers:
	  - name: client
	    image: lifeboat-lab/busybox:1.35
	    command: [sh, -c, "until wget -q -O - http://10.43.0.80; do sleep 1; done; echo;
	      while sleep 0.2; do wget -q -O - http://10.43.0.80 || echo -n failed; echo; done"]
	END
	works
	ignore_earlier_calls
	kubectl get secret token -o 'jsonpath={.data.token}' | base64 -d >token
	pods >pods.before
}

pods() {
	kubectl get pod web client -o 'jsonpath={range .items[*]}{.metadata.uid}
		{.status.containerStatuses[0].containerID}{end}'
}

# Check that the pods and DNS run, and that a pod reaches a service by name.
works() {
	kubectl wait --for condition=Ready --timeout 120s pod/web pod/client
	kubectl -n kube-system rollout status --timeout 120s deployment/coredns
	[ "$(kubectl exec client -- wget -q -O - \
		http://web.default.svc.cluster.local)" = hello ]
	[ "$(kubectl get secret word -o 'jsonpath={.data.index\.html}')" = aGVsbG8= ]
}

# After an API outage, kube-proxy can take a minute to reload the endpoints.  It
# picks one at random for each lookup, so one success is not enough.  This needs
# lifeboat.bash.
await_dns() {
	# shellcheck disable=SC2016  # expanded in the pod
	await kubectl exec client -- sh -ec 'for n in $(seq 12); do
		timeout 2 wget -q -O /dev/null http://web.default.svc.cluster.local
	done'
}

# Ignore the client's calls so far: the test itself made some of them fail.
ignore_earlier_calls() {
	local before

	for _ in {1..120}; do
		before=$(kubectl logs client)
		[ "$(tail -n 10 <<<"$before" | sort -u)" != hello ] || break
		sleep 1
	done
	wc -l <<<"$before" >calls.before
}

# Check that no pod was restarted and that none of the client's calls failed.
undisturbed() {
	works
	diff pods.before <(pods)
	kubectl logs client | sed "1,$(<calls.before)d" | sort | uniq -c | tee calls
	grep -q hello calls
	[ "$(grep -c failed calls)" -eq 0 ]
	"$lab" run curl -fsk -o /dev/null -H "Authorization: Bearer $(<token)" \
		https://192.168.0.15:6443/api
}

# List the components that Docker runs on a host, and those that kubeadm runs. A
# kubelet without a configuration file does not count: it keeps restarting.
in_docker() { # HOST
	"$lab" ssh "root@$1" docker ps --format '{{.Names}}' |
		grep -Ex 'etcd|kube.*' | sort | xargs
}
in_kubeadm() { # HOST
	"$lab" ssh "root@$1" 'ls /etc/kubernetes/manifests
		[ ! -e /var/lib/kubelet/config.yaml ] ||
		! systemctl -q is-active kubelet || echo kubelet' | sort | xargs
}

# Select the engine in cluster.yml: `there` selects kubeadm, `back` selects RKE.
there() { grep -q '^engine' cluster.yml || echo 'engine: kubeadm' >>cluster.yml; }
back() { sed -i '/^engine/d' cluster.yml; }

runs_on_kubeadm() {
	local host

	for host in "${masters[@]}"; do
		[ "$(in_kubeadm "$host")" = "etcd.yaml kube-apiserver.yaml kube-controller-manager.yaml kube-scheduler.yaml kubelet" ]
	done
	[ "$(in_kubeadm w1)" = kubelet ]
	for host in "${nodes[@]}"; do [ -z "$(in_docker "$host")" ]; done
}

runs_on_rke() {
	local host

	for host in "${masters[@]}"; do
		[ "$(in_docker "$host")" = "etcd kube-apiserver kube-controller-manager kube-proxy kube-scheduler kubelet" ]
	done
	[ "$(in_docker w1)" = "kube-proxy kubelet" ]
	for host in "${nodes[@]}"; do [ -z "$(in_kubeadm "$host")" ]; done
}

# ---- a cluster that kubeadm builds without Lifeboat

add_pod_network() { # HOST NUMBER
	"$lab" ssh "root@$1" "mkdir -p /etc/cni/net.d /opt/cni/bin
	docker run --rm -v /:/host lifeboat-lab/cni:v1.1.1
	echo '{\"cniVersion\": \"0.3.1\",
	\"name\": \"lab\", \"plugins\": [{\"type\": \"bridge\", \"ipam\":
	{\"type\": \"host-local\", \"subnet\": \"10.244.$2.0/24\"}}]}' \
		>/etc/cni/net.d/10-lab.conflist"
}

# Initialize m1 or another control plane host, and fetch its admin.conf.
kubeadm_init() { # API_SERVER_SETTINGS [ETCD_SETTINGS [HOST]]
	local etcd=${2:-'{local: {imageTag: v3.5.16}}'} host=${3-m1}

	"$lab" ssh "root@$host" 'cat >init.yml; kubeadm init --config init.yml \
		--ignore-preflight-errors all --skip-phases preflight,addon/coredns \
		>/dev/null' <<-END
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: InitConfiguration
	localAPIEndpoint: {advertiseAddress: 192.168.0.1${host#m}}
	nodeRegistration: {criSocket: "unix:///run/containerd/containerd.sock"}
	---
	apiVersion: kubeadm.k8s.io/v1beta4
	kind: ClusterConfiguration
	kubernetesVersion: v${LAB_KUBEADM:-1.34.3}
	imageRepository: lifeboat-lab
	networking: {podSubnet: 10.244.0.0/16}
	etcd: $etcd
	apiServer: $1
	---
	apiVersion: kubelet.config.k8s.io/v1beta1
	kind: KubeletConfiguration
	maxPods: 77
	failSwapOn: false
	evictionHard: {memory.available: 1%}
	---
	apiVersion: kubeproxy.config.k8s.io/v1alpha1
	kind: KubeProxyConfiguration
	conntrack: {maxPerCore: 0, min: 0}
	END
	"$lab" ssh "root@$host" cat /etc/kubernetes/admin.conf >admin.conf
}
