#!/usr/bin/env bats
# Selecting, undeleting and reverting the keys of an etcd without Kubernetes.
# etcdctl makes the record that each result is compared with.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	etcd_setup
	snap_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	PATH=$etcd_root/${BUILD:-build}:$PATH
	export LIFEBOAT_CONFIG=$PWD/config.yml
	version=$(etcd_versions | tail -n 1)
}

teardown() { etcd_teardown; }

start() { # [OPTION...]
	etcd_start live "$version" "$etcd_dir/live" --unsafe-no-fsync "$@"
	printf '%s\n' "endpoints: [$(etcd_url live)]" "dir: $folder" >config.yml
}

ctl() { etcd_ctl_at live "${login[@]}" "$@"; }
put() { ctl put "$@" >/dev/null; }
del() { ctl del "$@" >/dev/null; }
value() { ctl get --print-value-only "$1"; }
revision() { ctl get x -w fields | sed -n 's/^"Revision" : //p'; }
contents() { ctl get --prefix -w json "$1" | jq -c '.kvs[]? | [.key, .value]'; }
lease() { ctl lease grant 600 | cut -d' ' -f2; }

put_base64() { # KEY VALUE
	curl -sf -d "{\"key\":\"$1\",\"value\":\"$2\"}" \
		"$(etcd_url live)/v3/kv/put" >/dev/null
}

put_many() { # PREFIX COUNT VALUE [KEYS-PER-TRANSACTION]
	jq -nc --arg p "$1" --arg v "$3" --argjson n "$2" --argjson s "${4-100}" '
		range(0; $n; $s) as $i | {success: [range($i; [$i + $s, $n] | min) |
		{requestPut: {key: "\($p)\(.)" | @base64, value: $v | @base64}}]}' |
		xargs -d '\n' -I{} curl -sf -d {} "$(etcd_url live)/v3/kv/txn" >/dev/null
}

# Take a snapshot, and record the change log from there on.
back_up() {
	local first=$(($(revision) + 1))

	lifeboat snapshot save first
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" $first 1000000 a >/dev/null 3>&- &
	snap_register recorder $!
	disown $!
}

is_logged() { lifeboat log --last 1 --json 2>/dev/null | grep -q "\"revision\":$1,"; }
recorded() { until_true is_logged "$(revision)"; }

expect() { # STATUS ARG...
	run --separate-stderr lifeboat "${@:2}" </dev/null
	printf '%s\n' "$output" "$stderr"
	[ "$status" -eq "$1" ]
}

# Run lifeboat up to its question, then COMMAND, and answer yes.
confirm_after() { # COMMAND ARG...
	local pid

	rm -f answer asked
	mkfifo answer
	lifeboat "${@:2}" <answer >asked 2>&1 3>&- &
	pid=$!
	exec 8>answer
	until_true grep -q 'Apply this plan' asked
	eval "$1"
	echo y >&8
	exec 8>&-
	status=0
	wait $pid || status=$?
	cat asked
}

@test "a key without a leading slash can be selected, and ambiguity is refused" {
	start
	put by-dev/meta/1 one
	put config/db two
	put secret/db three
	put /registry/secrets/shop/db '{"apiVersion":"v1","kind":"Secret"}'
	back_up
	put config/db changed
	recorded
	[ "$(lifeboat get first by-dev/meta/1 -o raw)" = one ]
	[ "$(lifeboat get first config/db -o raw)" = two ]
	[ "$(lifeboat get key:secret/db -o raw)" = three ]
	[ "$(lifeboat ls first by-dev --json | jq -r .key)" = by-dev/meta/1 ]
	[ "$(lifeboat ls key:by-d --json | jq -r .key)" = by-dev/meta/1 ]
	[ "$(lifeboat diff first latest config/ --json | jq -r .key)" = config/db ]
	expect 0 log latest config/db
	[[ $output == *config/db* && $stderr != *spelling* ]]
	expect 2 get first secret/db -o raw
	[[ $stderr == *"write 'key:secret/db' for the keys"* ]]
	expect 2 undelete first secret/db
	[ "$(lifeboat ls first secret/db -A --json | jq -r .namespace)" = shop ]
}

