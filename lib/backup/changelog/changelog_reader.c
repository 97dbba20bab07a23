/* changelog_reader.c - scan, verify and decode a change log. */
#include "backup/changelog/changelog_reader.h"

#include "backup/archive/trust.h"
#include "backup/archive/zstd_stream.h"
#include "backup/changelog/changelog_key.h"
#include "backup/changelog/changelog_signature.h"
#include "backup/store/store_window.h"
#include "util/base/buf.h"
#include "util/base/bytes.h"
#include "util/base/crc32c.h"
#include "util/files/file.h"

enum { CHUNK = 16 << 10 };

/* Most sections of a local file are too small for a system call each. */
struct block {
	uint64_t at;
	size_t len;
	unsigned char data[CHUNK];
};

struct cursor {
	struct changelog_reader_input in;
	struct block *block;            /* optional */
	struct changelog_format_position pos;
};

struct changelog_reader {
	struct changelog_format_head head;
	struct cursor cursor;
	struct block block;
	struct zstd_stream_in *z;
	/* The current section. */
	struct changelog_format_section section;
	struct buf payload, plain;
	struct age_crypt key;           /* open if payloads are encrypted */
	uint32_t left;                  /* unread bytes of records */
	int64_t base_ms;                /* base for the records' time offsets */
	struct revision row;            /* the last row read */
	struct buf records;             /* the last ones decompressed */
	size_t taken;                   /* bytes of them */
};

/* Returns fewer than `len` bytes only at the end of the file. */
static ssize_t read_at(struct changelog_reader_input in, void *to, size_t len,
                       uint64_t at, struct err *e)
{
	ssize_t n;

	if (in.window != NULL)
		return store_window_read(in.window, in.name, to, len, at, e);
	n = file_read_at(in.fd, to, len, at);
	return n < 0 ? err_sys(e, "cannot read the change log") : n;
}

static ssize_t read_buffered(const struct cursor *p, void *to, size_t len,
                             uint64_t at, struct err *e)
{
	struct block *b = p->block;

	if (b == NULL || p->in.window != NULL || len > sizeof(b->data))
		return read_at(p->in, to, len, at, e);
	if (at < b->at || at + len > b->at + b->len) {
		const ssize_t n = read_at(p->in, b->data, sizeof(b->data), at,
		                          e);

		b->at = at;
		b->len = n < 0 ? 0 : (size_t)n;
		if (n < 0)
			return -1;
		if (len > b->len)
			len = b->len;
	}
	(void)memcpy(to, b->data + (at - b->at), len);
	return (ssize_t)len;
}

/* Get the size of the file that was read last. */
static int find_size(struct changelog_reader_input in, uint64_t *out,
                     struct err *e)
{
	struct stat st;

	if (in.window != NULL) {
		*out = in.window->file.size;
		return 0;
	}
	if (fstat(in.fd, &st) < 0)
		return err_sys(e, "cannot read the change log");
	*out = (uint64_t)st.st_size;
	return 0;
}

static int read_key(const struct changelog_format_head *h,
                    struct changelog_reader_input in, struct buf *out,
                    struct err *e)
{
	void *to = buf_reserve(out, h->key_len);
	ssize_t n = 0;

	if (to != NULL)
		n = read_at(in, to, h->key_len, CHANGELOG_FORMAT_HEAD, e);
	if (n < 0)
		return -1;
	if (to == NULL || (size_t)n < h->key_len)
		return err_set(e, ERR_CORRUPT,
		               "the change log's encryption key is truncated");
	out->len = h->key_len;
	return 0;
}

/* `key` gets the encrypted key if that was read, to check its signature. */
static int open_keyed(struct changelog_format_head *h, struct cursor *p,
                      struct changelog_reader_input in, struct buf *key,
                      struct err *e)
{
	unsigned char head[CHANGELOG_FORMAT_HEAD];
	ssize_t n = read_at(in, head, sizeof(head), 0, e);

