/* pem.c - converts certificate and key files to PEM and validates them. */
#include "util/net/pem.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "util/base/utf8.h"
#include "util/files/fd.h"
#include "util/files/file.h"

#define BEGIN "-----BEGIN "

enum { CHUNK = 32 << 10 };

/* ---- reading files ---- */

/* Unlike file_read(), this accepts pipes, to support the shell's <(...). Space
 * is reserved up front, because a reallocation would leave a copy of the key in
 * memory. */
static int read_fd(int fd, struct buf *text)
{
	(void)buf_reserve(text, 4 * CHUNK);
	for (;;) {
		char *p = buf_reserve(text, CHUNK);
		ssize_t n = p == NULL ? -1 : read(fd, p, CHUNK);

		if (p == NULL)
			errno = EFBIG;
		if (n < 0 && errno == EINTR)
			continue;
		if (n <= 0)
			return (int)n;
		text->len += (size_t)n;
	}
}

static int read_raw(const char *file, const char *what, struct buf *text,
                    struct err *e)
{
	AUTO_FD int fd = open(file, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || read_fd(fd, text) < 0)
		return err_set(e, ERR_USAGE, "cannot read the %s '%s': %s",
		               what, file, strerror(errno));
	return 0;
}

/* ---- encodings ---- */

static bool is_pem(const struct buf *b)
{
	return b->len > 0 &&
	       memmem(b->data, b->len, BEGIN, strlen(BEGIN)) != NULL;
}

/* Remove the indentation, quotes and escapes that PEM text acquires when it is
 * copied from YAML or JSON. */
static void tidy_pem(const struct buf *in, struct buf *out)
{
	bool begins = true;             /* at the start of a line */

	(void)buf_reserve(out, in->len);
	for (size_t i = 0; i < in->len; i++) {
		char c = in->data[i];

		if (c == '\\' && i + 1 < in->len && in->data[i + 1] == 'n') {
			c = '\n';
			i++;
		}
		if (c == '\r' || (begins && strchr(" \t\"'", c) != NULL))
			continue;
		buf_append(out, &c, 1);
		begins = c == '\n';
	}
}

static void copy_bio(BIO *bio, struct buf *out)
{
	char *data;
	long len = BIO_get_mem_data(bio, &data);

	if (len > 0)
		buf_append(out, data, (size_t)len);
}

/* Convert DER to PEM. An encrypted key stays encrypted and is reported
 * later. */
static bool from_der(const struct buf *in, bool is_key, struct buf *out)
{
	const unsigned char *p = (unsigned char *)in->data, *q = p;
	BIO *bio = BIO_new(BIO_s_mem());
	X509 *cert = is_key ? NULL : d2i_X509(NULL, &p, (long)in->len);
	EVP_PKEY *key = is_key ? d2i_AutoPrivateKey(NULL, &p, (long)in->len)
	                       : NULL;
	X509_SIG *encrypted = is_key && key == NULL
	                   ? d2i_X509_SIG(NULL, &q, (long)in->len) : NULL;
	int ok = 0;

	if (bio != NULL && cert != NULL)
		ok = PEM_write_bio_X509(bio, cert);
	else if (bio != NULL && key != NULL)
		ok = PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL,
		                              NULL);
	else if (bio != NULL && encrypted != NULL)
		ok = PEM_write_bio_PKCS8(bio, encrypted);
	if (ok)
		copy_bio(bio, out);
	X509_free(cert);
	EVP_PKEY_free(key);
	X509_SIG_free(encrypted);
	BIO_free(bio);
	return ok && !out->failed;
}

