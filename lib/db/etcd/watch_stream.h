/* watch_stream.h - parses and validates the stream of a watch on all keys.
 *
 * As a grpc_frame_sink, it receives the messages of Watch/Watch in chunks of
 * any size, and delivers each event as a "row": the entry that etcd stores for
 * it in the `key` bucket of its database. It buffers at most one event, however
 * long the message is. In a watch on all keys every revision has at least one
 * event, so a missing revision is detected and is an error. */
#pragma once

#include "db/etcd/etcd_errors.h"
#include "db/mvcc/revision.h"
#include "util/base/buf.h"
#include "util/base/err.h"

enum {
	/* etcd's own limit.  Messages are streamed, never held in memory. */
	WATCH_STREAM_MESSAGE_MAX = INT32_MAX,
	WATCH_STREAM_EVENT_MAX = 16 << 20,      /* etcd's default: 1.5 MiB */
};

struct watch_stream_sink {
	/* Called once before the first row, with etcd's current revision. */
	int (*begin)(void *arg, uint64_t cluster_id, uint64_t revision,
	             struct err *e);
	/* The next row of the `key` bucket. `value` is valid during the
	 * call. */
	int (*row)(void *arg, const struct revision *r, const void *value,
	           size_t len, struct err *e);
	/* Called when all rows of the latest revision have been delivered. */
	int (*whole)(void *arg, struct err *e);
	void *arg;
};

struct watch_stream {
	const struct watch_stream_sink *sink;
	uint64_t next;                  /* the next revision */
	uint64_t main, sub;             /* of the last row; 0: none yet */
	enum etcd_errors fault;         /* why etcd cancelled the watch */
	bool begun;
	bool sink_failed;               /* a sink callback returned an error */
	bool refused;                   /* the stream failed, not the sink */

	/* The message being read. */
	struct buf held;                /* an incomplete field */
	uint64_t cluster_id, revision;  /* from its header */
	uint64_t compacted;
	bool created, cancel, fragment, rows;
	char reason[200];
};

/* Prepare for a watch from revision `from`, or from now if it is 0. Call
 * watch_stream_clear() afterwards. */
void watch_stream_init(struct watch_stream *s,
                       const struct watch_stream_sink *sink, uint64_t from);
void watch_stream_clear(struct watch_stream *s);
/* The grpc_frame_sink callbacks; `arg` is the struct watch_stream. */
int watch_stream_begin(void *arg, size_t len, struct err *e) MUST_USE;
int watch_stream_bytes(void *arg, const void *data, size_t len,
                       struct err *e) MUST_USE;
int watch_stream_end(void *arg, struct err *e) MUST_USE;
