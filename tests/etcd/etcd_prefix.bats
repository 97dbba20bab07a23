#!/usr/bin/env bats
# Queries read one of the Kubernetes clusters that share an etcd.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	etcd_setup
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$etcd_root/${BUILD:-build}:$PATH
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
	printf '%s\n' "endpoints: $(etcd_url live)" "dir: $folder" >config.yml
	export LIFEBOAT_CONFIG=$PWD/config.yml
}

teardown() { etcd_teardown; }

put() { # KEY KIND
	etcd_ctl_at live put "$1" "{\"apiVersion\":\"v1\",\"kind\":\"$2\",
		\"metadata\":{\"name\":\"${1##*/}\"}}" >/dev/null
}

# Three revisions.
add_cluster() { # PREFIX CONFIGMAP
	put "$1/namespaces/kube-system" Namespace
	put "$1/namespaces/shop" Namespace
	put "$1/configmaps/shop/$2" ConfigMap
}

record() { # FIRST LAST
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" "$@" >/dev/null
}

# The names of all test objects start with "of-".
shows() { # NAMES ARG...
	run -0 lifeboat "${@:2}"
	echo "$output"
	[ "$(grep -o 'of-[a-z]*' <<<"$output" | sort -u | xargs)" = "$1" ]
}

@test "every query reads one cluster, even if the prefixes are nested" {
	put /app/start Other                    # revision 2
	lifeboat snapshot save empty
	add_cluster /registry of-outer
	add_cluster /registry/inner of-inner
	add_cluster /registry2 of-next          # 9 to 11
	lifeboat snapshot save full
	for prefix in /registry /registry/inner /registry2; do
		etcd_ctl_at live del --prefix $prefix/configmaps/
	done
	record 2 14

	for command in 'ls full' 'get full cm -n shop' 'diff empty full' \
		'log --deletions' 'undelete full -n shop' 'undelete full latest' \
		'undelete -n shop' 'undelete --from-revision 12 --to-revision 14' \
		'undelete --list'; do
		read -ra words <<<"$command"
		echo "$command"
		run -2 lifeboat "${words[@]}"
		[[ $output == */registry/inner*/registry2*--etcd-prefix* && $output != *of-* ]]
		shows of-outer "${words[@]}" --etcd-prefix /registry
		shows of-inner "${words[@]}" --etcd-prefix registry/inner/
	done
	[[ $output == *"--etcd-prefix registry/inner/ --apply"* ]]

	shows of-next snapshot info full --etcd-prefix /registry2
	run -0 lifeboat snapshot info full
	[[ $output == *"cover 3 Kubernetes clusters"* ]]
	shows of-next ls full /registry2/
	run -6 lifeboat diff empty full --etcd-prefix /typo
	run -6 lifeboat ls full -n bank --etcd-prefix /registry2
	[[ $output == *"'lifeboat undelete -n bank --etcd-prefix /registry2'"* ]]
}

@test "other keys are not a second cluster, but one in the change log is" {
	add_cluster /kubernetes.io of-core      # 2 to 4
	put /openshift.io/routes/shop/of-route Route
	put /kubernetes.io/configmaps/namespaces/kube-system ConfigMap
	etcd_ctl_at live put /app/namespaces/kube-system on
	etcd_ctl_at live put /calico/of-calico k8s      # 8
	lifeboat snapshot save first
	shows "of-calico of-core of-route" ls first

	add_cluster /brief of-brief             # 9 to 11
	etcd_ctl_at live del --prefix /brief/
	record 8 12
	shows "of-core of-route" ls --revision 9 --etcd-prefix /kubernetes.io
	run -2 lifeboat undelete -n shop
	run -2 lifeboat undelete cm/of-brief
	shows of-brief undelete -n shop --etcd-prefix /brief
	run -6 lifeboat undelete -n shop --etcd-prefix /kubernetes.io
}

@test "the keys of one cluster need not decrypt the Secrets of another" {
	cat >keys.yml <<-END
		kind: EncryptionConfiguration
		resources:
		- resources: [secrets]
		  providers:
		  - aesgcm: {keys: [{name: own, secret: $(head -c 32 /dev/zero | base64)}]}
	END
	chmod 600 keys.yml
	add_cluster /registry of-host
	add_cluster /guest of-guest
	etcd_ctl_at live put /guest/secrets/shop/a k8s:enc:aesgcm:v1:other:0123
	lifeboat snapshot save first
	run -0 lifeboat snapshot export first a.db --encryption-config keys.yml
	[[ $output == *"1 value outside /registry"* ]]
	etcd_ctl_at live put /registry/secrets/shop/a k8s:enc:aesgcm:v1:other:0123
	lifeboat snapshot save second
	run -4 lifeboat snapshot export second b.db --encryption-config keys.yml
}
