/* read_ahead.h - produce blocks in a thread while the caller consumes them.
 *
 * Decompressing and hashing a database take about equally long, so running them
 * in parallel halves the time to verify a snapshot. The producer callback runs
 * only in that thread, between read_ahead_new() and read_ahead_free(). */
#pragma once

#include "util/base/digest.h"
#include "util/base/err.h"

enum { READ_AHEAD_BLOCK = 256 << 10, READ_AHEAD_BLOCKS = 16 };

struct read_ahead;

/* Write up to `room` bytes to `to`. Set *out_len to 0 at the end. */
typedef int (*read_ahead_make)(void *arg, void *to, size_t room,
                               size_t *out_len, struct err *e);

int read_ahead_new(struct read_ahead **out, read_ahead_make make, void *arg,
                   struct err *e) MUST_USE;
/* Return the next block, valid until the next call; length 0 at the end. A
 * producer error is returned after the blocks that preceded it. */
int read_ahead_next(struct read_ahead *a, const void **out_data,
                    size_t *out_len, struct err *e) MUST_USE;
/* Add bytes to `d`, in the order of the calls. If they are part of the current
 * block, they are hashed later, by whichever thread has less to do. Call
 * read_ahead_hash_wait() before using or closing `d`. */
void read_ahead_hash(struct read_ahead *a, struct digest *d, const void *data,
                     size_t len);
void read_ahead_hash_wait(struct read_ahead *a);
/* Stop the thread and free `a`, which may be NULL. */
void read_ahead_free(struct read_ahead *a);
