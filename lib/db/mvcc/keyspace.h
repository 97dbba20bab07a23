/* keyspace.h - a view of the keys of an etcd database at one revision.
 *
 * Opening it reads the `key` bucket once. The view takes 24 bytes per matching
 * row, and up to 32 more while it is being opened, spilled to a file if large.
 * Keys and values are not copied. */
#pragma once

#include "db/bolt/tree.h"
#include "db/mvcc/record.h"
#include "db/mvcc/revision.h"
#include "db/mvcc/spill_array.h"

enum keyspace_keep {
	KEYSPACE_DROP,
	KEYSPACE_KEY,                   /* keep the row with an empty value */
	KEYSPACE_MARKED_KEY,            /* the same, and set `marked` */
	KEYSPACE_ROW,
};

/* Selects the rows that a query needs, so that the others need not be stored
 * (keyspace_subset.h). It is an optimisation: a view may have other rows too.
 * KEYSPACE_DROP must depend only on the key, because the older rows of a key
 * would otherwise replace the dropped ones. */
struct keyspace_filter {
	enum keyspace_keep (*keep)(const void *arg, const struct record *r);
	const void *arg;
};

struct keyspace_options {
	uint64_t revision;              /* 0 means the newest */
	const char *prefix;             /* key prefix; NULL means all keys */
	bool unsorted;                  /* keep revision order, which is
	                                 * faster */
	struct keyspace_filter filter;  /* optional; see database_open() */
};

struct keyspace_item {
	const unsigned char *record;    /* in the mapping */
	uint32_t len;
	uint32_t tombstone : 1;
	uint32_t marked : 1;            /* by a filter, which saw the value */
	uint32_t omitted : 30;          /* value bytes that a filter removed */
	uint64_t part;                  /* key fingerprint or sort key */
};

struct keyspace_row {
	struct revision at;
	const unsigned char *key, *record;
	size_t key_len;
	uint32_t len;                   /* of the record */
};

struct keyspace {
	struct keyspace_item *items;
	size_t count;
	uint64_t revision;              /* the revision of this view */
	int64_t compact_revision;       /* -1 if never compacted */
	struct spill_array bulk;        /* holds the items */
};
#define KEYSPACE_INIT { .items = NULL, .bulk = SPILL_ARRAY_INIT }

/* Open a view of `t`, which must stay open. Fails with ERR_REFUSED if the
 * revision is compacted or in the future. Call keyspace_close() afterwards,
 * even on failure. */
int keyspace_open(struct keyspace *v, struct tree *t,
                  const struct keyspace_options *o, struct err *e) MUST_USE;
/* Like keyspace_open(), but for `rows`, which are in revision order, and each
 * stored after its revision as in a page. */
int keyspace_open_rows(struct keyspace *v, const struct keyspace *rows,
                       const struct keyspace_options *o, struct err *e)
	MUST_USE;
/* Pass all rows of `t`, including superseded ones and tombstones, to `take` in
 * revision order. */
typedef int (*keyspace_row_fn)(void *arg, const struct keyspace_row *row,
                               struct err *e);
int keyspace_each(struct tree *t, keyspace_row_fn take, void *arg,
                  struct err *e) MUST_USE;
/* Decode an item whose record is stored after its revision. */
struct keyspace_row keyspace_item_row(const struct keyspace_item *it);
/* Decode a row of the `key` bucket. Fails with ERR_CORRUPT if it is invalid. */
int keyspace_row(struct keyspace_row *out, const struct page_item *it,
                 struct err *e) MUST_USE;
/* Create an empty list with capacity for `most_rows` items. */
int keyspace_create(struct keyspace *v, size_t most_rows, struct err *e)
	MUST_USE;
int keyspace_append(struct keyspace *v, const struct keyspace_item *it,
                    struct err *e) MUST_USE;
/* Append a row with the fingerprint of its key. */
int keyspace_add(struct keyspace *v, const struct keyspace_row *row,
                 uint64_t seed, struct err *e) MUST_USE;
/* Keep only the newest row of each key, and drop it too if it is a tombstone.
 * The items must be in revision order, with the key's fingerprint in `part`. */
int keyspace_newest(struct keyspace *v, struct err *e) MUST_USE;
/* Decode item `i`. */
void keyspace_get(const struct keyspace *v, size_t i, struct record *out);
/* Return the index of the first key that is greater than or equal to `key`, or
 * v->count. The view must be sorted. */
size_t keyspace_from(const struct keyspace *v, const void *key, size_t len);
/* Return the index of `key`, or v->count if it does not exist. */
size_t keyspace_find(const struct keyspace *v, const void *key, size_t len);
/* Remove the rows that two unsorted views have in common. Snapshots of one
 * cluster share most rows, in the same order. */
void keyspace_drop_same(struct keyspace *a, struct keyspace *b);
void keyspace_close(struct keyspace *v);
