/* sa_key_rotate_test.c - tests of service account key rotation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/certs/pki.h"
#include "cluster/certs/sa_key_rotate.h"

enum { NOW = 1800000000 };

static struct cert_pair *tokens(struct state *s)
{
	return state_add(s, PKI_TOKENS, &(struct err)ERR_INIT);
}

/* Create a state with a service account signing key. */
static void set_up(struct state *s)
{
	struct cert_spec w = { .name = PKI_TOKENS, .client = true,
	                       .key = CERT_ECDSA_P256 };
	struct err e = ERR_INIT;

	pki_set_validity(&w, NOW);
	assert_int_equal(cert_issue(&w, NULL, tokens(s), &e), 0);
}

static unsigned count_keys(const struct buf *key)
{
	unsigned n = 0;

	for (const char *at = key->data; (at = strstr(at, "BEGIN")) != NULL;
	     at++)
		n++;
	return n;
}

static void a_key_is_added_before_it_signs(void **)
{
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;
	char old[2048], new[2048];

	set_up(&s);
	assert_false(sa_key_rotate_has_old(&s));
	STR_COPY(old, tokens(&s)->key.data);

	/* Both keys are accepted and the old one signs. This is idempotent. */
	for (int i = 0; i < 2; i++) {
		assert_int_equal(sa_key_rotate_begin(&s, CERT_ECDSA_P256, NOW,
		                                     &e), 0);
		assert_int_equal(count_keys(&tokens(&s)->key), 2);
		assert_memory_equal(tokens(&s)->key.data, old, strlen(old));
		assert_true(cert_matches(tokens(&s)));
		assert_false(sa_key_rotate_has_old(&s));
	}
	STR_COPY(new, tokens(&s)->key.data + strlen(old));

	/* The new key signs. This is idempotent, too. */
	for (int i = 0; i < 2; i++) {
		assert_int_equal(sa_key_rotate_switch(&s, &e), 0);
		assert_int_equal(count_keys(&tokens(&s)->key), 2);
		assert_memory_equal(tokens(&s)->key.data, new, strlen(new));
		assert_string_equal(tokens(&s)->key.data + strlen(new), old);
		assert_true(sa_key_rotate_has_old(&s));
	}

	/* Another rotation cannot begin until the old key is dropped. */
	assert_int_equal(sa_key_rotate_begin(&s, CERT_ECDSA_P256, NOW, &e), 0);
	assert_int_equal(count_keys(&tokens(&s)->key), 2);
	sa_key_rotate_drop_old(&s);
	assert_string_equal(tokens(&s)->key.data, new);
	assert_false(sa_key_rotate_has_old(&s));
	sa_key_rotate_drop_old(&s);
	assert_string_equal(tokens(&s)->key.data, new);
	state_clear(&s);
}

static void without_a_key_there_is_nothing_to_replace(void **)
{
	struct state s = STATE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(sa_key_rotate_begin(&s, CERT_ECDSA_P256, NOW, &e), -1);
	assert_int_equal(e.kind, ERR_MISSING);
	assert_int_equal(sa_key_rotate_switch(&s, &e), 0);
	sa_key_rotate_drop_old(&s);
	state_clear(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_is_added_before_it_signs),
		cmocka_unit_test(without_a_key_there_is_nothing_to_replace),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