@test "undelete finds the deletion, and restores each key's last value" {
	start
	put /apisix/routes/1 old
	put /apisix/routes/empty ''
	put_base64 "$(printf '/apisix/routes/\0\377' | base64)" AP8KAA==
	back_up
	put /apisix/routes/2 two
	put /apisix/routes/1 new
	want=$(contents /apisix/)
	put /apisix/lock held --lease "$(lease)"
	del /apisix/routes/2
	put /apisix/routes/1 newest
	want=${want/$(printf new | base64)/$(printf newest | base64)}
	del --prefix /apisix/
	recorded
	deleted=$(revision)

	expect 0 undelete /apisix/
	[[ $output == *'keys to create (4)'*'\x00\xff'*'lease (1)'*'one atomic'* ]]
	expect 0 undelete /apisix/ --apply --dry-run
	expect 4 undelete /apisix/ --apply
	[ "$(revision)" = "$deleted" ]

	eval "$(step 1 docs/revert.md 'Restore plain etcd keys')" <<<y
	[ "$(contents /apisix/)" = "$want" ]
	[ "$(revision)" = $((deleted + 1)) ]
	recorded
	expect 0 undelete /apisix/ --apply --yes
	[ "$(revision)" = $((deleted + 1)) ]

	# A client resumes its watch, and the next backup has the keys.
	"$(etcd_bin "$version")/etcdctl" --endpoints "$(etcd_url live)" watch \
		--prefix /apisix/ --rev $((deleted + 1)) >watched </dev/null 3>&- &
	snap_register watch $!
	disown $!
	until_true grep -aqx two watched
	[ "$(grep -acx PUT watched)" = 4 ]
	lifeboat snapshot save next
	[ "$(lifeboat get next /apisix/routes/1 -o raw)" = newest ]
}

@test "a key that was deleted twice, or has gained a lease, gets advice that works" {
	start
	put /app/config real
	put /app/route good
	back_up
	good=$(revision)
	del /app/config
	put /app/config ''
	del /app/config
	put /app/route bad --lease "$(lease)"
	recorded
	expect 0 undelete /app/
	[[ $stderr == *"deleted again (1)"*"--revision $good selects"* ]]
	expect 0 revert /app/ --revision "$good" --apply --yes
	[[ $output == *'had no lease before, delete it'* ]]
	del /app/route
	expect 0 revert /app/ --revision "$good" --apply --yes
	[ "$(ctl get --prefix /app/ --print-value-only | xargs)" = 'real good' ]
}

@test "revert keeps later changes, stops at a conflict, and can be undone" {
	start
	for key in changed deleted conflict later; do put /app/$key good; done
	put /app/empty ''
	put /apple good
	back_up
	good=$(revision)
	for key in changed conflict added; do put /app/$key bad; done
	put /apple bad
	del /app/deleted
	del /app/empty
	bad=$(revision)
	put /app/conflict hotfix
	put /app/later hotfix
	recorded
	before=$(contents /app)

	expect 0 revert /app/changed
	[[ $output == *"revision $good "*exists*"revision $((good + 1)) "*update* ]]
	expect 0 revert /app --revision "$good"
	[[ $stderr == *'/app also selects /apple'* ]]
	[[ $output == *'unless you add --prune (1):'$'\n  /app/added'* ]]
	period=(/app/ --revision "$good" --to-revision "$bad" --apply --yes)
	expect 4 revert "${period[@]}"
	[[ $output == *'again later (1):'$'\n  /app/conflict'* ]]
	[ "$(contents /app)" = "$before" ]

	expect 0 revert "${period[@]}" --skip-conflicts --prune --json
	[ "$(ctl get --prefix /app | xargs)" = "/app/changed good /app/conflict \
hotfix /app/deleted good /app/empty /app/later hotfix /apple bad" ]
	jq -e '.written == 4 and .atomic and .savedFile == null' <<<"${lines[-1]}"
	recorded
	eval "$(jq -r .undo <<<"${lines[-1]}") --yes"
	[ "$(contents /app)" = "$before" ]
}

