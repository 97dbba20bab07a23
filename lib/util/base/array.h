/* array.h - dynamic arrays, kept as a pointer, a count and a capacity. */
#pragma once

#include "util/base/err.h"

/* Ensure that `list` has space for one more item of `size` bytes, and return
 * the possibly reallocated array. When out of memory, return NULL and leave the
 * array unchanged. */
void *array_grow(void *list, size_t count, size_t *capacity, size_t size)
	MUST_USE;
/* Likewise, but update the pointer `list` itself.  Returns 0 or -1. */
#define ARRAY_RESERVE(list, count, capacity, e) \
	array_reserve(&(list), count, &(capacity), sizeof(*(list)), e)
int array_reserve(void *list_at, size_t count, size_t *capacity, size_t size,
                  struct err *e) MUST_USE;
/* Sort an array.  Unlike qsort(), this accepts the NULL of an empty one. */
#define ARRAY_SORT(list, count, compare) \
	((count) > 1 ? qsort(list, count, sizeof(*(list)), compare) : (void)0)