	if (n < 0)
		return -1;
	if (n < CHANGELOG_FORMAT_HEAD)
		return err_set(e, ERR_CORRUPT,
		               "the change log header is truncated");
	if (changelog_format_get_head(h, head, e) < 0)
		return -1;
	*p = (struct cursor){ .in = in, .pos = changelog_format_begin(h) };
	if (!in.needs_signature)
		return 0;
	if ((h->flags & CHANGELOG_FORMAT_SIGNED) == 0)
		return trust_refuse(e, "it is not signed");
	if (read_key(h, in, key, e) < 0 ||
	    changelog_signature_check_key(h, in.name, key, e) < 0)
		return -1;
	h->is_authenticated = true;
	return 0;
}

static int open_head(struct changelog_format_head *h, struct cursor *p,
                     struct changelog_reader_input in, struct err *e)
{
	AUTO(buf_close) struct buf key = BUF_INIT(CHANGELOG_KEY_MAX);

	return open_keyed(h, p, in, &key, e);
}

int changelog_reader_read_head(struct changelog_reader_input in,
                               struct changelog_format_head *out, struct err *e)
{
	struct cursor p;

	return open_head(out, &p, in, e);
}

static bool continues(const struct cursor *p,
                      const struct changelog_format_section *s)
{
	return s->first == p->pos.last + 1 && s->last >= p->pos.last &&
	       s->time_ms >= p->pos.time_ms &&
	       s->len <= CHANGELOG_FORMAT_PAYLOAD_MAX;
}

/* Read the section header at `p`. Returns 1, or 0 if it is missing, invalid or
 * does not continue the previous section, or -1 if it cannot be read. */
static int read_header(const struct cursor *p,
                       struct changelog_format_section *s, struct err *e)
{
	unsigned char header[CHANGELOG_FORMAT_SECTION];
	ssize_t n = read_buffered(p, header, sizeof(header), p->pos.at, e);

	if (n < 0)
		return -1;
	return n == CHANGELOG_FORMAT_SECTION &&
	       changelog_format_get_section(s, header) && continues(p, s);
}

/* Check the signature of the section that ends at `p`. */
static int authenticate(const struct changelog_format_head *h,
                        const struct cursor *p, struct err *e)
{
	unsigned char signature[AGE_CRYPT_SIGNATURE];
	ssize_t n;

	if (!h->is_authenticated || p->pos.at == changelog_format_begin(h).at)
		return 0;
	n = read_at(p->in, signature, sizeof(signature),
	            p->pos.at - sizeof(signature), e);
	if (n < 0)
		return -1;
	if (n == sizeof(signature) &&
	    changelog_signature_is_valid(h, &p->pos, signature))
		return 0;
	return err_set(e, ERR_CORRUPT, "the change log does not match its "
	               "signature at revision %" PRIu64, p->pos.last);
}

/* Read a section's payload. *whole is set if its length and CRC match. */
static int read_payload(const struct cursor *p,
                        const struct changelog_format_section *s,
                        struct buf *out, bool *whole, struct err *e)
{
	void *to;
	ssize_t n;

	buf_clear(out);
	to = buf_reserve(out, s->len);
	if (to == NULL)
		return buf_check(out, e);
	n = read_buffered(p, to, s->len, p->pos.at + CHANGELOG_FORMAT_SECTION,
	                  e);
	if (n < 0)
		return -1;
	out->len = s->len;
	*whole = (size_t)n == s->len && crc32c_update(0, to, s->len) == s->crc;
	return 0;
}

static int64_t complete_ms(const struct cursor *p)
{
	if (p->pos.late_after_ms != 0)
		return p->pos.late_after_ms;
	return p->pos.late_before_ms != 0 ? p->pos.late_before_ms
	                                  : p->pos.time_ms;
}

