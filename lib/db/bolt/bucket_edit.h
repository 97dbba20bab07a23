/* bucket_edit.h - modifies a few buckets of a bbolt database, either in place
 * or while rewriting it.
 *
 * A patch replaces the entire contents of small buckets, and may append one
 * entry to a large bucket and remove others from it. An in-place edit appends
 * the changed pages and commits them with new meta pages. Unless it removes
 * entries, its cost is independent of the database size. A rewrite defragments
 * the database in one sequential pass.
 *
 * Neither an edit nor a rewrite is crash-safe. Use them only on a file that is
 * still under a temporary name, and discard that file after a crash. */
#pragma once

#include "db/bolt/leaf_filter.h"

struct bucket_edit_bucket {
	const char *name;
	const struct mem_bucket *content;
};

struct bucket_edit {
	const struct bucket_edit_bucket *replace;
	size_t n_replace;
	const char *append_to;          /* bucket to append to, or NULL */
	const unsigned char *key, *value;
	size_t key_len, value_len;
	const struct leaf_filter *filter;       /* its entries to keep; NULL:
	                                         * all */
};

/* Apply the patch to the database that `t` maps. `out` is the same file,
 * positioned after its last page. Fails with ERR_CORRUPT unless the appended
 * entry's key sorts after all existing keys. */
int bucket_edit_in_place(const struct bucket_edit *p, struct tree *t,
                         struct outfile *out, struct meta *out_meta,
                         struct err *e) MUST_USE;
/* Write the patched database to the empty file `out`, pages filled to `fill`
 * percent. */
int bucket_edit_rewrite(const struct bucket_edit *p, struct tree *t,
                        unsigned fill, struct outfile *out,
                        struct meta *out_meta, struct err *e) MUST_USE;
