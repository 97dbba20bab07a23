/* wal.c - writes and reads WAL frames, and resynchronises after damage. */
#include "db/raft/wal.h"

#include "util/base/bytes.h"
#include "util/base/crc32c.h"
#include "util/base/interrupt.h"
#include "util/files/disk.h"
#include "util/files/file.h"
#include "util/formats/protobuf.h"

#define LENGTH_MASK UINT64_C(0x00ffffffffffffff)

enum {
	TYPE_TAG = 0x08,                /* the first byte of every record */
	FALSE_STARTS_MAX = 256,         /* bounds the work in one segment */
};

/* ---- writing ---- */

static void append_frame(struct wal_out *w, unsigned type, const void *data,
                         size_t len)
{
	static const unsigned char zeros[8];
	unsigned char head[8];
	size_t pad;

	buf_clear(&w->scratch);
	protobuf_put_u64(&w->scratch, 1, type);
	protobuf_put_u64(&w->scratch, 2, w->crc);
	if (data != NULL)
		protobuf_put_bytes(&w->scratch, 3, data, len);
	pad = (8 - w->scratch.len % 8) % 8;
	bytes_put_le64(head, w->scratch.len |
	               (pad == 0 ? 0 : (uint64_t)(0x80 | pad) << 56));
	buf_append(w->b, head, sizeof(head));
	buf_append(w->b, w->scratch.data, w->scratch.len);
	buf_append(w->b, zeros, pad);
	if (w->scratch.failed)
		w->b->failed = true;
}

void wal_begin(struct wal_out *w, struct buf *b, uint32_t crc)
{
	*w = (struct wal_out){ .b = b, .crc = crc,
	                       .scratch = BUF_INIT(BUF_MAX_TEXT) };
	append_frame(w, WAL_CRC, NULL, 0);
}

void wal_put(struct wal_out *w, unsigned type, const void *data, size_t len)
{
	w->crc = crc32c_update(w->crc, data, len);
	append_frame(w, type, data, len);
}

void wal_end(struct wal_out *w)
{
	buf_close(&w->scratch);
}

void wal_name(uint64_t sequence, uint64_t index, char out[WAL_NAME_LEN + 1])
{
	(void)snprintf(out, WAL_NAME_LEN + 1, "%016" PRIx64 "-%016" PRIx64
	               ".wal", sequence, index);
}

/* ---- reading ---- */

void wal_in_open(struct wal_in *w, int fd, uint32_t crc)
{
	*w = (struct wal_in){ .fd = fd, .crc = crc };
}

static int bad(const struct wal_in *w, const char *what, struct err *e)
{
	return err_set(e, ERR_CORRUPT, "WAL record at offset %" PRIu64 " %s",
	               w->at,
	               what);
}

/* Read `len` bytes at offset `at`, or fewer at the end of the file. */
static int read_at(const struct wal_in *w, uint64_t at, void *out, size_t len,
                   size_t *got, struct err *e)
{
	ssize_t n = file_read_at(w->fd, out, len, at);

	*got = n < 0 ? 0 : (size_t)n;
	return n < 0 ? err_sys(e, "cannot read the WAL") : 0;
}

static int read_frame(struct wal_in *w, size_t len, size_t pad, struct err *e)
{
	size_t got;

	if (len + pad > w->cap) {
		unsigned char *p = realloc(w->frame, len + pad);

		if (p == NULL)
			return err_nomem(e);
		w->frame = p;
		w->cap = len + pad;
	}
	if (read_at(w, w->at + 8, w->frame, len + pad, &got, e) < 0)
		return -1;
	return got < len + pad ? bad(w, "is truncated", e) : 0;
}

static int parse_record(const struct wal_in *w, size_t len,
                        struct wal_record *r, struct err *e)
{
	const unsigned char *at = w->frame, *end = at + len;
	struct protobuf_field f;