@test "a live value that no backup has is saved before it is overwritten" {
	start
	put /apisix/routes/1 good
	put /apisix/routes/10 good
	lifeboat snapshot save first
	put /apisix/routes/1 only-copy
	put /apisix/routes/10 kept
	expect 0 revert first /apisix/routes/1 --exact --apply --yes
	[ "$(ctl get --prefix / --print-value-only | xargs)" = 'good kept' ]
	[ "$(stat -c %a lifeboat-revert-*.jsonl)" = 600 ]
	[ "$(jq -r '.valueBase64 | @base64d' lifeboat-revert-*.jsonl)" = only-copy ]
	lifeboat snapshot save next
	eval "$(grep '^  lifeboat revert' <<<"$output") --yes"
	[ "$(value /apisix/routes/1)" = only-copy ]
	eval "$(step 2 docs/revert.md 'Restore plain etcd keys' |
		sed 's/--revision [0-9]*/--revision 2/')" <<<y
	[ "$(value /apisix/routes/1)" = good ]
}

@test "a key that changes after the plan stops every write" {
	start
	put_many /app/ 200 good
	lifeboat snapshot save first
	put_many /app/ 200 bad
	confirm_after 'put /app/99 theirs' revert first /app/ --apply
	[ "$status" -eq 4 ]
	grep 'not atomic: it takes 2 transactions' asked
	[ "$(ctl get --prefix /app/ | grep -cx bad)" = 199 ]
	confirm_after 'del /app/98' revert first /app/ --apply --skip-conflicts
	[ "$status" -eq 0 ]
	[ "$(ctl get --prefix /app/ | grep -cx good)" = 199 ]
	[ -z "$(value /app/98)" ]
}

@test "/registry is a plain prefix without Kubernetes, and keys can be excluded" {
	start
	put /registry/orders/a one
	put /registry/orders/lock/b two
	lifeboat snapshot save first
	del --prefix /
	expect 6 undelete first key:/registry/ --exclude /registry/orders/lock/ --exclude /typo --apply --yes
	[[ $stderr == *"'/typo' matches nothing"* && -z $(value /registry/orders/a) ]]
	expect 0 undelete first key:/registry/ --exclude key:/registry/orders/lock/ --apply --yes
	[ "$(value /registry/orders/a),$(value /registry/orders/lock/b)" = one, ]
	put /registry/namespaces/kube-system '{"apiVersion":"v1","kind":"Namespace"}'
	expect 4 undelete first key:/registry/orders/ --apply --yes
	[[ $stderr == *'belongs to Kubernetes'* ]]
}

@test "the keys of Kubernetes, and another cluster, are never written" {
	start
	put /registry/namespaces/kube-system \
		'{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"kube-system","uid":"1"}}'
	put /registry/odd value
	put /c/one/configmaps/shop/a '{"apiVersion":"v1","kind":"ConfigMap"}'
	put /c/plain value
	put /app/a value
	lifeboat snapshot save first
	del --prefix /
	deleted=$(revision)
	for key in key:/registry/odd key:/c/ /c/one/ key:/; do
		expect 4 revert first "$key" --apply --yes
		[[ $stderr == *'belongs to Kubernetes'* ]]
		expect 4 undelete "$key" --apply --yes
	done
	[ "$(revision)" = "$deleted" ]
	expect 2 revert first /app/ -n shop --prune
	expect 2 undelete -n shop --exact
	expect 6 undelete first /typo/ --apply

	etcd_start other "$version" "$etcd_dir/other" --unsafe-no-fsync
	export ETCDCTL_ENDPOINTS
	ETCDCTL_ENDPOINTS=$(etcd_url live)
	expect 4 undelete first /app/ -e "$(etcd_url other)" --apply --yes
	[[ $stderr == *'the endpoints lead to cluster'* ]]
	expect 0 undelete first /app/ -e "$(etcd_url other)" --apply --yes \
		--other-cluster
	unset ETCDCTL_ENDPOINTS
	[ "$(etcd_ctl_at other get /app/a --print-value-only)" = value ]
	[ "$(revision)" = "$deleted" ]
}

