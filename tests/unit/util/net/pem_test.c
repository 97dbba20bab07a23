/* pem_test.c - tests reading certificates and keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <cmocka.h>

#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/x509.h>

#include "tests/unit/support/tempname.h"
#include "util/net/http.h"
#include "util/net/pem.h"

/* A key and its certificate, as PEM and DER, and an unrelated key. */
static struct {
	EVP_PKEY *key, *other;
	X509 *cert;
	struct buf key_pem, cert_pem, key_der, cert_der;
} made;
static char path[64], other_path[64];

static X509 *certify(EVP_PKEY *key)
{
	X509 *x = X509_new();

	assert_non_null(x);
	assert_int_equal(ASN1_INTEGER_set(X509_get_serialNumber(x), 1), 1);
	assert_non_null(X509_gmtime_adj(X509_getm_notBefore(x), 0));
	assert_non_null(X509_gmtime_adj(X509_getm_notAfter(x), 3600));
	assert_int_equal(X509_set_pubkey(x, key), 1);
	assert_true(X509_sign(x, key, EVP_sha256()) > 0);
	return x;
}

static void keep(BIO *bio, struct buf *out)
{
	char *data;
	long len = BIO_get_mem_data(bio, &data);

	*out = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	buf_append(out, data, (size_t)len);
	(void)BIO_reset(bio);
}

static int set_up(void **)
{
	BIO *bio = BIO_new(BIO_s_mem());

	made.key = EVP_EC_gen("P-256");
	made.other = EVP_EC_gen("P-256");
	made.cert = certify(made.key);
	(void)PEM_write_bio_PrivateKey(bio, made.key, NULL, NULL, 0, NULL,
	                               NULL);
	keep(bio, &made.key_pem);
	(void)PEM_write_bio_X509(bio, made.cert);
	keep(bio, &made.cert_pem);
	(void)i2d_PrivateKey_bio(bio, made.key);
	keep(bio, &made.key_der);
	(void)i2d_X509_bio(bio, made.cert);
	keep(bio, &made.cert_der);
	BIO_free(bio);
	tempname(path, sizeof(path), "pem");
	tempname(other_path, sizeof(other_path), "pem");
	return close(mkstemp(path)) | close(mkstemp(other_path));
}

static int tear_down(void **)
{
	EVP_PKEY_free(made.key);
	EVP_PKEY_free(made.other);
	X509_free(made.cert);
	buf_close(&made.key_pem);
	buf_close(&made.cert_pem);
	buf_close(&made.key_der);
	buf_close(&made.cert_der);
	return unlink(path) | unlink(other_path);
}

static void put(const char *to, const void *data, size_t len)
{
	FILE *f = fopen(to, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(data, 1, len, f), len);
	assert_int_equal(fclose(f), 0);
}

/* Assert that the file yields our certificate or key. */
static void assert_reads(const void *data, size_t len, bool is_key)
{
	struct buf out = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	int rc;

	put(path, data, len);
	rc = is_key ? pem_read_key(path, &out, &e)
	            : pem_read_certs(path, "CA", &out, &e);
	assert_string_equal(ERR_TEXT(&e), "");
	assert_int_equal(rc, 0);
	assert_true(is_key ? pem_match(&made.cert_pem, &out)
	                   : pem_match(&out, &made.key_pem));
	buf_close(&out);
}

/* Encode in base64, with a newline after every `width` input bytes. */
static void base64(const struct buf *in, size_t width, struct buf *out)
{
	unsigned char *text = malloc(in->len * 2 + 4);
	size_t len;

	assert_non_null(text);
	len = (size_t)EVP_EncodeBlock(text, (unsigned char *)in->data,
	                              (int)in->len);
	for (size_t i = 0; i < len; i += width) {
		buf_append(out, text + i, len - i < width ? len - i : width);
		buf_puts(out, "\n");
	}
	free(text);
}

static void all_forms_are_read(void **)
{
	const struct buf *forms[] = { &made.cert_pem, &made.key_pem,
	                              &made.cert_der, &made.key_der };

	for (size_t i = 0; i < 4; i++) {
		struct buf b = BUF_INIT(BUF_MAX_TEXT);

		assert_reads(forms[i]->data, forms[i]->len, i % 2 == 1);
		base64(forms[i], SIZE_MAX / 2, &b);
		assert_reads(b.data, b.len, i % 2 == 1);
		buf_clear(&b);
		base64(forms[i], 76, &b);
		assert_reads(b.data, b.len, i % 2 == 1);
		buf_close(&b);
	}
}

