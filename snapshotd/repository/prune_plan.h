/* prune_plan.h - decide which snapshots in a store have expired, and delete
 * them.
 *
 * All automatic deletion of snapshots goes through this module. It applies the
 * rules (retention.h) to this node's timeline (prune_scope.h), at a time that
 * does not depend on one clock. */
#pragma once

#include "backup/retention/prune_scope.h"
#include "backup/retention/retention.h"
#include "snapshotd/conf/settings.h"

enum { PRUNE_PLAN_WINDOW_S = 24 * 3600 };
/* After a normal prune, so many more with `lacks_space` can free space. */
enum { PRUNE_PLAN_PASSES = 2 };

struct prune_plan {
	struct prune_scope scope;
	struct retention_entry *entries;        /* oldest first */
	size_t count;
	struct retention_sum sum;
	int64_t now;                            /* the confirmed time */
	int64_t pause_s;                        /* see retention_clock */
	bool shortens_window;
};
#define PRUNE_PLAN_INIT { .scope = PRUNE_SCOPE_INIT }

struct prune_plan_input {
	const struct settings *settings;
	const struct retention_rules *rules;
	const struct catalog *list, *local;     /* as in prune_scope */
	int64_t now;                            /* 0: read the clock */
	bool trusts_clock;                      /* it needs no confirmation */
	/* Also delete what no rule requires: extra snapshots or, if there
	 * are none, the default recovery window beyond PRUNE_PLAN_WINDOW_S.
	 * Plan a second time if space is still short afterwards. */
	bool lacks_space;
};

/* The plan borrows the catalogs. Call prune_plan_clear() even on failure. */
int prune_plan_make(struct prune_plan *out, const struct prune_plan_input *in,
                    struct err *e) MUST_USE;
/* Return true if the local snapshot `en`, which the destination's listing
 * `stored` lacks, should be uploaded. The plan must cover both. */
bool prune_plan_wants_copy(const struct prune_plan *plan,
                           const struct catalog *stored,
                           const struct catalog_entry *en);
/* Return true if such a snapshot, which was once in the destination, may have
 * been pruned by another node. It then does not count as lost. */
bool prune_plan_was_pruned(const struct prune_plan *plan,
                           const struct catalog *stored,
                           const struct catalog_entry *en);
/* Delete the snapshots that the plan does not keep, oldest first, and add their
 * number to `*removed`. Continues after an error that concerns only one file,
 * and returns the first. */
int prune_plan_apply(const struct prune_plan *plan, struct store *store,
                     uint64_t *removed, struct err *e) MUST_USE;
void prune_plan_clear(struct prune_plan *plan);
