/* data_dir_layout_test.c - a data directory is published completely or not at
 * all. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "backup/datadir/data_dir_layout.h"
#include "tests/unit/support/tempdir.h"

/* Build the directories of a single member, but do not publish them. */
static void build(struct data_dir_layout *l, const char *data, const char *wal)
{
	struct initial_cluster m = INITIAL_CLUSTER_INIT;
	const struct initial_cluster_one *self;
	struct err e = ERR_INIT;

	assert_int_equal(
		initial_cluster_parse(&m, "a=http://a:2380", "token", &e), 0);
	assert_int_equal(
		initial_cluster_self(&m, "a", "http://a:2380", &self, &e), 0);
	assert_int_equal(data_dir_layout_open(l, data, wal, &e), 0);
	assert_int_equal(write(l->db, "database", 8), 8);
	assert_int_equal(data_dir_layout_write_raft(l, &m, self, &e), 0);
	initial_cluster_close(&m);
}

static bool exists(const char *name)
{
	return access(tempdir_path(name), F_OK) == 0;
}

static void assert_mode(const char *name, mode_t want)
{
	struct stat st;

	assert_int_equal(stat(tempdir_path(name), &st), 0);
	assert_int_equal(st.st_mode & 07777, want);
}

#define LOG "0000000000000000-0000000000000000.wal"

static void a_data_dir_appears_atomically(void **)
{
	struct data_dir_layout l = DATA_DIR_LAYOUT_INIT;
	struct err e = ERR_INIT;

	build(&l, tempdir_path("one"), NULL);
	assert_false(exists("one"));
	assert_int_equal(data_dir_layout_publish(&l, &e), 0);
	data_dir_layout_close(&l);
	assert_mode("one", 0700);
	assert_mode("one/member", 0700);
	assert_mode("one/member/snap/db", 0600);
	assert_mode("one/member/wal/" LOG, 0600);
	assert_true(exists("one/member/snap/0000000000000001-"
	                   "0000000000000001.snap"));
}

static void an_unpublished_dir_is_removed(void **)
{
	struct data_dir_layout l = DATA_DIR_LAYOUT_INIT;

	build(&l, tempdir_path("two"), NULL);
	data_dir_layout_close(&l);
	assert_false(exists("two"));
	assert_false(exists(".two.lifeboat-part"));
}

/* etcd must not be able to start before the WAL is in place. */
static void a_separate_wal_is_published_before_the_database(void **)
{
	struct data_dir_layout l = DATA_DIR_LAYOUT_INIT,
			       again = DATA_DIR_LAYOUT_INIT;
	struct err e = ERR_INIT;
	char data[128], wal[128];

	(void)strcpy(data, tempdir_path("data"));
	(void)strcpy(wal, tempdir_path("log"));
	build(&l, data, wal);
	/* Simulate a run that was killed between the two renames. */
	assert_int_equal(atomic_dir_publish(&l.data, &e), 0);
	data_dir_layout_close(&l);
	assert_true(exists("data/member/snap/db.lifeboat-part"));
	assert_false(exists("data/member/snap/db"));
	assert_false(exists("log"));

	build(&again, data, wal);
	assert_int_equal(data_dir_layout_publish(&again, &e), 0);
	data_dir_layout_close(&again);
	assert_true(exists("log/" LOG));
	assert_true(exists("data/member/snap/db"));
	assert_false(exists("data/member/snap/db.lifeboat-part"));
	assert_false(exists("data/member/snap/wal.lifeboat-part"));
	assert_false(exists("data/member/wal"));
}

static void a_dir_with_files_is_left_alone(void **)
{
	struct data_dir_layout l = DATA_DIR_LAYOUT_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(mkdir(tempdir_path("full"), 0700), 0);
	assert_int_equal(mkdir(tempdir_path("full/member"), 0700), 0);
	assert_int_equal(
		data_dir_layout_open(&l, tempdir_path("full"), NULL, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	data_dir_layout_close(&l);
	assert_true(exists("full/member"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_data_dir_appears_atomically),
		cmocka_unit_test(an_unpublished_dir_is_removed),
		cmocka_unit_test(
			a_separate_wal_is_published_before_the_database),
		cmocka_unit_test(a_dir_with_files_is_left_alone),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
