/* revert_select.h - find the selected objects that differ between the backup
 * and the live cluster, with one list request for each kind. */
#pragma once

#include "restore/revert/revert_source.h"

/* Add the steps for the selection of the open `src`.  Fails with ERR_MISSING if
 * it matches nothing.  Blocks, and does not change the cluster. */
int revert_select_run(struct revert_plan *p, struct revert_source *src,
                      struct err *e) MUST_USE;
