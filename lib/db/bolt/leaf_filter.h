/* leaf_filter.h - removes entries from a large bucket without copying the
 * bucket.
 *
 * Each leaf that loses entries is overwritten at its position, and a leaf that
 * loses all of them becomes free.  Only the branch pages are written again.
 * The database is inconsistent until the caller has finished the bulk load. */
#pragma once

#include "db/bolt/bulk_load.h"
#include "db/bolt/tree.h"

/* Bit i selects the entry at position i in key order. */
struct leaf_filter {
	const unsigned char *bits;
	uint64_t count;                 /* entries in the bucket */
};

static inline bool leaf_filter_keeps(const struct leaf_filter *f, uint64_t i)
{
	return i < f->count && (f->bits[i / 8] >> i % 8 & 1) != 0;
}

/* Fail with ERR_CORRUPT unless the bucket `b` had as many `entries` as `f`. */
int leaf_filter_check(const struct leaf_filter *f, const struct tree_bucket *b,
                      uint64_t entries, struct err *e) MUST_USE;
/* Add the leaves of `b` that keep an entry to the open bucket of `d`.  `b` must
 * not be an inline bucket. */
int leaf_filter_link(const struct leaf_filter *f, struct tree *t,
                     const struct tree_bucket *b, struct bulk_load *d,
                     struct err *e) MUST_USE;
/* Overwrite the leaves.  Call it after bulk_load_bucket_end(), because `d`
 * borrows their keys until then.  `b` cannot be read through `t` afterwards. */
int leaf_filter_apply(const struct leaf_filter *f, struct tree *t,
                      const struct tree_bucket *b, struct bulk_load *d,
                      struct err *e) MUST_USE;
