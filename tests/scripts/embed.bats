#!/usr/bin/env bats
# Embedded files must get the right address on every CPU architecture.

setup() {
	bats_require_minimum_version 1.5.0
	cd "$BATS_TEST_DIRNAME/../.." || return 1
}

@test "on arm64, embedded files are addressed without the GOT" {
	"clang-$(scripts/compiler --llvm)" --target=aarch64-linux-gnu -fPIE -Ilib -x c -c \
		-o "$BATS_TEST_TMPDIR/embed.o" - <<-'END'
	#include "util/base/embed.h"
	EMBED_FILE(first, "LICENSE");
	EMBED_FILE(second, "NOTICE");
	const char *pick(int n) { return n ? first : second; }
	END
	run -0 readelf --wide --relocs "$BATS_TEST_TMPDIR/embed.o"
	[[ $output == *R_AARCH64_ADR_PREL_PG_HI21* ]]
	[[ $output != *_GOT* ]]
}

@test "files are embedded only with EMBED_FILE" {
	run -0 grep -rlF .incbin lib lifeboat snapshotd restore provision agent
	[ "$output" = lib/util/base/embed.h ]
}
