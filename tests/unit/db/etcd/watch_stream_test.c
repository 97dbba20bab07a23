/* watch_stream_test.c - tests that watch events become database rows however
 * the stream is split, and that invalid streams are rejected. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "db/etcd/watch_stream.h"
#include "util/formats/protobuf.h"

struct taken {
	struct buf rows;                /* "5_0 key=value\n" */
	uint64_t cluster_id, revision;
	unsigned begins, wholes;
	bool full;
};

static int on_begin(void *arg, uint64_t cluster_id, uint64_t revision,
                    struct err *)
{
	struct taken *t = arg;

	t->begins++;
	t->cluster_id = cluster_id;
	t->revision = revision;
	return 0;
}

static int on_row(void *arg, const struct revision *r, const void *value,
                  size_t len, struct err *e)
{
	struct taken *t = arg;

	if (t->full)
		return err_set(e, ERR_SYS, "the disk is full");
	buf_printf(&t->rows, "%d_%d%s ", (int)r->main, (int)r->sub,
	           r->tombstone ? "t" : "");
	for (size_t i = 0; i < len; i++)
		buf_printf(&t->rows, "%02x", ((const unsigned char *)value)[i]);
	buf_puts(&t->rows, "\n");
	return 0;
}

static int on_whole(void *arg, struct err *)
{
	struct taken *t = arg;

	t->wholes++;
	buf_puts(&t->rows, ".\n");
	return 0;
}

struct watch {
	struct taken taken;
	struct watch_stream_sink sink;
	struct watch_stream s;
	struct buf b;                   /* the message being built */
	size_t piece;
	struct err e;
};

static void start(struct watch *w, uint64_t from)
{
	*w = (struct watch){ .b = BUF_INIT(1 << 20), .piece = SIZE_MAX,
		.taken.rows = BUF_INIT(1 << 20), .e = ERR_INIT };
	w->sink = (struct watch_stream_sink){ on_begin, on_row, on_whole,
	                                      &w->taken };
	watch_stream_init(&w->s, &w->sink, from);
}

static void stop(struct watch *w)
{
	watch_stream_clear(&w->s);
	buf_close(&w->b);
	buf_close(&w->taken.rows);
}

/* Send the current message in chunks and start the next one. */
static int send(struct watch *w)
{
	int rc = watch_stream_begin(&w->s, w->b.len, &w->e);

	for (size_t at = 0, n; rc == 0 && at < w->b.len; at += n) {
		n = w->b.len - at < w->piece ? w->b.len - at : w->piece;
		rc = watch_stream_bytes(&w->s, w->b.data + at, n, &w->e);
	}
	if (rc == 0)
		rc = watch_stream_end(&w->s, &w->e);
	buf_clear(&w->b);
	return rc;
}

static void put_header(struct watch *w, uint64_t revision)
{
	struct buf h = BUF_INIT(100);

	protobuf_put_u64(&h, 1, 77);
	protobuf_put_u64(&h, 2, 1);
	protobuf_put_u64(&h, 3, revision);
	protobuf_put_bytes(&w->b, 1, h.data, h.len);
	buf_close(&h);
}

static void put_event(struct watch *w, bool deleted, const char *key,
                      uint64_t revision)
{
	struct buf kv = BUF_INIT(1000), event = BUF_INIT(1000);

	protobuf_put_bytes(&kv, 1, key, strlen(key));
	if (!deleted)
		protobuf_put_u64(&kv, 2, revision);
	protobuf_put_u64(&kv, 3, revision);
	if (!deleted)
		protobuf_put_bytes(&kv, 5, "v", 1);
	if (deleted)
		protobuf_put_u64(&event, 1, 1);
	protobuf_put_bytes(&event, 2, kv.data, kv.len);
	protobuf_put_bytes(&w->b, 11, event.data, event.len);
	buf_close(&kv);
	buf_close(&event);
}

static int create(struct watch *w, uint64_t revision)
{
	put_header(w, revision);
	protobuf_put_u64(&w->b, 3, 1);
	return send(w);
}

static void events_become_rows_however_split(void **)
{
	struct watch w;

	for (size_t piece = 1; piece < 200; piece += piece < 40 ? 1 : 37) {
		start(&w, 0);
		w.piece = piece;
		assert_int_equal(create(&w, 4), 0);
		put_header(&w, 6);
		put_event(&w, false, "a", 5);
		put_event(&w, true, "b", 5);
		protobuf_put_u64(&w.b, 7, 1);   /* a fragment */
		assert_int_equal(send(&w), 0);
		assert_int_equal(w.taken.wholes, 0);
		put_header(&w, 6);
		put_event(&w, true, "c", 5);
		put_event(&w, false, "a", 6);
		protobuf_put_bytes(&w.b, 100, "later", 5);
		assert_int_equal(send(&w), 0);
		assert_string_equal(w.taken.rows.data,
		                    "5_0 0a016110051805" "2a0176\n"
		                    "5_1t 0a0162\n5_2t 0a0163\n"
		                    "6_0 0a016110061806" "2a0176\n.\n");
		assert_int_equal(w.taken.begins, 1);
		assert_int_equal(w.taken.cluster_id, 77);
		assert_int_equal(w.taken.revision, 4);
		stop(&w);
	}
}

