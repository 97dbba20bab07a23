/* s3_get.c - download S3 objects with range requests. */
#include "backup/store/s3_get.h"

#include "backup/store/s3_errors.h"
#include "util/base/str.h"
#include "util/net/http_header.h"

/* A batch must not evict what the reader has yet to use. */
enum { BATCH_BYTES = S3_CACHE_BYTES / 4, ERROR_BYTES = 64 << 10 };

/* ---- metadata ---- */

static void on_header(void *arg, const char *name, const char *value)
{
	struct s3_get_head *h = arg;
	unsigned char md[DIGEST_LEN];

	if (strcmp(name, "content-length") == 0)
		h->size = strtoull(value, NULL, 10);
	else if (strcmp(name, "etag") == 0)
		STR_COPY(h->etag, value);
	else if (strcmp(name, "last-modified") == 0)
		h->mtime = http_header_time(value);
	else if (str_has_suffix(name, "-meta-sha256") &&
	         digest_unhex(value, md, sizeof(md)))
		digest_hex(md, sizeof(md), h->sha256);
}

static int match_key(void *arg, const struct s3_list_item *i, struct err *)
{
	const char **unlisted = arg;

	if (*unlisted != NULL && strcmp(i->key, *unlisted) == 0)
		*unlisted = NULL;
	return 0;
}

/* Credentials that may list only a prefix are denied access to a missing
 * object.  A listing distinguishes that from a real denial. */
static int request_object(struct s3 *s, struct s3_call *c, struct err *e)
{
	const struct store_list complete = STORE_LIST_INIT;
	const char *unlisted = c->key;
	struct err why = ERR_INIT;

	if (s3_call(s, c, e) == 0)
		return 0;
	/* A query selects an earlier version, which would not be listed. */
	if (e->kind != ERR_REFUSED || e->cause != ERR_CAUSE_DENIED ||
	    (c->query != NULL && c->query->count > 0))
		return -1;
	if (s3_list(s, c->key, &complete, match_key, &unlisted, &why) < 0) {
		if (why.cause != ERR_CAUSE_DENIED)
			*e = why;
	} else if (unlisted != NULL) {
		(void)err_set(e, ERR_MISSING, "'%s' has no object '%.200s'",
		              s3_name(s), c->key);
	}
	return err_about(e, c->key);
}

int s3_get_head(struct s3 *s, const char *key, struct s3_get_head *out,
                struct err *e)
{
	struct s3_call c = {
		.method = "HEAD", .key = key, .on_header = on_header,
		.arg = out,
	};

	*out = (struct s3_get_head){ .size = 0 };
	return request_object(s, &c, e);
}

static int add_entry(void *cache, const struct s3_list_item *i, struct err *e)
{
	return s3_cache_update(cache, i, e) == NULL ? -1 : 0;
}

static struct s3_cache_object *stat_version(struct s3_get *g, const char *key,
                                            struct err *e)
{
	struct s3_cache_object *o = s3_cache_find(&g->cache, key);

	if (o != NULL)
		return o;
	if (s3_list_as_of(g->s3, key, g->versions_at_ms, add_entry, &g->cache,
	                  e) < 0)
		return NULL;
	o = s3_cache_find(&g->cache, key);
	if (o == NULL)
		(void)err_set(e, ERR_MISSING, "'%s' has no version of '%.200s' "
		              "from that time", s3_name(g->s3), key);
	return o;
}

struct s3_cache_object *s3_get_stat(struct s3_get *g, const char *key,
                                    struct err *e)
{
	struct s3_cache_object *o;
	struct s3_get_head h;

	s3_get_await(g, NULL);
	if (g->versions_at_ms != 0)
		return stat_version(g, key, e);
	if (s3_get_head(g->s3, key, &h, e) < 0) {
		s3_cache_forget(&g->cache, key);
		return NULL;
	}
	o = s3_cache_update(&g->cache, &(struct s3_list_item){
		.key = key, .etag = h.etag, .version = "", .size = h.size,
		.mtime_ms = h.mtime * 1000,
	}, e);
	if (o != NULL)
		(void)memcpy(o->sha256, h.sha256, sizeof(o->sha256));
	return o;
}

