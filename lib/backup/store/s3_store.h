/* s3_store.h - a store under a prefix in an S3 bucket.
 *
 * It contains the objects directly under the prefix, not those under longer
 * ones. As in a directory, a pin is an empty object ".<name>.pin". */
#pragma once

#include "backup/store/s3.h"
#include "backup/store/store.h"

struct s3_store_options {
	struct s3_options s3;
	const char *directory;          /* key prefix; NULL or "": none */
	const char *notes; /* local directory for upload markers
	                    * (s3_multipart_log.h), or NULL */
	int64_t versions_at_ms;         /* see store_url.h */
};

int s3_store_open(struct store **out, const struct s3_store_options *o,
                  struct err *e) MUST_USE;
