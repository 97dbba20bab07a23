/* subset_summary.c - counts, hashes and lays out the buckets of a subset. */
#include "db/mvcc/subset_summary.h"

#include "db/bolt/bulk_load.h"
#include "util/base/crc32c.h"

struct summary {
	struct db_check_summary *sum;
	struct db_check_bucket *bucket;         /* the current one */
	struct bulk_load layout;
};

/* `crc` covers the key and the value. */
static int add_entry(struct summary *j, const void *key, size_t key_len,
                     size_t value_len, uint32_t crc, struct err *e)
{
	j->bucket->entries++;
	j->bucket->bytes += key_len + value_len;
	j->sum->entries++;
	j->sum->status_hash = crc32c_combine(j->sum->status_hash, crc,
	                                     key_len + value_len);
	return bulk_load_put(&j->layout, key, key_len, NULL, value_len, e);
}

static int add_rows(struct summary *j, const struct keyspace *rows,
                    struct err *e)
{
	for (size_t i = 0; i < rows->count; i++) {
		const struct keyspace_item *it = &rows->items[i];
		const struct keyspace_subset_original row =
			keyspace_subset_original(it);

		if (add_entry(j, it->record - REVISION_BYTES, REVISION_BYTES,
		              row.len, row.crc, e) < 0)
			return -1;
	}
	return 0;
}

static int add_entries(struct summary *j, const struct mem_bucket *b,
                       struct err *e)
{
	for (size_t i = 0; i < b->n; i++) {
		const struct mem_bucket_item *it = &b->items[i];
		const uint32_t crc =
			crc32c_update(0, it->key, it->key_len + it->value_len);

		if (add_entry(j, it->key, it->key_len, it->value_len, crc,
		              e) < 0)
			return -1;
	}
	return 0;
}

static int add_bucket(struct summary *j, const struct keyspace_subset *s,
                      const struct keyspace_subset_bucket *b, struct err *e)
{
	const size_t len = strlen(b->name);

	j->bucket = &j->sum->buckets[j->sum->n_buckets++];
	*j->bucket = (struct db_check_bucket){ .entries = 0 };
	(void)memcpy(j->bucket->name, b->name, sizeof(b->name));
	j->sum->status_hash = crc32c_update(j->sum->status_hash, b->name, len);
	if (bulk_load_bucket(&j->layout, b->name, len, 0, e) < 0 ||
	    add_entries(j, &b->entries, e) < 0)
		return -1;
	if (strcmp(b->name, "key") == 0 && add_rows(j, &s->rows, e) < 0)
		return -1;
	if (strcmp(b->name, "lease") == 0)
		j->sum->leases = b->entries.n;
	return bulk_load_bucket_end(&j->layout, e);
}

static int by_name(const void *a, const void *b)
{
	return strcmp(((const struct keyspace_subset_bucket *)a)->name,
	              ((const struct keyspace_subset_bucket *)b)->name);
}

int subset_summary_update(struct db_check_summary *sum,
                          struct keyspace_subset *s, uint32_t page_size,
                          unsigned fill, struct err *e)
{
	struct summary j = { .sum = sum, .layout = BULK_LOAD_INIT };
	struct meta m = { .pages = 0 };
	int rc = bulk_load_open(&j.layout, NULL, page_size, fill, 2, e);

	sum->n_buckets = 0;
	sum->entries = 0;
	sum->status_hash = 0;
	qsort(s->buckets, s->n_buckets, sizeof(*s->buckets), by_name);
	for (size_t i = 0; rc == 0 && i < s->n_buckets; i++)
		rc = add_bucket(&j, s, &s->buckets[i], e);
	if (rc == 0)
		rc = bulk_load_finish(&j.layout, sum->txid, 0, &m, e);
	bulk_load_close(&j.layout);
	sum->page_size = page_size;
	sum->pages = m.pages;
	sum->free_pages = 0;
	sum->revision = s->rows.revision;
	sum->compact_revision = s->rows.compact_revision;
	sum->scheduled_compact = s->rows.compact_revision;
	sum->rows.rows = sum->rows.live_keys = s->rows.count;
	sum->rows.tombstones = 0;
	return rc;
}
