/* bulk_load.h - writes bbolt trees from sorted entries in one sequential pass.
 *
 * Pages are appended to an outfile as they fill up. Children are written before
 * their parent, so nothing is written twice except the two meta pages at the
 * end. Every branch has at least two children. Small buckets are stored inline,
 * and large values use overflow pages. As in etcd, the freelist is not
 * persisted.
 *
 * On an empty file this produces a defragmented database. Started after the
 * pages of an existing database, it appends new trees (see bucket_edit.h).
 *
 * Memory use is one page per level. Keys and values are not copied, so they
 * must remain valid until bulk_load_bucket_end() or bulk_load_finish(). */
#pragma once

#include "db/bolt/mem_bucket.h"
#include "db/bolt/meta.h"
#include "db/bolt/page.h"
#include "util/base/err.h"
#include "util/files/outfile.h"

enum {
	BULK_LOAD_LEVELS = 48,
	/* Above this size, a leaf with one large entry does not take a
	 * second. */
	BULK_LOAD_RUN_MAX = 1 << 20,
};

struct bulk_load_element {
	const unsigned char *key, *value;
	uint32_t key_len, value_len;    /* branch elements have no value */
	uint64_t child;
	bool is_bucket;
};

static inline struct bulk_load_element
bulk_load_element_of(const struct page_item *it)
{
	return (struct bulk_load_element){
		.key = it->key, .key_len = it->key_len, .value = it->value,
		.value_len = it->value_len, .is_bucket = it->is_bucket,
	};
}

struct bulk_load_level {
	struct bulk_load_element *items;
	size_t n, cap;
	uint64_t size;                  /* size of the resulting page */
};

struct bulk_load {
	struct outfile *out;            /* borrowed */
	size_t page_size, limit;        /* `limit`: bytes to fill per page */
	uint64_t next;                  /* ID of the next page */
	struct mem_bucket top;          /* bucket headers */
	struct bulk_load_level levels[BULK_LOAD_LEVELS];
	unsigned height;                /* levels in use */
	const char *bucket;             /* name of the open bucket */
	size_t bucket_len;
	uint64_t sequence;
};
#define BULK_LOAD_INIT { .next = 0 }

/* Start writing at page `first`, where `out` must be positioned. If `first` is
 * 2, `out` must be at offset 0, and space for the meta pages is reserved.
 * `fill` is the fill percentage, from 50 to 100. Call bulk_load_close()
 * afterwards. If `out` is NULL, the pages are only counted, and values may be
 * NULL. */
int bulk_load_open(struct bulk_load *d, struct outfile *out, uint32_t page_size,
                   unsigned fill, uint64_t first, struct err *e) MUST_USE;
/* Start a bucket. `name` is borrowed until bulk_load_bucket_end(). */
int bulk_load_bucket(struct bulk_load *d, const void *name, size_t len,
                     uint64_t sequence, struct err *e) MUST_USE;
/* Add an entry. Fails with ERR_CORRUPT unless keys are strictly ascending. */
int bulk_load_put(struct bulk_load *d, const void *key, size_t key_len,
                  const void *value, size_t value_len, struct err *e) MUST_USE;
/* Add the existing leaf `page`, whose first entry is `first`.  Add all such
 * leaves in key order, and then at least one entry with bulk_load_put(). */
int bulk_load_link(struct bulk_load *d, const struct bulk_load_element *first,
                   uint64_t page, struct err *e) MUST_USE;
int bulk_load_bucket_end(struct bulk_load *d, struct err *e) MUST_USE;
/* Write a whole bucket with the sequence 0. */
int bulk_load_copy(struct bulk_load *d, const char *name,
                   const struct mem_bucket *entries, struct err *e) MUST_USE;
/* Add an existing bucket by copying its header and any inline page. */
int bulk_load_adopt(struct bulk_load *d, const void *name, size_t len,
                    const void *header, size_t header_len, struct err *e)
	MUST_USE;
/* Write the root bucket, then both meta pages with transaction IDs after
 * `txid`. The caller syncs the file before it publishes it. */
int bulk_load_finish(struct bulk_load *d, uint64_t txid, uint64_t sequence,
                     struct meta *out_meta, struct err *e) MUST_USE;
void bulk_load_close(struct bulk_load *d);

/* Append one page with exactly these `n` elements, and return its ID in
 * *out_page. */
int bulk_load_page(struct bulk_load *d, bool leaf,
                   const struct bulk_load_element *items, size_t n,
                   uint64_t *out_page, struct err *e) MUST_USE;
/* Replace the existing leaf `old` with a subset of its entries.  Overflow pages
 * that it no longer needs become free. */
int bulk_load_overwrite(struct bulk_load *d, const struct page *old,
                        const struct bulk_load_element *items, size_t n,
                        struct err *e) MUST_USE;
/* Return the size of a page with these elements, including its header. */
uint64_t bulk_load_size(bool leaf, const struct bulk_load_element *items,
                        size_t n);
