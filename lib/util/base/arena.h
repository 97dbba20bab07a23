/* arena.h - an arena allocator whose allocations are all freed at once.
 *
 * Start with a zeroed struct. arena_clear() wipes the memory before freeing it,
 * because it may hold secrets. Allocations return NULL when out of memory. */
#pragma once

#include "util/base/macro.h"

struct arena_chunk;
struct arena {
	struct arena_chunk *chunks;
};

void *arena_alloc(struct arena *a, size_t len);
/* Return a NUL-terminated copy of `len` bytes. */
char *arena_text(struct arena *a, const void *text, size_t len);
void arena_clear(struct arena *a);
