#!/usr/bin/env bats
# shellcheck disable=SC2030,SC2031,SC2154
# lifeboat-restore status, ls, get, diff and undelete report the same data as
# the server did when the snapshot was taken.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_TMPDIR" || return 1
	# shellcheck source=tests/etcd/lib.sh
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	restore=$etcd_root/${BUILD:-build}/lifeboat-restore
	version=$(etcd_versions | head -n 1)
}

teardown() { etcd_teardown; }

save() { etcd_ctl_at s snapshot save "$etcd_dir/$1" >/dev/null; }

# Print each key with its revisions and version, in order.
from_etcd() { # OPTION...: of etcdctl get
	etcd_ctl_at s get "" --from-key -w json "$@" | jq -c '.kvs[] |
		[(.key | @base64d), .create_revision, .mod_revision, .version]'
}
from_lifeboat() { # FILE OPTION...
	"$restore" ls --json "$@" |
		jq -c '[.key, .createRevision, .modRevision, .version]'
}

@test "keys and hashes match the server's, also at earlier revisions" {
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	for i in $(seq 60); do
		etcd_ctl_at s put "k$((i % 17))" "value $i" >/dev/null
	done
	etcd_ctl_at s del k3 >/dev/null
	etcd_ctl_at s compaction 20 >/dev/null
	etcd_ctl_at s put k3 again >/dev/null
	save a.db
	from_etcd >want
	from_lifeboat "$etcd_dir/a.db" | diff want -
	from_etcd --rev 40 >want
	from_lifeboat "$etcd_dir/a.db" --revision 40 | diff want -
	run -4 "$restore" ls "$etcd_dir/a.db" --revision 19
	[[ $output == *"revision 19 has been compacted: the oldest is 20"* ]]
	run -4 "$restore" ls "$etcd_dir/a.db" --revision 1000
	[[ $output == *"revision 1000 is newer than the snapshot"* ]]

	"$restore" status --json "$etcd_dir/a.db" >from_lifeboat
	etcd_util "$version" snapshot status "$etcd_dir/a.db" -w json >from_etcd
	for f in hash revision totalSize; do
		[ "$(jq ".$f" from_lifeboat)" = "$(jq ".$f" from_etcd)" ]
	done
	total=$(jq .totalKey from_etcd)
	[ "$total" = "$(jq .totalKey from_lifeboat)" ] || [ "$total" = "$(jq .liveKeys from_lifeboat)" ]
}

@test "every value matches the server's" {
	local bytes=3000000

	[ -z "${LIFEBOAT_LONG-}" ] || bytes=70000000    # 50,000 objects
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	"$etcd_root/${BUILD:-build}/tests/bench/fill" "$(etcd_url s)" "$bytes" 17
	save a.db
	from_etcd >want
	from_lifeboat "$etcd_dir/a.db" | diff want -
	etcd_ctl_at s get "" --from-key -w json |
		jq -j '.kvs[].value | @base64d' >want
	"$restore" get "$etcd_dir/a.db" / -o raw --show-secrets | cmp want -
}

# Store objects from Kubernetes' own test data under the API server's keys.
fill() {
	local kind path ctl

	ctl=$(etcd_bin "$version")/etcdctl
	tar -xJf "$etcd_root/tests/data/kubernetes-objects.tar.xz" -C "$etcd_dir"
	while read -r kind path; do
		"$ctl" --endpoints "$(etcd_url s)" put "/registry/$path" \
			<"$etcd_dir/$kind.pb" >/dev/null 3>&-
	done <<-'END'
	core.v1.Namespace namespaces/shop
	core.v1.ConfigMap configmaps/shop/settings
	core.v1.Secret secrets/shop/password
	core.v1.Service services/specs/shop/web
	apps.v1.Deployment deployments/shop/web
	core.v1.Node minions/m1
	END
	etcd_ctl_at s put /registry/example.org/boats/shop/b1 '{"apiVersion":
		"example.org/v1", "kind": "Boat", "metadata": {"name": "b1",
		"namespace": "shop", "uid": "x"}, "spec": {"seats": 4}}' >/dev/null
}

