/* apply.h - `undelete --apply`: create the missing objects in a running
 * cluster. */
#pragma once

#include "restore/apply/live_cluster.h"
#include "restore/conf/undo_flags.h"
#include "restore/deletions/deleted_state.h"

/* Check the options and, with --apply, connect to the cluster. Call it before
 * the snapshot is read, so that a wrong kubeconfig fails at once. `c` must be
 * zeroed; call live_cluster_close() even on failure. */
int apply_connect(struct live_cluster *c, const struct undo_flags *s,
                  struct err *e) MUST_USE;
/* Ask whether to apply the plan that was printed.  Blocks, and fails with
 * ERR_REFUSED unless the user agrees. */
int apply_confirm(struct err *e) MUST_USE;
/* Compare the open snapshot of `m` with the cluster, show the plan, ask for
 * confirmation, create the objects and print a summary. Blocks. Fails unless
 * every missing object was restored. `found` is zeroed unless the snapshot is
 * the result of a search. */
int apply_run(struct live_cluster *c, struct deleted_objects *m,
              const struct deleted_state *found, struct err *e) MUST_USE;
