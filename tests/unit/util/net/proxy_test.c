/* proxy_test.c - tests the proxy setting and NO_PROXY, without connecting. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "util/net/proxy.h"

static void exempts_local_and_listed_hosts(void **)
{
	static const struct {
		const char *url, *list;
		bool is_exempt;
	} t[] = {
		{ "http://127.0.0.9:9000", NULL, true },
		{ "http://[::1]:9000/a", NULL, true },
		{ "http://b.localhost", NULL, true },
		{ "https://s3.test", NULL, false },
		{ "https://s3.test", "*", true },
		{ "https://s3.test", ",.,", false },
		{ "https://u:p@b.S3.test:1/x", "a, s3.test", true },
		{ "https://b.s3.test", "*.s3.test", true },
		{ "https://s3.test", ".s3.test", true },
		{ "https://xs3.test", "s3.test", false },
		{ "https://s3.test:1", "s3.test:1", true },
		{ "https://s3.test:1", "s3.test:2", false },
		{ "https://192.0.2.127", "192.0.2.0/25", true },
		{ "https://192.0.2.128", "192.0.2.0/25", false },
		{ "https://[2001:db8::1]", "2001:db8::/32", true },
		{ "https://[2001:db8::1]", "2001:db8::/999", false },
	};

	for (size_t i = 0; i < COUNT(t); i++)
		if (proxy_is_exempt(t[i].url, t[i].list) != t[i].is_exempt)
			fail_msg("row %zu", i);
}

static void refuses_a_password_in_the_url_without_quoting_it(void **)
{
	static const struct {
		const char *url, *password;
		int rc;
	} t[] = {
		{ NULL, NULL, 0 }, { "off", NULL, 0 },
		{ "http://p:1/", NULL, 0 }, { "socks5://u@p:1", "secret", 0 },
		{ "", NULL, -1 }, { "p:1", NULL, -1 }, { "ftp://p", NULL, -1 },
		{ "http://u:secret@p", "x", -1 },
		{ "http://u:secret/@p", "x", -1 },
		{ "http://u@d@p", "x", -1 }, { "http://u@p", NULL, -1 },
		{ "http://p", "secret", -1 }, { NULL, "secret", -1 },
	};

	for (size_t i = 0; i < COUNT(t); i++) {
		const struct proxy p = {
			.url = t[i].url, .password = t[i].password,
		};
		struct err e = ERR_INIT;

		if (proxy_check(&p, &e) != t[i].rc || strstr(e.text, "secret"))
			fail_msg("row %zu", i);
	}
}

static void only_a_required_proxy_needs_its_password(void **)
{
	struct proxy p = { .url = "http://u@p", .password_file = "/missing" };
	const struct http_options o = { .name = NULL };
	struct err e = ERR_INIT;
	struct http *h;

	assert_null(proxy_new_client(&p, "https://s3.test", o, &e));
	p.is_optional = true;
	h = proxy_new_client(&p, "https://s3.test", o, &e);
	assert_non_null(h);
	http_free(h);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(exempts_local_and_listed_hosts),
		cmocka_unit_test(only_a_required_proxy_needs_its_password),
		cmocka_unit_test(
			refuses_a_password_in_the_url_without_quoting_it),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
