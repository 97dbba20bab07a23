/* upgrade_path_test.c - tests of the steps of a Kubernetes upgrade. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/plan/upgrade_path.h"

static void expect(const char *from, const char *to, bool back,
                   const char *want)
{
	struct version a, b;
	struct strvec steps = STRVEC_INIT;
	char is[300] = "";

	assert_true(version_parse(from, &a) && version_parse(to, &b));
	assert_int_equal(upgrade_path_lowers(&a, &b), back);
	upgrade_path_list(&a, &b, &steps);
	for (size_t i = 0; i < steps.count; i++)
		(void)snprintf(is + strlen(is), sizeof(is) - strlen(is), "%s ",
		               steps.list[i]);
	assert_string_equal(is, want);
	strvec_clear(&steps);
}

static void minor_versions_are_not_skipped(void **)
{
	expect("v1.20.4", "v1.20.15-rancher2-2", false, "");
	expect("v1.20.4", "v1.21.1", false, "v1.21.1 ");
	expect("v1.20.15-rancher2", "v1.23.4-rancher1-1", false,
	       "v1.21.14-rancher1-1 v1.22.17-rancher1-2 v1.23.4-rancher1-1 ");
	/* The last 1.31 images require a subscription, and there is no 1.33. */
	expect("v1.30.3", "v1.34.1", false, "v1.31.10-rancher1-1 "
	       "v1.32.6-rancher1-1 v1.33 v1.34.1 ");
}

static void downgrades_are_detected(void **)
{
	expect("v1.30.1", "v1.29.9", true, "");
	expect("v1.30.9", "v1.30.1", false, "");
	expect("v2.0.0", "v1.40.0", true, "");
}

static bool restarts(unsigned from, unsigned to)
{
	return upgrade_path_restart(
		&(struct version){ .major = 1, .minor = from },
		&(struct version){ .major = 1, .minor = to });
}

static void some_steps_restart_all_pods(void **)
{
	assert_true(restarts(15, 16) && restarts(30, 31) && restarts(24, 32));
	assert_false(restarts(15, 15) || restarts(16, 30) || restarts(31, 34));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(minor_versions_are_not_skipped),
		cmocka_unit_test(some_steps_restart_all_pods),
		cmocka_unit_test(downgrades_are_detected),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
