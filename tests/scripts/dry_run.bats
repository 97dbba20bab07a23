#!/usr/bin/env bats
# --dry-run changes nothing, in every command that has it.
# shellcheck disable=SC2154,SC2030,SC2031  # set by run and mock/hosts.bash

load mock/hosts

# The long options of a command that take no value.
flags() { # PROGRAM COMMAND
	"$bin/lifeboat-$1" "$2" --help |
		sed -nE '/^options:/,/^$/s/^  (-., |    )(--[a-z0-9-]+)( .*)?$/\2/p' |
		grep -vxe --help -e --print-config
}

files() {
	find . "$MOCK_DIR/snapshots" -mindepth 1 ! -name .cluster.lifeboat.lock \
		-printf '%p %i %s %T@\n' | sort
}

# Requests that change a host.  A restore's dry run may stage data of its own.
changes() {
	local own='lifeboat-(lock|lease\.[^ ]+) hold|lifeboat-onhost[-.][^ ]+'
	local harmless='backups|look|kubeadm look|swap list'
	local staging='(swap (begin|drop)|data-dir) .*-dry'

	grep -vE "^[^ ]+ (version|info|image|import|list|inspect) " \
		"$MOCK_DIR/log" | grep -vE "^[^ ]+ archive (etcd|kube|lifeboat-balancer)" |
		grep -vE "^[^ ]+ [a-z]+ ($own)(| ($harmless|$staging)([ /].*)?)\$"
}

# Run a command with --dry-run, and fail if it changes a file or a host.
dry_run() { # PROGRAM ARG...
	local before

	before=$(files)
	clear_log
	run "$bin/lifeboat-$1" "${@:2}" --dry-run
	echo "$* --dry-run: $status: $output"
	diff <(echo "$before") <(files)
	! changes
}

# The same with each flag of the command in turn.
dry_run_with_flags() { # PROGRAM COMMAND ARG...
	local flag

	for flag in $(flags "$1" "$2" | grep -vxe --dry-run); do
		dry_run "$@" "$flag"
	done
}

interrupted() { # PHASE [ID]
	echo "[{\"id\": \"${2-20260101T000000Z-r5-00}\", \"phase\": \"$1\"}]" \
		>"$MOCK_DIR/restores.json"
}

@test "every command that has --dry-run is tested in this file" {
	found=
	for program in provision restore snapshotd; do
		for command in $("$bin/lifeboat-$program" --help |
			sed -nE '/^commands:/,/^$/s/^  ([a-z][a-z-]*) .*/\1/p'); do
			flags $program "$command" | grep -qxe --dry-run || continue
			found+="$program $command"$'\n'
		done
	done
	# Those programs are frozen, so a new command appears only in lifeboat.
	[ "$("$bin/lifeboat" --completion | grep -c " words=.*--dry-run")" -eq 15 ]
	# tests/lab/node_files.bats tests restore files, and addresses.bats restore addresses.
	# tests/lab/certificates.bats tests cert rotate.
	# tests/kube/next_deployment.bats and revert.bats test undelete and revert.
	# These need systemd or etcd, and are tested in tests/etcd/service.bats,
	# tests/etcd/defrag.bats and tests/unit/scenarios/defrag_test.c.
	diff <(printf %s "$found" | grep -vE ' ((un)?install|defrag)$' | sort) \
		<(sed -n 's/^@test "\([a-z]* [a-z-]*\): .*/\1/p' "$BATS_TEST_FILENAME" |
			sort -u)
}

@test "restore cluster: a stopped etcd stays stopped" {
	add_control_plane
	dry_run restore cluster --snapshot latest
	[ "$status" -eq 0 ]
	[[ $output == *"a dry run does not start it"*"no service was stopped"* ]]
	[[ $output == *"cannot list the objects that changed after the snapshot"* ]]
	[ "$(requested 'start .* swap begin' | wc -l)" -eq 3 ]
	[ "$(requested 'start .* swap drop' | wc -l)" -eq 3 ]
}

@test "restore cluster: an interrupted restore stays as it is, with any flag" {
	add_control_plane
	interrupted swapped
	dry_run_with_flags restore cluster --snapshot one
	dry_run restore cluster --abort
	[ "$status" -eq 0 ]
	[[ $output == *"nothing was changed; "*"'20260101T000000Z-r5-00' is rolled back"* ]]
	dry_run restore cluster --abort --json
	jq -e '.what == "dry run" and .how == "done"' <<<"${lines[-1]}"
}

@test "restore cluster: only the staged data of a killed dry run is removed" {
	add_control_plane
	for phase in begun aside; do
		interrupted $phase
		dry_run restore cluster --snapshot one
		[ "$status" -eq 5 ]
	done
	interrupted begun 20260101T000000Z-r5-00-dry
	dry_run restore cluster --snapshot one
	[ "$status" -eq 0 ]
	requested 'swap drop 20260101T000000Z-r5-00-dry'
}

