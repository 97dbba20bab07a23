/* keyspace_newest_test.c - tests dropping superseded rows. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>

#include "db/mvcc/keyspace.h"

enum { ITEMS = 200, ROUNDS = 300 };

static uint64_t state = 17;

static uint64_t draw(uint64_t below)
{
	state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (state >> 33) % below;
}

static bool is_newest(const struct keyspace_item *items, size_t n, size_t i)
{
	for (size_t k = i + 1; k < n; k++)
		if (items[k].part == items[i].part)
			return false;
	return !items[i].tombstone;
}

static void one_row_of_each_key_is_left(void **)
{
	struct keyspace_item items[ITEMS], all[ITEMS];
	struct err e = ERR_INIT;

	for (int round = 0; round < ROUNDS; round++) {
		struct keyspace v = { .items = items, .count = draw(ITEMS) };
		size_t n = v.count, left = 0, keys = 1 + draw(50);

		if (n == 0)
			v.items = NULL;
		for (size_t i = 0; i < n; i++)
			all[i] = items[i] = (struct keyspace_item){
				.part = 1 + (draw(keys) << draw(60)),
				.len = (uint32_t)i, .tombstone = draw(4) == 0,
			};
		assert_int_equal(keyspace_newest(&v, &e), 0);
		for (size_t i = 0; i < n; i++)
			if (is_newest(all, n, i))
				assert_int_equal(items[left++].len, i);
		assert_int_equal(v.count, left);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(one_row_of_each_key_is_left),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
