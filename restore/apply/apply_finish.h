/* apply_finish.h - restore what a create request cannot set: an object's field
 * managers and owners, and the current revision of a StatefulSet. */
#ifndef RESTORE_APPLY_FINISH_H
#define RESTORE_APPLY_FINISH_H

#include "restore/apply/apply_plan.h"

/* Finish a step at once if it needs no other object.  `created` is the response
 * to its create request.  A failure is left to apply_finish_range(). */
void apply_finish_early(struct apply_step *s, struct live_cluster *c,
                        const struct json *created);
/* Finish the created steps in [from, to), and record each result in its step.
 * Blocks, and retries temporary errors. */
void apply_finish_range(struct apply_plan *p, struct live_cluster *c,
                        size_t from, size_t to);

#endif
