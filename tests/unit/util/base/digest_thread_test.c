/* digest_thread_test.c - tests the background SHA-256. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "util/base/digest_thread.h"

enum { SIZE = 12 << 20, ROUNDS = 12 };

static uint64_t state = 17;

static size_t draw(size_t below)
{
	state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (size_t)(state >> 33) % below;
}

/* Feed chunks of any size, some of them stable. */
static void matches_the_plain_digest(void **)
{
	unsigned char *all = malloc(SIZE), *piece = malloc(SIZE);
	unsigned char want[DIGEST_LEN], got[DIGEST_LEN];
	struct err e = ERR_INIT;

	assert_non_null(all);
	assert_non_null(piece);
	for (size_t i = 0; i < SIZE; i++)
		all[i] = (unsigned char)draw(256);
	assert_int_equal(digest_of(all, SIZE, want, &e), 0);
	for (int round = 0; round < ROUNDS; round++) {
		struct digest_thread b = DIGEST_THREAD_INIT;
		/* In the first round, no CPU is left for a thread. */
		const unsigned busy = round == 0 ? UINT32_MAX : 0;

		assert_int_equal(digest_thread_start_spare(&b, busy, &e), 0);
		for (size_t at = 0, n; at < SIZE; at += n) {
			n = 1 + draw(draw(2) == 0 ? 5000 : 2000000);
			n = n < SIZE - at ? n : SIZE - at;
			(void)memcpy(piece, all + at, n);
			if (draw(3) == 0)
				digest_thread_update(&b, piece, n, false);
			else
				digest_thread_update(&b, all + at, n, true);
			(void)memset(piece, 0, n);
		}
		assert_int_equal(digest_thread_finish(&b, got, &e), 0);
		assert_memory_equal(got, want, DIGEST_LEN);
		digest_thread_close(&b);
	}
	free(all);
	free(piece);
}

static void can_be_abandoned(void **)
{
	struct digest_thread b = DIGEST_THREAD_INIT;
	struct err e = ERR_INIT;
	unsigned char *all = calloc(1, SIZE);

	assert_non_null(all);
	assert_int_equal(digest_thread_start(&b, &e), 0);
	digest_thread_update(&b, all, SIZE, true);
	digest_thread_close(&b);
	free(all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(matches_the_plain_digest),
		cmocka_unit_test(can_be_abandoned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
