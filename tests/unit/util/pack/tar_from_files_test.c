/* tar_from_files_test.c - tests tar streams. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>

#include "util/pack/tar_from_files.h"

static void a_trailing_slash_makes_a_temporary_directory(void **)
{
	const char *const paths[] = { "/dev/null", NULL };
	const char *const names[] = { "var/tmp/" };
	struct tar_from_files t = TAR_FROM_FILES_INIT(paths, names, 0755);
	FILE *tar = popen("tar -tv | grep -q '^drwxrwxrwt .* var/tmp/$'", "w");
	struct err e = ERR_INIT;
	char piece[512];
	size_t len;

	assert_non_null(tar);
	do {
		assert_int_equal(tar_from_files_read(&t, piece, sizeof(piece),
		                                     &len, &e), 0);
		assert_int_equal(fwrite(piece, 1, len, tar), len);
	} while (len > 0);
	assert_int_equal(pclose(tar), 0);
	tar_from_files_close(&t);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_trailing_slash_makes_a_temporary_directory),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
