/* keyspace_sort.c - a cache-friendly radix quicksort for etcd keys. */
#include "db/mvcc/keyspace_sort.h"

#include "db/bolt/page.h"

/* The keys of a cluster share long prefixes, and each comparison that reads
 * them causes a cache miss. So each step copies the next few key bytes into the
 * items and sorts by those, and the next step sorts the groups that were
 * equal. */

enum {
	STEP = 7,                       /* key bytes compared per step */
	STEPS = 40,                     /* after these, compare whole keys */
};

/* Return a sort key: seven key bytes, followed by the remaining length capped
 * at eight. A key that ends here thus sorts before all longer ones. */
static uint64_t part(const struct keyspace_item *i, size_t at)
{
	const unsigned char *key;
	size_t len, left;
	uint64_t v = 0;

	(void)record_key(i->record, i->len, &key, &len);
	left = len > at ? len - at : 0;
	for (size_t k = 0; k < STEP; k++)
		v = v << 8 | (k < left ? key[at + k] : 0);
	return v << 8 | (left > STEP ? STEP + 1 : left);
}

static bool has_more(const struct keyspace_item *i)
{
	return (i->part & 0xff) > STEP;
}

static void swap(struct keyspace_item *a, struct keyspace_item *b)
{
	const struct keyspace_item kept = *a;

	*a = *b;
	*b = kept;
}

/* Quicksort in place, because qsort() may double the memory use. Pivots are
 * pseudo-random, so a crafted file cannot force the worst case. */
static void sort_parts(struct keyspace_item *items, size_t n, uint64_t *random)
{
	while (n > 1) {
		size_t low = 0, i = 0, high = n;
		uint64_t pivot;

		*random = *random * UINT64_C(6364136223846793005) + 1;
		pivot = items[(*random >> 32) % n].part;
		while (i < high)
			if (items[i].part < pivot)
				swap(&items[low++], &items[i++]);
			else if (items[i].part > pivot)
				swap(&items[i], &items[--high]);
			else
				i++;
		/* Recurse into the smaller part, to limit the depth to log
		 * n. */
		if (low < n - high) {
			sort_parts(items, low, random);
			items += high;
			n -= high;
		} else {
			sort_parts(items + high, n - high, random);
			n = low;
		}
	}
}

static int by_key(const void *a, const void *b)
{
	const struct keyspace_item *x = a, *y = b;
	const unsigned char *p, *q;
	size_t n, m;

	(void)record_key(x->record, x->len, &p, &n);
	(void)record_key(y->record, y->len, &q, &m);
	return page_key_cmp(p, n, q, m);
}

/* Sort by the key bytes at offset `at`. Returns false if these are equal in all
 * items and the keys continue. */
static bool sort_step(struct keyspace_item *items, size_t n, size_t at)
{
	uint64_t random = (uintptr_t)items;
	bool differ = false;

	for (size_t i = 0; i < n; i++) {
		keyspace_prefetch(items, i, n);
		items[i].part = part(&items[i], at);
		differ = differ || items[i].part != items[0].part;
	}
	if (!differ && has_more(&items[0]))
		return false;
	sort_parts(items, n, &random);
	return true;
}

static void sort_from(struct keyspace_item *items, size_t n, unsigned step)
{
	size_t end;

	while (step < STEPS && !sort_step(items, n, (size_t)step * STEP))
		step++;
	if (step == STEPS) {
		qsort(items, n, sizeof(*items), by_key);
		return;
	}
	for (size_t i = 0; i < n; i = end) {
		for (end = i + 1; end < n; end++)
			if (items[end].part != items[i].part)
				break;
		if (end - i > 1 && has_more(&items[i]))
			sort_from(items + i, end - i, step + 1);
	}
}

void keyspace_sort(struct keyspace_item *items, size_t n)
{
	if (n > 1)
		sort_from(items, n, 0);
}
