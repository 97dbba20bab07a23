/* s3_sign_test.c - tests for AWS Signature Version 4. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "backup/auth/s3_sign.h"

#define NOTHING \
	"e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

static const struct s3_keys keys = {
	.access = "AKIAIOSFODNN7EXAMPLE",
	.secret = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY",
};

static void check(const char *method, const char *path, const char *query,
                  const char *header, const char *sha256, const char *target,
                  const char *signature)
{
	struct strvec asked = STRVEC_INIT, own = STRVEC_INIT, out = STRVEC_INIT;
	struct buf at = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	const struct s3_request r = {
		.method = method, .host = "examplebucket.s3.amazonaws.com",
		.path = path, .query = &asked, .headers = &own,
		.sha256 = sha256,
	};

	while (query[0] != '\0') {
		size_t n = strcspn(query, " ");

		strvec_add(&asked, "%.*s", (int)n, query);
		query += n + (query[n] != '\0');
	}
	if (header[0] != '\0')
		strvec_add(&own, "%s", header);
	/* 24 May 2013, midnight */
	assert_int_equal(s3_sign(&r, &keys, "us-east-1", 1369353600, &at, &out,
	                         &e), 0);
	assert_string_equal(at.data, target);
	assert_non_null(strstr(out.list[out.count - 1], signature));
	strvec_clear(&asked);
	strvec_clear(&own);
	strvec_clear(&out);
	buf_close(&at);
}

/* The examples from the AWS documentation. */
static void signatures_are_those_of_the_manual(void **)
{
	check("GET", "/", "lifecycle=", "", NOTHING, "/?lifecycle=",
	      "fea454ca298b7da1c68078a5d1bdbfbb"
	      "e0d65c699e0f91ac7a200a0136783543");
	check("GET", "/", "prefix=J max-keys=2", "", NOTHING,
	      "/?max-keys=2&prefix=J",
	      "34b48302e7b5fa45bde8084f4b7868a8"
	      "6f0a534bc59db6670ed5711ef69dc6f7");
}

static void names_and_values_are_escaped(void **)
{
	check("GET", "/a b:c+d%/\xc3\xa9", "prefix=a/b+c", "x-amz-meta-a:b",
	      NOTHING, "/a%20b%3Ac%2Bd%25/%C3%A9?prefix=a%2Fb%2Bc",
	      "SignedHeaders=host;x-amz-content-sha256;x-amz-date;"
	      "x-amz-meta-a,");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(signatures_are_those_of_the_manual),
		cmocka_unit_test(names_and_values_are_escaped),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
