/* consistency_deferred.h - run the consistency check after a snapshot was
 * taken, using the members' compaction hashes (etcd_compaction.h).
 *
 * If etcd compacts after the snapshot, at a revision that the snapshot
 * contains, each member hashes rows that are also in the snapshot. Writes
 * between that revision and the snapshot's revision are not compared. */
#pragma once

#include "backup/catalog/consistency_pending.h"
#include "backup/catalog/sidecar.h"
#include "db/etcd/etcd_compaction.h"
#include "db/etcd/etcd_discovery.h"

struct consistency_deferred_member {
	char name[64];
	char version[ETCD_MAINTENANCE_VERSION_MAX];
	char why[200];                  /* why it was unreachable, or "" */
	int64_t revision;               /* 0 if it was unreachable */
	struct etcd_compaction kept[ETCD_COMPACTION_KEPT];
	size_t count;
};

/* The compaction hashes of all voting members. */
struct consistency_deferred {
	uint64_t cluster_id;
	int64_t from;                   /* the requested compact revision */
	struct consistency_deferred_member members[ETCD_DISCOVERY_MEMBERS];
	size_t count;
};

/* Fetch the hashes of the compaction at `from`, which must not be the latest,
 * and of earlier ones. For a member that does not respond, `why` is set. */
int consistency_deferred_ask(const struct etcd_client_options *o, int64_t from,
                             struct consistency_deferred *out, struct err *e)
	MUST_USE;

enum consistency_deferred_state {
	/* Wait for another compaction. The text in `out` gives the reason or is
	 * empty. A quorum may already confirm the snapshot. */
	CONSISTENCY_DEFERRED_WAITS,
	CONSISTENCY_DEFERRED_FOUND,     /* `out` is the final result */
};

/* Evaluate the hashes for one snapshot. `rows` loads its rows on demand. */
int consistency_deferred_judge(const struct consistency_deferred *l,
                               const struct consistency_pending *p,
                               int (*rows)(void *arg, struct row_index *out,
                                           struct err *e),
                               void *arg,
                               enum consistency_deferred_state *out_state,
                               struct sidecar_finding *out, struct err *e)
	MUST_USE;
