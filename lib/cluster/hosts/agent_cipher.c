/* agent_cipher.c - ECDH on P-256, and AES-256-CTR.  Unlike the algorithms of
 * age, these are available when OpenSSL is in FIPS mode. */
#include "cluster/hosts/agent_cipher.h"

#include <openssl/core_names.h>
#include <openssl/ssl.h>

#include "util/base/digest.h"

enum { SECRET_BYTES = 32, BLOCK_BYTES = 16 };

static int fail(const char *what, struct err *e)
{
	return err_set(e, ERR_SYS, "cannot %s for a call to the agent", what);
}

int agent_cipher_open(struct agent_cipher *c, struct err *e)
{
	unsigned char point[AGENT_CIPHER_POINT];
	size_t len = 0;

	*c = (struct agent_cipher){
		.key_pair = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"),
	};
	if (c->key_pair == NULL ||
	    EVP_PKEY_get_octet_string_param(c->key_pair,
	                                    OSSL_PKEY_PARAM_ENCODED_PUBLIC_KEY,
	                                    point, sizeof(point), &len) != 1 ||
	    len != sizeof(point))
		return fail("generate a key", e);
	digest_hex(point, len, c->public_key);
	return 0;
}

static bool derive_secret(EVP_PKEY *own, const char *peer_key,
                          unsigned char out[SECRET_BYTES])
{
	unsigned char point[AGENT_CIPHER_POINT];
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(own, NULL);
	EVP_PKEY *peer = EVP_PKEY_new();
	size_t len = SECRET_BYTES;
	bool ok = ctx != NULL && peer != NULL &&
	          digest_unhex(peer_key, point, sizeof(point)) &&
	          EVP_PKEY_copy_parameters(peer, own) == 1 &&
	          EVP_PKEY_set1_encoded_public_key(peer, point,
	                                           sizeof(point)) == 1 &&
	          EVP_PKEY_derive_init(ctx) == 1 &&
	          EVP_PKEY_derive_set_peer(ctx, peer) == 1 &&
	          EVP_PKEY_derive(ctx, out, &len) == 1 && len == SECRET_BYTES;

	EVP_PKEY_CTX_free(ctx);
	EVP_PKEY_free(peer);
	return ok;
}

/* The sender's public key gives each direction its own key.  That key encrypts
 * only one stream, so the counter can start at zero. */
static int open_stream(void **out, const unsigned char secret[SECRET_BYTES],
                       const char *sender_key, struct err *e)
{
	static const unsigned char counter[BLOCK_BYTES];
	unsigned char key[DIGEST_LEN];
	int rc = 0;

	if (digest_hmac(sender_key, strlen(sender_key), secret, SECRET_BYTES,
	                key, e) < 0)
		return -1;
	*out = EVP_CIPHER_CTX_new();
	if (*out == NULL || EVP_EncryptInit_ex(*out, EVP_aes_256_ctr(), NULL,
	                                       key, counter) != 1)
		rc = fail("set up AES", e);
	explicit_bzero(key, sizeof(key));
	return rc;
}

int agent_cipher_agree(struct agent_cipher *c, const char *peer_key,
                       struct err *e)
{
	unsigned char secret[SECRET_BYTES];
	int rc;

	if (c->key_pair == NULL || strcmp(peer_key, c->public_key) == 0 ||
	    !derive_secret(c->key_pair, peer_key, secret))
		return err_set(e, ERR_REMOTE, "the key exchange failed");
	EVP_PKEY_free(c->key_pair);
	c->key_pair = NULL;
	rc = open_stream(&c->sending, secret, c->public_key, e);
	if (rc == 0)
		rc = open_stream(&c->receiving, secret, peer_key, e);
	explicit_bzero(secret, sizeof(secret));
	return rc;
}

/* In counter mode, encryption and decryption are the same operation. */
static bool transform(EVP_CIPHER_CTX *stream, void *data, size_t len)
{
	int n = 0;

	return stream != NULL && len <= INT_MAX &&
	       EVP_EncryptUpdate(stream, data, &n, data, (int)len) == 1 &&
	       (size_t)n == len;
}

int agent_cipher_encrypt(struct agent_cipher *c, void *data, size_t len,
                         struct err *e)
{
	return transform(c->sending, data, len) ? 0 : fail("encrypt data", e);
}

int agent_cipher_decrypt(struct agent_cipher *c, void *data, size_t len,
                         struct err *e)
{
	return transform(c->receiving, data, len) ? 0 : fail("decrypt data", e);
}

void agent_cipher_close(struct agent_cipher *c)
{
	EVP_PKEY_free(c->key_pair);
	EVP_CIPHER_CTX_free(c->sending);
	EVP_CIPHER_CTX_free(c->receiving);
	*c = (struct agent_cipher)AGENT_CIPHER_INIT;
}
