/* s3_sign.h - sign S3 requests with AWS Signature Version 4.
 *
 * libcurl has its own signer, but in every version that Debian ships it fails
 * for some requests. */
#pragma once

#include "util/base/buf.h"
#include "util/base/strvec.h"

/* For Azure, these are the account, its shared key and an access token. */
struct s3_keys {
	const char *access, *secret;
	const char *token;              /* session token, or NULL */
	const char *sas;                /* a query string for Azure, or NULL */
};

struct s3_request {
	const char *method;             /* "GET" */
	const char *host;               /* with the port, unless default */
	const char *path;               /* unescaped: "/bucket/a b" */
	const struct strvec *query;     /* unescaped: "prefix=a/"; or NULL */
	const struct strvec *headers;   /* "x-amz-meta-a:b", lower case names */
	const char *sha256;             /* of the body, in hex */
	size_t body_len;
};

/* Append the escaped and sorted parameters; `query` may be NULL. */
void s3_sign_query(const struct strvec *query, struct buf *out);
/* Append the URL's path and query to `out_target`, and all headers to send,
 * including those of `r`, to `out_headers`. */
int s3_sign(const struct s3_request *r, const struct s3_keys *keys,
            const char *region, int64_t now, struct buf *out_target,
            struct strvec *out_headers, struct err *e) MUST_USE;
