/* store_recent_test.c - which files a listing of a large store may omit. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/name.h"
#include "backup/store/store_recent.h"

enum { DAY = STORE_RECENT_DAY_S, SINCE = 1750000000 };  /* 2025-06-15 */

struct snapshot {
	int named, stored;              /* days after SINCE */
	uint64_t revision;
};

static void add(struct store_list *l, struct snapshot s)
{
	struct store_item *i = &l->items[l->count++];

	name_make(i->name, SINCE + s.named * DAY, "m", s.revision);
	(void)strcat(i->name, ".tar.zst");
	i->mtime = SINCE + s.stored * DAY;
}

static void the_newest_state_is_never_omitted(void **)
{
	static const struct {
		struct snapshot a, b;
		const char *other;
		bool suffices;
	} cases[] = {
		{ { 1, 1, 6 }, { 2, 2, 7 }, "", true },
		{ { 0, 0, 6 }, { 0, 0, 7 }, "", false },        /* one round */
		{ { 0, 0, 6 }, { 9, 0, 7 }, "", false },        /* fast clock */
		{ { 1, 1, 6 }, { -9, 2, 7 }, "", false },       /* slow clock */
		{ { 1, 1, 6 }, { -9, 2, 2 }, "", true },        /* late copy */
		{ { 1, 1, 6 }, { -9, -9, 99 }, "", true },      /* restored */
		{ { 1, 1, 6 }, { 2, 2, 7 },
		  ".20250616T235959Z-since-0.remark", false },
		{ { 1, 1, 6 }, { 2, 2, 7 },
		  ".20250601T235959Z-since-0.remark", true },
	};
	static struct store_item items[STORE_RECENT_FILES];

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct store_list l = { .items = items, .since = SINCE };
		struct store s = { .since = SINCE };

		add(&l, (struct snapshot){ 0, 0, 5 });
		add(&l, cases[i].a);
		add(&l, cases[i].b);
		while (l.count < COUNT(items))
			add(&l, (struct snapshot){ -30, -30, 1 });
		STR_COPY(items[3].name, cases[i].other);
		assert_int_equal(store_recent_filter(&s, &l),
		                 cases[i].suffices);
		assert_int_equal(s.since == SINCE, cases[i].suffices);
		assert_true(l.count <= 4);
		strvec_clear(&s.omitted);
	}
}

static void only_old_dates_and_records_are_skipped(void **)
{
	static const char *const cases[][2] = {
		{ "20240101T000000Z-m-r1.changes", "2025" },
		{ ".20240101T000000Z-m-r1.changes.first", ".2025" },
		{ "20250101T000000Z-m-r1.changes", "20250615T150640Z" },
		{ "20250616T000000Z-m-r1.changes", "" },
		{ "2025-01-01T00:00:00Z_etcd.zip", "" },
		{ ".drills~999999000.remark", ".drills~~" },
		{ ".drills.remark", "" },
	};
	const struct store_list l = {
		.count = STORE_RECENT_FILES, .since = SINCE,
	};
	char after[STORE_NAME_MAX + 1];

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_string_equal(store_recent_skip(&l, cases[i][0], after)
		                    ? after : "", cases[i][1]);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_newest_state_is_never_omitted),
		cmocka_unit_test(only_old_dates_and_records_are_skipped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
