#!/usr/bin/env bats
# lifeboat-provision cert: a cluster's certificates, tested with openssl and
# etcd. `run` sets $output and related variables in each test.
# shellcheck disable=SC2154,SC2030,SC2031

setup_file() {
	bats_require_minimum_version 1.5.0
	# CAs that a user could supply: the chain root > middle > issuing, a
	# standalone root, an expired CA, and one with name constraints.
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
	local key_options=(-newkey "$4") signer=()

	[ "$4" != ec ] || key_options+=(-pkeyopt ec_paramgen_curve:P-256)
	openssl req -new -nodes "${key_options[@]}" -subj "/O=Acme/CN=Acme $1" \
		-keyout "$1.key" -out "$1.csr" 2>/dev/null
	printf '%s\n' basicConstraints=critical,CA:TRUE \
		keyUsage=critical,keyCertSign subjectKeyIdentifier=hash \
		"${5-}" >"$1.ext"
	signer=(-signkey "$1.key")
	if [ -n "$2" ]; then
		signer=(-CA "$2.crt" -CAkey "$2.key" -CAcreateserial)
		echo authorityKeyIdentifier=keyid >>"$1.ext"
	fi
	openssl x509 -req -in "$1.csr" -extfile "$1.ext" "${signer[@]}" \
		-days "$3" -out "$1.crt" 2>/dev/null
}

setup() {
	root=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
	provision=${PROVISION:-$root/build/lifeboat-provision}
	cas=$BATS_FILE_TMPDIR
	# The RSA keys of a cluster take seconds to generate.
	key_type=()
	[ -n "${LIFEBOAT_LONG-}" ] || key_type=(--key-type ecdsa-p256)
	cd "$BATS_TEST_TMPDIR" || return 1
	# Each openssl command would otherwise parse all of the system's CAs.
	export SSL_CERT_FILE=/dev/null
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

# Write each certificate and key in the state to a file.
unpack() { # DIR
	local name text

	mkdir "$1"
	jq -j '.certificates | to_entries[] |
		(.key, .value.cert, .key + "-key", .value.key) + "|"' \
		cluster.lifeboat >"$1.all"
	while read -r -d '|' name && IFS= read -r -d '|' text; do
		printf %s "$text" >"$1/$name.pem"
	done <"$1.all"
}

# Check with openssl that each certificate fits its purpose and its key.
verify_certs() { # DIR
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

# Check that etcd runs with its certificate, accepts its clients' certificates,
# and rejects all others of the cluster.
verify_with_etcd() { # DIR
	local v pki f who

	[ -n "$(etcd_list 2>/dev/null)" ] ||
		skip "etcd is not installed: run scripts/etcd-versions"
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
		run curl -fsS --cacert "$1/kube-etcd-ca.pem" \
			--cert "$1/$who.pem" --key "$f" "$(etcd_url m)/version"
		echo "$who: $status"
		case $who in
		*etcd*) [ "$status" -eq 0 ] ;;
		*) [ "$status" -ne 0 ] ;;
		esac
	done
	run ! curl -fsS --cacert "$1/kube-etcd-ca.pem" "$(etcd_url m)/version"
}

@test "RSA certificates work with openssl and etcd, and are created only once" {
	run -0 "$provision" cert create --dry-run "${key_type[@]}"
	[ "${lines[0]}" = "kube-ca                            it is missing" ]
	[ "${lines[-1]}" = "not written: cluster.lifeboat" ]
	[ "$(ls -A)" = cluster.yml ]
	run -0 "$provision" cert create
	[ "${lines[-1]}" = "written: cluster.lifeboat" ]
	[ "$(stat -c %a cluster.lifeboat)" = 600 ]
	before=$(stat -c '%i %y' cluster.lifeboat .cluster.lifeboat.lock)
	run -0 "$provision" cert create
	[ "$output" = "all certificates are up to date" ]
	[ "$(stat -c '%i %y' cluster.lifeboat .cluster.lifeboat.lock)" = \
	  "$before" ]
	unpack pem
	verify_certs pem
	verify_with_etcd pem
}

@test "ECDSA certificates work with openssl and etcd" {
	run -0 "$provision" cert create --key-type ecdsa-p256
	run -0 "$provision" cert list --json
	[ "$(jq -r '.certificates[].key' <<<"$output" | sort -u)" = \
	  "ECDSA P-256" ]
	unpack pem
	verify_certs pem
	verify_with_etcd pem
}