@test "without a change log, undelete searches the snapshots" {
	long
	for version in $(etcd_versions); do
		rm -rf "${folder:?}"/{*,.timeline}
		start
		put by-dev/meta/1 one
		put by-dev/meta/2 two
		lifeboat snapshot save first
		del by-dev/meta/1
		expect 0 undelete by-dev/meta/ --apply --yes
		[[ $stderr == *'deleted after the newest backup'* ]]
		[ "$(value by-dev/meta/1)" = one ]

		put by-dev/meta/2 newer
		del by-dev/meta/2
		lifeboat snapshot save second
		expect 0 undelete by-dev/meta --apply --yes
		[ "$(value by-dev/meta/2)" = newer ]

		lifeboat snapshot save third
		want=$(contents by-dev/)
		del --prefix by-dev/
		put other 1
		ctl compact --physical "$(revision)"
		lifeboat snapshot save fourth
		put other 2
		lifeboat snapshot save fifth
		expect 4 undelete key:by-dev --apply --yes
		expect 0 undelete key:by-dev --apply --yes \
			--accident "$(awk '/time unknown/ { print $1 }' <<<"$stderr")"
		[[ $stderr == *'may be outdated'* ]]
		[ "$(contents by-dev/)" = "$want" ]
		expect 6 undelete key:absent
		etcd_kill live
	done
}

@test "undelete leaves out earlier deletions, and keeps a recreated key" {
	long
	start
	for key in retired a b; do put /app/$key old; done
	lifeboat snapshot save first
	echo +0 >clock
	lib=$(faketime_library libfaketimeMT.so.1)
	[ -n "$lib" ] || skip "libfaketime is not installed"
	LD_PRELOAD=$lib FAKETIME_NO_CACHE=1 \
		FAKETIME_FORCE_MONOTONIC_FIX=0 FAKETIME_DONT_FAKE_MONOTONIC=1 \
		FAKETIME_TIMESTAMP_FILE=$PWD/clock \
		"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$folder" 5 1000000 a >/dev/null 3>&- &
	snap_register recorder $!
	disown $!
	del /app/retired
	recorded
	echo +600 >clock
	del --prefix /app/
	put /app/b default
	recorded
	echo +1200 >clock
	id=$(lease)
	put /app/leader me --lease "$id"
	ctl lease revoke "$id"
	recorded
	expect 0 undelete /app/ --apply --yes
	[[ $output == *'another value (1):'$'\n  /app/b'* ]]
	[[ $stderr == *'not undone:'*' 1  /app/retired'* ]]
	[ "$(ctl get --prefix /app/ | xargs)" = '/app/a old /app/b default' ]
}

@test "TLS and authentication work, with an encrypted backup" {
	long
	for version in $(etcd_versions); do
		rm -rf "${folder:?}"/{*,.timeline} age.key
		login=()
		start --tls
		snap_to live
		put /vault/a secret
		ctl user add root:password
		ctl user grant-role root root
		ctl auth enable
		login=(--user root:password)
		(umask 077; echo password >password; age-keygen -o age.key)
		to+=(--user root --password-file password)
		lifeboat snapshot save first "${to[@]}" \
			--recipients "$(age-keygen -y age.key)"
		del /vault/a
		expect 0 undelete /vault/ -i age.key "${to[@]}" --apply --yes
		[ "$(value /vault/a)" = secret ]
		[[ $stderr != *'quota is unknown'* ]]

		put /vault/a wrong
		printf '%s\n' "cacert: ${to[3]}" "cert: ${to[5]}" "key: ${to[7]}" \
			'user: root' "password_file: $PWD/password" >>config.yml
		expect 0 revert first /vault/ -i age.key --apply --yes
		[ "$(value /vault/a)" = secret ]
		etcd_kill live
	done
}

