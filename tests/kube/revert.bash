# shellcheck shell=bash
# Set-up and helpers of the revert*.bats files.  Secrets are encrypted at rest,
# and three daemons copy encrypted backups to one destination.
# shellcheck disable=SC2154,SC2034

# shellcheck source=tests/kube/undelete.bash
source "$BATS_TEST_DIRNAME/undelete.bash"

teardown() {
	stop_daemons
	kube_teardown
}

stop_daemons() {
	local pid

	for pid in ${daemons-}; do
		kill "$pid"
		wait "$pid" || true
	done
	daemons=
}

start_daemon() { # NAME
	mkdir "$1"
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/$1" "node: $1" 'jitter: 0' 'listen: off' \
		"destinations: [{url: '$PWD/off site', changes_every: 200ms}]" >"$1.yml"
	lifeboat daemon run --config "$1.yml" --recipients "$(age-keygen -y key)" \
		>"$1.log" 2>&1 3>&- &
	daemons+=" $!"
}

start() { # [--controllers]
	local node

	mkdir 'off site'
	age-keygen -o key 2>/dev/null
	cat >keys.yml <<-END
	apiVersion: apiserver.config.k8s.io/v1
	kind: EncryptionConfiguration
	resources:
	- resources: [secrets]
	  providers: [{aescbc: {keys: [{name: k, secret: $(printf %032d 1 | base64)}]}}]
	END
	kube_start a "$version" "$@" -- --encryption-provider-config="$PWD/keys.yml"
	for node in cp1 cp2 cp3; do start_daemon $node; done
	export KUBECONFIG=$etcd_dir/a/kubeconfig
	from=(--destination "$PWD/off site" -i key --encryption-config keys.yml)
	recorded
}

# Run the functions against the newest API server, and with --long the oldest.
each_version() { # [--controllers] FUNCTION...
	local version check from options=() path=$PATH

	[ "$1" != --controllers ] || { options=("$1"); shift; }
	for version in $(kube_newest | sed -n '1p;$p' | uniq); do
		PATH=$kube_root/${BUILD:-build}:$(kube_bin "$version"):$path
		mkdir "$BATS_TEST_TMPDIR/$version"
		cd "$BATS_TEST_TMPDIR/$version" || return 1
		start "${options[@]}"
		for check; do
			echo "== $check on Kubernetes $version, after $SECONDS s"
			"$check"
		done
		stop_daemons
		kube_stop a
		rm -r "${etcd_dir:?}/a"
	done
}

# Write a key, and print the revision of etcd.
revision() { etcd_ctl_at a put /mark "${1-x}" -w json | jq .header.revision; }

# Wait until the destination has everything that has happened so far.
recorded() {
	local mark=$RANDOM$RANDOM

	revision $mark >/dev/null
	until_prints $mark lifeboat get latest /mark -o raw "${from[@]}"
}

revert() { # EXIT-CODE ARG...
	run lifeboat revert "${@:2}" "${from[@]}"
	printf 'revert %s\n%s\n' "${*:2}" "$output"
	[ "$status" -eq "$1" ]
}

says() { # TEXT...
	local text

	for text; do
		[[ $output == *"$text"* ]] || { echo "missing: $text"; return 1; }
	done
}

lacks() { [[ $output != *"$1"* ]]; }

# Run the printed command that starts with TEXT, and confirm its plan.
follow() { # TEXT
	local command

	command=$(grep -m 1 "^  $1" <<<"$output")
	bash -c "$command" <<<y
}

field() { k -n "$1" get "$2" -o "jsonpath={$3}"; }
password() { field "$1" secret/db .data.password | base64 -d; }
set_password() { k -n "$1" patch secret/db -p "{\"stringData\": {\"password\": \"$2\"}}"; }
set_value() { k -n "$1" patch "configmap/$2" -p "{\"data\": {\"${4-a}\": \"$3\"}}"; }

# Before 1.18, the API server tracks only objects that were applied server-side.
has_managers() { ! kube_before "$version" 1.18; }

# Version 2 changes the image and the password, and drops a setting.
release() { # VERSION
	local extra='"debug": "on",' variable='{"name": "DEBUG", "value": "on"},'

	[ "$1" = 1 ] || extra='' variable=''
	cat <<-END
	{"apiVersion": "v1", "kind": "List", "items": [
	 {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "app",
	  "labels": {"app": "web"}}, "data": {$extra "version": "$1"}},
	 {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"},
	  "data": {"password": "$(printf 'right%s' "$1" | base64)"}},
	 {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web",
	  "labels": {"app": "web"}}, "spec": {"selector": {"matchLabels": {"app": "web"}},
	  "template": {"metadata": {"labels": {"app": "web"}},
	  "spec": {"containers": [{"name": "c", "image": "web:$1",
	   "envFrom": [{"secretRef": {"name": "db"}}],
	   "env": [$variable {"name": "PORT", "value": "80"}]}]}}}}]}
	END
}

# Namespaces whose name starts with "client" use client-side apply.
apply() { # NAMESPACE
	local how=(--server-side --field-manager pipeline)

	[[ $1 != client* ]] || how=()
	k -n "$1" apply "${how[@]}" -f -
}

deploy_with_twin() { # NAMESPACE
	local space

	for space in "$1" "$1-twin"; do
		k create namespace "$space"
		release 1 | apply "$space"
	done
}

deployed() {
	k -n "$1" get configmap/app secret/db deployment/web -o json | jq -S '[.items[] | .data, .spec]'
}

next_deployment_equals_twin() { # NAMESPACE
	diff <(deployed "$1-twin") <(deployed "$1")
	release 2 | apply "$1"
	release 2 | apply "$1-twin"
	diff <(deployed "$1-twin") <(deployed "$1")
	run -1 grep -i debug <(deployed "$1")
	run -1 grep lifeboat <(k get --raw "/apis/apps/v1/namespaces/$1/deployments/web")
}
