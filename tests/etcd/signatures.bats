#!/usr/bin/env bats
# A reader that knows the signer uses only the cluster's own backups.
# run and the sourced files set variables, and each test runs in a subshell.
# shellcheck disable=SC2154,SC1091,SC2030,SC2031,SC2034,SC2016

load one

setup() {
	one_setup
	lifeboat=${snapshotd%/*}/lifeboat
	cd "$D" || return 1
	mkdir nas theirs
	"$lifeboat" key create -i key --signing-key-file signing.key >public.yml
	"$lifeboat" key create -i their.key --signing-key-file their.pem >/dev/null
	recipient=$(age-keygen -y key)
	signer=$(sed -n 's/^signers: //p' public.yml)
	grep -v '^#' key >bare.key
	chmod 600 bare.key
	printf '%s\n' "dir: $folder" 'node: m' "recipients: $recipient" \
		"destinations: [{name: nas, url: $D/nas, changes_every: 200ms}]" \
		'reconcile: {every: 1s}' >unsigned.yml
	{ cat unsigned.yml; echo "signing_key_file: $D/signing.key"; } >signed.yml
}

put() { etcd_ctl_at one put /owner "$1" >/dev/null; }
take() { "$lifeboat" snapshot save "${to[@]}" -q -c "$@"; } # CONFIG [NAME]
owner() { "$lifeboat" get "$1" /owner -o raw "${@:2}"; }
has() { [ "$(owner nas/latest -i "${2:-key}" 2>/dev/null)" = "$1" ]; }
status_is() { curl -s "$(metrics_url)/healthz.json" | jq -e "$1" >/dev/null; }
start() { snap_run "$1" --config "$1.yml" --interval 365d --listen 127.0.0.1:0; }

# The other writer has the public key, and even the same etcd and node name.
forge() { # OPTION...
	put theirs
	rm -f theirs/*
	"$lifeboat" snapshot save "${to[@]}" -q --dir theirs --node m "$@"
	cp theirs/*.tar.zst* nas/
}

@test "standard tools open a signed archive, and make the same keys" {
	put ours
	take signed.yml a
	age -d -i key nas/a.tar.zst.age >a.tar.zst
	[ "$(manifest a.tar.zst .signer)" = "$signer" ]
	[ "ed25519:$(openssl pkey -in signing.key -pubout -outform DER |
		tail -c 32 | od -An -v -tx1 | tr -d ' \n')" = "$signer" ]
	run -0 owner nas/latest -i key
	[[ $output == *"revision "[0-9]*" of 20"*ours ]]
	run -6 owner nas/latest -i key --signer "$(sed -n 's/.*signer: //p' their.key)"
	[[ $output == *"no snapshot has a known signer"*"unknown key"* ]]
	[ "$("$lifeboat" key create -i key --signing-key-file signing.key --json |
		jq -r '.recipients + .signers')" = "$recipient$signer" ]
	openssl genpkey -algorithm ed25519 -out second.pem
	run -0 "$lifeboat" key create -i key --signing-key-file second.pem
	[[ $output == *"if one has leaked"*"signers: $signer,ed25519:"* ]]
	[ "$(age-keygen -y key)" = "$recipient" ]
	[ "$(cat key their.key | age-keygen -y | wc -l)" -eq 2 ]
	run -2 "$lifeboat" key create -i key --signing-key-file their.key
	[[ $output == *"not an Ed25519 private key"* ]]
}

@test "no command reads another writer's snapshot unless it is accepted" {
	local how file

	put ours
	take signed.yml
	for how in "" "--recipients $recipient" \
		"--recipients $recipient --signing-key-file their.pem"; do
		# shellcheck disable=SC2086
		forge $how
		file=$(basename theirs/*.tar.zst*)
		run -4 owner nas/latest -i key
		[[ $output == *"'$file': it is "*"--accept-unsigned"*"last signed state, use --revision"* ]]
		[ "$(grep -c 'new signing key' <<<"$output")" = "$(grep -c pem <<<"$how")" ]
		[ "$(owner nas/latest -i key --revision "${output##* }")" = ours ]
		run -4 owner "nas/$file" -i key
		run -4 owner "nas/${file%%.*}" -i bare.key --signer "$signer"
		run -4 owner "nas:$file" -i bare.key -c signed.yml
		run -4 "$lifeboat" restore data-dir "nas/$file" -i key --data-dir d
		run -4 "$lifeboat" snapshot extract "nas/$file" out -i key
		run -4 "$lifeboat" snapshot verify nas -i key
		[[ $output == *"1 file from an unknown writer"* ]]
		run -4 "$lifeboat" rescue "nas/$file" -i key -o rescued.tar.zst
		[ "$(owner nas/latest -i key --accept-unsigned)" = theirs ]
		"$lifeboat" snapshot delete "$file" -c signed.yml --destination nas
		has ours
	done
	[ ! -e d ] && [ ! -e rescued.tar.zst ]
}

@test "a signed snapshot cannot take another's name, manifest or content" {
	put monday
	take signed.yml monday
	put tuesday
	take signed.yml tuesday
	cp nas/monday.tar.zst.age nas/tuesday.tar.zst.age
	run -4 owner nas/tuesday -i key
	[[ $output == *"was renamed from 'monday'"* ]]
	cp nas/monday.tar.zst.age download.age
	[ "$(owner download.age -i key)" = monday ]

	forge --recipients "$recipient" monday
	# Their file key and payload, with our manifest and signature.
	split() { sed -n "$1" "$2/monday.tar.zst.age"; }
	{ split '1,3p' theirs; split '4,/^--- /p' "$folder"; split '1,/^--- /!p' theirs; } \
		>nas/monday.tar.zst.age
	run -3 owner nas/monday -i key
	[[ $output == *"does not match its signature"* ]]
	# Their recipient stanza after our whole header.
	{ split '/^--- /q;p' "$folder"; split '2,3p;/^--- /,$p' theirs; } >nas/monday.tar.zst.age
	run -4 owner nas/monday -i key
	{ split '1,/^--- /p' "$folder"; split '1,/^--- /!p' theirs; } >nas/monday.tar.zst.age
	run -3 owner nas/monday -i key
}

@test "without a signer, latest does not move to an unencrypted snapshot" {
	put ours
	take unsigned.yml
	forge
	run -4 owner nas/latest -i bare.key
	[[ $output == *"is not encrypted, although earlier backups are"* ]]
	run -4 "$lifeboat" snapshot extract nas/latest out -i bare.key
	run -0 owner nas/latest
	[[ $output == *"warning: "*"is not encrypted"*theirs ]]
	[ "$(owner nas/latest -i bare.key --accept-unsigned)" = theirs ]
}

@test "after an upgrade, new backups are signed and old ones still open" {
	local before

	start unsigned
	until_true logged 'verdict=verified'
	before=$(etcd_ctl_at one put /owner before -w json | jq .header.revision)
	until_true has before bare.key
	etcd_stop unsigned
	sleep 1.1                       # names have whole seconds
	put between
	start signed
	until_true has between
	put after
	until_true has after
	until_true status_is '.healthy and .destinations[0].unsigned_files == 0'
	run ! logged 'unsigned-files\|destination-unusable'
	run -0 owner nas/latest -i key
	[[ $output == *"dated before the current signing key"*after ]]
	[ "$(owner nas/latest -i key --revision "$before" --accept-unsigned)" = before ]
	"$lifeboat" snapshot verify nas -i key
	"$lifeboat" snapshot drill --destination "$D/nas" -i key --etcd "$etcd"
}

@test "the daemon reports other writers, and repairs what they replace" {
	local own

	put ours
	start signed
	until_true has ours
	own=$(basename "$folder"/*.tar.zst.age)
	forge --recipients "$recipient"
	cp theirs/*.age "nas/$own"
	until_true cmp -s "$folder/$own" "nas/$own"
	until_true status_is '.destinations[0].unsigned_files == 1'
	until_true logged 'unsigned-files'
	curl -s "$(metrics_url)/metrics" | grep -x 'lifeboat_destination_unsigned_files{.*} 1'
	# The stray file stops blocking `latest` once the cluster has moved on.
	put later
	until_true has later
}

@test "a replaced change log is repaired, and does not block the later ones" {
	local own

	start unsigned
	until_true logged following
	etcd_stop unsigned
	mv "$folder"/*.changes their.changes
	rm -f nas/*.changes
	start signed
	put ours
	until_true has ours
	until_true compgen -G 'nas/*.changes'
	etcd_stop signed
	own=$(basename "$folder"/*.changes)
	cp their.changes "nas/$own"
	start signed
	until_true cmp -s "$folder/$own" "nas/$own"
	run ! logged ship-failed
}

@test "verify finds a changed payload whose checksums were corrected" {
	start signed
	until_true logged 'verdict=verified'
	until_true logged following
	put ours
	until_true has ours
	etcd_stop signed
	"$lifeboat" snapshot verify nas -i key
	PYTHONPATH=$BATS_TEST_DIRNAME/oracle python3 -B - nas/*.changes <<-'END'
	import pathlib, struct, sys
	from second_writer import crc32c
	path = pathlib.Path(sys.argv[-1])
	log = bytearray(path.read_bytes())
	at = 64 + struct.unpack_from('<I', log, 40)[0]
	while (size := struct.unpack_from('<I', log, at + 4)[0]) == 64:
	    at += 48 + size
	log[at + 48] ^= 1
	struct.pack_into('<I', log, at + 8, crc32c(log[at + 48:at + 48 + size]))
	struct.pack_into('<I', log, at + 44, crc32c(log[at:at + 44]))
	path.write_bytes(log)
	END
	run -3 "$lifeboat" snapshot verify nas -i key
	[[ $output == *"the change log is damaged"* ]]
}

@test "unsigned snapshots displace nothing, and expire after the signed ones fill the rules" {
	local i prune=("$lifeboat" snapshot prune -c signed.yml --destination nas
		--keep 2 --keep-at-least 1 --retention 0s)
	states() { "$lifeboat" snapshot list -c signed.yml --destination nas --json |
		jq -r '[.[] | select(.file | endswith(".age")) | .kind] | join(" ")'; }

	take unsigned.yml
	sleep 1.1
	take signed.yml
	for i in 1 2; do
		sleep 1.1
		forge --recipients "$recipient"
	done
	"${prune[@]}"
	[ "$(states)" = "unsigned archive unsigned unsigned" ]
	sleep 1.1
	take signed.yml
	"${prune[@]}"
	[ "$(states)" = "archive unsigned unsigned archive" ]
}