@test "an intermediate CA with an encrypted key issues valid certificates" {
	for key in locked locked-old; do
		rm -rf cluster.lifeboat pem
		run -0 --separate-stderr "$provision" cert create \
			--ca-cert "$cas/chain.pem" --ca-key "$cas/$key.key" \
			--ca-passphrase-file "$cas/phrase" --key-type ecdsa-p256
		[[ $stderr == "warning: the cluster trusts every certificate issued under the root CA in"* ]]
		[ "${lines[0]}" = "kube-ca                            it was supplied with --ca-cert" ]
		unpack pem
		verify_certs pem
	done
	cmp pem/kube-ca.pem <(cat "$cas"/{issuing,middle,root}.crt)
	# No certificate is valid for longer than its CA.
	end=$(openssl x509 -noout -enddate -in "$cas/issuing.crt")
	[ "$(openssl x509 -noout -enddate -in pem/kube-admin.pem)" = "$end" ]
	run -0 "$provision" cert create --ca-cert "$cas/chain.pem" \
		--ca-key "$cas/issuing.key"
	[ "$output" = "all certificates are up to date" ]
	verify_with_etcd pem
	openssl verify -CAfile "$cas/root.crt" -verify_ip 127.0.0.1 \
		-untrusted pem/kube-apiserver.pem pem/kube-apiserver.pem
}

@test "a root CA in DER files is accepted" {
	openssl x509 -in "$cas/other.crt" -outform DER -out ca.der
	openssl pkey -in "$cas/other.key" -outform DER -out key.der
	run -0 --separate-stderr "$provision" cert create --ca-cert ca.der \
		--ca-key key.der "${key_type[@]}"
	[ -z "$stderr" ]
	unpack pem
	verify_certs pem
}

