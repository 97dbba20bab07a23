/* strvec_test.c - tests string lists. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "util/base/strvec.h"

/* The list stays NULL-terminated after every operation. */
static void ends_with_null(void **)
{
	struct strvec t = STRVEC_INIT;
	struct err e = ERR_INIT;

	for (size_t i = 1; i <= 100; i++) {
		strvec_add(&t, "%zu", i);
		assert_int_equal(t.count, i);
		assert_null(t.list[i]);
	}
	strvec_clear(&t);
	strvec_set(&t, "b", "2");
	strvec_set(&t, "a", "1");
	assert_string_equal(t.list[0], "a=1");
	assert_null(t.list[2]);
	strvec_drop(&t, "a");
	assert_string_equal(t.list[0], "b=2");
	assert_null(t.list[1]);
	strvec_drop(&t, "b");
	assert_null(t.list[0]);
	assert_int_equal(strvec_check(&t, &e), 0);
	strvec_clear(&t);
	strvec_drop(&t, "b");
	assert_null(t.list);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ends_with_null),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
