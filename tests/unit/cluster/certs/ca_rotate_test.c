/* ca_rotate_test.c - tests of CA rotation and cross-signing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include "cluster/certs/ca_rotate.h"
#include "cluster/certs/pki.h"
#include "tests/unit/support/tempdir.h"

enum { NOW = 1800000000 };


static void put(const char *name, const char *text, size_t len)
{
	FILE *f = fopen(tempdir_path(name), "w");

	assert_non_null(f);
	assert_int_equal(fwrite(text, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
}

/* Return the number of certificates that had to be issued. */
static size_t update_at(struct state *s, int64_t now)
{
	static const char text[] = "nodes:\n"
		"- {address: 10.0.0.1, user: u, role: [controlplane]}\n";
	struct pki_changes out = PKI_CHANGES_INIT;
	struct diag n = DIAG_INIT;
	struct config c;
	struct err e = ERR_INIT;
	size_t made;

	put("cluster.yml", text, strlen(text));
	assert_int_equal(config_read(&c, tempdir_path("cluster.yml"), &n, &e),
	                 0);
	if (pki_update(s, &c, CERT_ECDSA_P256, now, true, &out, &e) < 0)
		fail_msg("%s", e.text);
	made = out.count;
	pki_changes_clear(&out);
	diag_clear(&n);
	config_clear(&c);
	return made;
}

static void update(struct state *s)
{
	(void)update_at(s, NOW);
}

/* Verify the chain `cert` as a TLS peer would. */
static bool is_trusted(const struct buf *cert, const struct buf *roots)
{
	char cmd[512];

	put("cert", cert->data, cert->len);
	put("roots", roots->data, roots->len);
	(void)snprintf(cmd, sizeof(cmd), "cd %s && openssl verify -attime %d "
	               "-CAfile roots -untrusted cert cert >said 2>&1", tempdir,
	               NOW + 3600);
	return system(cmd) == 0;
}

static void copy(struct buf *to, const struct state *s, const char *name)
{
	const struct buf *cert = &state_get(s, name)->cert;

	buf_clear(to);
	buf_append(to, cert->data, cert->len);
}

static void both_cas_are_trusted_during_rotation(void **)
{
	static const char api[] = "kube-apiserver", ca[] = "kube-ca";
	struct buf old = BUF_INIT(BUF_MAX_TEXT), old_api = old, both = old;
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;

	update(&s);
	copy(&old, &s, ca);
	copy(&old_api, &s, api);
	assert_false(ca_rotate_has_old(&s));
	assert_int_equal(ca_rotate_renew(&s, CERT_RSA_2048, NOW, &e), 0);
	assert_true(ca_rotate_has_old(&s));
	copy(&both, &s, ca);
	assert_true(is_trusted(&old_api, &both));

	/* New certificates are valid for clients that trust either CA. */
	pki_retire(&s, "kube-apiserver");
	update(&s);
	assert_true(is_trusted(&state_get(&s, api)->cert, &old));
	assert_true(is_trusted(&state_get(&s, api)->cert, &both));

	ca_rotate_drop_old(&s);
	assert_false(ca_rotate_has_old(&s));
	assert_true(is_trusted(&state_get(&s, api)->cert,
	                       &state_get(&s, ca)->cert));
	assert_false(is_trusted(&state_get(&s, api)->cert, &old));
	assert_false(is_trusted(&old_api, &state_get(&s, ca)->cert));
	buf_close(&old);
	buf_close(&old_api);
	buf_close(&both);
	state_clear(&s);
}

/* Otherwise every later `up` would reissue all of them. */
static void old_ca_expiry_causes_one_reissue(void **)
{
	enum { DAY = 86400 };
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	struct cert_info i;
	const struct buf *ca;

	update(&s);
	ca = &state_get(&s, "kube-ca")->cert;
	assert_int_equal(cert_read(ca->data, ca->len, &i, &e), 0);
	assert_int_equal(ca_rotate_renew(&s, CERT_ECDSA_P256,
	                                 i.until - DAY, &e), 0);
	pki_retire(&s, NULL);
	assert_true(update_at(&s, i.until - DAY) > 0);
	assert_int_equal(update_at(&s, i.until - DAY), 0);
	assert_true(update_at(&s, i.until + DAY) > 0);
	assert_int_equal(update_at(&s, i.until + DAY), 0);
	state_clear(&s);
}

static void an_expired_ca_can_be_rotated(void **)
{
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	int64_t later = NOW + INT64_C(11) * 366 * 86400;

	update(&s);
	if (ca_rotate_renew(&s, CERT_ECDSA_P256, later, &e) < 0)
		fail_msg("%s", e.text);
	assert_true(ca_rotate_has_old(&s));
	pki_retire(&s, NULL);
	assert_true(update_at(&s, later) > 0);
	assert_int_equal(update_at(&s, later), 0);
	state_clear(&s);
}

static void a_new_ca_needs_the_old_key(void **)
{
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;

	update(&s);
	buf_clear(&state_add(&s, "kube-ca", &e)->key);
	assert_int_equal(ca_rotate_renew(&s, CERT_RSA_2048, NOW, &e), -1);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e), "CA 'kube-ca': the state file has no "
	                    "private key for the current CA, which must sign "
	                    "the new one");
	state_clear(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_cas_are_trusted_during_rotation),
		cmocka_unit_test(old_ca_expiry_causes_one_reissue),
		cmocka_unit_test(an_expired_ca_can_be_rotated),
		cmocka_unit_test(a_new_ca_needs_the_old_key),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
