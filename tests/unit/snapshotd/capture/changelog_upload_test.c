/* changelog_upload_test.c - what is uploaded again, and when. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "snapshotd/capture/changelog_upload.h"

static void last_upload_is_found_after_the_clock_was_set_back(void **)
{
	struct store_item items[] = {
		{ "20200101T000000Z-a-r000000000200.changes", .mtime = 20 },
		{ "20260101T000000Z-a-r000000000100.changes", .mtime = 10 },
		{ "20260102T000000Z-a-r000000000300.tar.zst", .mtime = 40 },
		{ "20260102T000000Z-b-r000000000300.changes", .mtime = 40 },
	};
	const struct store_list l = { .items = items, .count = 4 };

	assert_ptr_equal(changelog_upload_last_written(&l, "a"), items[0].name);
	items[1].mtime = 20;
	assert_ptr_equal(changelog_upload_last_written(&l, "a"), items[0].name);
	/* A restore has lowered the revision. */
	items[1].mtime = 30;
	assert_ptr_equal(changelog_upload_last_written(&l, "a"), items[1].name);
	assert_null(changelog_upload_last_written(&l, "c"));
}

static void turns_divide_the_interval_evenly(void **)
{
	for (int64_t now = 1795154400000; now < 1795154420000; now += 137)
		for (unsigned turn = 0; turn < 3; turn++) {
			const int64_t wait =
				changelog_upload_turn_ms(now, 10000, turn, 3);

			assert_in_range(wait, 1, 10000);
			assert_int_equal((now + wait) % 10000, turn * 3333);
		}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(
			last_upload_is_found_after_the_clock_was_set_back),
		cmocka_unit_test(turns_divide_the_interval_evenly),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
