/* array.c - growth of dynamic arrays. */
#include "util/base/array.h"

void *array_grow(void *list, size_t count, size_t *capacity, size_t size)
{
	size_t new_capacity = *capacity == 0 ? 16 : 2 * *capacity;
	void *grown;

	if (count < *capacity)
		return list;
	grown = realloc(list, new_capacity * size);
	if (grown != NULL)
		*capacity = new_capacity;
	return grown;
}

int array_reserve(void *list_at, size_t count, size_t *capacity, size_t size,
                  struct err *e)
{
	void *list;

	/* The caller's pointer has another type, so it must be copied. */
	(void)memcpy(&list, list_at, sizeof(list));
	list = array_grow(list, count, capacity, size);
	if (list == NULL)
		return err_nomem(e);
	(void)memcpy(list_at, &list, sizeof(list));
	return 0;
}
