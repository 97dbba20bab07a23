/* secret_decrypt_test.c - known-answer tests of the ciphers for Secrets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdio.h>
#include <string.h>

#include "db/secrets/secret_decrypt.h"

static const unsigned char key[] = "0123456789abcdef0123456789abcdef";
static const char text[] = "k8s and what it holds";

static size_t bytes(const char *hex, unsigned char *out)
{
	size_t n = 0;
	unsigned v;

	for (; sscanf(hex, "%2x", &v) == 1; hex += 2)
		out[n++] = (unsigned char)v;
	return n;
}

/* The vectors come from the openssl command and Python's cryptography. */
static void decrypts_aes_vectors(void **)
{
	static const char name[] = "/registry/secrets/a/b";
	unsigned char in[200], out[200 + SECRET_DECRYPT_MORE];
	struct secret_decrypt d = {
		.data = in, .aad = name, .aad_len = strlen(name),
	};
	size_t n;

	d.len = bytes("000102030405060708090a0b0c0d0e0f"
	              "52ef16f77af6aed9157c1ca3d356a2e6"
	              "398f20c6f5a43c1993bdc8660bcd1e96", in);
	assert_true(secret_decrypt_aes_cbc(&d, key, 32, out, &n));
	assert_int_equal(n, strlen(text));
	assert_memory_equal(out, text, n);

	d.len = bytes("000102030405060708090a0b46ddc85cb876b68cdfb410ca"
	              "51a6a5248e676fe34fc000769288295181fee5a1e362693c2a", in);
	assert_true(secret_decrypt_aes_gcm(&d, key, 32, out, &n));
	assert_int_equal(n, strlen(text));
	assert_memory_equal(out, text, n);
	/* Decryption fails under a different etcd key. */
	d.aad_len--;
	assert_false(secret_decrypt_aes_gcm(&d, key, 32, out, &n));
	assert_false(secret_decrypt_aes_gcm(&d, key, 31, out, &n));
}

/* The vector comes from NaCl's test suite. */
static void decrypts_a_secretbox(void **)
{
	unsigned char box[24 + 200], first[32], out[200];
	struct secret_decrypt d = { .data = box };
	size_t n;

	(void)bytes("1b27556473e985d462cd51197a9a46c7"
	            "6009549eac6474f206c4ee0844f68389", first);
	d.len = bytes("69696ee955b62b73cd62bda875fc73d68219e0036b7a0b37"
	              "f3ffc7703f9400e52a7dfb4b3d3305d98e993b9f48681273"
	              "c29650ba32fc76ce48332ea7164d96a4476fb8c531a1186a"
	              "c0dfc17c98dce87b4da7f011ec48c97271d2c20f9b928fe2"
	              "270d6fb863d51738b48eeee314a7cc8ab932164548e526ae"
	              "90224368517acfeabd6bb3732bc0e9da99832b61ca01b6de"
	              "56244a9e88d5f9b37973f622a43d14a6599b1f654cb45a74"
	              "e355a5", box);
	assert_true(secret_decrypt_secretbox(&d, first, 32, out, &n));
	assert_int_equal(n, 131);
	assert_int_equal(out[0], 0xbe);
	assert_int_equal(out[130], 0x05);
	box[60] ^= 1;
	assert_false(secret_decrypt_secretbox(&d, first, 32, out, &n));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(decrypts_aes_vectors),
		cmocka_unit_test(decrypts_a_secretbox),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
