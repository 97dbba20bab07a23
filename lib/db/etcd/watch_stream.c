/* watch_stream.c - an incremental parser for WatchResponse messages. */
#include "db/etcd/watch_stream.h"

#include "db/mvcc/record.h"
#include "util/base/str.h"
#include "util/formats/protobuf.h"

/* Fields of etcd's WatchResponse, ResponseHeader and Event. */
enum {
	FIELD_HEADER = 1, FIELD_CREATED = 3, FIELD_CANCELED = 4,
	FIELD_COMPACTED = 5, FIELD_REASON = 6, FIELD_FRAGMENT = 7,
	FIELD_EVENT = 11,
	HEADER_CLUSTER = 1, HEADER_REVISION = 3,
	EVENT_TYPE = 1, EVENT_KV = 2,
};

enum { PUT = 0, DELETE = 1 };

static int malformed(struct err *e)
{
	return err_set(e, ERR_REMOTE, "watch: malformed message");
}

void watch_stream_init(struct watch_stream *s,
                       const struct watch_stream_sink *sink, uint64_t from)
{
	*s = (struct watch_stream){ .sink = sink, .next = from,
		.held = BUF_INIT(WATCH_STREAM_EVENT_MAX) };
}

void watch_stream_clear(struct watch_stream *s)
{
	buf_close(&s->held);
}

static int blame_sink(struct watch_stream *s, int rc)
{
	s->sink_failed = rc < 0;
	return rc;
}

/* ---- events ---- */

/* An event's position within its revision is its sub-revision. */
static int count_row(struct watch_stream *s, uint64_t main, struct err *e)
{
	if (main == s->main) {
		s->sub++;
		return 0;
	}
	if (main != s->next)
		return err_set(e, ERR_CORRUPT, "watch: received revision %"
		               PRIu64 ", expected %" PRIu64, main,
		               s->next);
	s->main = main;
	s->next = main + 1;
	s->sub = 0;
	return 0;
}

/* For a deleted key, the database stores only the key field. */
static bool cut_to_key(const unsigned char **kv, size_t *len)
{
	const unsigned char *at = *kv, *end = at + *len, *from = at;
	struct protobuf_field f;

	for (; protobuf_next(&f, &at, end); from = at)
		if (f.number == 1) {
			*kv = from;
			*len = (size_t)(at - from);
			return true;
		}
	return false;
}

static int take_event(struct watch_stream *s, const unsigned char *at,
                      size_t len, struct err *e)
{
	const unsigned char *end = at + len, *kv = NULL;
	struct revision r;
	struct protobuf_field f;
	struct record rec;
	uint64_t type = PUT;
	size_t kv_len = 0;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return malformed(e);
		if (f.number == EVENT_TYPE && f.type == PROTOBUF_VARINT)
			type = f.varint;
		if (f.number == EVENT_KV && f.type == PROTOBUF_BYTES) {
			kv = f.data;
			kv_len = f.len;
		}
	}
	if (!s->begun || kv == NULL || !record_parse(&rec, kv, kv_len) ||
	    rec.key_len == 0 || rec.mod_revision <= 0 || type > DELETE ||
	    (type == DELETE && !cut_to_key(&kv, &kv_len)))
		return malformed(e);
	if (count_row(s, (uint64_t)rec.mod_revision, e) < 0)
		return -1;
	s->rows = true;
	r = (struct revision){ s->main, s->sub, type == DELETE };
	return blame_sink(s, s->sink->row(s->sink->arg, &r, kv, kv_len, e));
}

/* ---- the other fields ---- */

static int take_header(struct watch_stream *s, const unsigned char *at,
                       size_t len, struct err *e)
{
	const unsigned char *end = at + len;
	struct protobuf_field f;

	while (at < end) {
		if (!protobuf_next(&f, &at, end))
			return malformed(e);
		if (f.number == HEADER_CLUSTER)
			s->cluster_id = f.varint;
		if (f.number == HEADER_REVISION)
			s->revision = f.varint;
	}
	return 0;
}

static int take_field(struct watch_stream *s, const struct protobuf_field *f,
                      struct err *e)
{
	bool bytes = f->number == FIELD_HEADER || f->number == FIELD_REASON ||
	             f->number == FIELD_EVENT;

