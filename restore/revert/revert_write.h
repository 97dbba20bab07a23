/* revert_write.h - check and carry out the steps of a revert.
 *
 * An object takes two writes.  The first replaces it with the merged version,
 * on condition that its UID and resourceVersion are unchanged.  That makes
 * OWN_MANAGER_REVERT the manager of the reverted fields.  The second returns
 * them to their old managers, so that the next deployment finds no conflict.
 * No state is kept between runs: the manager marks an unfinished object.
 *
 * All functions block, and record the result of each step in that step. */
#pragma once

#include "restore/revert/revert_plan.h"

/* Check the user's permissions, and send each first write as a dry run.  The
 * response replaces `merged`, so the plan shows what would be stored. */
int revert_write_check(struct revert_plan *p, struct err *e) MUST_USE;
/* Read and merge the pending objects again, to find new conflicts. */
int revert_write_refresh(struct revert_plan *p, struct err *e) MUST_USE;
/* Save each pending live version that no backup is known to have, in a file of
 * mode 0600 in the current directory. */
int revert_write_save(struct revert_plan *p, struct err *e) MUST_USE;
/* Write the objects, and finally check that none was changed back.  After a
 * caught signal, the remaining steps stay pending. */
void revert_write_all(struct revert_plan *p);