static void a_missing_revision_is_noticed(void **)
{
	struct watch w;

	start(&w, 0);
	assert_int_equal(create(&w, 4), 0);
	put_event(&w, false, "a", 6);
	assert_int_equal(send(&w), -1);
	assert_int_equal(w.e.kind, ERR_CORRUPT);
	assert_string_equal(ERR_TEXT(&w.e),
	                    "watch: received revision 6, expected 5");
	assert_true(w.s.refused);
	stop(&w);

	start(&w, 3);
	assert_int_equal(create(&w, 9), 0);
	put_event(&w, false, "a", 3);
	put_event(&w, false, "a", 5);
	assert_int_equal(send(&w), -1);
	assert_int_equal(w.e.kind, ERR_CORRUPT);
	stop(&w);

	start(&w, 3);
	assert_int_equal(create(&w, 9), 0);
	put_event(&w, false, "a", 3);
	put_event(&w, false, "a", 4);
	put_event(&w, false, "b", 3);
	assert_int_equal(send(&w), -1);
	stop(&w);
}

static void classifies_cancellations(void **)
{
	static const struct {
		const char *reason, *told;
		uint64_t compacted;
		enum etcd_errors fault;
		enum err_kind kind;
	} cases[] = {
		{ "",
		  "watch: etcd has compacted the changes before revision 12",
		  12, ETCD_FAULT_COMPACTED, ERR_REFUSED },
		{ "rpc error: code = Unauthenticated desc = etcdserver: "
		  "invalid auth token",
		  "etcd cancelled the watch: etcdserver: invalid auth token",
		  0, ETCD_FAULT_BAD_TOKEN, ERR_USAGE },
		{ "etcdserver: permission denied",
		  "etcd cancelled the watch: etcdserver: permission denied",
		  0, ETCD_FAULT_DENIED,
		  ERR_REFUSED },
		{ "new words", "etcd cancelled the watch: new words", 0,
		  ETCD_ERRORS_NONE, ERR_REMOTE },
		{ "", "etcd cancelled the watch: no reason given", 0,
		  ETCD_ERRORS_NONE, ERR_REMOTE },
	};
	struct watch w;

	for (size_t i = 0; i < COUNT(cases); i++) {
		start(&w, 3);
		put_header(&w, 20);
		protobuf_put_u64(&w.b, 3, 1);
		protobuf_put_u64(&w.b, 4, 1);
		protobuf_put_u64(&w.b, 5, cases[i].compacted);
		protobuf_put_bytes(&w.b, 6, cases[i].reason,
		                   strlen(cases[i].reason));
		assert_int_equal(send(&w), -1);
		assert_int_equal(w.s.fault, cases[i].fault);
		assert_int_equal(w.e.kind, cases[i].kind);
		assert_int_equal(w.taken.begins, 0);
		assert_memory_equal(ERR_TEXT(&w.e), cases[i].told,
		                    strlen(cases[i].told));
		stop(&w);
	}
}

static void refuse(struct watch *w, const char *why)
{
	assert_int_equal(send(w), -1);
	assert_int_equal(w->e.kind, ERR_REMOTE);
	assert_string_equal(ERR_TEXT(&w->e), why);
	assert_null(w->taken.rows.data);
	stop(w);
}

static void rejects_malformed_messages(void **)
{
	const char *broken = "watch: malformed message";
	struct watch w;

	start(&w, 0);                   /* an event before the watch is
	                                 * created */
	put_event(&w, false, "a", 5);
	refuse(&w, broken);
	for (int i = 0; i < 8; i++) {
		start(&w, 0);
		assert_int_equal(create(&w, 4), 0);
		switch (i) {
		case 0:                 /* a truncated field */
			buf_append(&w.b, "\x5a\x05" "abc", 5);
			break;
		case 1:
			put_event(&w, false, "", 5);
			break;
		case 2:
			put_event(&w, false, "a", 0);
			break;
		case 3:
			put_event(&w, false, "a", UINT64_MAX);
			break;
		case 4:                 /* an unknown event type */
			protobuf_put_bytes(&w.b, 11,
			                   "\x08\x02\x12\x05\x0a\x01"
			                   "a"
			                   "\x18\x05",
			                   9);
			break;
		case 5:                 /* no KeyValue */
			protobuf_put_bytes(&w.b, 11, "\x08\x01", 2);
			break;
		case 6:
			protobuf_put_u64(&w.b, 11, 5);
			break;
		default:                /* an unterminated varint */
			buf_append(&w.b, "\xff\xff\xff\xff\xff\xff\xff\xff"
			           "\xff\xff\xff", 11);
		}
		refuse(&w, broken);
	}
}

static void sink_errors_are_passed_through(void **)
{
	struct watch w;

	start(&w, 0);
	assert_int_equal(create(&w, 4), 0);
	w.taken.full = true;
	put_event(&w, false, "a", 5);
	assert_int_equal(send(&w), -1);
	assert_string_equal(ERR_TEXT(&w.e), "the disk is full");
	assert_true(w.s.sink_failed && !w.s.refused);
	stop(&w);
}

/* A field can declare a length that exceeds the event limit. */
static void buffers_at_most_one_event(void **)
{
	static char piece[1 << 20];
	struct watch w;
	int rc, n = 0;

	start(&w, 0);
	assert_int_equal(create(&w, 4), 0);
	rc = watch_stream_begin(&w.s, WATCH_STREAM_MESSAGE_MAX, &w.e);
	assert_int_equal(rc, 0);
	assert_int_equal(watch_stream_bytes(&w.s, "\x5a\x80\x80\x80\x1f", 5,
	                                    &w.e), 0);
	while (watch_stream_bytes(&w.s, piece, sizeof(piece), &w.e) == 0)
		n++;
	assert_int_equal(n, WATCH_STREAM_EVENT_MAX / (1 << 20) - 1);
	stop(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(events_become_rows_however_split),
		cmocka_unit_test(a_missing_revision_is_noticed),
		cmocka_unit_test(classifies_cancellations),
		cmocka_unit_test(rejects_malformed_messages),
		cmocka_unit_test(sink_errors_are_passed_through),
		cmocka_unit_test(buffers_at_most_one_event),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
