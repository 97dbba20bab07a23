/* buckets.h - etcd's small metadata buckets, and the revisions they record. */
#pragma once

#include "db/bolt/mem_bucket.h"
#include "db/bolt/tree.h"

/* Keys in the `meta` bucket. */
#define BUCKETS_INDEX "consistent_index"
#define BUCKETS_COMPACTED "finishedCompactRev"
#define BUCKETS_COMPACTING "scheduledCompactRev"
/* Lifeboat's record of the last restore, which etcd ignores. */
#define BUCKETS_FORK "lifeboatFork"

/* Add all entries of a bucket to `out`. A missing bucket counts as empty. */
int buckets_copy(struct tree *t, const char *name, struct mem_bucket *out,
                 struct err *e) MUST_USE;
/* Return the revision of the last compaction, finished or not, or 0 if none. */
uint64_t buckets_compacted(const struct mem_bucket *meta);
/* Does the bucket `auth` say that clients must log in? */
bool buckets_has_auth(const struct mem_bucket *auth);
/* Get the current revision: that of the last entry in the `key` bucket, or the
 * compaction revision in `meta` if that is higher. */
int buckets_revision(struct tree *t, const struct mem_bucket *meta,
                     uint64_t *out, struct err *e) MUST_USE;
