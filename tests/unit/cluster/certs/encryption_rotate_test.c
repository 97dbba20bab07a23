/* encryption_rotate_test.c - tests of encryption key rotation. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>

#include "cluster/certs/encryption_rotate.h"
#include "db/secrets/encryption_config.h"

static struct err e;

static struct encryption_config keys(const struct state *s)
{
	struct encryption_config x;

	assert_int_equal(
		encryption_config_parse(&x, "test", &s->encryption, &e), 0);
	return x;
}

static void a_key_is_added_before_use(void **)
{
	struct state s = STATE_INIT, before = STATE_INIT;
	struct encryption_config old, x;

	assert_int_equal(encryption_rotate_first(&s, &e), 0);
	buf_puts(&before.encryption, s.encryption.data);
	old = keys(&s);
	for (int again = 0; again < 2; again++) {
		assert_int_equal(encryption_rotate_begin(&s, &e), 0);
		x = keys(&s);
		assert_int_equal(x.count, 2);
		assert_memory_equal(x.keys[0].key, old.keys[0].key, 32);
		assert_memory_not_equal(x.keys[1].key, old.keys[0].key, 32);
	}
	for (int again = 0; again < 2; again++) {
		assert_int_equal(encryption_rotate_begin(&s, &e), 0);
		assert_int_equal(encryption_rotate_switch(&s, &e), 0);
		x = keys(&s);
		assert_int_equal(x.count, 2);
		assert_string_equal(x.keys[0].name, s.encryption_next);
		assert_memory_equal(x.keys[1].key, old.keys[0].key, 32);
	}
	assert_false(encryption_rotate_drops(
		state_encryption(&before), state_encryption(&s)));
	assert_true(encryption_rotate_drops(
		state_encryption(&s), state_encryption(&before)));
	state_clear(&before);
	state_clear(&s);
}

static void no_key_is_ever_dropped(void **)
{
	struct state s = STATE_INIT;

	assert_int_equal(encryption_rotate_first(&s, &e), 0);
	while (encryption_rotate_begin(&s, &e) == 0) {
		assert_int_equal(encryption_rotate_switch(&s, &e), 0);
		encryption_rotate_end(&s);
	}
	assert_int_equal(e.kind, ERR_LIMIT);
	assert_int_equal(keys(&s).count, ENCRYPTION_CONFIG_KEYS);
	state_clear(&s);
}

static void the_provider_stays(void **)
{
	struct state s = STATE_INIT;
	const char *first;

	buf_puts(&s.encryption, "resources:\n- providers:\n"
	         "  - secretbox: {keys: [{name: 'a: b', secret: YWJj}]}\n"
	         "  - aescbc: {keys: [{name: c, secret: ZGVm}]}\n");
	assert_int_equal(encryption_rotate_begin(&s, &e), 0);
	assert_int_equal(encryption_rotate_switch(&s, &e), 0);
	assert_string_equal(keys(&s).keys[0].provider, "secretbox");
	assert_string_equal(keys(&s).keys[1].name, "a: b");
	assert_string_equal(keys(&s).keys[2].provider, "aescbc");
	first = strstr(s.encryption.data, "secretbox");
	assert_null(strstr(first + 1, "secretbox"));
	state_clear(&s);
}

static void a_state_without_usable_keys_lacks_those_of_a_snapshot(void **)
{
	struct state own = STATE_INIT, snapshot = STATE_INIT;

	assert_int_equal(encryption_rotate_first(&snapshot, &e), 0);
	buf_puts(&own.encryption, "resources:\n- providers: [identity: {}]\n");
	assert_true(encryption_rotate_drops(
		state_encryption(&snapshot), state_encryption(&own)));
	assert_false(encryption_rotate_drops(
		state_encryption(&own), state_encryption(&snapshot)));
	state_clear(&own);
	state_clear(&snapshot);
}

/* The API server accepts a block scalar, and base64 without padding in it. */
static void a_key_may_be_a_block_scalar(void **)
{
	struct buf text = BUF_INIT(BUF_MAX_TEXT);
	struct encryption_config x;

	buf_puts(&text, "resources:\n- providers:\n  - aescbc:\n"
	         "      keys:\n      - name: one\n        secret: |\n"
	         "          MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3\n");
	assert_int_equal(encryption_config_parse(&x, "test", &text, &e), 0);
	assert_int_equal(x.keys[0].len, 24);
	assert_memory_equal(x.keys[0].key, "0123456789abcdef01234567", 24);
	buf_close(&text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_key_is_added_before_use),
		cmocka_unit_test(no_key_is_ever_dropped),
		cmocka_unit_test(the_provider_stays),
		cmocka_unit_test(a_key_may_be_a_block_scalar),
		cmocka_unit_test(
			a_state_without_usable_keys_lacks_those_of_a_snapshot),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
