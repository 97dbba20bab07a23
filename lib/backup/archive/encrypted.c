/* encrypted.c - write, check and decrypt age-encrypted archives. */
#include "backup/archive/encrypted.h"

#include "backup/archive/manifest_parse.h"
#include "backup/archive/name.h"
#include "backup/archive/trust.h"
#include "util/age/age_armor.h"
#include "util/base/interrupt.h"
#include "util/files/file.h"
#include "util/files/tempfile.h"

#define NOTE "lifeboat-manifest"

/* The manifest is stored in the header but is known only at the end, so space
 * is reserved for it. The whole header must fit into the bytes that a listing
 * fetches from a remote file. */
enum { RESERVED = 40 << 10, CHUNK = 64 << 10 };

/* ---- writing ---- */

static int write_sealed(void *arg, const void *data, size_t len, struct err *e)
{
	struct encrypted *x = arg;
	size_t head = 0;

	/* The first call passes the whole header and some of the payload. */
	if (x->head == 0)
		head = x->head = age_header_length(data, len);
	digest_update(&x->digest, (const char *)data + head, len - head);
	return atomic_file_write(x->stage, data, len, e);
}

int encrypted_begin(struct encrypted *x, const struct age_keys *to,
                    struct atomic_file *st, struct err *e)
{
	char hex[DIGEST_HEX + 1], space[RESERVED];
	const struct age_note placeholder = { NOTE, hex, space, RESERVED };

	*x = (struct encrypted)ENCRYPTED_INIT;
	x->stage = st;
	x->signer = to->signer;
	(void)memset(hex, '0', DIGEST_HEX);
	hex[DIGEST_HEX] = '\0';
	(void)memset(space, ' ', RESERVED);
	if (digest_init(&x->digest, e) < 0)
		return -1;
	return age_file_write_to(&x->file, to, &placeholder, write_sealed, x,
	                         e);
}

int encrypted_end(struct encrypted *x, const char *manifest, size_t len,
                  struct err *e)
{
	char hex[DIGEST_HEX + 1], space[RESERVED];
	const struct age_note note = { NOTE, hex, space, RESERVED };
	const struct buf *to = &x->file.recipients;
	AUTO(buf_close) struct buf head = BUF_INIT(AGE_HEADER_MAX);

	if (len > RESERVED)
		return err_set(e, ERR_LIMIT, "the manifest has %zu bytes, but "
		               "the limit for an encrypted archive is %d",
		               len, RESERVED);
	(void)memset(space, ' ', RESERVED);
	if (len > 0)
		(void)memcpy(space, manifest, len);
	if (age_file_finish(&x->file, e) < 0)
		return -1;
	digest_update(&x->digest, to->data, to->len);
	digest_update(&x->digest, space, RESERVED);
	buf_append(&head, to->data, to->len);
	if (digest_final_hex(&x->digest, hex, e) < 0 ||
	    age_header_end(&note, x->signer, x->file.key, &head, e) < 0)
		return -1;
	if (head.len != x->head)
		return err_set(e, ERR_SYS, "the length of the encrypted "
		               "archive's header changed");
	if (file_write_at(x->stage->fd, head.data, head.len, 0) < 0)
		return err_sys(e, "cannot write the header of the encrypted "
		               "archive");
	return 0;
}

void encrypted_close(struct encrypted *x)
{
	age_file_close(&x->file);
	digest_clear(&x->digest);
	*x = (struct encrypted)ENCRYPTED_INIT;
}

/* ---- reading ---- */

struct source {
	int fd;
	uint64_t at;
	uint64_t gap_at, gap;           /* a range that is skipped */
};

static int read_sealed(void *arg, void *to, size_t space, size_t *out_len,
                       struct err *e)
{
	struct source *f = arg;
	ssize_t n;

	if (f->at == f->gap_at)
		f->at += f->gap;
	else if (f->at < f->gap_at && space > f->gap_at - f->at)
		space = (size_t)(f->gap_at - f->at);
	n = file_read_at(f->fd, to, space, f->at);
	if (n < 0)
		return err_sys(e, "cannot read the encrypted file");
	f->at += (uint64_t)n;
	*out_len = (size_t)n;
	return 0;
}

/* The parsed age header and the manifest stanza in it. */
struct header {
	struct buf head, manifest;
	size_t len, note;               /* header length; stanza offset */
	char sha256[AGE_HEADER_WORD];
};
#define HEADER_INIT { .head = BUF_INIT(AGE_HEADER_MAX + CHUNK), \
                    .manifest = BUF_INIT(BUF_MAX_TEXT) }

static int read_header(struct header *s, int fd, struct err *e)
{
	struct source f = { .fd = fd };

	if (age_header_fetch(&s->head, read_sealed, &f, &s->len, e) < 0)
		return -1;
	if (s->head.len > 0 && s->head.data[0] == AGE_ARMOR_BEGIN[0])
		return err_set(e, ERR_MISSING, "an armored age file can be "
		               "checked only with --identity");
	if (s->len == 0)
		return err_set(e, ERR_CORRUPT,
		               "the header of the encrypted file is truncated");
	return age_header_note(s->head.data, s->len, NOTE, s->sha256,
	                       &s->manifest, &s->note, e);
}

