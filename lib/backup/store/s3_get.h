/* s3_get.h - download an S3 object in ranges that can be retried. */
#ifndef STORE_S3_GET_H
#define STORE_S3_GET_H

#include "backup/store/s3.h"
#include "backup/store/store.h"
#include "util/base/digest.h"
#include "util/files/tempfile.h"

struct s3_get_head {
	uint64_t size;
	int64_t mtime;                  /* seconds since 1970 */
	char sha256[DIGEST_HEX + 1];    /* from the metadata, or "" */
};

/* Get an object's metadata. Fails with ERR_MISSING if it does not exist. */
int s3_get_head(struct s3 *s, const char *key, struct s3_get_head *out,
                struct err *e) MUST_USE;
/* Download bytes `from` to `to` to the same offsets in `out`. */
int s3_get_range(struct s3 *s, const char *key, uint64_t from, uint64_t to,
                 const struct tempfile *out, struct err *e) MUST_USE;
/* Download the next block of an object, as for store_read(). */
int s3_get_next(struct s3 *s, const char *key, struct store_reader *r,
                struct err *e) MUST_USE;
/* Download the whole object. Fails with ERR_CORRUPT if it does not match the
 * SHA-256 in its metadata. */
int s3_get_all(struct s3 *s, const char *key, const struct tempfile *out,
               struct err *e) MUST_USE;

#endif
