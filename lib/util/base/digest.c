/* digest.c - OpenSSL hash wrappers, hex encoding and random bytes. */
#include "util/base/digest.h"

#include <pthread.h>
#include <sys/random.h>

#include <openssl/evp.h>

/* With EVP_sha256(), the lookup of the algorithm costs more than a short hash,
 * and is repeated for each one. */
static EVP_MD *sha256;

static void fetch_sha256(void)
{
	sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
}

int digest_init(struct digest *d, struct err *e)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, fetch_sha256);
	if (d->ctx == NULL)
		d->ctx = EVP_MD_CTX_new();
	if (d->ctx == NULL)
		return err_nomem(e);
	d->failed = false;
	if (EVP_DigestInit_ex(d->ctx, sha256 != NULL ? sha256 : EVP_sha256(),
	                      NULL) != 1)
		return err_set(e, ERR_SYS, "cannot start a sha-256 digest");
	return 0;
}

void digest_update(struct digest *d, const void *data, size_t len)
{
	if (EVP_DigestUpdate(d->ctx, data, len) != 1)
		d->failed = true;
}

int digest_final(struct digest *d, unsigned char out[DIGEST_LEN], struct err *e)
{
	unsigned char md[EVP_MAX_MD_SIZE];
	unsigned n = 0;

	if (d->failed || EVP_DigestFinal_ex(d->ctx, md, &n) != 1 ||
	    n != DIGEST_LEN)
		return err_set(e, ERR_SYS, "cannot finalize a sha-256 digest");
	(void)memcpy(out, md, DIGEST_LEN);
	return 0;
}

int digest_final_hex(struct digest *d, char out[DIGEST_HEX + 1], struct err *e)
{
	unsigned char sum[DIGEST_LEN];

	if (digest_final(d, sum, e) < 0)
		return -1;
	digest_hex(sum, sizeof(sum), out);
	return 0;
}

int digest_so_far(const struct digest *d, unsigned char out[DIGEST_LEN],
                  struct err *e)
{
	AUTO(digest_clear) struct digest copy = { .ctx = EVP_MD_CTX_new() };

	if (copy.ctx == NULL)
		return err_nomem(e);
	copy.failed = EVP_MD_CTX_copy_ex(copy.ctx, d->ctx) != 1 || d->failed;
	return digest_final(&copy, out, e);
}

void digest_clear(struct digest *d)
{
	EVP_MD_CTX_free(d->ctx);
	*d = (struct digest)DIGEST_INIT;
}

int digest_of(const void *data, size_t len, unsigned char out[DIGEST_LEN],
              struct err *e)
{
	AUTO(digest_clear) struct digest d = DIGEST_INIT;

	if (digest_init(&d, e) < 0)
		return -1;
	digest_update(&d, data, len);
	return digest_final(&d, out, e);
}

int digest_of_hex(const void *data, size_t len, char out[DIGEST_HEX + 1],
                  struct err *e)
{
	unsigned char sum[DIGEST_LEN];

	if (digest_of(data, len, sum, e) < 0)
		return -1;
	digest_hex(sum, sizeof(sum), out);
	return 0;
}

int digest_hmac(const void *key, size_t key_len, const void *data, size_t len,
                unsigned char out[DIGEST_LEN], struct err *e)
{
	size_t n = 0;

	if (EVP_Q_mac(NULL, "HMAC", NULL, "SHA256", NULL, key, key_len, data,
	              len, out, DIGEST_LEN, &n) == NULL || n != DIGEST_LEN)
		return err_set(e, ERR_SYS, "cannot compute an hmac-sha-256");
	return 0;
}

static bool compute(const EVP_MD *type, const void *data, size_t len,
                    unsigned char *out, int out_len)
{
	return EVP_MD_get_size(type) == out_len &&
	       EVP_Digest(data, len, out, NULL, type, NULL) == 1;
}

int digest_sha1_of(const void *data, size_t len,
                   unsigned char out[DIGEST_SHA1_LEN], struct err *e)
{
	if (!compute(EVP_sha1(), data, len, out, DIGEST_SHA1_LEN))
		return err_set(e, ERR_SYS, "cannot compute a sha-1 digest");
	return 0;
}

bool digest_md5_of(const void *data, size_t len,
                   unsigned char out[DIGEST_MD5_LEN])
{
	return compute(EVP_md5(), data, len, out, DIGEST_MD5_LEN);
}

void digest_hex(const void *data, size_t len, char *out)
{
	static const char digits[] = "0123456789abcdef";
	const unsigned char *p = data;

	for (size_t i = 0; i < len; i++) {
		*out++ = digits[p[i] >> 4];
		*out++ = digits[p[i] & 15];
	}
	*out = '\0';
}

/* `c` must be a hex digit. */
static int nibble(char c)
{
	return c <= '9' ? c - '0' : (c | 0x20) - 'a' + 10;
}

bool digest_unhex(const char *text, void *out, size_t len)
{
	unsigned char *p = out;

	if (strlen(text) != 2 * len ||
	    strspn(text, "0123456789abcdefABCDEF") != 2 * len)
		return false;
	for (size_t i = 0; i < len; i++, text += 2)
		p[i] = (unsigned char)(nibble(text[0]) << 4 | nibble(text[1]));
	return true;
}

int digest_random(void *out, size_t len, struct err *e)
{
	for (unsigned char *p = out; len > 0; ) {
		ssize_t n = getrandom(p, len, 0);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return err_sys(e, "cannot get random bytes");
		p += n;
		len -= (size_t)n;
	}
	return 0;
}