/* Returns 1 if an intact section header follows the one at `p`, 0, or -1. */
static int has_later_header(const struct cursor *p, struct err *e)
{
	enum { STEP = 32 << 10 };
	unsigned char block[STEP + CHANGELOG_FORMAT_SECTION];
	struct changelog_format_section s;
	ssize_t n = sizeof(block);

	for (uint64_t at = p->pos.at + 1; n > STEP; at += STEP) {
		n = read_at(p->in, block, sizeof(block), at, e);
		for (ssize_t i = 0; i + CHANGELOG_FORMAT_SECTION <= n; i++)
			if (changelog_format_get_section(&s, block + i))
				return 1;
	}
	return n < 0 ? -1 : 0;
}

/* Returns 1 if the eight bytes at `at` are zeros, 0 if not, or -1. */
static int is_zeroed(const struct cursor *p, uint64_t at, struct err *e)
{
	unsigned char bytes[8];
	ssize_t n = read_at(p->in, bytes, sizeof(bytes), at, e);

	if (n < 0)
		return -1;
	return n == sizeof(bytes) && bytes_are_zero(bytes, sizeof(bytes));
}

/* Return 1 if the bytes from `p` to `size` are damage, and 0 for an unfinished
 * write. An interrupted write leaves one section that is too short or,
 * after a power cut, begins or ends with zeros. A section that is intact by now
 * was being written while the file was read. */
static int is_damaged(const struct cursor *p, uint64_t size, struct err *e)
{
	struct buf payload = BUF_INIT(CHANGELOG_FORMAT_PAYLOAD_MAX);
	struct changelog_format_section s;
	bool whole = false;
	int rc;

	if (size < p->pos.at + CHANGELOG_FORMAT_SECTION)
		return 0;
	rc = read_header(p, &s, e);
	if (rc == 1) {
		if (size < p->pos.at + CHANGELOG_FORMAT_SECTION + s.len)
			return 0;
		rc = read_payload(p, &s, &payload, &whole, e);
		buf_close(&payload);
	}
	if (rc < 0 || whole || (rc = has_later_header(p, e)) != 0)
		return rc;
	rc = is_zeroed(p, p->pos.at, e);
	if (rc == 0)
		rc = is_zeroed(p, size - 8, e);
	return rc < 0 ? -1 : !rc;
}

static int fill_extent(const struct changelog_format_head *head,
                       const struct cursor *p,
                       struct changelog_reader_extent *out, struct err *e)
{
	uint64_t size = 0;
	int damaged;

	if (authenticate(head, p, e) < 0 || find_size(p->in, &size, e) < 0 ||
	    (damaged = is_damaged(p, size, e)) < 0)
		return -1;
	*out = (struct changelog_reader_extent){
		.head = *head,
		.last = p->pos.last,
		.last_crc = p->pos.last_crc,
		.end_ms = p->pos.time_ms,
		.complete_ms = complete_ms(p),
		.unpacked = p->pos.unpacked,
		.size = p->pos.at,
		.rest = size > p->pos.at ? size - p->pos.at : 0,
		.damaged = damaged,
	};
	return 0;
}

int changelog_reader_measure(struct changelog_reader_input in,
                             struct changelog_reader_extent *out, struct err *e)
{
	struct changelog_format_section s = { .len = 0 }, next;
	struct buf payload = BUF_INIT(CHANGELOG_FORMAT_PAYLOAD_MAX);
	struct changelog_format_head head;
	struct cursor p, before;
	bool whole = false;
	int rc;

	if (open_head(&head, &p, in, e) < 0)
		return -1;
	for (before = p; (rc = read_header(&p, &next, e)) == 1;
	     changelog_format_advance(&p.pos, &s)) {
		before = p;
		s = next;
	}
	if (rc == 0)
		rc = read_payload(&before, &s, &payload, &whole, e);
	buf_close(&payload);
	if (rc < 0)
		return -1;
	return fill_extent(&head, whole ? &p : &before, out, e);
}

