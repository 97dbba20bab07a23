/* consistency_deferred_test.c - tests for the check by compaction hashes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/verify/consistency_deferred.h"
#include "db/mvcc/db_check.h"
#include "tests/unit/support/tempdir.h"

/* An uncompacted database at revision 17. For its first compaction, at 16,
 * members report the hash 987427458 (tests/data/etcd). */
enum { REVISION = 17, AT = 16 };
#define HASH 987427458u

static int reads;

static int load(struct db_check *im, const char *name)
{
	static unsigned char data[256 << 10];
	struct err e = ERR_INIT;
	char cmd[128];
	size_t len;
	FILE *f;

	(void)snprintf(cmd, sizeof(cmd), "zcat tests/data/etcd/%s.db.gz", name);
	f = popen(cmd, "r");
	len = fread(data, 1, sizeof(data), f) - 32;
	*im = (struct db_check)DB_CHECK_INIT;
	return pclose(f) != 0 || db_check_open(im, len, true, "/tmp", &e) < 0 ||
	       db_check_feed(im, data, len, &e) < 0 ||
	       db_check_finish(im, &e) < 0;
}

static const struct consistency_pending window = {
	.cluster_id = 5, .revision = REVISION, .compaction = -1, .taken = 99,
};

static int setup(void **state)
{
	struct err e = ERR_INIT;
	struct db_check im;
	int rc;

	rc = tempdir_make(state) < 0 || load(&im, "hk-3.5.30-0") != 0;
	if (rc == 0)
		rc = consistency_pending_write(tempdir, "s.tar.zst", &window,
		                               &im.rows, &e);
	db_check_close(&im);
	return rc;
}

static int rows(void *, struct row_index *out, struct err *e)
{
	struct consistency_pending is;

	reads++;
	return consistency_pending_read(tempdir, "s.tar.zst", &is, out, e);
}

/* Three members that first compacted at 16, and again later. */
static struct consistency_deferred *three(void)
{
	static struct consistency_deferred l;

	l = (struct consistency_deferred){ .cluster_id = 5,
		                           .from = AT,
		                           .count = 3 };
	for (size_t i = 0; i < 3; i++) {
		struct consistency_deferred_member *m = &l.members[i];

		(void)snprintf(m->name, sizeof(m->name), "m%zu", i + 1);
		(void)snprintf(m->version, sizeof(m->version), "3.5.30");
		m->count = 1;
		m->kept[0] = (struct etcd_compaction){
			.revision = AT, .before = -1, .hash = HASH,
		};
	}
	reads = 0;
	return &l;
}

static struct sidecar_finding last;     /* of expect() */

static void expect(const struct consistency_deferred *l,
                   const struct consistency_pending *p,
                   enum consistency_deferred_state state, enum verdict verdict,
                   const char *text)
{
	struct sidecar_finding f = { .text = "" };
	struct err e = ERR_INIT;
	enum consistency_deferred_state is;

	assert_int_equal(
		consistency_deferred_judge(l, p, rows, NULL, &is, &f, &e), 0);
	assert_string_equal(f.text, text);
	assert_int_equal(is, state);
	assert_int_equal(f.verdict, verdict);
	last = f;
}

static void equal_on_all_is_verified(void **)
{
	expect(three(), &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_VERIFIED,
	       "equal on all members up to revision 16");
	assert_int_equal(reads, 1);
}

static void names_members_that_differ(void **)
{
	struct consistency_deferred *l = three();

	l->members[1].kept[0].hash = 7;
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_VERIFIED,
	       "different data up to revision 16 on m2");
	assert_int_equal(last.different, 1);
	/* An unreachable member does not hide the difference. */
	l->members[2].count = 0;
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_DIVERGED,
	       "different data up to revision 16 on m2");
	/* Older servers may have a wrong hash from an interruption. */
	(void)strcpy(l->members[1].version, "3.5.9");
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_UNPROVEN,
	       "hash mismatch on m2, which a restart can cause in etcd before "
	       "3.5.10; run 'lifeboat snapshot save --full-compare'");
}

