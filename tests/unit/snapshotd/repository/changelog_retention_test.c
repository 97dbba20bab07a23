/* changelog_retention_test.c - which change log files are kept. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "backup/archive/name.h"
#include "backup/changelog/changelog_format.h"
#include "backup/store/local_store.h"
#include "snapshotd/repository/changelog_retention.h"
#include "tests/unit/support/tempdir.h"

enum { NOW = 1000000, H = 3600, GAP = 24 * H };

static struct retention_entry taken(int64_t ago, bool keep, enum verdict v)
{
	return (struct retention_entry){ .time = NOW - ago, .keep = keep,
	                                 .verdict = v };
}

static int64_t end(const struct prune_plan *plan, int64_t keep_s,
                   int64_t gap_s)
{
	return changelog_retention_end(plan, NOW, keep_s, gap_s);
}

static void keeps_what_the_window_needs(void **)
{
	struct retention_entry all[] = {
		taken(90 * H, false, VERDICT_VERIFIED), /* pruned now */
		taken(48 * H, true, VERDICT_VERIFIED),
		taken(36 * H, true, VERDICT_VERIFIED),
		taken(30 * H, true, VERDICT_UNPROVEN),
		taken(20 * H, true, VERDICT_VERIFIED),
		taken(60, true, VERDICT_VERIFIED),
	};
	const struct prune_plan plan = { .entries = all, .count = 6 };

	/* Restoring to 24 hours ago needs the snapshot from 36 hours ago. */
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 36 * H);
	assert_int_equal(end(&plan, 20 * H, GAP), NOW - 20 * H);
	/* Nothing before the oldest snapshot can be restored. */
	assert_int_equal(end(&plan, 99 * H, GAP), NOW - 48 * H);
	assert_int_equal(end(&plan, 0, GAP), NOW - 48 * H);
	/* A file that may still be written is kept. */
	assert_int_equal(end(&plan, 30, GAP), NOW - 300);
	all[2].foreign = true;
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 48 * H);
}

static void exempt_snapshot_does_not_keep_change_log(void **)
{
	struct retention_entry all[] = {
		taken(200 * H, true, VERDICT_VERIFIED), /* a named snapshot */
		taken(12 * H, true, VERDICT_VERIFIED),
	};
	struct prune_plan plan = { .entries = all, .count = 2 };

	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 12 * H);
	/* It does if snapshots are that rare, or if it is the newest. */
	assert_int_equal(end(&plan, 24 * H, 190 * H),
	                 NOW - 200 * H);
	plan.count = 1;
	assert_int_equal(end(&plan, 24 * H, GAP),
	                 NOW - 200 * H);
}

static void outage_does_not_shorten_the_window(void **)
{
	struct retention_entry all[] = {
		taken(60 * H, true, VERDICT_VERIFIED),
		taken(0, true, VERDICT_VERIFIED),
		taken(36 * H, true, VERDICT_UNPROVEN),
	};
	struct prune_plan plan = { .entries = all, .count = 3, .pause_s = GAP };
	const struct retention_rules rules = { .count = 2 };
	struct err e = ERR_INIT;

	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 60 * H);
	/* No snapshot at all was taken in between. */
	plan.count = 2;
	assert_int_equal(retention_plan(all, 2, &rules, NOW, &plan.sum, &e), 0);
	assert_int_equal(end(&plan, 24 * H, GAP), NOW - 60 * H);
}

static void keeps_all_without_a_snapshot(void **)
{
	struct retention_entry all[] = { taken(H, true, VERDICT_UNPROVEN) };
	const struct prune_plan plan = { .entries = all, .count = 1 };

	assert_true(end(&plan, H, GAP) == INT64_MIN);
}

static struct catalog_entry snapshot(int64_t ago, uint64_t revision)
{
	struct catalog_entry en = {
		.kind = CATALOG_ARCHIVE, .ours = true, .node = "m",
		.verdict = VERDICT_VERIFIED,
		.cluster_id = 7, .timeline = { 1, 1 },
		.taken = NOW - ago, .mtime = NOW - ago, .revision = revision,
	};

