/* recovery_points_test.c - a change log is combined only with a snapshot that
 * it continues, and is verified against the next one. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/archive/trust.h"
#include "backup/changelog/changelog_verify.h"
#include "backup/changelog/recovery_path.h"
#include "backup/changelog/recovery_unusable.h"
#include "backup/store/local_store.h"
#include "backup/verify/verify.h"

/* Snapshots at the revisions 2 and 9 with a change log up to 10, and after a
 * restore a snapshot at revision 3 with a change log up to 8. */
#define SAMPLES "tests/data/released/6c1e28a/restored"

static struct store *store;
static struct catalog catalog;
static struct recovery_points points;
static struct catalog_entry *at_2, *at_9, *restored_at_3;

static struct catalog_entry *snapshot_at(uint64_t revision)
{
	for (size_t i = 0; i < catalog.count; i++)
		if (catalog_is_snapshot(&catalog.entries[i]) &&
		    catalog.entries[i].revision == revision)
			return &catalog.entries[i];
	return NULL;
}

/* The tests edit the catalog before they read the change logs. */
static int setup(void **)
{
	struct err e = ERR_INIT;

	points = (struct recovery_points)RECOVERY_POINTS_INIT;
	if (local_store_open(&store, SAMPLES, &e) < 0 ||
	    catalog_read(&catalog, store, &e) < 0)
		return -1;
	at_2 = snapshot_at(2);
	at_9 = snapshot_at(9);
	restored_at_3 = snapshot_at(3);
	return 0;
}

static int teardown(void **)
{
	recovery_points_clear(&points);
	catalog_clear(&catalog);
	store_close(store);
	return 0;
}

static void read_change_logs(void)
{
	struct err e = ERR_INIT;

	recovery_points_clear(&points);
	points = (struct recovery_points)RECOVERY_POINTS_INIT;
	assert_int_equal(recovery_points_read(&points, store, &catalog, &e), 0);
}

/* Return the snapshot from which `revision` is reached, or NULL. */
static const struct catalog_entry *base_for(uint64_t revision,
                                            const char *timeline)
{
	const struct recovery_points_request w = {
		.revision = revision, .timeline = timeline,
	};
	struct recovery_path path = RECOVERY_PATH_INIT;
	const struct catalog_entry *base = NULL;
	struct err e = ERR_INIT;

	read_change_logs();
	if (recovery_path_find(&points, &w, &path, &e) == 0 && path.count > 0) {
		assert_int_equal(path.parts[0].after, path.base->revision);
		assert_int_equal(path.point.revision, revision);
		base = path.base;
	}
	recovery_path_clear(&path);
	return base;
}

static void starts_at_the_closest_snapshot_of_the_timeline(void **)
{
	assert_ptr_equal(base_for(8, at_2->name), at_2);
	assert_ptr_equal(base_for(9, at_2->name), at_9);
	assert_ptr_equal(base_for(10, NULL), at_9);
	assert_ptr_equal(base_for(8, restored_at_3->name), restored_at_3);
	assert_null(base_for(9, restored_at_3->name));
	assert_null(base_for(11, NULL));
	assert_null(base_for(8, NULL));         /* on both timelines */
}

static void ignores_a_snapshot_of_another_cluster(void **)
{
	at_9->cluster_id = at_2->cluster_id + 1;
	assert_ptr_equal(base_for(10, at_2->name), at_2);
}

static void prefers_a_verified_snapshot_and_skips_a_damaged_one(void **)
{
	at_9->verdict = VERDICT_UNPROVEN;
	assert_ptr_equal(base_for(10, NULL), at_2);
	at_2->verdict = VERDICT_DAMAGED;
	assert_ptr_equal(base_for(10, NULL), at_9);
	at_9->verdict = VERDICT_DAMAGED;
	assert_null(base_for(10, NULL));
}

static void a_window_starts_at_a_usable_snapshot(void **)
{
	struct recovery_points_spans spans;

	read_change_logs();
	recovery_points_spans(&points, &spans);
	assert_int_equal(spans.count, 2);
	assert_true(spans.list[0].from_ms < at_9->taken * 1000);
	at_2->verdict = VERDICT_DAMAGED;
	read_change_logs();
	recovery_points_spans(&points, &spans);
	assert_int_equal(spans.list[0].from_ms, at_9->taken * 1000);
}

static struct changelog_verify verify_from(const struct catalog_entry *base)
{
	struct row_index rows = ROW_INDEX_INIT;
	const struct verify_options o = { .spill_dir = "/tmp", .rows = &rows };
	struct verify_report report = VERIFY_REPORT_INIT;
	struct changelog_verify result;
	struct err e = ERR_INIT;
	int fd;

	read_change_logs();
	assert_int_equal(store_open(store, base->name, &fd, &e), 0);
	assert_int_equal(verify_file(fd, &o, &report, &e), 0);
	assert_int_equal(
		changelog_verify_run(&points, base, &rows, &result, &e), 0);
	verify_clear(&report);
	row_index_close(&rows);
	(void)close(fd);
	return result;
}

static void verifies_the_log_by_the_next_snapshots_hash(void **)
{
	struct changelog_verify result = verify_from(at_2);

	assert_int_equal(result.result, MANIFEST_OK);
	assert_true(result.compared);
	assert_int_equal(result.revisions, 7);

	at_9->hash++;
	result = verify_from(at_2);
	assert_int_equal(result.result, MANIFEST_FAILED);
	assert_non_null(strstr(result.note, "does not reproduce"));
}

static void claims_no_comparison_without_a_next_snapshot(void **)
{
	struct changelog_verify result = verify_from(restored_at_3);

	assert_int_equal(result.result, MANIFEST_OK);
	assert_false(result.compared);
	assert_int_equal(result.revisions, 5);
}

/* Check the newest state as if the listing had refused the log `name`. */
static int check_beside_unsigned(const char *name)
{
	struct recovery_points m = points;
	struct changelog_index_skipped log = {
		.store = store, .last = UINT64_MAX,
	};
	const struct timelines *t = &m.timelines;
	struct err e = ERR_INIT;

	STR_COPY(log.name, name);
	(void)trust_refuse(&log.why, "it is not signed");
	m.changes.skipped = &log;
	m.changes.n_skipped = 1;
	return recovery_unusable_check_newest(&m, t->list[t->count - 1], 8,
	                                      true, &e);
}

static void an_unsigned_log_counts_only_until_it_is_pruned(void **)
{
	const char *present = "20261226T175238Z-n1-r000000000004.changes";
	const char *pruned = "20261226T175239Z-n1-r000000000004.changes";

	read_change_logs();
	assert_int_equal(check_beside_unsigned(present), -1);
	assert_int_equal(check_beside_unsigned(pruned), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(starts_at_the_closest_snapshot_of_the_timeline),
		TEST(ignores_a_snapshot_of_another_cluster),
		TEST(prefers_a_verified_snapshot_and_skips_a_damaged_one),
		TEST(a_window_starts_at_a_usable_snapshot),
		TEST(verifies_the_log_by_the_next_snapshots_hash),
		TEST(claims_no_comparison_without_a_next_snapshot),
		TEST(an_unsigned_log_counts_only_until_it_is_pruned),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
