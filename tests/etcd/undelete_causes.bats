#!/usr/bin/env bats
# Which deletions and versions belong to an accident.  The recorder of the change
# log has a clock that the tests advance.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

terminating='"deletionTimestamp":"2026-01-01T10:00:00Z"'

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	etcd_setup
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$etcd_root/${BUILD:-build}:$PATH
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
	printf '%s\n' "endpoints: $(etcd_url live)" "dir: $folder" >config.yml
	export LIFEBOAT_CONFIG=$PWD/config.yml
	put namespaces/shop                     # revision 2
	put configmaps/shop/a                   # 3
	put configmaps/shop/b                   # 4
	lifeboat snapshot save first
	clock=0
	echo +0 >clock
}

teardown() { etcd_teardown; }

put() { # KEY [METADATA [FIELDS]]
	etcd_ctl_at live put "/registry/$1" "{\"apiVersion\":\"v1\",\"kind\":\"Thing\",
		\"metadata\":{\"name\":\"${1##*/}\"${2:+,$2}}${3:+,$3}}" >/dev/null
}
del() { etcd_ctl_at live del "/registry/$1" >/dev/null; }
revision() { etcd_ctl_at live get x -w fields | sed -n 's/^"Revision" : //p'; }

# Set `late` to the prefix of a command that uses the advanced clock.
find_clock() {
	local lib

	lib=$(faketime_library libfaketimeMT.so.1)
	[ -n "$lib" ] || skip "libfaketime is not installed"
	late=(env "LD_PRELOAD=$lib" FAKETIME_NO_CACHE=1 FAKETIME_FORCE_MONOTONIC_FIX=0
		FAKETIME_DONT_FAKE_MONOTONIC=1 "FAKETIME_TIMESTAMP_FILE=$PWD/clock")
}

record() { # FIRST
	find_clock
	"${late[@]}" "$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" "$1" 1000000 a >/dev/null 3>&- &
	snap_register "recorder-$1" $!
	disown $!
}

is_logged() { lifeboat log --last 1 2>/dev/null | grep -q " $1  "; }
recorded() { until_true is_logged "$(revision)"; }

pause() { # SECONDS
	recorded
	echo "+$((clock += $1))" >clock.new
	mv clock.new clock
}

expect() { # NAMES ARG...
	recorded
	run -0 --separate-stderr lifeboat undelete "${@:2}"
	echo "$stderr"
	diff <(sed -n 's/^  name: //p' <<<"$output" | xargs) - <<<"$1"
}

listed() { lifeboat undelete --list --json "${@:2}" | jq -r ".bursts[] | $1" | xargs; } # FIELD ARG...

refused() { # ARG...
	recorded
	run -4 --separate-stderr lifeboat undelete "$@" </dev/null
	echo "$stderr"
	[[ -z $output && $stderr == *--accident* ]]
}

@test "a teardown comes back whole, without earlier or routine deletions" {
	local routine arguments ids

	record 5
	put pods/shop/bare
	pause 4000
	del configmaps/shop/a
	for routine in pods replicasets jobs events leases; do
		pause 25
		put $routine/shop/routine
		del $routine/shop/routine
		put namespaces/ci-$routine
		del namespaces/ci-$routine
	done
	pause 100
	put pods/shop/ci '"uid":"ci"'
	put secrets/shop/ci '"ownerReferences":[{"kind":"Pod","uid":"ci"}]'
	put configmaps/shop/c '"labels":{"app":"c"}'
	for key in {pods,secrets}/shop/ci pods/shop/bare configmaps/shop/{b,c}; do del "$key"; done
	refused -n shop
	read -ra ids < <(listed .id -n shop)
	[[ $stderr == *"${ids[0]} "*" 2  configmaps/b, configmaps/c "*"${ids[1]} "*configmaps/a* ]]
	expect "b c bare" --accident "${ids[0]}"
	expect c -n shop -l app=c
	script -qec 'lifeboat undelete -n shop >both' /dev/null <<<"${ids[0]},${ids[1]}"
	[ "$(sed -n 's/^  name: //p' both | xargs)" = "a b c bare" ]

	put namespaces/shop "$terminating"
	del namespaces/shop
	expect "shop b c bare" -n shop
	[[ $stderr == *"not undone:"*"${ids[1]} "*"configmaps/a in namespace shop"* ]]
	[ "$(listed 'select(.shortLived | not) | .id, .cause, .missing')" = "${ids[0]} namespace 3 ${ids[1]} objects 1" ]
	[ "$(listed .id -n shop --since "@$(($(date +%s) + 4100))")" = "${ids[0]}" ]
	run -0 env TZ=XYZ-2 bash -c "$(step 1 docs/undelete.md 'List recent deletions') --dir $folder"
	[[ $output == *"+02:00        3  namespace shop"*"short-lived namespaces: "*"and 2 more"*"--dir $folder"* ]]
	read -ra arguments < <(listed 'select(.cause == "objects").command | rtrimstr(" --apply")')
	expect "shop a" "${arguments[@]:2}"
	run -6 lifeboat undelete --accident 6-0000
	run -6 lifeboat undelete --accident "${ids[0]}" -n bank
	run -2 lifeboat undelete --accident shop
}

