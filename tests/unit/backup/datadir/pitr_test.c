/* pitr_test.c - recovery targets, and archives with a replaced database. */
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "backup/archive/archive_in.h"
#include "backup/archive/archive_out.h"
#include "backup/datadir/pitr.h"
#include "backup/datadir/pitr_archive.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/clock.h"
#include "util/files/file.h"

enum { DB = 3 * 4096 };

static int make_base(void)
{
	static char db[DB] = "old";
	const struct tar_entry p = { .role = TAR_ENTRY_DATABASE, .size = DB,
	                             .mode = 0600 };
	struct atomic_file st = ATOMIC_FILE_INIT;
	struct snapshot_writer *s = NULL;
	struct err e = ERR_INIT;
	int fd;

	assert_int_equal(atomic_file_open(&st, tempdir, "base", 0600, &e), 0);
	assert_int_equal(archive_out_new(&s, &st, 1, 0, &e), 0);
	assert_int_equal(snapshot_writer_begin(s, &p, &e), 0);
	assert_int_equal(snapshot_writer_write(s, db, DB, &e), 0);
	assert_int_equal(snapshot_writer_end(s, &e), 0);
	assert_int_equal(
		snapshot_writer_whole(s, TAR_ENTRY_STATE, 0, "keys", 4, &e), 0);
	assert_int_equal(snapshot_writer_finish(s, "{}", 2, &e), 0);
	assert_int_equal(atomic_file_publish(&st, &e), 0);
	snapshot_writer_free(s);
	atomic_file_close(&st);
	fd = open(tempdir_path("base"), O_RDONLY | O_CLOEXEC);
	assert_true(fd >= 0);
	return fd;
}

static void keeps_all_but_the_database(void **state)
{
	static char db[2 * DB + 32] = "new";
	struct archive_in *a = NULL;
	struct buf text = BUF_INIT(1 << 20);
	struct err e = ERR_INIT;
	const struct tar_entry *p;
	int base = make_base(), whole = -1, seen = 0;
	int fd = open(tempdir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	(void)state;
	assert_int_equal(file_write_at(fd, db, sizeof(db), 0), 0);
	assert_int_equal(pitr_archive_make(base, fd, &whole, &e), 0);
	assert_int_equal(archive_in_open(&a, whole, &e), 0);
	for (;;) {
		assert_int_equal(archive_in_next(a, &p, &e), 0);
		if (p == NULL)
			break;
		buf_clear(&text);
		assert_int_equal(archive_in_slurp(a, &text, &e), 0);
		seen += p->role == TAR_ENTRY_DATABASE &&
		        text.len == sizeof(db) && strcmp(text.data, "new") == 0;
		seen += p->role == TAR_ENTRY_STATE &&
		        strcmp(text.data, "keys") == 0;
		assert_int_not_equal(p->role, TAR_ENTRY_MANIFEST);
	}
	assert_int_equal(seen, 2);
	archive_in_close(a);
	buf_close(&text);
	(void)close(base);
	(void)close(whole);
	(void)close(fd);
}

static void a_relative_time_can_be_fixed(void **state)
{
	struct recovery_points_request first, second;
	struct pitr m = { .at = "10m" };
	char text[TIME_PARSE_TEXT];
	struct err e = ERR_INIT;

	(void)state;
	assert_int_equal(pitr_fix_time(&m, text, &e), 0);
	assert_int_equal(pitr_request(&m, &first, &e), 0);
	clock_pause(5);
	assert_int_equal(pitr_fix_time(&m, text, &e), 0);
	assert_int_equal(pitr_request(&m, &second, &e), 0);
	assert_int_not_equal(first.at_ms, 0);
	assert_int_equal(first.at_ms, second.at_ms);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(keeps_all_but_the_database),
		cmocka_unit_test(a_relative_time_can_be_fixed),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
