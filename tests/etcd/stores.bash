# shellcheck shell=bash disable=SC2154
# The storage servers of the contract test, other than MinIO. Source it after
# snap.bash. Each server keeps its files in $D, listens only on loopback, and
# sends no telemetry. A test is skipped if its server has not been downloaded.

# Set $bin to the directory of the server's programs.
need_server() { # SERVER
	bin=$("$etcd_root/scripts/object-store" --list "$1") ||
		skip "there is no $1; see scripts/object-store"
}

# Replace ssh with an SFTP server on standard input, which needs no connection.
sftp_through() { # COMMAND...
	mkdir -p "$D/bin"
	printf '#!/bin/bash\nexec %s\n' "${*@Q}" >"$D/bin/ssh"
	chmod +x "$D/bin/ssh"
	PATH=$D/bin:$PATH
}

start_server() { # NAME COMMAND...
	"${@:2}" >"$D/$1.log" 2>&1 </dev/null 3>&- &
	snap_register "$1" $!
	disown $!
}

# Like s3_curl, but with the checksums that strict servers require.
s3_send() { # METHOD PATH BODY
	s3_curl -X "$1" --data-binary "$3" -H 'Content-Type: text/plain' \
		-H "Content-MD5: $(printf %s "$3" | openssl md5 -binary | base64)" \
		-H "x-amz-content-sha256: $(printf %s "$3" | sha256sum | cut -c -64)" \
		"$store/$2"
}

# Wait for an S3 server, and finish as start_minio does.
create_bucket() { # PORT
	store=http://127.0.0.1:$1
	export AWS_ENDPOINT_URL=$store AWS_ACCESS_KEY_ID=known
	export AWS_SECRET_ACCESS_KEY=secretsecret
	curl -s -o /dev/null --retry 60 --retry-delay 1 --retry-connrefused "$store"
	s3_send PUT bucket ''
}

# Adds to $sockets the files that the server leaves outside $D.
start_seaweedfs() {
	local bin part port options=()

	need_server seaweedfs
	for part in {master,volume,filer,s3}.port{.grpc,}; do
		port=$(etcd_ports 1)
		options+=("-$part=$port")
		[[ $part != *.grpc ]] || sockets+=("/tmp/seaweedfs-${part%%.*}-grpc-$port.sock")
	done
	mkdir "$D/weed"
	jq -n '{identities: [{name: "test", actions: ["Admin"], credentials:
		[{accessKey: "known", secretKey: "secretsecret"}]}]}' >"$D/weed/s3.json"
	start_server seaweedfs env -C "$D/weed" "$bin/weed" -logtostderr server -dir=. \
		-ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false \
		-master.electionTimeout=1s -master.volumeSizeLimitMB=64 -volume.max=30 \
		-s3 -s3.config=s3.json -s3.port.iceberg=0 -s3.localSocket=s3.sock \
		-filer.localSocket=filer.sock "${options[@]}"
	create_bucket "$port"
}

# Start a monitor, an OSD in memory and a gateway. Telemetry is part of the manager,
# which is not started. "${ceph[@]}" PROGRAM runs one of Ceph's programs.
start_ceph() {
	local bin lib ports id=11111111-1111-1111-1111-111111111111

	need_server ceph
	lib=$(echo "${bin%/bin}"/lib/*-linux-gnu)
	mapfile -t ports < <(etcd_ports 2)
	mkdir -p "$D"/ceph/{mon,osd}
	cat >"$D/ceph/conf" <<-END
	[global]
	fsid = $id
	mon host = v2:127.0.0.1:${ports[0]}
	ms bind msgr1 = false
	ms mon client mode = crc
	auth cluster required = none
	auth service required = none
	auth client required = none
	admin socket = ""
	log file = ""
	mon cluster log file = /dev/null
	keyring = $D/ceph/keyring
	run dir = $D/ceph
	crash dir = $D/ceph
	rgw data = $D/ceph
	mon data = $D/ceph/mon
	osd data = $D/ceph/osd
	plugin dir = $lib/ceph
	erasure code dir = $lib/ceph/erasure-code
	osd class dir = $lib/rados-classes
	osd objectstore = memstore
	osd pool default size = 1
	osd pool default pg num = 1
	paxos propose interval = 0.05
	rgw frontends = beast endpoint=127.0.0.1:${ports[1]}
	rgw thread pool size = 16
	[osd]
	public addr = 127.0.0.1
	cluster addr = 127.0.0.1
	END
	ceph=(env "PATH=$bin" "CEPH_CONF=$D/ceph/conf"
		"LD_LIBRARY_PATH=$lib:$lib/ceph:${lib%/*}:${lib%/usr/*}/lib/${lib##*/}")
	"${ceph[@]}" monmaptool --create --fsid $id --addv a "[v2:127.0.0.1:${ports[0]}]" \
		"$D/ceph/monmap"
	"${ceph[@]}" ceph-mon -i a --mkfs --monmap "$D/ceph/monmap"
	start_server ceph-mon "${ceph[@]}" ceph-mon -d -i a
	"${ceph[@]}" ceph-osd -i 0 --mkfs --osd-uuid $id --no-mon-config
	# The program `ceph` would need Python modules for this one request.
	timeout 120 "${ceph[@]}" /usr/bin/python3 - <<-END
	from ctypes import CDLL, byref, c_char_p, c_size_t, c_void_p
	rados, cluster = CDLL("librados.so.2"), c_void_p()
	command = c_char_p(b'{"prefix": "osd create", "uuid": "$id"}')
	assert rados.rados_create(byref(cluster), None) == 0
	assert rados.rados_conf_read_file(cluster, None) == 0
	assert rados.rados_connect(cluster) == 0
	assert rados.rados_mon_command(cluster, byref(command), c_size_t(1), b"",
	                               c_size_t(0), None, None, None, None) == 0
	rados.rados_shutdown(cluster)
	END
	start_server ceph-osd "${ceph[@]}" ceph-osd -d -i 0
	ceph_add_user known
	start_server radosgw "${ceph[@]}" radosgw -d
	create_bucket "${ports[1]}"
}

ceph_add_user() { # NAME, which is also the access key
	timeout 120 "${ceph[@]}" radosgw-admin user create --uid "$1" --display-name "$1" \
		--access-key "$1" --secret-key secretsecret >/dev/null
}

# Put peer/store.py with SCENARIO in front of the store. Sets $peer to its URL.
start_peer() { # SCENARIO
	: >"$D/port"
	python3 "$BATS_TEST_DIRNAME/peer/store.py" "$1" "$store" \
		>"$D/port" 2>"$D/peer.log" </dev/null 3>&- &
	snap_register peer $!
	disown $!
	until_true test -s "$D/port"
	# shellcheck disable=SC2034
	peer=http://127.0.0.1:$(<"$D/port")
}
