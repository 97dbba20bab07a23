/* etcd_test.c - tests the snapshot stream and etcd error classification. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>

#include "db/etcd/etcd_client.h"
#include "db/etcd/etcd_errors.h"
#include "db/etcd/snapshot_stream.h"
#include "util/base/buf.h"

/* ---- snapshot_stream ---- */

struct taken {
	uint64_t size;
	unsigned sizes;
	struct buf data;
};

static int on_size(void *arg, uint64_t size, struct err *)
{
	struct taken *t = arg;

	assert_int_equal(t->data.len, 0);
	t->size = size;
	t->sizes++;
	return 0;
}

static int on_data(void *arg, const void *data, size_t len, struct err *)
{
	struct taken *t = arg;

	assert_true(len > 0);
	assert_int_equal(t->sizes, 1);
	buf_append(&t->data, data, len);
	return 0;
}

static void varint(struct buf *b, uint64_t v)
{
	unsigned char c;

	do {
		c = (unsigned char)((v & 0x7f) | (v > 0x7f ? 0x80 : 0));
		buf_append(b, &c, 1);
		v >>= 7;
	} while (v > 0);
}

/* Build a message as etcd 3.6 writes it, with unknown fields if `strange`. */
static void message(struct buf *b, uint64_t remaining, const void *blob,
		    size_t len, bool strange)
{
	buf_clear(b);
	if (strange) {
		buf_append(b, "\x0a\x02\x08\x01", 4); /* header */
		buf_append(b,
			   "\x7d"
			   "abcd",
			   5); /* 15, fixed32 */
		buf_append(b,
			   "\x79"
			   "abcdefgh",
			   9); /* 15, fixed64 */
		buf_append(b, "\x78\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
			   11);                  /* 15, varint */
		buf_append(b, "\x7a\x03xyz", 5); /* 15, bytes */
	}
	if (remaining > 0) {
		buf_append(b, "\x10", 1);
		varint(b, remaining);
	}
	if (len > 0) {
		buf_append(b, "\x1a", 1);
		varint(b, len);
		buf_append(b, blob, len);
	}
	buf_append(b,
		   "\x22\x05"
		   "3.6.0",
		   7);
}

static int feed(struct snapshot_stream *s, const struct buf *b, size_t piece,
		struct err *e)
{
	if (snapshot_stream_begin(s, b->len, e) < 0)
		return -1;
	for (size_t at = 0; at < b->len; at += piece)
		if (snapshot_stream_bytes(
			    s, b->data + at,
			    b->len - at < piece ? b->len - at : piece, e) < 0)
			return -1;
	return snapshot_stream_end(s, e);
}

static char image[2048], digest[SNAPSHOT_STREAM_DIGEST];

struct test_stream {
	struct taken taken;
	struct snapshot_stream_sink sink;
	struct snapshot_stream s;
	struct buf b;
	struct err e;
};

static void start(struct test_stream *t)
{
	*t = (struct test_stream){.b = BUF_INIT(1 << 20)};
	t->taken.data = (struct buf)BUF_INIT(1 << 20);
	t->sink = (struct snapshot_stream_sink){on_size, on_data, &t->taken};
	snapshot_stream_init(&t->s, &t->sink);
	for (size_t i = 0; i < sizeof(image); i++)
		image[i] = (char)(i * 31 % 251);
	(void)memset(digest, 0xd1, sizeof(digest));
}

static int send(struct test_stream *t, uint64_t remaining, const void *blob,
		size_t len)
{
	message(&t->b, remaining, blob, len, false);
	return feed(&t->s, &t->b, SIZE_MAX / 2, &t->e);
}

static void stop(struct test_stream *t)
{
	buf_close(&t->b);
	buf_close(&t->taken.data);
}

