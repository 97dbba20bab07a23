/* lease_queue.c - a queue of lease IDs, with a cache against repeated
 * requests. */
#include "snapshotd/capture/lease_queue.h"

#include "util/base/array.h"

static int by_id(const void *a, const void *b)
{
	const int64_t *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

static void remove_duplicates(struct lease_queue *l)
{
	size_t kept = 0;

	qsort(l->queue, l->count, sizeof(*l->queue), by_id);
	for (size_t i = 0; i < l->count; i++)
		if (kept == 0 || l->queue[kept - 1] != l->queue[i])
			l->queue[kept++] = l->queue[i];
	l->count = kept;
}

/* The queue grows only if at least half of its entries are distinct, so its
 * size depends on the number of leases and not on the number of puts. */
static int reserve(struct lease_queue *l, struct err *e)
{
	if (l->count < l->capacity)
		return 0;
	if (l->count > 0) {
		remove_duplicates(l);
		if (l->count < l->capacity / 2)
			return 0;
	}
	return ARRAY_RESERVE(l->queue, l->capacity, l->capacity, e);
}

int lease_queue_add(struct lease_queue *l, int64_t id, struct err *e)
{
	if (id == 0)
		return 0;
	if (reserve(l, e) < 0)
		return -1;
	l->queue[l->count++] = id;
	return 0;
}

int lease_queue_note_put(struct lease_queue *l, const struct record *r,
                         struct err *e)
{
	/* Mix all bits of the lease ID: the low ones are a counter, and the
	 * high ones a member ID. */
	uint64_t hash = (uint64_t)r->lease * 0x9e3779b97f4a7c15u;
	struct lease_queue_seen *seen =
		&l->cache[hash >> (64 - LEASE_QUEUE_CACHE_BITS)];
	bool maybe_reused = r->version == 1 && seen->deletes != l->deletes;

	if (r->lease == 0 || (seen->id == r->lease && !maybe_reused))
		return 0;
	*seen = (struct lease_queue_seen){ r->lease, l->deletes };
	return lease_queue_add(l, r->lease, e);
}

void lease_queue_note_delete(struct lease_queue *l)
{
	l->deletes++;
}

int64_t lease_queue_next(const struct lease_queue *l)
{
	return l->count > 0 ? l->queue[l->count - 1] : 0;
}

void lease_queue_done(struct lease_queue *l)
{
	l->count--;
}

void lease_queue_forget(struct lease_queue *l)
{
	(void)memset(l->cache, 0, sizeof(l->cache));
}

void lease_queue_close(struct lease_queue *l)
{
	free(l->queue);
	l->queue = NULL;
	l->count = l->capacity = 0;
}