	if (bytes && f->type != PROTOBUF_BYTES)
		return malformed(e);
	switch (f->number) {
	case FIELD_HEADER:
		return take_header(s, f->data, f->len, e);
	case FIELD_CREATED:
		s->created = f->varint != 0;
		return 0;
	case FIELD_CANCELED:
		s->cancel = f->varint != 0;
		return 0;
	case FIELD_COMPACTED:
		s->compacted = f->varint;
		return 0;
	case FIELD_REASON:
		str_copy_upto(s->reason, sizeof(s->reason), f->data, f->len);
		return 0;
	case FIELD_FRAGMENT:
		s->fragment = f->varint != 0;
		return 0;
	case FIELD_EVENT:
		return take_event(s, f->data, f->len, e);
	default:
		return 0;
	}
}

/* ---- grpc_frame_sink callbacks ---- */

int watch_stream_begin(void *arg, size_t, struct err *)
{
	struct watch_stream *s = arg;

	buf_clear(&s->held);
	s->created = s->cancel = s->fragment = s->rows = false;
	s->compacted = 0;
	s->reason[0] = '\0';
	return 0;
}

/* Parse all complete fields. `out_left` is the size of the incomplete rest. */
static int take_fields(struct watch_stream *s, const unsigned char *at,
                       size_t len, size_t *out_left, struct err *e)
{
	const unsigned char *end = at + len, *from = at;
	struct protobuf_field f;

	for (; protobuf_next(&f, &at, end); from = at)
		if (take_field(s, &f, e) < 0)
			return -1;
	*out_left = (size_t)(end - from);
	return 0;
}

static int take_bytes(struct watch_stream *s, const unsigned char *data,
                      size_t len, struct err *e)
{
	size_t left;

	if (s->held.len > 0) {
		buf_append(&s->held, data, len);
		if (s->held.failed)
			return buf_check(&s->held, e);
		data = (const unsigned char *)s->held.data;
		len = s->held.len;
	}
	if (take_fields(s, data, len, &left, e) < 0)
		return -1;
	if (s->held.len == 0)
		return buf_collect(&s->held, data + len - left, left, e);
	(void)memmove(s->held.data, s->held.data + len - left, left);
	s->held.len = left;
	return 0;
}

/* Some etcd versions send a formatted gRPC error as the reason. */
static const char *reason_of(const struct watch_stream *s)
{
	static const char before[] = " desc = ";
	const char *at = strstr(s->reason, before);

	if (at != NULL)
		return at + strlen(before);
	return s->reason[0] != '\0' ? s->reason : "no reason given";
}

static int take_cancel(struct watch_stream *s, struct err *e)
{
	s->fault = etcd_errors_of(s->reason);
	if (s->compacted != 0) {
		/* etcd sends no reason text for a compaction. */
		s->fault = ETCD_FAULT_COMPACTED;
		(void)err_set(e, ERR_REMOTE, "watch: etcd has compacted the "
		              "changes before revision %" PRIu64, s->compacted);
	} else {
		(void)err_set(e, ERR_REMOTE, "etcd cancelled the watch: %s",
		              reason_of(s));
	}
	etcd_errors_refine(s->fault, e);
	return -1;
}

static int end_message(struct watch_stream *s, struct err *e)
{
	const struct watch_stream_sink *k = s->sink;

	if (s->held.len > 0 || s->revision > INT64_MAX)
		return malformed(e);
	if (s->cancel)
		return take_cancel(s, e);
	if (s->created && !s->begun) {
		s->begun = true;
		if (s->next == 0)
			s->next = s->revision + 1;
		return blame_sink(s, k->begin(k->arg, s->cluster_id,
		                              s->revision, e));
	}
	return s->rows && !s->fragment ? blame_sink(s, k->whole(k->arg, e)) : 0;
}

static int blame(struct watch_stream *s, int rc)
{
	if (rc < 0)
		s->refused = !s->sink_failed;
	return rc;
}

int watch_stream_bytes(void *arg, const void *data, size_t len, struct err *e)
{
	return blame(arg, take_bytes(arg, data, len, e));
}

int watch_stream_end(void *arg, struct err *e)
{
	return blame(arg, end_message(arg, e));
}