	*r = (struct wal_record){ .offset = w->at, .data = end };
	while (at < end) {
		if (!protobuf_next(&f, &at, end) ||
		    (f.number <= 2 && f.type != PROTOBUF_VARINT) ||
		    (f.number == 3 && f.type != PROTOBUF_BYTES))
			return bad(w, "is malformed", e);
		if (f.number == 1)
			r->type = (unsigned)f.varint;
		else if (f.number == 2)
			r->crc = (uint32_t)f.varint;
		else if (f.number == 3) {
			r->data = f.data;
			r->len = f.len;
		}
	}
	r->data_offset = w->at + 8 + (uint64_t)(r->data - w->frame);
	return 0;
}

static int check_crc(struct wal_in *w, const struct wal_record *r,
                     struct err *e)
{
	if (r->type == WAL_CRC) {
		if (w->crc != 0 && r->crc != w->crc)
			return bad(w, "does not continue the checksum of the "
			           "previous segment",
			           e);
		w->crc = r->crc;
		w->seeded = true;
		return 0;
	}
	if (!w->seeded)
		return bad(w, "precedes the first checksum record", e);
	if (r->type < WAL_METADATA || r->type > WAL_SNAPSHOT)
		return bad(w, "has an unknown type", e);
	w->crc = crc32c_update(w->crc, r->data, r->len);
	return r->crc == w->crc ? 0 : bad(w, "has a wrong checksum", e);
}

/* Decode the length field of a frame. Returns false if it is invalid. */
static bool frame_size(uint64_t field, size_t *out_len, size_t *out_pad)
{
	uint64_t len = field & LENGTH_MASK;
	size_t pad = field >> 63 != 0 ? field >> 56 & 7 : 0;

	if (len == 0 || len > WAL_RECORD_MAX || (len + pad) % 8 != 0)
		return false;
	*out_len = (size_t)len;
	*out_pad = pad;
	return true;
}

/* Read the record at w->at without checking its checksum.  *out_size is the
 * size of its frame, or 0 at the end of the segment. */
static int read_record(struct wal_in *w, struct wal_record *out,
                       size_t *out_size, struct err *e)
{
	unsigned char head[8];
	size_t got, len, pad;

	*out_size = 0;
	if (read_at(w, w->at, head, sizeof(head), &got, e) < 0)
		return -1;
	if (got == 0)
		return 0;
	if (got < sizeof(head))
		return bad(w, "is truncated", e);
	if (bytes_le64(head) == 0)
		return 0;
	if (!frame_size(bytes_le64(head), &len, &pad))
		return bad(w, "has an invalid length", e);
	if (read_frame(w, len, pad, e) < 0 || parse_record(w, len, out, e) < 0)
		return -1;
	*out_size = 8 + len + pad;
	return 0;
}

int wal_in_next(struct wal_in *w, struct wal_record *out, bool *found,
                struct err *e)
{
	struct wal_record r = { .type = 0 };
	size_t size;

	*found = false;
	if (read_record(w, &r, &size, e) < 0)
		return -1;
	if (size == 0)
		return 0;
	if (check_crc(w, &r, e) < 0)
		return -1;
	w->at += size;
	*out = r;
	*found = true;
	return 0;
}

/* ---- resuming after damage ---- */

/* Check for a record at `offset` whose checksum the next record continues. If
 * there is one, the reader is left at that next record. */
static int try_resume(struct wal_in *w, uint64_t offset, bool *found,
                      struct err *e)
{
	struct wal_record first = { .type = 0 }, second;
	size_t size;
	int rc;

	*found = false;
	w->at = offset;
	rc = read_record(w, &first, &size, e);
	w->at += size;
	w->crc = first.crc;
	w->seeded = true;
	if (rc == 0 && size > 0)
		rc = wal_in_next(w, &second, found, e);
	w->at = offset + size;
	w->crc = first.crc;
	w->false_starts += !*found;
	return rc < 0 && e->kind != ERR_CORRUPT ? -1 : 0;
}

struct search {
	uint64_t from;                  /* the frame that could not be read */
	uint64_t frame_end;             /* from its length field; 0 if
	                                 * unknown */
	uint64_t first_start;           /* no record begins before it */
	uint64_t data_end;              /* end of the last non-zero word */
	uint64_t file_end;
	bool found;
};