@test "transactions follow the server's limits, and the quota is checked" {
	long
	for version in $(etcd_versions); do
		rm -rf "${folder:?}"/{*,.timeline}
		start -- --max-txn-ops 20 --max-request-bytes 300000 \
			--quota-backend-bytes 12000000
		put_many /small/ 50 value 10
		for i in 1 2 3 4 5; do etcd_put_noise live /large/$i 200000; done
		for i in {1..25}; do etcd_put_noise live "/huge/$i" 200000; done
		want=$(contents /small/; contents /large/)
		lifeboat snapshot save first
		del --prefix /
		expect 0 undelete /small/ --apply --yes
		[[ $output == *'not atomic'* ]]
		expect 0 undelete /large/ --apply --yes --json
		jq -e '.atomic == false and .written == 5' <<<"${lines[-1]}"
		[ "$(contents /small/; contents /large/)" = "$want" ]
		expect 4 undelete /huge/ --apply --yes
		[[ $stderr == *'could exceed the quota'* ]]
		[ -z "$(contents /huge/)$(ctl alarm list)" ]
		etcd_kill live
	done
}

@test "a transaction whose response is lost is recognised, and can be undone" {
	long "a revert for each request"
	start
	put /app/b good
	back_up
	good=$(contents /app/)
	put /app/a new
	put /app/b bad
	bad=$(contents /app/)
	url=$(etcd_url live)
	"$etcd_root/tests/aged/link.py" "${url#*//}" plan >link.log 3>&- &
	snap_register link $!
	disown $!
	until_true test -s link.log
	for n in {1..40}; do
		echo "lose=$n times=1" >plan
		run lifeboat revert first /app/ --prune --apply --yes \
			--endpoints "http://127.0.0.1:$(head -n 1 link.log)"
		echo "$n: $output"
		if [ "$(contents /app/)" = "$bad" ]; then
			[ "$status" -eq 1 ]
			continue
		fi
		[ "$status" -eq 0 ]
		[ "$(contents /app/)" = "$good" ]
		rm plan
		recorded
		eval "$(grep '^  lifeboat revert' <<<"$output") --yes"
		[ "$(contents /app/)" = "$bad" ]
		grep -qx "lose $n" link.log || return 0
	done
	false
}

@test "a page of keys may take longer than a call's timeout" {
	long "a slow link"
	start
	put /app/b good
	etcd_put_noise live /app/large 700000
	back_up
	ctl del /app/b
	url=$(etcd_url live)
	echo rate_kb=100 >plan
	"$etcd_root/tests/aged/link.py" "${url#*//}" plan >link.log 3>&- &
	snap_register link $!
	disown $!
	until_true test -s link.log
	lifeboat undelete first /app/ --apply --yes --endpoints "http://127.0.0.1:$(<link.log)"
	[ "$(ctl get /app/b --print-value-only)" = good ]
}

@test "a second run finishes after a kill" {
	long
	start
	put_many /app/ 10000 "$(printf %0200d 1)"
	want=$(contents /app/ | sha256sum)
	back_up
	del --prefix /app/
	recorded
	deleted=$(revision)
	lifeboat undelete /app/ --apply --yes >first-run 2>&1 3>&- &
	pid=$!
	snap_register undelete $pid
	until [ "$(revision)" -gt "$deleted" ]; do kill -0 $pid; done
	kill -KILL $pid
	[ "$(contents /app/ | wc -l)" -lt 10000 ] || skip "the kill came too late"
	expect 0 undelete /app/ --apply --yes
	[ "$(contents /app/ | sha256sum)" = "$want" ]
	lifeboat snapshot save next
	[ "$(lifeboat ls next /app/ --json | wc -l)" = 10000 ]
}