@test "restore cluster: new hosts get nothing, and the state stays as it is" {
	sed -i 's/user: rke/&, hostname_override: renamed/; /\.[23],/d' cluster.yml
	dry_run restore cluster --snapshot one
	[ "$status" -eq 0 ]
	[[ $output == *"would install images and certificates on 1 host;"* ]]
	run ! requested 'swap begin'
}

@test "restore cluster: damage is reported, but not recorded" {
	add_control_plane
	printf xx | dd of="$MOCK_DIR/snapshots/one.tar.zst" bs=1 seek=1000 \
		conv=notrunc status=none
	dry_run restore cluster --snapshot one
	[ "$status" -eq 3 ]
	[[ $output == *"a dry run does not mark the snapshot as damaged"* ]]
}

# tests/lab/rebuild.bats has the form with --ssh.
@test "a rebuild does not save the state that it takes from the snapshot" {
	rm cluster.lifeboat
	before=$(files)
	clear_log
	run -0 "$bin/lifeboat" restore rebuild --dry-run \
		"$BATS_TEST_DIRNAME/../data/rke/snapshot-s2.zip"
	[[ $output == *"ready to rebuild"* ]]
	diff <(echo "$before") <(files)
	run ! changes
}

@test "a rebuild is refused while the endpoint responds with the cluster's CA" {
	jq -r '.certificates["kube-apiserver"] | .cert, .key' cluster.lifeboat >api.pem
	openssl s_server -www -cert api.pem -accept 127.0.0.1:0 >../api.out 2>&1 3>&- &
	started+=("$!")
	await printed api ^ACCEPT
	endpoint=$(sed -n 's/^ACCEPT //p' ../api.out)
	echo "kubeadm: {control_plane_endpoint: '$endpoint'}" >>cluster.yml
	clear_log
	run -4 "$bin/lifeboat" restore rebuild "$archive"
	[[ $output == *"still running: https://$endpoint"*--abandon-old-cluster* ]]
	run ! changes
	run -0 "$bin/lifeboat" restore rebuild "$archive" --dry-run --abandon-old-cluster
	[[ $output == *"it is abandoned"*"ready to rebuild"* ]]
}

@test "provision cert: no action writes a file" {
	sed -i 's/\.3,/.4,/' cluster.yml
	dry_run_with_flags provision cert create
	dry_run provision cert create
	[[ $output == *"not written:"* ]]
	for action in list recover rotate; do
		dry_run provision cert $action
		[ "$status" -eq 2 ]
	done
	rm cluster.lifeboat
	dry_run provision cert create
	[ "$status" -eq 0 ]
}

# There is no API server here; tests/lab/migration.bats covers its objects.
@test "provision cleanup: RKE's containers stay" {
	rm cluster.lifeboat
	cluster_yml "$h1" | sed 's/v1.20.*/v1.30.3/; $a engine: kubeadm' >cluster.yml
	provision cert create --key-type ecdsa-p256 >/dev/null
	# As after a migration.
	sed -i 's/"schema": 2/"schema": 3/' cluster.lifeboat
	add_container "$h1" service-sidekick created
	dry_run_with_flags provision cleanup
	dry_run provision cleanup
	[[ $output == *"service-sidekick would be removed"* ]]
}

@test "snapshotd prune: no file is deleted or created" {
	cp "${archive%/*}/zip-3.4.23.zip" "$MOCK_DIR/snapshots"
	# Retention also measures ages by upload time, from the newest file back.
	touch -d 2026-01-01 "$MOCK_DIR"/snapshots/{one.tar.zst,zip-3.4.23.zip}
	: >"$MOCK_DIR/snapshots/.two.tar.zst.part"
	options=(--dir "$MOCK_DIR/snapshots" --keep 1 --keep-at-least 1 --retention 1s)
	dry_run_with_flags snapshotd prune "${options[@]}"
	dry_run snapshotd prune "${options[@]}" --delete-named
	[[ $output == *"would remove 1 of 2"* ]]

	# The snapshot with the last working node files is exempt.
	for name in one.tar.zst zip-3.4.23.zip; do
		echo "{\"snapshot\": \"$name\"}" >"$MOCK_DIR/snapshots/.$(uname -n).working"
		dry_run snapshotd prune "${options[@]}" --delete-named
		[ "$status" -eq 0 ]
		plans+=("$output")
	done
	[ "$(printf '%s\n' "${plans[@]}" | grep -c 'would remove 1 of 2')" -eq 1 ]
}

@test "snapshotd delete: no file is deleted or created" {
	cp "${archive%/*}/zip-3.4.23.zip" "$MOCK_DIR/snapshots"
	dry_run_with_flags snapshotd delete zip-3.4.23 --dir "$MOCK_DIR/snapshots"
	dry_run snapshotd delete zip-3.4.23 --dir "$MOCK_DIR/snapshots"
	[[ $output == *"would delete zip-3.4.23.zip"* ]]
}

@test "restore rescue: no file is created" {
	dry_run_with_flags restore rescue "$archive" --output-file rescued.db
	dry_run restore rescue "$archive" --output-file rescued.db
	[[ $output == *"nothing is lost up to"* ]]
}
