/* spill_arena.h - copies of values that may not fit in memory.
 *
 * The copies are stored in spill arrays, never move, and are freed together. */
#pragma once

#include "db/mvcc/spill_array.h"

enum { SPILL_ARENA_CHUNKS = 24 };       /* each is twice as large as the last */

struct spill_arena {
	struct spill_array chunks[SPILL_ARENA_CHUNKS];
	unsigned count;
	size_t used;                    /* bytes of the last chunk */
};
#define SPILL_ARENA_INIT { .count = 0 }

int spill_arena_copy(struct spill_arena *a, const void *data, size_t len,
                     const unsigned char **out, struct err *e) MUST_USE;
void spill_arena_close(struct spill_arena *a);
