/* tally.c - count objects and sum their sizes by name. */
#include "backup/query/tally.h"

#include "util/base/array.h"
#include "util/base/search.h"

static bool is_before(const void *item, const void *name)
{
	return strcmp(((const struct tally_one *)item)->name, name) < 0;
}

/* Return the index of `name`, or the index at which to insert it. */
static size_t find(const struct tally *t, const char *name, bool *found)
{
	const size_t at = search_lower_bound(t->list, t->count,
	                                     sizeof(*t->list), name, is_before);

	*found = at < t->count && strcmp(t->list[at].name, name) == 0;
	return at;
}

static int insert(struct tally *t, size_t at, const char *name, struct err *e)
{
	char *copy;

	if (ARRAY_RESERVE(t->list, t->count, t->capacity, e) < 0)
		return -1;
	copy = strdup(name);
	if (copy == NULL)
		return err_nomem(e);
	(void)memmove(&t->list[at + 1], &t->list[at],
	              (t->count++ - at) * sizeof(*t->list));
	t->list[at] = (struct tally_one){ .name = copy };
	return 0;
}

int tally_add(struct tally *t, const char *name, uint64_t bytes, struct err *e)
{
	bool found;
	size_t at = find(t, name, &found);

	if (!found && insert(t, at, name, e) < 0)
		return -1;
	t->list[at].count++;
	t->list[at].bytes += bytes;
	return 0;
}

const struct tally_one *tally_find(const struct tally *t, const char *name)
{
	bool found;
	size_t at = find(t, name, &found);

	return found ? &t->list[at] : NULL;
}

static int by_bytes(const void *a, const void *b)
{
	const struct tally_one *x = a, *y = b;

	if (x->bytes != y->bytes)
		return x->bytes < y->bytes ? 1 : -1;
	return strcmp(x->name, y->name);
}

void tally_sort(struct tally *t)
{
	ARRAY_SORT(t->list, t->count, by_bytes);
}

void tally_clear(struct tally *t)
{
	for (size_t i = 0; i < t->count; i++)
		free(t->list[i].name);
	free(t->list);
	*t = (struct tally)TALLY_INIT;
}
