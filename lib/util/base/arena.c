/* arena.c - an arena allocator built from a list of chunks. */
#include "util/base/arena.h"

enum { CHUNK = 16 << 10 };

struct arena_chunk {
	struct arena_chunk *next;
	size_t used, size;
	alignas(max_align_t) char bytes[];
};

void *arena_alloc(struct arena *a, size_t len)
{
	const size_t align = alignof(max_align_t);
	struct arena_chunk *k = a->chunks;
	void *p;

	len = (len + align - 1) / align * align;
	if (k == NULL || k->size - k->used < len) {
		size_t size = len > CHUNK ? len : CHUNK;

		k = malloc(sizeof(*k) + size);
		if (k == NULL)
			return NULL;
		k->next = a->chunks;
		k->used = 0;
		k->size = size;
		a->chunks = k;
	}
	p = k->bytes + k->used;
	k->used += len;
	return p;
}

char *arena_text(struct arena *a, const void *text, size_t len)
{
	char *p = arena_alloc(a, len + 1);

	if (p == NULL)
		return NULL;
	(void)memcpy(p, text, len);
	p[len] = '\0';
	return p;
}

void arena_clear(struct arena *a)
{
	struct arena_chunk *k, *next;

	for (k = a->chunks; k != NULL; k = next) {
		next = k->next;
		explicit_bzero(k->bytes, k->used);
		free(k);
	}
	a->chunks = NULL;
}
