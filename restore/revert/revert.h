/* revert.h - undo changes to Kubernetes objects in a running cluster.
 *
 * Zero a plan, call revert_add() for each selection and then revert_run().
 * Always call revert_plan_clear().  Both functions block. */
#pragma once

#include "restore/objects/query_args.h"
#include "restore/revert/revert_plan.h"

/* Compare the selection of `q`, whose backups are located, with the cluster.
 * This changes nothing. */
int revert_add(struct revert_plan *p, struct query_args *q,
               struct err *e) MUST_USE;
/* Check and print the plan.  With --apply, ask for confirmation and carry it
 * out.  A conflict fails with ERR_REFUSED before the first write. */
int revert_run(struct revert_plan *p, struct err *e) MUST_USE;
