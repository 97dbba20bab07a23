/* etcd_compaction.h - the hashes that members cache for recent compactions.
 *
 * etcd 3.5.5 and later hash all keys while compacting, and cache the hashes of
 * the last ten compactions until a restart. Reading a cached hash is free. If
 * the hash of the newest compaction is not cached, the member computes it and
 * blocks its clients meanwhile. For an older compaction it only reports that
 * the revision is compacted. Therefore the hash of the newest compaction is
 * never requested. */
#pragma once

#include "db/etcd/etcd_client.h"

enum { ETCD_COMPACTION_KEPT = 10 };

struct etcd_compaction {
	int64_t revision;               /* the compaction revision */
	int64_t before;                 /* the previous one; <= 0 if none */
	uint32_t hash;                  /* HashKV for that range */
};

/* Return whether this etcd version caches compaction hashes. */
bool etcd_compaction_is_cached(const char *version);
/* Return whether the cached hashes are always correct. Up to 3.5.9, they are
 * wrong if the server was restarted during the previous compaction. */
bool etcd_compaction_is_reliable(const char *version);
/* Get the revision of the member's last compaction, or 0 if there was none.
 * `since` is an earlier result or 0. If there has been no compaction since
 * then, the call costs one small read. */
int etcd_compaction_last(struct etcd_client *c, size_t endpoint, int64_t since,
                         int64_t *out, struct err *e) MUST_USE;
/* Get the revision of the compaction that preceded the one at revision `last`,
 * as Kubernetes recorded it in compact_rev_key, or 0 if it is unknown. */
int etcd_compaction_before(struct etcd_client *c, size_t endpoint, int64_t last,
                           int64_t *out, struct err *e) MUST_USE;
/* Get the member's cached hashes for the compaction at `from` and earlier ones,
 * newest first. Returns none if `from` is its newest compaction. `out` has
 * ETCD_COMPACTION_KEPT entries. */
int etcd_compaction_read(struct etcd_client *c, size_t endpoint, int64_t from,
                         struct etcd_compaction *out, size_t *out_n,
                         struct err *e) MUST_USE;