	name_make(en.name, en.taken, "m", revision);
	return en;
}

static struct settings settings = {
	.interval_hours = 12, .changes_ms = 24 * H * 1000,
};
static bool lacks_space;
static int64_t needed_from;

/* Prune a snapshot directory in which a window of a day starts from revision
 * 200, 30 hours ago. Return true if a log with these times and this start is
 * deleted. */
static bool is_pruned(int64_t begun_ago, int64_t written_ago, uint64_t after)
{
	struct catalog_entry all[] = {
		{ .kind = CATALOG_HELPER, .mtime = NOW - written_ago },
		snapshot(80 * H, 50), snapshot(68 * H, 60),
		snapshot(42 * H, 100),
		snapshot(30 * H, 200), snapshot(0, 300),
	};
	const struct settings s = settings;
	const struct prune_plan_input in = {
		.settings = &s, .trusts_clock = true,
		.rules = &(struct retention_rules){ .age_ms = 72 * H * 1000 },
		.list = &(struct catalog){ all, 6 }, .now = NOW,
		.lacks_space = lacks_space,
	};
	unsigned char head[CHANGELOG_FORMAT_HEAD];
	const struct store_bytes bytes = { .data = head, .len = sizeof(head) };
	struct err e = ERR_INIT;
	struct prune_plan plan;
	struct store *dir;
	uint64_t n = 0;

	name_make(all->name, NOW - begun_ago, "m", after + 1);
	(void)sprintf(all->name + name_stem(all->name), NAME_CHANGES);
	changelog_format_put_head(&(struct changelog_format_head){
		.cluster_id = 7, .chain = 1, .after = after,
		.timeline = { 1, 1 },
	}, head);
	assert_int_equal(local_store_open(&dir, tempdir, &e), 0);
	assert_int_equal(store_append(dir, all->name, &bytes, &e), 0);
	assert_int_equal(prune_plan_make(&plan, &in, &e), 0);
	assert_int_equal(changelog_retention_own_end(&s, &plan, &needed_from,
	                                             &e), 0);
	assert_int_equal(changelog_retention_remove(&s, dir, &plan, &n, &e), 0);
	prune_plan_clear(&plan);
	store_close(dir);
	return n > 0;
}

static void slow_clock_does_not_expire_logs(void **)
{
	assert_false(is_pruned(201 * H, 200 * H, 250));
	assert_true(is_pruned(201 * H, 200 * H, 150));
	/* The clock was set back while the file was open. */
	assert_false(is_pruned(30 * H + 60, 200 * H, 190));
	assert_true(is_pruned(40 * H, 200 * H, 110));
	/* An idle etcd stays at one revision. */
	assert_true(is_pruned(36 * H, 35 * H, 200));
}

static void only_the_default_window_gives_way(void **)
{
	settings.changes_ms = 72 * H * 1000;
	settings.is_default_window = true;
	/* The expired snapshot that starts the window is kept. */
	assert_false(is_pruned(80 * H, 79 * H, 49));
	/* Only the copies after the oldest remaining one are repaired. */
	assert_in_range(NOW - needed_from, 79 * H, 80 * H);
	assert_false(is_pruned(20 * H, 19 * H, 250));
	assert_int_equal(NOW - needed_from, 30 * H);
	lacks_space = true;
	assert_true(is_pruned(80 * H, 79 * H, 48));
	assert_true(is_pruned(40 * H, 39 * H, 110));
	assert_false(is_pruned(30 * H, 29 * H, 200));
	settings.is_default_window = false;
	assert_false(is_pruned(40 * H, 39 * H, 111));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeps_what_the_window_needs),
		cmocka_unit_test(
			exempt_snapshot_does_not_keep_change_log),
		cmocka_unit_test(outage_does_not_shorten_the_window),
		cmocka_unit_test(keeps_all_without_a_snapshot),
		cmocka_unit_test_setup_teardown(slow_clock_does_not_expire_logs,
		                                tempdir_make, tempdir_remove),
		cmocka_unit_test_setup_teardown(
			only_the_default_window_gives_way, tempdir_make,
			tempdir_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
