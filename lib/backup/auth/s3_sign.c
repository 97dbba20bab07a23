/* s3_sign.c - AWS Signature Version 4 for S3 requests. */
#include "backup/auth/s3_sign.h"

#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/digest.h"
#include "util/files/file.h"
#include "util/net/url.h"

#define KIND "AWS4-HMAC-SHA256"

/* Compare by name, which ends at '=' or ':', and then by value. */
static int compare(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;
	size_t n = strcspn(x, "=:"), m = strcspn(y, "=:");
	int d = memcmp(x, y, n < m ? n : m);

	if (d != 0)
		return d;
	if (n != m)
		return n < m ? -1 : 1;
	return strcmp(x + n, y + m);
}

void s3_sign_query(const struct strvec *query, struct buf *out)
{
	AUTO(strvec_clear) struct strvec all = STRVEC_INIT;

	for (size_t i = 0; query != NULL && i < query->count; i++) {
		const char *value = strchr(query->list[i], '=') + 1;
		AUTO(buf_close) struct buf one = BUF_INIT(BUF_MAX_LINE);

		url_escape(&one, value, "");
		strvec_add(&all, "%.*s%s", (int)(value - query->list[i]),
		           query->list[i], buf_text(&one));
		all.failed |= one.failed;
	}
	ARRAY_SORT(all.list, all.count, compare);
	for (size_t i = 0; i < all.count; i++)
		buf_printf(out, "%s%s", i > 0 ? "&" : "", all.list[i]);
	out->failed |= all.failed;
}

/* Append the canonical headers, an empty line and the signed header names. */
static void append_headers(const struct strvec *headers, struct buf *out,
                           struct buf *out_names)
{
	for (size_t i = 0; i < headers->count; i++) {
		const char *h = headers->list[i];

		buf_printf(out, "%s\n", h);
		buf_printf(out_names, "%s%.*s", i > 0 ? ";" : "",
		           (int)strcspn(h, ":"), h);
	}
	buf_printf(out, "\n%s\n", out_names->data);
}

static int sign(const struct s3_keys *keys, const char *scope,
                const char *text, char out[DIGEST_HEX + 1], struct err *e)
{
	AUTO(file_wipe) struct buf secret = BUF_INIT(BUF_MAX_LINE);
	unsigned char md[DIGEST_LEN];
	int rc;

	buf_printf(&secret, "AWS4%s", keys->secret);
	if (buf_check(&secret, e) < 0)
		return -1;
	/* The key is derived from each component of the scope in turn. */
	rc = digest_hmac(secret.data, secret.len, scope, strcspn(scope, "/"),
	                 md, e);
	for (const char *at = strchr(scope, '/'); rc == 0 && at != NULL;
	     at = strchr(at + 1, '/'))
		rc = digest_hmac(md, sizeof(md), at + 1, strcspn(at + 1, "/"),
		                 md, e);
	if (rc == 0)
		rc = digest_hmac(md, sizeof(md), text, strlen(text), md, e);
	if (rc == 0)
		digest_hex(md, sizeof(md), out);
	explicit_bzero(md, sizeof(md));
	return rc;
}

static void add_headers(const struct s3_request *r, const struct s3_keys *keys,
                        const char *when, struct strvec *out)
{
	for (size_t i = 0; r->headers != NULL && i < r->headers->count; i++)
		strvec_add(out, "%s", r->headers->list[i]);
	strvec_add(out, "host:%s", r->host);
	strvec_add(out, "x-amz-content-sha256:%s", r->sha256);
	strvec_add(out, "x-amz-date:%s", when);
	if (keys->token != NULL)
		strvec_add(out, "x-amz-security-token:%s", keys->token);
	ARRAY_SORT(out->list, out->count, compare);
}

int s3_sign(const struct s3_request *r, const struct s3_keys *keys,
            const char *region, int64_t now, struct buf *out_target,
            struct strvec *out_headers, struct err *e)
{
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_TEXT);
	AUTO(buf_close) struct buf names = BUF_INIT(BUF_MAX_LINE);
	char when[CLOCK_TEXT], scope[120], hex[DIGEST_HEX + 1];

	clock_format_compact(now * CLOCK_NS, when);
	(void)snprintf(scope, sizeof(scope), "%.8s/%.80s/s3/aws4_request", when,
	               region);
	add_headers(r, keys, when, out_headers);
	buf_printf(&text, "%s\n", r->method);
	url_escape(out_target, r->path, "/");
	buf_printf(&text, "%s\n", out_target->data);
	if (r->query != NULL && r->query->count > 0) {
		size_t at = out_target->len + 1;

		buf_puts(out_target, "?");
		s3_sign_query(r->query, out_target);
		if (!out_target->failed)
			buf_puts(&text, out_target->data + at);
	}
	buf_puts(&text, "\n");
	append_headers(out_headers, &text, &names);
	buf_puts(&text, r->sha256);
	if (buf_check(out_target, e) < 0 || buf_check(&text, e) < 0 ||
	    buf_check(&names, e) < 0 ||
	    digest_of_hex(text.data, text.len, hex, e) < 0)
		return -1;
	buf_clear(&text);
	buf_printf(&text, KIND "\n%s\n%s\n%s", when, scope, hex);
	if (buf_check(&text, e) < 0 || sign(keys, scope, text.data, hex, e) < 0)
		return -1;
	strvec_add(out_headers,
	           "authorization:" KIND " Credential=%s/%s"
	           ",SignedHeaders=%s,Signature=%s",
	           keys->access, scope, names.data, hex);
	return strvec_check(out_headers, e);
}
