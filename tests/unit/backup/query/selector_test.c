/* selector_test.c - parsing of kubectl-style selectors. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "backup/query/selector.h"

static void kubectl_arguments_are_parsed(void **)
{
	static const struct {
		const char *args[3], *word, *name, *prefix;
	} cases[] = {
		{ { "pods" }, "pods", NULL, NULL },
		{ { "deploy/web" }, "deploy", "web", NULL },
		{ { "svc", "web" }, "svc", "web", NULL },
		{ { "/registry/pods/" }, "", NULL, "/registry/pods/" },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct selector p;
		struct err e = ERR_INIT;
		char *args[3];
		int n = 0;

		for (; n < 3 && cases[i].args[n] != NULL; n++)
			args[n] = strdup(cases[i].args[n]);
		assert_int_equal(selector_parse(&p, n, args, "shop", &e), 0);
		assert_string_equal(p.word, cases[i].word);
		assert_int_equal(p.name == NULL, cases[i].name == NULL);
		if (p.name != NULL)
			assert_string_equal(p.name, cases[i].name);
		assert_int_equal(p.prefix == NULL, cases[i].prefix == NULL);
		if (p.prefix != NULL)
			assert_string_equal(p.prefix, cases[i].prefix);
		while (n > 0)
			free(args[--n]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(kubectl_arguments_are_parsed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
