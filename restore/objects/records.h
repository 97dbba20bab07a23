/* records.h - compare and look up records by their keys. */
#pragma once

#include "db/bolt/page.h"
#include "db/mvcc/keyspace.h"

/* Order two records, or structs that begin with one, as tsearch() needs. */
static inline int records_compare(const void *a, const void *b)
{
	const struct record *x = a, *y = b;

	return page_key_cmp(x->key, x->key_len, y->key, y->key_len);
}

static inline struct record records_at(const struct keyspace *v, size_t i)
{
	struct record r;

	keyspace_get(v, i, &r);
	return r;
}

/* Find a key in the sorted view `v`.  If it is absent, `out` is unchanged. */
static inline bool records_find(const struct keyspace *v, const void *key,
                                size_t len, struct record *out)
{
	const size_t at = keyspace_find(v, key, len);

	if (at < v->count)
		keyspace_get(v, at, out);
	return at < v->count;
}
