/* s3_put.h - upload a file to a bucket.
 *
 * The server verifies the checksum of each part, and the object appears only
 * when the upload is complete. */
#pragma once

#include "backup/store/s3.h"

/* Upload `fd`. Succeeds if an identical object exists, and fails with
 * ERR_REFUSED if a different one does. `notes` is a local directory for upload
 * markers (s3_multipart_log.h), or NULL. */
int s3_put_file(struct s3 *s, const char *key, int fd, const char *notes,
                struct err *e) MUST_USE;
/* Test that `key` may be written, without creating an object: an upload with
 * one part of `bytes` is aborted.  A failed abort only fills `warning`, and so
 * does a server that ignores the request for encryption. */
int s3_put_check(struct s3 *s, const char *key, size_t bytes,
                 struct err *warning, struct err *e) MUST_USE;
/* Abort the multipart uploads that killed runs left, since their parts are
 * billed but not listed. Uploads of other clients are never touched. */
void s3_put_clean(struct s3 *s, const char *notes);
