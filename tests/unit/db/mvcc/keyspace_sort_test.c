/* keyspace_sort_test.c - tests sorting a view by key. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "db/bolt/page.h"
#include "db/mvcc/keyspace_sort.h"

enum { ITEMS = 300, ROUNDS = 300, KEY_MAX = 400, RECORD = KEY_MAX + 3 };

static uint64_t state = 17;

static uint64_t draw(uint64_t below)
{
	state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (state >> 33) % below;
}

/* Use a small alphabet, including NUL, so that keys share long prefixes. */
static uint32_t make(unsigned char *record, size_t max)
{
	size_t len = 1 + draw(max), lead = draw(2) * draw(len);

	record[0] = 0x0a;
	record[1] = (unsigned char)(0x80 | (len & 0x7f));
	record[2] = (unsigned char)(len >> 7);
	for (size_t i = 0; i < len; i++)
		record[3 + i] = i < lead ? 'a' : (unsigned char)draw(3);
	return (uint32_t)len + 3;
}

static void keys_come_in_order(void **)
{
	unsigned char (*records)[RECORD] = calloc(ITEMS, sizeof(*records));
	struct keyspace_item items[ITEMS];

	assert_non_null(records);
	for (int round = 0; round < ROUNDS; round++) {
		size_t n = draw(ITEMS);
		size_t max = 1 + draw(round % 9 != 0 ? 20 : KEY_MAX);

		for (size_t i = 0; i < n; i++)
			items[i] = (struct keyspace_item){
				.record = records[i],
				.len = make(records[i], max),
			};
		keyspace_sort(items, n);
		for (size_t i = 1; i < n; i++) {
			const struct keyspace_item *a = &items[i - 1],
						   *b = a + 1;

			assert_true(page_key_cmp(a->record + 3, a->len - 3,
			                         b->record + 3, b->len - 3) <=
			            0);
		}
	}
	free(records);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keys_come_in_order),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
