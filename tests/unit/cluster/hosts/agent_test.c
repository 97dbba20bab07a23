/* agent_test.c - the error of a program that failed on a host. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/hosts/agent.h"

static void a_long_error_is_whole_or_marked_as_cut(void **)
{
	const struct config_node node = { .address = "cp1" };
	const struct fleet_host h = { .node = &node };
	struct err e = ERR_INIT;
	char errors[700];

	for (int len = 1; len < 600; len++) {
		(void)snprintf(errors, sizeof(errors), "first%*slast\n", len,
		               "");
		(void)agent_failed(&h, 1, errors, &e);
		assert_true(strstr(ERR_TEXT(&e), "cp1: first") != NULL ||
		            strstr(ERR_TEXT(&e), "cp1: ...") != NULL);
		assert_true(strstr(ERR_TEXT(&e), "last") != NULL ||
		            strstr(ERR_TEXT(&e), "...(truncated)") != NULL);
	}
	assert_non_null(strstr(ERR_TEXT(&e), "last"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_long_error_is_whole_or_marked_as_cut),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
