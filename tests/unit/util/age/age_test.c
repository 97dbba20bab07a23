/* age_test.c - tests age encryption, including the X25519 test vectors from
 * C2SP/CCTV (0BSD, CC0 or Unlicense) that age itself is tested with. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <cmocka.h>

#include <archive.h>
#include <archive_entry.h>

#include "tests/unit/support/tempdir.h"
#include "util/age/age_file.h"
#include "util/base/base64.h"
#include "util/base/buf.h"
#include "util/base/digest.h"
#include "util/files/file.h"

/* ---- a file in memory ---- */

struct memory {
	const char *data;
	size_t len, at;
};

static int read_memory(void *arg, void *to, size_t room, size_t *out_len,
                       struct err *)
{
	struct memory *m = arg;
	size_t left = m->len - m->at;

	*out_len = left < room ? left : room;
	(void)memcpy(to, m->data + m->at, *out_len);
	m->at += *out_len;
	return 0;
}

/* ---- reading ---- */

/* Get a "name: value" field from before the empty line, or "" if absent. */
static void field(const char *text, const char *name, char out[200])
{
	const char *end = strstr(text, "\n\n"), *at = text;
	size_t n = strlen(name);

	out[0] = '\0';
	while (at != NULL && at < end) {
		if (strncmp(at, name, n) == 0 && at[n] == ':')
			(void)snprintf(out, 200, "%.*s",
			               (int)strcspn(at + n + 2, "\n"),
			               at + n + 2);
		at = strchr(at, '\n');
		at = at == NULL ? NULL : at + 1;
	}
}

static void read_key(struct age_keys *k, const char *text)
{
	const char *path = tempdir_path("key");
	FILE *f = fopen(path, "w");
	struct err e = ERR_INIT;

	assert_non_null(f);
	(void)fprintf(f, "# for a test\n%s\r\n", text);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(chmod(path, 0600), 0);
	if (age_key_read(k, path, &e) < 0)
		fail_msg("%s: %s", text, e.text);
}

/* Return the outcome as the test vectors name it. `hex` receives the digest of
 * the plaintext. */
static const char *decrypt(struct memory *m, const struct age_keys *own,
                           char hex[DIGEST_HEX + 1])
{
	struct age_file f = AGE_FILE_INIT;
	struct digest d = DIGEST_INIT;
	const unsigned char *data;
	struct err e = ERR_INIT;
	const char *out = "success";
	size_t len = 1;

	assert_int_equal(digest_init(&d, &e), 0);
	if (age_file_read_from(&f, own, read_memory, m, &e) < 0)
		out = e.kind == ERR_REFUSED ? "no match"
		        : strstr(ERR_TEXT(&e), "MAC mismatch") != NULL
		        ? "HMAC failure" : "header failure";
	else
		while (len > 0) {
			if (age_file_next(&f, &data, &len, &e) < 0) {
				out = "payload failure";
				break;
			}
			digest_update(&d, data, len);
		}
	assert_int_equal(digest_final_hex(&d, hex, &e), 0);
	digest_clear(&d);
	age_file_close(&f);
	return out;
}

static void check(const char *name, const char *text, size_t len)
{
	char expect[200], key[200], payload[200], hex[DIGEST_HEX + 1];
	struct age_keys own = AGE_KEYS_INIT;
	const char *body = strstr(text, "\n\n") + 2, *said;
	struct memory m = { body, len - (size_t)(body - text), 0 };

	field(text, "expect", expect);
	field(text, "identity", key);
	field(text, "payload", payload);
	if (key[0] != '\0')
		read_key(&own, key);
	said = decrypt(&m, &own, hex);
	if (strcmp(said, expect) != 0)
		fail_msg("%s: %s, not %s", name, said, expect);
	/* On an error, we may have released less plaintext than age. */
	if (strcmp(expect, "success") == 0 && strcmp(hex, payload) != 0)
		fail_msg("%s: other bytes", name);
	age_key_clear(&own);
}

