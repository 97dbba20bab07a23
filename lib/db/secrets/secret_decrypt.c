/* secret_decrypt.c - the ciphers of the secretbox, aescbc and aesgcm encryption
 * providers. */
#include "db/secrets/secret_decrypt.h"

#include <openssl/cmac.h>

#include "util/base/bytes.h"

enum {
	BLOCK = 64, POLY_KEY = 32, SECRETBOX_KEY = 32,
	SECRETBOX_NONCE = 24, SECRETBOX_TAG = 16,
};

/* ---- NaCl secretbox: OpenSSL has Poly1305, but not XSalsa20 ---- */

static uint32_t rotl(uint32_t v, int n)
{
	return v << n | v >> (32 - n);
}

static void quarter(uint32_t *a, uint32_t *b, uint32_t *c, uint32_t *d)
{
	*b ^= rotl(*a + *d, 7);
	*c ^= rotl(*b + *a, 9);
	*d ^= rotl(*c + *b, 13);
	*a ^= rotl(*d + *c, 18);
}

/* The constants are on the diagonal, between key, input and key. */
static void fill(uint32_t x[16], const unsigned char *key,
                 const unsigned char in[16])
{
	static const uint32_t sigma[] = {
		0x61707865, 0x3320646e, 0x79622d32, 0x6b206574,
	};

	for (int i = 0; i < 4; i++) {
		x[5 * i] = sigma[i];
		x[1 + i] = bytes_le32(key + 4 * i);
		x[6 + i] = bytes_le32(in + 4 * i);
		x[11 + i] = bytes_le32(key + 16 + 4 * i);
	}
}

static void rounds(uint32_t x[16])
{
	for (int i = 0; i < 10; i++) {
		for (int k = 0; k < 4; k++)     /* columns, then rows */
			quarter(&x[5 * k], &x[(5 * k + 4) % 16],
			        &x[(5 * k + 8) % 16], &x[(5 * k + 12) % 16]);
		for (int k = 0; k < 4; k++)
			quarter(&x[5 * k], &x[4 * k + (k + 1) % 4],
			        &x[4 * k + (k + 2) % 4],
			        &x[4 * k + (k + 3) % 4]);
	}
}

/* HSalsa20: derive a Salsa20 key from the first 16 bytes of the nonce. */
static void derive(const unsigned char *key, const unsigned char *nonce,
                   unsigned char out[SECRETBOX_KEY])
{
	static const int taken[] = { 0, 5, 10, 15, 6, 7, 8, 9 };
	uint32_t x[16];

	fill(x, key, nonce);
	rounds(x);
	for (int i = 0; i < 8; i++)
		bytes_put_le32(out + 4 * i, x[taken[i]]);
}

static void block(const unsigned char *key, const unsigned char *nonce,
                  uint64_t number, unsigned char out[BLOCK])
{
	unsigned char in[16];
	uint32_t x[16], y[16];

	(void)memcpy(in, nonce, 8);
	bytes_put_le64(in + 8, number);
	fill(x, key, in);
	(void)memcpy(y, x, sizeof(y));
	rounds(y);
	for (int i = 0; i < 16; i++)
		bytes_put_le32(out + 4 * i, x[i] + y[i]);
}

static bool tag_matches(const unsigned char *key, const unsigned char *box,
                        size_t len)
{
	unsigned char tag[SECRETBOX_TAG];
	EVP_PKEY *k = EVP_PKEY_new_raw_private_key(EVP_PKEY_POLY1305, NULL, key,
	                                           POLY_KEY);
	EVP_MD_CTX *c = EVP_MD_CTX_new();
	size_t n = sizeof(tag);
	bool ok = k != NULL && c != NULL &&
	          EVP_DigestSignInit(c, NULL, NULL, NULL, k) == 1 &&
	          EVP_DigestSign(c, tag, &n, box + SECRETBOX_TAG, len) == 1 &&
	          CRYPTO_memcmp(tag, box, sizeof(tag)) == 0;

	EVP_MD_CTX_free(c);
	EVP_PKEY_free(k);
	return ok;
}

