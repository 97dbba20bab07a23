/* extra_snapshot_test.c - when an extra snapshot is taken, and copied. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/archive/name.h"
#include "backup/schedule/extra_snapshot.h"
#include "util/cli/cli_value.h"

#define GIB (UINT64_C(1) << 30)
enum { MINUTE = 60000 };

static void is_due_by_volume_at_a_limited_rate(void **)
{
	static const struct {
		struct extra_snapshot_state s;
		bool is_due;
	} all[] = {
		{ { CLI_VALUE_AUTO, GIB, MINUTE, 1000, false, 1 }, true },
		{ { 0, GIB, MINUTE, 1000, false, 1 }, false },
		{ { CLI_VALUE_AUTO, GIB / 4, MINUTE, 1000, false, 1 }, false },
		{ { CLI_VALUE_AUTO, GIB, MINUTE, 1000, false, GIB }, false },
		{ { CLI_VALUE_AUTO, 2 * GIB, MINUTE, 1000, false, GIB }, true },
		{ { 100, 100, MINUTE, 1000, false, GIB }, true },
		{ { 100, 99, MINUTE, 1000, false, 1 }, false },
		{ { 100, GIB, 9 * MINUTE, 1000, true, 1 }, false },
		{ { 100, GIB, 10 * MINUTE, 1000, true, 1 }, true },
		{ { 100, GIB, 49 * MINUTE, MINUTE, false, 1 }, false },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (extra_snapshot_is_due(&all[i].s) != all[i].is_due)
			fail_msg("row %zu", i);
}

static struct catalog_entry file(uint64_t revision, bool is_log)
{
	struct catalog_entry en = {
		.kind = is_log ? CATALOG_HELPER : CATALOG_ARCHIVE, .size = 10,
		.verdict = is_log ? VERDICT_NOT_CHECKED : VERDICT_VERIFIED,
		.ours = !is_log, .node = "m", .taken = (int64_t)revision,
		.revision = is_log ? 0 : revision,
	};

	name_make(en.name, en.taken, "m", revision);
	(void)strcat(en.name, is_log ? NAME_CHANGES : ".tar.zst");
	return en;
}

static struct catalog_entry files[7];

/* The destination has the first `copied` files. */
static bool is_copied(size_t i, size_t copied)
{
	return extra_snapshot_is_worth_copying(
		&files[i], &(struct catalog){ files, COUNT(files) },
		&(struct catalog){ files, copied });
}

static void is_copied_only_if_that_saves_traffic(void **)
{
	for (size_t i = 0; i < COUNT(files); i++)
		files[i] = file(100 * (i + 1), i != 1 && i < 5);
	files[5].is_extra = files[6].is_extra = true;
	assert_true(is_copied(6, 5));
	assert_false(is_copied(5, 5));  /* there is a newer one */
	assert_false(is_copied(6, 4));  /* a log is waiting */
	assert_false(is_copied(6, 6));  /* it has a recent snapshot */
	assert_false(is_copied(6, 1));
	files[6].size = 16;
	assert_false(is_copied(6, 5));
	files[6].size = 15;
	assert_true(is_copied(6, 5));
	files[5].is_extra = false;      /* a regular one is waiting */
	assert_false(is_copied(6, 5));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(is_due_by_volume_at_a_limited_rate),
		cmocka_unit_test(is_copied_only_if_that_saves_traffic),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
