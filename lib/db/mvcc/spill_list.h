/* spill_list.h - dynamic arrays that move to a spill array when they are large.
 *
 * As in array.h, an array is a pointer, a count and a capacity.  It also has a
 * pointer to its spill array, which is NULL while it is in plain memory. */
#pragma once

#include "db/mvcc/spill_array.h"

enum { SPILL_LIST_IN_MEMORY = 24 << 20 };       /* bytes */

/* Like array_grow(), but a failure sets `e`, since the disk may be full. */
void *spill_list_grow(void *list, size_t count, size_t *capacity, size_t size,
                      struct spill_array **spill, struct err *e) MUST_USE;
void spill_list_free(void *list, struct spill_array *spill);
