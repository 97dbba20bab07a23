/* spill_arena.c - appends values to a series of growing spill arrays. */
#include "db/mvcc/spill_arena.h"

enum { FIRST_CHUNK = 1 << 20 };

int spill_arena_copy(struct spill_arena *a, const void *data, size_t len,
                     const unsigned char **out, struct err *e)
{
	struct spill_array *chunk;

	if (a->count == 0 || len > a->chunks[a->count - 1].max - a->used) {
		const size_t size = ((size_t)FIRST_CHUNK << a->count) + len;

		if (a->count == SPILL_ARENA_CHUNKS)
			return err_nomem(e);
		a->used = 0;
		if (spill_array_open(&a->chunks[a->count++], size, e) < 0)
			return -1;
	}
	chunk = &a->chunks[a->count - 1];
	if (spill_array_grow(chunk, a->used + len, e) < 0)
		return -1;
	*out = memcpy((unsigned char *)chunk->at + a->used, data, len);
	a->used += len;
	return 0;
}

void spill_arena_close(struct spill_arena *a)
{
	while (a->count > 0)
		spill_array_close(&a->chunks[--a->count]);
}