static void waits_for_missing_hashes(void **)
{
	struct consistency_deferred *l = three();

	l->members[2].count = 0;
	expect(l, &window, CONSISTENCY_DEFERRED_WAITS, VERDICT_UNPROVEN,
	       "not compared with m3: it was restarted and has no compaction "
	       "hash");
	(void)strcpy(l->members[2].why, "no answer");
	expect(l, &window, CONSISTENCY_DEFERRED_WAITS, VERDICT_UNPROVEN,
	       "not compared with m3: no answer");
	assert_true(last.quorum);
	/* Without a quorum there is nothing to compare yet. */
	reads = 0;
	l->members[1].count = 0;
	expect(l, &window, CONSISTENCY_DEFERRED_WAITS, VERDICT_UNPROVEN,
	       "not compared with m2: it was restarted and has no compaction "
	       "hash");
	assert_false(last.quorum);
	assert_int_equal(reads, 0);
}

static void ignores_hashes_after_a_restore(void **)
{
	struct consistency_deferred *l = three();

	for (size_t i = 0; i < 3; i++) {
		l->members[i].kept[0].hash = 7;
		l->members[i].revision = REVISION - 1;
	}
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_UNPROVEN,
	       "not compared: etcd has since been restored or lost data");
	/* A member with a higher revision rules out a restore. */
	l->members[2].revision = REVISION;
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_DIVERGED,
	       "different data up to revision 16 on m1, m2, m3");
	/* A single lagging member does not indicate a restore. */
	l->members[1].revision = l->members[2].revision = 0;
	expect(l, &window, CONSISTENCY_DEFERRED_FOUND, VERDICT_DIVERGED,
	       "different data up to revision 16 on m1, m2, m3");
}

/* The hash covers rows that the snapshot has compacted or does not have yet. */
static void needs_a_covered_compaction(void **)
{
	struct consistency_pending later = window, earlier = window;
	struct consistency_deferred *l = three();

	later.compaction = 3;
	expect(l, &later, CONSISTENCY_DEFERRED_WAITS, VERDICT_UNPROVEN, "");
	earlier.revision = 12;
	expect(l, &earlier, CONSISTENCY_DEFERRED_FOUND, VERDICT_UNPROVEN,
	       "not compared: no member still has a compaction hash that "
	       "covers the snapshot");
	later.cluster_id = 6;
	expect(l, &later, CONSISTENCY_DEFERRED_FOUND, VERDICT_UNPROVEN,
	       "not compared: the members now belong to another cluster");
	assert_int_equal(reads, 0);
}

static void reports_a_damaged_rows_file(void **)
{
	struct row_index r = ROW_INDEX_INIT;
	struct err e = ERR_INIT;
	struct consistency_pending is;
	char path[300];
	FILE *f;

	STR_COPY(path, tempdir_path(".s.tar.zst.rows"));
	f = fopen(path, "r+");
	assert_non_null(f);
	(void)fseek(f, 200, SEEK_SET);
	(void)fputc(0x55, f);
	(void)fclose(f);
	assert_int_equal(
		consistency_pending_read(tempdir, "s.tar.zst", &is, &r, &e),
		-1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	assert_non_null(strstr(ERR_TEXT(&e), "checksum mismatch"));
	row_index_close(&r);
	assert_int_equal(truncate(path, 100), 0);
	assert_int_equal(
		consistency_pending_read(tempdir, "s.tar.zst", &is, &r, &e),
		-1);
	assert_non_null(strstr(ERR_TEXT(&e), "the file is truncated"));
	row_index_close(&r);
	consistency_pending_remove(tempdir, "s.tar.zst");
	assert_int_equal(
		consistency_pending_read(tempdir, "s.tar.zst", &is, &r, &e),
		-1);
	assert_int_equal(e.kind, ERR_MISSING);
	row_index_close(&r);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_on_all_is_verified),
		cmocka_unit_test(names_members_that_differ),
		cmocka_unit_test(waits_for_missing_hashes),
		cmocka_unit_test(ignores_hashes_after_a_restore),
		cmocka_unit_test(needs_a_covered_compaction),
		cmocka_unit_test(reports_a_damaged_rows_file),
	};

	return cmocka_run_group_tests(tests, setup, tempdir_remove);
}
