/* changelog_repair.h - join, compare and repair the copies of finished change
 * logs.  This runs in a thread with its own connection, so that new changes
 * never wait for it. */
#pragma once

#include "snapshotd/capture/changelog_copy.h"

/* Unless the thread is still running, record its results in `files`, which are
 * sorted by name, and start it for those that are due.  This does not block.
 * A process can serve only one destination. */
void changelog_repair_poll(const struct changelog_upload_task *task,
                           struct changelog_copy *files, size_t count);
/* Give the thread a moment to clean up, before the process exits. */
void changelog_repair_stop(void);
