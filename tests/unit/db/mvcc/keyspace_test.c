/* keyspace_test.c - tests removing the rows that two views share. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "db/mvcc/keyspace.h"

enum { REVISIONS = 60, ROUNDS = 500, ROWS = REVISIONS * 2, LEN = 8 };

static uint64_t state = 17;

static uint64_t draw(uint64_t below)
{
	state = state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (state >> 33) % below;
}

struct side {
	struct keyspace_item items[ROWS], all[ROWS];
	struct keyspace v;
	size_t n;
};

static void take(struct side *s, unsigned char *row)
{
	s->all[s->n] = s->items[s->n] = (struct keyspace_item){
		.record = row, .len = LEN,
	};
	s->n++;
}

static bool has(const struct keyspace_item *items, size_t n,
                const unsigned char *row)
{
	for (size_t i = 0; i < n; i++)
		if (memcmp(items[i].record, row, LEN) == 0)
			return true;
	return false;
}

/* Rows unique to one view are kept in order, and every dropped row was in both.
 * With one row per revision, all common rows are dropped. */
static void check(const struct side *s, const struct side *other, bool single)
{
	size_t kept = 0;

	for (size_t i = 0; i < s->n; i++) {
		const unsigned char *row = s->all[i].record;
		bool both = has(other->all, other->n, row);

		if (kept < s->v.count && s->items[kept].record == row) {
			assert_false(single && both);
			kept++;
		} else {
			assert_true(both);
		}
	}
	assert_int_equal(kept, s->v.count);
}

static void common_rows_are_dropped(void **)
{
	static unsigned char rows[ROWS][2][LEN];

	for (int round = 0; round < ROUNDS; round++) {
		struct side a = { .n = 0 }, b = { .n = 0 };
		size_t each = 1 + draw(2), n = draw(REVISIONS) * each;

		for (size_t i = 0; i < n; i++) {
			const unsigned char row[LEN] = {
				0x0a, 1, (unsigned char)i,
				0x18, (unsigned char)(1 + i / each), 0x2a, 1,
			};

			memcpy(rows[i][0], row, LEN);
			memcpy(rows[i][1], row, LEN);
			rows[i][1][LEN - 1] = draw(4) == 0;
			if (draw(4) != 0)
				take(&a, rows[i][0]);
			if (draw(4) != 0)
				take(&b, rows[i][1]);
		}
		a.v = (struct keyspace){ .items = a.items, .count = a.n };
		b.v = (struct keyspace){ .items = b.items, .count = b.n };
		keyspace_drop_same(&a.v, &b.v);
		check(&a, &b, each == 1);
		check(&b, &a, each == 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(common_rows_are_dropped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
