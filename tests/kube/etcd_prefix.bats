#!/usr/bin/env bats
# Recoveries into one of two API servers that share an etcd.
# Variables are set by `run` and lib.sh.
# shellcheck disable=SC2154,SC1091

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	kube_setup
}

teardown() { kube_teardown; }

revision() { etcd_ctl_at a get none -w json | jq .header.revision; }
password() { kube_ctl "$1" get secret db -n shop -o 'jsonpath={.data.p}' | base64 -d; }

@test "undelete and revert use only the prefix of the live cluster" {
	local version port name first build=$kube_root/${BUILD:-build}

	long "it needs two API servers"
	version=$(kube_versions | tail -n 1)
	cd "$etcd_dir"
	kube_start a "$version" -- --etcd-prefix=/registry
	port=$(etcd_ports 1)
	mkdir b snapshots
	cp servers/a servers/b                  # kube_start_api looks up its etcd
	kube_keys "$PWD/b"
	kube_config "$PWD/b" "https://127.0.0.1:$port"
	kube_start_api b "$version" "$PWD/b" "$port" --etcd-prefix=/registry/b
	rm servers/b
	kube_wait b
	PATH=$build:$PATH
	export LIFEBOAT_CONFIG=$PWD/snapshotd.yml
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/snapshots" >snapshotd.yml
	for name in a b; do
		kube_ctl $name create namespace shop
		kube_ctl $name create secret generic db -n shop --from-literal=p=$name
		kube_ctl $name create configmap of-$name -n shop
	done
	first=$(revision)
	lifeboat snapshot save monday
	for name in a b; do
		kube_ctl $name label namespace shop changed=yes
		kube_ctl $name delete -n shop secret/db configmap/of-$name
	done
	"$build/tests/etcd/follow" "$(etcd_url a)" snapshots "$first" "$(revision)"

	run -2 lifeboat undelete --list
	run -2 lifeboat undelete monday -n shop --apply --yes --kubeconfig b/kubeconfig \
		--other-cluster
	run -4 lifeboat undelete monday -n shop --apply --yes --kubeconfig b/kubeconfig \
		--etcd-prefix /registry
	lifeboat undelete -n shop --apply --yes --kubeconfig a/kubeconfig
	lifeboat undelete --from-revision $((first + 1)) --to-revision "$(revision)" \
		--apply --yes --kubeconfig b/kubeconfig
	for name in a b; do
		[ "$(kube_ctl $name get configmaps -n shop -o name)" = configmap/of-$name ]
		[ "$(password $name)" = $name ]
		kube_ctl $name patch secret db -n shop -p '{"stringData":{"p":"wrong"}}'
		lifeboat revert monday secret/db -n shop --apply --yes \
			--kubeconfig $name/kubeconfig
		[ "$(password $name)" = $name ]
	done
}
