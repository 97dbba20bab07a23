/* s3_versions.c - choose the object versions that were current at a time. */
#include "backup/store/s3_versions.h"

#include <stdlib.h>
#include <string.h>

#include "util/base/array.h"
#include "util/net/xml.h"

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

int s3_versions_check(struct s3 *s, struct err *e)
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
	if (strvec_check(&query, e) < 0 || s3_call(s, &c, e) < 0 ||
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

int s3_versions_list(struct s3 *s, const char *prefix, int64_t at_ms,
                     s3_list_visit on_item, void *arg, struct err *e)
{
	struct history h = { .at_ms = at_ms, .strings = STRVEC_INIT };
	int rc = s3_list_versions(s, prefix, add_version, &h, e);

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
