#!/usr/bin/env bats
# A data directory in a tar or zip archive is read together with its WAL.
# shellcheck disable=SC2154,SC1091  # set by run and lib.sh

# The database of $BATS_FILE_TMPDIR/m1 lacks the last write in its WAL.
setup_file() {
	local data

	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_setup
	export etcd_dir
	etcd_start one "$(etcd_versions | tail -n 1)" "$etcd_dir/c"
	data=$(etcd_home one)/data
	etcd_ctl_at one put /key old
	etcd_stop one
	cp "$data/member/snap/db" "$BATS_FILE_TMPDIR/old.db"
	etcd_relaunch one
	etcd_wait one
	etcd_ctl_at one put /key new
	etcd_stop one
	cp "$data/member/snap/db" "$BATS_FILE_TMPDIR/new.db"
	cp "$BATS_FILE_TMPDIR/old.db" "$data/member/snap/db"
	cp -r --sparse=always "$data" "$BATS_FILE_TMPDIR/m1"
}

teardown_file() {
	source "$BATS_TEST_DIRNAME/lib.sh"
	etcd_teardown
}

setup() {
	bats_require_minimum_version 1.5.0
	source "$BATS_TEST_DIRNAME/lib.sh"
	PATH=$etcd_root/${BUILD:-build}:$PATH
	cd "$BATS_TEST_TMPDIR" || return 1
	cp -r --sparse=always "$BATS_FILE_TMPDIR"/{m1,old.db,new.db} .
	mkdir tmp
	export TMPDIR=$PWD/tmp
}

# Print the exit code and the report of a rescue, without the paths.
result() { # ARGUMENT...
	local code=0

	rm -f out.db
	lifeboat rescue "$@" --output out.db --accept-loss --json >report || code=$?
	echo $code
	jq -e '.sources |= map(sub("^.*?: "; ": "))' report
}

is_rescued() { # ARGUMENT...
	diff expected <(result "$@")
	[ "$(lifeboat get ./out.db /key -o raw)" = new ]
	[ -z "$(ls -A tmp)" ]
}

is_behind() { # FILE [OPTION...]
	run -3 lifeboat get "$@" /key
	[[ $output == *"behind its WAL"*"'lifeboat rescue ARCHIVE'"* ]]
	[ -z "$(ls -A tmp)" ]
}

@test "an archive gives the result of the unpacked directory" {
	result m1 >expected
	tar -cSf sparse.tar -C m1/member .
	is_rescued sparse.tar
	is_behind ./sparse.tar

	age-keygen -o key
	tar --zstd -cS m1 | age -r "$(age-keygen -y key)" -o m1.age
	is_rescued m1.age --identity key
	is_behind ./m1.age --identity key
}

@test "every compression gives that result, also without sparse entries" {
	long "compresses whole WAL segments"
	result m1 >expected
	for option in --gzip --zstd --xz --bzip2 -Ilz4; do
		tar -cf "packed$option" "$option" m1
	done
	zip -qr packed.zip m1
	for file in ./packed*; do
		echo "$file"
		is_rescued "$file"
		is_behind "$file"
	done
}

@test "every command refuses a packed database that is behind its WAL" {
	tar -cSzf m1.tgz m1
	for command in 'ls ./m1.tgz' 'undelete ./m1.tgz -n shop' \
		'snapshot verify ./m1.tgz' 'snapshot info ./m1.tgz' \
		'snapshot export ./m1.tgz out.db --skip-hash-check' \
		'restore data-dir ./m1.tgz --data-dir out --skip-hash-check'; do
		read -ra words <<<"$command"
		run -3 lifeboat "${words[@]}"
		[[ $output == *"behind its WAL"* ]]
	done
	run -0 lifeboat get ./m1.tgz /key -o raw --accept-loss
	[[ $output == *"accepted loss"*old* ]]
	run -2 lifeboat doctor m1.tgz
	[[ $output == *unpack* ]]
	mkdir store
	cp m1.tgz store/stored.tgz
	run -4 lifeboat rescue stored.tgz --dir store --dry-run
	[[ $output == *"contains a data directory"* ]]
	cp new.db m1/member/snap/db
	tar -cSzf m1.tgz m1
	run -0 lifeboat snapshot verify ./m1.tgz
	[ "$(lifeboat get ./m1.tgz /key -o raw 2>&1)" = new ]
}

@test "an archive may have several directories, or a separate WAL" {
	cp -r --sparse=always m1 copy
	rm copy/member/snap/db
	result m1 copy >expected
	tar -cSzf both.tgz m1 copy
	is_rescued both.tgz

	mv m1/member/wal log
	result m1 log >expected
	tar -cSzf separate.tgz log m1
	is_rescued separate.tgz
	is_behind ./separate.tgz

	result log old.db >expected
	tar -cSzf flat.tgz log old.db
	is_rescued flat.tgz
}

@test "names and links in an archive lead nowhere, and damage is reported" {
	result m1 >expected
	for prefix in ../../ "$PWD/escaped/"; do
		tar -cSPf names.tar --transform "s,^,$prefix," m1
		rm -r m1
		is_rescued names.tar
		[[ ! -e m1 && ! -e escaped ]]
		cp -r --sparse=always "$BATS_FILE_TMPDIR/m1" .
	done

	tar -cf whole.tar m1/member/snap m1/member/wal/*.wal
	truncate -s 1M whole.tar
	run -3 lifeboat rescue whole.tar --dry-run
	[[ $output == *"is damaged"*"unpack as much as possible"* ]]

	ln -sf "$PWD/new.db" m1/member/snap/db
	tar -cSf link.tar m1
	run -3 lifeboat rescue link.tar --dry-run
	[[ $output == *"not a regular file"* ]]

	mkdir -p many/{1..65}/snap
	touch many/{1..65}/snap/db
	tar -cf many.tar many
	run -4 lifeboat rescue many.tar --dry-run
	[[ $output == *"more than 64 data directories"* ]]

	truncate -s 4T many/1/snap/db
	tar -cSf huge.tar many/1
	run -1 lifeboat rescue huge.tar --dry-run
	[[ $output == *"cannot unpack"*TMPDIR* ]]
	[ -z "$(ls -A tmp)" ]
}

@test "the result of a rescue that lost data is used only with a warning" {
	lifeboat rescue m1 --output whole.tar.zst
	LC_ALL=C sed -i s/new/NEW/ m1/member/wal/*.wal
	run -3 lifeboat rescue m1 --output lossy.tar.zst --accept-loss
	for command in 'snapshot export FILE FILE.db' 'ls FILE' \
		'restore data-dir FILE --data-dir FILE.etcd'; do
		read -ra words <<<"$command"
		run -0 lifeboat "${words[@]//FILE/./lossy.tar.zst}"
		[[ $output == *"warning: "*"a rescue that lost data"* ]]
		run -0 lifeboat "${words[@]//FILE/./whole.tar.zst}"
		[[ $output != *"lost data"* ]]
	done
}
