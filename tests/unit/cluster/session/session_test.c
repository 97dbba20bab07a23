/* session_test.c - tests of the errors for missing cluster files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/session/session.h"
#include "tests/unit/support/tempdir.h"

static void open_fails(const char *file, struct err *e)
{
	const struct fleet_options o = { .roles = 0 };
	struct session s = SESSION_INIT;

	assert_int_equal(session_open(&s, file, &o, e), -1);
	assert_int_equal(e->kind, ERR_MISSING);
	session_close(&s);
}

static void missing_cluster_yml_is_not_a_missing_state(void **)
{
	struct err e = ERR_INIT;
	FILE *f;

	assert_int_equal(chdir(tempdir), 0);
	open_fails("cluster.yml", &e);
	assert_non_null(strstr(ERR_TEXT(&e),
	                       "cluster.yml not found in the current "
	                       "directory"));
	open_fails("prod/cluster.yml", &e);
	assert_non_null(strstr(ERR_TEXT(&e), "prod/cluster.yml not found\n"));

	f = fopen("cluster.yml", "w");
	assert_non_null(f);
	assert_int_equal(fclose(f), 0);
	open_fails("cluster.yml", &e);
	assert_non_null(strstr(ERR_TEXT(&e), ".rkestate"));
	assert_int_equal(chdir("/"), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(missing_cluster_yml_is_not_a_missing_state),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