struct listing {
	struct s3_cache *cache;
	size_t skip;                    /* the length of the prefix */
	struct store_list *out;
};

static int add_item(void *arg, const struct s3_list_item *i, struct err *e)
{
	const struct listing *l = arg;
	const char *name = i->key + l->skip;
	struct store_item *p;

	if (name[0] == '\0' || strlen(name) > STORE_NAME_MAX)
		return 0;
	p = store_list_add(l->out, e);
	if (p == NULL)
		return -1;
	p->type = STORE_FILE;
	p->size = i->size;
	p->mtime = i->mtime_ms / 1000;
	STR_COPY(p->name, name);
	if (i->is_prefix && l->out->has_prefixes) {
		p->type = STORE_DIR;
		return 0;
	}
	return add_entry(l->cache, i, e);
}

int s3_get_list(struct s3_get *g, const char *prefix, struct store_list *out,
                struct err *e)
{
	struct listing l = { &g->cache, strlen(prefix), out };
	int rc;

	s3_get_await(g, NULL);
	s3_cache_begin_listing(&g->cache, prefix);
	if (g->versions_at_ms != 0)
		rc = s3_list_as_of(g->s3, prefix, g->versions_at_ms, add_item,
		                   &l, e);
	else
		rc = s3_list(g->s3, prefix, out, add_item, &l, e);
	s3_cache_end_listing(&g->cache);
	return rc;
}

/* ---- one range request ---- */

struct request {
	struct s3_cache_object *o;
	uint64_t from, to;
	struct s3_call call;
	struct strvec query, headers;
	struct buf data;
	struct s3_get_head head;
	bool resized;                   /* the object has another size now */
};

static void on_range_header(void *arg, const char *name, const char *value)
{
	struct request *q = arg;
	const char *total = strrchr(value, '/');

	if (strcmp(name, "content-range") != 0)
		on_header(&q->head, name, value);
	else if (total != NULL && total[1] != '*')
		q->resized = strtoull(total + 1, NULL, 10) != q->o->size;
}

/* Call close_request() afterwards. */
static void open_request(struct request *q, struct s3_cache_object *o,
                         uint64_t from, uint64_t to)
{
	*q = (struct request){
		.o = o, .from = from, .to = to,
		.data = BUF_INIT(to - from + ERROR_BYTES),
		.call = { .key = o->key, .query = &q->query,
		          .headers = &q->headers, .out = &q->data,
		          .on_header = on_range_header, .arg = q },
	};
	strvec_add(&q->headers, "range:bytes=%" PRIu64 "-%" PRIu64, from,
	           to - 1);
	if (o->version[0] != '\0') {
		strvec_add(&q->query, "versionId=%s", o->version);
		q->call.permission = "s3:GetObjectVersion";
	}
}

static void close_request(struct request *q)
{
	strvec_clear(&q->query);
	strvec_clear(&q->headers);
	buf_close(&q->data);
}

static int report_replaced(const struct s3_get *g, const char *key,
                           struct err *e)
{
	return err_set(e, ERR_BUSY, "'%.200s' in '%s' was replaced while it "
	               "was being read", key, s3_name(g->s3));
}

/* Objects that other programs wrote have no checksum. Their ETag is compared
 * only between downloads, because some servers list it differently. */
static const char *content_tag(const struct s3_get_head *h)
{
	const char *weak = str_skip_prefix(h->etag, "W/");

	if (h->sha256[0] != '\0')
		return h->sha256;
	return weak != NULL ? weak : h->etag;
}

static bool differ(const char *a, const char *b)
{
	return a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0;
}

/* Fails with ERR_BUSY if the cache's entry is outdated. */
static int accept_response(struct s3_get *g, const struct request *q,
                           struct err *e)
{
	struct s3_cache_object *o = q->o;
	const char *sha256 = q->head.sha256, *tag = content_tag(&q->head);