/* Move `p` through intact sections to the end of `tail`. A late marker can be
 * recognised only after a section that is certainly none: one with changes, or
 * with a later time than its predecessor. Returns false unless such a section
 * precedes the last one. */
static bool walk_tail(struct cursor *p, const unsigned char *tail, size_t len)
{
	struct changelog_format_section s;
	unsigned certain = 0;

	while (p->pos.at < len) {
		const size_t payload = p->pos.at + CHANGELOG_FORMAT_SECTION;

		if (payload > len ||
		    !changelog_format_get_section(&s, tail + p->pos.at) ||
		    !continues(p, &s) || s.len > len - payload ||
		    crc32c_update(0, tail + payload, s.len) != s.crc)
			return false;
		if (certain == 0)
			p->pos.last_crc = s.revision_crc;
		certain += certain > 0 || s.records_len > 0 ||
		           s.time_ms > p->pos.time_ms;
		changelog_format_advance(&p->pos, &s);
	}
	return certain > 1;
}

bool changelog_reader_measure_tail(const struct changelog_format_head *head,
                                   const void *tail, size_t len, uint64_t size,
                                   struct changelog_reader_extent *out)
{
	const unsigned char *bytes = tail;
	struct changelog_format_section s;
	struct cursor p = { .block = NULL };

	for (;; p.pos.at++) {
		if (p.pos.at + CHANGELOG_FORMAT_SECTION > len)
			return false;
		if (changelog_format_get_section(&s, bytes + p.pos.at))
			break;
	}
	p.pos.last = s.first - 1;
	p.pos.time_ms = s.time_ms;
	if (s.first <= head->after || s.time_ms < head->time_ms ||
	    !walk_tail(&p, bytes, len))
		return false;
	p.pos.at = size;
	if (head->is_authenticated &&
	    !changelog_signature_is_valid(head, &p.pos,
	                                  bytes + len - AGE_CRYPT_SIGNATURE))
		return false;
	*out = (struct changelog_reader_extent){
		.head = *head, .last = p.pos.last, .last_crc = p.pos.last_crc,
		.end_ms = p.pos.time_ms, .complete_ms = complete_ms(&p),
		.size = size,
	};
	return true;
}

int changelog_reader_check(struct changelog_reader_input in,
                           struct changelog_reader_extent *out, struct err *e)
{
	struct buf payload = BUF_INIT(CHANGELOG_FORMAT_PAYLOAD_MAX);
	struct changelog_format_section s;
	struct changelog_format_head head;
	struct block block = { .len = 0 };
	struct cursor p;
	bool whole = false;
	int rc = open_head(&head, &p, in, e);

	p.block = &block;
	while (rc == 0 && (rc = read_header(&p, &s, e)) == 1 &&
	       (rc = read_payload(&p, &s, &payload, &whole, e)) == 0 && whole)
		changelog_format_advance(&p.pos, &s);
	buf_close(&payload);
	p.block = NULL;                 /* a write may have completed since */
	return rc < 0 ? -1 : fill_extent(&head, &p, out, e);
}

int changelog_reader_around(struct changelog_reader_input in, int64_t time_ms,
                            uint64_t out[2], struct err *e)
{
	struct changelog_format_section s;
	struct changelog_format_head head;
	struct cursor p;
	int more;

	if (open_head(&head, &p, in, e) < 0)
		return -1;
	while ((more = read_header(&p, &s, e)) == 1 && s.time_ms <= time_ms)
		changelog_format_advance(&p.pos, &s);
	if (more < 0 || authenticate(&head, &p, e) < 0)
		return -1;
	out[0] = p.pos.last;
	out[1] = more ? s.last : p.pos.last;
	return 0;
}

int changelog_reader_late(struct changelog_reader_input in, int64_t time_ms,
                          struct changelog_reader_late *out, struct err *e)
{
	struct changelog_format_section s;
	struct changelog_format_head head;
	struct cursor p;
	int rc = 0;

