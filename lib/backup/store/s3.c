/* s3.c - sign, send and retry requests to a bucket. */
#include "backup/store/s3.h"

#include "backup/auth/aws_role.h"
#include "backup/store/bucket_protocol.h"
#include "backup/store/s3_errors.h"
#include "util/base/base64.h"
#include "util/base/clock.h"
#include "util/base/digest.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/net/http_header.h"
#include "util/net/retry.h"
#include "util/net/url.h"

enum {
	CORRECTIONS_MAX = 4,            /* of region, clock or credentials */
	/* A proxy may accept a body at once, and forward it this slowly. */
	BYTES_PER_MS = 300,
	SKEW_S = 300,                   /* clock skew that needs correcting */
	KEY_ID_MAX = 2048,              /* the limit of AWS KMS */
};

struct s3 {
	const struct bucket_protocol *protocol;
	struct http *http;
	struct retry retry;
	struct login login;
	struct strvec sse;              /* headers for new objects */
	char bucket[64], region[64];
	char scheme[9], host[300];      /* "https://", "b.s3.example.org" */
	char root[32];                  /* "", or Azurite's "/ACCOUNT" */
	char name[300];                 /* for messages */
	bool in_path;                   /* path-style addressing */
	bool hurry;                     /* the option, until a connection */
	bool serial;                    /* parallel requests got no response */
	int64_t ahead_s;                /* server clock minus local clock */
	struct attempt *batch;          /* the requests of s3_try_all() */
	size_t count;
};

/* ---- opening ---- */

/* Return true for providers that use virtual-hosted addressing. Their wildcard
 * certificates cover one label, so the bucket name must have no dot. */
static bool uses_virtual_host(const char *endpoint, const char *bucket)
{
	return strchr(bucket, '.') == NULL &&
	       (aws_role_is_amazon(endpoint) ||
	        str_has_suffix(endpoint, ".aliyuncs.com"));
}

