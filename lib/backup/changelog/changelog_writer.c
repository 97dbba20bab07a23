/* changelog_writer.c - append sections to a change log. */
#include "backup/changelog/changelog_writer.h"

#include "backup/archive/name.h"
#include "backup/archive/zstd_stream.h"
#include "backup/changelog/changelog_format.h"
#include "backup/changelog/changelog_key.h"
#include "backup/changelog/changelog_signature.h"
#include "util/base/buf.h"
#include "util/base/bytes.h"
#include "util/base/crc32c.h"
#include "util/files/fd.h"
#include "util/files/file.h"
#include "util/files/fs_compat.h"

enum {
	/* Level 3 adds short matches far back in the window.  They save little,
	 * and each costs every reader a cache miss. */
	LEVEL = 2,
	FILE_BYTES = 64 << 20, UNPACKED_BYTES = 256 << 20,
	PACKED_MAX = CHANGELOG_FORMAT_PAYLOAD_MAX - AGE_CRYPT_TAG -
	             AGE_CRYPT_SIGNATURE,
	NAMES = 60,                     /* names to try if one is taken */
	KEPT = 1 << 20,                 /* buffer size kept for reuse */
	NAME_SIZE = NAME_MAX_LEN + sizeof(CHANGELOG_FORMAT_SUFFIX),
};

struct changelog_writer {
	int fd;
	char name[NAME_SIZE];
	struct changelog_format_head head;
	struct changelog_format_position end;   /* after the last section */
	struct zstd_stream_out *z;
	/* The pending records, as far as they are compressed.  They are kept
	 * after a failed write, for a retry. */
	struct buf section;
	uint32_t records_len;
	bool broken;                    /* the zstd stream has lost data */
	struct revision last;           /* last row, written or pending */
	uint32_t crc;                   /* CRC32C of the rows of `last` */
	int64_t row_ms;                 /* time of the last row */
	struct age_crypt key;           /* open if the file is encrypted */
	struct age_signer signer;       /* set if it is signed */
	struct buf stored;              /* the section as it is written */
};

/* Create the file. If the name is taken, use the next second. */
static int create(struct changelog_writer *c,
                  const struct changelog_writer_options *o, uint64_t after,
                  int64_t now_ms, struct err *e)
{
	char stem[NAME_MAX_LEN + 1];

	for (int i = 0; c->fd < 0 && i < NAMES; i++) {
		name_make(stem, now_ms / 1000 + i, o->node, after + 1);
		(void)snprintf(c->name, sizeof(c->name), "%s%s", stem,
		               CHANGELOG_FORMAT_SUFFIX);
		c->fd = openat(o->dir, c->name, O_WRONLY | O_CREAT | O_EXCL |
		               O_NOFOLLOW | O_CLOEXEC, 0600);
		if (c->fd < 0 && errno != EEXIST)
			break;
	}
	return c->fd < 0 ? err_sys(e, "cannot create '%s'", c->name) : 0;
}

static int make_key(struct changelog_writer *c,
                    const struct changelog_writer_options *o, struct buf *out,
                    struct err *e)
{
	AUTO(buf_close) struct buf data = BUF_INIT(BUF_MAX_LINE);
	const bool signs = o->signing_key_file != NULL;
	struct age_note note;

	c->head.flags = CHANGELOG_FORMAT_ENCRYPTED |
	                (signs ? CHANGELOG_FORMAT_SIGNED : 0);
	changelog_signature_note(&c->head, c->name, &data, &note);
	if (buf_check(&data, e) < 0 ||
	    (signs && age_signer_read(&c->signer, o->signing_key_file, e) < 0))
		return -1;
	return changelog_key_make(&c->key, o->recipients,
	                          signs ? &c->signer : NULL, &note, out, e);
}

/* One write, so that an upload never has the header without the key. */
static int write_head(struct changelog_writer *c,
                      const struct changelog_writer_options *o, struct err *e)
{
	static const unsigned char no_header[CHANGELOG_FORMAT_HEAD];
	AUTO(buf_close) struct buf all = BUF_INIT(CHANGELOG_KEY_MAX);

	if (buf_collect(&all, no_header, sizeof(no_header), e) < 0 ||
	    (o->recipients != NULL && make_key(c, o, &all, e) < 0))
		return -1;
	c->head.key_len = (uint32_t)(all.len - CHANGELOG_FORMAT_HEAD);
	changelog_format_put_head(&c->head, (unsigned char *)all.data);
	if (file_write_at(c->fd, all.data, all.len, 0) < 0)
		return err_sys(e, "cannot write '%s'", c->name);
	if (fsync(c->fd) < 0)
		return err_sys(e, "cannot sync '%s'", c->name);
	c->end = changelog_format_begin(&c->head);
	return fs_compat_sync_dir(o->dir, c->name, e);
}

/* Choose the file's start time: the end of the previous file, but at most 24
 * days ago, because records store their time as a 32-bit offset in
 * milliseconds. */
