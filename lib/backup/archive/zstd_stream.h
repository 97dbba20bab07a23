/* zstd_stream.h - write and read streams of zstd frames.
 *
 * The caller decides where frames end, and a reader can start at any frame.
 * Each frame has a content checksum. The window, which determines a reader's
 * memory use, is at most 2 MiB by default. Compression needs 2 to 6 MiB up to
 * level 6, 15 MiB at level 9 and 86 MiB at level 19. A worker thread adds
 * about 10 MiB. */
#pragma once

#include "util/base/err.h"

enum {
	ZSTD_STREAM_LEVEL_MIN = -50,    /* fastest */
	ZSTD_STREAM_LEVEL_MAX = 19,
};

struct zstd_stream_out;
struct zstd_stream_in;

/* Receives the compressed output. */
typedef int (*zstd_stream_put)(void *arg, const void *data, size_t len,
                               struct err *e);

/* `workers` may be 0.  On success free with zstd_stream_out_free(). */
int zstd_stream_out_new(struct zstd_stream_out **out, int level,
                        unsigned workers, zstd_stream_put put, void *arg,
                        struct err *e) MUST_USE;
int zstd_stream_out_write(struct zstd_stream_out *f, const void *data,
                          size_t len, struct err *e) MUST_USE;
/* Set the window to 2^`log` bytes, before the first write. A reader needs that
 * much memory. */
int zstd_stream_out_window(struct zstd_stream_out *f, int log, struct err *e)
	MUST_USE;
/* Flush all data written so far, without ending the frame. */
int zstd_stream_out_flush(struct zstd_stream_out *f, struct err *e) MUST_USE;
/* End and flush the frame. The next write starts a new one. */
int zstd_stream_out_cut(struct zstd_stream_out *f, struct err *e) MUST_USE;
void zstd_stream_out_free(struct zstd_stream_out *f);

/* Read frames from `len` bytes at `offset` of `fd`, or until the end of the
 * file. `fd` is borrowed. Skippable frames are ignored. */
int zstd_stream_in_new(struct zstd_stream_in **out, int fd, uint64_t offset,
                       uint64_t len, struct err *e) MUST_USE;
/* Like zstd_stream_in_new(), but `get` returns each block of the input, and
 * length 0 at its end. */
typedef int (*zstd_stream_get)(void *arg, const void **out_data,
                               size_t *out_len, struct err *e);
int zstd_stream_in_from(struct zstd_stream_in **out, zstd_stream_get get,
                        void *arg, struct err *e) MUST_USE;
/* Decompress into `to`, filling all `room` bytes unless the stream ends. Fails
 * with ERR_CORRUPT if the data is damaged or ends within a frame. */
int zstd_stream_in_fill(struct zstd_stream_in *f, void *to, size_t room,
                        size_t *out_len, struct err *e) MUST_USE;
/* Supply the next input from memory, which must stay valid until it has been
 * read. Use this with a reader created with length 0. Fails with ERR_CORRUPT if
 * the previous input still has unread content. */
int zstd_stream_in_feed(struct zstd_stream_in *f, const void *data, size_t len,
                        struct err *e) MUST_USE;
void zstd_stream_in_free(struct zstd_stream_in *f);
