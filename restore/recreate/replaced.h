/* replaced.h - find objects that were recreated under their old name, but
 * without their old data, as a GitOps tool does after a deletion. */
#pragma once

#include "restore/recreate/undelete_hints.h"

/* Warn on standard error about each such claim, Secret or ConfigMap that `m`
 * selects, and count them.  The commands for the claims are added to `t`. */
size_t replaced_report(struct deleted_objects *m, struct undelete_hints *t);