static void passes_the_age_test_vectors(void **)
{
	struct archive *a = archive_read_new();
	struct archive_entry *en;
	size_t seen = 0;

	archive_read_support_filter_all(a);
	archive_read_support_format_tar(a);
	assert_int_equal(archive_read_open_filename(
		a, "tests/data/age.tar.xz", 65536), 0);
	while (archive_read_next_header(a, &en) == ARCHIVE_OK) {
		size_t len = (size_t)archive_entry_size(en);
		char *text = malloc(len + 1);

		assert_non_null(text);
		if (archive_entry_filetype(en) == AE_IFREG) {
			assert_int_equal(archive_read_data(a, text, len), len);
			text[len] = '\0';
			check(archive_entry_pathname(en), text, len);
			seen++;
		}
		free(text);
	}
	assert_int_equal(seen, 66);
	archive_read_free(a);
}

/* ---- writing ---- */

#define PUBLIC "age1xmwwc06ly3ee5rytxm9mflaz2u56jjj36s0mypdrwsvlul" \
	"66mv4q47ryef"
#define SECRET "AGE-SECRET-KEY-1EGTZVFFV20835NWYV6270LXYVK2VKNX2MMDKWYKLMGR4" \
	"8UAWX40Q2P2LM0"

static void encrypt(const struct age_keys *to, const struct age_note *note,
                    const char *data, size_t len, struct buf *out)
{
	struct age_file f = AGE_FILE_INIT;
	struct err e = ERR_INIT;

	assert_int_equal(age_file_write_to(&f, to, note, buf_collect, out,
	                                   &e), 0);
	/* Write in chunks of varying size. */
	for (size_t at = 0, n = 1; at < len; at += n, n = n * 3 + 1)
		assert_int_equal(age_file_put(&f, data + at, n < len - at ? n
		                              : len - at, &e), 0);
	assert_int_equal(age_file_finish(&f, &e), 0);
	age_file_close(&f);
}

static void every_recipient_can_decrypt(void **)
{
	static const size_t sizes[] = {
		0, 1, 65535, 65536, 65537, 131072, 200000,
	};
	struct age_keys to = AGE_KEYS_INIT, own = to, other = to;
	char *data = calloc(1, 200000), hex[DIGEST_HEX + 1];
	unsigned char md[DIGEST_LEN];
	char want[DIGEST_HEX + 1];
	struct err e = ERR_INIT;

	read_key(&own, SECRET);
	assert_int_equal(age_key_add(&to, "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3"
	                             "j2elw8zmrj2kg5sfn9aqmcac8p", &e), 0);
	assert_int_equal(age_key_add(&other, "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc"
	                             "7w3j2elw8zmrj2kg5sfn9aqmcac8p", &e), 0);
	assert_int_equal(age_key_add(&to, PUBLIC, &e), 0);
	for (size_t i = 0; i < COUNT(sizes); i++) {
		struct buf file = BUF_INIT(BUF_MAX_RPC);
		struct memory m = { .at = 0 };

		encrypt(&to, NULL, data, sizes[i], &file);
		m.data = file.data;
		m.len = file.len;
		assert_int_equal(digest_of(data, sizes[i], md, &e), 0);
		digest_hex(md, sizeof(md), want);
		assert_string_equal(decrypt(&m, &own, hex), "success");
		assert_string_equal(hex, want);
		m.at = 0;
		assert_string_equal(decrypt(&m, &other, hex), "no match");
		/* Truncation is reported at the end of the file at the
		 * latest. */
		m = (struct memory){ file.data, file.len - 1, 0 };
		assert_string_equal(decrypt(&m, &own, hex), "payload failure");
		buf_close(&file);
	}
	free(data);
	age_key_clear(&to);
	age_key_clear(&own);
	age_key_clear(&other);
}

