/* atomic_file_test.c - tests atomic file replacement. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <cmocka.h>

#include "tests/unit/support/tempdir.h"
#include "util/files/atomic_file.h"


static void publishes_atomically(void **)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&s, tempdir, "a", 0600, &e), 0);
	assert_int_equal(atomic_file_write(&s, "hello", 5, &e), 0);
	assert_int_equal(access(tempdir_path("a"), F_OK), -1);
	assert_int_equal(access(tempdir_path(".a.part"), F_OK), 0);
	assert_int_equal(atomic_file_publish(&s, &e), 0);
	atomic_file_close(&s);
	assert_int_equal(access(tempdir_path("a"), F_OK), 0);
	assert_int_equal(access(tempdir_path(".a.part"), F_OK), -1);
}

static void unpublished_bytes_vanish(void **)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&s, tempdir, "b", 0600, &e), 0);
	assert_int_equal(atomic_file_write(&s, "x", 1, &e), 0);
	atomic_file_close(&s);
	atomic_file_close(&s);
	assert_int_equal(access(tempdir_path("b"), F_OK), -1);
	assert_int_equal(access(tempdir_path(".b.part"), F_OK), -1);
}

static void publish_as_refuses_an_existing_name(void **)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(atomic_file_open(&s, tempdir, "tmp", 0600, &e), 0);
	assert_int_equal(atomic_file_publish_as(&s, "c", &e), 0);
	atomic_file_close(&s);
	assert_int_equal(atomic_file_open(&s, tempdir, "tmp", 0600, &e), 0);
	assert_int_equal(atomic_file_publish_as(&s, "c", &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e), "'c' already exists");
	atomic_file_close(&s);
}

/* Simulate a run that was killed after publishing with a hard link. */
static void a_leftover_may_be_a_published_file(void **)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct err e = ERR_INIT;
	struct stat st;
	char from[128];

	assert_int_equal(atomic_file_open(&s, tempdir, "tmp", 0600, &e), 0);
	assert_int_equal(atomic_file_write(&s, "whole", 5, &e), 0);
	assert_int_equal(atomic_file_publish_as(&s, "d", &e), 0);
	atomic_file_close(&s);
	STR_COPY(from, tempdir_path("d"));
	assert_int_equal(link(from, tempdir_path(".tmp.part")), 0);
	assert_int_equal(atomic_file_open(&s, tempdir, "tmp", 0600, &e), 0);
	assert_int_equal(stat(from, &st), 0);
	assert_int_equal(st.st_size, 5);
	assert_int_equal(st.st_nlink, 1);
	atomic_file_close(&s);
}

static void refuses_bad_names(void **)
{
	struct atomic_file s = ATOMIC_FILE_INIT;
	struct err e = ERR_INIT;
	char longer[ATOMIC_FILE_NAME_MAX + 2];

	(void)memset(longer, 'n', sizeof(longer) - 1);
	longer[sizeof(longer) - 1] = '\0';
	assert_int_equal(atomic_file_open(&s, tempdir, longer, 0600, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_int_equal(atomic_file_open(&s, tempdir, "../x", 0600, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "invalid file name '../x'");
	assert_int_equal(atomic_file_open(&s, "/nonexistent", "x", 0600, &e),
	                 -1);
	assert_string_equal(ERR_TEXT(&e),
	                    "cannot open directory '/nonexistent': No "
	                    "such file or directory");
	atomic_file_close(&s);
	assert_true(atomic_file_is_leftover(".x.part"));
	assert_false(atomic_file_is_leftover("x.part"));
	assert_false(atomic_file_is_leftover(".part"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(publishes_atomically),
		cmocka_unit_test(unpublished_bytes_vanish),
		cmocka_unit_test(publish_as_refuses_an_existing_name),
		cmocka_unit_test(a_leftover_may_be_a_published_file),
		cmocka_unit_test(refuses_bad_names),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
