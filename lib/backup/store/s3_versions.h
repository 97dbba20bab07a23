/* s3_versions.h - list a versioned bucket as it was at an earlier time. */
#pragma once

#include "backup/store/s3_list.h"

/* Fail with ERR_REFUSED if versioning was never enabled for the bucket. */
int s3_versions_check(struct s3 *s, struct err *e) MUST_USE;
/* Like s3_list(), but report the version of each object that was current at
 * `at_ms`, by the server's clock. A prefix may have been empty then. */
int s3_versions_list(struct s3 *s, const char *prefix, int64_t at_ms,
                     s3_list_visit on_item, void *arg, struct err *e) MUST_USE;
