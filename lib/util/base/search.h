/* search.h - binary search in a sorted array. */
#pragma once

#include "util/base/macro.h"

typedef bool (*search_before_fn)(const void *item, const void *key);

/* Return the position of the first item that is not before `key`, or `count` if
 * there is none.  Each item has `size` bytes. */
static inline size_t search_lower_bound(const void *list, size_t count,
                                        size_t size, const void *key,
                                        search_before_fn is_before)
{
	size_t low = 0, high = count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (is_before((const char *)list + middle * size, key))
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}
