/* skipped_objects.h - the objects that `revert` leaves alone, although the API
 * server would accept their old version.  Nothing here does I/O. */
#pragma once

#include "restore/revert/revert_plan.h"

/* Is the object, by its key alone, state that Kubernetes maintains? */
bool skipped_objects_is_state(const struct resource_key *n);
/* Return why the step must not be written, or NULL.  It needs `s->before` and
 * `s->live`. */
const char *skipped_objects_reason(const struct revert_step *s,
                                   const struct resource_key *n);
