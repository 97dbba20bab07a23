/* apply_create.h - carry out a plan.
 *
 * Objects are sent in create requests, which cannot overwrite anything, and are
 * then completed by apply_finish.h.  Only two kinds of other objects change: a
 * released volume loses the UID of its old claim, and the default
 * ServiceAccount of a restored namespace gets its settings.  No state is kept
 * between runs: a new plan contains exactly what an interrupted one did not
 * finish. */
#pragma once

#include "restore/apply/apply_plan.h"

/* Run the steps, print each change, and record each result in its step.
 * Temporary errors are retried as long as there is progress. Blocks. After a
 * caught signal, it returns and leaves the remaining steps pending. */
void apply_create_all(struct apply_plan *p, struct live_cluster *c);
