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
