#!/usr/bin/env bats
# `undelete` amid other teams' deletions; see accidents/trial.py.  Secrets are
# encrypted at rest, and the backups are read from an encrypted destination.
#
# ACCIDENTS and ACCIDENTS_SEED select another number of accidents or another seed.
# shellcheck disable=SC2154,SC1091

load undelete.bash
load twins.bash

# ./lifeboat runs the program with a clock that the file "clock" advances.
write_clock() { # LIBFAKETIME
	echo +0 >clock
	install /dev/stdin lifeboat <<-END
	#!/bin/sh
	LD_PRELOAD='$1' FAKETIME_TIMESTAMP_FILE='$PWD/clock' FAKETIME_NO_CACHE=1 \\
	FAKETIME_DONT_FAKE_MONOTONIC=1 FAKETIME_FORCE_MONOTONIC_FIX=0 \\
	exec '${restore%-*}' "\$@"
	END
}

@test "exit code 0 means that the accident is undone, and nothing else" {
	long "200 accidents"
	[[ $(readelf -l "$restore") == *INTERP* ]] || skip "a static executable ignores LD_PRELOAD"
	library=$(faketime_library libfaketimeMT.so.1)
	[ -n "$library" ] || skip "libfaketime is not installed"
	helm=$(twins_helm 4)
	[ -n "$helm" ] || skip "Helm is not installed: run scripts/helm-versions"
	write_clock "$library"
	mkdir snapshots offsite
	age-keygen -o key 2>/dev/null
	cat >keys.yml <<-END
	apiVersion: apiserver.config.k8s.io/v1
	kind: EncryptionConfiguration
	resources:
	- resources: [secrets]
	  providers: [{aescbc: {keys: [{name: k, secret: $(printf %032d 1 | base64)}]}}]
	END
	kube_start a "$(kube_versions | tail -n 1)" --controllers -- \
		--encryption-provider-config="$PWD/keys.yml" --disable-admission-plugins=ServiceAccount
	printf '%s\n' "endpoints: $(etcd_url a)" "dir: $PWD/snapshots" 'jitter: 0' 'listen: off' \
		"destinations: [{url: '$PWD/offsite', changes_every: 300ms}]" >daemon.yml
	twins_spawn daemon ./lifeboat daemon run --config "$PWD/daemon.yml" \
		--recipients "$(age-keygen -y key)"
	until_prints 0 succeeds ./lifeboat ls latest --destination "$PWD/offsite" -i key
	HOME=$PWD KUBECONFIG=$etcd_dir/a/kubeconfig python3 -B \
		"$BATS_TEST_DIRNAME/accidents/trial.py" "${ACCIDENTS_SEED-1}" "${ACCIDENTS-200}" \
		"$(etcd_url a-api)" "$etcd_dir/a/pki/ca.crt" "$(etcd_url a)" "$helm" "$PWD/offsite" \
		>trial.log 2>&1 3>&- || { cat trial.log; false; }
	echo "# $(tail -n 1 trial.log)" >&3
}