	if (open_head(&head, &p, in, e) < 0)
		return -1;
	while (!out->done && (rc = read_header(&p, &s, e)) == 1) {
		const int64_t start_ms = p.pos.time_ms;
		const int64_t earliest_ms = p.pos.late_after_ms;

		changelog_format_advance(&p.pos, &s);
		if (p.pos.late_after_ms != 0 || s.time_ms <= time_ms)
			continue;
		if (earliest_ms == 0 || earliest_ms >= time_ms) {
			out->done = start_ms > time_ms;
		} else if (s.last >= s.first) {
			if (out->last == 0)
				out->earliest_ms = earliest_ms;
			out->last = s.last;
			out->latest_ms = s.time_ms;
		}
	}
	return rc < 0 ? -1 : 0;
}

int changelog_reader_open(struct changelog_reader **out,
                          struct changelog_reader_input in,
                          const struct age_keys *own, struct err *e)
{
	AUTO(buf_close) struct buf key = BUF_INIT(CHANGELOG_KEY_MAX);
	struct changelog_reader *c = malloc(sizeof(*c));

	if (c == NULL)
		return err_nomem(e);
	*c = (struct changelog_reader){
		.payload = BUF_INIT(CHANGELOG_FORMAT_PAYLOAD_MAX),
		.plain = BUF_INIT(CHANGELOG_FORMAT_PAYLOAD_MAX),
		.key = AGE_CRYPT_INIT,
		.records = BUF_INIT(REVISION_TOMBSTONE_BYTES +
		                    CHANGELOG_FORMAT_VALUE_MAX),
	};
	if (open_keyed(&c->head, &c->cursor, in, &key, e) < 0 ||
	    ((c->head.flags & CHANGELOG_FORMAT_ENCRYPTED) != 0 &&
	     ((key.len == 0 && read_key(&c->head, in, &key, e) < 0) ||
	      changelog_key_open(&c->key, &key, own, e) < 0)) ||
	    zstd_stream_in_new(&c->z, -1, 0, 0, e) < 0) {
		changelog_reader_free(c);
		return -1;
	}
	c->cursor.block = &c->block;
	c->row.main = c->head.after;
	*out = c;
	return 0;
}

const struct changelog_format_head *changelog_reader_head(
	const struct changelog_reader *c)
{
	return &c->head;
}

static int damaged(const struct changelog_reader *c, struct err *e)
{
	return err_set(e, ERR_CORRUPT,
	               "the change log is damaged from revision %" PRIu64,
	               c->section.first);
}

/* Pass the section's payload to zstd, without its signature and decrypted. */
static int unpack(struct changelog_reader *c, struct err *e)
{
	const struct changelog_format_section *s = &c->section;
	const size_t rest = (c->head.flags & CHANGELOG_FORMAT_SIGNED) != 0
	                    ? AGE_CRYPT_SIGNATURE : 0;
	const size_t len = s->len - rest;
	unsigned char nonce[AGE_CRYPT_NONCE];
	void *to;

	if (s->len < rest || (s->records_len == 0 && s->last >= s->first))
		return -1;
	if (c->key.ctx == NULL || len == 0)
		return zstd_stream_in_feed(c->z, c->payload.data, len, e);
	buf_clear(&c->plain);
	to = buf_reserve(&c->plain, len);
	if (to == NULL || len < AGE_CRYPT_TAG ||
	    changelog_signature_nonce(&c->head, &c->cursor.pos, s, nonce,
	                              e) < 0 ||
	    !age_crypt_unseal(&c->key, nonce, c->payload.data, len, to))
		return -1;
	return zstd_stream_in_feed(c->z, to, len - AGE_CRYPT_TAG, e);
}

/* Advance to the next section.  Returns 1, or 0 if no complete one follows. */
static int next_section(struct changelog_reader *c, struct err *e)
{
	struct changelog_format_section s;
	bool whole = false;
	int rc = read_header(&c->cursor, &s, e);

	if (rc == 1)
		rc = read_payload(&c->cursor, &s, &c->payload, &whole, e);
	if (rc < 0 || !whole)
		return rc;
	c->section = s;
	if (unpack(c, e) < 0)
		return damaged(c, e);
	c->left = s.records_len;
	c->base_ms = c->cursor.pos.time_ms;
	changelog_format_advance(&c->cursor.pos, &s);
	return 1;
}

