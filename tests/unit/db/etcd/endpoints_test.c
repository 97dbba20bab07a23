/* endpoints_test.c - tests endpoint parsing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include "db/etcd/etcd_endpoints.h"
#include "util/base/buf.h"

static int add_url(void *arg, const char *url, struct err *)
{
	buf_printf(arg, "%s ", url);
	return 0;
}

static void assert_read(const char *list, bool tls, const char *result)
{
	struct buf seen = BUF_INIT(BUF_MAX_LINE);
	struct err e = ERR_INIT;
	int rc = etcd_endpoints_parse(list, tls, add_url, &seen, &e);

	assert_string_equal(rc == 0 ? seen.data : ERR_TEXT(&e), result);
	if (rc < 0)
		assert_int_equal(e.kind, ERR_USAGE);
	buf_close(&seen);
}

static void endpoints_are_read_as_etcdctl_does(void **)
{
	static const struct {
		const char *list;
		bool tls;
		const char *result;
	} cases[] = {
		{"http://a:1", false, "http://a:1 "},
		{"a:1,b:2", false, "http://a:1 http://b:2 "},
		{"a:1,https://[::1]:2/", true, "https://a:1 https://[::1]:2 "},
		{" a:1 , b:2,\r\n\tc:3,,", false,
		 "http://a:1 http://b:2 http://c:3 "},
		{"HTTP://a:1,hTTps://B:2", false, "http://a:1 https://B:2 "},
		{"\"a:1,b:2\"", false, "http://a:1 http://b:2 "},
		{"'a:1','b:2'", false, "http://a:1 http://b:2 "},
		{"a:1;b:2 c:3", false, "http://a:1 http://b:2 http://c:3 "},
		{"http://a:1/x?y#z,b:2/", false, "http://a:1 http://b:2 "},
		{"https://lb,[fe80::1%eth0]:1", true,
		 "https://lb https://[fe80::1%eth0]:1 "},
		{":1,https://:2", false,
		  "http://localhost:1 https://localhost:2 "},
		{"httpd:1,http:2,etcd_1:3", false,
		 "http://httpd:1 http://http:2 http://etcd_1:3 "},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_read(cases[i].list, cases[i].tls, cases[i].result);
}

static void errors_suggest_the_correct_form(void **)
{
	static const struct {
		const char *list;
		bool tls;
		const char *error;
	} cases[] = {
		{"", false, "no endpoints"},
		{" ,\"\"\n", false, "no endpoints"},
		{"http://a:1", true,
		 "endpoint 'http://a:1' uses http, but TLS files are given\n"
		 "hint: use https://a:1, or omit the CA, certificate and key"},
		{"htp://a:1", false,
		 "endpoint 'htp://a:1' is neither http nor https\nhint: use "
		 "https://a:1, or http if the members do not use TLS"},
		{"dns:///a:1", false,
		 "endpoint 'dns:///a:1' is neither http nor https\nhint: use "
		 "https://a:1, or http if the members do not use TLS"},
		{"[\"http://a:1\", \"http://b:1\"]", false,
		 "endpoint '[\"http://a:1': do not put brackets around the "
		 "list"},
		{"${URL}", false,
		 "endpoint '${URL}' is not a URL of the form "
		 "https://host:port"},
		{"unix://x", false,
		 "endpoint 'unix://x' is neither http nor https\nhint: unix "
		 "sockets are not supported; use an address from the member's "
		 "--listen-client-urls"},
		{"https:a:1", false,
		 "endpoint 'https:a:1': the scheme must be followed by '://'\n"
		 "hint: use https://a:1"},
		{"http//a:1", false,
		 "endpoint 'http//a:1': the scheme must be followed by '://'\n"
		 "hint: use http://a:1"},
		{"http://u:p@a:1", false,
		 "an endpoint must not contain a user name\nhint: specify the "
		 "user and password separately"},
		{"a:1,\xc2\xa0" "b:2", false,
		 "endpoint '\xc2\xa0" "b:2' contains a typographic space, "
		 "quote or dash (U+00A0)"},
		{"\xe2\x80\x9chttps://a:1\xe2\x80\x9d", false,
		 "endpoint '\xe2\x80\x9chttps://a:1\xe2\x80\x9d' contains a "
		 "typographic space, quote or dash (U+201C)"},
		{"http://", false,
		 "endpoint 'http://' is not a URL of the form "
		 "https://host:port"},
		{"[127.0.0.1:1]", false,
		 "endpoint '[127.0.0.1:1]': brackets are only for IPv6 "
		 "addresses\nhint: use 127.0.0.1:1"},
		{"http://[127.0.0.1]:1", false,
		 "endpoint 'http://[127.0.0.1]:1': brackets are only for IPv6 "
		 "addresses\nhint: use 127.0.0.1:1"},
		{"::1:2379", false,
		 "endpoint '::1:2379': an IPv6 address must be in brackets\n"
		 "hint: use [::1]:2379"},
		{"fd00::1", false,
		 "endpoint 'fd00::1': an IPv6 address must be in brackets\n"
		 "hint: use [fd00::1]:2379"},
		{"[::1:2379", false,
		 "endpoint '[::1:2379' is not a URL of the form "
		 "https://[address]:port"},
		{"a:65536", false, "endpoint 'a:65536': invalid port '65536'"},
		{"[::1]:x", false, "endpoint '[::1]:x': invalid port 'x'"},
	};

	for (size_t i = 0; i < COUNT(cases); i++)
		assert_read(cases[i].list, cases[i].tls, cases[i].error);
}

static void endpoints_have_limits(void **)
{
	struct buf list = BUF_INIT(BUF_MAX_TEXT);

	for (int i = 1; i <= 1000; i++)
		buf_printf(&list, "https://10.0.0.%d:2379,", i % 250);
	assert_read(list.data, true, "more than 64 endpoints");
	buf_clear(&list);
	for (int i = 0; i < 256; i++)
		buf_puts(&list, "a");
	assert_read(list.data, true, "an endpoint is longer than 255 bytes");
	assert_read(list.data + 3, true,
	            "an endpoint is longer than 255 bytes");
	buf_close(&list);
}

static void hints_at_a_missing_port(void **)
{
	static const struct {
		const char *url, *text;
	} cases[] = {
		{"http://a:1", "x"},
		{"https://[::1]:1", "x"},
		{"http://a",
		 "x\nhint: no port is given, so 80 was tried; etcd normally "
		 "listens on 2379, so use http://a:2379"},
		{"https://[::1]",
		 "x\nhint: no port is given, so 443 was tried; etcd normally "
		 "listens on 2379, so use https://[::1]:2379"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct err e = {.kind = ERR_REMOTE, .text = "x"};

		etcd_endpoints_explain(cases[i].url, &e);
		assert_string_equal(ERR_TEXT(&e), cases[i].text);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(endpoints_are_read_as_etcdctl_does),
		cmocka_unit_test(errors_suggest_the_correct_form),
		cmocka_unit_test(endpoints_have_limits),
		cmocka_unit_test(hints_at_a_missing_port),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
