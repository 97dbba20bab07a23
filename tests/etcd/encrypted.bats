#!/usr/bin/env bats
# Archives that only their recipients can decrypt.
# run, lib.sh and snap.bash set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034

load one

setup() {
	one_setup
	cd "$BATS_TEST_TMPDIR" || return 1
	for who in admin safe other; do
		age-keygen -o $who.key 2>/dev/null
		age-keygen -y $who.key >$who.pub
	done
	save --name a --recipients "$(cat admin.pub safe.pub | paste -sd,)"
	file=$folder/a.tar.zst.age
}

@test "age decrypts a snapshot for each recipient and for no other key" {
	[ "$status" -eq 0 ]
	for who in admin safe; do
		age -d -i $who.key "$file" >$who.tar.zst
		[ "$(manifest $who.tar.zst .verdict)" = verified ]
	done
	run ! age -d -i other.key "$file"
	run ! grep -a "/registry\|key-0" "$file"
}

@test "an encrypted snapshot can be listed, verified and pruned without a key" {
	run -0 "$snapshotd" list --dir "$folder" --json
	[ "$(jq -r '.[0] | "\(.file) \(.verdict)"' <<<"$output")" = \
		"a.tar.zst.age verified" ]
	run -0 "$snapshotd" verify --dir "$folder" a
	[[ $output == *"the snapshot is encrypted"* ]]
	size=$(stat -c %s "$file")
	for at in 100 $((size / 2)) $((size - 1)); do
		cp "$file" bad
		python3 -c 'import sys; f = open("bad", "r+b"); n = int(sys.argv[1])
f.seek(n); b = f.read(1)[0]; f.seek(n); f.write(bytes([b ^ 1]))' "$at"
		run -3 "$snapshotd" verify bad
	done
	sleep 1.1                       # snapshots of the same second count as one
	save --name b --recipients "$(cat admin.pub)"
	run -0 "$snapshotd" prune --dir "$folder" --keep 1 --keep-at-least 1 \
		--retention 0s --delete-named
	[ ! -e "$file" ]
	[ -e "$folder/b.tar.zst.age" ]
}

@test "an encrypted snapshot is restored with its key" {
	run -4 "$restore" status "$file"
	[[ $output == *"--identity"* ]]
	run -4 "$restore" status "$file" --identity other.key
	[[ $output == *"not encrypted to any of the given keys"* ]]
	run -0 "$restore" verify "$file" -i safe.key
	[[ $output == *"hash_kv   ok"* ]]
	run -0 "$restore" ls "$file" -i safe.key
	start_on new "$file" -i safe.key
	count=$(etcd_ctl_at new get '' --from-key --limit 1 -w json | jq .count)
	etcd_kill new
	[ "$count" -eq 300 ]
}

@test "a drill needs the key, which the daemon does not have" {
	etcd=$(etcd_bin "$(etcd_versions | tail -n 1)")/etcd
	run -4 "$snapshotd" drill --dir "$folder" --etcd "$etcd"
	[[ $output == *"--identity"* ]]
	run -0 "$snapshotd" drill --dir "$folder" --etcd "$etcd" -i safe.key
	run -2 "$snapshotd" run --check --dir "$folder" "${to[@]}" \
		--drill-every 1d --recipients "$(cat admin.pub)"
	[[ $output == *"the daemon cannot run drills on encrypted snapshots"* ]]
}

@test "a lost cluster's certificates are recovered from an encrypted snapshot" {
	provision=$etcd_root/${BUILD:-build}/lifeboat-provision
	echo 'nodes: [{address: 10.0.0.1, user: root, role: [etcd, controlplane]}]' \
		>cluster.yml
	"$provision" cert create --key-type ecdsa-p256
	save --name keys --recipients "$(cat admin.pub)" \
		--cluster-state cluster.lifeboat
	mv cluster.lifeboat lost
	run -4 "$provision" cert recover --snapshot "$folder/keys.tar.zst.age"
	[[ $output == *"--identity"* ]]
	run -0 "$provision" cert recover --snapshot "$folder/keys.tar.zst.age" \
		--identity admin.key
	cmp cluster.lifeboat lost
}

@test "an archive encrypted by age itself can be read" {
	save --name plain
	age -r "$(cat admin.pub)" -o by-age "$folder/plain.tar.zst"
	run -0 "$restore" verify by-age -i admin.key
	[[ $output == *"a Lifeboat archive, verified"* ]]
	run ! "$snapshotd" verify by-age
}

@test "an invalid recipient is rejected before anything is saved" {
	save --name c --recipients "$(tail -n 1 admin.key)"
	[ "$status" -eq 2 ]
	[[ $stderr == *"is a secret key"* && $stderr != *"$(tail -n 1 admin.key)"* ]]
	save --name c --recipients age1nonsense
	[ "$status" -eq 2 ]
	save --name c --format rke-zip --recipients "$(cat admin.pub)"
	[ "$status" -eq 2 ]
}
