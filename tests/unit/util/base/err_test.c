/* err_test.c - hints, fallbacks, and errors of other processes. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "util/base/err.h"
#include "util/base/str.h"

#define OLDER "use --revision 7"

static void no_message_displaces_a_hint(void **)
{
	for (int len = 900; len < ERR_MESSAGE_MAX + 10; len++) {
		struct err e = ERR_INIT;
		struct err_record r;

		(void)err_set(&e, ERR_CORRUPT, "%*s", len, "end");
		(void)err_fallback(&e, OLDER);
		(void)err_hint(&e, "fix");
		(void)err_wrap(&e, "host");
		assert_true(str_has_suffix(e.text, "end") ||
		            str_has_suffix(e.text, "...(truncated)"));
		assert_string_equal(ERR_TEXT(&e) + strlen(e.text),
		                    "\nhint: fix\nhint: " OLDER);
		r = err_record_of(&e);
		assert_true(str_has_suffix(r.text, "fix\nhint: " OLDER));
		err_join_hints(&e);
		assert_true(str_has_suffix(ERR_TEXT(&e), "; fix; " OLDER));
	}
}

static void a_cut_hint_does_not_look_complete(void **)
{
	struct err e = ERR_INIT;

	(void)err_set(&e, ERR_USAGE, "x");
	(void)err_hint(&e, "%*s", ERR_HINTS_MAX - 7, "--revision 1234");
	assert_true(str_has_suffix(ERR_TEXT(&e), "...(truncated)"));
}

static bool offers_older_data(struct err e)
{
	const bool offers = strstr(ERR_TEXT(&e), OLDER) != NULL;

	assert_true(offers != (strstr(ERR_TEXT(&e), "repeat") != NULL));
	err_join_hints(&e);
	assert_true(offers == (strstr(e.text, OLDER) != NULL));
	return offers;
}

static void only_a_loss_leads_to_older_data(void **)
{
	struct err e = ERR_INIT;

	for (enum err_cause c = 0; c <= ERR_CAUSE_DAMAGED; c++) {
		(void)err_set(&e, ERR_CORRUPT, "x");
		(void)err_fallback(&e, OLDER);
		(void)err_because(&e, c, "file");
		(void)err_from(&e, ERR_MISSING, &e, "context");
		assert_true(err_is_about(&e, "file"));
		assert_true(offers_older_data(e) ==
		            (c == ERR_CAUSE_ABSENT || c == ERR_CAUSE_DAMAGED));
	}
	for (int number = 1; number <= EHWPOISON; number++) {
		errno = number;
		(void)err_sys(&e, "x");
		assert_true(err_has_hint(&e) == (number == EMFILE));
		assert_false(err_is_about(&e, "file") || err_is_about(&e, ""));
		(void)err_fallback(&e, OLDER);
		assert_false(offers_older_data(e));
	}
}

static void another_process_gets_the_cause_and_the_hints(void **)
{
	struct err sent = ERR_INIT, got = ERR_INIT;
	int ends[2];

	assert_int_equal(pipe(ends), 0);
	for (enum err_cause c = 0; c <= ERR_CAUSE_DAMAGED; c++) {
		char output[ERR_TEXT_MAX] = "";

		(void)err_set(&sent, ERR_MISSING, "two\nlines");
		(void)err_because(&sent, c, NULL);
		(void)err_hint(&sent, "fix");
		(void)err_fallback(&sent, OLDER);
		assert_int_equal(err_export(&sent, ends[1]), 6);
		assert_true(read(ends[0], output, sizeof(output) - 1) > 0);
		(void)err_import(&got, ERR_MISSING, output);
		assert_int_equal(got.cause, c);
		assert_string_equal(got.text, sent.text);
		assert_string_equal(ERR_TEXT(&got), ERR_TEXT(&sent));
	}
	(void)close(ends[0]);
	(void)close(ends[1]);
	(void)err_import(&got, ERR_REMOTE, "tar: No space left on device\n");
	assert_int_equal(got.cause, ERR_CAUSE_FULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_message_displaces_a_hint),
		cmocka_unit_test(a_cut_hint_does_not_look_complete),
		cmocka_unit_test(only_a_loss_leads_to_older_data),
		cmocka_unit_test(another_process_gets_the_cause_and_the_hints),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
