/* apply_create.h - carry out a plan. This is the only module of `undelete` that
 * changes a cluster.
 *
 * Objects are only sent in create requests, which cannot overwrite anything.
 * The one exception removes the old claim's UID from a released volume, on the
 * condition that the volume still has it. No state is kept between runs: a new
 * plan contains exactly what an interrupted one did not finish. */
#ifndef RESTORE_APPLY_CREATE_H
#define RESTORE_APPLY_CREATE_H

#include "restore/apply/apply_plan.h"

/* Run the steps, print each change, and record each result in its step.
 * Temporary errors are retried as long as there is progress. Blocks. After a
 * caught signal, it returns and leaves the remaining steps pending. */
void apply_create_all(struct apply_plan *p, struct live_cluster *c);

#endif
