/* key_verify.h - checks that a backup contains the keys for its own data. */
#pragma once

#include "backup/changelog/recovery_points.h"
#include "backup/verify/verify.h"

/* Set r->keys for the snapshot `fd`, which verify_file() has found intact.
 * `en` is its entry in `points`, or NULL for a file alone.  The change log is
 * checked with the last snapshot before its end: the keys for earlier changes
 * may be in the snapshot that follows them. */
int key_verify_run(int fd, struct recovery_points *points,
                   const struct catalog_entry *en, struct verify_report *r,
                   struct err *e) MUST_USE;
