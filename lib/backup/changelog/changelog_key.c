/* changelog_key.c - create and unwrap the encryption key of a change log. */
#include "backup/changelog/changelog_key.h"

#include "backup/archive/encrypted.h"

int changelog_key_make(struct age_crypt *c, const char *recipients,
                       const struct age_signer *signer,
                       const struct age_note *note, struct buf *out,
                       struct err *e)
{
	AUTO_KEY unsigned char key[AGE_CRYPT_KEY] = {};
	AUTO(age_file_close) struct age_file f = AGE_FILE_INIT;
	AUTO(age_key_clear) struct age_keys to = { .signer = signer };

	if (digest_random(key, sizeof(key), e) < 0 ||
	    age_key_add_all(&to, recipients, e) < 0 ||
	    age_file_write_to(&f, &to, signer != NULL ? note : NULL,
	                      buf_collect, out, e) < 0 ||
	    age_file_put(&f, key, sizeof(key), e) < 0 ||
	    age_file_finish(&f, e) < 0)
		return -1;
	return age_crypt_open(c, key, true, e);
}

struct text {
	const struct buf *from;
	size_t at;
};

static int read_text(void *arg, void *to, size_t capacity, size_t *out_len,
                     struct err *)
{
	struct text *t = arg;
	size_t left = t->from->len - t->at;

	*out_len = capacity < left ? capacity : left;
	if (*out_len > 0)
		(void)memcpy(to, t->from->data + t->at, *out_len);
	t->at += *out_len;
	return 0;
}

int changelog_key_open(struct age_crypt *c, const struct buf *text,
                       const struct age_keys *own, struct err *e)
{
	AUTO(age_file_close) struct age_file f = AGE_FILE_INIT;
	struct text t = { .from = text };
	const unsigned char *key;
	size_t len;

	if (own == NULL || own->count == 0)
		return encrypted_require_identity("change log", e);
	if (age_file_read_from(&f, own, read_text, &t, e) < 0 ||
	    age_file_next(&f, &key, &len, e) < 0)
		return -1;
	if (len != AGE_CRYPT_KEY)
		return err_set(e, ERR_CORRUPT,
		               "the change log's encryption key is damaged");
	return age_crypt_open(c, key, false, e);
}
