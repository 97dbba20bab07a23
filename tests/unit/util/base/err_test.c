/* err_test.c - messages that do not fit into an error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/err.h"

static void a_cut_message_does_not_look_complete(void **state)
{
	static const char end[] = "\nhint: use --revision 1234";
	struct err e = ERR_INIT;
	const int room = (int)(sizeof(e.text) - sizeof(end));

	(void)state;
	for (int len = room; len <= (int)sizeof(e.text); len++) {
		(void)err_set(&e, ERR_USAGE, "%*s", len, "");
		(void)err_hint(&e, "use --revision %d", 1234);
		if (len == room) {
			assert_string_equal(e.text + room, end);
			(void)err_wrap(&e, "host");
		}
		assert_non_null(strstr(e.text, "...(truncated)"));
	}
}

static void a_hint_fits_after_making_room(void **state)
{
	struct err e = ERR_INIT;

	(void)state;
	(void)err_set(&e, ERR_USAGE, "short");
	err_make_room(&e, 10);
	assert_string_equal(e.text, "short");
	(void)err_set(&e, ERR_USAGE, "%*s", (int)sizeof(e.text) - 10, "");
	err_make_room(&e, 10);
	(void)err_hint(&e, "fix");
	assert_non_null(strstr(e.text, "...(truncated)\nhint: fix"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_cut_message_does_not_look_complete),
		cmocka_unit_test(a_hint_fits_after_making_room),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
