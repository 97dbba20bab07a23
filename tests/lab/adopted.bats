#!/usr/bin/env bats
# Disaster recovery of an adopted cluster that depends on the operator's own
# files: encryption keys, an audit policy and a static pod.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --systemd --masters 2 --workers 0 >&2
	"$lab" install 1.34.3 m1 m2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	load kubeadm
	long "an adopted cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

keys=/etc/keys/encryption.yaml
policy=/etc/kubernetes/audit-policy.yaml

# Encrypt Secrets with the first of these keys.
write_keys() { # NAME...
	local name

	{
		echo 'apiVersion: apiserver.config.k8s.io/v1
kind: EncryptionConfiguration
resources:
- resources: [secrets]
  providers:
  - aescbc:
      keys:'
		for name; do
			echo "      - {name: $name, secret: $(printf %32s "$name" | base64)}"
		done
	} | "$lab" ssh root@m1 "mkdir -p -m 700 ${keys%/*}; cat >$keys"
}

write_policy() { # HOST COMMENT
	"$lab" ssh "root@$1" "mkdir -p ${policy%/*}; cat >$policy" <<-END
	# $2
	apiVersion: audit.k8s.io/v1
	kind: Policy
	rules: [{level: None}]
	END
}

write_static_pod() {
	"$lab" ssh root@m1 "mkdir -p /etc/kubernetes/manifests /etc/greeter
		echo hello >/etc/greeter/index.html
		cat >/etc/kubernetes/manifests/greeter.yaml" <<-'END'
	apiVersion: v1
	kind: Pod
	metadata: {name: greeter, namespace: kube-system}
	spec:
	  hostNetwork: true
	  volumes: [{name: pages, hostPath: {path: /etc/greeter}}]
	  containers:
	  - name: greeter
	    image: lifeboat-lab/busybox:1.35
	    command: [httpd, -f, -p, "8099", -h, /pages]
	    volumeMounts: [{name: pages, mountPath: /pages}]
	END
}

# Print the checksums, modes and owners of the operator's files.
custom_files() { # HOST
	local all="$keys $policy /etc/greeter/index.html"

	"$lab" ssh "root@$1" "sha256sum $all; stat -c '%a %u %n' $all ${keys%/*}"
}

greets() { # ADDRESS
	[ "$("$lab" run curl -fs --retry 30 --retry-delay 2 --retry-connrefused \
		"http://$1:8099")" = hello ]
}

reads_secret() { # ADDRESS
	[ "$(kubectl --server "https://$1:6443" get secret word \
		-o 'jsonpath={.data.word}')" = aGVsbG8= ]
}

@test "adopt saves the operator's files, and up leaves them unchanged" {
	add_pod_network m1 0
	write_keys one
	write_policy m1 original
	write_static_pod
	kubeadm_init "{extraArgs: [
		{name: encryption-provider-config, value: /keys/encryption.yaml},
		{name: audit-policy-file, value: $policy},
		{name: audit-log-path, value: '-'}], extraVolumes: [
		{name: keys, hostPath: ${keys%/*}, mountPath: /keys},
		{name: audit, hostPath: $policy, mountPath: $policy}],
		extraEnvs: [{name: POD_IP, valueFrom:
		{fieldRef: {fieldPath: status.podIP}}}]}"
	admin_kubectl() { "$lab" run kubectl --kubeconfig admin.conf "$@"; }
	admin_kubectl taint node m1 node-role.kubernetes.io/control-plane-
	for _ in {1..120}; do
		! admin_kubectl -n kube-system get pod >/dev/null \
			{etcd,kube-{apiserver,controller-manager,scheduler}}-m1 ||
			break
		sleep 1
	done
	admin_kubectl create secret generic word --from-literal word=hello
	custom_files m1 >before
	run -0 provision adopt --kubeconfig admin.conf --ssh-user rke
	[ "$(jq -r '.customFiles[].files[].path' cluster.lifeboat | xargs)" = \
		"$policy $keys /etc/kubernetes/manifests/greeter.yaml /etc/greeter/index.html" ]
	run -0 provision up
	diff before <(custom_files m1)
	"$lab" ssh root@m1 grep -q 'fieldPath: status.podIP' \
		/etc/kubernetes/manifests/kube-apiserver.yaml
	reads_secret 192.168.0.11
}

@test "a state without the files, or with old ones, is reported and updated" {
	jq 'del(.customFiles)' cluster.lifeboat >old
	cat old >cluster.lifeboat
	run -0 provision check
	[[ $output == *"$keys is not saved in the cluster state"* ]]
	run -0 provision up
	[[ $output == *"snapshot taking one"* ]]
	write_keys one two
	custom_files m1 >before
	run provision status
	[[ $output == *"$keys differs from its copy"* ]]
	run provision check --hosts
	[[ $output == *"$keys differs from its copy"* ]]
	run -0 provision up
	diff before <(custom_files m1)
	"$lab" ssh root@m1 rm $policy
	run -0 provision up
	[[ $output == *"$policy restored"* ]]
	diff before <(custom_files m1)
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
}

@test "the cluster is rebuilt from its archive alone, on a renamed host" {
	provision snapshot save --name last
	provision snapshot fetch last
	"$lab" wipe m1
	"$lab" install 1.34.3 m1
	add_pod_network m1 0
	mkdir new && cd new
	restore unpack ../last.tar.zst old
	sed '/hostname_override/s/m1/n1/' old/cluster.yml >cluster.yml

	# A state without the keys is refused before anything starts.
	(umask 077 && jq 'del(.customFiles)' old/cluster.state >cluster.lifeboat)
	run -4 restore rebuild --snapshot ../last.tar.zst
	[[ $output == *"$keys does not exist, and the cluster state has no copy"* ]]
	rm cluster.lifeboat

	run -0 restore rebuild --snapshot ../last.tar.zst
	echo "$output" >&2
	reads_secret 192.168.0.11
	kubectl wait --for condition=Ready --timeout 60s node/n1
	greets 192.168.0.11
	diff ../before <(custom_files m1)
}

@test "a new control plane node gets the files that it lacks" {
	cd new
	add_pod_network m2 1
	write_policy m2 newer
	sed -i "s/^nodes:/&\n- {address: 192.168.0.12, user: rke, hostname_override: m2, role: [controlplane, etcd]}/" \
		cluster.yml
	run -0 provision up
	[[ $output == *"$policy differs"*"left unchanged"* ]]
	"$lab" ssh root@m2 grep -q newer $policy
	reads_secret 192.168.0.12
	greets 192.168.0.12
}
