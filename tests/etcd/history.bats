#!/usr/bin/env bats
# `log` and `diff`: field managers, changed fields, filters and following.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031

# One history serves all tests but the last two.
setup_file() {
	local i

	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	export etcd_dir TZ=UTC logs=$BATS_FILE_TMPDIR/logs
	export LIFEBOAT_CONFIG=$BATS_FILE_TMPDIR/snapshotd.yml
	mkdir "$logs"
	echo "dir: $logs" >"$LIFEBOAT_CONFIG"
	etcd_start live "$(etcd_versions | tail -n 1)" "$etcd_dir/live" \
		--unsafe-no-fsync
	prices 3 "$(entry alice 01)"                                      # 2
	secret b2xk                                                       # 3
	"$etcd_root/${BUILD:-build}/lifeboat" snapshot save --name base \
		--endpoints "$(etcd_url live)"
	prices 30 "$(entry alice 01), $(entry bob 02)"                    # 4
	prices 31 "$(entry alice 03), $(entry bob 02)"                    # 5
	prices '' "$(entry alice 03), $(entry bob 02)"                    # 6
	secret bmV3                                                       # 7
	secret_encrypted ZW5j                                             # 8
	put /app/config $'one\ntwo\nthree\n'                              # 9
	put /app/config $'one\n\e[2J\nthree\n'                            # 10
	{
		echo
		for i in {1..25}; do echo "put /registry/pods/shop/p$i x"; done
		printf '\n\n'
	} | ctl txn                                                       # 11
	put /registry/leases/kube-system/scheduler x                      # 12
	namespace '"2026-01-01T00:00:00Z"' a                              # 13
	namespace '"2026-01-01T00:00:00Z"' b                              # 14
	etcd_ctl_at live del --prefix /registry/pods/                     # 15
	printf '%s\n' '' 'put /registry/replicasets/shop/web x' \
		'del /registry/configmaps/shop/prices' '' '' | ctl txn    # 16
	etcd_ctl_at live del /registry/namespaces/shop                    # 17
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url live)" \
		"$logs" 4 17 a
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

setup() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	source "$BATS_TEST_DIRNAME/snap.bash"
	source "$BATS_TEST_DIRNAME/pages.sh"
	snap_setup
	PATH=$etcd_root/${BUILD:-build}:$PATH
	keys=$BATS_FILE_TMPDIR/keys.json
}

# Unlike etcd_ctl_at, this passes standard input on.
ctl() {
	local name=${ctl_member:-live}

	"$(etcd_bin "$(etcd_noted "$name" 4)")/etcdctl" --endpoints "$(etcd_url "$name")" "$@"
}

put() { etcd_ctl_at live put "$1" "$2" >/dev/null; }

entry() { # MANAGER SECOND
	echo "{\"manager\": \"$1\", \"operation\": \"Update\"," \
		"\"time\": \"2026-01-01T00:00:$2Z\", \"fieldsV1\": {}}"
}

prices() { # TEA MANAGED_FIELDS
	put /registry/configmaps/shop/prices "{\"apiVersion\": \"v1\",
		\"kind\": \"ConfigMap\", \"metadata\": {\"managedFields\": [$2]},
		\"data\": {${1:+\"tea\": \"$1\", }\"milk\": \"1\"}}"
}

namespace() { # DELETION_TIMESTAMP PHASE
	put /registry/namespaces/shop "{\"apiVersion\": \"v1\", \"kind\": \"Namespace\",
		\"metadata\": {\"deletionTimestamp\": $1}, \"phase\": \"$2\"}"
}

secret_json() { # VALUE MANAGED_FIELDS
	printf %s "{\"apiVersion\": \"v1\", \"kind\": \"Secret\", \"metadata\": {
		\"labels\": {\"size\": \"${#2}\"}, \"managedFields\": [$2],
		\"annotations\": {\"copy\": \"$1\",
		\"kubectl.kubernetes.io/last-applied-configuration\": \"$1\\n\"}},
		\"data\": {\"password\": \"$1\"}, \"stringData\": {\"a\": \"$1\"}}"
}

secret() { put /registry/secrets/shop/db "$(secret_json "$1" '')"; }

secret_encrypted() { # VALUE
	secret_json "$1" "$(entry vault 04)" | encrypt |
		ctl put /registry/secrets/shop/db >/dev/null
}