/* `box` is the tag followed by `len` bytes of ciphertext. */
static bool open_box(const unsigned char *key, const unsigned char *nonce,
                     const unsigned char *box, size_t len, unsigned char *out)
{
	unsigned char subkey[SECRETBOX_KEY], stream[BLOCK];
	bool ok;

	derive(key, nonce, subkey);
	block(subkey, nonce + 16, 0, stream);
	/* The first 32 bytes of the stream are Poly1305's key. */
	ok = tag_matches(stream, box, len);
	for (size_t i = 0; ok && i < len; i++) {
		const size_t at = i + POLY_KEY;

		if (at % BLOCK == 0)
			block(subkey, nonce + 16, at / BLOCK, stream);
		out[i] = box[SECRETBOX_TAG + i] ^ stream[at % BLOCK];
	}
	OPENSSL_cleanse(subkey, sizeof(subkey));
	OPENSSL_cleanse(stream, sizeof(stream));
	return ok;
}

bool secret_decrypt_secretbox(const struct secret_decrypt *d,
                              const unsigned char *key, size_t key_len,
                              unsigned char *out, size_t *out_len)
{
	const size_t head = SECRETBOX_NONCE + SECRETBOX_TAG;

	if (key_len != SECRETBOX_KEY || d->len < head)
		return false;
	*out_len = d->len - head;
	return open_box(key, d->data, d->data + SECRETBOX_NONCE, *out_len, out);
}

/* ---- AES ---- */

/* Return NULL if `key_len` is not a valid AES key length. */
static const EVP_CIPHER *aes(size_t key_len, const char *mode)
{
	char name[32];

	(void)snprintf(name, sizeof(name), "aes-%zu-%s", key_len * 8, mode);
	return EVP_get_cipherbyname(name);
}

static bool finish(EVP_CIPHER_CTX *x, const unsigned char *in, size_t len,
                   unsigned char *out, size_t *out_len)
{
	int n = 0, last = 0;
	bool ok = EVP_DecryptUpdate(x, out, &n, in, (int)len) == 1 &&
	          EVP_DecryptFinal_ex(x, out + n, &last) == 1;

	*out_len = ok ? (size_t)(n + last) : 0;
	return ok;
}

bool secret_decrypt_aes_cbc(const struct secret_decrypt *d,
                            const unsigned char *key, size_t key_len,
                            unsigned char *out, size_t *out_len)
{
	const EVP_CIPHER *cipher = aes(key_len, "cbc");
	EVP_CIPHER_CTX *x = EVP_CIPHER_CTX_new();
	bool ok = x != NULL && cipher != NULL && d->len > 16 &&
	          d->len < INT_MAX &&
	          EVP_DecryptInit_ex(x, cipher, NULL, key, d->data) == 1 &&
	          finish(x, d->data + 16, d->len - 16, out, out_len);

	EVP_CIPHER_CTX_free(x);
	return ok;
}

bool secret_decrypt_aes_gcm(const struct secret_decrypt *d,
                            const unsigned char *key, size_t key_len,
                            unsigned char *out, size_t *out_len)
{
	const EVP_CIPHER *cipher = aes(key_len, "gcm");
	EVP_CIPHER_CTX *x = EVP_CIPHER_CTX_new();
	unsigned char tag[16];
	int n = 0;
	bool ok = x != NULL && cipher != NULL && d->len > 12 + sizeof(tag) &&
	          d->len < INT_MAX &&
	          EVP_DecryptInit_ex(x, cipher, NULL, key, d->data) == 1;

	if (ok) {
		(void)memcpy(tag, d->data + d->len - sizeof(tag), sizeof(tag));
		ok = EVP_CIPHER_CTX_ctrl(x, EVP_CTRL_AEAD_SET_TAG, sizeof(tag),
		                         tag) == 1 &&
		     EVP_DecryptUpdate(x, NULL, &n, d->aad,
		                       (int)d->aad_len) == 1 &&
		     finish(x, d->data + 12, d->len - 12 - sizeof(tag), out,
		            out_len);
	}
	EVP_CIPHER_CTX_free(x);
	return ok;
}

bool secret_decrypt_derive(const char *password, const void *salt,
                           size_t salt_len, int iterations,
                           unsigned char *out, size_t out_len)
{
	return PKCS5_PBKDF2_HMAC_SHA1(password, (int)strlen(password), salt,
	                              (int)salt_len, iterations, (int)out_len,
	                              out) == 1;
}
