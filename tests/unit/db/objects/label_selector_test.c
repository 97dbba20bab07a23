/* label_selector_test.c - label selectors select what kubectl selects. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <string.h>

#include "db/objects/label_selector.h"

static void each_operator_selects_as_in_kubectl(void **)
{
	static const char text[] = "{\"app\":\"web\",\"a.io/b\":\"\"}";
	static const char *const matching[] = {
		"app=web", "app == web", "app!=db", "tier!=db", "app", "!tier",
		"app in (db, web)", "app notin (db)", "tier notin (db)",
		"a.io/b=", "app=web,a.io/b,!tier",
	};
	static const char *const others[] = {
		"app=db", "app=we", "app!=web", "tier", "!app", "tier=",
		"app in (db)", "tier in (web)", "app notin (db,web)",
		"app=web,tier",
	};
	struct err e = ERR_INIT;
	struct json *labels;

	assert_int_equal(json_parse(&labels, text, strlen(text), 100, &e), 0);
	for (size_t i = 0; i < COUNT(matching); i++)
		if (!label_selector_matches(matching[i], labels))
			fail_msg("'%s' does not match", matching[i]);
	for (size_t i = 0; i < COUNT(others); i++)
		if (label_selector_check(others[i], &e) < 0 ||
		    label_selector_matches(others[i], labels))
			fail_msg("'%s' is invalid, or matches", others[i]);
	json_free(labels);
}

static void invalid_selectors_are_refused(void **)
{
	static const char *const all[] = {
		"", ",", "app=web,", "=web", "app=a b", "app in web",
		"app in (a",
		"!app=web", "app>1", "app:web", "app=web;x", "app inside (a)",
	};

	for (size_t i = 0; i < COUNT(all); i++) {
		struct err e = ERR_INIT;

		if (label_selector_check(all[i], &e) == 0 ||
		    e.kind != ERR_USAGE || label_selector_matches(all[i], NULL))
			fail_msg("'%s' is accepted", all[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(each_operator_selects_as_in_kubectl),
		cmocka_unit_test(invalid_selectors_are_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
