/* cert_test.c - tests of issuing and inspecting certificates. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/certs/cert.h"
#include "tests/unit/support/signature.h"

enum { FROM = 1700000000, DAY = 86400 };

static struct cert_pair ca = CERT_PAIR_INIT;

static int make_ca(void **)
{
	const struct cert_spec w = {
		.name = "kube-ca", .authority = true,
		.from = FROM, .until = FROM + 3650 * (int64_t)DAY,
	};
	struct err e = ERR_INIT;

	return cert_issue(&w, NULL, &ca, &e);
}

static int drop_ca(void **)
{
	cert_pair_clear(&ca);
	return 0;
}

static void a_root_ca_is_self_signed(void **)
{
	struct cert_info i;
	struct err e = ERR_INIT;

	assert_int_equal(cert_read(ca.cert.data, ca.cert.len, &i, &e), 0);
	assert_string_equal(i.name, "kube-ca");
	assert_string_equal(i.group, "");
	assert_true(i.authority);
	assert_int_equal(i.bits, 2048);
	assert_int_equal(i.from, FROM);
	assert_int_equal(i.until, FROM + 3650 * (int64_t)DAY);
	assert_true(is_signed_by(&ca.cert, &ca.cert));
	assert_true(cert_matches(&ca));
	assert_memory_equal(ca.key.data, "-----BEGIN RSA PRIVATE KEY-----", 31);
}

static void a_ca_issues_for_given_names(void **)
{
	static const char *const hosts[] = {
		"10.0.0.11", "fd13::1", "localhost", "kubernetes.default.svc",
	};
	const struct cert_spec w = {
		.name = "system:node:m1", .groups = "system:nodes",
		.hosts = hosts, .n_hosts = 4, .server = true, .client = true,
		.key = CERT_ECDSA_P256, .from = FROM, .until = FROM + DAY,
	};
	struct cert_pair p = CERT_PAIR_INIT, mixed;
	struct cert_info i;
	struct err e = ERR_INIT;

	assert_int_equal(cert_issue(&w, &ca, &p, &e), 0);
	assert_int_equal(cert_read(p.cert.data, p.cert.len, &i, &e), 0);
	assert_string_equal(i.name, "system:node:m1");
	assert_string_equal(i.group, "system:nodes");
	assert_false(i.authority);
	assert_int_equal(i.bits, 256);
	for (size_t k = 0; k < 4; k++)
		assert_true(cert_is_for(p.cert.data, p.cert.len, hosts[k]));
	assert_false(cert_is_for(p.cert.data, p.cert.len, "10.0.0.12"));
	assert_false(cert_is_for(p.cert.data, p.cert.len, "m1"));
	assert_true(is_signed_by(&p.cert, &ca.cert));
	assert_false(is_signed_by(&ca.cert, &p.cert));
	assert_true(cert_matches(&p));
	mixed = (struct cert_pair){ p.cert, ca.key };
	assert_false(cert_matches(&mixed));
	cert_pair_clear(&p);
}

/* Create an intermediate CA signed by `by`, with its chain up to the root. */
static void make_middle(const struct cert_pair *by, int64_t until,
                        struct cert_pair *out)
{
	const struct cert_spec w = {
		.name = "middle", .authority = true, .key = CERT_ECDSA_P256,
		.from = FROM, .until = until,
	};
	struct err e = ERR_INIT;

	assert_int_equal(cert_issue(&w, by, out, &e), 0);
	buf_puts(&out->cert, by->cert.data);
}

static void intermediates_are_appended(void **)
{
	const struct cert_spec w = {
		.name = "x", .client = true, .key = CERT_ECDSA_P256,
		.from = FROM - DAY, .until = FROM + 9000 * (int64_t)DAY,
	}, late = { .name = "x", .from = FROM + 9 * DAY,
	            .until = FROM + 10 * DAY };
	struct cert_pair middle = CERT_PAIR_INIT, p = CERT_PAIR_INIT;
	const char *at, *text;
	struct cert_info i;
	struct err e = ERR_INIT;
	size_t len;

	make_middle(&ca, FROM + 5 * DAY, &middle);
	assert_int_equal(cert_issue(&w, &middle, &p, &e), 0);
	at = p.cert.data;
	assert_true(cert_next(&at, &text, &len));
	assert_int_equal(cert_read(text, len, &i, &e), 0);
	assert_string_equal(i.signer, "middle");
	assert_string_equal(i.kind, "ECDSA P-256");
	assert_int_equal(i.from, FROM);
	assert_int_equal(i.until, FROM + 5 * DAY);
	assert_true(cert_next(&at, &text, &len));
	assert_int_equal(cert_read(text, len, &i, &e), 0);
	assert_string_equal(i.name, "middle");
	assert_false(cert_next(&at, &text, &len));
	cert_pair_clear(&p);
	assert_int_equal(cert_issue(&late, &middle, &p, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	cert_pair_clear(&p);
	cert_pair_clear(&middle);
}

static void a_key_can_be_kept(void **)
{
	const struct cert_spec w = {
		.name = "x", .client = true, .keep = &ca.key,
		.key = CERT_ECDSA_P256, .from = FROM, .until = FROM + DAY,
	};
	struct cert_pair p = CERT_PAIR_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(cert_issue(&w, &ca, &p, &e), 0);
	assert_string_equal(p.key.data, ca.key.data);
	assert_false(cert_is_same(&p.cert, &ca.cert));
	assert_true(cert_is_same(&ca.cert, &ca.cert));
	cert_pair_clear(&p);
}

static void invalid_pem_is_rejected(void **)
{
	static const char *const bad[] = {
		"", "x", "-----BEGIN CERTIFICATE-----",
		("-----BEGIN CERTIFICATE-----\nAAAA\n"
		 "-----END CERTIFICATE-----\n"),
		"-----BEGIN CERTIFICATE-----\n!!\n-----END CERTIFICATE-----\n",
	};
	static const char *const host = "a,email:b";
	const struct cert_spec w = {
		.name = "x", .hosts = &host, .n_hosts = 1, .server = true,
		.key = CERT_ECDSA_P256, .from = FROM, .until = FROM + DAY,
	};
	struct cert_pair none = CERT_PAIR_INIT, p = CERT_PAIR_INIT;
	struct cert_info i;
	struct err e = ERR_INIT;

	for (size_t k = 0; k < COUNT(bad); k++) {
		assert_int_equal(cert_read(bad[k], strlen(bad[k]), &i, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
	}
	assert_int_equal(cert_issue(&w, NULL, &p, &e), -1);
	assert_int_equal(cert_issue(&w, &none, &p, &e), -1);
	assert_int_equal(e.kind, ERR_CORRUPT);
	cert_pair_clear(&p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_root_ca_is_self_signed),
		cmocka_unit_test(a_ca_issues_for_given_names),
		cmocka_unit_test(intermediates_are_appended),
		cmocka_unit_test(a_key_can_be_kept),
		cmocka_unit_test(invalid_pem_is_rejected),
	};

	return cmocka_run_group_tests(tests, make_ca, drop_ca);
}