/* Decompress at least `len` bytes of the section, including the unread ones. */
static int refill(struct changelog_reader *c, size_t len, struct err *e)
{
	struct buf *b = &c->records;
	size_t n;

	if (len > c->left)
		return damaged(c, e);
	if (len < CHUNK)
		len = c->left < CHUNK ? c->left : CHUNK;
	b->len -= c->taken;
	if (b->len > 0)
		(void)memmove(b->data, b->data + c->taken, b->len);
	c->taken = 0;
	if (buf_reserve(b, len - b->len) == NULL)
		return buf_check(b, e);
	if (zstd_stream_in_fill(c->z, b->data + b->len, len - b->len, &n,
	                        e) < 0 || b->len + n != len)
		return damaged(c, e);
	b->len = len;
	return 0;
}

/* Return the next `len` bytes of record data, or NULL. */
static const unsigned char *read_records(struct changelog_reader *c, size_t len,
                                         struct err *e)
{
	if (c->taken + len > c->records.len && refill(c, len, e) < 0)
		return NULL;
	c->taken += len;
	c->left -= (uint32_t)len;
	return (const unsigned char *)c->records.data + c->taken - len;
}

/* Rows are numbered within their revision, and revisions increase by one. */
static bool follows(const struct changelog_reader *c, const struct revision *r)
{
	if (r->main < c->section.first || r->main > c->section.last)
		return false;
	return r->main == c->row.main ? r->sub == c->row.sub + 1 :
	       r->main == c->row.main + 1 && r->sub == 0;
}

/* Decode the buffered key and value. Returns false if they are invalid or out
 * of sequence. */
static bool decode_record(struct changelog_reader *c,
                          const struct changelog_format_record *r,
                          const unsigned char *key,
                          struct changelog_reader_item *out)
{
	*out = (struct changelog_reader_item){
		.type = r->type,
		.time_ms = c->base_ms + r->since_ms,
		.earliest_ms = c->cursor.pos.late_before_ms,
		.value = key + r->key_len,
		.len = r->value_len,
		.section_first = c->section.first,
	};
	if (r->type == CHANGELOG_FORMAT_GRANT) {
		out->lease = (int64_t)bytes_le64(key);
		out->ttl_s = (int64_t)bytes_le64(out->value);
	} else {
		if (!revision_parse(&out->revision, key, r->key_len) ||
		    !follows(c, &out->revision))
			return false;
		c->row = out->revision;
	}
	return c->left > 0 || c->row.main == c->section.last;
}

int changelog_reader_next(struct changelog_reader *c,
                          struct changelog_reader_item *out, struct err *e)
{
	struct changelog_format_record r;
	const unsigned char *data;
	int more = 1;

	while (c->left == 0 && more > 0)
		more = next_section(c, e);
	if (more < 0)
		return -1;
	if (!more) {
		*out = (struct changelog_reader_item){ .type = 0 };
		return 0;
	}
	data = read_records(c, CHANGELOG_FORMAT_RECORD, e);
	if (data == NULL)
		return -1;
	if (!changelog_format_get_record(&r, data))
		return damaged(c, e);
	data = read_records(c, (size_t)r.key_len + r.value_len, e);
	if (data == NULL)
		return -1;
	return decode_record(c, &r, data, out) ? 0 : damaged(c, e);
}

void changelog_reader_free(struct changelog_reader *c)
{
	if (c == NULL)
		return;
	zstd_stream_in_free(c->z);
	buf_close(&c->payload);
	buf_close(&c->plain);
	buf_close(&c->records);
	age_crypt_close(&c->key);
	free(c);
}