@test "RKE's state is imported and left unchanged" {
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

@test "concurrent runs lose no keys" {
	for i in 1 2 3 4 5 6; do
		"$provision" cert create "${key_type[@]}" >"out$i" 2>&1 3>&- &
	done
	wait
	# One run wrote the state; the others hit the lock or had nothing to do.
	[ "$(grep -l '^written' out* | wc -l)" = 1 ]
	[ "$(cat out* | grep -c -e ' is in use by ' -e '^all certificates are up')" = 5 ]
	run -0 "$provision" cert create
	[ "$output" = "all certificates are up to date" ]
}

@test "expiring certificates are marked, and expired ones give exit code 3" {
	make_ca soon '' 20 ec
	run -0 --separate-stderr "$provision" cert create --ca-cert soon.crt \
		--ca-key soon.key --key-type ecdsa-p256
	run -0 "$provision" cert list
	[ "$(grep -c 'expiring   Acme soon' <<<"$output")" = 11 ]
	[ "${lines[0]}" = "NAME                             PURPOSE                          KEY          EXPIRES       DAYS             SIGNED BY" ]
	jq --rawfile c "$cas/old.crt" --rawfile k "$cas/old.key" \
		'.certificates["kube-admin"] = {cert: $c, key: $k}' \
		cluster.lifeboat >new
	mv new cluster.lifeboat
	run -3 "$provision" cert list
	[[ $output == *"-1  expired    Acme old"* || \
	   $output == *"-2  expired    Acme old"* ]]
	run -3 --separate-stderr "$provision" cert list --json
	[ "$(jq -r '.certificates[] | select(.state == "ended").name' \
		<<<"$output")" = kube-admin ]
	run -0 "$provision" cert create
	[ "${lines[0]}" = "kube-admin                         it has expired" ]
}

@test "a lost state is recovered from a snapshot, and never overwritten" {
	"$provision" cert create --key-type ecdsa-p256
	mkdir in
	mv cluster.lifeboat in/cluster.state
	gunzip <"$root/tests/data/etcd/al.db.gz" >in/db
	tar -C in --zstd -cf snapshot.tar.zst db cluster.state
	tar -C in --zstd -cf without.tar.zst db
	touch kube_config_cluster.yml
	run -4 "$provision" cert create
	[ "$output" = "lifeboat-provision: 'kube_config_cluster.yml' shows that this cluster exists, but its state file is missing: a new CA would lock out all nodes
hint: run 'lifeboat cert recover SNAPSHOT --cluster cluster.yml'; for a new cluster, remove that kubeconfig" ]
	run -4 "$provision" cert create "$PWD/cluster.yml"
	[[ $output == *"'$PWD/kube_config_cluster.yml' shows"* ]]
	run -6 "$provision" cert recover --snapshot without.tar.zst
	[[ $output == *"'without.tar.zst': the snapshot contains no cluster state"* ]]
	run -3 "$provision" cert recover --snapshot cluster.yml
	[ "$output" = "lifeboat-provision: 'cluster.yml': not a snapshot: neither an archive nor an etcd database" ]
	[ ! -e cluster.lifeboat ]
	run -0 "$provision" cert recover --snapshot snapshot.tar.zst
	[ "$output" = "written: cluster.lifeboat, with 16 certificates" ]
	cmp cluster.lifeboat in/cluster.state
	run -4 "$provision" cert recover --snapshot snapshot.tar.zst
	[[ $output == *"'cluster.lifeboat' already exists and is never overwritten"* ]]
	head -c 999 in/cluster.state >cluster.lifeboat
	run -4 "$provision" cert recover --snapshot snapshot.tar.zst
	[ "$(stat -c %s cluster.lifeboat)" = 999 ]
}

@test "a Secrets encryption key is created if cluster.yml enables encryption" {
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
	[ "$output" = "all certificates are up to date" ]
	rm cluster.lifeboat
	sed -i 's/enabled: true/&, custom_config: {resources: []}/' cluster.yml
	run -0 "$provision" cert create --key-type ecdsa-p256
	[[ $output != *encryption-key* ]]
}

# Check that `cert create` fails with this message and writes no state.
refused() { # CODE TEXT ARG...
	run "-$1" "$provision" cert create "${@:3}"
	[[ $output == "lifeboat-provision: $2"* ]] || {
		echo "$output"
		return 1
	}
	[ ! -e cluster.lifeboat ]
}

@test "an unusable CA is refused, with a hint" {
	refused 2 "the key '$cas/other.key' does not match the certificate '$cas/root.crt'
hint: " --ca-cert "$cas/root.crt" --ca-key "$cas/other.key"
	refused 2 "CA 'Acme old' in '$cas/old.crt' expired on 20" \
		--ca-cert "$cas/old.crt" --ca-key "$cas/old.key"
	refused 2 "wrong passphrase for key '$cas/locked.key'" \
		--ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key" \
		--ca-passphrase-file "$cas/wrong"
	chmod 644 "$cas/wrong"
	refused 2 "'$cas/wrong' is accessible by users other than its owner
hint: chmod 600" --ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key" \
		--ca-passphrase-file "$cas/wrong"
	chmod 600 "$cas/wrong"
	refused 2 "'$cas/issuing.crt' is missing the certificate of 'Acme middle', the issuer of 'Acme issuing'
hint: append it" --ca-cert "$cas/issuing.crt" --ca-key "$cas/issuing.key"
	cat "$cas"/{narrow,root}.crt >narrow.pem
	refused 4 "certificate 'kube-apiserver': the CA is not allowed to issue this certificate: permitted subtree violation
hint: " --ca-cert narrow.pem --ca-key "$cas/narrow.key" "${key_type[@]}"
	refused 2 "--ca-cert and --ca-key must be used together" --ca-cert narrow.pem
	"$provision" cert create --key-type ecdsa-p256
	run -4 "$provision" cert create --ca-cert "$cas/other.crt" \
		--ca-key "$cas/other.key"
	[[ $output == *"the cluster already has a different CA"* ]]
}

@test "without a terminal, an encrypted key requires a passphrase file" {
	run -2 setsid -w "$provision" cert create --ca-cert "$cas/chain.pem" \
		--ca-key "$cas/locked.key" </dev/null
	[ "$output" = "lifeboat-provision: the key '$cas/locked.key' is encrypted, and there is no terminal to prompt for the passphrase
hint: store it in a file with mode 600, and pass --ca-passphrase-file" ]
}

@test "on a terminal, the passphrase is prompted for" {
	command -v script >/dev/null || skip "script(1) is not installed"
	export cas provision
	# shellcheck disable=SC2016  # for the inner shell
	{ sleep 1; echo sesame; sleep 1; } | script -qec '"$provision" cert create \
		--ca-cert "$cas/chain.pem" --ca-key "$cas/locked.key" '"${key_type[*]}" \
		log >/dev/null
	grep "passphrase for '$cas/locked.key': " log
	[ -e cluster.lifeboat ]
}

@test "a truncated state file and a read-only directory are reported" {
	"$provision" cert create --key-type ecdsa-p256
	truncate -s 3000 cluster.lifeboat
	for action in list create; do
		run -3 "$provision" cert $action
		[[ $output == "lifeboat-provision: state file 'cluster.lifeboat': "*"
hint: restore it from a backup: new keys would lock out the running cluster" ]]
	done
	[ "$(stat -c %s cluster.lifeboat)" = 3000 ]
	mkdir locked
	cp cluster.yml "$provision" locked
	chmod 555 locked
	cd locked || return 1
	unprivileged=()     # root may write anywhere
	[ "$(id -u)" != 0 ] || unprivileged=(setpriv --reuid 65534 --clear-groups)
	run -1 "${unprivileged[@]}" ./lifeboat-provision cert create
	[ "$output" = "lifeboat-provision: cannot open '$PWD/.cluster.lifeboat.lock': Permission denied
hint: the state file is stored next to 'cluster.yml': make that directory writable, or copy the file to a writable one" ]
}

# Names are quoted so that kubectl can read them, whatever they contain.
@test "kubeconfig creates credentials for a user, valid for the given days" {
	echo "cluster_name: 'a \"b\": c'" >>cluster.yml
	"$provision" cert create "${key_type[@]}" >/dev/null
	(umask 077 && "$provision" kubeconfig --user 'anna "x"' \
		--group dev,ops --days 7 >anna.yml) 2>warnings
	[ ! -s warnings ]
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
		--group system:masters >open.yml) 2>warnings
	grep "the system:masters rights of 'anna' cannot be revoked" warnings
	grep "others can read the key" warnings
	run -2 "$provision" kubeconfig --group dev
	[[ $output == *'--group requires --user'* ]]
}