static void note_is_public_and_authenticated(void **)
{
	static const size_t sizes[] = { 0, 1, 47, 48, 49, 96, 5000 };
	struct age_keys to = AGE_KEYS_INIT, own = to;
	char data[5000], word[AGE_HEADER_WORD], hex[DIGEST_HEX + 1];
	struct err e = ERR_INIT;

	read_key(&own, SECRET);
	assert_int_equal(age_key_add(&to, PUBLIC, &e), 0);
	(void)memset(data, 'x', sizeof(data));
	for (size_t i = 0; i < COUNT(sizes); i++) {
		const struct age_note note = { "about", "w", data, sizes[i] };
		struct buf file = BUF_INIT(BUF_MAX_RPC), got = file;
		struct memory m = { .at = 0 };
		size_t head, at;

		encrypt(&to, &note, "hello", 5, &file);
		head = age_header_length(file.data, file.len);
		assert_int_equal(age_header_note(file.data, head, "about", word,
		                                 &got, &at, &e), 0);
		assert_memory_equal(file.data + at, "-> about w\n", 11);
		assert_string_equal(word, "w");
		assert_int_equal(got.len, sizes[i]);
		assert_true(got.len == 0 ||
		            memcmp(got.data, data, got.len) == 0);
		assert_int_equal(age_header_note(file.data, head, "abou", word,
		                                 &got, &at, &e), -1);
		assert_int_equal(e.kind, ERR_MISSING);
		m = (struct memory){ file.data, file.len, 0 };
		assert_string_equal(decrypt(&m, &own, hex), "success");
		strstr(file.data, "about w")[6] = 'v';
		m.at = 0;
		assert_string_equal(decrypt(&m, &own, hex), "HMAC failure");
		buf_close(&file);
		buf_close(&got);
	}
	age_key_clear(&to);
	age_key_clear(&own);
}

static void armor(const struct buf *file, const char *newline, struct buf *out)
{
	buf_printf(out, "-----BEGIN AGE ENCRYPTED FILE-----%s", newline);
	for (size_t at = 0; at < file->len; at += 48) {
		base64_encode(out, file->data + at,
		              file->len - at < 48 ? file->len - at : 48, false);
		buf_puts(out, newline);
	}
	buf_puts(out, "-----END AGE ENCRYPTED FILE-----");
}

static bool opens(const struct buf *file, size_t cut,
                  const struct age_keys *own)
{
	struct memory m = { file->data, file->len - cut, 0 };
	char hex[DIGEST_HEX + 1];

	return strcmp(decrypt(&m, own, hex), "success") == 0;
}

static void armor_is_read_only_if_complete(void **)
{
	static const char data[9000];
	struct age_keys to = AGE_KEYS_INIT, own = to;
	struct err e = ERR_INIT;

	read_key(&own, SECRET);
	assert_int_equal(age_key_add(&to, PUBLIC, &e), 0);
	/* Try every length of the last line. */
	for (size_t i = 1; i <= 48; i++) {
		struct buf file = BUF_INIT(BUF_MAX_RPC), text = file;

		encrypt(&to, NULL, data, sizeof(data) - i, &file);
		armor(&file, i % 2 == 0 ? "\n" : "\r\n", &text);
		assert_true(opens(&text, 0, &own));
		assert_false(opens(&text, i, &own));
		buf_puts(&text, "\n \nx");
		assert_true(opens(&text, 1, &own));
		assert_false(opens(&text, 0, &own));
		text.data[i * 200] ^= 1;
		assert_false(opens(&text, 1, &own));
		buf_close(&file);
		buf_close(&text);
	}
	age_key_clear(&to);
	age_key_clear(&own);
}

static void explains_unsupported_keys(void **)
{
	static const struct { const char *text, *why; } all[] = {
		{ SECRET, "is a secret key" },
		{ "ssh-ed25519 AAAA", "is an SSH key" },
		{ "age1pq1qqqq", "is a post-quantum key" },
		{ "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac"
		  "8q", "is mistyped" },
		{ "hello", "is not an age public key" },
		{ "", "is not an age public key" },
	};
	struct age_keys k = AGE_KEYS_INIT;

	for (size_t i = 0; i < COUNT(all); i++) {
		struct err e = ERR_INIT;

		assert_int_equal(age_key_add(&k, all[i].text, &e), -1);
		assert_int_equal(e.kind, ERR_USAGE);
		assert_non_null(strstr(ERR_TEXT(&e), all[i].why));
		/* The message is logged, so it must not contain the secret. */
		assert_null(strstr(ERR_TEXT(&e), "EGTZVFFV"));
	}
	assert_int_equal(k.count, 0);
	age_key_clear(&k);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(passes_the_age_test_vectors),
		cmocka_unit_test(every_recipient_can_decrypt),
		cmocka_unit_test(note_is_public_and_authenticated),
		cmocka_unit_test(armor_is_read_only_if_complete),
		cmocka_unit_test(explains_unsupported_keys),
	};

	return cmocka_run_group_tests(tests, tempdir_make, tempdir_remove);
}