# JSON has the whole object. YAML omits server-assigned fields such as the UID.
matches_fixture() { # FILE WHAT...
	"$restore" get "$a" "${@:2}" -o json | jq -S . |
		diff <(jq -S . "$etcd_dir/$1.json") -
	"$restore" get "$a" "${@:2}" >out
	diff "$etcd_dir/$1.yaml" out >lines || true
	run ! grep -E '^>|^< (spec|data|  name):' lines
	run ! grep -E '^  (uid|managedFields|resourceVersion):' out
}

@test "objects are named and printed as by kubectl" {
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	fill
	save a.db
	a=$etcd_dir/a.db
	matches_fixture apps.v1.Deployment deploy/web
	matches_fixture core.v1.Service svc web -n shop
	"$restore" get "$a" no/m1 -o raw | cmp - "$etcd_dir/core.v1.Node.pb"
	matches_fixture core.v1.Secret secret/password --show-secrets
	run -4 --separate-stderr "$restore" get "$a" secret/password -o raw
	[ -z "$output" ]
	[[ $stderr == *"secrets/password"*"requires --show-secrets"* ]]
	"$restore" get "$a" secret/password -o raw --show-secrets |
		cmp - "$etcd_dir/core.v1.Secret.pb"
	run -0 "$restore" get "$a" secret/password
	[[ $output != *"Ag=="* && $output == *"dataKey: (1 bytes)"* ]]
	run -0 "$restore" get "$a" boats/b1 -o json
	[ "$(jq .spec.seats <<<"$output")" = 4 ]
	run -0 "$restore" ls "$a" -n shop
	[ "${#lines[@]}" -eq 6 ]
	[[ $output == *"boats.example.org/b1"* ]]
	run -6 "$restore" get "$a" deploy/wbe
	[[ $output == *"has no deploy/wbe"*"did you mean 'web'"* ]]
	run -6 "$restore" ls "$a" secretz
	[[ $output == *"did you mean 'secrets'"* ]]
}

@test "ls accepts kubectl's resource names, short names and categories" {
	local crd=/registry/apiextensions.k8s.io/customresourcedefinitions

	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	fill
	etcd_ctl_at s put $crd/boats.example.org '{"apiVersion": "v1", "kind": "C",
		"spec": {"group": "example.org", "names": {"plural": "boats",
		"shortNames": ["bt", "by"], "kind": "Vessel",
		"categories": ["all", "fleet"]}}}' >/dev/null
	etcd_ctl_at s put /registry/run.example.org/services/shop/web '{}' >/dev/null
	save a.db
	names() { "$restore" ls "$etcd_dir/a.db" "$@" | awk 'NR > 1' |
		grep -o '[a-z0-9.]*/[a-z0-9.]*' | sort | paste -sd' '; }
	[ "$(names deploy,svc)" = "deployments/web services/web" ]
	[ "$(names svc/web)" = services/web ]
	[ "$(names services.run.example.org)" = services.run.example.org/web ]
	for word in bt vessel Vessel fleet boats.v1.example.org bt/b1; do
		[ "$(names "$word")" = boats.example.org/b1 ]
	done
	[ "$(names all)" = "boats.example.org/b1 deployments/web services/web" ]
	[ "$(names crds)" = customresourcedefinitions.apiextensions.k8s.io/boats.example.org ]
	[ "$(names secrets -n other -A)" = secrets/password ]
	run -0 "$restore" get "$etcd_dir/a.db" bt/b1
	[[ $output == *"seats: 4"* ]]
}

