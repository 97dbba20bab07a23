/* terminating.h - wait until the deletion of the selected objects has finished,
 * because an object cannot be created while its predecessor exists. */
#pragma once

#include "restore/apply/live_cluster.h"

/* Call deleted_objects_choose() until no object that would be restored is
 * Terminating. Progress goes to standard error. Blocks, and fails with
 * ERR_REMOTE if a deletion does not finish in time. */
int terminating_wait(struct live_cluster *c, struct err *e) MUST_USE;
