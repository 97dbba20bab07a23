#!/usr/bin/env bats
# scripts/layers reports each kind of layering violation, and accepts valid
# code.

setup() {
	bats_require_minimum_version 1.5.0
	layers=$BATS_TEST_DIRNAME/../../scripts/layers
	cd "$BATS_TEST_TMPDIR" || return 1
	unset BUILD
	add lib/util/base/err.h '#define BASE_ERR 1'
	add lib/util/base/err.c '#include "util/base/err.h"' '#include <stdio.h>' \
		'#include <sys/stat.h>' 'int err_set(void);' \
		'int err_set(void) { return 0; }' 'static int helper;' \
		'int *err_x(void);' 'int *err_x(void) { return &helper; }'
	add lib/backup/store/store.h '#include "util/base/err.h"'
	add lib/backup/archive/save.c '#include "backup/store/store.h"' \
		'#include <zstd.h>' 'int save_it; '
	add restore/main.c '#include "util/base/err.h"' '#include "plan.h"' \
		'int main(void) { return 0; }'
	add restore/plan.h ''
	add tests/unit/any_test.c '#include <zstd.h>' 'int whatever;'
}

add() { # FILE LINE...
	local f=$1

	shift
	mkdir -p "$(dirname "$f")"
	printf '%s\n' "$@" >"$f"
}

# Compile every file as make would, without the includes, which may not exist.
objects() {
	local c cc

	cc=$("${layers%/*}/compiler")
	find lib restore -name '*.c' | while read -r c; do
		mkdir -p "build/$(dirname "$c")"
		sed '/^#include/d' "$c" | "$cc" -x c -c -o "build/${c%.c}.o" -
	done
}

# Check that `$1` is the only finding.
finds() {
	objects
	run -1 "$layers" .
	[ "$output" = "$1" ] || { echo "$output"; false; }
}

@test "valid code passes" {
	objects
	run -0 "$layers" .
	[ -z "$output" ]
}

@test "a search in the text of an error is reported" {
	for search in 'strstr(e->text, label)' 'strchr(h->err.text, 59)' 'strcspn(odd.text, ";")' \
		$'str_has_prefix(\nERR_TEXT(e), host)' 'strstr(m->why, "TLS")' 'strcmp(want, e->text)'; do
		add restore/plan.h 'struct err odd;' "return $search;" 'strstr(node->text, "x");'
		finds 'restore/plan.h:2: searches the text of an error: use its cause or subject'
	done
}

@test "a hint that gives up data must be a fallback" {
	add restore/plan.h 'err_fallback(e, "pass --accept-loss");' \
		'err_hint(e, "pass --accept-"' '"loss");'
	finds 'restore/plan.h:2: this hint gives up data: use err_fallback()'
}

@test "an include of a higher layer is reported" {
	add lib/util/base/err.c '' '#include "backup/archive/save.h"'
	finds 'lib/util/base/err.c:2: util/base includes the higher backup/archive: "backup/archive/save.h"'
}

@test "backup code may not include cluster code, even from a lower layer" {
	add lib/backup/keys/set.c '#include "cluster/certs/state.h"'
	finds 'lib/backup/keys/set.c:1: backup/keys includes cluster code: "cluster/certs/state.h"'
}

@test "an include of a sibling directory is reported" {
	add lib/db/raft/log.c '#include "backup/store/store.h"'
	finds 'lib/db/raft/log.c:1: db/raft includes its neighbour backup/store: "backup/store/store.h"'
}

@test "only the Docker implementations may include Docker's headers" {
	add lib/cluster/docker/docker.c '#include "cluster/docker/docker.h"'
	add lib/cluster/hosts/transport_docker.h '#include "cluster/docker/docker.h"'
	add lib/cluster/hosts/lease_docker.c '#include "cluster/hosts/transport_docker.h"'
	add lib/cluster/hosts/fleet.h '#include "cluster/docker/docker.h"'
	finds 'lib/cluster/hosts/fleet.h:1: "cluster/docker/docker.h" is for Docker implementations only'
	add lib/cluster/hosts/fleet.h '#include "transport_docker.h"'
	finds 'lib/cluster/hosts/fleet.h:1: "transport_docker.h" is for Docker implementations only'
}

@test "includes of a program and relative includes are reported" {
	add restore/plan.h '#include "snapshotd/schedule.h"'
	finds 'restore/plan.h:1: restore includes the program snapshotd: "snapshotd/schedule.h"'
	add restore/plan.h '#include "../snapshotd/schedule.h"'
	finds 'restore/plan.h:1: "../snapshotd/schedule.h" is a relative path: give the full path'
	add restore/plan.h ''
	add lib/backup/store/store.h '#include "restore/plan.h"'
	finds 'lib/backup/store/store.h:1: backup/store includes the program restore: "restore/plan.h"'
}

@test "a third-party header in two modules or in a header is reported" {
	add lib/backup/archive/load.c '' '#  include <zstd.h>'
	finds 'lib/backup/archive/save.c:2: <zstd.h> is also named in lib/backup/archive/load.c:2'
	rm lib/backup/archive/load.c
	add restore/plan.h '#include <openssl/evp.h>'
	finds 'restore/plan.h:1: <openssl/evp.h> of a library is named in a header'
}

@test "an include that macro.h provides is reported" {
	add lib/util/base/macro.h '#include <stdio.h>'
	finds 'lib/util/base/err.c:2: <stdio.h> comes from lib/util/base/macro.h'
}

@test "a header or directory that belongs to no layer is reported" {
	add lib/backup/store/store.h '#include "stroe/x.h"'
	finds 'lib/backup/store/store.h:1: "stroe/x.h" is in no layer'
	add lib/backup/store/store.h ''
	add lib/misc/misc.h ''
	finds 'lib/misc/misc.h:1: directory misc is in no layer: add it to scripts/layers'
}

@test "generated code is ignored" {
	add lib/db/etcd/rpc.pb-c.h '#include <protobuf-c/protobuf-c.h>'
	objects
	run -0 "$layers" .
}

@test "exported symbols without the file's prefix are reported" {
	add lib/util/base/err.c '' 'int errors;' '' 'int err_ok(void) { return 0; }'
	finds "lib/util/base/err.c:2: exports 'errors', which is not err_*"
	add lib/util/base/err.c '' 'int set(void)' '{ return 0; }'
	finds "lib/util/base/err.c:2: exports 'set', which is not err_*"
	add lib/util/base/err.c 'int main(void) { return 0; }'
	objects
	run -0 "$layers" .
}

@test "a missing object file and an empty tree are reported" {
	objects
	rm build/lib/util/base/err.o
	run -1 "$layers" .
	[ "$output" = "lib/util/base/err.c:1: no object 'build/lib/util/base/err.o': run make first" ]
	mkdir empty
	run -2 "$layers" empty
	[ "$output" = "scripts/layers: no sources here" ]
}

@test "the directories of a program have an order, and lifeboat can include programs" {
	add lifeboat/tree.h '#include "restore/plan.h"'
	add restore/cmd/ls.c 'int restore_cmd_ls;'
	add restore/conf/settings.h '#include "restore/cmd/ls.h"'
	finds 'restore/conf/settings.h:1: restore/conf includes the higher restore/cmd: "restore/cmd/ls.h"'
}
