/* old_cluster_test.c - only new revisions of the same cluster show that it
 * still runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "backup/store/local_store.h"
#include "cluster/rebuild/old_cluster.h"
#include "tests/unit/support/tempdir.h"

#define SAMPLES "tests/data/released/6c1e28a/changes/"

enum { UID = 7 };

static struct old_cluster_logs logs;
static struct err e = ERR_INIT;

static void no_notice(const char *line)
{
	fail_msg("%s", line);
}

static void shell(const char *command)
{
	assert_int_equal(setenv("dir", tempdir, 1), 0);
	assert_int_equal(system(command), 0);
}

/* The directory has a snapshot, and a change log without its end. */
static int setup(void **state)
{
	struct backup_set_member *m;

	logs = (struct old_cluster_logs){ .set = NULL };
	assert_int_equal(tempdir_make(state), 0);
	shell("cp " SAMPLES "* $dir && cd $dir && "
	      "truncate -s $(($(cat *.changes | wc -c) / 2)) *.changes");
	assert_int_equal(backup_set_new(&logs.set, tempdir, no_notice, &e), 0);
	m = backup_set_add(logs.set, tempdir, &e);
	assert_int_equal(local_store_open(&m->store, tempdir, &e), 0);
	assert_int_equal(backup_set_list(logs.set, &e), 0);
	for (size_t i = 0; i < logs.set->snapshots.count; i++) {
		struct catalog_entry *en = &logs.set->snapshots.entries[i];

		en->kube_uid_crc = UID;
		if (catalog_is_snapshot(en))
			logs.cluster_id = en->cluster_id;
	}
	return 0;
}

static int teardown(void **state)
{
	old_cluster_clear_logs(&logs);
	backup_set_free(logs.set);
	return tempdir_remove(state);
}

static void expect_growth(int expected)
{
	char node[NAME_NODE_MAX + 1] = "";

	assert_int_equal(old_cluster_read_logs(&logs, &e), 0);
	assert_int_equal(logs.until_ms != 0, expected);
	assert_int_equal(old_cluster_find_growth(&logs, node, &e), 0);
	shell("cp " SAMPLES "*.changes $dir");
	assert_int_equal(old_cluster_find_growth(&logs, node, &e), expected);
	assert_string_equal(node, expected ? "m1" : "");
}

static void finds_new_revisions(void **)
{
	expect_growth(1);
}

static void follows_the_cluster_across_a_restore(void **)
{
	logs.cluster_id++;
	logs.kube_uid_crc = UID;
	expect_growth(1);
}

static void ignores_another_cluster(void **)
{
	logs.cluster_id++;
	logs.kube_uid_crc = UID + 1;
	expect_growth(0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(finds_new_revisions),
		TEST(follows_the_cluster_across_a_restore),
		TEST(ignores_another_cluster),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
