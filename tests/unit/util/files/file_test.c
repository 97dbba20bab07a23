/* file_test.c - tests the file reading helpers. */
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
#include "util/files/file.h"

static char path[96];

static int set_up(void **state)
{
	if (tempdir_make(state) < 0)
		return -1;
	(void)snprintf(path, sizeof(path), "%s/f", tempdir);
	return 0;
}

static void put(const char *text, size_t len, mode_t mode)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(path, mode), 0);
}

/* Assert the error message, with `path` substituted for %s. */
static void assert_message(const struct err *e, enum err_kind kind,
                           const char *fmt)
{
	char want[400];
	const char *at = strstr(fmt, "%s");

	assert_non_null(at);
	(void)snprintf(want, sizeof(want), "%.*s%s%s", (int)(at - fmt), fmt,
	               path, at + 2);
	assert_int_equal(e->kind, kind);
	assert_string_equal(ERR_TEXT(e), want);
}

static void reads_up_to_the_maximum(void **)
{
	static const size_t sizes[] = { 0, 1, 99, 100, 101, 5000 };

	for (size_t i = 0; i < COUNT(sizes); i++) {
		struct buf b = BUF_INIT(100);
		struct err e = ERR_INIT;
		char text[5000];

		(void)memset(text, 'x', sizeof(text));
		put(text, sizes[i], 0600);
		if (sizes[i] <= 100) {
			assert_int_equal(file_read(path, &b, &e), 0);
			assert_int_equal(b.len, sizes[i]);
			assert_int_equal(sizes[i] > 0 &&
			                 b.data[sizes[i]] != '\0', 0);
		} else {
			assert_int_equal(file_read(path, &b, &e), -1);
			assert_message(&e, ERR_REFUSED,
			               "'%s' is larger than 100 bytes");
		}
		buf_close(&b);
	}
}

static void reads_large_files_and_appends(void **)
{
	struct buf b = BUF_INIT(1 << 20);
	struct err e = ERR_INIT;
	char *text = malloc(300000);

	assert_non_null(text);
	for (size_t i = 0; i < 300000; i++)
		text[i] = (char)(i * 7 >> 3);
	put(text, 300000, 0600);
	buf_puts(&b, "before");
	assert_int_equal(file_read(path, &b, &e), 0);
	assert_int_equal(b.len, 300006);
	assert_memory_equal(b.data, "before", 6);
	assert_memory_equal(b.data + 6, text, 300000);
	free(text);
	buf_close(&b);
}

static void reads_at_any_offset(void **)
{
	char got[8] = "-------";
	struct err e = ERR_INIT;
	int fd;

	put("0123456789", 10, 0600);
	assert_int_equal(file_open(path, &fd, &e), 0);
	assert_int_equal(file_read_at(fd, got, 4, 3), 4);
	assert_string_equal(got, "3456---");
	assert_int_equal(file_read_at(fd, got, 4, 8), 2);
	assert_string_equal(got, "8956---");
	assert_int_equal(file_read_at(fd, got, 4, 10), 0);
	assert_int_equal(close(fd), 0);
	assert_int_equal(file_read_at(-1, got, 4, 0), -1);
}

static void reads_only_regular_files(void **)
{
	struct buf b = BUF_INIT(100);
	struct err e = ERR_INIT;

	assert_int_equal(file_read(path, &b, &e), -1);
	assert_message(&e, ERR_MISSING,
	               "cannot open '%s': No such file or directory");
	/* The FIFO has no writer, so a blocking reader would hang. */
	assert_int_equal(mkfifo(path, 0600), 0);
	(void)alarm(20);
	assert_int_equal(file_read(path, &b, &e), -1);
	(void)alarm(0);
	assert_message(&e, ERR_USAGE, "'%s' is not a regular file");
	assert_int_equal(unlink(path), 0);
	assert_int_equal(mkdir(path, 0700), 0);
	assert_int_equal(file_read(path, &b, &e), -1);
	assert_message(&e, ERR_USAGE, "'%s' is not a regular file");
	assert_int_equal(file_read("/dev/zero", &b, &e), -1);
	assert_string_equal(ERR_TEXT(&e), "'/dev/zero' is not a regular file");
	assert_int_equal(b.len, 0);
	buf_close(&b);
}

static void secrets_must_be_private(void **)
{
	static const mode_t open_modes[] = { 0640, 0604, 0620, 0601, 0644 };
	struct buf b = BUF_INIT(100);
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(open_modes); i++) {
		char hint[160];

		put("secret\n", 7, open_modes[i]);
		assert_int_equal(file_read_secret(path, &b, &e), -1);
		assert_int_equal(e.kind, ERR_USAGE);
		(void)snprintf(hint, sizeof(hint), "\nhint: chmod 600 '%s'",
		               path);
		assert_non_null(strstr(ERR_TEXT(&e),
		                       "' is accessible by users other "
		                       "than its owner"));
		assert_non_null(strstr(ERR_TEXT(&e), hint));
		assert_null(strstr(ERR_TEXT(&e), "secret"));
		assert_int_equal(b.len, 0);
	}
	put("secret\n", 7, 0400);
	assert_int_equal(file_read_secret(path, &b, &e), 0);
	assert_string_equal(b.data, "secret");
	buf_close(&b);
}

static void secrets_lose_trailing_newlines(void **)
{
	static const char *const cases[][2] = {
		{ "a", "a" }, { "a\r\n", "a" }, { "a\n\n", "a" },
		{ " a b \n", " a b " }, { "a\nb\n", "a\nb" },
	};
	struct err e = ERR_INIT;

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct buf b = BUF_INIT(100);

		put(cases[i][0], strlen(cases[i][0]), 0600);
		assert_int_equal(file_read_secret(path, &b, &e), 0);
		assert_string_equal(b.data, cases[i][1]);
		assert_int_equal(b.len, strlen(cases[i][1]));
		file_wipe(&b);
		assert_null(b.data);
		file_wipe(&b);
		(void)unlink(path);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(reads_up_to_the_maximum,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(reads_large_files_and_appends,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(reads_at_any_offset,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(reads_only_regular_files,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(secrets_must_be_private,
		                                set_up, tempdir_remove),
		cmocka_unit_test_setup_teardown(secrets_lose_trailing_newlines,
		                                set_up, tempdir_remove),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
