/* changelog_links.c - check that each change log reaches the next one. */
#include "backup/changelog/changelog_links.h"

#include "util/base/crc32c.h"

static uint32_t checksum(const struct changelog_index_file *f)
{
	const uint64_t facts[] = { f->size, f[1].head.after };

	return crc32c_update(crc32c_update(0, f->name, strlen(f->name)), facts,
	                     sizeof(facts));
}

static int by_value(const void *a, const void *b)
{
	const uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static bool is_known(const struct changelog_links *known, uint32_t sum)
{
	return known != NULL && bsearch(&sum, known->list, known->count,
	                                sizeof(sum), by_value) != NULL;
}

static void remember(struct changelog_links *known,
                     const struct changelog_index *l)
{
	size_t n = 0;

	/* The process may be killed while it writes to shared memory. */
	known->count = 0;
	for (const struct changelog_index_chain *c = l->chains;
	     c < l->chains + l->count; c++)
		for (size_t i = 0; i + 1 < c->count && n < CHANGELOG_LINKS_MAX;
		     i++)
			known->list[n++] = checksum(&l->files[c->first + i]);
	qsort(known->list, n, sizeof(known->list[0]), by_value);
	known->count = n;
}

void changelog_links_keep_heads(struct changelog_links *known,
                                const struct changelog_index *l,
                                const struct catalog_entry *base)
{
	size_t n = 0;

	known->head_count = 0;
	for (size_t i = 1; i < l->n_files && n < CHANGELOG_LINKS_MAX; i++) {
		const struct changelog_index_file *f = &l->files[i - 1];

		/* An earlier timeline may have higher revisions. */
		if (f[1].head.chain == f->head.chain &&
		    (f[1].head.after <= base->revision ||
		     f[1].head.time_ms / 1000 < base->taken))
			known->heads[n++] = (struct changelog_index_known){
				f->key, f->head,
			};
	}
	qsort(known->heads, n, sizeof(*known->heads), changelog_index_by_key);
	known->head_count = n;
}

int changelog_links_check(struct changelog_index *l,
                          struct changelog_links *known, struct err *e)
{
	bool is_broken = false;

	if (l->count == 0)
		return 0;
	for (const struct changelog_index_chain *c = l->chains;
	     c < l->chains + l->count; c++)
		for (size_t i = c->first; i + 1 < c->first + c->count; i++) {
			if (!is_known(known, checksum(&l->files[i])) &&
			    changelog_index_check_link(l, i, e) < 0)
				return -1;
			is_broken |= l->files[i].broken;
		}
	if (is_broken && changelog_index_relink(l, e) < 0)
		return -1;
	if (known != NULL)
		remember(known, l);
	return 0;
}
