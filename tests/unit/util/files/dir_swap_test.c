/* dir_swap_test.c - tests the steps that an interrupted move aside refuses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "tests/unit/support/tempdir.h"
#include "util/files/dir_swap.h"

static void aside_is_neither_applied_nor_rolled_back(void **state)
{
	struct err e = ERR_INIT;
	struct dir_swap s;
	FILE *f;

	(void)state;
	assert_int_equal(dir_swap_set(&s, tempdir, "one", &e), 0);
	assert_int_equal(dir_swap_begin(&s, &e), 0);
	f = fopen(tempdir_path(DIR_SWAP_AREA "/one/phase"), "w");
	assert_non_null(f);
	assert_true(fputs(dir_swap_phase_word(DIR_SWAP_ASIDE), f) >= 0);
	assert_int_equal(fclose(f), 0);

	assert_int_equal(dir_swap_rollback(&s, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_int_equal(dir_swap_apply(&s, &e), -1);
	assert_non_null(strstr(e.text, "was interrupted"));
	assert_int_equal(dir_swap_aside(&s, &e), 0);
	assert_int_equal(s.phase, DIR_SWAP_ENDED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(aside_is_neither_applied_nor_rolled_back),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
