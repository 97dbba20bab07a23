/* cert_pem.c - conversion between PEM text and OpenSSL objects. */
#include "cluster/certs/cert_pem.h"

#include <openssl/x509.h>

#include "util/base/digest.h"
#include "util/net/pem.h"

X509 *cert_pem_read(const char *text, size_t len)
{
	size_t n = 0;
	unsigned char *der = pem_find(text, len, "CERTIFICATE", &n);
	const unsigned char *at = der;
	X509 *x = der == NULL ? NULL : d2i_X509(NULL, &at, (long)n);

	OPENSSL_free(der);
	return x;
}

EVP_PKEY *cert_pem_read_key(const char *text, size_t len)
{
	size_t n = 0;
	unsigned char *der = pem_find(text, len, "PRIVATE KEY", &n);
	const unsigned char *at = der;
	EVP_PKEY *k = der == NULL ? NULL
	              : d2i_AutoPrivateKey(NULL, &at, (long)n);

	OPENSSL_clear_free(der, n);
	return k;
}

bool cert_pem_key_hash(const char *text, size_t len, char out[CERT_PEM_HASH])
{
	X509 *x = cert_pem_read(text, len);
	unsigned char *der = NULL;
	const int n = x == NULL ? 0 : i2d_PUBKEY(X509_get0_pubkey(x), &der);
	struct err ignored = ERR_INIT;  /* the key is then unknown */
	char hex[DIGEST_HEX + 1];
	const bool ok = n > 0 &&
	                digest_of_hex(der, (size_t)n, hex, &ignored) == 0;

	if (ok)
		(void)snprintf(out, CERT_PEM_HASH, "sha256:%s", hex);
	OPENSSL_free(der);
	X509_free(x);
	return ok;
}

int cert_pem_print(const X509 *x, struct buf *out, struct err *e)
{
	unsigned char *der = NULL;
	int n = i2d_X509(x, &der);

	if (n > 0)
		pem_print("CERTIFICATE", der, (size_t)n, out);
	OPENSSL_free(der);
	return n > 0 ? buf_check(out, e)
	             : err_set(e, ERR_SYS, "cannot write a certificate as PEM");
}

static const char *key_label(const EVP_PKEY *k)
{
	if (EVP_PKEY_is_a(k, "RSA"))
		return "RSA PRIVATE KEY";
	return EVP_PKEY_is_a(k, "EC") ? "EC PRIVATE KEY" : "PRIVATE KEY";
}

int cert_pem_print_key(const EVP_PKEY *k, struct buf *out, struct err *e)
{
	unsigned char *der = NULL;
	int n = i2d_PrivateKey(k, &der);

	if (n > 0)
		pem_print(key_label(k), der, (size_t)n, out);
	OPENSSL_clear_free(der, n > 0 ? (size_t)n : 0);
	return n > 0 ? buf_check(out, e)
	             : err_set(e, ERR_SYS, "cannot write a key as PEM");
}

int cert_pem_print_public(const struct buf *keys, struct buf *out,
                          struct err *e)
{
	static const char begin[] = "-----BEGIN ";

	for (const char *at = keys->len == 0 ? NULL : strstr(keys->data, begin);
	     at != NULL; at = strstr(at + 1, begin)) {
		EVP_PKEY *k = cert_pem_read_key(at, strlen(at));
		unsigned char *der = NULL;
		int n = k == NULL ? 0 : i2d_PUBKEY(k, &der);

		if (n > 0)
			pem_print("PUBLIC KEY", der, (size_t)n, out);
		OPENSSL_free(der);
		EVP_PKEY_free(k);
		if (n <= 0)
			return err_set(e, ERR_CORRUPT,
			               "cannot parse a private key");
	}
	return buf_check(out, e);
}
