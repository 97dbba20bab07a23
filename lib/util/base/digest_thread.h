/* digest_thread.h - SHA-256 computed in a background thread.
 *
 * Hashing is the slowest step of the data path, and its result is not needed
 * until the end.
 *
 * Call digest_thread_start(), digest_thread_update() for all bytes in order,
 * then digest_thread_finish(). digest_thread_close() may be called at any point
 * and abandons an unfinished digest. */
#pragma once

#include <pthread.h>

#include "util/base/digest.h"

enum { DIGEST_THREAD_BLOCK = 256 << 10, DIGEST_THREAD_BLOCKS = 32 };

struct digest_thread {
	unsigned char *blocks;          /* copies of the caller's input */
	pthread_t thread;
	bool running;
	pthread_mutex_t lock;           /* protects the fields below */
	pthread_cond_t moved;
	/* The queue. An entry points either to a copy in `blocks`, or to the
	 * caller's own memory (see `stable` below), which may have any
	 * length. */
	struct {
		const unsigned char *at;
		size_t len;
	} todo[DIGEST_THREAD_BLOCKS];
	unsigned long given, digested;  /* counts of queue entries */
	bool ended, dropped;
	struct digest digest;           /* owned by the running thread */
};
#define DIGEST_THREAD_INIT { .blocks = NULL, .digest = DIGEST_INIT, \
	.lock = PTHREAD_MUTEX_INITIALIZER, .moved = PTHREAD_COND_INITIALIZER }

int digest_thread_start(struct digest_thread *b, struct err *e) MUST_USE;
/* Like digest_thread_start(), but if the caller's `busy_cpus` threads already
 * occupy every CPU, hash in the calling thread, which needs no copies. */
int digest_thread_start_spare(struct digest_thread *b, unsigned busy_cpus,
                              struct err *e) MUST_USE;
/* Queue the next bytes. With `stable`, the caller promises not to change them
 * until the digest is finished, so they are not copied. Otherwise they are
 * copied, and the call blocks if the thread falls too far behind. */
void digest_thread_update(struct digest_thread *b, const void *data, size_t len,
                          bool stable);
/* Wait for the thread and write the digest of all input. */
int digest_thread_finish(struct digest_thread *b, unsigned char out[DIGEST_LEN],
                         struct err *e) MUST_USE;
/* Wait for the thread and return its unfinished digest, which the caller may
 * use until digest_thread_close(). */
struct digest *digest_thread_take(struct digest_thread *b);
void digest_thread_close(struct digest_thread *b);
