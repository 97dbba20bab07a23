#!/usr/bin/env bats
# Which endpoints accept the keys that are stored on each host.
# shellcheck disable=SC2154

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	load cluster
	cd "$BATS_FILE_TMPDIR" || return 1
	# The second worker host runs the load balancer.
	"$lab" up --for $$ --masters 3 --workers 2 >&2
	recipe 3 1 >cluster.yml
	echo 'load_balancer: {host: 192.168.0.15}' >>cluster.yml
	sed -i 's/^services:/&\n  kube-api: {secrets_encryption_config: {enabled: true}}/' \
		cluster.yml
	# Imitate RKE: a single CA, and none of Lifeboat's access restrictions.
	provision cert create >&2
	jq '.schema = 1 | del(.doors) | .certificates |= with_entries(
		select(.key | test("etcd|kubelet") | not))' cluster.lifeboat >rke
	(umask 077 && cat rke >cluster.lifeboat)
	provision up >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	[ -n "${LIFEBOAT_LONG-}" ] || skip "runs only with --long"
	load cluster
	load watch
	cd "$BATS_FILE_TMPDIR" || return 1
}

# List the ports of m2 that accept each key on HOST, or no key at all.
open_ports() { # HOST
	local key name endpoint

	rm -rf keys
	mkdir keys
	"$lab" ssh "root@$1" tar -c -C /etc/kubernetes/ssl . | tar -x -C keys
	for key in none keys/*-key.pem; do
		name=${key%-key.pem} credentials=(--cert "$name.pem" --key "$key")
		[ "$key" != none ] || credentials=()
		for endpoint in https:2379/version https:2380/members \
			https:6443/apis/rbac.authorization.k8s.io/v1/clusterroles \
			https:10250/pods http:10251/metrics http:10252/metrics \
			https:10257/healthz https:10259/healthz; do
			[[ $key == none || $endpoint != *:1025[1-9]/* ]] || continue
			! "$lab" run curl -sfk --http1.1 -m 5 -o /dev/null "${credentials[@]}" \
				"${endpoint%%:*}://192.168.0.12:${endpoint#*:}" ||
				echo "${name#keys/} ${endpoint#*:}"
		done
	done | sed 's|/.*||; s/-192[-0-9]* / /' | sort -u | paste -sd ,
}

# List the encryption keys that the Secrets in etcd use.
secret_keys() {
	"$lab" ssh root@m1 docker exec etcd etcdctl get --prefix /registry/secrets/ |
		grep -ao '^k8s:enc:aescbc:v1:[^:]*' | sort -u
}

open=none\ 10251,none\ 10252,none\ 10257,none\ 10259

@test "in an RKE cluster, etcd accepts a worker's key until own_ca is set" {
	run -0 open_ports w1
	[ "$output" = "kube-node 2379,kube-node 2380,kube-proxy 2379,kube-proxy 2380,$open" ]
	run -0 provision status
	[[ $output == *"security warnings:"*"etcd accepts the certificate of every node"* ]]
	sed -i 's/etcd: {snapshot/etcd: {own_ca: true, snapshot/' cluster.yml
	killed_at 'kube-apiserver replacing' up
	without_downtime up
	run -0 open_ports w1
	[ "$output" = "$open" ]
	run -0 open_ports m1
	[ "$output" = "kube-apiserver 10250,kube-apiserver-etcd-client 2379,kube-apiserver-etcd-client 2380,kube-controller-manager 6443,kube-etcd 2379,$open" ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	run -0 provision status
	[[ $output != *"security warnings"* ]]
	provision snapshot save --name after
}

@test "the Secrets encryption key is rotated, and older snapshots still restore" {
	for i in {1..25}; do kubectl create secret generic "s$i" --from-literal "a=$i"; done
	provision snapshot save --name old-key
	cp cluster.lifeboat old.lifeboat
	old=$(secret_keys)
	killed_at 'kube-apiserver replacing' cert rotate --service secrets
	killed_at 'taking one with the new key' cert rotate --service secrets
	[ "$(secret_keys)" = "$old" ]
	killed_at 're-encrypting' cert rotate --service secrets
	without_downtime cert rotate --service secrets
	new=$(secret_keys)
	[[ $new == k8s:enc:* && $new != *$'\n'* && $new != "$old" ]]
	[ "$(jq -r .encryption cluster.lifeboat | grep -c 'name: ')" -eq 2 ]
	run -0 provision up
	[[ $output == *"nothing was changed"* ]]
	provision snapshot save --name new-key
	cp cluster.yml old.yml
	run -4 restore cluster --config old.yml \
		--snapshot new-key
	[[ $output == *"the keys in the state of 'old.yml' cannot decrypt "*"is missing"* ]]
	restore cluster --snapshot old-key
	[ "$(kubectl get secret s7 -o 'jsonpath={.data.a}')" = Nw== ]
}

@test "a new cluster restricts access, even if /etc/kubernetes is a symlink" {
	provision remove --force
	mkdir new
	cd new
	recipe 3 1 >cluster.yml
	"$lab" ssh root@w1 'rm -rf /etc/kubernetes; mkdir /srv/kubernetes
		ln -s /srv/kubernetes /etc/kubernetes'
	provision up
	"$lab" ssh root@w1 test -s /srv/kubernetes/ssl/kube-ca.pem
	run -0 open_ports w1
	[ -z "$output" ]
	run -0 open_ports m1
	[[ $output == *"kube-apiserver 10250"* && $output != *none* ]]
	"$lab" ssh root@m1 docker inspect kube-apiserver |
		grep -e --kubelet-certificate-authority
	kubectl get --raw /api/v1/nodes/w1/proxy/healthz
}