	if (q->resized || differ(o->sha256, sha256) || differ(o->served, tag))
		return report_replaced(g, o->key, e);
	if (q->call.out->len != q->to - q->from)
		return err_set(e, ERR_REMOTE, "'%s' sent %zu bytes of '%s' "
		               "instead of the requested %" PRIu64,
		               s3_name(g->s3), q->call.out->len, o->key,
		               q->to - q->from);
	if (sha256[0] != '\0')
		(void)memcpy(o->sha256, sha256, sizeof(o->sha256));
	STR_COPY(o->served, tag);
	s3_cache_keep(&g->cache, o, q->from, q->call.out->data,
	              q->call.out->len);
	return 0;
}

/* ---- reading ahead ---- */

/* Errors are ignored here: the bytes stay absent from the cache, so the read
 * that needs them repeats the request and reports its error. */
struct s3_get_batch {
	struct request requests[S3_PARALLEL];
	struct s3_call *calls[S3_PARALLEL];
	size_t count, done;
	uint64_t bytes;
	struct err ignored;
};

static void add_request(struct s3_get_batch *b, struct s3_cache_object *o,
                        uint64_t from, uint64_t to)
{
	struct request *q = &b->requests[b->count];

	if (!s3_cache_lacks(o, &from, &to))
		return;
	open_request(q, o, from, to);
	b->calls[b->count++] = &q->call;
	b->bytes += to - from;
}

static bool has_room(const struct s3_get_batch *b,
                     const struct s3_cache_object *o)
{
	return b->count == 0 ||
	       (b->count + 2 <= S3_PARALLEL &&
	        b->bytes + o->head.expected + o->tail.expected <= BATCH_BYTES);
}

/* Repeating the requests for years of archived objects would take an hour. */
static void note_archived(const struct request *q)
{
	struct s3_refusal r = { .status = 0 };

	if (q->data.len > 0 && s3_errors_read(&r, q->data.data, q->data.len))
		q->o->archived = s3_errors_archived(r.code);
}

void s3_get_await(struct s3_get *g, const struct s3_cache_object *o)
{
	struct s3_get_batch *b = g->batch;
	size_t end = b == NULL ? 0 : b->count;

	while (o != NULL && end > 0 && b->requests[end - 1].o != o)
		end--;
	for (; b != NULL && b->done < end; b->done++) {
		struct request *q = &b->requests[b->done];

		if (s3_await(g->s3, b->done))
			(void)accept_response(g, q, &b->ignored);
		else
			note_archived(q);
		close_request(q);
	}
	if (o == NULL) {
		free(b);
		g->batch = NULL;
	}
}

/* Download the expected parts of `o` and of the next objects in the queue. */
static void read_ahead(struct s3_get *g, struct s3_cache_object *o)
{
	struct s3_get_batch *b = calloc(1, sizeof(*b));

	s3_get_await(g, NULL);
	g->batch = b;
	if (b == NULL)
		return;
	while (o != NULL && has_room(b, o)) {
		struct s3_cache_object *next = TAILQ_NEXT(o, queue);

		add_request(b, o, 0, o->head.expected);
		add_request(b, o, o->size - o->tail.expected, o->size);
		s3_cache_expect(&g->cache, o, 0, 0);
		o = next;
	}
	if (b->count > 0)
		s3_try_all(g->s3, b->calls, b->count);
}

/* ---- content ---- */

static int download(struct s3_get *g, struct s3_cache_object *o, uint64_t from,
                    uint64_t to, struct buf *out, struct err *e)
{
	AUTO(close_request) struct request q = { .o = NULL };

	if (o->archived != NULL)
		return s3_errors_set_archived(o->archived, o->key, e);
	open_request(&q, o, from, to);
	q.call.out = out;
	if (request_object(g->s3, &q.call, e) < 0)
		return -1;
	return accept_response(g, &q, e);
}

