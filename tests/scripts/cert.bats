#!/usr/bin/env bats
# lifeboat-provision cert: a cluster's certificates, tried with openssl and etcd.
# $output and the like are set by run, anew in each test.
# shellcheck disable=SC2154,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	# Authorities that a user could have: root > middle > issuing, a root
	# alone, one that has ended, one that may sign for some names only.
	cd "$BATS_FILE_TMPDIR" || return 1
	make_ca root '' 3650 rsa:2048
	make_ca middle root 2000 ec
	make_ca issuing middle 1000 ec
	make_ca other '' 3650 ec
	make_ca narrow root 2000 ec 'nameConstraints=permitted;DNS:.corp'
	make_ca old '' -1 ec
	cat middle.crt root.crt other.crt issuing.crt >chain.pem
	openssl pkey -in issuing.key -aes256 -passout pass:sesame -out locked.key
	openssl ec -in issuing.key -aes128 -passout pass:sesame \
		-out locked-old.key 2>/dev/null
	(umask 077 && echo sesame >phrase && echo wrong >wrong)
}

make_ca() { # NAME SIGNER DAYS KEY [EXTENSION]
	local how=(-newkey "$4") by=()

	[ "$4" != ec ] || how+=(-pkeyopt ec_paramgen_curve:P-256)
	openssl req -new -nodes "${how[@]}" -subj "/O=Acme/CN=Acme $1" \
		-keyout "$1.key" -out "$1.csr" 2>/dev/null
	printf '%s\n' basicConstraints=critical,CA:TRUE \
		keyUsage=critical,keyCertSign subjectKeyIdentifier=hash \
		"${5-}" >"$1.ext"
	by=(-signkey "$1.key")
	if [ -n "$2" ]; then
		by=(-CA "$2.crt" -CAkey "$2.key" -CAcreateserial)
		echo authorityKeyIdentifier=keyid >>"$1.ext"
	fi
	openssl x509 -req -in "$1.csr" -extfile "$1.ext" "${by[@]}" \
		-days "$3" -out "$1.crt" 2>/dev/null
}

setup() {
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	provision=${PROVISION:-$root/build/lifeboat-provision}
	cas=$BATS_FILE_TMPDIR
	cd "$BATS_TEST_TMPDIR" || return 1
	# shellcheck source=tests/etcd/lib.sh
	source "$root/tests/etcd/lib.sh"
	cat >cluster.yml <<-'END'
	nodes:
	- {address: 127.0.0.1, user: u, role: [controlplane, etcd, worker]}
	- {address: 10.0.0.14, user: u, role: [worker]}
	kubernetes_version: v1.20.15-rancher2-1
	END
}

teardown() { [ -z "${etcd_dir-}" ] || etcd_teardown; }

# Each certificate of the state as a file, and its key.
unpack() { # DIR
	local n

	mkdir "$1"
	for n in $(jq -r '.certificates | keys[]' cluster.lifeboat); do
		jq -j --arg n "$n" '.certificates[$n].cert' \
			cluster.lifeboat >"$1/$n.pem"
		jq -j --arg n "$n" '.certificates[$n].key' \
			cluster.lifeboat >"$1/$n-key.pem"
	done
}