# Encrypt standard input as the API server does, and write keys.json.
encrypt() {
	local key=0123456789abcdef0123456789abcdef iv=0123456789abcdef

	jq -n --arg key $key '{kind: "EncryptionConfiguration", resources: [{
		resources: ["secrets"], providers: [{aescbc: {keys: [
		{name: "k1", secret: ($key | @base64)}]}}]}]}' >"$BATS_FILE_TMPDIR/keys.json"
	printf %s "k8s:enc:aescbc:v1:k1:$iv"
	openssl enc -aes-256-cbc -K "$(hex $key)" -iv "$(hex $iv)"
}

hex() { printf %s "$1" | od -v -An -tx1 | tr -d ' \n'; }

# Print a JSON expression for each entry of the log, all on one line.
logged_as() { # JQ ARG...
	lifeboat log latest --json "${@:2}" | jq -r "$1" | paste -sd' '
}

@test "log names a manager only if its entry changed" {
	# The entries of revision 4 predate the log, so only a snapshot can show
	# which of them is new.
	[ "$(logged_as .manager cm)" = "null alice null null" ]
	[ "$(logged_as .manager cm -p)" = "bob alice null null" ]
	[ "$(logged_as .manager cm --from-revision 5)" = "alice null null" ]
	[ "$(logged_as .manager secrets)" = "null null" ]
	[ "$(logged_as .manager secrets --encryption-config "$keys")" = "null vault" ]

	# On a k3s server, the host's keys are used.
	server=$BATS_TEST_TMPDIR/host/var/lib/rancher/k3s/server
	mkdir -p "$server"/{cred,db/etcd}
	echo "listen-client-urls: $(etcd_url live)" >"$server/db/etcd/config"
	cp "$keys" "$server/cred/encryption-config.json"
	export LIFEBOAT_HOST_ROOT=$BATS_TEST_TMPDIR/host
	[ "$(logged_as .manager secrets)" = "null vault" ]
}

