/* keyspace_subset.h - copies of the rows that a filter selects from a database
 * that is read as a stream.
 *
 * Pages arrive in file order, and a free page looks like one in use. The check
 * (db_check.h) therefore offers every row, and keyspace_subset_finish() picks
 * those that the tree walk reached. The rows of a change log can then be
 * applied: call keyspace_subset_resume(), keyspace_subset_apply() for each row,
 * and keyspace_subset_compact(). */
#pragma once

#include "db/bolt/mem_bucket.h"
#include "db/mvcc/db_check.h"
#include "db/mvcc/keyspace.h"

/* Records, each stored after its revision as in a page. */
struct keyspace_subset_text {
	struct spill_array bytes;
	size_t used;
};

struct keyspace_subset_bucket {
	char name[DB_CHECK_NAME_MAX + 1];
	struct mem_bucket entries;      /* empty for the bucket `key` */
};

struct keyspace_subset {
	struct keyspace_filter filter;
	/* Also keep what subset_summary.h needs: the other buckets, and the
	 * checksums of the rows. The filter must not drop any key. */
	bool summarizes;
	struct keyspace_subset_bucket buckets[DB_CHECK_BUCKETS_MAX];
	size_t n_buckets;
	size_t memory_bytes;            /* records beyond this are spilled */
	uint64_t seed;                  /* of the fingerprints */
	/* The selected rows in file order; `part` is the row's number. */
	struct keyspace offered;
	/* The result, for keyspace_open_rows(). */
	struct keyspace rows;
	struct keyspace_subset_text base, logged;
	size_t compact_at;              /* value of logged.used that triggers
	                                 * the next compaction */
	struct buf key_only;            /* a record without its value */
};
#define KEYSPACE_SUBSET_INIT { \
	.offered = KEYSPACE_INIT, .rows = KEYSPACE_INIT, \
	.base.bytes = SPILL_ARRAY_INIT, .logged.bytes = SPILL_ARRAY_INIT, \
	.key_only = BUF_INIT(PAGE_STREAM_RUN_MAX) }

/* Start collecting the rows of `check`, which is open and has not been fed.
 * `s->filter` must be set. Call keyspace_subset_close() even on failure. */
int keyspace_subset_open(struct keyspace_subset *s, struct db_check *check,
                         struct err *e) MUST_USE;
/* For the check: offer the entry `it`, decoded as `at` and `r`, which gets
 * `number` in the row index. */
int keyspace_subset_offer(struct keyspace_subset *s, uint32_t number,
                          const struct revision *at, const struct record *r,
                          const struct page_item *it, struct err *e) MUST_USE;
/* Find or add the copy of a bucket. Returns NULL with `e` set on failure. */
struct mem_bucket *keyspace_subset_bucket(struct keyspace_subset *s,
                                          const char *name, struct err *e);
/* Fill `s->rows`, after `check` has finished without findings. */
int keyspace_subset_finish(struct keyspace_subset *s,
                           const struct db_check *check, struct err *e)
	MUST_USE;

/* Make `revision` the newest and the compact revision, remove any rows after
 * it, and reserve space for `most_rows` more with `most_bytes` of records. */
int keyspace_subset_resume(struct keyspace_subset *s, uint64_t revision,
                           size_t most_rows, size_t most_bytes, struct err *e)
	MUST_USE;
/* Append the next row in revision order, if the filter selects it. `r` is
 * decoded from `data`. Superseded rows are removed periodically. */
int keyspace_subset_apply(struct keyspace_subset *s, const struct revision *at,
                          const struct record *r, const void *data, size_t len,
                          struct err *e) MUST_USE;
/* Remove all superseded rows and tombstones. */
int keyspace_subset_compact(struct keyspace_subset *s, struct err *e) MUST_USE;

/* With `summarizes`, describe a row as it was before the filter. */
struct keyspace_subset_original {
	uint32_t len;                   /* of the record */
	uint32_t crc;                   /* CRC32C of the revision and record */
};
struct keyspace_subset_original keyspace_subset_original(
	const struct keyspace_item *it);
void keyspace_subset_close(struct keyspace_subset *s);
