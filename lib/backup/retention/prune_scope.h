/* prune_scope.h - which files in a store belong to this node's etcd.
 *
 * A cluster ID does not answer that: nodes that are reinstalled with the same
 * addresses get the ID of the cluster that was lost. The store's own catalog is
 * therefore grouped into timelines, and the snapshot directory only selects one
 * of them. A file is outside the scope whenever the evidence is in doubt. */
#pragma once

#include "backup/catalog/catalog.h"

/* Two of the results of prune_scope_exemption(). */
#define PRUNE_SCOPE_BEFORE_RESTORE "from before a restore"
#define PRUNE_SCOPE_OTHER_CLUSTER "from another cluster or timeline"

enum prune_scope_owner {
	PRUNE_SCOPE_OWN,                /* the timeline that etcd is on */
	PRUNE_SCOPE_ANCESTOR,           /* see lineage_may_expire() */
	PRUNE_SCOPE_OTHER,              /* another cluster, or a lost one */
};

struct prune_scope {
	const struct catalog *list;     /* of the store */
	const struct catalog *local;    /* NULL in the snapshot directory */
	struct timelines timelines;     /* one item for each entry of `list` */
	uint64_t cluster_id;            /* of this node; 0: unknown */
	/* This node's newest snapshot in `list` and its timeline, or NULL. */
	const struct catalog_entry *anchor;
	const struct timelines_one *own;
	/* The range of entries in which `own` is certainly unbroken. */
	size_t first, end;
	/* Other snapshots have the same cluster ID and no restore marker. */
	bool shares_id;
};
#define PRUNE_SCOPE_INIT { .timelines = TIMELINES_INIT }

/* Both catalogs are borrowed. If `local` has no snapshot, as on a workstation,
 * the scope is the newest timeline of the store's only cluster. Call
 * prune_scope_clear() even on failure. */
int prune_scope_find(struct prune_scope *out, const struct catalog *list,
                     const struct catalog *local, struct err *e) MUST_USE;
void prune_scope_clear(struct prune_scope *s);
/* Return true if etcd has restarted empty, and has neither been restored nor
 * had the loss accepted. */
bool prune_scope_is_lost(const struct prune_scope *s);

/* The following functions describe entry `i` of the list. */
enum prune_scope_owner prune_scope_owner(const struct prune_scope *s, size_t i);
/* Return why the snapshot is outside the scope, or NULL. */
const char *prune_scope_exemption(const struct prune_scope *s, size_t i);
/* Return why the retention rules do not apply to the snapshot, or NULL. */
const char *prune_scope_reason(const struct prune_scope *s, size_t i,
                               bool deletes_named);
/* Return the released wording of a reason, for the JSON field "spared". */
const char *prune_scope_spared(const char *reason);