static int64_t start_ms(const struct changelog_writer_options *o,
                        int64_t now_ms)
{
	if (o->after_ms == 0 || o->after_ms > now_ms)
		return now_ms;
	return now_ms - o->after_ms < INT32_MAX ? o->after_ms
	                                        : now_ms - INT32_MAX;
}

int changelog_writer_new(struct changelog_writer **out,
                         const struct changelog_writer_options *o,
                         uint64_t after, int64_t now_ms, struct err *e)
{
	struct changelog_writer *c = malloc(sizeof(*c));

	if (c == NULL)
		return err_nomem(e);
	*c = (struct changelog_writer){
		.fd = -1,
		.head = {
			.cluster_id = o->cluster_id, .chain = o->chain,
			.after = after, .after_crc = o->after_crc,
			.timeline = o->timeline, .resumed = o->resumed,
			.time_ms = start_ms(o, now_ms),
		},
		.section = BUF_INIT(PACKED_MAX),
		.stored = BUF_INIT(CHANGELOG_FORMAT_SECTION +
		                   CHANGELOG_FORMAT_PAYLOAD_MAX),
		.key = AGE_CRYPT_INIT,
		.last = { .main = after },
		.crc = o->after_crc,
		.row_ms = start_ms(o, now_ms),
	};
	/* Heartbeats and small sections then need no allocation. */
	(void)buf_reserve(&c->stored, BUF_MAX_LINE);
	if (buf_check(&c->stored, e) < 0 ||
	    zstd_stream_out_new(&c->z, LEVEL, 0, buf_collect, &c->section,
	                        e) < 0 ||
	    zstd_stream_out_window(c->z, CHANGELOG_FORMAT_WINDOW, e) < 0 ||
	    create(c, o, after, now_ms, e) < 0 || write_head(c, o, e) < 0) {
		/* An open file was created above, and holds no change. */
		if (c->fd >= 0)
			(void)unlinkat(o->dir, c->name, 0);
		changelog_writer_free(c);
		return -1;
	}
	*out = c;
	return 0;
}

static int check_stream(const struct changelog_writer *c, struct err *e)
{
	if (!c->broken)
		return 0;
	return err_set(e, ERR_LIMIT, "cannot continue '%s': changes were lost",
	               c->name);
}

static int add(struct changelog_writer *c,
               const struct changelog_format_record *r, const void *key,
               const void *value, struct err *e)
{
	unsigned char head[CHANGELOG_FORMAT_RECORD];
	uint32_t len;

	if (r->value_len > CHANGELOG_FORMAT_VALUE_MAX ||
	    ckd_add(&len, c->records_len,
	            CHANGELOG_FORMAT_RECORD + r->key_len + r->value_len))
		return err_set(e, ERR_LIMIT, "too many changes in one section");
	changelog_format_put_record(r, head);
	if (check_stream(c, e) < 0 ||
	    zstd_stream_out_write(c->z, head, sizeof(head), e) < 0 ||
	    zstd_stream_out_write(c->z, key, r->key_len, e) < 0 ||
	    zstd_stream_out_write(c->z, value, r->value_len, e) < 0) {
		c->broken = true;
		return -1;
	}
	c->records_len = len;
	return 0;
}

/* Return true if `r` is the next row. A revision cannot continue after its
 * section has been written. */
static bool follows(const struct changelog_writer *c, const struct revision *r)
{
	if (r->main == c->last.main)
		return r->main > c->end.last && r->sub == c->last.sub + 1;
	return r->main == c->last.main + 1 && r->sub == 0;
}

int changelog_writer_row(struct changelog_writer *c, const struct revision *r,
                         const void *value, size_t len, int64_t at_ms,
                         struct err *e)
{
	unsigned char key[REVISION_TOMBSTONE_BYTES];
	struct changelog_format_record rec = { .type = CHANGELOG_FORMAT_ROW };
	int64_t since;

	if (!follows(c, r))
		return err_set(e, ERR_REFUSED, "revision %" PRIu64 ".%" PRIu64
		               " does not follow %" PRIu64 ".%" PRIu64,
		               r->main, r->sub, c->last.main, c->last.sub);
	if (len > CHANGELOG_FORMAT_VALUE_MAX)
		return err_set(e, ERR_LIMIT, "a value of %zu bytes is too "
		               "large", len);
	if (at_ms > c->row_ms)
		c->row_ms = at_ms;
	since = c->row_ms - c->end.time_ms;
	rec.since_ms = since > UINT32_MAX ? UINT32_MAX : (uint32_t)since;
	rec.key_len = (uint8_t)revision_format(r, key);
	rec.value_len = (uint32_t)len;
	if (add(c, &rec, key, value, e) < 0)
		return -1;
	c->crc = changelog_format_crc(r->sub == 0 ? 0 : c->crc, r, value, len);
	c->last = *r;
	return 0;
}

