/* str_test.c - tests list splitting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "util/base/buf.h"
#include "util/base/str.h"

static void items_are_trimmed(void **)
{
	static const char *const cases[][3] = {
		{ "a,b", ",", "<a><b>" },
		{ " a b ,\n\t'c',,\"d\" , ", ",", "<a b><c><d>" },
		{ "\"a,b\"", ",", "<a><b>" },
		{ "a;b c", ",; ", "<a><b><c>" },
		{ "a='b'c", ",", "<a='b'c>" },
		{ "", ",", "" },
		{ " ,'',\"", ",", "" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct buf seen = BUF_INIT(BUF_MAX_LINE);
		const char *at = cases[i][0], *item;
		size_t len;

		buf_puts(&seen, "");
		while (str_list_next(&at, cases[i][1], &item, &len))
			buf_printf(&seen, "<%.*s>", (int)len, item);
		assert_string_equal(seen.data, cases[i][2]);
		buf_close(&seen);
	}
}

static void matches_whole_items_only(void **)
{
	assert_true(str_list_has("canal, calico", ",", "calico"));
	assert_false(str_list_has("canal, calico", ",", "cal"));
	assert_false(str_list_has("canal", ",", "canal2"));
	assert_false(str_list_has("", ",", ""));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(matches_whole_items_only),
		cmocka_unit_test(items_are_trimmed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
