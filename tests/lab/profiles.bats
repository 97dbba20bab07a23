#!/usr/bin/env bats
# The operator of the reference deployment relies on its profile, and has a second
# one.  Each test continues with the cluster that the previous one has left.
# shellcheck disable=SC2154,SC2016,SC2030,SC2031,SC1091,SC2317

load reference

export LAB_NEW=1 LIFEBOAT_HOST_ROOT=off

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	LIFEBOAT_PROFILE='' KUBECONFIG=$PWD/admin.conf "$lab" reference --workers 1 --for $$ >&2
	deploy shop
	runs shop
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

# Run the commands in a directory that has none of the operator's files.
use_profiles() {
	long "one more lab"
	profiles=$("$lab" run sh -c 'echo $HOME')/.config/lifeboat
	lifeboat() { "$lab" run env -C / -u LIFEBOAT_PROFILE -u KUBECONFIG "$root/build/lifeboat" "$@"; }
}

hosts_of() { lifeboat profile list --json | jq -r ".[] | select(.name == \"$1\").hosts"; }
has_secret() { lifeboat ls secrets -n "$1" "${@:2}" | grep -w login; } # NAMESPACE ARG...

@test "the installation saves a profile, and a second one is not the default" {
	use_profiles
	grep "saved the default profile $profiles/prod.yml" install.log
	cat "$profiles/prod.yml"
	grep -F "signers: \"$(grep -o 'ed25519:.*' backup.key)\"" "$profiles/prod.yml"
	run -1 grep -e AGE-SECRET -e secretsecret "$profiles/prod.yml"
	expect 0 daemon install --ssh m1 --profile staging
	[[ $output == *"--profile staging"*"add 'kubeconfig: FILE'"* ]]
	# Its host has since been given to the other cluster.
	sed -i 's/sha256:/&0/' "$profiles/staging.yml"
	expect 4 status --profile staging
	[[ $output == *"m1 does not belong to the cluster of profile 'staging'"*staging.yml* ]]
	expect 4 restore cluster --profile staging
	cp "$profiles/prod.yml" before.yml
	expect 0 daemon install --ssh m2
	diff before.yml "$profiles/prod.yml"
}

@test "the commands that read need no options" {
	use_profiles
	await lifeboat status
	await lifeboat doctor
	expect 0 status
	[[ $output == "lifeboat: using the profile prod, on m1,m2,m3"* ]]
	await has_secret shop
	expect 0 get secrets/login -n shop --show-secrets
	[[ $output == *"$(printf password-of-shop | base64)"* ]]
	expect 0 snapshot save first
	await lifeboat snapshot pin first
	expect 0 snapshot list --quiet
	[[ $output == *-m1-* && -z $(sort <<<"$output" | uniq -d) ]]
	expect 0 snapshot list
	[[ $output == *first*pinned* ]]
	expect 0 snapshot unpin first
	expect 0 snapshot verify first
	expect 0 log namespaces
	expect 0 diff first latest namespaces
	expect 0 member list
	[[ $output == *"3 of 3 members respond"* ]]
	expect 0 cert list
	expect 0 restore files --dry-run
	expect 0 restore addresses --dry-run
	expect 0 restore cluster first --dry-run
	# shellcheck source=tests/etcd/pages.sh
	copy=$(. "$root/tests/etcd/pages.sh" && step 1 docs/verification.md 'Copy etcd from a node')
	"$lab" run sh -c "${copy/cp1/m1}"
	expect 0 snapshot drill --etcd "$PWD/etcd"
	[[ $output == *"Secrets     passed"*"receipt     left"* ]]
}

@test "undelete and revert find the backups, the key and the kubeconfig" {
	use_profiles
	await api delete namespace shop --ignore-not-found --timeout 30s
	is_deleted() { lifeboat log namespaces | grep 'delete  *namespaces/shop'; }
	await is_deleted
	expect 0 undelete -n shop --apply <<<y
	[[ $output == *"cluster prod? [y/N]"* ]]
	runs shop
	before=$(revision_of namespace/shop)
	api label namespace shop mistake=yes
	await lifeboat revert namespaces/shop --revision "$before" --apply --yes
	prints '' api get namespace -l mistake -o name
}

@test "a rebuild needs only the new hosts, and the profile follows the cluster" {
	use_profiles
	deploy blog
	await has_secret blog --destination offsite
	reinstall m1 m2 m3
	expect 0 restore rebuild --ssh m1,m2 --workers w1 --control-plane-endpoint 192.168.0.11
	prints m1,m2 hosts_of prod
	grep -x 'api_server: "https://192.168.0.11:6443"' "$profiles/prod.yml"
	expect 0 member replace m3 --ssh m1,m2,m3
	prints m1,m2,m3 hosts_of prod
	prints m1 hosts_of staging
	await lifeboat status
	await api delete secret login -n blog
	is_deleted() { lifeboat log secrets -n blog | grep 'delete .* secrets/login'; }
	await is_deleted
	expect 0 undelete secrets -n blog --apply --yes
	[[ $output == *"plan for https://192.168.0.11:6443"* ]]
}

@test "the profile gets a node's new address" {
	use_profiles
	moved=192.168.0.113
	on m3 "echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries
		ip address add $moved/24 dev eth0"
	"$lab" run ssh -o StrictHostKeyChecking=accept-new root@$moved \
		ip address del 192.168.0.13/24 dev eth0
	expect 1 status
	[[ $output == *"1 of 3 hosts cannot be reached"*prod.yml* ]]
	await has_secret shop
	expect 0 restore addresses --ssh "m1,m2,$moved,w1"
	prints "m1,m2,$moved" hosts_of prod
}
