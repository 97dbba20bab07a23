/* cidr_test.c - tests of CIDR parsing and comparison. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "cluster/config/cidr.h"
#include "util/base/macro.h"

static void ranges_are_validated(void **)
{
	static const char *const good[] = {
		"10.43.0.0/16", "0.0.0.0/0", "10.0.0.1/32", "fd13::/120",
		"192.168.40.0/24,fd13::/120",
	};
	static const char *const bad[] = {
		"", "10.43.0.0", "10.43.0.0/", "10.43.0.0/33", "10.43/16",
		"fd13::/129", "10.43.0.0/16,", "10.43.0.0/-1", "a/8", ",",
		"10.43.0.0/16 ", "10.43.0.0/16,,fd13::/120",
	};

	for (size_t i = 0; i < COUNT(good); i++)
		assert_true(cidr_is_valid(good[i]));
	for (size_t i = 0; i < COUNT(bad); i++)
		if (cidr_is_valid(bad[i]))
			fail_msg("'%s' was taken", bad[i]);
}

static void containment_is_computed(void **)
{
	assert_true(cidr_contains("10.43.0.0/16", "10.43.255.1"));
	assert_false(cidr_contains("10.43.0.0/16", "10.44.0.1"));
	assert_true(cidr_contains("10.43.0.0/20", "10.43.15.255"));
	assert_false(cidr_contains("10.43.0.0/20", "10.43.16.0"));
	assert_true(cidr_contains("10.0.0.0/8,fd13::/120", "fd13::10"));
	assert_false(cidr_contains("10.0.0.0/8,fd13::/120", "fd13::110"));
	assert_false(cidr_contains("0.0.0.0/0", "::1"));
	assert_true(cidr_contains("0.0.0.0/0", "1.2.3.4"));
	assert_false(cidr_contains("0.0.0.0/0", "master1"));
	assert_true(cidr_overlap("10.42.0.0/16", "10.42.8.0/24"));
	assert_true(cidr_overlap("10.42.8.0/24", "10.42.0.0/16"));
	assert_false(cidr_overlap("10.42.0.0/16", "10.43.0.0/16"));
	assert_true(cidr_overlap("10.1.0.0/16,fd00::/8", "fd13::/120"));
}

static void the_nth_address_is_computed(void **)
{
	char a[64];

	assert_true(cidr_address("10.43.0.0/16", 1, a));
	assert_string_equal(a, "10.43.0.1");
	assert_true(cidr_address("10.43.7.9/16", 10, a));
	assert_string_equal(a, "10.43.0.10");
	assert_true(cidr_address("10.43.0.0/16", 300, a));
	assert_string_equal(a, "10.43.1.44");
	assert_true(cidr_address("fd13::/120,10.0.0.0/8", 1, a));
	assert_string_equal(a, "fd13::1");
	assert_false(cidr_address("none", 1, a));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(ranges_are_validated),
		cmocka_unit_test(containment_is_computed),
		cmocka_unit_test(the_nth_address_is_computed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
