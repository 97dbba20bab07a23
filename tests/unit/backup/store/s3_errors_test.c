/* s3_errors_test.c - tests for classifying S3 error responses. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "backup/store/s3_errors.h"

static void expect(int status, const char *body, enum s3_next next,
                   enum err_kind kind, const char *text)
{
	struct s3_refusal r = {
		.status = status, .permission = "s3:GetObject",
	};
	struct err e = ERR_INIT;

	s3_errors_read(&r, body, strlen(body));
	assert_int_equal(s3_errors_judge(&r, "s3://b", "one", &e), next);
	assert_int_equal(e.kind, kind);
	assert_string_equal(ERR_TEXT(&e), text);
}

#define SAYS(code, more) \
	"<Error><Code>" code "</Code><Message>m</Message>" more "</Error>"

static void errors_have_hints(void **)
{
	expect(404, SAYS("NoSuchKey", ""), S3_GIVE_UP, ERR_MISSING,
	       "'s3://b' has no object 'one'");
	expect(404, SAYS("NoSuchBucket", ""), S3_GIVE_UP, ERR_USAGE,
	       "'s3://b' returned NoSuchBucket: m\nhint: check the bucket "
	       "name, or create the bucket; Lifeboat does not create buckets");
	expect(503, SAYS("SlowDown", ""), S3_AGAIN, ERR_REMOTE,
	       "'s3://b' returned SlowDown: m");
	expect(403, SAYS("RequestTimeTooSkewed", ""), S3_OTHER_CLOCK,
	       ERR_REMOTE, "'s3://b' returned RequestTimeTooSkewed: m\nhint: "
	       "check the clocks; a very slow connection can also cause this");
	expect(301, SAYS("PermanentRedirect", "<Region>eu-1</Region>"),
	       S3_OTHER_REGION, ERR_REMOTE,
	       "'s3://b' returned PermanentRedirect: m");
	/* A response can name a region although the region is not the
	 * problem. */
	expect(403, SAYS("AccessDenied", "<Region>eu-1</Region>"), S3_GIVE_UP,
	       ERR_REFUSED, "'s3://b' returned AccessDenied: m\nhint: the "
	       "credentials need s3:GetObject");
}

static void falls_back_to_the_status(void **)
{
	expect(404, "", S3_GIVE_UP, ERR_MISSING,
	       "'s3://b' has no object 'one'");
	expect(403, "", S3_GIVE_UP, ERR_REFUSED,
	       "'s3://b' returned HTTP 403\nhint: check that the credentials "
	       "are valid and have s3:GetObject");
	expect(502, "<html>Bad Gateway", S3_AGAIN, ERR_REMOTE,
	       "'s3://b' returned HTTP 502");
	expect(501, "{}", S3_GIVE_UP, ERR_REMOTE, "'s3://b' returned HTTP 501");
}

static void only_a_missing_object_is_a_loss(void **)
{
	struct err e = ERR_INIT;

	for (int status = 300; status < 600; status++) {
		const struct s3_refusal r = { .status = status };

		(void)s3_errors_judge(&r, "s3://b", "", &e);
		assert_false(err_is_loss(&e));
		(void)s3_errors_judge(&r, "s3://b", "one", &e);
		assert_true(err_is_about(&e, "one"));
		assert_true(err_is_loss(&e) == (status == 404));
		if (status == 401 || status == 403)
			assert_int_equal(e.cause, ERR_CAUSE_DENIED);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(errors_have_hints),
		cmocka_unit_test(falls_back_to_the_status),
		cmocka_unit_test(only_a_missing_object_is_a_loss),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
