/* snapshot_stream.c - an incremental parser for SnapshotResponse messages. */
#include "db/etcd/snapshot_stream.h"

#include "util/formats/protobuf.h"

/* Fields of etcd's SnapshotResponse; 1 is a header that is never set. */
enum { FIELD_REMAINING = 2, FIELD_BLOB = 3, FIELD_VERSION = 4 };

enum state {
	AT_KEY,                 /* in the varint of field and wire type */
	AT_NUMBER,              /* in a varint field */
	AT_LENGTH,              /* in the length of a bytes field */
	IN_BLOB,
	IN_VERSION,
	IN_OTHER,               /* bytes to skip */
};

static int malformed(struct err *e)
{
	return err_set(e, ERR_REMOTE, "snapshot: malformed message");
}

void snapshot_stream_init(struct snapshot_stream *s,
                          const struct snapshot_stream_sink *sink)
{
	*s = (struct snapshot_stream){ .sink = sink };
}

/* ---- validation ---- */

/* The first message determines the size: its blob plus the remaining bytes. */
static int learn_size(struct snapshot_stream *s, struct err *e)
{
	uint64_t size;

	if (ckd_add(&size, s->remaining, s->blob_len) ||
	    size > INT64_MAX || size == 0 || size % 512 != 0)
		return err_set(e, ERR_REMOTE, "snapshot: the server announced %"
		               PRIu64 " + %" PRIu64 " bytes, which is not a "
		               "valid database size", s->blob_len,
		               s->remaining);
	s->size = size;
	s->sized = true;
	if (s->sink->size == NULL)
		return 0;
	s->sink_failed = s->sink->size(s->sink->arg, size, e) < 0;
	return s->sink_failed ? -1 : 0;
}

static int begin_blob(struct snapshot_stream *s, struct err *e)
{
	uint64_t expected;

	if (s->has_blob)
		return malformed(e);
	s->has_blob = true;
	s->blob_len = s->left;
	if (!s->sized && learn_size(s, e) < 0)
		return -1;
	expected = s->taken < s->size ? s->size - s->taken
	                          : SNAPSHOT_STREAM_DIGEST - s->digest_len;
	if (s->blob_len > expected)
		return err_set(e, ERR_REMOTE, "snapshot: the server sent more "
		               "than the %" PRIu64 " bytes it announced",
		               s->size);
	return 0;
}

static int parse_blob(struct snapshot_stream *s, const unsigned char *p,
                      size_t n, struct err *e)
{
	/* begin_blob() ensures that a blob is either all image or all
	 * digest. */
	if (s->taken < s->size) {
		s->taken += n;
		s->sink_failed = s->sink->data(s->sink->arg, p, n, e) < 0;
		return s->sink_failed ? -1 : 0;
	}
	(void)memcpy(s->digest + s->digest_len, p, n);
	s->digest_len += n;
	return 0;
}

static int end_message(struct snapshot_stream *s, struct err *e)
{
	if (s->state != AT_KEY || s->shift != 0)
		return malformed(e);
	if (!s->sized && learn_size(s, e) < 0)
		return -1;
	if (s->remaining != s->size - s->taken)
		return err_set(e, ERR_REMOTE, "snapshot: the server reports %"
		               PRIu64 " remaining bytes, but %" PRIu64 " of %"
		               PRIu64 " remain", s->remaining,
		               s->size - s->taken, s->size);
	s->empty = s->blob_len > 0 ? 0 : s->empty + 1;
	if (s->empty > SNAPSHOT_STREAM_EMPTY_MAX)
		return err_set(e, ERR_REMOTE, "snapshot: the server sent only "
		               "empty messages after %" PRIu64 " of %" PRIu64
		               " bytes", s->taken, s->size);
	return 0;
}

int snapshot_stream_finish(const struct snapshot_stream *s, struct err *e)
{
	if (!s->sized)
		return err_set(e, ERR_REMOTE,
		               "snapshot: the server sent nothing");
	if (s->taken < s->size)
		return err_set(e, ERR_REMOTE, "snapshot: the stream ended "
		               "after %" PRIu64 " of %" PRIu64 " bytes",
		               s->taken, s->size);
	if (s->digest_len < SNAPSHOT_STREAM_DIGEST)
		return err_set(e, ERR_REMOTE,
		               "snapshot: the stream ended without a digest");
	return 0;
}

/* ---- protobuf parsing, byte by byte except for blobs ---- */

