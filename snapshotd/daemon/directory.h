/* directory.h - the daemon's view of the snapshot directory, and pruning. */
#pragma once

#include "snapshotd/daemon/daemon.h"

/* List the directory, and update the metrics and the schedule from it. */
int directory_read(struct daemon *d, struct err *e) MUST_USE;
/* Like directory_read(), but log the error. */
void directory_reread(struct daemon *d);
/* Reread the directory once the change log has reached the newest snapshot. */
void directory_refresh(struct daemon *d);
/* Reread the directory if its listing has changed.  Returns the time until this
 * should be called again. */
int64_t directory_watch(struct daemon *d);
/* Delete what has expired, without waiting for a new snapshot. */
void directory_prune(struct daemon *d);
/* React to the result of a task.  A newly `verified` snapshot triggers pruning
 * and a check of the change log.  A `changed` snapshot triggers uploads, and
 * pruning too if its comparison is deferred. */
void directory_update(struct daemon *d, bool verified, bool changed);
