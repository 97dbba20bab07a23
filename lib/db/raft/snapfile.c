/* snapfile.c - encodes and decodes Raft snapshot files. */
#include "db/raft/snapfile.h"

#include "util/base/crc32c.h"
#include "util/formats/protobuf.h"

void snapfile_name(uint64_t term, uint64_t index,
                   char out[SNAPFILE_NAME_LEN + 1])
{
	(void)snprintf(out, SNAPFILE_NAME_LEN + 1, "%016" PRIx64 "-%016" PRIx64
	               ".snap", term, index);
}

void snapfile_conf_state(struct buf *b, const uint64_t *voters, size_t n)
{
	for (size_t i = 0; i < n; i++)
		protobuf_put_u64(b, 1, voters[i]);
	protobuf_put_u64(b, 5, 0);      /* auto_leave */
}

void snapfile_write(const struct snapfile *s, struct buf *b)
{
	AUTO(buf_close) struct buf conf = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf meta = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf snap = BUF_INIT(BUF_MAX_TEXT);

	snapfile_conf_state(&conf, s->voters, s->n_voters);
	protobuf_put_bytes(&meta, 1, conf.data, conf.len);
	protobuf_put_u64(&meta, 2, s->index);
	protobuf_put_u64(&meta, 3, s->term);
	protobuf_put_bytes(&snap, 1, s->data, s->data_len);
	protobuf_put_bytes(&snap, 2, meta.data, meta.len);
	if (conf.failed || meta.failed || snap.failed) {
		b->failed = true;
	} else {
		protobuf_put_u64(b, 1, crc32c_update(0, snap.data, snap.len));
		protobuf_put_bytes(b, 2, snap.data, snap.len);
	}
}

static bool read_conf(struct snapfile *s, const unsigned char *at,
                      const unsigned char *end)
{
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return false;
		if (f.number != 1)
			continue;
		if (f.type != PROTOBUF_VARINT || s->n_voters == SNAPFILE_VOTERS)
			return false;
		s->voters[s->n_voters++] = f.varint;
	}
	return true;
}

static bool read_meta(struct snapfile *s, const unsigned char *at,
                      const unsigned char *end)
{
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return false;
		if (f.number == 1 && (f.type != PROTOBUF_BYTES ||
		    !read_conf(s, f.data, f.data + f.len)))
			return false;
		if (f.number == 2)
			s->index = f.varint;
		if (f.number == 3)
			s->term = f.varint;
	}
	return true;
}

static bool read_snapshot(struct snapfile *s, const unsigned char *at,
                          const unsigned char *end)
{
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end) ||
		    (f.number <= 2 && f.type != PROTOBUF_BYTES))
			return false;
		if (f.number == 1) {
			s->data = f.data;
			s->data_len = f.len;
		}
		if (f.number == 2 && !read_meta(s, f.data, f.data + f.len))
			return false;
	}
	return true;
}

int snapfile_read(struct snapfile *s, const void *data, size_t len,
                  struct err *e)
{
	const unsigned char *at = data, *end = at + len;
	struct protobuf_field f, body = { .data = NULL };
	struct snapfile got = { .index = 0, .data = end };
	uint64_t crc = 0;

	while (at < end) {
		if (!protobuf_next(&f, &at, end) ||
		    (f.number == 1 && f.type != PROTOBUF_VARINT) ||
		    (f.number == 2 && f.type != PROTOBUF_BYTES))
			return err_set(e, ERR_CORRUPT, "not a raft snapshot");
		if (f.number == 1)
			crc = f.varint;
		if (f.number == 2)
			body = f;
	}
	if (body.data == NULL)
		return err_set(e, ERR_CORRUPT, "the raft snapshot is empty");
	if (crc != crc32c_update(0, body.data, body.len))
		return err_set(e, ERR_CORRUPT,
		               "raft snapshot checksum mismatch");
	if (!read_snapshot(&got, body.data, body.data + body.len))
		return err_set(e, ERR_CORRUPT, "not a raft snapshot");
	*s = got;
	return 0;
}