int snapshot_stream_begin(void *arg, size_t, struct err *)
{
	struct snapshot_stream *s = arg;

	s->state = AT_KEY;
	s->shift = 0;
	s->varint = 0;
	s->remaining = 0;
	s->blob_len = 0;
	s->has_blob = false;
	return 0;
}

static int parse_key(struct snapshot_stream *s, uint64_t key, struct err *e)
{
	static const unsigned char wire_of[] = {
		[FIELD_REMAINING] = PROTOBUF_VARINT,
		[FIELD_BLOB] = PROTOBUF_BYTES,
		[FIELD_VERSION] = PROTOBUF_BYTES,
	};
	unsigned wire = key & 7;

	if (key >> 3 == 0 || key >> 3 > (1U << 29) - 1)
		return malformed(e);
	s->field = (unsigned)(key >> 3);
	if (s->field >= FIELD_REMAINING && s->field <= FIELD_VERSION &&
	    wire != wire_of[s->field])
		return malformed(e);
	switch (wire) {
	case PROTOBUF_VARINT:
		s->state = AT_NUMBER;
		return 0;
	case PROTOBUF_BYTES:
		s->state = AT_LENGTH;
		return 0;
	case PROTOBUF_FIXED64:
	case PROTOBUF_FIXED32:
		s->state = IN_OTHER;
		s->left = wire == PROTOBUF_FIXED64 ? 8 : 4;
		return 0;
	default:
		return malformed(e);
	}
}

static int parse_length(struct snapshot_stream *s, uint64_t len, struct err *e)
{
	/* A field cannot be longer than the largest message. */
	if (len > SNAPSHOT_STREAM_MESSAGE_MAX)
		return malformed(e);
	s->left = len;
	s->state = IN_OTHER;
	if (s->field == FIELD_BLOB) {
		s->state = IN_BLOB;
		if (begin_blob(s, e) < 0)
			return -1;
	} else if (s->field == FIELD_VERSION) {
		s->state = IN_VERSION;
		s->version_len = 0;
	}
	if (len == 0)
		s->state = AT_KEY;
	return 0;
}

static int parse_byte(struct snapshot_stream *s, unsigned char c, struct err *e)
{
	uint64_t v;

	if (s->shift == 63 && c > 1)
		return malformed(e);
	s->varint |= (uint64_t)(c & 0x7f) << s->shift;
	if (c & 0x80) {
		s->shift += 7;
		return 0;
	}
	v = s->varint;
	s->varint = 0;
	s->shift = 0;
	if (s->state == AT_KEY)
		return parse_key(s, v, e);
	if (s->state == AT_LENGTH)
		return parse_length(s, v, e);
	/* etcd sends remaining_bytes before the blob, and learn_size() relies
	 * on that order. Any other order can only make the size checks fail. */
	s->state = AT_KEY;
	if (s->field == FIELD_REMAINING)
		s->remaining = v;
	return 0;
}

static void parse_version(struct snapshot_stream *s, const unsigned char *p,
                          size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (s->version_len < sizeof(s->version) - 1)
			s->version[s->version_len++] =
				p[i] > 0x20 && p[i] < 0x7f ? (char)p[i] : '?';
	s->version[s->version_len] = '\0';
}

static int parse_bytes(struct snapshot_stream *s, const unsigned char *p,
                       size_t len, struct err *e)
{
	size_t n;

	while (len > 0) {
		if (s->state < IN_BLOB) {
			if (parse_byte(s, *p++, e) < 0)
				return -1;
			len--;
			continue;
		}
		n = len < s->left ? len : (size_t)s->left;
		if (s->state == IN_BLOB && parse_blob(s, p, n, e) < 0)
			return -1;
		if (s->state == IN_VERSION)
			parse_version(s, p, n);
		p += n;
		len -= n;
		s->left -= n;
		if (s->left == 0)
			s->state = AT_KEY;
	}
	return 0;
}

/* ---- grpc_frame_sink callbacks ---- */

static int blame(struct snapshot_stream *s, int rc)
{
	if (rc < 0)
		s->refused = !s->sink_failed;
	return rc;
}

int snapshot_stream_bytes(void *arg, const void *data, size_t len,
                          struct err *e)
{
	return blame(arg, parse_bytes(arg, data, len, e));
}

int snapshot_stream_end(void *arg, struct err *e)
{
	return blame(arg, end_message(arg, e));
}
