/* spill_array.h - an array that can be larger than the available memory.
 *
 * A small array uses plain memory. A large one uses a mapped temporary file,
 * which the kernel writes out under memory pressure, such as in a container
 * with a memory limit. Its first bytes are plain memory too, so nothing is
 * written if little of it is used. The array never moves when it grows. */
#pragma once

#include "util/files/tempfile.h"

enum {
	SPILL_ARRAY_IN_MEMORY = 8 << 20,        /* size of a small array */
	SPILL_ARRAY_HEAD = 2 << 20,     /* plain memory in a large one */
};

struct spill_array {
	void *at;
	size_t len, max;                /* current and maximum size in bytes */
	struct tempfile file;
};
#define SPILL_ARRAY_INIT { .at = NULL, .file = TEMPFILE_INIT }

/* Create an array that can grow to `max` bytes. Call spill_array_close()
 * afterwards, even on failure. */
int spill_array_open(struct spill_array *b, size_t max, struct err *e) MUST_USE;
/* Like spill_array_open(), with up to `head` bytes in plain memory. */
int spill_array_open_head(struct spill_array *b, size_t max, size_t head,
                          struct err *e) MUST_USE;
/* Grow the array to at least `len` bytes, zero-filled. Fails with ERR_SYS if
 * the disk is full. */
int spill_array_grow(struct spill_array *b, size_t len, struct err *e)
	MUST_USE;
void spill_array_close(struct spill_array *b);
