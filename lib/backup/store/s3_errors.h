/* s3_errors.h - map S3 error responses to errors, hints and retries. */
#pragma once

#include "util/base/err.h"

struct s3_refusal {
	int status;
	const char *permission;         /* needed by the request; or NULL */
	bool sse;                       /* the request asked for encryption */
	char code[64], message[200], region[64];
};

enum s3_next {
	S3_GIVE_UP,
	S3_AGAIN,                       /* retry after a delay */
	S3_OTHER_REGION,                /* retry in the region of the
	                                 * response */
	S3_OTHER_CLOCK,                 /* retry with the server's time */
};

/* Parse the code, message and region from a response body. Returns false if the
 * body is not complete XML. */
bool s3_errors_read(struct s3_refusal *r, const char *text, size_t len);
/* Fill `e` and return the next step. `name` is the bucket; `what` is the object
 * key or "". */
enum s3_next s3_errors_judge(const struct s3_refusal *r, const char *name,
                             const char *what, struct err *e);
/* Return a static copy of `code` if it reports an archived object, or NULL. */
const char *s3_errors_archived(const char *code);
int s3_errors_set_archived(const char *code, const char *key, struct err *e);
