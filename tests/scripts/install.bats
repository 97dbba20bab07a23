#!/usr/bin/env bats
# The files that `make install` installs, and whether they work there.

setup_file() {
	bats_require_minimum_version 1.5.0
	export dest=$BATS_FILE_TMPDIR/dest
	make -s install DESTDIR="$dest" PREFIX=/usr >&2
}

keys() { # FILE: print its YAML keys as dotted paths
	awk '/^[ \t]*(#|$)/ { next }
		{ sub(/#.*/, ""); n = match($0, /[^ ]/) - 1; k = $0
		  sub(/:.*/, "", k); gsub(/ /, "", k)
		  if (n == 0) { top = k; print k } else print top "." k }' "$1"
}

@test "programs, man pages, completion, unit, rules and example are installed" {
	for link in snapshotd restore provision; do
		[ "$(readlink "$dest/usr/bin/lifeboat-$link")" = lifeboat ]
	done
	[ ! -e "$dest/usr/bin/rke" ]
	for f in bin/lifeboat share/man/man8/lifeboat.8 \
		share/bash-completion/completions/lifeboat \
		share/zsh/site-functions/_lifeboat \
		share/fish/vendor_completions.d/lifeboat.fish \
		share/doc/lifeboat/reference/commands.md \
		bin/lifeboat-snapshotd share/man/man8/lifeboat-snapshotd.8 \
		share/bash-completion/completions/lifeboat-snapshotd \
		share/zsh/site-functions/_lifeboat-snapshotd \
		share/fish/vendor_completions.d/lifeboat-snapshotd.fish \
		share/doc/lifeboat/runbook.md \
		lib/systemd/system/lifeboat-{snapshotd.service,drill@.{service,timer}} \
		share/lifeboat/lifeboat.rules.yml \
		share/lifeboat/in-cluster/{lifeboat.yml,monitoring.yml,dashboard.json} \
		share/lifeboat/50-dynamic-user.conf.example \
		share/lifeboat/snapshotd.yml.example; do
		[ -s "$dest/usr/$f" ] || { echo "missing: $f"; return 1; }
	done
	grep -q '^ExecStart=/usr/bin/lifeboat daemon run' \
		"$dest/usr/lib/systemd/system/lifeboat-snapshotd.service"
	run grep -rqE "@(BIN|DATA)DIR@" "$dest/usr/lib" "$dest/usr/share"
	[ "$status" -eq 1 ]
}

@test "the DaemonSet names the image of this version" {
	version=$("$dest/usr/bin/lifeboat" version | grep -oP '^lifeboat \K\S+')
	grep -x " *image: lifeboat-backup:$version" "$dest/usr/share/lifeboat/in-cluster/lifeboat.yml"
}

@test "systemd accepts the units with any PREFIX" {
	command -v systemd-analyze >/dev/null || skip "systemd is not installed"
	prefix=$BATS_TEST_TMPDIR/prefix
	make -s install PREFIX="$prefix" >&2
	# In user mode, systemd writes its runtime files to the test directory.
	XDG_RUNTIME_DIR=$BATS_TEST_TMPDIR run systemd-analyze --user verify \
		--man=no "$prefix"/lib/systemd/system/lifeboat-*
	echo "$output"
	[ "$status" -eq 0 ] && [ -z "$output" ]
}

@test "the man page renders without a warning and lists every option" {
	for name in lifeboat-{snapshotd,restore,provision} lifeboat; do
		run -0 --separate-stderr man --warnings -E UTF-8 -l \
			"$dest/usr/share/man/man8/$name.8"
		[ -z "$stderr" ]
	done
	for o in $("$dest/usr/bin/lifeboat" daemon run --help |
		grep -o -- '--[a-z-]*' | sort -u); do
		[ "$o" = -- ] || [[ $output == *"$o"* ]] ||
			{ echo "not listed: $o"; return 1; }
	done
}

@test "the completion loads and completes" {
	file=$dest/usr/share/bash-completion/completions/lifeboat-snapshotd
	run bash -c ". '$file'; COMP_WORDS=(lifeboat-snapshotd ver) COMP_CWORD=1
		_lifeboat_snapshotd lifeboat-snapshotd ver lifeboat-snapshotd
		echo \"\${COMPREPLY[@]}\""
	[ "$output" = verify ]
}

@test "the example has every key, and is read" {
	"$dest/usr/bin/lifeboat" daemon run --print-config \
		--config "$dest/usr/share/lifeboat/snapshotd.yml.example" \
		> "$BATS_TEST_TMPDIR/config"
	keys "$BATS_TEST_TMPDIR/config" | sort > "$BATS_TEST_TMPDIR/a"
	# A window that is set no longer shrinks when space is short.
	sed 's/^# pitr_window/pitr_window/' "$dest/usr/share/lifeboat/snapshotd.yml.example" |
		keys - | sort > "$BATS_TEST_TMPDIR/b"
	run comm -23 "$BATS_TEST_TMPDIR/a" "$BATS_TEST_TMPDIR/b"
	[ -z "$output" ] || { echo "not in the example: $output"; return 1; }
}

@test "uninstall leaves no file" {
	other=$BATS_TEST_TMPDIR/other
	make -s install DESTDIR="$other" PREFIX=/usr >&2
	make -s uninstall DESTDIR="$other" PREFIX=/usr >&2
	[ -z "$(find "$other" ! -type d)" ]
}

@test "uninstall keeps a directory that is not only Lifeboat's" {
	install -D /dev/null "$BATS_TEST_TMPDIR/usr/lib/libother.so"
	make -s uninstall DESTDIR="$BATS_TEST_TMPDIR" LIBDIR=/usr/lib >&2
	[ -e "$BATS_TEST_TMPDIR/usr/lib/libother.so" ]
}
