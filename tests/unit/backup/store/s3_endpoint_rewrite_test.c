/* s3_endpoint_rewrite_test.c - tests for rewriting an endpoint's region. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "backup/store/s3.h"
#include "util/base/macro.h"

static void expect(const char *endpoint, const char *region, const char *moved)
{
	char text[40];

	STR_COPY(text, endpoint);
	assert_int_equal(s3_endpoint_rewrite(text, sizeof(text), "us-east-1",
	                                     region),
	                 strcmp(endpoint, moved) != 0);
	assert_string_equal(text, moved);
}

static void the_region_in_a_name_is_changed(void **)
{
	expect("s3.us-east-1.amazonaws.com", "eu-central-1",
	       "s3.eu-central-1.amazonaws.com");
	expect("s3-us-east-1.amazonaws.com:443", "eu-1",
	       "s3-eu-1.amazonaws.com:443");
	expect("s3.amazonaws.com", "eu-1", "s3.eu-1.amazonaws.com");
}

static void other_endpoints_are_unchanged(void **)
{
	expect("s3.us-east-1.amazonaws.com", "us-east-1",
	       "s3.us-east-1.amazonaws.com");
	expect("store.example.org:9000", "eu-1", "store.example.org:9000");
	expect("us-east-1.example.org", "eu-1", "us-east-1.example.org");
	expect("s3.us-east-10.example.org", "eu-1",
	       "s3.us-east-10.example.org");
	expect("s3.us-east-1.example.org", "evil.org/",
	       "s3.us-east-1.example.org");
	expect("s3.us-east-1.example.org", "", "s3.us-east-1.example.org");
	/* A result that is too long is truncated to the buffer. */
	expect("s3.us-east-1.example.org", "a-region-of-quite-some-length",
	       "s3.a-region-of-quite-some-length.exampl");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(the_region_in_a_name_is_changed),
		cmocka_unit_test(other_endpoints_are_unchanged),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