static bool from_base64(const struct buf *in, struct buf *out)
{
	EVP_ENCODE_CTX *c = EVP_ENCODE_CTX_new();
	unsigned char *to = buf_reserve(out, in->len);
	int n = 0, rest = 0;
	bool ok = c != NULL && to != NULL;

	if (ok)
		EVP_DecodeInit(c);
	ok = ok && EVP_DecodeUpdate(c, to, &n, (unsigned char *)in->data,
	                            (int)in->len) >= 0 &&
	     EVP_DecodeFinal(c, to + n, &rest) >= 0;
	EVP_ENCODE_CTX_free(c);
	out->len += ok ? (size_t)(n + rest) : 0;
	return ok && out->len > 0;
}

bool pem_decode(const struct buf *in, bool is_key, struct buf *out)
{
	AUTO(file_wipe) struct buf plain = BUF_INIT(BUF_MAX_CONFIG);
	bool ok = true;

	if (utf8_is_utf16(in->data, in->len))
		ok = utf8_from_utf16(in->data, in->len, &plain) &&
		     pem_decode(&plain, is_key, out);
	else if (is_pem(in))
		tidy_pem(in, out);
	else if (in->len > 0 && in->data[0] == 0x30)
		ok = from_der(in, is_key, out);
	else
		ok = in->len > 0 && from_base64(in, &plain) &&
		     (is_pem(&plain) || plain.data[0] == 0x30) &&
		     pem_decode(&plain, is_key, out);
	return ok && !out->failed;
}

static int refuse_form(const char *file, const char *what,
                       const struct buf *in, struct err *e)
{
	const unsigned char *p = (unsigned char *)in->data;
	PKCS12 *store = in->len == 0 ? NULL
	                : d2i_PKCS12(NULL, &p, (long)in->len);

	if (store == NULL)
		return err_set(e, ERR_USAGE, "the %s '%s' is neither PEM nor "
		               "DER", what, file);
	PKCS12_free(store);
	(void)err_set(e, ERR_USAGE, "the %s '%s' is a PKCS #12 store", what,
	              file);
	return err_hint(e, "convert it with \"openssl pkcs12 -nodes -in '%s' "
	                "-out FILE\" and use FILE as both certificate and key",
	                file);
}

/* ---- certificates ---- */

static X509 *first_cert(const struct buf *certs)
{
	BIO *bio = BIO_new_mem_buf(certs->data, (int)certs->len);
	X509 *x = bio == NULL ? NULL : PEM_read_bio_X509(bio, NULL, NULL, NULL);

	BIO_free(bio);
	return x;
}

/* Describe what a PEM text contains if it is of the wrong type, or return
 * NULL. */
static const char *wrong_type(const char *pem, bool is_key)
{
	static const struct {
		const char *label, *text;
	} known[] = {
		{ "PRIVATE KEY", "a private key" },
		{ "PUBLIC KEY", "a public key" },
		{ "CERTIFICATE REQUEST", "a certificate signing request" },
		{ "CERTIFICATE", "a certificate" },
		{ "PKCS7", "a PKCS #7 bundle" },
	};
	const char *from = strstr(pem, BEGIN), *at;
	const char *end = from == NULL ? NULL
	                  : strstr(from + strlen(BEGIN), "-----");

	for (size_t i = 0; end != NULL && i < COUNT(known); i++) {
		at = strstr(from, known[i].label);
		if (at == NULL || at > end)
			continue;
		/* If the type is right, the content must be damaged. */
		if (i == (is_key ? 0 : 3))
			return NULL;
		return known[i].text;
	}
	return NULL;
}

static int refuse_content(const char *file, const char *what, const char *pem,
                          struct err *e)
{
	const char *why = ERR_reason_error_string(ERR_peek_last_error());
	const char *is = wrong_type(pem, strcmp(what, "key") == 0);

	if (is != NULL)
		return err_set(e, ERR_USAGE, "the %s '%s' is %s", what, file,
		               is);
	return err_set(e, ERR_USAGE,
	               "the %s '%s' is damaged or of an unknown type (%s)",
	               what, file, why == NULL ? "" : why);
}

int pem_read_certs(const char *file, const char *what, struct buf *out,
                   struct err *e)
{
	AUTO(file_wipe) struct buf raw = BUF_INIT(BUF_MAX_CONFIG);
	X509 *x = NULL;
	int rc = read_raw(file, what, &raw, e);