static void snapshots_arrive_whole_however_split(void **)
{
	struct test_stream t;

	for (size_t piece = 1; piece < 1100; piece += piece < 40 ? 1 : 97) {
		start(&t);
		message(&t.b, 1048, image, 1000, true);
		assert_int_equal(feed(&t.s, &t.b, piece, &t.e), 0);
		message(&t.b, 1048, "", 0, false);
		assert_int_equal(feed(&t.s, &t.b, piece, &t.e), 0);
		message(&t.b, 0, image + 1000, 1048, true);
		assert_int_equal(feed(&t.s, &t.b, piece, &t.e), 0);
		assert_int_equal(snapshot_stream_finish(&t.s, &t.e), -1);
		message(&t.b, 0, digest, sizeof(digest), false);
		assert_int_equal(feed(&t.s, &t.b, piece, &t.e), 0);
		assert_int_equal(snapshot_stream_finish(&t.s, &t.e), 0);
		assert_int_equal(t.taken.size, sizeof(image));
		assert_int_equal(t.taken.data.len, sizeof(image));
		assert_memory_equal(t.taken.data.data, image, sizeof(image));
		assert_memory_equal(t.s.digest, digest, sizeof(digest));
		assert_string_equal(t.s.version, "3.6.0");
		stop(&t);
	}
}

static void blobs_are_not_copied(void **)
{
	struct test_stream t;

	start(&t);
	message(&t.b, 0, image, 1024, false);
	/* One input chunk yields one output chunk. */
	assert_int_equal(feed(&t.s, &t.b, t.b.len, &t.e), 0);
	assert_int_equal(t.taken.data.len, 1024);
	stop(&t);
}

static void rejects_an_inconsistent_size(void **)
{
	struct test_stream t;

	start(&t);
	assert_int_equal(send(&t, 1024, image, 1024), 0);
	assert_int_equal(send(&t, 100, image, 512), -1);
	assert_string_equal(ERR_TEXT(&t.e),
			    "snapshot: the server reports 100 remaining bytes, "
			    "but 512 of 2048 remain");
	assert_int_equal(t.e.kind, ERR_REMOTE);
	stop(&t);
	start(&t);
	assert_int_equal(send(&t, 1024, image, 1000), -1);
	assert_string_equal(ERR_TEXT(&t.e),
	                    "snapshot: the server announced 1000 + "
	                    "1024 bytes, which is not a valid database size");
	assert_int_equal(t.taken.data.len, 0);
	stop(&t);
	start(&t);
	assert_int_equal(send(&t, UINT64_MAX - 511, image, 1024), -1);
	stop(&t);
	start(&t);
	assert_int_equal(send(&t, 0, "", 0), -1);
	assert_string_equal(ERR_TEXT(&t.e),
	                    "snapshot: the server announced 0 + 0 "
	                    "bytes, which is not a valid database size");
	stop(&t);
}

static void rejects_excess_data(void **)
{
	struct test_stream t;

	start(&t);
	assert_int_equal(send(&t, 512, image, 512), 0);
	assert_int_equal(send(&t, 0, image, 544), -1);
	assert_string_equal(ERR_TEXT(&t.e),
			    "snapshot: the server sent more than the 1024 "
			    "bytes it announced");
	assert_int_equal(t.taken.data.len, 512);
	stop(&t);
	start(&t);
	assert_int_equal(send(&t, 0, image, 512), 0);
	assert_int_equal(send(&t, 0, digest, 32), 0);
	assert_int_equal(send(&t, 0, "x", 1), -1);
	stop(&t);
	start(&t);
	assert_int_equal(send(&t, 0, image, 512), 0);
	assert_int_equal(send(&t, 0, image, 33), -1);
	stop(&t);
}

static void rejects_a_truncated_stream(void **)
{
	struct test_stream t;

	start(&t);
	assert_int_equal(snapshot_stream_finish(&t.s, &t.e), -1);
	assert_string_equal(ERR_TEXT(&t.e),
	                    "snapshot: the server sent nothing");
	assert_int_equal(send(&t, 1024, image, 1024), 0);
	assert_int_equal(snapshot_stream_finish(&t.s, &t.e), -1);
	assert_string_equal(ERR_TEXT(&t.e),
			    "snapshot: the stream ended after 1024 of 2048 "
			    "bytes");
	assert_int_equal(send(&t, 0, image + 1024, 1024), 0);
	assert_int_equal(snapshot_stream_finish(&t.s, &t.e), -1);
	assert_string_equal(ERR_TEXT(&t.e),
	                    "snapshot: the stream ended without a digest");
	assert_int_equal(send(&t, 0, digest, 31), 0);
	assert_int_equal(snapshot_stream_finish(&t.s, &t.e), -1);
	assert_int_equal(send(&t, 0, digest, 1), 0);
	assert_int_equal(snapshot_stream_finish(&t.s, &t.e), 0);
	stop(&t);
}

