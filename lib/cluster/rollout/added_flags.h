/* added_flags.h - flags that were added to a static pod by hand.
 *
 * Only `cluster up` removes them (session.removes_flags). Other commands do not
 * replace a pod because of them, and keep them if they replace it anyway. */
#pragma once

#include "cluster/plan/desired.h"
#include "cluster/session/session.h"

/* Prepare to replace the static pod on `h`. Copy `want` to `out`, add the flags
 * that are kept and the mounts that they need, and warn about the others. Call
 * added_flags_clear() even on failure. */
int added_flags_merge(const struct session *session, struct fleet_host *h,
                      const struct desired_container *want,
                      struct desired_container *out, struct err *e) MUST_USE;
/* Free the arguments and the binds, which are all that the copy owns. */
void added_flags_clear(struct desired_container *merged);
