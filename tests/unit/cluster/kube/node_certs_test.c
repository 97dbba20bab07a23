/* node_certs_test.c - when certificates are due, and which block a renewal. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "cluster/kube/node_certs.h"
#include "cluster/rebuild/client_cert.h"

#define NOW INT64_C(1800000000)
#define DAY INT64_C(86400)

static void expiry_decides_warnings_and_refusals(void **)
{
	static const struct {
		const char *path;
		enum node_cert_kind kind;
		int lifetime, left;     /* days */
		bool due, exported;
		const char *refusal;
	} rows[] = {
		{ "/a", NODE_CERT_KUBEADM, 365, 31, false, true, NULL },
		{ "/a", NODE_CERT_KUBEADM, 365, 30, true, true, NULL },
		{ "/a", NODE_CERT_KUBEADM, 20, 19, true, true, NULL },
		{ "/a", NODE_CERT_KUBEADM, 365, -1, true, true, NULL },
		{ "/a", NODE_CERT_KUBELET, 365, 29, true, true, NULL },
		{ "/a", NODE_CERT_KUBELET, 30, 4, false, false, NULL },
		{ "/a", NODE_CERT_KUBELET, 30, -1, true, true, NULL },
		{ "/a", NODE_CERT_CA, 3650, 1, true, true, NULL },
		{ "/a", NODE_CERT_CA, 3650, 0, true, true, "renew a CA" },
		{ "/a", NODE_CERT_EXTERNAL, 365, 1, true, true, NULL },
		{ "/a", NODE_CERT_EXTERNAL, 365, -1, true, true, "external" },
		{ "/admin.conf", NODE_CERT_EXTERNAL, 9, -1, true, true, NULL },
		{ "k/scheduler.conf", NODE_CERT_EXTERNAL, 365, 99, false, true,
		  "external" },
	};

	for (size_t i = 0; i < COUNT(rows); i++) {
		struct node_certs all = { .count = 1 };
		struct node_cert *c = all.list;
		struct err e = ERR_INIT;

		STR_COPY(c->path, rows[i].path);
		c->kind = rows[i].kind;
		c->is.until = NOW + rows[i].left * DAY;
		c->is.from = c->is.until - rows[i].lifetime * DAY;
		assert_int_equal(node_certs_is_due(c, NOW), rows[i].due);
		assert_int_equal(node_certs_first(&all, NOW) == c,
		                 rows[i].exported);
		assert_int_equal(node_certs_check_renewable(&all, NOW, &e) < 0,
		                 rows[i].refusal != NULL);
		if (rows[i].refusal != NULL)
			assert_non_null(strstr(e.hints, rows[i].refusal));
		STR_COPY(c->error, "unreadable");
		assert_null(node_certs_first(&all, NOW));
		assert_true(node_certs_check_renewable(&all, NOW, &e) < 0);
	}
}

static void only_the_issuer_signs_again(void **)
{
	AUTO(cert_pair_clear) struct cert_pair ca = CERT_PAIR_INIT;
	AUTO(cert_pair_clear) struct cert_pair other = CERT_PAIR_INIT;
	AUTO(cert_pair_clear) struct cert_pair old = CERT_PAIR_INIT;
	AUTO(buf_close) struct buf pem = BUF_INIT(BUF_MAX_TEXT);
	struct cert_spec s = {
		.name = "ca", .authority = true, .key = CERT_ECDSA_P256,
		.from = NOW - 400 * DAY, .until = NOW + 900 * DAY,
	};
	struct err e = ERR_INIT;
	struct cert_info is;

	assert_int_equal(cert_issue(&s, NULL, &ca, &e), 0);
	assert_int_equal(cert_issue(&s, NULL, &other, &e), 0);
	s.name = "system:node:w1";
	s.authority = false;
	s.client = true;
	s.until = NOW - DAY;
	assert_int_equal(cert_issue(&s, &ca, &old, &e), 0);
	assert_true(client_cert_sign(&old.cert, &other, NOW, &pem, &e) < 0);
	assert_non_null(strstr(e.text, "did not issue"));
	assert_int_equal(client_cert_sign(&old.cert, &ca, NOW, &pem, &e), 0);
	assert_int_equal(cert_read(pem.data, pem.len, &is, &e), 0);
	assert_int_equal(is.until, NOW + 365 * DAY);
	assert_true(cert_share_key(&pem, &old.cert));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(expiry_decides_warnings_and_refusals),
		cmocka_unit_test(only_the_issuer_signs_again),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