@test "an application is one accident in all namespaces, and a Node is listed" {
	local keys=(configmaps/{bank/x,shop/w} clusterroles/z) app=argoproj.io/applications/argo/web id

	for key in "${keys[@]}"; do put "$key" '"annotations":{"argocd.argoproj.io/tracking-id":"web:/K:n/o"}'; done
	put $app
	put minions/w2
	put secrets/bank/sh.helm.release.v1.db.v1 '"labels":{"status":"superseded"}'
	put secrets/bank/sh.helm.release.v1.db.v2 '"labels":{"status":"deployed"}'
	rm "$folder"/first*
	lifeboat snapshot save second
	record 12
	put $app "$terminating"
	for key in "${keys[@]}" $app minions/w2 secrets/bank/sh.helm.release.v1.db.v{1,2}; do del "$key"; done
	expect "x w z web" applications/web -n argo
	[ "$(listed '.cause, .missing')" = "objects 1 objects 1 application 4" ]
	id=$(listed 'select(.name == "web").id')
	[ "$(listed .id -n shop)" = "$id" ]
	expect "w z" -n shop
	[[ $stderr == *"same accident"*"configmaps/x in namespace bank"*"--accident $id"* ]]
	expect w2 --accident "$(listed 'select(.objects[0].name == "w2").id')"
	expect "$(echo sh.helm.release.v1.db.v{1,2})" --accident "$(listed .id -n bank | cut -d' ' -f1)"
}

@test "a deletion between two snapshots is not hidden by a later one" {
	local id

	del configmaps/shop/a                   # 5
	put configmaps/bank/x
	etcd_ctl_at live compact --physical 6
	lifeboat snapshot save second
	id=$(listed .id)
	run -0 lifeboat undelete -n shop
	[[ $output == *"has a gap"*"name: a"* ]]
	record 7
	del configmaps/shop/b
	refused -n shop
	[[ $stderr == *configmaps/b*"$id "*"configmaps/a in namespace shop (exact time unknown)"* ]]
	expect a --accident "$id"
}

@test "neither a hook nor a repair hides a deleted namespace" {
	long
	record 5
	put namespaces/shop "$terminating"
	for key in configmaps/shop/{a,b} namespaces/shop; do del "$key"; done
	put namespaces/shop
	put configmaps/shop/a '"managedFields":[{"manager":"lifeboat-undelete"}]'
	put serviceaccounts/shop/check '"annotations":{"helm.sh/hook":"post-install"}'
	del serviceaccounts/shop/check
	expect b -n shop
	del configmaps/shop/a
	refused -n shop
	expect b --accident "$(listed 'select(.cause == "namespace").id')"
}

@test "what was revoked after a namespace's deletion stays deleted, but a class returns" {
	local binding='"subjects":[{"namespace":"shop"}],"roleRef":{"kind":"ClusterRole","name":"debug"}'

	record 5
	put clusterrolebindings/admin '' "$binding"
	put clusterroles/debug
	put rolebindings/shop/dev '' "$binding"
	for name in needed other; do put "priorityclasses/$name"; done
	put pods/shop/web '' '"spec":{"priorityClassName":"needed","containers":[]}'
	put namespaces/shop "$terminating"
	for key in priorityclasses/{needed,other} {rolebindings/shop/dev,pods/shop/web} \
		configmaps/shop/{a,b} namespaces/shop; do del "$key"; done
	pause 120
	del clusterrolebindings/admin
	del clusterroles/debug
	expect "shop needed a b dev debug web" -n shop
	[[ $output != *$'\nkind: ClusterRole'* ]]
	[[ $stderr == *"perhaps on purpose"*clusterrolebindings/admin*clusterroles/debug* ]]
}

