/* age_crypt.c - HKDF, X25519, Ed25519 and ChaCha20-Poly1305 from OpenSSL. */
#include "util/age/age_crypt.h"

#include <openssl/hmac.h>

#include "util/base/digest.h"

enum { INFO_MAX = 64 };

static int fail(const char *what, struct err *e)
{
	return err_set(e, ERR_SYS, "OpenSSL cannot %s", what);
}

/* HKDF (RFC 5869) with a single block of output. */
int age_crypt_derive(const void *key, size_t key_len, const void *salt,
                     size_t salt_len, const char *info,
                     unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	static const unsigned char zero_salt[AGE_CRYPT_KEY];
	AUTO_KEY unsigned char prk[AGE_CRYPT_KEY] = {};
	unsigned char text[INFO_MAX + 1];
	size_t n = strlen(info);

	if (n > INFO_MAX)
		return fail("derive a key with such a long label", e);
	(void)memcpy(text, info, n);
	text[n] = 1;
	if (digest_hmac(salt_len > 0 ? salt : zero_salt, salt_len > 0 ? salt_len
	                : sizeof(zero_salt), key, key_len, prk, e) < 0)
		return -1;
	return digest_hmac(prk, sizeof(prk), text, n + 1, out, e);
}

static int derive_public(int type, const unsigned char secret[AGE_CRYPT_KEY],
                         unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	EVP_PKEY *k = EVP_PKEY_new_raw_private_key(type, NULL, secret,
	                                           AGE_CRYPT_KEY);
	size_t len = AGE_CRYPT_KEY;
	bool ok = k != NULL && EVP_PKEY_get_raw_public_key(k, out, &len) == 1;

	EVP_PKEY_free(k);
	return ok ? 0 : fail("compute a public key", e);
}

int age_crypt_public(const unsigned char secret[AGE_CRYPT_KEY],
                     unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	return derive_public(EVP_PKEY_X25519, secret, out, e);
}

int age_crypt_share(const unsigned char secret[AGE_CRYPT_KEY],
                    const unsigned char peer[AGE_CRYPT_KEY],
                    unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	EVP_PKEY *k = EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, NULL,
	                                           secret, AGE_CRYPT_KEY);
	EVP_PKEY *other = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL,
	                                              peer, AGE_CRYPT_KEY);
	EVP_PKEY_CTX *c = k == NULL ? NULL : EVP_PKEY_CTX_new(k, NULL);
	size_t len = AGE_CRYPT_KEY;
	int rc = 0;

	if (c == NULL || other == NULL || EVP_PKEY_derive_init(c) != 1)
		rc = fail("use X25519", e);
	else if (EVP_PKEY_derive_set_peer(c, other) != 1 ||
	         EVP_PKEY_derive(c, out, &len) != 1)
		rc = err_set(e, ERR_CORRUPT, "invalid X25519 public key");
	EVP_PKEY_CTX_free(c);
	EVP_PKEY_free(k);
	EVP_PKEY_free(other);
	return rc;
}

int age_crypt_signer(const unsigned char secret[AGE_CRYPT_KEY],
                     unsigned char out[AGE_CRYPT_KEY], struct err *e)
{
	return derive_public(EVP_PKEY_ED25519, secret, out, e);
}

int age_crypt_sign(const unsigned char secret[AGE_CRYPT_KEY], const void *data,
                   size_t len, unsigned char out[AGE_CRYPT_SIGNATURE],
                   struct err *e)
{
	EVP_PKEY *k = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL,
	                                           secret, AGE_CRYPT_KEY);
	EVP_MD_CTX *c = EVP_MD_CTX_new();
	size_t size = AGE_CRYPT_SIGNATURE;
	const bool ok = k != NULL && c != NULL &&
	                EVP_DigestSignInit(c, NULL, NULL, NULL, k) == 1 &&
	                EVP_DigestSign(c, out, &size, data, len) == 1;

	EVP_MD_CTX_free(c);
	EVP_PKEY_free(k);
	return ok ? 0 : fail("sign with Ed25519", e);
}

