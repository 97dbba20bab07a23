/* snapshot_stream.h - parses and validates etcd's snapshot stream.
 *
 * As a grpc_frame_sink, it receives the messages of Maintenance/Snapshot in
 * chunks of any size. It passes the database image on without copying, and
 * stores the digest that follows. The stream is untrusted: every message must
 * agree with the announced size, no data may follow the digest, and a long run
 * of empty blobs is an error. The caller hashes the image and compares the
 * digest. */
#pragma once

#include "util/base/err.h"
#include "util/net/grpc_frame.h"

enum {
	SNAPSHOT_STREAM_DIGEST = 32,            /* SHA-256 */
	SNAPSHOT_STREAM_MESSAGE_MAX = 8 << 20,  /* etcd sends 32 KiB */
	SNAPSHOT_STREAM_EMPTY_MAX = 100,        /* consecutive empty blobs */
	SNAPSHOT_STREAM_VERSION_MAX = 32,
};

struct snapshot_stream_sink {
	/* Called once with the image size, before any data. May be NULL. */
	int (*size)(void *arg, uint64_t image_bytes, struct err *e);
	/* The next bytes of the image, in order. */
	int (*data)(void *arg, const void *data, size_t len, struct err *e);
	void *arg;
};

struct snapshot_stream {
	const struct snapshot_stream_sink *sink;
	uint64_t size;                  /* image size, valid if `sized` */
	uint64_t taken;                 /* image bytes delivered */
	unsigned char digest[SNAPSHOT_STREAM_DIGEST];
	size_t digest_len;              /* digest bytes received */
	char version[SNAPSHOT_STREAM_VERSION_MAX];      /* storage, "" <= 3.5 */
	unsigned empty;                 /* consecutive empty blobs */
	bool sized;
	/* Whether a failure came from the sink, or from an invalid stream. */
	bool sink_failed, refused;

	/* The message being read. */
	int state;
	unsigned field, shift;
	uint64_t varint, left;
	uint64_t remaining, blob_len;
	size_t version_len;
	bool has_blob;
};

void snapshot_stream_init(struct snapshot_stream *s,
                          const struct snapshot_stream_sink *sink);
/* The grpc_frame_sink callbacks; `arg` is the struct snapshot_stream. */
int snapshot_stream_begin(void *arg, size_t len, struct err *e) MUST_USE;
int snapshot_stream_bytes(void *arg, const void *data, size_t len,
                          struct err *e) MUST_USE;
int snapshot_stream_end(void *arg, struct err *e) MUST_USE;
/* Call after the end of the stream. Fails if the snapshot is incomplete. */
int snapshot_stream_finish(const struct snapshot_stream *s,
                           struct err *e) MUST_USE;