@test "an accident that looks routine does not bring back an earlier deletion" {
	record 5
	put jobs/shop/import
	del configmaps/shop/a
	pause 60
	del jobs/shop/import
	refused -n shop
	[[ $stderr == *"jobs/import in namespace shop was deleted later"* ]]
	expect import jobs/import -n shop
	run -6 script -qec 'lifeboat undelete -n shop' /dev/null <<<7
	[[ $output == *"no accident '7'"* ]]
}

@test "plain keys have accidents too" {
	for key in routes/{1,2} consumers/revoked; do etcd_ctl_at live put "/app/$key" x; done
	record 5
	etcd_ctl_at live del --prefix /app/routes/
	pause 600
	etcd_ctl_at live del /app/consumers/revoked
	refused /app/ --apply --yes
	[ "$(listed '.cause, .missing' /app/)" = "objects 1 range 2" ]
	eval "$(listed 'select(.cause == "range").command' /app/) --yes"
	refused /app/ --apply --yes
	[ "$(etcd_ctl_at live get --prefix --keys-only /app/ | xargs)" = "/app/routes/1 /app/routes/2" ]
	lifeboat undelete /app/consumers/revoked --exact --apply --yes
}

@test "the search for plain keys ends an hour before the requested accident" {
	local old new

	snap_need_preload
	for key in old new; do etcd_ctl_at live put "/app/$key" x; done
	record 5
	etcd_ctl_at live del /app/old
	for name in second third; do
		pause 7200
		"${late[@]}" lifeboat snapshot save "$name"
		put "configmaps/shop/$name"
	done
	etcd_ctl_at live del /app/new
	recorded
	read -r new old < <(listed .id /app/)
	run -0 lifeboat undelete /app/ --accident "$new"
	[[ $output == *"accident $new"*/app/new* && $output != *"$old"* ]]
	run -0 lifeboat undelete /app/ --accident "$new,$old"
	[[ $output == *"create"*/app/new*/app/old* ]]
	run -0 "${late[@]}" lifeboat undelete /app/ --since 10m
	[[ $output == *"accident $new"* && $output != */app/old* ]]
}

@test "a time before the change log gets the name of the last snapshot before it" {
	snap_need_preload
	find_clock
	for name in second third; do
		put "configmaps/shop/$name"
		echo "+$((clock += 7200))" >clock
		"${late[@]}" lifeboat snapshot save "$name"
	done
	run -6 "${late[@]}" lifeboat undelete -n shop --at 1h
	[[ $output == *"outside the recovery window"*"last snapshot before that time is second."* ]]
	run -6 "${late[@]}" lifeboat undelete -n shop --at 5h
	[[ $output != *"last snapshot"* ]]
}

@test "a retry is given the accident's ID, and only its own namespace" {
	record 5
	del configmaps/shop/a
	pause 600
	del configmaps/shop/b
	refused -n shop,bank
	[[ $stderr == *"with --accident, give only -n shop"* ]]
	etcd_ctl_at live put /app/key x
	etcd_ctl_at live del /app/key
	recorded
	run -4 lifeboat undelete /app/ --apply </dev/null
	[[ $output == *"repeat the command, add --accident $(listed .id /app/)" ]]
}

@test "an object comes back in its last version, and a doubtful choice is named" {
	record 5
	del configmaps/shop/a
	put configmaps/shop/a '' '"data":{"version":"again"}'
	put configmaps/shop/b '' '"data":{"version":"changed"}'
	put configmaps/shop/b '' '"data":{"version":"changed"},"status":{"effect":"1"}'
	put configmaps/shop/b "$terminating" '"data":{"version":"effect"}'
	put configmaps/shop/c '' '"data":{"version":"created"}'
	put configmaps/shop/hook '"annotations":{"helm.sh/hook":"pre-delete"}'
	put pods/shop/hook-x '"ownerReferences":[{"kind":"Job","uid":"1","controller":true}]'
	del pods/shop/hook-x
	for name in a b c hook; do del configmaps/shop/$name; done
	expect "a b c" -n shop
	[ "$(sed -n 's/^  version: //p' <<<"$output" | xargs)" = "again changed created" ]
	[[ $stderr == *"configmaps/a in namespace shop was deleted, recreated"*"--revision 4"* ]]
	[[ $stderr != *hook* ]]
	expect "a b c" --from-revision 1 --to-revision 99
	[[ $stderr == *"begins after revision 4;"*"end at revision $(revision);"* ]]
}

