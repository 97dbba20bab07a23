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
#include "backup/datadir/pitr.h"
#include "backup/datadir/pitr_run.h"
#include "tests/unit/support/tempdir.h"
#include "util/base/clock.h"
#include "util/files/file.h"

enum { DB = 777 * 4096 };

static void packs_the_database_and_the_state(void **)
{
	static char db[DB] = "new";
	struct archive_in *a = NULL;
	struct buf text = BUF_INIT(2 * DB);
	struct err e = ERR_INIT;
	const struct tar_entry *p;
	struct buf parts[TAR_ENTRY_OTHER] = {
		[TAR_ENTRY_STATE] = BUF_INIT(BUF_MAX_LINE),
	};
	int whole = -1, seen = 0;
	int fd = open(tempdir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	assert_int_equal(file_write_at(fd, db, sizeof(db), 0), 0);
	buf_puts(&parts[TAR_ENTRY_STATE], "keys");
	assert_int_equal(pitr_archive_make(parts, fd, &whole, &e), 0);
	assert_in_range(lseek(whole, 0, SEEK_END), 1, DB / 10);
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
	buf_close(&parts[TAR_ENTRY_STATE]);
	(void)close(whole);
	(void)close(fd);
}

static void a_relative_time_can_be_fixed(void **)
{
	struct recovery_points_request first, second;
	struct pitr m = { .at = "10m" };
	char text[CLOCK_TEXT];
	struct err e = ERR_INIT;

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
		cmocka_unit_test(packs_the_database_and_the_state),
		cmocka_unit_test(a_relative_time_can_be_fixed),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
