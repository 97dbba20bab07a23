/* changelog_retention_test.c - which change log files are kept. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "snapshotd/work/changelog_retention.h"

enum { NOW = 1000000, H = 3600, GAP = 24 * H };

static struct retention_entry taken(int64_t ago, _Bool keep, enum verdict v)
{
	return (struct retention_entry){ .time = NOW - ago, .keep = keep,
	                                 .verdict = v };
}

static int64_t end(const struct prune_plan *plan, int64_t keep_s,
                   int64_t gap_s)
{
	return changelog_retention_end(plan, NOW, keep_s, gap_s);
}

static void keeps_what_the_window_needs(void **state)
{
	struct retention_entry all[] = {
		taken(90 * H, 0, VERDICT_VERIFIED),     /* pruned now */
		taken(48 * H, 1, VERDICT_VERIFIED),
		taken(36 * H, 1, VERDICT_VERIFIED),
		taken(30 * H, 1, VERDICT_UNPROVEN),
		taken(20 * H, 1, VERDICT_VERIFIED),
		taken(60, 1, VERDICT_VERIFIED),
	};
	const struct prune_plan plan = { .entries = all, .count = 6 };

	(void)state;
	/* Restoring to 24 hours ago needs the snapshot from 36 hours ago. */
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 36 * H);
	assert_int_equal(end(&plan, 20 * H, GAP), NOW - 20 * H);
	/* Nothing before the oldest snapshot can be restored. */
	assert_int_equal(end(&plan, 99 * H, GAP), NOW - 48 * H);
	assert_int_equal(end(&plan, 0, GAP), NOW - 48 * H);
	/* A file that may still be written is kept. */
	assert_int_equal(end(&plan, 30, GAP), NOW - 300);
	all[2].foreign = 1;
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 48 * H);
}

static void exempt_snapshot_does_not_keep_change_log(void **state)
{
	struct retention_entry all[] = {
		taken(200 * H, 1, VERDICT_VERIFIED),    /* a named snapshot */
		taken(12 * H, 1, VERDICT_VERIFIED),
	};
	struct prune_plan plan = { .entries = all, .count = 2 };

	(void)state;
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 12 * H);
	/* It does if snapshots are that rare, or if it is the newest. */
	assert_int_equal(end(&plan, 24 * H, 190 * H),
	                 NOW - 200 * H);
	plan.count = 1;
	assert_int_equal(end(&plan, 24 * H, GAP),
	                 NOW - 200 * H);
}

static void outage_does_not_shorten_the_window(void **state)
{
	struct retention_entry all[] = {
		taken(60 * H, 1, VERDICT_VERIFIED),
		taken(0, 1, VERDICT_VERIFIED),
		taken(36 * H, 1, VERDICT_UNPROVEN),
	};
	struct prune_plan plan = { .entries = all, .count = 3, .pause_s = GAP };
	const struct retention_rules rules = { .count = 2 };
	struct err e = ERR_INIT;

	(void)state;
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 60 * H);
	/* No snapshot at all was taken in between. */
	plan.count = 2;
	assert_int_equal(retention_plan(all, 2, &rules, NOW, &plan.sum, &e), 0);
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 60 * H);
}

static void keeps_all_without_a_snapshot(void **state)
{
	struct retention_entry all[] = { taken(H, 1, VERDICT_UNPROVEN) };
	const struct prune_plan plan = { .entries = all, .count = 1 };

	(void)state;
	assert_true(end(&plan, H, GAP) == INT64_MIN);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeps_what_the_window_needs),
		cmocka_unit_test(
			exempt_snapshot_does_not_keep_change_log),
		cmocka_unit_test(outage_does_not_shorten_the_window),
		cmocka_unit_test(keeps_all_without_a_snapshot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
