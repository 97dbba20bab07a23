/* keys_deleted.h - find the last burst of deletions among the selected keys,
 * and the last value of each.
 *
 * Keys with a lease expire all the time, so they neither start nor extend a
 * burst. */
#ifndef RESTORE_KEYS_DELETED_H
#define RESTORE_KEYS_DELETED_H

#include "restore/keys/keys_history.h"

/* Search `h`, which is newly opened, and explain the result on standard error.
 * `out` is a sorted view that points into `h`; the keys of the burst are
 * marked.  It is empty if no deletion is recorded.
 *
 * `is_ongoing` means that keys were deleted after the newest backup.  `out`
 * then has all keys of that backup, and only a burst at its very end.  Call
 * keyspace_close() even on failure. */
int keys_deleted_find(struct keys_history *h, bool is_ongoing,
                      struct keyspace *out, struct err *e) MUST_USE;

#endif
