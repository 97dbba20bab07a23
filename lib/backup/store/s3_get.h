/* s3_get.h - download S3 objects in ranges that can be retried.
 *
 * Reads use the cache. If it lacks the bytes of an object that is in its queue
 * of expected reads, the next objects in the queue are downloaded with it, in
 * parallel.  The read returns when its own bytes have arrived. */
#pragma once

#include "backup/store/s3_cache.h"
#include "backup/store/store.h"

struct s3_get {
	struct s3 *s3;
	struct s3_cache cache;
	int64_t versions_at_ms;         /* 0: read the current versions */
	struct s3_get_batch *batch;     /* downloads in progress, or NULL */
};

struct s3_get_head {
	uint64_t size;
	int64_t mtime;                  /* seconds since 1970 */
	char sha256[DIGEST_HEX + 1];    /* from the metadata, or "" */
	char etag[S3_LIST_ETAG];
};

/* Wait for the downloads of `o`, or with NULL for all, and cache them.  The
 * latter is required before an entry of the cache is freed. */
void s3_get_await(struct s3_get *g, const struct s3_cache_object *o);
/* Get an object's metadata. Fails with ERR_MISSING if it does not exist. */
int s3_get_head(struct s3 *s, const char *key, struct s3_get_head *out,
                struct err *e) MUST_USE;
/* Likewise, but update the cache and return the entry, or NULL on failure. */
struct s3_cache_object *s3_get_stat(struct s3_get *g, const char *key,
                                    struct err *e);
/* Append the objects directly under `prefix` to `out`, and update the cache. */
int s3_get_list(struct s3_get *g, const char *prefix, struct store_list *out,
                struct err *e) MUST_USE;
/* Replace the content of `out` with bytes `from` to `to` of an object. */
int s3_get_range(struct s3_get *g, const char *key, uint64_t from, uint64_t to,
                 struct buf *out, struct err *e) MUST_USE;
/* Download the next block of an object, as for store_read(). The last one fails
 * with ERR_CORRUPT if the object does not match the SHA-256 in its metadata. */
int s3_get_next(struct s3_get *g, const char *key, struct store_reader *r,
                struct err *e) MUST_USE;
