/* age_crypt.h - the cryptographic primitives of the age format. */
#pragma once

#include "util/base/err.h"

enum {
	AGE_CRYPT_KEY = 32,             /* size of all keys but the file key */
	AGE_CRYPT_TAG = 16,             /* size of the authentication tag */
	AGE_CRYPT_NONCE = 12,
	AGE_CRYPT_SIGNATURE = 64,
};

/* Wipe a key at the end of its scope; see AUTO(). */
#define AUTO_KEY AUTO(age_crypt_wipe)
static inline void age_crypt_wipe(unsigned char (*key)[AGE_CRYPT_KEY])
{
	explicit_bzero(*key, sizeof(*key));
}

/* Derive a key with HKDF-SHA-256. `info` is the context label. */
int age_crypt_derive(const void *key, size_t key_len, const void *salt,
                     size_t salt_len, const char *info,
                     unsigned char out[AGE_CRYPT_KEY], struct err *e) MUST_USE;

/* X25519: compute the public key for `secret`, and the secret shared with
 * `peer`. Fails with ERR_CORRUPT if `peer` yields an all-zero shared secret. */
int age_crypt_public(const unsigned char secret[AGE_CRYPT_KEY],
                     unsigned char out[AGE_CRYPT_KEY], struct err *e) MUST_USE;
int age_crypt_share(const unsigned char secret[AGE_CRYPT_KEY],
                    const unsigned char peer[AGE_CRYPT_KEY],
                    unsigned char out[AGE_CRYPT_KEY], struct err *e) MUST_USE;

/* Ed25519: compute the public key for `secret`, sign, and verify. */
int age_crypt_signer(const unsigned char secret[AGE_CRYPT_KEY],
                     unsigned char out[AGE_CRYPT_KEY], struct err *e) MUST_USE;
int age_crypt_sign(const unsigned char secret[AGE_CRYPT_KEY], const void *data,
                   size_t len, unsigned char out[AGE_CRYPT_SIGNATURE],
                   struct err *e) MUST_USE;
bool age_crypt_verify(const unsigned char signer[AGE_CRYPT_KEY],
                      const void *data, size_t len,
                      const unsigned char signature[AGE_CRYPT_SIGNATURE]);

/* A ChaCha20-Poly1305 context for one key. */
struct age_crypt {
	void *ctx;
};
#define AGE_CRYPT_INIT { .ctx = NULL }

int age_crypt_open(struct age_crypt *c, const unsigned char key[AGE_CRYPT_KEY],
                   bool seals, struct err *e) MUST_USE;
/* Encrypt `len` bytes, and write `len` + AGE_CRYPT_TAG bytes to `out`. */
int age_crypt_seal(struct age_crypt *c,
                   const unsigned char nonce[AGE_CRYPT_NONCE], const void *data,
                   size_t len, unsigned char *out, struct err *e) MUST_USE;
/* Decrypt `len` bytes, which include the tag. Returns false if the data was
 * modified or the key is wrong. */
bool age_crypt_unseal(struct age_crypt *c,
                      const unsigned char nonce[AGE_CRYPT_NONCE],
                      const void *data, size_t len, unsigned char *out);
void age_crypt_close(struct age_crypt *c);
