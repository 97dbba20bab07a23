/* s3_store.h - a store under a prefix in an S3 bucket.
 *
 * It contains the objects directly under the prefix, not those under longer
 * ones. As in a directory, a pin is an empty object ".<name>.pin". */
#pragma once

#include "backup/store/s3.h"
#include "backup/store/store.h"

/* `directory` is the key prefix, or "". `notes` is a local directory for upload
 * markers (s3_multipart_log.h), or NULL. See store_url.h for the time. */
int s3_store_open(struct store **out, const struct s3_options *o,
                  const char *directory, const char *notes,
                  int64_t versions_at_ms, struct err *e) MUST_USE;