@test "deleted objects are printed as a manifest" {
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	fill
	etcd_ctl_at s put /registry/namespaces/shop '{"apiVersion": "v1",
		"kind": "Namespace", "metadata": {"name": "shop"}}' >/dev/null
	# The objects from the test data all have a deletionTimestamp.
	etcd_ctl_at s put /registry/secrets/shop/password '{"apiVersion": "v1",
		"kind": "Secret", "metadata": {"name": "password"}}' >/dev/null
	etcd_ctl_at s put /registry/services/specs/shop/web '{"apiVersion": "v1",
		"kind": "Service", "metadata": {"name": "web"}}' >/dev/null
	save a.db
	for k in /registry/deployments/shop/web /registry/example.org/boats/shop/b1; do
		etcd_ctl_at s del "$k" >/dev/null
	done
	etcd_ctl_at s put /registry/configmaps/shop/settings other >/dev/null
	etcd_ctl_at s put /registry/configmaps/shop/new other >/dev/null
	save b.db
	cd "$etcd_dir"
	run -0 "$restore" diff a.db b.db --name-only
	[ "$output" = "+ shop              configmaps/new
~ shop              configmaps/settings
- shop              deployments/web
- shop              boats.example.org/b1
1 added, 2 removed, 1 changed" ]
	# The Deployment's owner is not one of Kubernetes' own controllers.
	output=$("$restore" undelete a.db b.db 2>stderr)
	grep "without their owner references: 1 deployments" stderr
	[ "$(grep '^kind: ' <<<"$output" | xargs)" = "kind: Deployment kind: Boat" ]
	[[ $output == *"kind: Boat"*"seats: 4"* ]]
	[[ $output != *"resourceVersion:"* && $output != *"uid: x"* ]]
	# The result is the same with kubectl's list of the cluster.
	cat >now.yml <<-'END'
	apiVersion: v1
	items:
	- {kind: Namespace, metadata: {name: shop}}
	- {kind: ConfigMap, metadata: {name: settings, namespace: shop}}
	- {kind: Secret, metadata: {name: password, namespace: shop}}
	- {kind: Service, metadata: {name: web, namespace: shop}}
	- {kind: APIService, metadata: {name: v1.}}
	kind: List
	END
	"$restore" undelete a.db now.yml --all-kinds 2>/dev/null | diff <(echo "$output") -
	run -0 "$restore" undelete a.db boats/b1
	[ "$(grep -c '^kind: ' <<<"$output")" -eq 1 ]
	run -6 "$restore" undelete a.db boats/b2
	[[ $output == *"did you mean 'b1'"* ]]
	# A namespace is printed before its contents.
	run -0 "$restore" undelete a.db -n shop
	[ "$(grep -m 1 '^kind: ' <<<"$output")" = "kind: Namespace" ]
}

@test "an unreadable snapshot is reported with the reason" {
	local command

	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	fill
	save a.db
	cd "$etcd_dir"
	zip -q -P secret a.zip a.db
	truncate -s -6000 a.db
	for command in status verify ls; do
		run ! "$restore" "$command" a.zip
		[[ $output == *"'a.zip': archive entry 'a.db' is encrypted"* ]]
		run -3 "$restore" "$command" a.db
	done
}

@test "a file that is truncated while it is listed is reported" {
	local name

	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	name=$(printf '%01000d' 0)
	printf '%s\n' "" "put $name"{1..100}" x" "" "" |
		"$(etcd_bin "$version")/etcdctl" --endpoints "$(etcd_url s)" \
			txn >/dev/null 3>&-
	save a.db
	cp "$etcd_dir/a.db" kept.db
	# The output overflows the pipe, so ls blocks until the truncation.
	truncate_during_ls() { # SIZE [LS'S OPTION...]
		"$restore" ls "$etcd_dir/a.db" "${@:2}" 2>stderr | {
			head -c 1
			truncate -s "$1" "$etcd_dir/a.db"
			cat
		} >listed || true
		cat stderr
		cat kept.db >"$etcd_dir/a.db"
	}
	truncate_during_ls 0 --json
	grep "was truncated while it was being read" stderr
	# The table is complete by then, but the file may still be being verified.
	truncate_during_ls 0
	grep -E "was (truncated|modified) while it was being read" stderr
	truncate_during_ls +1
	grep "was modified while it was being read" stderr
}

@test "every command detects any corrupt byte" {
	long "save.bats and restore.bats also corrupt snapshots"
	etcd_start s "$version" "$etcd_dir/s" --unsafe-no-fsync
	fill
	save a.db
	cd "$etcd_dir"
	python3 - "$restore" <<-'END'
	import random, subprocess, sys
	from pathlib import Path
	rng = random.Random(17)
	for _ in range(10000):
	    data = bytearray(Path('a.db').read_bytes())
	    at = rng.randrange(len(data))
	    data[at] ^= rng.randrange(1, 256)
	    Path('c.db').write_bytes(data)
	    for command in 'status', 'verify', 'ls', 'undelete':
	        result = subprocess.run([sys.argv[1], command, 'c.db'],
	                                capture_output=True, timeout=20)
	        assert result.returncode == 3, (at, data[at], result)
	END
}
