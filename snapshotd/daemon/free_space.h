/* free_space.h - the daemon's response to a snapshot directory that fills up.
 */
#ifndef SNAPSHOTD_FREE_SPACE_H
#define SNAPSHOTD_FREE_SPACE_H

#include "snapshotd/daemon/daemon.h"

/* Warn and prune if space is low.  Return 0 if a snapshot that was refused now
 * fits, or else the time until the next call is due, which may be TASK_NEVER.
 * Call this only while no snapshot is running. */
int64_t free_space_watch(struct daemon *d);
/* Take note of a finished attempt to take a snapshot. */
void free_space_note(struct daemon *d, const struct task_snapshot_result *r);
/* Apply new settings, under which more snapshots may have expired. */
void free_space_configure(struct daemon *d);

#endif