int changelog_writer_lease(struct changelog_writer *c, int64_t id,
                           int64_t ttl_s, struct err *e)
{
	const struct changelog_format_record rec = {
		.type = CHANGELOG_FORMAT_GRANT,
		.key_len = CHANGELOG_FORMAT_LEASE,
		.value_len = CHANGELOG_FORMAT_LEASE,
	};
	unsigned char key[CHANGELOG_FORMAT_LEASE],
		value[CHANGELOG_FORMAT_LEASE];

	bytes_put_le64(key, (uint64_t)id);
	bytes_put_le64(value, (uint64_t)ttl_s);
	return add(c, &rec, key, value, e);
}

/* Build the section `s` in `c->stored`, from `len` bytes of compressed records.
 * They are encrypted and signed if the file is. */
static int build(struct changelog_writer *c, struct changelog_format_section *s,
                 size_t len, struct err *e)
{
	const bool seals = c->key.ctx != NULL && len > 0;
	const bool signs = (c->head.flags & CHANGELOG_FORMAT_SIGNED) != 0;
	struct changelog_format_position after = c->end;
	unsigned char nonce[AGE_CRYPT_NONCE], *to;

	s->len = (uint32_t)len + (seals ? AGE_CRYPT_TAG : 0) +
	         (signs ? AGE_CRYPT_SIGNATURE : 0);
	if (c->stored.cap > KEPT)
		buf_close(&c->stored);
	buf_clear(&c->stored);
	to = buf_reserve(&c->stored, CHANGELOG_FORMAT_SECTION + s->len);
	if (to == NULL)
		return buf_check(&c->stored, e);
	to += CHANGELOG_FORMAT_SECTION;
	if (!seals && len > 0)
		(void)memcpy(to, c->section.data, len);
	if (seals &&
	    (changelog_signature_nonce(&c->head, &c->end, s, nonce, e) < 0 ||
	     age_crypt_seal(&c->key, nonce, c->section.data, len, to, e) < 0))
		return -1;
	changelog_format_advance(&after, s);
	if (signs &&
	    changelog_signature_sign(&c->head, &after, &c->signer,
	                             to + s->len - AGE_CRYPT_SIGNATURE, e) < 0)
		return -1;
	s->crc = crc32c_update(0, to, s->len);
	changelog_format_put_section(s, to - CHANGELOG_FORMAT_SECTION);
	return 0;
}

static int append(struct changelog_writer *c,
                  struct changelog_format_section *s, size_t len, struct err *e)
{
	if (build(c, s, len, e) < 0)
		return -1;
	if (file_write_at(c->fd, c->stored.data,
	                  CHANGELOG_FORMAT_SECTION + s->len, c->end.at) < 0)
		return err_sys(e, "cannot write '%s'", c->name);
	if (fdatasync(c->fd) < 0)
		return err_sys(e, "cannot sync '%s'", c->name);
	changelog_format_advance(&c->end, s);
	return 0;
}

int changelog_writer_late(struct changelog_writer *c, int64_t earliest_ms,
                          struct err *e)
{
	struct changelog_format_section s = {
		.revision_crc = c->end.last_crc,
		.time_ms = c->end.time_ms,
		.first = c->end.last + 1,
		.last = c->end.last,
	};

	if (c->end.late_after_ms != 0)
		return 0;
	changelog_format_put_late(&s, earliest_ms);
	return append(c, &s, 0, e);
}

uint32_t changelog_writer_pending(const struct changelog_writer *c)
{
	return c->records_len;
}

int changelog_writer_section(struct changelog_writer *c, int64_t now_ms,
                             struct err *e)
{
	struct changelog_format_section s = {
		.revision_crc = c->crc,
		.time_ms = now_ms > c->row_ms ? now_ms : c->row_ms,
		.first = c->end.last + 1,
		.last = c->last.main,
		.records_len = c->records_len,
	};

	if (check_stream(c, e) < 0 ||
	    (c->records_len > 0 && zstd_stream_out_flush(c->z, e) < 0)) {
		c->broken = true;
		return -1;
	}
	if (append(c, &s, c->section.len, e) < 0)
		return -1;
	c->row_ms = s.time_ms;
	if (c->section.cap > KEPT)
		buf_close(&c->section);
	buf_clear(&c->section);
	c->records_len = 0;
	return 0;
}

const char *changelog_writer_name(const struct changelog_writer *c)
{
	return c->name;
}

uint64_t changelog_writer_size(const struct changelog_writer *c)
{
	return c->end.at;
}

bool changelog_writer_is_full(const struct changelog_writer *c)
{
	return c->end.at >= FILE_BYTES || c->end.unpacked >= UNPACKED_BYTES;
}

uint64_t changelog_writer_revision(const struct changelog_writer *c,
                                   uint32_t *out_crc)
{
	*out_crc = c->end.last_crc;
	return c->end.last;
}

void changelog_writer_free(struct changelog_writer *c)
{
	if (c == NULL)
		return;
	fd_close(&c->fd);
	zstd_stream_out_free(c->z);
	buf_close(&c->section);
	buf_close(&c->stored);
	age_signer_clear(&c->signer);
	age_crypt_close(&c->key);
	free(c);
}
