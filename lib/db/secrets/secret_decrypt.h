/* secret_decrypt.h - decrypt the ciphertext that follows the key name in an
 * etcd value that the API server has encrypted.
 *
 * The functions return false if the key is wrong or the data was modified.
 * `out` must be SECRET_DECRYPT_MORE bytes larger than the data. Treat its
 * contents as secret even on failure. */
#pragma once

#include "util/base/macro.h"

enum { SECRET_DECRYPT_MORE = 32 };

struct secret_decrypt {
	const unsigned char *data;
	size_t len;
	const void *aad;            /* GCM additional data: the etcd key */
	size_t aad_len;
};

bool secret_decrypt_secretbox(const struct secret_decrypt *d,
                              const unsigned char *key, size_t key_len,
                              unsigned char *out, size_t *out_len);
bool secret_decrypt_aes_cbc(const struct secret_decrypt *d,
                            const unsigned char *key, size_t key_len,
                            unsigned char *out, size_t *out_len);
bool secret_decrypt_aes_gcm(const struct secret_decrypt *d,
                            const unsigned char *key, size_t key_len,
                            unsigned char *out, size_t *out_len);

/* Derive a key with PBKDF2-HMAC-SHA1.  Returns false if OpenSSL refuses, as it
 * may in FIPS mode. */
bool secret_decrypt_derive(const char *password, const void *salt,
                           size_t salt_len, int iterations,
                           unsigned char *out, size_t out_len);
