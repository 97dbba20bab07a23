/* doc_hint_test.c - tests which errors refer to the emergency runbook. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/base/doc_hint.h"
#include "util/net/http_errors.h"

#define RUNBOOK_HINT "\nhint: if etcd is down, see "
#define TLS_HINT "\nhint: check the endpoints, CA, client certificate and key"

enum { UNKNOWN_ISSUER = 20 };           /* an X509_V_ERR_* of OpenSSL */

static struct err hinted(struct http_errors failure)
{
	struct err e = ERR_INIT;

	failure.where = "https://h:2379";
	if (failure.detail == NULL)
		failure.detail = "";
	assert_int_equal(http_errors_explain(&failure, &e), -1);
	assert_int_equal(doc_hint_add(&e), -1);
	return e;
}

static void refused_connection_refers_to_the_runbook(void **)
{
	const struct err e = hinted((struct http_errors){
		.what = HTTP_ERRORS_CONNECT, .sys = ECONNREFUSED,
	});

	assert_non_null(strstr(ERR_TEXT(&e), RUNBOOK_HINT));
}

static void tls_failures_refer_to_the_settings(void **)
{
	static const struct http_errors failures[] = {
		{ .what = HTTP_ERRORS_TLS, .verify = UNKNOWN_ISSUER },
		{ .what = HTTP_ERRORS_LOST, .detail = "alert bad certificate" },
		{ .what = HTTP_ERRORS_OUR_TLS },
	};

	for (size_t i = 0; i < COUNT(failures); i++) {
		const struct err e = hinted(failures[i]);

		assert_null(strstr(ERR_TEXT(&e), RUNBOOK_HINT));
		assert_non_null(strstr(ERR_TEXT(&e), TLS_HINT));
	}
}

static void a_specific_tls_hint_is_enough(void **)
{
	const struct err e = hinted((struct http_errors){
		.what = HTTP_ERRORS_TLS, .verify = UNKNOWN_ISSUER,
		.no_ca = true,
	});

	assert_non_null(strstr(ERR_TEXT(&e), "\nhint: no CA was given"));
	assert_null(strstr(ERR_TEXT(&e), RUNBOOK_HINT));
	assert_null(strstr(ERR_TEXT(&e), TLS_HINT));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(refused_connection_refers_to_the_runbook),
		cmocka_unit_test(tls_failures_refer_to_the_settings),
		cmocka_unit_test(a_specific_tls_hint_is_enough),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
