/* s3_multipart_log.h - track the multipart uploads that this node has started.
 *
 * The bucket's list of incomplete uploads includes those of other clients. Each
 * upload therefore gets a marker file "<dir>/.upload-<digest>.lock", which the
 * uploader keeps locked until it exits. Only uploads with an unlocked marker
 * are aborted. If no marker can be written, cleanup is left to the bucket's
 * lifecycle rules. */
#pragma once

#include "util/files/atomic_file.h"

struct s3_multipart_log {
	const char *store, *key;        /* bucket name and object key */
	const char *upload;             /* upload ID */
};

/* Create the marker before the first part is sent. `dir` may be NULL. Always
 * call s3_multipart_log_close(). */
void s3_multipart_log_open(struct atomic_file *marker, const char *dir,
                           const struct s3_multipart_log *b);
/* Remove the marker if the upload is `finished`; otherwise a later run aborts
 * the upload. */
void s3_multipart_log_close(struct atomic_file *marker, bool finished);
/* Abort an upload, and return true if it no longer exists. */
typedef bool (*s3_multipart_log_fn)(void *arg,
                                    const struct s3_multipart_log *b);
/* Call `end` for each abandoned upload to the bucket `store`. */
void s3_multipart_log_end(const char *dir, const char *store,
                          s3_multipart_log_fn end, void *arg);
