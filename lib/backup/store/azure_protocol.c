/* azure_protocol.c - authorize requests to Azure Blob, and upload blocks. */

#include "backup/store/bucket_protocol.h"
#include "util/base/base64.h"
#include "util/base/str.h"
#include "util/net/url.h"

#define SHA256_HEADER "x-ms-meta-sha256"

static const char *header(const struct strvec *headers, const char *prefix)
{
	for (size_t i = 0; i < headers->count; i++)
		if (str_has_prefix(headers->list[i], prefix))
			return headers->list[i] + strlen(prefix);
	return "";
}

/* Append the headers or parameters that start with `prefix`, sorted by name. */
static void append_sorted(const struct strvec *all, const char *prefix,
                          struct buf *out)
{
	AUTO(strvec_clear) struct strvec sorted = STRVEC_INIT;
	char name[64];

	for (size_t i = 0; all != NULL && i < all->count; i++) {
		const char *one = all->list[i];
		const size_t n = strcspn(one, ":=");

		str_copy_upto(name, sizeof(name), one, n);
		if (str_has_prefix(name, prefix))
			strvec_set(&sorted, name, "\n%s:%s", name, one + n + 1);
	}
	for (size_t i = 0; i < sorted.count; i++)
		buf_puts(out, strchr(sorted.list[i], '\n'));
	out->failed |= sorted.failed;
}

/* The empty lines stand for headers that are never sent. */
static int add_shared_key(const struct s3_request *r, const struct s3_keys *k,
                          struct strvec *h, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	unsigned char key[128], md[DIGEST_LEN];
	size_t len = strcspn(k->secret, "=");
	int rc;

	buf_printf(&text, "%s\n\n\n%.0zu\n%s\n%s\n\n\n\n\n\n%s", r->method,
	           r->body_len, header(h, "content-md5:"),
	           header(h, "content-type:"), header(h, "range:"));
	append_sorted(h, "x-ms-", &text);
	buf_printf(&text, "\n/%s", k->access);
	url_escape(&text, r->path, "/");
	append_sorted(r->query, "", &text);
	if (buf_check(&text, e) < 0)
		return -1;
	if (base64_decode(k->secret, len, key, sizeof(key), &len))
		rc = digest_hmac(key, len, text.data, text.len, md, e);
	else
		rc = err_set(e, ERR_USAGE, "AZURE_STORAGE_KEY is not base64");
	explicit_bzero(key, sizeof(key));
	if (rc < 0)
		return -1;
	buf_clear(&text);
	base64_encode(&text, md, sizeof(md), false);
	strvec_add(h, "authorization:SharedKey %s:%s", k->access, text.data);
	return buf_check(&text, e);
}

static int sign(const struct s3_request *r, const struct s3_keys *keys,
                const char *, int64_t now, struct buf *target,
                struct strvec *headers, struct err *e)
{
	const bool has_query = r->query != NULL && r->query->count > 0;
	struct tm tm = {};
	char date[64] = "";

	(void)gmtime_r(&(time_t){ now }, &tm);
	(void)strftime(date, sizeof(date), "%a, %d %b %Y %H:%M:%S GMT", &tm);
	strvec_add_all(headers, r->headers);
	strvec_add(headers, "x-ms-date:%s", date);
	strvec_add(headers, "x-ms-version:2021-12-02");
	if (!has_query && strcmp(r->method, "PUT") == 0)
		strvec_add(headers, "x-ms-blob-type:BlockBlob");
	url_escape(target, r->path, "/");
	buf_puts(target, has_query || keys->sas != NULL ? "?" : "");
	s3_sign_query(r->query, target);
	if (keys->sas != NULL)
		buf_printf(target, "%s%s", has_query ? "&" : "", keys->sas);
	else if (keys->token != NULL)
		strvec_add(headers, "authorization:Bearer %s", keys->token);
	else if (add_shared_key(r, keys, headers, e) < 0)
		return -1;
	if (buf_check(target, e) < 0)
		return -1;
	return strvec_check(headers, e);
}

static const char *permission_for(const struct s3 *, const struct s3_call *c)
{
	if (s3_has_method(c, "DELETE"))
		return "the SAS permission 'd' or the role Storage Blob Data "
		       "Contributor, unless the destination has 'append_only: "
		       "true'";
	if (s3_has_method(c, "PUT"))
		return "the SAS permission 'w' or the role Storage Blob Data "
		       "Contributor";
	return "the SAS permissions 'rl' or the role Storage Blob Data Reader";
}

/* Block IDs are random, because two nodes may upload the same name. */
static int begin(struct bucket_upload *u, struct err *e)
{
	unsigned char id[12];

	if (digest_random(id, sizeof(id), e) < 0)
		return -1;
	digest_hex(id, sizeof(id), u->id);
	return 0;
}

static int put_part(struct bucket_upload *u, unsigned number, const void *data,
                    size_t len, struct err *e)
{
	AUTO(strvec_clear) struct strvec q = STRVEC_INIT;
	struct s3_call c = {
		.method = "PUT", .key = u->key, .query = &q, .body = data,
		.body_len = len,
	};

	/* An ID must be valid base64, as any 32 hex digits are. */
	(void)snprintf(u->tag, sizeof(u->tag), "%.24s%08x", u->id, number);
	strvec_add(&q, "comp=block");
	strvec_add(&q, "blockid=%s", u->tag);
	return s3_call(u->s, &c, e);
}

static int finish(struct bucket_upload *u, const struct strvec *tags,
                  struct err *e)
{
	AUTO(buf_close) struct buf list = BUF_INIT(BUF_MAX_RPC);
	AUTO(strvec_clear) struct strvec q = STRVEC_INIT;
	AUTO(strvec_clear) struct strvec h = STRVEC_INIT;

	strvec_add(&q, "comp=blocklist");
	strvec_add(&h, SHA256_HEADER ":%s", u->sha256);
	buf_puts(&list, "<?xml version=\"1.0\" encoding=\"utf-8\"?>"
	                "<BlockList>");
	for (size_t i = 0; i < tags->count; i++)
		buf_printf(&list, "<Latest>%s</Latest>", tags->list[i]);
	buf_puts(&list, "</BlockList>");
	if (strvec_check(tags, e) < 0 || buf_check(&list, e) < 0)
		return -1;
	return s3_call(u->s, &(struct s3_call){
		.method = "PUT", .key = u->key, .query = &q, .headers = &h,
		.body = list.data, .body_len = list.len,
	}, e);
}

const struct bucket_protocol azure_protocol = {
	.sha256_header = SHA256_HEADER, .lists_blobs = true, .sign = sign,
	.permission = permission_for, .begin = begin, .put_part = put_part,
	.finish = finish,
};