@test "a rollout that began just before the accident is kept" {
	set_status() { # UPDATE-REVISION REPLICAS UPDATED
		etcd_ctl_at live put /registry/statefulsets/shop/db '{"apiVersion":"apps/v1",
			"kind":"StatefulSet","metadata":{"name":"db"},"status":{"currentRevision":"a",
			"updateRevision":"'"$1"'","replicas":'"$2"',"updatedReplicas":'"$3}}"
	}
	record 5
	set_status a 3 3
	del configmaps/shop/a
	set_status b 3 1
	set_status b 0 0
	del statefulsets/shop/db
	expect "a db" -n shop
	[[ $stderr == *"statefulsets/db in namespace shop: it was in a rollout"* ]]

	# This one is complete before its deletion.
	set_status b 3 1
	set_status b 3 3
	del statefulsets/shop/db
	expect "a db" -n shop
	[[ $stderr != *"in a rollout"* ]]
}

@test "a CRD brings its objects, and a Helm release is not left uninstalling" {
	local crd=apiextensions.k8s.io/customresourcedefinitions/boats.example.org
	local release=secrets/shop/sh.helm.release.v1.app.v1

	record 5
	put $crd
	put example.org/boats/shop/boat '"uid":"1"'
	put configmaps/shop/sail '"ownerReferences":[{"uid":"1"}]'
	put $release '"labels":{"status":"deployed"}'
	del example.org/boats/shop/boat
	del configmaps/shop/sail
	del $crd
	put $release '"labels":{"status":"uninstalling"}'
	del $release
	expect "boats.example.org sail boat" crd/boats.example.org
	expect sh.helm.release.v1.app.v1 secrets -n shop
	[[ $output == *"status: deployed"* ]]
}

@test "a namespace that is Terminating for hours is traced to its contents" {
	record 5
	del configmaps/shop/a
	put namespaces/shop "$terminating"
	del configmaps/shop/b
	recorded
	etcd_kill recorder-5
	lifeboat snapshot save second
	pause 7200
	record 8
	put configmaps/bank/x
	pause 7200
	put namespaces/shop "$terminating"
	del namespaces/shop
	expect "shop a b" -n shop
	[[ $stderr == *"at revision 4"* ]]
}

@test "accidents on both sides of a gap are not undone from one state" {
	record 5
	del configmaps/shop/a                   # 5
	pause 600
	etcd_kill recorder-5
	put configmaps/shop/b '' '"data":{"version":"new"}'
	lifeboat snapshot save second
	record 7
	del configmaps/shop/b                   # 7
	recorded
	read -r newer older < <(listed .id)
	run -4 lifeboat undelete -n shop --accident "$older,$newer"
	run -4 lifeboat undelete --from-revision 5 --to-revision 7
	expect b -n shop --accident "$newer"
	[[ $output == *"version: new"* ]]
}

@test "a newer version in a gap is not replaced by an older one" {
	record 5
	del configmaps/shop/a                   # 5
	recorded
	etcd_kill recorder-5
	put configmaps/shop/c                   # 6
	lifeboat snapshot save second
	run -0 lifeboat undelete -n shop
	[[ $output == *"warning: the change log has a gap"*"name: a"* ]]
	put configmaps/shop/a '' '"data":{"version":"new"}'
	lifeboat snapshot save third
	del configmaps/shop/a
	lifeboat snapshot save fourth
	run -0 --separate-stderr lifeboat undelete -n shop
	[[ $output == *"version: new"* && $stderr == *"deleted, recreated"*"--revision 4"* ]]
}

@test "without a change log, objects deleted before their namespace are counted" {
	run -6 lifeboat undelete --list
	del configmaps/shop/a                   # 5
	put namespaces/shop "$terminating"
	del configmaps/shop/b
	del namespaces/shop
	lifeboat snapshot save second
	run -0 lifeboat undelete -n shop
	[[ $output == *"warning: objects that were deleted before"*"--revision 4,"* ]]
	lifeboat undelete -n shop --revision 4 | grep 'name: a'
	[ "$(listed .cause)" = namespace ]
	run -6 lifeboat undelete --from-revision 5
	run -2 lifeboat undelete first --list
	run -2 lifeboat undelete --list --apply
	run -2 lifeboat undelete --list cm/a
	run -2 lifeboat undelete -n shop --json
	run -2 lifeboat undelete --from-revision 6 --to-revision 5
	run -2 lifeboat undelete --from-revision 6 --at now
}
