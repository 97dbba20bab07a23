/* buf.h - a growable byte buffer with a fixed maximum size.
 *
 * A failed append leaves the buffer unchanged, later appends do nothing, and
 * buf_check() reports the failure. `data` is NULL until the first append and
 * NUL-terminated afterwards; `len` excludes the NUL. */
#pragma once

#include "util/base/err.h"

struct buf {
	char *data;
	size_t len, cap, max;
	bool failed;            /* over `max`, or out of memory */
};
#define BUF_INIT(maximum) { .max = (maximum) }

/* Size limits for external input, in bytes. */
enum {
	BUF_MAX_LINE = 4096,            /* a message, a name, a header line */
	BUF_MAX_TEXT = 1 << 20,         /* program output or a manifest */
	BUF_MAX_RPC = 16 << 20,         /* one unary gRPC response */
	BUF_MAX_CONFIG = 4 << 20,       /* a configuration file */
	BUF_MAX_STATE = 64 << 20,       /* a cluster state file in an archive */
};

void buf_append(struct buf *b, const void *data, size_t len);
void buf_puts(struct buf *b, const char *s);
__attribute__((format(printf, 2, 3)))
void buf_printf(struct buf *b, const char *fmt, ...);
/* buf_append() in the form of a data callback; `b` is the struct buf. */
int buf_collect(void *b, const void *data, size_t len, struct err *e) MUST_USE;
/* Reserve `len` more bytes and return a pointer to them, or NULL. The caller
 * adds the number of bytes it wrote to b->len. */
void *buf_reserve(struct buf *b, size_t len);
/* Return -1 if an append has failed since the last clear, otherwise 0. */
int buf_check(const struct buf *b, struct err *e) MUST_USE;
/* Return the contents, or "" before the first append. */
static inline const char *buf_text(const struct buf *b)
{
	return b->data == NULL ? "" : b->data;
}
/* Empty the buffer, but keep its memory. */
void buf_clear(struct buf *b);
/* Free the memory; the buffer may be used again. */
void buf_close(struct buf *b);
