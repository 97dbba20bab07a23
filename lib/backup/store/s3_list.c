/* s3_list.c - list a bucket page by page. */
#include "backup/store/s3_list.h"

#include "backup/store/bucket_protocol.h"
#include "backup/store/segments.h"
#include "backup/store/store_recent.h"
#include "util/base/array.h"
#include "util/base/clock.h"
#include "util/base/str.h"
#include "util/net/http_header.h"
#include "util/net/url.h"
#include "util/net/xml.h"

struct listing {
	const char *prefix;
	bool versions, blobs, has_prefixes;
	s3_list_visit on_item;
	void *arg;
	const struct store_list *list;  /* NULL: skip nothing */
	char skipped[STORE_NAME_MAX + 1];       /* up to this name */
	/* The current page. */
	bool more, encoded;
	bool is_listing;                /* not some other XML document */
	char token[BUF_MAX_LINE + 1];   /* V2 token, or next version ID */
	char marker[BUF_MAX_LINE + 1];  /* V1 marker, or next key */
	char last[BUF_MAX_LINE + 1];    /* greatest key on the page */
	char key[BUF_MAX_LINE + 1];
	char etag[S3_LIST_ETAG], version[BUF_MAX_LINE + 1];
	struct s3_list_item one;
	bool skip;
	struct err err;
};

/* ---- one page ---- */

static void on_head(void *arg, const char *path, const char *text)
{
	struct listing *j = arg;

	j->is_listing |= str_list_has(j->blobs ? "Blobs"
	                              : "IsTruncated,Name,Contents", ",", path);
	if (strcmp(path, "IsTruncated") == 0)
		j->more = strcmp(text, "true") == 0;
	else if (strcmp(path, "EncodingType") == 0)
		j->encoded = strcmp(text, "url") == 0;
	else if (strcmp(path, "NextContinuationToken") == 0 ||
	         strcmp(path, "NextVersionIdMarker") == 0)
		STR_COPY(j->token, text);
	else if (strcmp(path, "NextMarker") == 0 ||
	         strcmp(path, "NextKeyMarker") == 0)
		STR_COPY(j->marker, text);
}

/* Decode a form-encoded key, in which '+' is a space. Returns false if it
 * contains a NUL, which no file name does. The part before the NUL sorts just
 * before the key, so it is still a valid marker. */
static bool decode(const struct listing *j, char *name)
{
	if (!j->encoded)
		return true;
	for (char *at = name; (at = strchr(at, '+')) != NULL; )
		*at = ' ';
	return url_unescape(name) == strlen(name);
}

static void copy_name(struct listing *j, const char *text)
{
	STR_COPY(j->key, text);
	j->skip = !decode(j, j->key);
	if (strcmp(j->key, j->last) > 0)
		(void)memcpy(j->last, j->key, sizeof(j->last));
}

static void add_item(struct listing *j)
{
	size_t n = strlen(j->prefix);

	j->one.key = j->key;
	j->one.etag = j->etag;
	j->one.version = j->version;
	if (!j->skip && strncmp(j->key, j->prefix, n) == 0 &&
	    strchr(j->key + n, '/') == NULL && j->err.kind == ERR_NONE)
		(void)!j->on_item(j->arg, &j->one, &j->err);
	j->one = (struct s3_list_item){ .key = NULL };
	j->etag[0] = j->version[0] = '\0';
}

/* Subdirectories are listed on request, or where each stands for a file's
 * segments. */
static void on_prefix(struct listing *j, const char *text)
{
	copy_name(j, text);
	if (!(j->has_prefixes || str_has_suffix(j->prefix, SEGMENTS_DIR "/")) ||
	    !str_has_suffix(j->key, "/"))
		return;
	j->key[strlen(j->key) - 1] = '\0';
	j->one.is_prefix = true;
	add_item(j);
}

/* `field` is the path below the element of an object. */
static void on_field(struct listing *j, const char *field, const char *text)
{
	struct err ignored = ERR_INIT;
	int64_t ns = 0;

	if (field[0] == '\0')
		add_item(j);
	else if (strcmp(field, "/Key") == 0)
		copy_name(j, text);
	else if (strcmp(field, "/Size") == 0)
		j->one.size = strtoull(text, NULL, 10);
	else if (strcmp(field, "/ETag") == 0)
		STR_COPY(j->etag, text);
	else if (strcmp(field, "/VersionId") == 0 && j->versions)
		STR_COPY(j->version, text);
	else if (strcmp(field, "/LastModified") == 0 &&
	         clock_parse(text, &ns, &ignored) == 0)
		j->one.mtime_ms = ns / CLOCK_MS;
}

static void on_name(void *arg, const char *path, const char *text)
{
	struct listing *j = arg;
	const char *field;

	j->one.deleted = strcmp(path, "DeleteMarker") == 0;
	if (strcmp(path, "CommonPrefixes/Prefix") == 0)
		on_prefix(j, text);
	else if ((field = str_skip_prefix(path, "Contents")) != NULL ||
	         (field = str_skip_prefix(path, "Version")) != NULL ||
	         (field = str_skip_prefix(path, "DeleteMarker")) != NULL)
		on_field(j, field, text);
}

