/* s3_errors.c - map S3 error responses to errors, hints and retries. */
#include "backup/store/s3_errors.h"

#include "backup/store/s3.h"
#include "backup/store/store.h"
#include "util/net/http_errors.h"
#include "util/net/xml.h"

bool s3_errors_read(struct s3_refusal *r, const char *text, size_t len)
{
	struct xml_field fields[] = {
		{ "Code", r->code, sizeof(r->code) },
		{ "Message", r->message, sizeof(r->message) },
		{ "Region", r->region, sizeof(r->region) },
		{ .path = NULL },
	};
	struct err ignored = ERR_INIT;
	const int rc = xml_read_fields(text, len, fields, &ignored);

	/* Azure adds lines, and a gateway may quote a URL with its SAS. */
	r->message[strcspn(r->message, "\n?")] = '\0';
	return rc == 0;
}

static const struct {
	const char *code;
	enum err_kind kind;
	enum err_cause cause;
	const char *hint;
} known[] = {
	{ "NoSuchKey", ERR_MISSING, ERR_CAUSE_ABSENT, NULL },
	{ "NoSuchUpload", ERR_MISSING, ERR_CAUSE_ABSENT, NULL },
	{ "NoSuchBucket", ERR_USAGE, ERR_CAUSE_OTHER,
	  "check the bucket name, or create the bucket; Lifeboat does not "
	  "create buckets" },
	{ "InvalidAccessKeyId", ERR_USAGE, ERR_CAUSE_DENIED,
	  "check the access key ID" },
	{ "SignatureDoesNotMatch", ERR_USAGE, ERR_CAUSE_DENIED,
	  "the secret key does not match the access key" },
	{ "AccessDenied", ERR_REFUSED, ERR_CAUSE_DENIED, NULL },
	{ "QuotaExceeded", ERR_REFUSED, ERR_CAUSE_FULL,
	  "the object store is full" },
	{ "XMinioStorageFull", ERR_REFUSED, ERR_CAUSE_FULL,
	  "the object store is full" },
	{ "XMinioAdminBucketQuotaExceeded", ERR_REFUSED, ERR_CAUSE_FULL,
	  "the object store is full" },
	{ "RequestTimeTooSkewed", ERR_REMOTE, ERR_CAUSE_OTHER,
	  "check the clocks; a very slow connection can also cause this" },
	{ "SlowDown", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
	{ "InternalError", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
	{ "RequestTimeout", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
	{ "OperationAborted", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
	{ "BadDigest", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
	{ "XAmzContentSHA256Mismatch", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE,
	  NULL },
	{ "ExpiredToken", ERR_USAGE, ERR_CAUSE_DENIED,
	  "the session token has expired" },
	{ "InvalidToken", ERR_USAGE, ERR_CAUSE_DENIED, NULL },
	/* Azure */
	{ "ContainerNotFound", ERR_USAGE, ERR_CAUSE_OTHER,
	  "check the name, or create the container" },
	{ "AuthenticationFailed", ERR_USAGE, ERR_CAUSE_DENIED,
	  "check the account, and the key or the SAS" },
	{ "AuthorizationFailure", ERR_REFUSED, ERR_CAUSE_DENIED,
	  "check the credentials, and the storage account's firewall" },
	{ "BlobImmutableDueToPolicy", ERR_REFUSED, ERR_CAUSE_OTHER, NULL },
	{ "BlobImmutableDueToLegalHold", ERR_REFUSED, ERR_CAUSE_OTHER, NULL },
	{ "Md5Mismatch", ERR_REMOTE, ERR_CAUSE_UNAVAILABLE, NULL },
};

/* Only an object can be missing.  A 404 for a listing comes from a proxy or a
 * wrong endpoint, and says nothing about the objects. */
static enum err_kind kind_of_status(int status, const char *key)
{
	if (status == 404 && key[0] != '\0')
		return ERR_MISSING;
	if (status == 401)
		return ERR_USAGE;
	return status == 403 ? ERR_REFUSED : ERR_REMOTE;
}

static enum s3_next next_step(const struct s3_refusal *r, enum err_cause cause)
{
	/* Many responses name a region, but only these status codes mean that
	 * the request went to the wrong one. */
	if (r->region[0] != '\0' &&
	    (r->status == 301 || r->status == 307 || r->status == 400))
		return S3_OTHER_REGION;
	if (strcmp(r->code, "RequestTimeTooSkewed") == 0 ||
	    strcmp(r->code, "AuthenticationFailed") == 0)
		return S3_OTHER_CLOCK;
	return cause == ERR_CAUSE_UNAVAILABLE ? S3_AGAIN : S3_GIVE_UP;
}

/* A response to HEAD has no body, so its 403 can also mean bad credentials. */
static void hint_status(const struct s3_refusal *r, struct err *e)
{
	if (r->status == 401)
		(void)err_hint(e, "check that the credentials are valid");
	if (r->status == 413)
		(void)err_hint(e, "the request is too large for the server or "
		               "a proxy; allow bodies of %d MiB (in nginx, "
		               "with client_max_body_size)", S3_BODY_MAX >> 20);
	if (r->permission == NULL || r->status != 403)
		return;
	if (r->code[0] == '\0')
		(void)err_hint(e, "check that the credentials are valid and "
		               "have %s", r->permission);
	else if (strcmp(r->code, "AccessDenied") == 0 ||
	         strcmp(r->code, "AuthorizationPermissionMismatch") == 0)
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

const char *s3_errors_archived(const char *code)
{
	if (strcmp(code, "InvalidObjectState") == 0)
		return "InvalidObjectState";
	return strcmp(code, "BlobArchived") == 0 ? "BlobArchived" : NULL;
}

int s3_errors_set_archived(const char *code, const char *key, struct err *e)
{
	(void)err_set(e, ERR_REFUSED, "'%.200s' is archived (%s); retrieve it "
	              "from its storage class first", key, code);
	e->sys = STORE_ARCHIVED;
	return err_about(e, key);
}

enum s3_next s3_errors_judge(const struct s3_refusal *r, const char *name,
                             const char *what, struct err *e)
{
	enum err_kind kind = kind_of_status(r->status, what);
	enum err_cause cause = kind == ERR_MISSING
	                       ? ERR_CAUSE_ABSENT
	                       : http_errors_cause(r->status);
	const char *hint = NULL;

	if (s3_errors_archived(r->code) != NULL) {
		(void)s3_errors_set_archived(r->code, what, e);
		return S3_GIVE_UP;
	}
	for (size_t i = 0; i < COUNT(known); i++)
		if (strcmp(r->code, known[i].code) == 0) {
			kind = known[i].kind;
			cause = known[i].cause;
			hint = known[i].hint;
		}
	if (rejects_encryption(r)) {
		kind = ERR_USAGE;
		cause = ERR_CAUSE_OTHER;
		hint = "check the destination's 'sse' and 'sse_kms_key_id'";
	}
	if (kind == ERR_MISSING)
		(void)err_set(e, kind, "'%s' has no object '%.200s'",
		              name, what);
	else if (r->code[0] == '\0')
		(void)err_set(e, kind, "'%s' returned HTTP %d",
		              name, r->status);
	else
		(void)err_set(e, kind, "'%s' returned %s%s%s", name, r->code,
		              r->message[0] != '\0' ? ": " : "", r->message);
	if (hint != NULL)
		(void)err_hint(e, "%s", hint);
	hint_status(r, e);
	(void)err_because(e, cause, what[0] != '\0' ? what : name);
	return next_step(r, cause);
}
