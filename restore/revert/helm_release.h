/* helm_release.h - objects that belong to a Helm release.
 *
 * Helm computes the next upgrade from its own record of the release, which only
 * `helm rollback` can correct. */
#pragma once

#include "restore/objects/helm_record.h"
#include "restore/revert/revert_source.h"

/* If the step's release has had a new revision during the period,
 * advise a rollback, and skip the step unless it is named.  Blocks. */
int helm_release_check(struct revert_plan *p, struct revert_source *src,
                       struct revert_step *s, struct err *e) MUST_USE;
