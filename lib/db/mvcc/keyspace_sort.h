/* keyspace_sort.h - sorts the items of a view by their keys, which are
 * unique. */
#pragma once

#include "db/mvcc/keyspace.h"

void keyspace_sort(struct keyspace_item *items, size_t n);

/* Prefetch an upcoming record while item `i` is being processed. Records are
 * scattered across the file, so cache misses would otherwise dominate. */
static inline void keyspace_prefetch(const struct keyspace_item *items,
                                     size_t i, size_t n)
{
	enum { AHEAD = 16 };

	if (n > AHEAD && i < n - AHEAD) {
		const struct keyspace_item *next = &items[i + AHEAD];

		__builtin_prefetch(next->record);
		__builtin_prefetch(next->record + next->len);
	}
}