static void header_close(struct header *s)
{
	buf_close(&s->head);
	buf_close(&s->manifest);
}

static size_t unpadded_length(const struct buf *manifest)
{
	size_t len = manifest->len;

	while (len > 0 && manifest->data[len - 1] == ' ')
		len--;
	return len;
}

int encrypted_manifest(int fd, struct buf *out, struct err *e)
{
	AUTO(header_close) struct header s = HEADER_INIT;

	if (read_header(&s, fd, e) < 0)
		return -1;
	return buf_collect(out, s.manifest.data, unpadded_length(&s.manifest),
	                   e);
}

static int admit(const char *name, const char *head, size_t len,
                 struct manifest *m, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	char word[AGE_HEADER_WORD];
	size_t at;

	if (trust_check_header(head, len, e) < 0)
		return -1;
	if (age_header_note(head, len, NOTE, word, &text, &at, e) < 0)
		return trust_refuse(e, "it is not signed as a snapshot");
	if (name == NULL)
		return 0;
	if (manifest_parse(m, text.data, unpadded_length(&text), e) < 0)
		return -1;
	return trust_check_name(m->name != NULL ? m->name : "", name,
	                        name_stem(name), e);
}

int encrypted_admit(const void *name, const char *head, size_t len,
                    struct err *e)
{
	AUTO(manifest_clear) struct manifest m = MANIFEST_INIT;

	return admit(name, head, len, &m, e);
}

int encrypted_authenticate(int fd, const char *name, struct manifest *m,
                           struct err *e)
{
	AUTO(header_close) struct header s = HEADER_INIT;
	struct source f = { .fd = fd };

	if (age_header_fetch(&s.head, read_sealed, &f, &s.len, e) < 0)
		return -1;
	return admit(name, s.head.data, s.len, m, e);
}

int encrypted_check(int fd, struct err *e)
{
	AUTO(header_close) struct header s = HEADER_INIT;
	AUTO(digest_clear) struct digest d = DIGEST_INIT;
	AUTO_FREE char *chunk = malloc(CHUNK);
	struct source f = { .fd = fd };
	char hex[DIGEST_HEX + 1];
	size_t n = 1;

	if (chunk == NULL)
		return err_nomem(e);
	if (read_header(&s, fd, e) < 0 || digest_init(&d, e) < 0)
		return -1;
	for (f.at = s.len; n > 0; ) {
		if (read_sealed(&f, chunk, CHUNK, &n, e) < 0)
			return -1;
		digest_update(&d, chunk, n);
	}
	digest_update(&d, s.head.data, s.note);
	digest_update(&d, s.manifest.data, s.manifest.len);
	if (digest_final_hex(&d, hex, e) < 0)
		return -1;
	if (strcmp(hex, s.sha256) != 0)
		return err_set(e, ERR_CORRUPT,
		               "the encrypted archive is damaged or truncated: "
		               "its checksum does not match the header");
	return 0;
}

int encrypted_open(int fd, const struct age_keys *own, const char *dir,
                   int *out_fd, struct err *e)
{
	AUTO(age_file_close) struct age_file a = AGE_FILE_INIT;
	AUTO(tempfile_close) struct tempfile t = TEMPFILE_INIT;
	struct source f = { .fd = fd };
	const unsigned char *data;
	size_t len = 1;

	if (tempfile_open(&t, dir, e) < 0 ||
	    age_file_read_from(&a, own, read_sealed, &f, e) < 0)
		return -1;
	for (uint64_t at = 0; len > 0; at += len)
		if (interrupt_check(e) < 0 ||
		    age_file_next(&a, &data, &len, e) < 0 ||
		    tempfile_write(&t, at, data, len, e) < 0)
			return -1;
	return tempfile_keep(&t, 0, out_fd, e);
}

int encrypted_read_from(int fd, const struct age_keys *own, uint64_t from,
                        struct buf *out, struct err *e)
{
	enum { SALT = 16, SEALED = AGE_FILE_CHUNK + AGE_CRYPT_TAG };
	AUTO(age_file_close) struct age_file a = AGE_FILE_INIT;
	AUTO(header_close) struct header s = HEADER_INIT;
	const unsigned char *data;
	size_t len;
	int rc = read_header(&s, fd, e);
	struct source f = { .fd = fd, .gap_at = s.len + SALT };

	if (from > f.gap_at)
		f.gap = (from - f.gap_at + SEALED - 1) / SEALED * SEALED;
	if (rc == 0)
		rc = age_file_read_from(&a, own, read_sealed, &f, e);
	/* Each chunk is authenticated on its own, together with its number. */
	a.number = f.gap / SEALED;
	while (rc == 0 && (rc = age_file_next(&a, &data, &len, e)) == 0 &&
	       len > 0)
		rc = buf_collect(out, data, len, e);
	return rc;
}

int encrypted_require_identity(const char *what, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "the %s is encrypted", what);
	e->cause = ERR_CAUSE_DENIED;
	return err_hint(e, "pass --identity FILE with the age secret key of "
	                "one of its recipients");
}