static int read_range(struct s3_get *g, struct s3_cache_object *o,
                      uint64_t from, uint64_t to, struct buf *out,
                      struct err *e)
{
	uint64_t gap[2] = { from, to };

	buf_clear(out);
	if (to > o->size)
		return report_replaced(g, o->key, e);
	s3_get_await(g, o);
	if (s3_cache_is_expected(o) && s3_cache_lacks(o, &gap[0], &gap[1]))
		read_ahead(g, o);
	s3_get_await(g, o);
	gap[0] = from;
	gap[1] = to;
	if (s3_cache_lacks(o, &gap[0], &gap[1]) &&
	    download(g, o, gap[0], gap[1], out, e) < 0)
		return -1;
	if (buf_reserve(out, to - from - out->len) == NULL)
		return err_nomem(e);
	if (out->len > 0 && gap[0] > from)
		(void)memmove(out->data + (gap[0] - from), out->data, out->len);
	s3_cache_copy(&g->cache, o, from, to, out->data);
	out->len = to - from;
	out->data[out->len] = '\0';
	return 0;
}

/* No GET is sent for an empty object, so only HEAD returns its checksum. */
static struct s3_cache_object *look_up(struct s3_get *g, const char *key,
                                       struct err *e)
{
	struct s3_cache_object *o = s3_cache_find(&g->cache, key);

	return o != NULL && o->size > 0 ? o : s3_get_stat(g, key, e);
}

/* Call this after a failed read. Returns true if the object was replaced. */
static bool forget_failed(struct s3_get *g, const char *key, struct err *e)
{
	s3_get_await(g, NULL);
	if (e->kind == ERR_BUSY || e->kind == ERR_MISSING ||
	    e->kind == ERR_CORRUPT)
		s3_cache_forget(&g->cache, key);
	if (e->kind != ERR_BUSY)
		return false;
	(void)err_reclassify(e, ERR_REMOTE);
	return true;
}

int s3_get_range(struct s3_get *g, const char *key, uint64_t from, uint64_t to,
                 struct buf *out, struct err *e)
{
	struct s3_cache_object *o = look_up(g, key, e);

	if (o != NULL && read_range(g, o, from, to, out, e) == 0)
		return 0;
	(void)forget_failed(g, key, e);
	return -1;
}

static int check_digest(struct s3 *s, const char *key, struct store_reader *r,
                        struct err *e)
{
	char hex[DIGEST_HEX + 1];

	if (digest_final_hex(&r->digest, hex, e) < 0)
		return -1;
	if (r->sha256[0] == '\0' || strcmp(hex, r->sha256) == 0)
		return 0;
	return err_set(e, ERR_CORRUPT, "'%s' in '%s' is damaged: its SHA-256 "
	               "differs from the one recorded at upload", key,
	               s3_name(s));
}

static int read_block(struct s3_get *g, const char *key, struct store_reader *r,
                      struct err *e)
{
	struct s3_cache_object *o = look_up(g, key, e);
	uint64_t end;

	if (o == NULL)
		return -1;
	if (r->at == 0) {
		r->size = o->size;
		digest_clear(&r->digest);
		if (digest_init(&r->digest, e) < 0)
			return -1;
	}
	end = r->size - r->at < r->block.max ? r->size : r->at + r->block.max;
	if (read_range(g, o, r->at, end, &r->block, e) < 0)
		return -1;
	if (r->at == 0)
		(void)memcpy(r->sha256, o->sha256, sizeof(r->sha256));
	digest_update(&r->digest, r->block.data, r->block.len);
	r->at = end;
	return end < r->size ? 0 : check_digest(g->s3, key, r, e);
}

int s3_get_next(struct s3_get *g, const char *key, struct store_reader *r,
                struct err *e)
{
	/* Start again if the object was replaced after the listing. */
	for (int tries = 0; tries < 2; tries++) {
		if (read_block(g, key, r, e) == 0)
			return 0;
		if (!forget_failed(g, key, e) || r->at > 0)
			break;
	}
	return -1;
}
