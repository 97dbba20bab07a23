/* s3_protocol.c - the permissions and multipart uploads of S3. */

#include "backup/store/bucket_protocol.h"
#include "util/net/xml.h"

#define SHA256_HEADER "x-amz-meta-sha256"

/* A server may be silent while it joins the parts.  Each takes about 90 bytes
 * of the request, and so gets about two seconds. */
enum { JOIN_MS_PER_BYTE = 20 };

/* The IAM permission that the request needs. */
static const char *permission_for(const struct s3 *s, const struct s3_call *c)
{
	if (c->key == NULL)
		return "s3:ListBucket";
	if (s3_has_method(c, "PUT") || s3_has_method(c, "POST"))
		return !s3_requests_sse(s) ? "s3:PutObject"
		       : "s3:PutObject, and for a KMS key also "
		         "kms:GenerateDataKey and kms:Decrypt";
	/* Without s3:ListBucket, a missing object is reported as 403. */
	if (!s3_has_method(c, "DELETE"))
		return "s3:GetObject and s3:ListBucket";
	if (c->query != NULL && c->query->count > 0)
		return "s3:AbortMultipartUpload";
	return "s3:DeleteObject, unless the destination has "
	       "'append_only: true'";
}

static void on_header(void *arg, const char *name, const char *value)
{
	struct bucket_upload *u = arg;

	if (strcmp(name, "etag") == 0)
		STR_COPY(u->tag, value);
	if (strcmp(name, S3_SSE_HEADER) == 0)
		u->encrypted = true;
}

static int request(struct bucket_upload *u, const char *method,
                   const char *query, const void *body, size_t len,
                   struct buf *out, struct err *e)
{
	AUTO(strvec_clear) struct strvec q = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec h = STRVEC_INIT;
	struct s3_call c = {
		.method = method, .key = u->key, .query = &q, .headers = &h,
		.body = body, .body_len = len, .out = out,
		.on_header = on_header, .arg = u,
	};

	if (s3_has_method(&c, "POST"))
		c.work_ms = (unsigned)len * JOIN_MS_PER_BYTE;
	if (query != NULL)
		strvec_add(&q, "%s", query);
	if (u->id[0] != '\0')
		strvec_add(&q, "uploadId=%s", u->id);
	else
		strvec_add(&h, SHA256_HEADER ":%s", u->sha256);
	return s3_call(u->s, &c, e);
}

static int begin(struct bucket_upload *u, struct err *e)
{
	struct xml_field fields[] = {
		{ "UploadId", u->id, sizeof(u->id) }, { .path = NULL },
	};
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_TEXT);

	if (request(u, "POST", "uploads=", "", 0, &response, e) < 0 ||
	    xml_read_fields(response.data, response.len, fields, e) < 0)
		return -1;
	if (u->id[0] == '\0')
		return err_set(e, ERR_REMOTE,
		               "'%s' returned no upload ID for '%s'",
		               s3_name(u->s), u->key);
	return 0;
}

static int put_part(struct bucket_upload *u, unsigned number, const void *data,
                    size_t len, struct err *e)
{
	char query[32];

	u->tag[0] = '\0';
	(void)snprintf(query, sizeof(query), "partNumber=%u", number);
	return request(u, "PUT", query, data, len, NULL, e);
}

static int finish(struct bucket_upload *u, const struct strvec *tags,
                  struct err *e)
{
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_RPC);
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_TEXT);

	buf_puts(&list, "<CompleteMultipartUpload>");
	for (size_t i = 0; i < tags->count; i++)
		buf_printf(&list, "<Part><PartNumber>%zu</PartNumber><ETag>%s"
		           "</ETag></Part>", i + 1, tags->list[i]);
	buf_puts(&list, "</CompleteMultipartUpload>");
	if (strvec_check(tags, e) < 0 || buf_check(&list, e) < 0)
		return -1;
	return request(u, "POST", NULL, list.data, list.len, &response, e);
}

static int abort_upload(struct bucket_upload *u, struct err *e)
{
	return request(u, "DELETE", NULL, NULL, 0, NULL, e);
}

const struct bucket_protocol s3_protocol = {
	.sha256_header = SHA256_HEADER, .deletes_batches = true,
	.sign = s3_sign, .permission = permission_for, .begin = begin,
	.put_part = put_part, .finish = finish, .abort = abort_upload,
};
