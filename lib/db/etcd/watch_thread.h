/* watch_thread.h - runs a watch on all keys in a background thread.
 *
 * Rows are buffered until the caller takes them. A full buffer applies
 * backpressure to the watch, which does not block other etcd clients. */
#pragma once

#include "db/etcd/etcd_client.h"
#include "db/mvcc/revision.h"
#include "util/base/buf.h"
#include "util/base/err.h"

struct watch_thread;

/* A batch of watch events ("rows"; see watch_stream.h). Free it with
 * buf_close(&data). */
struct watch_thread_rows {
	struct buf data;
	size_t at;                      /* offset of the next row */
	uint64_t whole;                 /* the last complete revision */
	bool cut;                       /* a partial revision follows it */
};

struct watch_thread_row {
	struct revision revision;
	int64_t at_ms;                  /* arrival time, in Unix milliseconds */
	const void *value;
	size_t len;
};

/* Start watching from revision `from`, or from now if it is 0 (see
 * etcd_watch()). The thread has its own client, and ignores `o->stop`. On
 * success, call watch_thread_stop() afterwards. */
int watch_thread_start(struct watch_thread **out,
                       const struct etcd_client_options *o, size_t endpoint,
                       uint64_t from, struct err *e) MUST_USE;
/* Wait up to `ms` for etcd to confirm the watch, and get its cluster ID and
 * current revision. */
int watch_thread_begun(struct watch_thread *t, unsigned ms,
                       uint64_t *out_cluster, uint64_t *out_revision,
                       struct err *e) MUST_USE;
/* Wait up to `ms` until revision `until` is complete, the buffer is full, or
 * the watch has ended. */
void watch_thread_wait(struct watch_thread *t, uint64_t until, unsigned ms);
/* Buffer up to 64 MiB of rows until the next watch_thread_take(), so that etcd
 * builds up no backlog while the caller is busy. */
void watch_thread_hold(struct watch_thread *t);
/* Replace the contents of `r` with the buffered rows, if any. Fails once the
 * watch has ended and all rows were taken. ERR_REFUSED and ERR_CORRUPT mean
 * that a new watch cannot resume where this one ended. */
int watch_thread_take(struct watch_thread *t, struct watch_thread_rows *r,
                      struct err *e) MUST_USE;
/* Get the next row of a batch. Returns false at the end. */
bool watch_thread_next(struct watch_thread_rows *r,
                       struct watch_thread_row *out);
/* Stop the watch and free it. `t` may be NULL. */
void watch_thread_stop(struct watch_thread *t);