	if (rc == 0 && !pem_decode(&raw, false, out))
		rc = refuse_form(file, what, &raw, e);
	if (rc == 0 && (x = first_cert(out)) == NULL)
		rc = refuse_content(file, what, out->data, e);
	X509_free(x);
	ERR_clear_error();
	return rc;
}

/* ---- keys ---- */

/* Keep OpenSSL from prompting for a passphrase: a daemon has no terminal. */
static int on_password(char *, int, int, void *asked)
{
	*(bool *)asked = true;
	return -1;
}

static EVP_PKEY *parse_key(const struct buf *key, bool *encrypted)
{
	BIO *bio = BIO_new_mem_buf(key->data, (int)key->len);
	EVP_PKEY *k = bio == NULL ? NULL
	              : PEM_read_bio_PrivateKey(bio, NULL, on_password,
	                                        encrypted);

	BIO_free(bio);
	return k;
}

int pem_read_key(const char *file, struct buf *out, struct err *e)
{
	AUTO(file_wipe) struct buf raw = BUF_INIT(BUF_MAX_CONFIG);
	EVP_PKEY *k = NULL;
	bool encrypted = false;
	int rc = read_raw(file, "key", &raw, e);

	if (rc == 0 && !pem_decode(&raw, true, out))
		rc = refuse_form(file, "key", &raw, e);
	if (rc == 0 && (k = parse_key(out, &encrypted)) == NULL) {
		rc = refuse_content(file, "key", out->data, e);
		if (encrypted) {
			(void)err_set(e, ERR_USAGE, "the key '%s' is encrypted",
			              file);
			(void)err_hint(e, "remove the passphrase with "
			               "\"openssl pkey -in '%s' -out FILE\"",
			               file);
		}
	}
	EVP_PKEY_free(k);
	ERR_clear_error();
	return rc;
}

bool pem_match(const struct buf *certs, const struct buf *key)
{
	bool encrypted = false;
	X509 *x = first_cert(certs);
	EVP_PKEY *k = parse_key(key, &encrypted);
	bool fits = x != NULL && k != NULL && X509_check_private_key(x, k);

	X509_free(x);
	EVP_PKEY_free(k);
	ERR_clear_error();
	return fits;
}

void pem_print(const char *label, const unsigned char *der, size_t len,
               struct buf *out)
{
	BIO *bio = BIO_new(BIO_s_secmem());

	if (bio != NULL && PEM_write_bio(bio, label, "", der, (long)len) > 0)
		copy_bio(bio, out);
	else
		out->failed = true;
	BIO_free(bio);
}

unsigned char *pem_find(const char *text, size_t len, const char *label,
                        size_t *out_len)
{
	BIO *bio = len == 0 ? NULL : BIO_new_mem_buf(text, (int)len);
	unsigned char *der = NULL;
	size_t want = strlen(label), have;
	char *name, *header;
	long n = 0;

	while (bio != NULL && der == NULL &&
	       PEM_read_bio(bio, &name, &header, &der, &n) == 1) {
		have = strlen(name);
		if (have < want || strcmp(name + have - want, label) != 0) {
			OPENSSL_clear_free(der, (size_t)n);
			der = NULL;
		}
		OPENSSL_free(name);
		OPENSSL_free(header);
	}
	BIO_free(bio);
	ERR_clear_error();
	*out_len = (size_t)n;
	return der;
}

int pem_refuse_pair(const char *cert_file, const char *key_file, struct err *e)
{
	(void)err_set(e, ERR_USAGE,
	              "the key '%s' does not match the certificate '%s'",
	              key_file, cert_file);
	return err_hint(e, "for a matching pair, 'openssl x509 -noout -pubkey "
	                "-in CERT' and 'openssl pkey -pubout -in KEY' print "
	                "the same public key");
}
