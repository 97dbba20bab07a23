/* k3s_bootstrap_test.c - the token and the bootstrap data of k3s and RKE2. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <stdlib.h>
#include <string.h>

#include "db/secrets/k3s_bootstrap.h"

#define HASH "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

/* k3s has no fixed test vector.  This one was made with Python's cryptography
 * for the password "password", and its EncryptionConfig is "keys". */
static const char value[] = "00112233aabbccdd:"
	"AAECAwQFBgcICQoL+rSaE/C/Da64MCv95/7DBvYud2A0XAryYYkI4/m/EwoVJ1ljnTzY"
	"cQYfqxiErpYXN9PR1SoyTp94YJYuLfzdHrAyEs8O5xIuxmcDZqgPTilhQ91A3tLAQx4i"
	"wToEzu4=";

static void finds_the_password(void **)
{
	static const struct {
		const char *token, *password;   /* NULL: invalid */
	} cases[] = {
		{ "K10" HASH "::server:pw\n", "pw" },
		{ "K10" HASH "::server:a::b:c", "a::b:c" },
		{ "K10::server:pw", "pw" },
		{ "K10server:pw", "pw" },
		{ "server:pw", "server:pw" },
		{ "\xef\xbb\xbf pw\r\n", "pw" },
		{ "K10" HASH "::abcdef.0123456789abcdef", NULL },
		{ "K10" HASH "::server:", NULL },
		{ "K10abc::server:pw", NULL },
		{ "token: pw\nserver: x", NULL },
		{ "\xff\xfepw", NULL },
		{ " \n", NULL },
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		struct k3s_bootstrap_token t;
		struct err e = ERR_INIT;
		int rc = k3s_bootstrap_parse_token(&t, "f", cases[i].token,
		                                   strlen(cases[i].token), &e);

		assert_int_equal(rc, cases[i].password != NULL ? 0 : -1);
		if (rc == 0)
			assert_string_equal(t.text + t.password_at,
			                    cases[i].password);
		else
			assert_int_equal(e.kind, ERR_USAGE);
	}
}

static void expect_file(const struct buf *plain, const char *name,
                        const char *content)
{
	struct buf file = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	assert_int_equal(k3s_bootstrap_file(plain, name, &file, &e), 0);
	assert_string_equal(file.len > 0 ? file.data : "", content);
	buf_close(&file);
}

static void reads_both_formats(void **)
{
	struct buf plain = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;

	assert_int_equal(k3s_bootstrap_decrypt("password", value, strlen(value),
	                                       &plain, &e), 0);
	expect_file(&plain, K3S_BOOTSTRAP_ENCRYPTION, "keys");
	expect_file(&plain, "ServerCA", "");
	buf_clear(&plain);
	buf_puts(&plain, "{\"Early\":\"YQ==\",\"Empty\":{\"Content\":null}}");
	expect_file(&plain, "Early", "a");
	expect_file(&plain, "Empty", "");
	buf_close(&plain);
}

static void detects_any_damage(void **)
{
	unsigned seed = 64;

	for (int i = 0; i < 60; i++) {
		const size_t at = (size_t)rand_r(&seed) % (sizeof(value) - 2);
		struct buf plain = BUF_INIT(BUF_MAX_TEXT);
		struct err e = ERR_INIT;
		char bad[sizeof(value)];
		size_t len = strlen(value);

		(void)memcpy(bad, value, sizeof(bad));
		if (i % 2 == 0)
			bad[at] ^= (char)(1 << rand_r(&seed) % 7);
		else
			len = at;
		assert_int_equal(k3s_bootstrap_decrypt("password", bad, len,
		                                       &plain, &e), -1);
		assert_int_equal(e.kind, ERR_CORRUPT);
		assert_int_equal(plain.len, 0);
		buf_close(&plain);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(finds_the_password),
		cmocka_unit_test(reads_both_formats),
		cmocka_unit_test(detects_any_damage),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
