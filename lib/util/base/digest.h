/* digest.h - hashes, hex encoding and random bytes.
 *
 * SHA-256 is the general-purpose hash. SHA-1 is needed for etcd's member and
 * cluster IDs, and MD5 for object stores.
 *
 * Call digest_init(), digest_update() and digest_final() in that order.
 * digest_clear() is safe at any point, repeatedly, and on a DIGEST_INIT value.
 * A failed update is remembered and reported by digest_final(). */
#pragma once

#include "util/base/err.h"

enum {
	DIGEST_LEN = 32,                /* bytes of a SHA-256 */
	DIGEST_HEX = 2 * DIGEST_LEN,    /* hex digits, without the NUL */
	DIGEST_SHA1_LEN = 20,
	DIGEST_MD5_LEN = 16,
};

struct digest {
	void *ctx;
	bool failed;
};
#define DIGEST_INIT { .ctx = NULL }

/* Start a new digest, discarding any earlier input. */
int digest_init(struct digest *d, struct err *e) MUST_USE;
void digest_update(struct digest *d, const void *data, size_t len);
/* Write the digest of all input. Call digest_init() before reusing `d`. */
int digest_final(struct digest *d, unsigned char out[DIGEST_LEN],
                 struct err *e) MUST_USE;
/* Like digest_final(), but write hex digits. */
int digest_final_hex(struct digest *d, char out[DIGEST_HEX + 1],
                     struct err *e) MUST_USE;
/* Write the digest of the input so far. More input may follow. */
int digest_so_far(const struct digest *d, unsigned char out[DIGEST_LEN],
                  struct err *e) MUST_USE;
void digest_clear(struct digest *d);

/* Compute the digest of a single buffer. */
int digest_of(const void *data, size_t len, unsigned char out[DIGEST_LEN],
              struct err *e) MUST_USE;
int digest_of_hex(const void *data, size_t len, char out[DIGEST_HEX + 1],
                  struct err *e) MUST_USE;

/* Compute an HMAC-SHA-256. */
int digest_hmac(const void *key, size_t key_len, const void *data, size_t len,
                unsigned char out[DIGEST_LEN], struct err *e) MUST_USE;

/* Compute a SHA-1. Use it only to derive IDs, never for security. */
int digest_sha1_of(const void *data, size_t len,
                   unsigned char out[DIGEST_SHA1_LEN], struct err *e) MUST_USE;
/* Returns false if OpenSSL does not allow MD5, as in FIPS mode. */
bool digest_md5_of(const void *data, size_t len,
                   unsigned char out[DIGEST_MD5_LEN]);

/* Write 2 * len lower-case hex digits and a NUL to `out`. */
void digest_hex(const void *data, size_t len, char *out);
/* Parse a string of exactly 2 * len hex digits in either case. For any other
 * input, return false and leave `out` unchanged. */
bool digest_unhex(const char *text, void *out, size_t len);

/* Fill `out` with cryptographically secure random bytes. */
int digest_random(void *out, size_t len, struct err *e) MUST_USE;
