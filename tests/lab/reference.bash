# shellcheck shell=bash disable=SC2154,SC2034
# Helpers for tests of the deployment that `lab reference` builds.  They act as
# the operator, on the deployment host.  This file also defines setup().

load unmanaged

# The options with which the operator reads the bucket.
bucket=(--config snapshotd.yml --destination minio)
identity=(--identity backup.key)

setup() {
	load cluster
	load lifeboat
	mkdir -p "$BATS_FILE_TMPDIR/operator"
	cd "$BATS_FILE_TMPDIR/operator" || return 1
}

# Run kubectl through the load balancer.
api() { "$lab" run kubectl --kubeconfig admin.conf --request-timeout 30s "$@"; }

# Apply standard input.  Afterwards, the write has been acknowledged.
apply() {
	cat >objects.yml
	await api apply --server-side --validate=false -f objects.yml
}

prints() { # TEXT COMMAND...
	local got

	got=$("${@:2}") && [ "$got" = "$1" ] && return
	echo "$2 printed '$got' instead of '$1'" >&2
	return 1
}

# Create a namespace with a Secret, and a Deployment that prints the Secret.
deploy() { # NAMESPACE
	apply <<-END
	apiVersion: v1
	kind: Namespace
	metadata: {name: $1}
	---
	apiVersion: v1
	kind: Secret
	metadata: {name: login, namespace: $1}
	stringData: {password: password-of-$1}
	---
	apiVersion: apps/v1
	kind: Deployment
	metadata: {name: web, namespace: $1}
	spec:
	  selector: {matchLabels: {app: web}}
	  template:
	    metadata: {labels: {app: web}}
	    spec:
	      nodeSelector: {kubernetes.io/hostname: w1}
	      terminationGracePeriodSeconds: 0
	      containers:
	      - name: web
	        image: lifeboat-lab/busybox:1.35
	        command: [sh, -c, 'echo \$password; exec sleep 86400']
	        envFrom: [{secretRef: {name: login}}]
	END
}

# Wait until the API can decrypt the Secret, and the worker runs the Pod.
runs() { # NAMESPACE
	await prints "password-of-$1" api -n "$1" get secret login \
		-o 'go-template={{base64decode .data.password}}'
	await prints "password-of-$1" api -n "$1" logs -l app=web
}

# Succeed if the newest state in the bucket has the Secret of this namespace.
is_off_site() { # NAMESPACE
	lifeboat ls latest secrets -n "$1" "${bucket[@]}" "${identity[@]}" | grep -w login
}

# Print the nodes that have a snapshot in the bucket at or after a revision.
nodes_with_copy() { # REVISION
	lifeboat snapshot list "${bucket[@]}" --json | jq -r --argjson from "$1" \
		'map(select(.revision >= $from).node) | unique | join(" ")'
}

revision_of() { await api get "$@" -o 'jsonpath={.metadata.resourceVersion}'; } # OBJECT

# ---- keys for Secrets

secrets_keys=/etc/kubernetes/enc/enc.yaml

# Succeed if the newest snapshot in the bucket has this key for Secrets.
key_is_off_site() { # KEY
	rm -rf extracted
	lifeboat snapshot extract latest extracted "${bucket[@]}" "${identity[@]}" &&
		grep -rqF "$1" extracted
}

# Encrypt the Secret of "shop" with a new key, and wait for the key's backup.
add_secrets_key() { # NAME HOST...
	local host new

	new=$(openssl rand -base64 32)
	for host in "${@:2}"; do
		on "$host" "sed -i '/keys:/a\\      - {name: $1, secret: \"$new\"}' $secrets_keys"
		restart_api_server "$host"
	done
	for host in "${@:2}"; do await kubectl_at "$host" get --raw /readyz; done
	await api -n shop annotate secret login --overwrite "key=$1"
	await key_is_off_site "$new"
}

restart_api_server() { on "$1" pkill -KILL -x kube-apiserver; } # HOST

# ---- the other teams

