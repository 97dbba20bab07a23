/* changelog_signature.c - what is signed in a change log. */
#include "backup/changelog/changelog_signature.h"

#include "backup/archive/trust.h"
#include "util/base/bytes.h"
#include "util/base/digest.h"

#define NOTE "lifeboat-log"
#define POSITION "lifeboat-position"

enum {
	POSITION_BYTES = 48,
	MESSAGE = sizeof(POSITION) + CHANGELOG_FORMAT_HEAD + POSITION_BYTES,
};

/* The length of the key is not known before the key is signed. */
void changelog_signature_note(const struct changelog_format_head *h,
                              const char *name, struct buf *data,
                              struct age_note *out)
{
	struct changelog_format_head known = *h;
	unsigned char head[CHANGELOG_FORMAT_HEAD];

	known.key_len = 0;
	changelog_format_put_head(&known, head);
	buf_append(data, head, sizeof(head));
	buf_puts(data, name);
	*out = (struct age_note){ NOTE, "1", data->data, data->len };
}

int changelog_signature_check_key(const struct changelog_format_head *h,
                                  const char *name, const struct buf *key,
                                  struct err *e)
{
	AUTO(buf_close) struct buf found = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf wanted = BUF_INIT(BUF_MAX_LINE);
	const size_t len = age_header_length(key->data, key->len);
	char word[AGE_HEADER_WORD];
	struct age_note note;
	size_t at;

	changelog_signature_note(h, "", &wanted, &note);
	if (buf_check(&wanted, e) < 0 ||
	    trust_check_header(key->data, len, e) < 0)
		return -1;
	if (age_header_note(key->data, len, NOTE, word, &found, &at, e) < 0 ||
	    found.len < note.len ||
	    memcmp(found.data, note.data, note.len) != 0)
		return err_set(e, ERR_CORRUPT, "the change log header does not "
		               "match its signature");
	return name == NULL ? 0 : trust_check_name(found.data + note.len, name,
	                                           strlen(name), e);
}

static void put_position(const struct changelog_format_position *p,
                         unsigned char out[POSITION_BYTES])
{
	bytes_put_le64(out, p->at);
	bytes_put_le64(out + 8, p->last);
	bytes_put_le64(out + 16, p->last_crc);
	bytes_put_le64(out + 24, (uint64_t)p->time_ms);
	bytes_put_le64(out + 32, (uint64_t)p->late_before_ms);
	bytes_put_le64(out + 40, (uint64_t)p->late_after_ms);
}

static void put_message(const struct changelog_format_head *h,
                        const struct changelog_format_position *p,
                        unsigned char out[MESSAGE])
{
	(void)memcpy(out, POSITION, sizeof(POSITION));
	changelog_format_put_head(h, out + sizeof(POSITION));
	put_position(p, out + MESSAGE - POSITION_BYTES);
}

int changelog_signature_sign(const struct changelog_format_head *h,
                             const struct changelog_format_position *p,
                             const struct age_signer *signer,
                             unsigned char out[AGE_CRYPT_SIGNATURE],
                             struct err *e)
{
	unsigned char message[MESSAGE];

	put_message(h, p, message);
	return age_crypt_sign(signer->secret, message, MESSAGE, out, e);
}

bool changelog_signature_is_valid(
	const struct changelog_format_head *h,
	const struct changelog_format_position *p,
	const unsigned char signature[AGE_CRYPT_SIGNATURE])
{
	unsigned char message[MESSAGE];

	put_message(h, p, message);
	return trust_has_signed(message, MESSAGE, signature);
}

int changelog_signature_nonce(const struct changelog_format_head *h,
                              const struct changelog_format_position *p,
                              const struct changelog_format_section *s,
                              unsigned char out[AGE_CRYPT_NONCE], struct err *e)
{
	unsigned char facts[2 * POSITION_BYTES + 16], hash[DIGEST_LEN];
	struct changelog_format_position after = *p;

	if ((h->flags & CHANGELOG_FORMAT_SIGNED) == 0) {
		bytes_put_le64(out, p->at);
		bytes_put_le32(out + 8, s->records_len);
		return 0;
	}
	changelog_format_advance(&after, s);
	bytes_put_le64(facts, p->unpacked);
	bytes_put_le64(facts + 8, after.unpacked);
	put_position(p, facts + 16);
	put_position(&after, facts + 16 + POSITION_BYTES);
	if (digest_of(facts, sizeof(facts), hash, e) < 0)
		return -1;
	(void)memcpy(out, hash, AGE_CRYPT_NONCE);
	return 0;
}