static bool verify(const unsigned char signer[AGE_CRYPT_KEY], const void *data,
                   size_t len,
                   const unsigned char signature[AGE_CRYPT_SIGNATURE])
{
	EVP_PKEY *k = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL,
	                                          signer, AGE_CRYPT_KEY);
	EVP_MD_CTX *c = EVP_MD_CTX_new();
	const bool ok = k != NULL && c != NULL &&
	                EVP_DigestVerifyInit(c, NULL, NULL, NULL, k) == 1 &&
	                EVP_DigestVerify(c, signature, AGE_CRYPT_SIGNATURE,
	                                 data, len) == 1;

	EVP_MD_CTX_free(c);
	EVP_PKEY_free(k);
	return ok;
}

/* A file is authenticated each time it is listed or opened, so each thread
 * remembers the hashes of some inputs that were valid. */
bool age_crypt_verify(const unsigned char signer[AGE_CRYPT_KEY],
                      const void *data, size_t len,
                      const unsigned char signature[AGE_CRYPT_SIGNATURE])
{
	static thread_local unsigned char valid[UCHAR_MAX + 1][DIGEST_LEN];
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	struct err failure = ERR_INIT;  /* it only prevents the shortcut */
	unsigned char hash[DIGEST_LEN];

	if (digest_init(&d, &failure) < 0)
		return verify(signer, data, len, signature);
	digest_update(&d, signer, AGE_CRYPT_KEY);
	digest_update(&d, signature, AGE_CRYPT_SIGNATURE);
	digest_update(&d, data, len);
	if (digest_final(&d, hash, &failure) < 0)
		return verify(signer, data, len, signature);
	if (memcmp(valid[hash[0]], hash, DIGEST_LEN) != 0 &&
	    !verify(signer, data, len, signature))
		return false;
	(void)memcpy(valid[hash[0]], hash, DIGEST_LEN);
	return true;
}

int age_crypt_open(struct age_crypt *c, const unsigned char key[AGE_CRYPT_KEY],
                   bool seals, struct err *e)
{
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();

	*c = (struct age_crypt){ .ctx = ctx };
	if (ctx != NULL && EVP_CipherInit_ex(ctx, EVP_chacha20_poly1305(), NULL,
	                                     key, NULL, seals) == 1)
		return 0;
	(void)fail("use ChaCha20-Poly1305", e);
	return err_hint(e, "this cipher is not available in FIPS mode");
}

int age_crypt_seal(struct age_crypt *c,
                   const unsigned char nonce[AGE_CRYPT_NONCE], const void *data,
                   size_t len, unsigned char *out, struct err *e)
{
	int n = 0, end = 0;

	if (EVP_CipherInit_ex(c->ctx, NULL, NULL, NULL, nonce, -1) == 1 &&
	    EVP_CipherUpdate(c->ctx, out, &n, data, (int)len) == 1 &&
	    EVP_CipherFinal_ex(c->ctx, out + n, &end) == 1 &&
	    EVP_CIPHER_CTX_ctrl(c->ctx, EVP_CTRL_AEAD_GET_TAG, AGE_CRYPT_TAG,
	                        out + len) == 1)
		return 0;
	return fail("encrypt", e);
}

bool age_crypt_unseal(struct age_crypt *c,
                      const unsigned char nonce[AGE_CRYPT_NONCE],
                      const void *data, size_t len, unsigned char *out)
{
	unsigned char tag[AGE_CRYPT_TAG];
	int n = 0, end = 0;

	if (len < AGE_CRYPT_TAG)
		return false;
	len -= AGE_CRYPT_TAG;
	(void)memcpy(tag, (const unsigned char *)data + len, sizeof(tag));
	return EVP_CipherInit_ex(c->ctx, NULL, NULL, NULL, nonce, -1) == 1 &&
	       EVP_CIPHER_CTX_ctrl(c->ctx, EVP_CTRL_AEAD_SET_TAG, sizeof(tag),
	                           tag) == 1 &&
	       EVP_CipherUpdate(c->ctx, out, &n, data, (int)len) == 1 &&
	       EVP_CipherFinal_ex(c->ctx, out + n, &end) == 1;
}

void age_crypt_close(struct age_crypt *c)
{
	EVP_CIPHER_CTX_free(c->ctx);
	*c = (struct age_crypt)AGE_CRYPT_INIT;
}