/* Azure has other elements, and quotes an ETag only in headers. */
static void on_blob(void *arg, const char *path, const char *text)
{
	struct listing *j = arg;

	j->more = j->marker[0] != '\0';
	if (strcmp(path, "Blobs/BlobPrefix/Name") == 0)
		on_prefix(j, text);
	else if (strcmp(path, "Blobs/Blob") == 0)
		add_item(j);
	else if (strcmp(path, "Blobs/Blob/Name") == 0)
		copy_name(j, text);
	else if (strcmp(path, "Blobs/Blob/Properties/Content-Length") == 0)
		j->one.size = strtoull(text, NULL, 10);
	else if (strcmp(path, "Blobs/Blob/Properties/Last-Modified") == 0)
		j->one.mtime_ms = http_header_time(text) * 1000;
	else if (strcmp(path, "Blobs/Blob/Properties/Etag") == 0)
		(void)snprintf(j->etag, sizeof(j->etag), "\"%.70s\"", text);
}

/* Parse the page twice, because EncodingType may follow the keys. */
static int read_page(struct listing *j, const struct buf *response,
                     struct err *e)
{
	j->more = j->encoded = j->is_listing = false;
	j->token[0] = j->marker[0] = j->last[0] = '\0';
	if (xml_read(response->data, response->len, on_head, j, e) < 0 ||
	    xml_read(response->data, response->len,
	             j->blobs ? on_blob : on_name, j, e) < 0)
		return -1;
	if (!j->is_listing) {
		(void)err_set(e, ERR_REMOTE, "the response is not a bucket "
		              "listing");
		return err_hint(e, "check the endpoint, and any proxy in front "
		                "of it");
	}
	(void)decode(j, j->marker);
	if (j->err.kind == ERR_NONE)
		return 0;
	return err_copy(e, &j->err);
}

/* ---- pagination ---- */

/* Build the query for the next page. Fail if it makes no progress, because a
 * server that ignores the parameter would repeat the page forever. */
static int next_query(const struct listing *j, struct strvec *from,
                      struct err *e)
{
	struct strvec next = STRVEC_INIT;
	bool advances = false;
	int rc;

	if (j->versions) {
		strvec_add(&next, "versions=");
		strvec_add(&next, "key-marker=%s", j->marker);
		if (j->token[0] != '\0')
			strvec_add(&next, "version-id-marker=%s", j->token);
	} else if (j->token[0] != '\0') {
		strvec_add(&next, "list-type=2");
		strvec_add(&next, "continuation-token=%s", j->token);
	} else {
		strvec_add(&next, "marker=%s",
		           j->marker[0] != '\0' ? j->marker : j->last);
	}
	rc = strvec_check(&next, e);
	for (size_t i = 0; i < next.count; i++)
		advances |= strchr(next.list[i], '=')[1] != '\0' &&
		            !strvec_has(from, next.list[i]);
	if (rc == 0 && !advances)
		rc = err_set(e, ERR_REMOTE, "the listing is truncated, and the "
		             "server does not support pagination");
	strvec_clear(from);
	*from = next;
	return rc;
}

/* Build the query for a later page than the next, if that is enough.  A server
 * that ignores it starts again, and is then read page by page. */
static bool skip_pages(struct listing *j, struct strvec *from)
{
	const char *last = str_skip_prefix(j->last, j->prefix);
	char after[sizeof(j->skipped)];
	unsigned count;

	if (j->blobs || last == NULL || strcmp(last, j->skipped) <= 0)
		j->list = NULL;
	count = j->list != NULL ? store_recent_skip(j->list, last, after) : 0;
	if (count == 0 || strcmp(after, last) <= 0)
		return false;
	STR_COPY(j->skipped, after);
	strvec_clear(from);
	strvec_add(from, "list-type=2");
	strvec_add(from, "max-keys=%u", count);
	strvec_add(from, "start-after=%s%s", j->prefix, after);
	return true;
}

static int request(struct s3 *s, const struct listing *j,
                   const struct strvec *from, struct buf *response,
                   struct err *e)
{
	AUTO(strvec_clear) struct strvec q = STRVEC_INIT;
	struct s3_call c = {
		.query = &q, .out = response,
		.permission = j->versions ? "s3:ListBucketVersions" : NULL,
	};

	for (size_t i = 0; i < from->count; i++)
		strvec_add(&q, "%s", from->list[i]);
	strvec_add(&q, "delimiter=/");
	strvec_add(&q, "%s", j->blobs ? "comp=list" : "encoding-type=url");
	if (j->blobs)
		strvec_add(&q, "restype=container");
	if (!j->blobs || j->prefix[0] != '\0')
		strvec_add(&q, "prefix=%s", j->prefix);
	return s3_call(s, &c, e);
}

