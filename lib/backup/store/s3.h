/* s3.h - requests to one S3 bucket or Azure container.
 *
 * Transient failures are retried with a fresh signature. If the server reports
 * another region or clock skew, the request is corrected and retried. */
#pragma once

#include "backup/auth/login.h"

/* The request header, which the server repeats if it encrypts the object. */
#define S3_SSE_HEADER "x-amz-server-side-encryption"

/* Server-side encryption of new objects (SSE-S3 and SSE-KMS). */
struct s3_sse {
	const char *algorithm;  /* "AES256" or "aws:kms"; NULL: no headers */
	const char *kms_key_id; /* NULL: the server's default key */
};

enum s3_style {
	S3_AUTO,                        /* chosen from the endpoint */
	S3_PATH,                        /* https://endpoint/bucket/key */
	S3_HOST,                        /* https://bucket.endpoint/key */
};

/* Request bodies are held in memory so that they can be resent.  This is also
 * the most that an outage makes a transfer repeat. */
enum { S3_BODY_MAX = 8 << 20 };
enum { S3_PARALLEL = HTTP_PARALLEL };

struct s3_options {
	struct login_options login;
	const char *bucket;
	enum s3_style style;
	/* Fail fast, for optional interactive lookups: until the server has
	 * responded once, make a single attempt with a short timeout. */
	bool hurry;
	struct s3_sse sse;              /* for every object that is created */
};

struct bucket_protocol;
struct s3;

/* Fails with ERR_USAGE if the settings are invalid. */
int s3_sse_check(const struct s3_sse *sse, struct err *e) MUST_USE;
/* Create a client, and get its credentials. All strings are copied. Fails with
 * ERR_USAGE if the endpoint or the bucket name is invalid. */
int s3_open(struct s3 **out, const struct s3_options *o,
            struct err *e) MUST_USE;
void s3_close(struct s3 *s);
/* "endpoint/bucket", for messages. */
const char *s3_name(const struct s3 *s);
const struct bucket_protocol *s3_protocol_of(const struct s3 *s);
const struct login *s3_login(const struct s3 *s);
/* Return true if new objects are to be encrypted by the server. */
bool s3_requests_sse(const struct s3 *s);

struct s3_call {
	const char *method;             /* NULL: GET */
	const char *key;                /* NULL: the bucket itself */
	/* A list whose allocation has failed makes the request fail. */
	const struct strvec *query;     /* "prefix=a/"; or NULL */
	const struct strvec *headers;   /* "x-amz-meta-a:b"; or NULL */
	const void *body;
	size_t body_len;
	unsigned work_ms;               /* see retry_silence_ms() */
	const char *permission;         /* for hints; NULL: the usual one */
	/* The response. */
	struct buf *out;                /* body; NULL: discard it */
	void (*on_header)(void *arg, const char *name, const char *value);
	void *arg;
};

bool s3_has_method(const struct s3_call *c, const char *method);
/* Send a request. Fails with ERR_MISSING if the key does not exist, ERR_USAGE
 * if the credentials, bucket or region are wrong, and ERR_REFUSED if the server
 * denies it. */
int s3_call(struct s3 *s, struct s3_call *c, struct err *e) MUST_USE;
/* Start 1 to S3_PARALLEL requests, each of which has an `out`.  Then call
 * s3_await() for each, in order; it returns true if the request succeeded.
 * There are no retries and no errors: use s3_call() for those that fail. */
void s3_try_all(struct s3 *s, struct s3_call *const *calls, size_t n);
bool s3_await(struct s3 *s, size_t i);

/* Replace the region `old` with `region` in an endpoint such as
 * "s3.us-1.example.org:443", or insert it into the global AWS endpoint. Returns
 * false, with the endpoint unchanged, if neither applies or the region is not
 * valid in a host name. */
bool s3_endpoint_rewrite(char *endpoint, size_t size, const char *old,
                         const char *region);
