#!/usr/bin/env bats
# All control plane nodes lose power under load, and each disk is damaged in a
# different way.  The runbook must recover every acknowledged write.
# shellcheck disable=SC2154,SC1091

setup_file() {
	bats_require_minimum_version 1.5.0
	[ -n "${LIFEBOAT_LONG-}" ] || return 0
	setup
	"$lab" up --for $$ --masters 3 --workers 0 >&2
	recipe 3 0 | sed '/: m1}/s/etcd/&, worker/' >cluster.yml
	lifeboat cluster up >&2
}
teardown_file() { "$BATS_TEST_DIRNAME/lab" down; }

setup() {
	load cluster
	long "one more cluster"
	cd "$BATS_FILE_TMPDIR" || return 1
}

lifeboat() { "$lab" run "$root/build/lifeboat" "$@"; }

# Create ConfigMaps through one API server until the file "cut" exists, and
# print the name and resourceVersion of each one that it acknowledged.
write_objects() { # ADDRESS
	"$lab" run python3 -u - "$1" <<-'END'
	import http.client, itertools, json, os, ssl, sys

	tls = ssl.create_default_context(cafile="certificate-authority")
	tls.verify_flags &= ~ssl.VERIFY_X509_STRICT
	tls.load_cert_chain("client-certificate", "client-key")
	api = http.client.HTTPSConnection(sys.argv[1], 6443, timeout=10, context=tls)
	for n in itertools.takewhile(lambda _: not os.path.exists("cut"),
	                             itertools.count()):
	    name = f"{sys.argv[1]}-{n}"
	    body = {"metadata": {"name": name}, "data": {"text": name * 50}}
	    try:
	        api.request("POST", "/api/v1/namespaces/load/configmaps",
	                    json.dumps(body), {"Content-Type": "application/json"})
	        response = api.getresponse()
	        created = json.load(response)
	        if response.status == 201:
	            print(name, created["metadata"]["resourceVersion"])
	    except (OSError, ValueError, http.client.HTTPException):
	        api.close()
	END
}

has_written() { [ "$(cat acknowledged.* | wc -l)" -ge "$1" ]; }

# Run a shell command in etcd's member directory on a host without power.
on_disk() { # HOST COMMAND
	(
		. "$BATS_TEST_DIRNAME/base.sh"
		unshare --mount sh -ec "mount -o loop '$disks/$1/disk' '$disks/$1/mnt'
			cd '$disks/$1/mnt/etcd/member'; $2; cd /; umount '$disks/$1/mnt'"
	)
}

@test "every acknowledged write survives a power cut and three damaged disks" {
	admin_files
	kubectl create namespace load
	lifeboat snapshot save before --cluster cluster.yml
	pids=()
	for n in 1 2 3; do
		write_objects 192.168.0.1$n >acknowledged.$n 3>&- &
		pids+=($!)
	done
	eventually has_written 300
	# The change log must not have the last writes.
	for host in m1 m2 m3; do
		"$lab" ssh root@$host docker stop -t 0 etcd-rolling-snapshots
	done
	eventually has_written $(($(cat acknowledged.* | wc -l) + 200))
	cuts=()
	for host in m1 m2 m3; do
		"$lab" kill $host 3>&- &
		cuts+=($!)
	done
	for pid in "${cuts[@]}"; do wait "$pid"; done
	touch cut
	for pid in "${pids[@]}"; do wait "$pid"; done
	sort acknowledged.* >acknowledged

	zero='dd if=/dev/zero bs=4096 conv=notrunc status=none'
	on_disk m1 "$zero of=snap/db count=40"
	on_disk m2 "printf damaged | dd of=\$(ls wal/*.wal | tail -n 1) bs=1 \
		seek=600000 conv=notrunc status=none"
	on_disk m3 "truncate -s 262144 snap/db"
	for host in m1 m2 m3; do "$lab" start $host; done

	source "$root/tests/etcd/pages.sh"
	run -3 eval "$(step 1 docs/runbook.md 'Start with lifeboat doctor')"
	echo "$output"
	diagnosis=$output
	run -0 eval "$(step 2 docs/runbook.md 'Quorum is lost')"
	echo "$output"
	[[ $output == *"no acknowledged write is lost"* ]]
	[[ $output == *"source: the members' databases and WALs"* ]]

	kubectl -n load get configmaps -o json | jq -r '.items[] |
		select(.data.text == .metadata.name * 50) |
		"\(.metadata.name) \(.metadata.resourceVersion)"' | sort >restored
	echo "# $(wc -l <acknowledged) writes acknowledged, $(wc -l <restored) restored" >&3
	run -0 comm -23 acknowledged restored
	[ -z "$output" ]
	[[ $diagnosis == *"lifeboat restore cluster latest"* ]]
	kubectl create configmap afterwards
	run -0 eventually lifeboat cluster status
	[[ $output == *"no problems found"* ]]
	lifeboat doctor
}
