/* spill_list.c - grows an array in memory, and then in temporary files. */
#include "db/mvcc/spill_list.h"

#include "util/base/array.h"

static struct spill_array *new_spill(size_t bytes, struct err *e)
{
	struct spill_array *spill = malloc(sizeof(*spill));

	if (spill == NULL) {
		(void)err_nomem(e);
		return NULL;
	}
	if (spill_array_open(spill, bytes, e) == 0 &&
	    spill_array_grow(spill, bytes, e) == 0)
		return spill;
	spill_list_free(NULL, spill);
	return NULL;
}

void *spill_list_grow(void *list, size_t count, size_t *capacity, size_t size,
                      struct spill_array **spill, struct err *e)
{
	struct spill_array *larger;

	if (count < *capacity || 2 * count * size <= SPILL_LIST_IN_MEMORY) {
		list = array_grow(list, count, capacity, size);
		if (list == NULL)
			(void)err_nomem(e);
		return list;
	}
	larger = new_spill(2 * count * size, e);
	if (larger == NULL)
		return NULL;
	(void)memcpy(larger->at, list, count * size);
	spill_list_free(list, *spill);
	*spill = larger;
	*capacity = 2 * count;
	return larger->at;
}

void spill_list_free(void *list, struct spill_array *spill)
{
	if (spill == NULL) {
		free(list);
		return;
	}
	spill_array_close(spill);
	free(spill);
}