@test "log --patch shows each change, with the first old value from a snapshot" {
	run -0 --separate-stderr lifeboat log latest cm/prices -n shop -p
	[ "$(sed -E 's/^20[^ ]* [^ ]* +//; s/ +shop +/ /' <<<"$output")" = \
'4  update configmaps/prices  (manager: bob)
    - data.tea: "3"
    + data.tea: "30"
5  update configmaps/prices  (manager: alice)
    - data.tea: "30"
    + data.tea: "31"
6  update configmaps/prices
    - data.tea: "31"
16  delete configmaps/prices
    - apiVersion: "v1"
    - kind: "ConfigMap"
    - data.milk: "1"' ]
	[ -z "$stderr" ]
	[ "$(logged_as '.fields[] | tojson' cm -p --from-revision 5 --to-revision 5)" = \
		'{"path":"data.tea","change":"changed","before":"30","after":"31"}' ]
	run -0 lifeboat log latest /app -p --last 1
	[[ $output == *$'\n    - value, line 2: two\n    + value, line 2: \\x1b[2J' ]]

	cp "$logs"/*.changes "$folder"
	run -0 lifeboat log "$folder" cm -p
	[[ ${lines[1]} == *"previous version is not available"* && $output == *'"31"'* ]]
}

@test "plain JSON values are compared by their fields" {
	local i=0 value

	cd "$BATS_TEST_TMPDIR"
	etcd_start plain "$(etcd_versions | tail -n 1)" "$etcd_dir/plain" --unsafe-no-fsync
	for value in '{"id":1,"uri":"/a"}' '{"id":1,"uri":"/b"}' '{"id":1, "uri":"/b"}'; do
		etcd_ctl_at plain put /routes/1 "$value"
		etcd_ctl_at plain snapshot save $((++i)).db
	done
	run lifeboat diff 1.db 2.db -p
	[[ $output == *$'\n    - value.uri: "/a"\n    + value.uri: "/b"'* && $output != *id* ]]
	run lifeboat diff 2.db 3.db -p
	[[ $output == *'+ value: "{\"id\":1, '* ]]
}

@test "the values of Secrets are hidden unless they are requested" {
	local command

	for command in "log latest -p" "log latest -p --json" "diff base latest" \
		"diff base latest --json" "diff base latest -p"; do
		# shellcheck disable=SC2086  # several words
		set -- lifeboat $command --encryption-config "$keys"
		run -0 "$@"
		[[ $output == *data.password*hidden* && $output == *labels.size* ]]
		[[ ! $output =~ b2xk|bmV3|ZW5j ]]
		run -0 "$@" --show-secrets
		[[ $output == *b2xk*ZW5j* ]]
	done
	run -0 lifeboat log latest secrets -p --last 1
	[[ $output == *"cannot show the fields: "*"'k1'"*--encryption-config* ]]
}

@test "log selects deletions, the last changes and a range of revisions" {
	[ "$(logged_as .revision ns,cm --deletions)" = "13 16 17" ]
	[ "$(logged_as .revision -n shop --last 2)" = "16 17" ]
	[ "$(logged_as .revision cm --last 99)" = "4 5 6 16" ]
	[ "$(logged_as .revision --from-revision 6 --to-revision 8 --last 2)" = "7 8" ]
	run -0 lifeboat log latest --from-revision 2 --to-revision 4
	[[ ${lines[0]} == "warning: revisions 2 to 3 are unknown"* && ${#lines[@]} -eq 2 ]]
	run -0 lifeboat log latest --from-revision 17 --to-revision 20
	[[ ${lines[1]} == "warning: revisions 18 to 20 are unknown"* ]]
	run -6 lifeboat log latest --from-revision 18
	[[ $output == *"does not cover"*"(revision 17)" ]]
	run -2 lifeboat log latest --from-revision 5 --to-revision 4
	run -2 lifeboat log latest --last 0
	run -2 lifeboat log latest --follow --until 1m
	run -2 lifeboat log latest --top -p
}

@test "a mass deletion is one line, between the lines of its namespace" {
	run -0 --separate-stderr lifeboat log latest -n shop --deletions
	[ ${#lines[@]} -eq 3 ]
	[[ ${lines[0]} == *" 13 "*"namespaces/shop  is being deleted" ]]
	[[ ${lines[1]} == *" 15  delete  shop "*" 25 pods, 1 configmaps, up to revision 16" ]]
	[[ ${lines[2]} == *" 17  delete "*namespaces/shop && $stderr == *--expand* ]]
	run -0 --separate-stderr lifeboat log latest -n shop --from-revision 15
	[[ ${lines[0]} == *"1 configmaps"* && ${lines[1]} == *replicasets/web ]]
	run -0 lifeboat log latest -n shop --from-revision 16
	[[ $output == *replicasets/web*configmaps/prices*namespaces/shop ]]
	run -0 lifeboat log latest -n shop --deletions --expand
	[ ${#lines[@]} -eq 28 ]
	run -0 "$restore" log latest -n shop --deletions
	[ ${#lines[@]} -eq 28 ]
	run -0 lifeboat log latest pods --last 19
	[ ${#lines[@]} -eq 19 ]
	[ "$(lifeboat log latest --deletions --json | wc -l)" -eq 28 ]
}

@test "log --top ranks kinds, objects and managers" {
	run -0 --separate-stderr lifeboat log latest --top --json
	[ "$(jq -c '[.writes, .kinds[0].name, .kinds[0].writes, .objects[0].name,
		.objects[0].namespace, .objects[0].writes, (.objects | length),
		.managers[].name]' <<<"$output")" = \
		'[63,"pods",50,"configmaps/prices","shop",4,10,null,"alice"]' ]
	run -0 lifeboat log latest --top
	[[ $output == "63 writes, "*KIND*" 79% "*pods*leases*OBJECT*MANAGER*alice ]]
}

@test "diff shows the fields that differ between two points in time" {
	run -0 --separate-stderr lifeboat diff latest latest --revision 4 --to-revision 5
	[ "$output" = '~ shop              configmaps/prices
    - data.tea: "30"
    + data.tea: "31"
0 added, 0 removed, 1 changed' ]
	run -0 --separate-stderr lifeboat diff base latest cm --to-revision 6 --json
	[ "$(jq -c .fields <<<"$output")" = \
		'[{"path":"data.tea","change":"removed","before":"3"}]' ]
	run -0 --separate-stderr lifeboat diff base latest cm --to-revision 6 --name-only
	[ ${#lines[@]} -eq 2 ]
	run -0 lifeboat diff base latest cm --until now -p
	[[ $output == *"- shop "*'- data.milk: "1"'* ]]
	run -6 lifeboat diff base latest --until 1h
	run -2 lifeboat diff base latest --until soon
	run -2 lifeboat diff base latest --until 1m --to-revision 5
}

@test "the commands of history.md work" {
	local script

	script=$(step 1 docs/history.md 'Show the history of an object'
		step 1 docs/history.md 'Filter the log'
		step 1 docs/history.md 'Compare two points in time'
		step 1 docs/history.md 'Find what writes the most')
	script=${script/--at 30m --until 10m/--revision 4 --until now}
	run -0 bash -e -c "$script"
}

@test "encrypted CRDs, finalizers, a custom prefix and control characters" {
	local marked='{"apiVersion": "v1", "kind": "X",
		"metadata": {"deletionTimestamp": "2026-01-01T00:00:00Z"}}'
	local crds=/registry/apiextensions.k8s.io/customresourcedefinitions i

	ctl_member=k
	etcd_start k "$(etcd_versions | tail -n 1)" "$etcd_dir/k" --unsafe-no-fsync
	cd "$BATS_TEST_TMPDIR"
	ctl snapshot save a.db
	printf %s '{"spec": {"names": {"plural": "boats", "categories": ["all"]}}}' |
		encrypt | ctl put $crds/boats.example.org                  # 2
	ctl put /registry/example.org/boats/$'\e[2J'/b '{}'                # 3
	{
		echo
		for i in {1..20}; do echo "put /k8s/a/pods/shop/p$i {}"; done
		printf '%s\n' 'put /app/jobs/1 x' '' ''
	} | ctl txn                                                        # 4
	ctl put /k8s/a/pods/shop/p1 "$marked"                              # 5
	ctl put /k8s/a/persistentvolumeclaims/shop/data "$marked"          # 6
	ctl del --prefix /k8s/a/pods/                                      # 7
	ctl del /app/jobs/1                                                # 8
	ctl snapshot save b.db
	"$etcd_root/${BUILD:-build}/tests/etcd/follow" "$(etcd_url k)" "$folder" 5 8

	run -0 lifeboat diff a.db b.db all --encryption-config "$keys"
	[[ $output == *'+ \x1b[2J  '*boats.example.org/b* && $output != *warning* ]]
	run -0 lifeboat diff a.db b.db all
	[[ $output == *"warning: 'all' may omit custom resources"* ]]
	run -6 lifeboat ls b.db all
	[[ $output == *"warning: 'all' may omit custom resources"* ]]
	run -0 lifeboat ls b.db all --encryption-config "$keys"
	[[ $output == *boats.example.org/b* && $output != *warning* ]]
	run -0 lifeboat ls b.db boats.example.org
	[[ $output == *$'\n''\x1b[2J    boats'* && $output != *warning* ]]

	run -0 lifeboat log "$folder"
	[[ $output == *" 20 pods, 1 keys "*"; marked for deletion: 1 persistentvolumeclaims"$'\n'* ]]
	run -0 --separate-stderr lifeboat log "$folder" --top --json
	[ "$(jq -c '.kinds[0] | [.name, .writes]' <<<"$output")" = '["pods",21]' ]
}

@test "log --follow shows each change once, and warns of damage" {
	local out=$BATS_TEST_TMPDIR/out follower

	start() {
		snap_run daemon --creation 12h --jitter 0s --node m --listen 127.0.0.1:0
		until_true logged following
	}
	stop() { kill "$daemon" && wait "$daemon"; }
	write() {
		etcd_ctl_at m put "$1" 1
		until_true grep -q "$1" "$out"
	}

	etcd_start m "$(etcd_versions | tail -n 1)" "$etcd_dir/m" --unsafe-no-fsync -- \
		--initial-cluster-token etcd-cluster --election-timeout 500
	snap_to m
	etcd_ctl_at m put early 1
	etcd_ctl_at m snapshot save "$BATS_TEST_TMPDIR/early.db"
	start
	until_true lifeboat log "$folder"
	lifeboat log "$folder" --follow --json >"$out" 2>"$out.err" 3>&- &
	follower=$!
	snap_register follower $follower
	write first
	write second
	stop
	etcd_ctl_at m put third 1
	start
	write fourth
	stop
	restore_with_same_id m "$BATS_TEST_TMPDIR/early.db"
	start
	write restored
	run -1 grep damaged "$out.err"
	# Damage the first payload of the newest file, which then keeps growing.
	python3 - "$folder"/*.changes <<-'END'
		import os, sys
		f = open(max(sys.argv[1:], key=os.path.getmtime), "r+b")
		f.seek(64)
		while f.read(48)[4:8] == bytes(4): pass
		os.pwrite(f.fileno(), b"damage", f.tell())
	END
	etcd_ctl_at m put lost 1
	until_true grep -q 'revisions 4 to 4 are unknown: .* damaged' "$out.err"
	stop
	kill $follower
	[ "$(jq -r '"\(.revision) \(.key)"' "$out" | paste -sd,)" = \
		"3 first,4 second,5 third,6 fourth,3 restored" ]
}
