/* read_ahead_test.c - tests for the read-ahead thread. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/read_ahead.h"

/* A producer of numbered blocks that ends or fails after a given count. */
struct maker {
	unsigned made, blocks;
	bool fails;
	size_t len;
};

static int make(void *arg, void *to, size_t room, size_t *out_len,
                struct err *e)
{
	struct maker *m = arg;

	if (room != READ_AHEAD_BLOCK)
		return err_set(e, ERR_SYS, "room for %zu bytes", room);
	if (m->made == m->blocks && m->fails)
		return err_set(e, ERR_CORRUPT, "block %u is damaged", m->made);
	*out_len = m->made == m->blocks ? 0 : m->len;
	(void)memset(to, (int)(m->made % 251), *out_len);
	m->made += m->made < m->blocks;
	return 0;
}

/* Consume and check all blocks. Each must stay unchanged until the next is
 * requested. */
static int take(struct read_ahead *a, const struct maker *m,
                unsigned *out_blocks, struct err *e)
{
	const void *data;
	size_t len;

	for (*out_blocks = 0;; (*out_blocks)++) {
		if (read_ahead_next(a, &data, &len, e) < 0)
			return -1;
		if (len == 0)
			return 0;
		assert_int_equal(len, m->len);
		for (int round = 0; round < 3; round++)
			for (size_t i = 0; i < len; i += 1021)
				assert_int_equal(((const unsigned char *)
				                  data)[i], *out_blocks % 251);
	}
}

static void returns_blocks_in_order(void **)
{
	static const unsigned counts[] = { 0, 1, 3, 4, 5, 100 };

	for (size_t i = 0; i < COUNT(counts); i++) {
		struct maker m = { .blocks = counts[i],
			           .len = READ_AHEAD_BLOCK };
		struct read_ahead *a = NULL;
		struct err e = ERR_INIT;
		unsigned blocks;
		const void *data;
		size_t len = 1;

		assert_int_equal(read_ahead_new(&a, make, &m, &e), 0);
		assert_int_equal(take(a, &m, &blocks, &e), 0);
		assert_int_equal(blocks, counts[i]);
		/* Reading again still reports the end. */
		assert_int_equal(read_ahead_next(a, &data, &len, &e), 0);
		assert_int_equal(len, 0);
		assert_non_null(data);
		read_ahead_free(a);
	}
}

static void an_error_follows_earlier_blocks(void **)
{
	static const unsigned counts[] = { 0, 1, 4, 9 };

	for (size_t i = 0; i < COUNT(counts); i++) {
		struct maker m = { .blocks = counts[i], .fails = true,
		                   .len = 1000 };
		struct read_ahead *a = NULL;
		struct err e = ERR_INIT;
		char want[40];
		unsigned blocks;
		const void *data = NULL;
		size_t len = 77;

		(void)snprintf(want, sizeof(want), "block %u is damaged",
		               counts[i]);
		assert_int_equal(read_ahead_new(&a, make, &m, &e), 0);
		assert_int_equal(take(a, &m, &blocks, &e), -1);
		assert_int_equal(blocks, counts[i]);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_string_equal(ERR_TEXT(&e), want);
		/* The error repeats, and the outputs are unchanged. */
		e = (struct err)ERR_INIT;
		assert_int_equal(read_ahead_next(a, &data, &len, &e), -1);
		assert_string_equal(ERR_TEXT(&e), want);
		assert_null(data);
		assert_int_equal(len, 77);
		read_ahead_free(a);
	}
}

static void can_be_freed_at_any_point(void **)
{
	for (unsigned taken = 0; taken < 12; taken++) {
		struct maker m = { .blocks = 1000, .len = 5000 };
		struct read_ahead *a = NULL;
		struct err e = ERR_INIT;
		const void *data;
		size_t len;

		assert_int_equal(read_ahead_new(&a, make, &m, &e), 0);
		for (unsigned i = 0; i < taken; i++)
			assert_int_equal(read_ahead_next(a, &data, &len, &e),
			                 0);
		read_ahead_free(a);
		/* The thread never ran further ahead than its ring allows. */
		assert_true(m.made <= taken + READ_AHEAD_BLOCKS);
	}
	read_ahead_free(NULL);
}

/* Hash each block whole, in many pieces, in part with other bytes, or not at
 * all. The second digest of the same bytes also slows the consumer down. */
static void hashes_in_order(void **)
{
	struct maker m = { .blocks = 400, .len = 64000 };
	struct digest shared = DIGEST_INIT, direct = DIGEST_INIT;
	unsigned char got[DIGEST_LEN], want[DIGEST_LEN];
	struct read_ahead *a = NULL;
	struct err e = ERR_INIT;
	const void *data;
	size_t len;

	assert_int_equal(digest_init(&shared, &e), 0);
	assert_int_equal(digest_init(&direct, &e), 0);
	assert_int_equal(read_ahead_new(&a, make, &m, &e), 0);
	for (unsigned i = 0; i < 400; i++) {
		const size_t piece = i % 50 == 1 ? 1000 : 64000;
		char other[] = "not in a block";

		assert_int_equal(read_ahead_next(a, &data, &len, &e), 0);
		if (i % 50 == 2)
			continue;
		for (size_t at = 0; at < len; at += piece)
			read_ahead_hash(a, &shared, (const char *)data + at,
			                piece);
		digest_update(&direct, data, len);
		if (i % 50 != 3)
			continue;
		read_ahead_hash(a, &shared, other, sizeof(other));
		digest_update(&direct, other, sizeof(other));
	}
	read_ahead_hash_wait(a);
	assert_int_equal(digest_final(&shared, got, &e), 0);
	assert_int_equal(digest_final(&direct, want, &e), 0);
	assert_memory_equal(got, want, DIGEST_LEN);
	read_ahead_free(a);
	digest_clear(&shared);
	digest_clear(&direct);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(returns_blocks_in_order),
		cmocka_unit_test(an_error_follows_earlier_blocks),
		cmocka_unit_test(hashes_in_order),
		cmocka_unit_test(can_be_freed_at_any_point),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
