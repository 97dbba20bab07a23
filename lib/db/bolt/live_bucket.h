/* live_bucket.h - a stable copy of a small bucket of a bbolt file in use.
 *
 * A writer soon reuses the pages that it frees.  In a mapping of its file, a
 * page can therefore change after it was validated. */
#pragma once

#include "util/base/err.h"

/* Replace `*fd` with a sparse file in memory that has the root bucket and the
 * bucket `name` of one transaction.  If that bucket is damaged, missing or
 * large, `*fd` is left as it is, and its reader reports any fault. */
int live_bucket_copy(int *fd, const char *name, struct err *e) MUST_USE;
