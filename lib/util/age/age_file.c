/* age_file.c - chunked encryption and decryption of the age payload. */
#include "util/age/age_file.h"

#include "util/age/age_armor.h"
#include "util/base/bytes.h"
#include "util/base/digest.h"

enum { SEALED = AGE_FILE_CHUNK + AGE_CRYPT_TAG, SALT = 16 };

/* The input buffer has one extra byte, to detect whether another chunk
 * follows. */
static int alloc_buffers(struct age_file *f, struct err *e)
{
	f->in = malloc(SEALED + 1);
	f->out = malloc(SEALED);
	return f->in != NULL && f->out != NULL ? 0 : err_nomem(e);
}

static void nonce_of(const struct age_file *f, bool last,
                     unsigned char out[AGE_CRYPT_NONCE])
{
	(void)memset(out, 0, AGE_CRYPT_NONCE);
	bytes_put_be64(out + 3, f->number);
	out[11] = last;
}

static int open_payload(struct age_file *f, const unsigned char salt[SALT],
                        bool seals, struct err *e)
{
	AUTO_KEY unsigned char own[AGE_CRYPT_KEY] = {};

	if (age_crypt_derive(f->key, AGE_HEADER_KEY, salt, SALT, "payload", own,
	                     e) < 0)
		return -1;
	return age_crypt_open(&f->crypt, own, seals, e);
}

int age_file_write_to(struct age_file *f, const struct age_keys *to,
                      const struct age_note *note,
                      int (*write)(void *arg, const void *data, size_t len,
                                   struct err *e), void *arg, struct err *e)
{
	unsigned char salt[SALT];
	AUTO(buf_close) struct buf head = BUF_INIT(AGE_HEADER_MAX);

	*f = (struct age_file)AGE_FILE_INIT;
	f->write = write;
	f->arg = arg;
	if (alloc_buffers(f, e) < 0 ||
	    digest_random(f->key, sizeof(f->key), e) < 0 ||
	    digest_random(salt, sizeof(salt), e) < 0 ||
	    age_header_begin(to, f->key, &f->recipients, e) < 0)
		return -1;
	buf_append(&head, f->recipients.data, f->recipients.len);
	if (age_header_end(note, to->signer, f->key, &head, e) < 0 ||
	    open_payload(f, salt, true, e) < 0 ||
	    buf_collect(&head, salt, sizeof(salt), e) < 0)
		return -1;
	return write(arg, head.data, head.len, e);
}

static int write_chunk(struct age_file *f, bool last, struct err *e)
{
	unsigned char nonce[AGE_CRYPT_NONCE];

	nonce_of(f, last, nonce);
	if (age_crypt_seal(&f->crypt, nonce, f->in, f->have, f->out, e) < 0 ||
	    f->write(f->arg, f->out, f->have + AGE_CRYPT_TAG, e) < 0)
		return -1;
	f->number++;
	f->have = 0;
	return 0;
}

int age_file_put(struct age_file *f, const void *data, size_t len,
                 struct err *e)
{
	const unsigned char *at = data;

	while (len > 0) {
		size_t n = AGE_FILE_CHUNK - f->have;

		/* Hold back a full chunk until more data arrives: the last
		 * chunk is encrypted with a different nonce. */
		if (n == 0 && write_chunk(f, false, e) < 0)
			return -1;
		n = AGE_FILE_CHUNK - f->have;
		n = n < len ? n : len;
		(void)memcpy(f->in + f->have, at, n);
		f->have += n;
		at += n;
		len -= n;
	}
	return 0;
}

int age_file_finish(struct age_file *f, struct err *e)
{
	return write_chunk(f, true, e);
}

/* Read until `want` bytes are buffered or the input ends. */
static int fill(struct age_file *f, size_t want, struct err *e)
{
	size_t n = 1;

	while (f->have < want && n > 0) {
		if (age_armor_read(f->input, f->in + f->have, want - f->have,
		                   &n, e) < 0)
			return -1;
		f->have += n;
	}
	return 0;
}

int age_file_read_from(struct age_file *f, const struct age_keys *own,
                       age_header_input read, void *arg, struct err *e)
{
	AUTO(buf_close) struct buf head = BUF_INIT(AGE_HEADER_MAX + 8192);
	size_t len = 0;

	*f = (struct age_file){ .input = malloc(sizeof(*f->input)) };
	if (f->input == NULL)
		return err_nomem(e);
	*f->input = (struct age_armor){ .read = read, .arg = arg };
	buf_puts(&head, "");
	if (alloc_buffers(f, e) < 0 ||
	    age_header_fetch(&head, age_armor_read, f->input, &len, e) < 0 ||
	    age_header_read(head.data, len, own, f->key, e) < 0)
		return -1;
	f->have = head.len - len;
	(void)memcpy(f->in, head.data + len, f->have);
	if (fill(f, SALT, e) < 0)
		return -1;
	if (f->have < SALT)
		return err_set(e, ERR_CORRUPT, "the encrypted file is "
		               "truncated after its header");
	if (open_payload(f, f->in, false, e) < 0)
		return -1;
	f->have -= SALT;
	(void)memmove(f->in, f->in + SALT, f->have);
	return 0;
}

int age_file_next(struct age_file *f, const unsigned char **out,
                  size_t *out_len, struct err *e)
{
	unsigned char nonce[AGE_CRYPT_NONCE];
	bool last;
	size_t n;

	*out_len = 0;
	if (f->ended)
		return 0;
	if (fill(f, SEALED + 1, e) < 0)
		return -1;
	last = f->have <= SEALED;
	n = last ? f->have : SEALED;
	nonce_of(f, last, nonce);
	/* The last chunk may be empty only if the whole payload is. */
	if (!age_crypt_unseal(&f->crypt, nonce, f->in, n, f->out) ||
	    (n == AGE_CRYPT_TAG && f->number > 0))
		return err_set(e, ERR_CORRUPT, "the encrypted file is damaged "
		               "or truncated at plaintext offset %llu",
		               (unsigned long long)f->number * AGE_FILE_CHUNK);
	f->have -= n;
	(void)memmove(f->in, f->in + n, f->have);
	f->number++;
	f->ended = last;
	*out = f->out;
	*out_len = n - AGE_CRYPT_TAG;
	return 0;
}

void age_file_close(struct age_file *f)
{
	age_crypt_close(&f->crypt);
	explicit_bzero(f->key, sizeof(f->key));
	buf_close(&f->recipients);
	if (f->in != NULL)
		explicit_bzero(f->in, SEALED + 1);
	if (f->out != NULL)
		explicit_bzero(f->out, SEALED);
	free(f->input);
	free(f->in);
	free(f->out);
	*f = (struct age_file)AGE_FILE_INIT;
}