static void rejects_endless_empty_messages(void **)
{
	struct test_stream t;

	start(&t);
	assert_int_equal(send(&t, 512, image, 1024), 0);
	for (int i = 0; i < SNAPSHOT_STREAM_EMPTY_MAX; i++)
		assert_int_equal(send(&t, 512, "", 0), 0);
	assert_int_equal(send(&t, 512, "", 0), -1);
	assert_string_equal(ERR_TEXT(&t.e),
			    "snapshot: the server sent only empty messages "
			    "after 1024 of 1536 bytes");
	stop(&t);
}

static void rejects_malformed_messages(void **)
{
	static const struct {
		const char *bytes;
		size_t len;
	} bad[] = {
		{"\x10", 1}, /* no value */
		{"\x1a\x05"
		 "ab",
		 4},             /* truncated */
		{"\x13", 1},     /* a group */
		{"\x18\x01", 2}, /* blob as a number */
		{"\x00\x00", 2}, /* field 0 */
		{"\x10\xff\xff\xff\xff\xff\xff\xff\xff\xff\x02", 11},
		{"\x0a\xff\xff\xff\xff\xff\xff\xff\xff\x7f", 10},
		{"\x10\x80\x04\x1a\x01x\x1a\x01y", 9}, /* two blobs */
	};
	struct test_stream t;

	for (size_t i = 0; i < COUNT(bad); i++) {
		start(&t);
		buf_append(&t.b, bad[i].bytes, bad[i].len);
		assert_int_equal(feed(&t.s, &t.b, 1, &t.e), -1);
		assert_int_equal(t.e.kind, ERR_REMOTE);
		stop(&t);
	}
}

/* ---- faults ---- */

static void classifies_errors_by_message(void **)
{
	struct err e = ERR_INIT;

	assert_int_equal(
		etcd_errors_of("etcdserver: mvcc: required revision has "
			       "been compacted"),
		ETCD_FAULT_COMPACTED);
	assert_int_equal(etcd_errors_of("auth: user name is empty"),
			 ETCD_FAULT_NO_USER);
	assert_int_equal(etcd_errors_of("etcdserver: user name is empty"),
			 ETCD_FAULT_NO_USER);
	assert_int_equal(
		etcd_errors_of("etcdserver: can only promote a learner "
	                       "member which is in sync with leader"),
		ETCD_FAULT_LEARNER_BEHIND);
	assert_int_equal(
		etcd_errors_of("etcdserver: can only promote a learner "
	                       "member"),
		ETCD_FAULT_NOT_A_LEARNER);
	assert_int_equal(etcd_errors_of("something new"), ETCD_ERRORS_NONE);
	assert_int_equal(etcd_errors_of(""), ETCD_ERRORS_NONE);
	(void)err_set(&e, ERR_REMOTE, "x: auth: permission denied");
	etcd_errors_refine(etcd_errors_of(ERR_TEXT(&e)), &e);
	assert_int_equal(e.kind, ERR_REFUSED);
	assert_string_equal(ERR_TEXT(&e),
			    "x: auth: permission denied\nhint: snapshots and "
			    "hashes require a user with the root role");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(snapshots_arrive_whole_however_split),
		cmocka_unit_test(blobs_are_not_copied),
		cmocka_unit_test(rejects_an_inconsistent_size),
		cmocka_unit_test(rejects_excess_data),
		cmocka_unit_test(rejects_a_truncated_stream),
		cmocka_unit_test(rejects_endless_empty_messages),
		cmocka_unit_test(rejects_malformed_messages),
		cmocka_unit_test(classifies_errors_by_message),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