static int check_bucket(const char *name, struct err *e)
{
	size_t n = strlen(name);

	if (n >= 3 && n < 64 && strspn(name, "abcdefghijklmnopqrstuvwxyz"
	                               "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	                               "0123456789.-_") == n)
		return 0;
	return err_set(e, ERR_USAGE, "invalid bucket name '%.100s'", name);
}

int s3_sse_check(const struct s3_sse *sse, struct err *e)
{
	const char *name = sse->algorithm, *id = sse->kms_key_id;
	const bool kms = name != NULL && strcmp(name, "aws:kms") == 0;

	if (name != NULL && !kms && strcmp(name, "AES256") != 0)
		return err_set(e, ERR_USAGE, "'sse' must be AES256 or aws:kms");
	if (id == NULL)
		return 0;
	if (!kms)
		return err_set(e, ERR_USAGE, "'sse_kms_key_id' requires "
		               "'sse: aws:kms'");
	if (id[0] == '\0' || strlen(id) > KEY_ID_MAX || !url_is_one_word(id))
		return err_set(e, ERR_USAGE, "'sse_kms_key_id' must be the ID, "
		               "alias or ARN of a key, without spaces");
	return 0;
}

static bool names_bucket_in_path(const struct s3 *s, enum s3_style style,
                                 const char *at)
{
	const char *asked = s->login.addressing;

	if (s->login.o.azure || style != S3_AUTO)
		return s->login.o.azure || style == S3_PATH;
	if (asked == NULL || strcmp(asked, "auto") == 0)
		return !uses_virtual_host(at, s->bucket);
	return strcmp(asked, "virtual") != 0 || strchr(s->bucket, '.') ||
	       at[0] == '[' || at[strspn(at, "0123456789.:/")] == '\0';
}

/* The message omits a password before the host, and a SAS after it. */
static int fail_endpoint(const char *at, struct err *e)
{
	if (strchr(at, '@') != NULL)
		at = strrchr(at, '@');
	return err_set(e, ERR_USAGE, "invalid endpoint '%.*s': expected HOST "
	               "or HOST:PORT", (int)strcspn(at, "?") + 1, at);
}

static int set_address(struct s3 *s, enum s3_style style, struct err *e)
{
	const struct login_options *o = &s->login.o;
	char own[100];
	const char *at = o->endpoint != NULL ? o->endpoint : own;
	size_t n;

	STR_COPY(s->region, o->region != NULL ? o->region : "us-east-1");
	(void)snprintf(own, sizeof(own), "s3.%s%.20s", s->region,
	               aws_role_domain(s->region));
	STR_COPY(s->scheme,
	         str_has_prefix(at, "http://") ? "http://" : "https://");
	if (str_has_prefix(at, s->scheme))
		at += strlen(s->scheme);
	n = strcspn(at, "/");
	str_copy_upto(s->root, sizeof(s->root), at + n,
	              strlen(at + n) - str_has_suffix(at, "/"));
	if (n == 0 || n > 200 || strpbrk(at, " @?#\\") != NULL ||
	    (s->root[0] != '\0' &&
	     (!o->azure || strcmp(s->root + 1, o->account) != 0)))
		return fail_endpoint(at, e);
	s->in_path = names_bucket_in_path(s, style, at);
	(void)snprintf(s->host, sizeof(s->host), "%s%s%.*s",
	               s->in_path ? "" : s->bucket, s->in_path ? "" : ".",
	               (int)n, at);
	(void)snprintf(s->name, sizeof(s->name), "%.*s/%s", (int)n, at,
	               s->bucket);
	return 0;
}

static int open_client(struct s3 *s, struct err *e)
{
	const struct login_options *o = &s->login.o;
	const struct http_options http = { .ca_file = o->ca_file };
	char url[sizeof(s->scheme) + sizeof(s->host)];

	(void)snprintf(url, sizeof(url), "%s%s", s->scheme, s->host);
	s->retry = (struct retry){ .name = s->name, .stop = o->stop };
	s->http = proxy_new_client(&o->proxy, url, http, e);
	return s->http != NULL ? 0 : -1;
}

int s3_open(struct s3 **out, const struct s3_options *o, struct err *e)
{
	struct s3 *s;

	if (check_bucket(o->bucket, e) < 0 || s3_sse_check(&o->sse, e) < 0)
		return -1;
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return err_nomem(e);
	s->protocol = o->login.azure ? &azure_protocol : &s3_protocol;
	s->hurry = o->hurry;
	STR_COPY(s->bucket, o->bucket);
	if (o->sse.algorithm != NULL)
		strvec_add(&s->sse, S3_SSE_HEADER ":%s", o->sse.algorithm);
	if (o->sse.kms_key_id != NULL)
		strvec_add(&s->sse, S3_SSE_HEADER "-aws-kms-key-id:%s",
		           o->sse.kms_key_id);
	if (login_get(&s->login, &o->login, e) < 0 ||
	    set_address(s, o->style, e) < 0 ||
	    strvec_check(&s->sse, e) < 0 || open_client(s, e) < 0) {
		s3_close(s);
		return -1;
	}
	*out = s;
	return 0;
}

void s3_close(struct s3 *s)
{
	if (s == NULL)
		return;
	http_free(s->http);
	strvec_clear(&s->sse);
	login_close(&s->login);
	free(s);
}

const char *s3_name(const struct s3 *s)
{
	return s->name;
}

const struct bucket_protocol *s3_protocol_of(const struct s3 *s)
{
	return s->protocol;
}

const struct login *s3_login(const struct s3 *s)
{
	return &s->login;
}

bool s3_requests_sse(const struct s3 *s)
{
	return s->sse.count > 0;
}

/* ---- one attempt ---- */

struct attempt {
	struct s3_call *c;
	struct buf *text;               /* response body */
	struct s3_refusal refusal;
	int64_t date;                   /* server time; 0: unknown */
	char retry_after[40];           /* seconds, a date or "" */
	bool truncated;                 /* the response is truncated */
	struct http_call http;
	struct buf url;
	struct strvec headers;
};

static void on_header(void *arg, const char *name, const char *value)
{
	struct attempt *t = arg;

	if (strcmp(name, "date") == 0)
		t->date = http_header_time(value);
	if (strcmp(name, "retry-after") == 0)
		STR_COPY(t->retry_after, value);
	if (strcmp(name, "x-amz-bucket-region") == 0)
		STR_COPY(t->refusal.region, value);
	if (strcmp(name, "x-ms-error-code") == 0)
		STR_COPY(t->refusal.code, value);
	if (t->c->on_header != NULL)
		t->c->on_header(t->c->arg, name, value);
}

static int on_data(void *arg, const void *data, size_t len, struct err *e)
{
	return buf_collect(((const struct attempt *)arg)->text, data, len, e);
}

bool s3_has_method(const struct s3_call *c, const char *method)
{
	return c->method != NULL && strcmp(c->method, method) == 0;
}

/* Return true for the requests that take the encryption headers: a plain PUT,
 * and the start of a multipart upload. All others must not have them. */
static bool creates_object(const struct s3_call *c)
{
	if (c->query == NULL || c->query->count == 0)
		return s3_has_method(c, "PUT");
	return s3_has_method(c, "POST") &&
	       strcmp(c->query->list[0], "uploads=") == 0;
}

/* With Object Lock, AWS rejects every PUT without Content-MD5, even an empty
 * one.  Where MD5 is unavailable (FIPS mode), the header is omitted, which
 * other buckets accept. */
static int collect_headers(const struct s3 *s, const struct s3_call *c,
                           struct strvec *out, struct err *e)
{
	unsigned char md5[DIGEST_MD5_LEN];
	AUTO(buf_close) struct buf text = BUF_INIT(BUF_MAX_LINE);

	out->failed |= (c->headers != NULL && c->headers->failed) ||
	               (c->query != NULL && c->query->failed);
	/* libcurl would add its own type, and Ceph rejects an unsigned one. */
	strvec_add(out, "content-type:application/octet-stream");
	for (size_t i = 0; c->headers != NULL && i < c->headers->count; i++)
		strvec_add(out, "%s", c->headers->list[i]);
	for (size_t i = 0; creates_object(c) && i < s->sse.count; i++)
		strvec_add(out, "%s", s->sse.list[i]);
	if ((c->body_len > 0 || s3_has_method(c, "PUT")) &&
	    digest_md5_of(c->body == NULL ? "" : c->body, c->body_len, md5)) {
		base64_encode(&text, md5, sizeof(md5), false);
		if (buf_check(&text, e) < 0)
			return -1;
		strvec_add(out, "content-md5:%s", text.data);
	}
	return strvec_check(out, e);
}

static int64_t server_time(const struct s3 *s)
{
	return clock_wall_ns() / CLOCK_NS + s->ahead_s;
}

/* Fill `t->http`. Call release() afterwards, even on failure. */
static int prepare(const struct s3 *s, struct attempt *t, struct err *e)
{
	const struct s3_call *c = t->c;
	const unsigned send_ms = (unsigned)(c->body_len / BYTES_PER_MS);
	AUTO(strvec_clear) struct strvec to_sign = STRVEC_INIT;
	char hex[DIGEST_HEX + 1], path[1200];
	const struct s3_request r = {
		.method = c->method == NULL ? "GET" : c->method,
		.host = s->host, .path = path, .query = c->query,
		.headers = &to_sign, .sha256 = hex, .body_len = c->body_len,
	};
	AUTO(buf_close) struct buf target = BUF_INIT(BUF_MAX_TEXT);

	(void)snprintf(path, sizeof(path), "%s/%s%s%s", s->root,
	               s->in_path ? s->bucket : "",
	               s->in_path && c->key != NULL ? "/" : "",
	               c->key == NULL ? "" : c->key);
	if (digest_of_hex(c->body == NULL ? "" : c->body, c->body_len, hex, e) <
	    0 || collect_headers(s, c, &to_sign, e) < 0 ||
	    s->protocol->sign(&r, &s->login.keys, s->region, server_time(s),
	                      &target, &t->headers, e) < 0)
		return -1;
	/* It is not signed, because proxies may change it. */
	strvec_add(&t->headers, "User-Agent: lifeboat");
	t->url = (struct buf)BUF_INIT(BUF_MAX_TEXT);
	buf_printf(&t->url, "%s%s%s", s->scheme, s->host, target.data);
	if (strvec_check(&t->headers, e) < 0 || buf_check(&t->url, e) < 0)
		return -1;
	t->http = (struct http_call){
		.method = c->method, .url = t->url.data, .version = HTTP_1,
		.headers = (const char *const *)t->headers.list,
		.body = c->body, .body_len = c->body_len,
		.on_header = on_header, .on_data = on_data, .arg = t,
		.idle_ms = retry_silence_ms(&s->retry, c->work_ms + send_ms),
		.has_secret_url = s->login.keys.sas != NULL,
		.connect_ms = s->hurry ? wait_ms(WAIT_BUCKET_EXTRA) : 0,
	};
	return 0;
}

static void release(struct attempt *t)
{
	strvec_clear(&t->headers);
	buf_close(&t->url);
}

/* Send the request once. Any HTTP response counts as success and is stored in
 * `t`. */
static int try_once(struct s3 *s, struct attempt *t, struct err *e)
{
	int rc = login_refresh(&s->login, server_time(s), e);

	if (rc == 0)
		rc = prepare(s, t, e);
	if (rc == 0)
		rc = http_run(s->http, &t->http, s->login.o.stop, e);
	/* A store that is only busy or slow may have the only copy. */
	s->hurry &= t->http.unsent;
	s->retry.has_responded |= t->http.status != 0;
	t->refusal.status = t->http.status;
	release(t);
	return rc;
}

void s3_try_all(struct s3 *s, struct s3_call *const *calls, size_t n)
{
	struct attempt *t = s->serial ? NULL : calloc(n, sizeof(*t));
	struct http_call *ready[S3_PARALLEL] = { NULL };
	struct err unused = ERR_INIT;
	size_t count = 0;

	if (t == NULL)
		return;
	for (size_t i = 0; i < n; i++) {
		t[i].c = calls[i];
		t[i].text = calls[i]->out;
		if (prepare(s, &t[i], &unused) == 0)
			ready[count++] = &t[i].http;
		t[i].http.shares_ca = true;
	}
	http_start(s->http, ready, count, s->login.o.stop);
	s->serial = n > 1;
	s->batch = t;
	s->count = n;
}

bool s3_await(struct s3 *s, size_t i)
{
	const bool is_last = i + 1 == s->count;
	struct attempt *t;
	bool succeeded;

	if (s->batch == NULL)
		return false;
	t = &s->batch[i];
	http_await(s->http, is_last ? NULL : &t->http);
	succeeded = t->http.rc == 0 && t->http.status / 100 == 2;
	s->serial &= t->http.status == 0;
	release(t);
	if (is_last) {
		free(s->batch);
		s->batch = NULL;
	}
	return succeeded;
}

/* ---- retries ---- */

static bool can_be_host(const char *region)
{
	size_t n = strlen(region);

	return n > 0 && strspn(region, "abcdefghijklmnopqrstuvwxyz"
	                       "0123456789-") == n;
}

/* Find the region in an endpoint: between dots, or after the legacy "s3-". */
static char *find_region(char *endpoint, const char *region)
{
	size_t n = strlen(region);

	for (char *at = strstr(endpoint, region); n > 0 && at != NULL;
	     at = strstr(at + 1, region))
		if (at != endpoint && strchr(".-", at[-1]) != NULL &&
		    at[n] == '.')
			return at;
	return NULL;
}

bool s3_endpoint_rewrite(char *endpoint, size_t size, const char *old,
                         const char *region)
{
	char rest[300];
	char *at = find_region(endpoint, old);

	if (!can_be_host(region) || (at != NULL && strcmp(old, region) == 0))
		return false;
	if (at != NULL) {
		STR_COPY(rest, at + strlen(old));
	} else if (str_has_prefix(endpoint, "s3.amazonaws.com")) {
		at = endpoint + strlen("s3.");
		(void)snprintf(rest, sizeof(rest), ".%s", at);
	} else {
		return false;
	}
	(void)snprintf(at, size - (size_t)(at - endpoint), "%s%s", region,
	               rest);
	return true;
}

/* Switch to the region that the server named. Returns false if nothing
 * changed. */
static bool switch_region(struct s3 *s, const char *region)
{
	size_t start = s->in_path ? 0 : strlen(s->bucket) + 1;
	bool moved = s3_endpoint_rewrite(s->host + start,
	                                 sizeof(s->host) - start, s->region,
	                                 region) ||
	             strcmp(s->region, region) != 0;

	STR_COPY(s->region, region);
	return moved;
}

/* Correct the region or the clock if needed. Returns true to retry. */
static bool adapt(struct s3 *s, const struct attempt *t, enum s3_next next)
{
	int64_t ahead_s = t->date - clock_wall_ns() / CLOCK_NS;

	if (next == S3_OTHER_REGION && switch_region(s, t->refusal.region))
		return true;
	/* A response to HEAD has no body, and therefore no error code. */
	if ((next == S3_OTHER_CLOCK ||
	     (t->refusal.status == 403 && t->refusal.code[0] == '\0')) &&
	    t->date != 0 && s->ahead_s == 0 &&
	    (ahead_s > SKEW_S || ahead_s < -SKEW_S)) {
		s->ahead_s = ahead_s;
		/* The renewal was scheduled by the wrong clock. */
		if (s->login.expires != 0)
			s->login.fetch_at = 0;
		return true;
	}
	return false;
}

/* By the server's clock, the credentials may have expired already. Returns true
 * if there are newer ones. */
static bool renew(struct s3 *s, const struct attempt *t, struct err *e)
{
	const int64_t expires = s->login.expires;

	if (t->refusal.status < 400 || t->refusal.status > 403)
		return false;
	if (e->cause == ERR_CAUSE_DENIED || t->refusal.code[0] == '\0')
		login_explain(&s->login, e);
	return login_refresh(&s->login, t->date, e) == 0 &&
	       s->login.expires > expires;
}

static int64_t retry_after_ms(const struct attempt *t)
{
	const int64_t now = t->date != 0 ? t->date : clock_wall_ns() / CLOCK_NS;
	char *end;
	const uint32_t seconds = (uint32_t)strtoul(t->retry_after, &end, 10);

	if (*end == '\0')
		return seconds * INT64_C(1000);
	return (http_header_time(t->retry_after) - now) * 1000;
}

/* Return true if the request succeeded. For a long POST, servers send status
 * 200 at once, and the body may still contain an <Error> or be truncated. */
static bool succeeded(struct attempt *t)
{
	bool ok = t->refusal.status / 100 == 2;

	if (ok && !s3_has_method(t->c, "POST"))
		return true;
	t->truncated =
		!s3_errors_read(&t->refusal, t->text->data, t->text->len) && ok;
	if (ok && !t->truncated && t->refusal.code[0] == '\0')
		return true;
	if (ok)
		t->refusal.status = 500;
	return false;
}

/* Go's and nginx's responses to plain HTTP on a TLS port name the protocol. */
static bool needs_tls(const struct s3 *s, const struct attempt *t)
{
	return t->refusal.status == 400 && t->refusal.code[0] == '\0' &&
	       strcmp(s->scheme, "http://") == 0 && t->text->len > 0 &&
	       memmem(t->text->data, t->text->len, "HTTPS", 5) != NULL;
}

int s3_call(struct s3 *s, struct s3_call *c, struct err *e)
{
	AUTO(buf_close) struct buf own = BUF_INIT(BUF_MAX_TEXT);

	if (c->permission == NULL)
		c->permission = s->protocol->permission(s, c);
	for (unsigned corrections = 0; corrections <= CORRECTIONS_MAX; ) {
		struct attempt t = {
			.c = c, .text = c->out == NULL ? &own : c->out,
			.refusal.permission = c->permission,
			.refusal.sse = s3_requests_sse(s) && creates_object(c),
		};
		enum s3_next next = S3_AGAIN;

		*e = (struct err)ERR_INIT;
		buf_clear(t.text);
		if (try_once(s, &t, e) == 0) {
			if (succeeded(&t)) {
				/* An outage explains a failed batch. */
				s->serial &= s->retry.failures == 0;
				retry_note_progress(&s->retry);
				return 0;
			}
			next = s3_errors_judge(&t.refusal, s->name,
			                       c->key == NULL ? "" : c->key, e);
			if (needs_tls(s, &t))
				return err_hint(e, "the server uses TLS; begin "
				                "the endpoint with https://");
			if (t.truncated)
				(void)err_set(e, ERR_REMOTE, "truncated "
				              "response from '%s'", s->name);
		} else if (s->hurry) {
			break;
		}
		s->retry.after_ms = retry_after_ms(&t);
		if (adapt(s, &t, next) || renew(s, &t, e))
			corrections++;
		else if (!retry_again(&s->retry, -1, e))
			break;
	}
	if (!s->retry.has_responded && e->cause == ERR_CAUSE_UNAVAILABLE &&
	    !err_has_hint(e))
		(void)err_hint(e, "check the endpoint, and HTTPS_PROXY or "
		               "'proxy' if it needs a proxy");
	return -1;
}