# openssl accepts all: for what they are made, and with their keys.
prove() { # DIR
	local f ca

	for f in "$1"/*[!y].pem "$1"/*proxy.pem; do
		case $f in
		*-key.pem) continue ;;
		*proxy-client* | *requestheader*)
			ca=$1/kube-apiserver-requestheader-ca.pem ;;
		*etcd*) ca=$1/kube-etcd-ca.pem ;;
		*) ca=$1/kube-ca.pem ;;
		esac
		openssl verify -x509_strict -CAfile "$ca" "$f"
		cmp <(openssl x509 -noout -pubkey -in "$f") \
			<(openssl pkey -pubout -in "${f%.pem}-key.pem")
	done
	openssl verify -CAfile "$1/kube-ca.pem" -purpose sslserver \
		-verify_ip 127.0.0.1 "$1/kube-apiserver.pem"
	openssl verify -CAfile "$1/kube-ca.pem" -purpose sslclient \
		"$1/kube-admin.pem"
}

# A member of etcd runs with its certificate, takes those of its clients, and no
# others that the cluster has.
prove_etcd() { # DIR
	local v pki f who

	[ -n "$(etcd_list 2>/dev/null)" ] ||
		skip "no etcd at hand: run scripts/etcd-versions"
	etcd_setup
	v=$(etcd_versions | tail -n 1)
	pki=$etcd_dir/a/pki
	mkdir -p "$pki"
	cp "$1/kube-etcd-ca.pem" "$pki/ca.crt"
	cp "$1/kube-etcd-127-0-0-1.pem" "$pki/server.crt"
	cp "$1/kube-etcd-127-0-0-1-key.pem" "$pki/server.key"
	cp "$1/kube-apiserver-etcd-client.pem" "$pki/client.crt"
	cp "$1/kube-apiserver-etcd-client-key.pem" "$pki/client.key"
	etcd_start m "$v" "$etcd_dir/a" --tls
	for f in "$1"/*-key.pem; do
		who=$(basename "$f" -key.pem)
		run etcd_ctl "$v" --endpoints "$(etcd_url m)" \
			--command-timeout=1s --cacert "$1/kube-etcd-ca.pem" \
			--cert "$1/$who.pem" --key "$f" endpoint health
		echo "$who: $status"
		case $who in
		*etcd*) [ "$status" -eq 0 ] ;;
		*) [ "$status" -ne 0 ] ;;
		esac
	done
	run ! etcd_ctl "$v" --endpoints "$(etcd_url m)" --command-timeout=1s \
		--cacert "$1/kube-etcd-ca.pem" endpoint health
}

@test "RSA: openssl and etcd take what is made, and a second run makes nothing" {
	run -0 "$provision" cert create --dry-run
	[ "${lines[0]}" = "kube-ca                            it is missing" ]
	[ "${lines[-1]}" = "not written: cluster.lifeboat" ]
	[ "$(ls -A)" = cluster.yml ]
	run -0 "$provision" cert create
	[ "${lines[-1]}" = "written: cluster.lifeboat" ]
	[ "$(stat -c %a cluster.lifeboat)" = 600 ]
	before=$(stat -c '%i %y' cluster.lifeboat .cluster.lifeboat.lock)
	run -0 "$provision" cert create
	[ "$output" = "nothing is missing" ]
	[ "$(stat -c '%i %y' cluster.lifeboat .cluster.lifeboat.lock)" = \
	  "$before" ]
	unpack pem
	prove pem
	prove_etcd pem
}

@test "ECDSA: openssl and etcd take what is made" {
	run -0 "$provision" cert create --key-type ecdsa-p256
	run -0 "$provision" cert list --json
	[ "$(jq -r '.certificates[].key' <<<"$output" | sort -u)" = \
	  "ECDSA P-256" ]
	unpack pem
	prove pem
	prove_etcd pem
}

@test "a chain with an encrypted key signs, and those who trust its root agree" {
	for key in locked locked-old; do
		rm -rf cluster.lifeboat pem
		run -0 --separate-stderr "$provision" cert create \
			--ca-cert "$cas/chain.pem" --ca-key "$cas/$key.key" \
			--ca-passphrase-file "$cas/phrase" --key-type ecdsa-p256
		[[ $stderr == "warning: the cluster trusts all that the root in"* ]]
		[ "${lines[0]}" = "kube-ca                            it is the one that you gave" ]
		unpack pem
		prove pem
	done
	cmp pem/kube-ca.pem <(cat "$cas"/{issuing,middle,root}.crt)
	# None is valid longer than its authority.
	end=$(openssl x509 -noout -enddate -in "$cas/issuing.crt")
	[ "$(openssl x509 -noout -enddate -in pem/kube-admin.pem)" = "$end" ]
	run -0 "$provision" cert create --ca-cert "$cas/chain.pem" \
		--ca-key "$cas/issuing.key"
	[ "$output" = "nothing is missing" ]
	prove_etcd pem
	openssl verify -CAfile "$cas/root.crt" -verify_ip 127.0.0.1 \
		-untrusted pem/kube-apiserver.pem pem/kube-apiserver.pem
}

@test "an authority as DER files, or a root alone, signs as well" {
	openssl x509 -in "$cas/other.crt" -outform DER -out ca.der
	openssl pkey -in "$cas/other.key" -outform DER -out key.der
	run -0 --separate-stderr "$provision" cert create --ca-cert ca.der \
		--ca-key key.der
	[ -z "$stderr" ]
	unpack pem
	prove pem
}

@test "RKE's state is taken over, and stays as it is" {
	"$provision" cert create --key-type ecdsa-p256
	jq '{desiredState: {certificatesBundle: (.certificates | map_values(
		{certificatePEM: .cert, keyPEM: .key}) |
		del(.["kube-admin"])), encryptionConfig: "old"}}' \
		cluster.lifeboat >cluster.rkestate
	ca=$(jq '.certificates["kube-ca"]' cluster.lifeboat)
	rm cluster.lifeboat
	sum=$(sha256sum cluster.rkestate)
	run -0 "$provision" cert create
	[ "$output" = "kube-admin                         it is missing
written: cluster.lifeboat" ]
	[ "$(sha256sum cluster.rkestate)" = "$sum" ]
	[ "$(jq '.certificates["kube-ca"]' cluster.lifeboat)" = "$ca" ]
	[ "$(jq -r .encryption cluster.lifeboat)" = old ]
}

@test "runs at one time lose no keys" {
	for i in 1 2 3 4 5 6; do
		"$provision" cert create >"out$i" 2>&1 3>&- &
	done
	wait
	# One wrote, the others were told to wait or found nothing to do.
	[ "$(grep -l '^written' out* | wc -l)" = 1 ]
	[ "$(cat out* | grep -c -e ' is in use by ' -e '^nothing is')" = 5 ]
	run -0 "$provision" cert create
	[ "$output" = "nothing is missing" ]
}

@test "what ends soon is marked, and what has ended gives exit code 3" {
	make_ca soon '' 20 ec
	run -0 --separate-stderr "$provision" cert create --ca-cert soon.crt \
		--ca-key soon.key --key-type ecdsa-p256
	run -0 "$provision" cert list
	[ "$(grep -c 'ends soon  Acme soon' <<<"$output")" = 11 ]
	[ "${lines[0]}" = "NAME                             FOR                              KEY          UNTIL         DAYS             SIGNED BY" ]
	jq --rawfile c "$cas/old.crt" --rawfile k "$cas/old.key" \
		'.certificates["kube-admin"] = {cert: $c, key: $k}' \
		cluster.lifeboat >new
	mv new cluster.lifeboat
	run -3 "$provision" cert list
	[[ $output == *"-1  ended      Acme old"* || \
	   $output == *"-2  ended      Acme old"* ]]
	run -3 --separate-stderr "$provision" cert list --json
	[ "$(jq -r '.certificates[] | select(.state == "ended").name' \
		<<<"$output")" = kube-admin ]
	run -0 "$provision" cert create
	[ "${lines[0]}" = "kube-admin                         it has expired" ]
}

@test "a lost state comes back from a snapshot, and is never replaced" {
	"$provision" cert create --key-type ecdsa-p256
	mkdir in
	mv cluster.lifeboat in/cluster.state
	gunzip <"$root/tests/data/etcd/al.db.gz" >in/db
	tar -C in --zstd -cf snapshot.tar.zst db cluster.state
	tar -C in --zstd -cf without.tar.zst db
	touch kube_config_cluster.yml
	run -4 "$provision" cert create
	[ "$output" = "lifeboat-provision: 'kube_config_cluster.yml' says that this cluster was built, but its state is gone: a new authority would lock all nodes out
hint: 'lifeboat-provision cert recover cluster.yml --snapshot FILE' takes it from a snapshot; for a new cluster, remove that file" ]
	run -4 "$provision" cert create "$PWD/cluster.yml"
	[[ $output == *"'$PWD/kube_config_cluster.yml' says"* ]]
	run -6 "$provision" cert recover --snapshot without.tar.zst
	[[ $output == *"'without.tar.zst': it holds no cluster state"* ]]
	run -3 "$provision" cert recover --snapshot cluster.yml
	[ "$output" = "lifeboat-provision: 'cluster.yml': not a snapshot: neither an archive nor an etcd database" ]
	[ ! -e cluster.lifeboat ]
	run -0 "$provision" cert recover --snapshot snapshot.tar.zst
	[ "$output" = "written: cluster.lifeboat, with 16 certificates" ]
	cmp cluster.lifeboat in/cluster.state
	run -4 "$provision" cert recover --snapshot snapshot.tar.zst
	[[ $output == *"'cluster.lifeboat' is there, and is never replaced"* ]]
	head -c 999 in/cluster.state >cluster.lifeboat
	run -4 "$provision" cert recover --snapshot snapshot.tar.zst
	[ "$(stat -c %s cluster.lifeboat)" = 999 ]
}

@test "secrets get a key when the cluster.yml wants one" {
	cat >>cluster.yml <<-'END'
	services:
	  kube-api: {secrets_encryption_config: {enabled: true}}
	END
	run -0 "$provision" cert create --key-type ecdsa-p256
	[[ $output == *"encryption-key                     it is missing"* ]]
	jq -r .encryption cluster.lifeboat >file
	grep -E '^      - name: "k-[b-z2-9]{5}"$' file
	[ "$(sed -n 's/^        secret: //p' file | base64 -d | wc -c)" = 32 ]
	run -0 "$provision" cert create
	[ "$output" = "nothing is missing" ]
	rm cluster.lifeboat
	sed -i 's/enabled: true/&, custom_config: {resources: []}/' cluster.yml
	run -0 "$provision" cert create --key-type ecdsa-p256
	[[ $output != *encryption-key* ]]
}

# Refuse, say it, and write nothing.
refused() { # CODE TEXT ARG...
	run "-$1" "$provision" cert create "${@:3}"
	[[ $output == "lifeboat-provision: $2"* ]] || {
		echo "$output"
		return 1
	}
	[ ! -e cluster.lifeboat ]
}

@test "an authority that will not do is refused, with the way out" {
	refused 2 "the key '$cas/other.key' does not belong to the certificate '$cas/root.crt'
hint: " --ca-cert "$cas/root.crt" --ca-key "$cas/other.key"
	refused 2 "the authority 'Acme old' in '$cas/old.crt' ended on 20" \
		--ca-cert "$cas/old.crt" --ca-key "$cas/old.key"
	refused 2 "the pass phrase does not open the key '$cas/locked.key'" \
		--ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key" \
		--ca-passphrase-file "$cas/wrong"
	chmod 644 "$cas/wrong"
	refused 2 "'$cas/wrong' may be read by others than its owner
hint: chmod 600" --ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key" \
		--ca-passphrase-file "$cas/wrong"
	chmod 600 "$cas/wrong"
	refused 2 "'$cas/issuing.crt' lacks the certificate of 'Acme middle', who signed 'Acme issuing'
hint: append it" --ca-cert "$cas/issuing.crt" --ca-key "$cas/issuing.key"
	cat "$cas"/{narrow,root}.crt >narrow.pem
	refused 4 "certificate 'kube-apiserver': the authority may not sign such a certificate: permitted subtree violation
hint: " --ca-cert narrow.pem --ca-key "$cas/narrow.key"
	refused 2 "--ca-cert and --ca-key go together" --ca-cert narrow.pem
	"$provision" cert create --key-type ecdsa-p256
	run -4 "$provision" cert create --ca-cert "$cas/other.crt" \
		--ca-key "$cas/other.key"
	[[ $output == *"the cluster has another authority already"* ]]
}

@test "without a terminal an encrypted key asks for a file" {
	run -2 setsid -w "$provision" cert create --ca-cert "$cas/chain.pem" \
		--ca-key "$cas/locked.key" </dev/null
	[ "$output" = "lifeboat-provision: the key '$cas/locked.key' is encrypted, and there is no terminal to ask for the pass phrase
hint: put it into a file, chmod 600, and name that with --ca-passphrase-file" ]
}

@test "at a terminal the pass phrase is asked for, and not shown" {
	command -v script >/dev/null || skip "script(1) is not installed"
	export cas provision
	# shellcheck disable=SC2016  # for the inner shell
	{ sleep 1; echo sesame; sleep 1; } | script -qec '"$provision" cert create \
		--ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key"' log >/dev/null
	grep "pass phrase of '$cas/locked.key': " log
	[ -e cluster.lifeboat ]
}

@test "a cut state and a folder that cannot be written to are told" {
	"$provision" cert create --key-type ecdsa-p256
	truncate -s 3000 cluster.lifeboat
	for action in list create; do
		run -3 "$provision" cert $action
		[[ $output == "lifeboat-provision: state 'cluster.lifeboat': "*"
hint: take it from a backup: new keys would lock out all that runs" ]]
	done
	[ "$(stat -c %s cluster.lifeboat)" = 3000 ]
	mkdir locked
	cp cluster.yml "$provision" locked
	chmod 555 locked
	cd locked || return 1
	somebody=()     # root may write anywhere
	[ "$(id -u)" != 0 ] || somebody=(setpriv --reuid 65534 --clear-groups)
	run -1 "${somebody[@]}" ./lifeboat-provision cert create
	[ "$output" = "lifeboat-provision: cannot open '$PWD/.cluster.lifeboat.lock': Permission denied
hint: the state is kept beside 'cluster.yml': make that folder writable, or copy the file to one that is" ]
}

# kubectl config view reads what we write, whatever the names hold.
@test "a person gets a kubeconfig of his own, for some days" {
	echo "cluster_name: 'a \"b\": c'" >>cluster.yml
	"$provision" cert create >/dev/null
	(umask 077 && "$provision" kubeconfig --user 'anna "x"' \
		--group dev,ops --days 7 >anna.yml) 2>said
	[ ! -s said ]
	read_key() { sed -n "s/.*$1: //p" anna.yml | base64 -d; }
	read_key client-certificate-data >anna.pem
	read_key client-key-data >anna-key.pem
	read_key certificate-authority-data >ca.pem
	openssl verify -x509_strict -CAfile ca.pem -purpose sslclient anna.pem
	cmp <(openssl x509 -noout -pubkey -in anna.pem) \
		<(openssl pkey -pubout -in anna-key.pem)
	run -0 openssl x509 -noout -subject -nameopt multiline -in anna.pem
	[[ $output == *'organizationName          = dev'* ]]
	[[ $output == *'organizationName          = ops'* ]]
	[[ $output == *'commonName                = anna "x"'* ]]
	openssl x509 -noout -checkend $((7 * 86400 - 600)) -in anna.pem
	run ! openssl x509 -noout -checkend $((7 * 86400 + 600)) -in anna.pem
	grep -Fx -- '- name: "anna \"x\""' anna.yml
	grep -Fx 'current-context: "a \"b\": c"' anna.yml

	(umask 022 && "$provision" kubeconfig --user anna \
		--group system:masters >open.yml) 2>said
	grep "nobody can take the rights of system:masters back from 'anna'" said
	grep "others can read the key" said
	run -2 "$provision" kubeconfig --group dev
	[[ $output == *'--group belongs to --user'* ]]
}