/* PEM that was mangled by copying through YAML, JSON or Windows. */
static void mangled_pem_is_read(void **)
{
	static const char *const ends[] = { "\r\n", "\\n", "\n      " };

	for (size_t i = 0; i < 3; i++) {
		struct buf b = BUF_INIT(BUF_MAX_TEXT);

		buf_puts(&b, i == 1 ? "\"" : "  ");
		for (size_t k = 0; k < made.cert_pem.len; k++)
			if (made.cert_pem.data[k] == '\n')
				buf_puts(&b, ends[i]);
			else
				buf_append(&b, made.cert_pem.data + k, 1);
		assert_reads(b.data, b.len, false);
		buf_close(&b);
	}
}

static void utf16_is_read(void **)
{
	struct buf b = BUF_INIT(BUF_MAX_TEXT);

	buf_append(&b, "\xff\xfe", 2);
	for (size_t i = 0; i < made.cert_pem.len; i++) {
		buf_append(&b, made.cert_pem.data + i, 1);
		buf_append(&b, "", 1);
	}
	assert_reads(b.data, b.len, false);
	buf_close(&b);
}

/* `why` is the expected message after the file name. */
static void assert_refused(const void *data, size_t len, bool is_key,
                           const char *why)
{
	struct buf out = BUF_INIT(BUF_MAX_TEXT);
	struct err e = ERR_INIT;
	char want[480];

	put(path, data, len);
	(void)snprintf(want, sizeof(want), "the %s '%s' %s",
	               is_key ? "key" : "CA", path, why);
	assert_int_equal(is_key ? pem_read_key(path, &out, &e)
	                        : pem_read_certs(path, "CA", &out, &e), -1);
	assert_int_equal(e.kind, ERR_USAGE);
	assert_memory_equal(ERR_TEXT(&e), want, strlen(want));
	buf_close(&out);
}

static void errors_suggest_a_remedy(void **)
{
	static char pass[] = "secret", name[] = "x";
	BIO *bio = BIO_new(BIO_s_mem());
	PKCS12 *store = PKCS12_create(pass, name, made.key, made.cert, NULL, 0,
	                              0, 0, 0, 0);
	struct buf b;

	(void)PEM_write_bio_PrivateKey(bio, made.key, EVP_aes_128_cbc(), NULL,
	                               0, NULL, pass);
	keep(bio, &b);
	assert_refused(b.data, b.len, true,
	               "is encrypted\nhint: remove the passphrase with "
	               "\"openssl pkey -in '/");
	buf_close(&b);
	(void)i2d_PKCS8PrivateKey_bio(bio, made.key, EVP_aes_128_cbc(), NULL,
	                              0, NULL, pass);
	keep(bio, &b);
	assert_refused(b.data, b.len, true, "is encrypted\nhint: ");
	buf_close(&b);
	assert_int_equal(i2d_PKCS12_bio(bio, store), 1);
	keep(bio, &b);
	assert_refused(b.data, b.len, false,
	               "is a PKCS #12 store\nhint: convert "
	               "it with \"openssl pkcs12 -nodes -in '/");
	buf_close(&b);
	PKCS12_free(store);
	BIO_free(bio);
	assert_refused("", 0, false, "is neither PEM nor DER");
	assert_refused("hello, world", 12, true, "is neither PEM nor DER");
	assert_refused(made.key_pem.data, made.key_pem.len, false,
	               "is a private key");
	assert_refused(made.cert_pem.data, made.cert_pem.len, true,
	               "is a certificate");
	assert_refused(made.cert_pem.data, 100, false,
	               "is damaged or of an unknown type (");
	assert_refused(made.key_pem.data, 100, true,
	               "is damaged or of an unknown type (");
}

static void key_must_match_certificate(void **)
{
	const struct http_options o = { .cert_file = path,
	                                .key_file = other_path };
	BIO *bio = BIO_new(BIO_s_mem());
	struct err e = ERR_INIT;
	char want[480];
	struct buf b;

	put(path, made.cert_pem.data, made.cert_pem.len);
	(void)PEM_write_bio_PrivateKey(bio, made.other, NULL, NULL, 0, NULL,
	                               NULL);
	keep(bio, &b);
	put(other_path, b.data, b.len);
	assert_null(http_new(&o, &e));
	(void)snprintf(want, sizeof(want), "the key '%s' does not match the "
	               "certificate '%s'\nhint: for a matching pair, 'openssl "
	               "x509 -noout -pubkey -in CERT' and 'openssl pkey "
	               "-pubout -in KEY' print the same public key",
	               other_path, path);
	assert_string_equal(ERR_TEXT(&e), want);
	assert_int_equal(e.kind, ERR_USAGE);
	buf_close(&b);
	BIO_free(bio);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(all_forms_are_read),
		cmocka_unit_test(mangled_pem_is_read),
		cmocka_unit_test(utf16_is_read),
		cmocka_unit_test(errors_suggest_a_remedy),
		cmocka_unit_test(key_must_match_certificate),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