static int search_chunk(struct wal_in *w, struct search *s,
                        const unsigned char *chunk, size_t size, struct err *e)
{
	for (size_t i = 0; i + 8 <= size && !s->found; i += 8) {
		uint64_t offset = s->file_end + i, word = bytes_le64(chunk + i);
		size_t len, pad;

		if (word != 0)
			s->data_end = offset + 8;
		if (!frame_size(word, &len, &pad))
			continue;
		if (offset == s->from) {
			s->frame_end = offset + 8 + len + pad;
			continue;
		}
		/* Many words in stored values look like a frame length. Skip
		 * those that are not followed by the first byte of a record. */
		if (w->false_starts >= FALSE_STARTS_MAX ||
		    offset < s->first_start ||
		    (i + 8 < size && chunk[i + 8] != TYPE_TAG))
			continue;
		if (try_resume(w, offset, &s->found, e) < 0)
			return -1;
	}
	return 0;
}

/* Return whether the unreadable record extends past the last sector that has
 * data. A power failure during a write loses whole sectors, so that indicates a
 * torn write rather than damage. */
static bool is_torn(const struct search *s)
{
	uint64_t written = (s->data_end + DISK_SECTOR - 1) / DISK_SECTOR *
	                   DISK_SECTOR;

	return s->frame_end > written || s->frame_end > s->file_end;
}

/* A stored value can contain WAL records.  If the frame and its record agree on
 * their length, nothing inside them belongs to this log. */
static int skip_record(struct wal_in *w, struct search *s, struct err *e)
{
	struct wal_record r = { .type = 0 };
	size_t size;

	if (read_record(w, &r, &size, e) < 0)
		return e->kind == ERR_CORRUPT ? 0 : -1;
	if (r.len > 0 && r.data_offset + r.len + 8 > s->from + size)
		s->first_start = s->from + size;
	return 0;
}

int wal_in_resume(struct wal_in *w, enum wal_rest *out, struct err *e)
{
	struct search s = { .from = w->at, .file_end = w->at };
	unsigned char chunk[16 << 10];
	size_t got;

	if (skip_record(w, &s, e) < 0)
		return -1;
	do {
		if (read_at(w, s.file_end, chunk, sizeof(chunk), &got, e) < 0)
			return -1;
		if (!bytes_are_zero(chunk, got) &&
		    search_chunk(w, &s, chunk, got, e) < 0)
			return -1;
		s.file_end += got;
	} while (got == sizeof(chunk) && !s.found);
	if (s.found) {
		*out = WAL_REST_RECORDS;
		return 0;
	}
	w->at = s.from;
	w->is_cut = s.frame_end > s.file_end && s.file_end < WAL_SEGMENT;
	if (s.data_end == 0)
		*out = WAL_REST_EMPTY;
	else
		*out = is_torn(&s) ? WAL_REST_TORN : WAL_REST_DAMAGED;
	return 0;
}

int wal_each_intact(int fd, wal_record_fn visit, void *arg, struct err *e)
{
	AUTO(wal_in_close) struct wal_in w = WAL_IN_INIT;
	enum wal_rest rest = WAL_REST_RECORDS;

	wal_in_open(&w, fd, 0);
	while (rest == WAL_REST_RECORDS) {
		struct wal_record r;
		bool found;

		if (interrupt_check(e) < 0 ||
		    (wal_in_next(&w, &r, &found, e) < 0 &&
		     e->kind != ERR_CORRUPT))
			return -1;
		if (found) {
			if (visit(arg, &r, e) < 0)
				return -1;
			continue;
		}
		if (wal_in_resume(&w, &rest, e) < 0)
			return -1;
		/* etcd syncs a segment's first records before it renames the
		 * segment into place, so an empty one is damaged.  It also
		 * preallocates the segment, so a torn write cuts no file. */
		if ((rest == WAL_REST_RECORDS || rest == WAL_REST_DAMAGED ||
		     w.at == 0 || w.is_cut) &&
		    visit(arg, NULL, e) < 0)
			return -1;
	}
	return 0;
}

void wal_in_close(struct wal_in *w)
{
	free(w->frame);
	*w = (struct wal_in)WAL_IN_INIT;
}

uint64_t wal_number(const struct wal_record *r, uint32_t field)
{
	return protobuf_find(r->data, r->len, field).varint;
}
