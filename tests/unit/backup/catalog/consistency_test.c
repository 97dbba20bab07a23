/* consistency_test.c - tests for comparing a snapshot with member hashes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/catalog/consistency.h"

static struct db_check im;

/* A database whose HashKV at 17 is known for two compactions. */
static int load(const char *name)
{
	static unsigned char data[256 << 10];
	struct err e = ERR_INIT;
	char cmd[128];
	size_t len;
	FILE *f;

	(void)snprintf(cmd, sizeof(cmd), "zcat tests/data/etcd/%s.db.gz", name);
	f = popen(cmd, "r");
	len = fread(data, 1, sizeof(data), f) - 32;
	im = (struct db_check)DB_CHECK_INIT;
	return pclose(f) != 0 ||
	       db_check_open(&im, len, true, "/tmp", &e) < 0 ||
	       db_check_feed(&im, data, len, &e) < 0 ||
	       db_check_finish(&im, &e) < 0;
}

static enum verdict judge(struct consistency_member *m, size_t n, uint64_t rev)
{
	enum verdict v;
	struct err e = ERR_INIT;

	assert_int_equal(consistency_compare(&im, rev, m, n, &v, &e), 0);
	return v;
}

static void equal_on_all_is_verified(void **)
{
	struct consistency_member m[] = {
		{ .responded = true, .hash = 84752913u,
		  .compact_revision = -1 },
		{ .responded = true, .hash = 2535833480u,
		  .compact_revision = 16 },
	};

	assert_int_equal(load("hk-3.5.30-0"), 0);
	assert_int_equal(judge(m, 2, 17), VERDICT_VERIFIED);
	assert_int_equal(judge(m, 0, 17), VERDICT_UNPROVEN);
	m[1].responded = false;
	(void)strcpy(m[1].why, "no answer");
	assert_int_equal(judge(m, 2, 17), VERDICT_UNPROVEN);
	assert_string_equal(m[1].why, "no answer");
	db_check_close(&im);
}

static void different_is_named(void **)
{
	struct consistency_member m[] = {
		{ .responded = true, .hash = 84752913u,
		  .compact_revision = -1 },
		{ .responded = true, .hash = 5, .compact_revision = -1 },
		{ .responded = false, .why = "down" },
	};

	assert_int_equal(load("hk-3.5.30-0"), 0);
	assert_int_equal(judge(m, 3, 17), VERDICT_DIVERGED);
	assert_int_equal(m[0].result, MANIFEST_EQUAL);
	assert_int_equal(m[1].result, MANIFEST_DIFFERENT);
	assert_int_equal(m[2].result, MANIFEST_NOT_COMPARED);
	assert_string_equal(m[1].why, "hash 5 differs from the snapshot's hash "
	                    "84752913 at revision 17");
	m[1].inexact = true;
	assert_int_equal(judge(m, 3, 17), VERDICT_UNPROVEN);
	assert_string_equal(m[1].why,
	                    "the member cannot hash this exact revision "
	                    "(compact revision: member -1, snapshot -1)");
	db_check_close(&im);
}

static void a_majority_outvotes_a_different_member(void **)
{
	struct consistency_member m[] = {
		{ .responded = true, .hash = 5, .compact_revision = -1 },
		{ .responded = true, .hash = 84752913u,
		  .compact_revision = -1 },
		{ .responded = true, .hash = 84752913u,
		  .compact_revision = -1 },
		{ .responded = false, .why = "down" },
	};

	assert_int_equal(load("hk-3.5.30-0"), 0);
	assert_int_equal(judge(m, 3, 17), VERDICT_VERIFIED);
	assert_int_equal(m[0].result, MANIFEST_DIFFERENT);
	/* Half of the members are not a quorum. */
	assert_int_equal(judge(m, 2, 17), VERDICT_DIVERGED);
	assert_int_equal(judge(m, 4, 17), VERDICT_DIVERGED);
	db_check_close(&im);
}

static void incomparable_compactions(void **)
{
	struct consistency_member m = {
		.responded = true, .hash = 987427458u, .compact_revision = -1,
	};

	assert_int_equal(load("hk-3.5.30-1"), 0);
	assert_int_equal(judge(&m, 1, 16), VERDICT_UNPROVEN);
	assert_string_equal(m.why,
	                    "the member's hash is for an earlier compaction "
	                    "(compact revision: member -1, snapshot 16)");
	db_check_close(&im);
	assert_int_equal(load("hk-3.5.30-3"), 0);
	m.compact_revision = 30;
	assert_int_equal(judge(&m, 1, 24), VERDICT_UNPROVEN);
	db_check_close(&im);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(equal_on_all_is_verified),
		cmocka_unit_test(different_is_named),
		cmocka_unit_test(a_majority_outvotes_a_different_member),
		cmocka_unit_test(incomparable_compactions),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
