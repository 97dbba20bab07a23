/* etcd_quota_test.c - reading the quota from /metrics, and the threshold. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "db/etcd/etcd_quota.h"

static uint64_t parse(const char *value)
{
	char text[200];

	(void)snprintf(text, sizeof(text),
	               "# HELP etcd_server_quota_backend_bytes 5\n"
	               "etcd_server_quota_backend_bytes %s", value);
	return etcd_quota_parse(text);
}

static void accepts_only_a_complete_positive_number(void **)
{
	static const char *const invalid[] = {
		"", "\n", "-1\n", "0\n", "NaN\n", "+Inf\n", "1e30\n", "2.1e",
		"2147", "12x\n",
	};

	assert_int_equal(parse("2.147483648e+09\n"), UINT64_C(2) << 30);
	assert_int_equal(parse("4000\nother 1\n"), 4000);
	assert_int_equal(etcd_quota_parse("other 1\n"), 0);
	for (size_t i = 0; i < COUNT(invalid); i++)
		assert_int_equal(parse(invalid[i]), 0);
}

static void compares_sizes_with_known_quotas(void **)
{
	char text[ETCD_QUOTA_TEXT];

	assert_false(etcd_quota_is_near(799, 1000));
	assert_true(etcd_quota_is_near(800, 1000));
	assert_false(etcd_quota_is_near(800, 0));
	assert_true(etcd_quota_is_fuller(90, 100, 500, 1000));
	assert_false(etcd_quota_is_fuller(90, 0, 500, 1000));
	assert_string_equal(etcd_quota_format(800, 0, text),
	                    "800 B, quota unknown");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(accepts_only_a_complete_positive_number),
		cmocka_unit_test(compares_sizes_with_known_quotas),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
