/* node_history.h - select the node files of an earlier time.  All functions
 * require node_backups_list(). */
#pragma once

#include "cluster/rebuild/node_backups.h"

/* A limit of 0 is none.  With both, the time applies only to the snapshots at
 * that revision, which stands still once an edit has stopped the API. */
struct node_history_target {
	uint64_t revision;
	int64_t until_ms;
};

/* After node_backups_read(): return the settings of b->nodes to that time, or
 * fail with ERR_MISSING.  The certificates stay the newest, for the workers. */
int node_history_rewind(struct node_backups *b,
                        const struct node_history_target *t,
                        struct err *e) MUST_USE;
/* Get the time of the snapshot file `name`, or fail with ERR_MISSING. */
int node_history_target_of(const struct node_backups *b, const char *name,
                           struct node_history_target *out,
                           struct err *e) MUST_USE;
bool node_history_has_host(const struct node_backups *b,
                           const struct node_plan *p);
/* Set p->from to the host's own files, or fail with ERR_MISSING. */
int node_history_find(struct node_backups *b,
                      const struct node_history_target *t, struct node_plan *p,
                      struct err *e) MUST_USE;
