/* s3_errors.c - map S3 error responses to errors, hints and retries. */
#include "backup/store/s3_errors.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "util/net/xml.h"

bool s3_errors_read(struct s3_refusal *r, const char *text, size_t len)
{
	struct xml_field fields[] = {
		{ "Code", r->code, sizeof(r->code) },
		{ "Message", r->message, sizeof(r->message) },
		{ "Region", r->region, sizeof(r->region) },
		{ "RequestId", r->request, sizeof(r->request) },
		{ .path = NULL },
	};
	struct err ignored = ERR_INIT;

	return xml_read_fields(text, len, fields, &ignored) == 0;
}

static const struct {
	const char *code;
	enum err_kind kind;
	enum s3_next next;
	const char *hint;
} known[] = {
	{ "NoSuchKey", ERR_MISSING, S3_GIVE_UP, NULL },
	{ "NoSuchUpload", ERR_MISSING, S3_GIVE_UP, NULL },
	{ "NoSuchBucket", ERR_USAGE, S3_GIVE_UP,
	  "check the bucket name, or create the bucket; Lifeboat does not "
	  "create buckets" },
	{ "InvalidAccessKeyId", ERR_USAGE, S3_GIVE_UP,
	  "check the access key ID" },
	{ "SignatureDoesNotMatch", ERR_USAGE, S3_GIVE_UP,
	  "the secret key does not match the access key" },
	{ "AccessDenied", ERR_REFUSED, S3_GIVE_UP, NULL },
	{ "QuotaExceeded", ERR_REFUSED, S3_GIVE_UP,
	  "the object store is full" },
	{ "XMinioStorageFull", ERR_REFUSED, S3_GIVE_UP,
	  "the object store is full" },
	{ "InvalidObjectState", ERR_REFUSED, S3_GIVE_UP,
	  "the object is in an archive storage class and must be restored "
	  "first" },
	{ "RequestTimeTooSkewed", ERR_REMOTE, S3_OTHER_CLOCK,
	  "check the clocks; a very slow connection can also cause this" },
	{ "SlowDown", ERR_REMOTE, S3_AGAIN, NULL },
	{ "InternalError", ERR_REMOTE, S3_AGAIN, NULL },
	{ "RequestTimeout", ERR_REMOTE, S3_AGAIN, NULL },
	{ "OperationAborted", ERR_REMOTE, S3_AGAIN, NULL },
	{ "BadDigest", ERR_REMOTE, S3_AGAIN, NULL },
	{ "XAmzContentSHA256Mismatch", ERR_REMOTE, S3_AGAIN, NULL },
	{ "ExpiredToken", ERR_USAGE, S3_GIVE_UP,
	  "the session token has expired" },
};

/* Classify a response by its HTTP status, for unknown error codes. */
static enum s3_next by_status(int status, enum err_kind *out)
{
	if (status == 404)
		*out = ERR_MISSING;
	else if (status == 403)
		*out = ERR_REFUSED;
	else
		*out = ERR_REMOTE;
	return status == 408 || status == 429 || status == 500 ||
	       (status >= 502 && status <= 504) ? S3_AGAIN : S3_GIVE_UP;
}

/* A response to HEAD has no body, so its 403 can also mean bad credentials. */
static void hint_permission(const struct s3_refusal *r, struct err *e)
{
	if (r->permission == NULL || r->status != 403)
		return;
	if (r->code[0] == '\0')
		(void)err_hint(e, "check that the credentials are valid and "
		               "have %s", r->permission);
	else if (strcmp(r->code, "AccessDenied") == 0)
		(void)err_hint(e, "the credentials need %s", r->permission);
}

/* AWS has codes such as KMS.NotFoundException, and MinIO kms:KeyNotFound. */
static bool rejects_encryption(const struct s3_refusal *r)
{
	return r->sse && (r->status == 501 ||
	                  ((r->status == 400 || r->status == 404) &&
	                   strncasecmp(r->code, "kms", 3) == 0 &&
	                   strstr(r->code, "Throttling") == NULL));
}

enum s3_next s3_errors_judge(const struct s3_refusal *r, const char *name,
                             const char *what, struct err *e)
{
	enum err_kind kind = ERR_REMOTE;
	enum s3_next next = by_status(r->status, &kind);
	const char *hint = NULL;

	/* Only an object can be missing.  A 404 for a listing comes from a
	 * proxy or a wrong endpoint, and says nothing about the objects. */
	if (kind == ERR_MISSING && what[0] == '\0')
		kind = ERR_REMOTE;
	for (size_t i = 0; i < COUNT(known); i++)
		if (strcmp(r->code, known[i].code) == 0) {
			kind = known[i].kind;
			next = known[i].next;
			hint = known[i].hint;
		}
	if (rejects_encryption(r)) {
		kind = ERR_USAGE;
		hint = "check the destination's 'sse' and 'sse_kms_key_id'";
	}
	/* Many responses name a region, but only these status codes mean that
	 * the request went to the wrong one. */
	if (r->region[0] != '\0' && (r->status == 301 || r->status == 307 ||
	                             r->status == 400))
		next = S3_OTHER_REGION;
	if (kind == ERR_MISSING)
		(void)err_set(e, kind, "'%s' has no object '%.200s'",
		              name, what);
	else if (r->code[0] == '\0')
		(void)err_set(e, kind, "'%s' returned HTTP %d",
		              name, r->status);
	else
		(void)err_set(e, kind, "'%s' returned %s: %s", name, r->code,
		              r->message);
	if (hint != NULL)
		(void)err_hint(e, "%s", hint);
	hint_permission(r, e);
	return next;
}
