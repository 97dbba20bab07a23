/* s3_list.h - list all objects under a prefix.
 *
 * Servers return 1000 objects per page. Servers that support only ListObjects
 * V1 or ignore encoding-type are handled. A truncated listing that cannot be
 * continued is an error. */
#pragma once

#include "backup/store/s3.h"
#include "backup/store/store.h"

enum { S3_LIST_ETAG = 80 };

struct s3_list_item {
	const char *key;
	const char *etag, *version;     /* "" if there is none */
	uint64_t size;
	int64_t mtime_ms;               /* since 1970; 0: unknown */
	bool deleted;                   /* this version is a delete marker */
	bool is_prefix;                 /* a subdirectory */
};

typedef int (*s3_list_visit)(void *arg, const struct s3_list_item *i,
                             struct err *e);

/* Call `on_item` for each key that starts with `prefix` and has no further '/'.
 * Stops if `on_item` returns -1.  It adds the items to `list`, which decides
 * whether pages can be skipped (store_recent.h).  Keys may then repeat. */
int s3_list(struct s3 *s, const char *prefix, const struct store_list *list,
            s3_list_visit on_item, void *arg, struct err *e) MUST_USE;
/* Like s3_list(), but report the version of each object that was current at
 * `at_ms`, by the server's clock. A prefix may have been empty then. */
int s3_list_as_of(struct s3 *s, const char *prefix, int64_t at_ms,
                  s3_list_visit on_item, void *arg, struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if versioning was never enabled for the bucket. */
int s3_list_check_versioning(struct s3 *s, struct err *e) MUST_USE;