static int read_pages(struct s3 *s, struct listing *j, struct err *e)
{
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_RPC);
	AUTO(strvec_clear) struct strvec from = STRVEC_INIT;

	j->blobs = s3_protocol_of(s)->lists_blobs;
	if (!j->blobs)
		strvec_add(&from, "%s",
		           j->versions ? "versions=" : "list-type=2");
	do {
		if (strvec_check(&from, e) < 0 ||
		    request(s, j, &from, &response, e) < 0)
			return -1;
		if (read_page(j, &response, e) < 0 ||
		    (j->more && !skip_pages(j, &from) &&
		     next_query(j, &from, e) < 0))
			return err_wrap(e, "'%s'", s3_name(s));
	} while (j->more);
	return 0;
}

int s3_list(struct s3 *s, const char *prefix, const struct store_list *list,
            s3_list_visit on_item, void *arg, struct err *e)
{
	struct listing j = {
		.prefix = prefix, .list = list, .on_item = on_item, .arg = arg,
		.has_prefixes = list != NULL && list->has_prefixes,
	};

	return read_pages(s, &j, e);
}

/* ---- earlier versions ---- */

struct version {
	struct s3_list_item item;
	size_t position;                /* in the listing */
};

struct history {
	int64_t at_ms;
	struct version *list;           /* the versions up to `at_ms` */
	size_t count, room;
	struct strvec strings;
};

int s3_list_check_versioning(struct s3 *s, struct err *e)
{
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_TEXT);
	AUTO(strvec_clear) struct strvec query = STRVEC_INIT;
	struct s3_call c = {
		.query = &query, .out = &response,
		.permission = "s3:GetBucketVersioning",
	};
	char status[16] = "";
	struct xml_field fields[] = {
		{ "Status", status, sizeof(status) }, { .path = NULL },
	};

	strvec_add(&query, "versioning=");
	if (s3_call(s, &c, e) < 0 ||
	    xml_read_fields(response.data, response.len, fields, e) < 0)
		return -1;
	if (status[0] == '\0')
		return err_set(e, ERR_REFUSED, "'%s' has no earlier versions: "
		               "versioning is not enabled for the bucket",
		               s3_name(s));
	return 0;
}

static const char *copy(struct strvec *strings, const char *text)
{
	strvec_add(strings, "%s", text);
	return strings->failed ? "" : strings->list[strings->count - 1];
}

static int add_version(void *arg, const struct s3_list_item *i, struct err *e)
{
	struct history *h = arg;
	struct version *v;

	if (!i->is_prefix && (i->mtime_ms == 0 || i->version[0] == '\0'))
		return err_set(e, ERR_REMOTE, "the listing has no version ID "
		               "or no time for '%.200s'", i->key);
	if (i->mtime_ms > h->at_ms)
		return 0;
	if (h->count == STORE_ITEMS_MAX)
		return err_set(e, ERR_LIMIT, "more than %d object versions",
		               STORE_ITEMS_MAX);
	if (ARRAY_RESERVE(h->list, h->count, h->room, e) < 0)
		return -1;
	v = &h->list[h->count];
	*v = (struct version){ .item = *i, .position = h->count++ };
	v->item.key = copy(&h->strings, i->key);
	/* A version never changes, so its ID identifies the content. */
	v->item.etag = v->item.version = copy(&h->strings, i->version);
	return strvec_check(&h->strings, e);
}

/* Some servers list the delete markers apart from the versions. Within one
 * tick of the server's clock, the newer version is listed first. */
static int by_key_newest_first(const void *a, const void *b)
{
	const struct version *x = a, *y = b;
	int c = strcmp(x->item.key, y->item.key);

	if (c != 0)
		return c;
	if (x->item.mtime_ms != y->item.mtime_ms)
		return x->item.mtime_ms > y->item.mtime_ms ? -1 : 1;
	return (x->position > y->position) - (x->position < y->position);
}

int s3_list_as_of(struct s3 *s, const char *prefix, int64_t at_ms,
                  s3_list_visit on_item, void *arg, struct err *e)
{
	struct history h = { .at_ms = at_ms, .strings = STRVEC_INIT };
	struct listing j = {
		.prefix = prefix, .versions = true, .on_item = add_version,
		.arg = &h,
	};
	int rc = read_pages(s, &j, e);

	if (rc == 0 && h.count > 1)
		qsort(h.list, h.count, sizeof(*h.list), by_key_newest_first);
	for (size_t i = 0; rc == 0 && i < h.count; i++) {
		const struct s3_list_item *it = &h.list[i].item;

		if (!it->deleted &&
		    (i == 0 || strcmp(it->key, h.list[i - 1].item.key) != 0))
			rc = on_item(arg, it, e);
	}
	strvec_clear(&h.strings);
	free(h.list);
	return rc;
}