# Check that the cluster has their acknowledged writes, apart from those after the
# revision of a recovery.
has_all_writes() { # [REVISION]
	"$lab" run python3 -B "$root/tests/aged/noise.py" audit admin.json ledger "$@" |
		sed 's/^/# /' >&3
	return "${PIPESTATUS[0]}"
}

# A return to an earlier state discards writes on purpose.
forget_writes() { : >ledger; }

# ---- following advice

doctor() { lifeboat doctor --ssh "$ssh_hosts" "${bucket[@]}" "${identity[@]}" "$@"; }

# Succeed if the first commands of the advice have these actions.
doctor_advises() { # ACTION...
	doctor --json >doctor.json || true      # the exit code reports the disaster
	jq -r '.summary, (.findings[] | "  \(.host // .member): \(.message)"),
		(.next[] | "  \(.text): \(.command)")' doctor.json >&2
	prints "$*" jq -r "[.next[] | select(.command).action][:$#] | join(\" \")" doctor.json
}

# Run those commands literally.  A disaster may take a moment to show.
follow_doctor() { # ACTION...
	local deadline=$((SECONDS + 60))

	until doctor_advises "$@"; do
		[ $SECONDS -lt $deadline ] || return 1
		sleep 5
	done
	"$lab" run env PATH="$root/build:$PATH" sh -xc \
		"$(jq -r "[.next[].command | values][:$#] | join(\" && \")" doctor.json)" </dev/null
}

doctor_is_content() { await doctor; }

printed_drill_passes() {
	local copy

	# shellcheck source=tests/etcd/pages.sh
	copy=$(. "$root/tests/etcd/pages.sh" &&
		step 1 docs/verification.md 'Copy etcd from a node')
	"$lab" run sh -c "${copy/cp1/m1}"
	mv snapshotd.yml hidden.yml
	run "$lab" run env PATH="$root/build:$PWD:$PATH" \
		sh -c "$(grep 'lifeboat snapshot drill' install.log)"
	mv hidden.yml snapshotd.yml
	echo "$output"
	[ "$status" -eq 0 ]
	[[ $output == *"Secrets     passed"*"node files  passed"*"receipt     left"* ]]
}

# ---- losing hosts

# Power the hosts off together, and bring them back empty.
reinstall() { # HOST...
	local host

	for host; do "$lab" kill "$host"; done
	for host; do "$lab" wipe "$host"; done
	in_parallel install_packages "$@"
	[ -n "${LAB_NEW-}" ] || in_parallel add_firewall "$@"
}

printed_rebuild_command() {
	sed -e :a -e '/\\$/{N;s/\\\n//;ba}' install.log | grep 'lifeboat restore rebuild'
}

worker_processes() { on w1 pgrep -f '^sleep.86400'; }

control_plane_nodes() {
	api get nodes -l node-role.kubernetes.io/control-plane \
		-o 'jsonpath={.items[*].metadata.name}'
}

# Check that a new Pod and Service work, that they are backed up, and that these
# hosts are the control plane.
works_with() { # HOST...
	local host name port

	echo >>applications
	port=$((8000 + $(wc -l <applications))) name=app-$port
	apply <<-END
	apiVersion: v1
	kind: Pod
	metadata: {name: $name, labels: {app: $name}}
	spec:
	  hostNetwork: true
	  containers:
	  - name: web
	    image: lifeboat-lab/busybox:1.35
	    command: [sh, -c, 'echo $name >/index.html; exec httpd -f -p $port -h /']
	---
	apiVersion: v1
	kind: Service
	metadata: {name: $name}
	spec:
	  type: NodePort
	  selector: {app: $name}
	  ports: [{port: $port, nodePort: $((port + 23000))}]
	END
	await prints "$name" "$lab" run curl -fs -m 2 "http://w1:$((port + 23000))"
	await lifeboat get latest "pods/$name" -n default "${bucket[@]}" "${identity[@]}" \
		>/dev/null
	prints "$(for host; do on "$host" uname -n; done | sort | xargs)" control_plane_nodes
	api wait --for condition=Ready --timeout 120s nodes --all
	for host; do await on "$host" lifeboat status; done
}
