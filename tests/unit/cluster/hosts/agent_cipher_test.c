/* agent_cipher_test.c - tests the encryption of calls to the agent. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>

#include "cluster/hosts/agent_cipher.h"

#define TEXT "a private key that spans several blocks of AES"

static struct agent_cipher client, agent;
static struct err e = ERR_INIT;

static int open_both(void **)
{
	return agent_cipher_open(&client, &e) < 0 ||
	       agent_cipher_open(&agent, &e) < 0;
}

static int close_both(void **)
{
	agent_cipher_close(&client);
	agent_cipher_close(&agent);
	return 0;
}

static void never_repeats_a_key_stream(void **)
{
	char sent[2][sizeof(TEXT)] = { TEXT, TEXT }, reply[] = TEXT;
	const size_t len = sizeof(TEXT);

	assert_int_equal(agent_cipher_agree(&client, agent.public_key, &e), 0);
	assert_int_equal(agent_cipher_agree(&agent, client.public_key, &e), 0);
	assert_int_equal(agent_cipher_encrypt(&client, sent[0], len, &e), 0);
	assert_int_equal(agent_cipher_agree(&client, agent.public_key, &e), -1);
	assert_int_equal(agent_cipher_encrypt(&client, sent[1], 0, &e), 0);
	assert_int_equal(agent_cipher_encrypt(&client, sent[1], len, &e), 0);
	assert_int_equal(agent_cipher_encrypt(&agent, reply, len, &e), 0);
	assert_memory_not_equal(sent[0], TEXT, len);
	assert_memory_not_equal(sent[0], sent[1], len);
	assert_memory_not_equal(sent[0], reply, len);

	assert_int_equal(agent_cipher_decrypt(&agent, sent, 2 * len, &e), 0);
	assert_int_equal(agent_cipher_decrypt(&client, reply, len, &e), 0);
	assert_string_equal(sent[0], TEXT);
	assert_string_equal(sent[1], TEXT);
	assert_string_equal(reply, TEXT);
}

static void does_not_encrypt_without_a_valid_key(void **)
{
	const char *const keys[] = {
		"", "04", "no key", client.public_key, agent.public_key,
	};
	char data[] = TEXT;

	/* This point is not on the curve. */
	(void)memset(agent.public_key + 2, '1', sizeof(agent.public_key) - 3);
	for (size_t i = 0; i < COUNT(keys); i++) {
		assert_int_equal(agent_cipher_agree(&client, keys[i], &e), -1);
		assert_int_equal(e.kind, ERR_REMOTE);
	}
	assert_int_equal(agent_cipher_encrypt(&client, data, 1, &e), -1);
	assert_int_equal(agent_cipher_decrypt(&client, data, 1, &e), -1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_both, close_both)
	const struct CMUnitTest tests[] = {
		TEST(never_repeats_a_key_stream),
		TEST(does_not_encrypt_without_a_valid_key),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
