/* live_list.c - list the objects of one kind in the live cluster. */
#include "restore/revert/live_list.h"

#include "util/net/url.h"

/* A page of whole objects has to fit into memory when it is parsed. */
enum { PAGE_OBJECTS = 50, PAGE_METADATA = 200 };

static void format_path(const struct live_list *l, const char *token,
                        struct buf *out)
{
	char collection[LIVE_CLUSTER_PATH];

	live_cluster_path(l->api_version, l->resource, l->space, "",
	                  collection);
	buf_clear(out);
	buf_printf(out, "%s?limit=%d", collection,
	           l->only_metadata ? PAGE_METADATA : PAGE_OBJECTS);
	if (l->labels != NULL) {
		buf_puts(out, "&labelSelector=");
		url_escape(out, l->labels, "");
	}
	if (token[0] != '\0') {
		buf_puts(out, "&continue=");
		url_escape(out, token, "");
	}
}

static int visit_page(struct live_cluster *c, struct live_list *l,
                      const struct buf *path, struct json **page, struct err *e)
{
	struct kube_client_call call = { .path = path->data, .out = page };
	const struct json *items;
	int rc = buf_check(path, e);

	if (l->only_metadata)
		call.header = "Accept: application/json;"
			"as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,"
			"application/json";
	if (rc == 0)
		rc = kube_client_send(&c->client, &call, e);
	l->status = call.status;
	if (rc < 0)
		return err_wrap(e, "cannot list %.200s", l->resource);
	items = json_find(*page, "items");
	for (size_t i = 0; i < json_count(items); i++)
		if (l->visit(l->arg, json_item(items, i), e) < 0)
			return -1;
	return 0;
}

int live_list_each(struct live_cluster *c, struct live_list *l, struct err *e)
{
	struct buf path = BUF_INIT(BUF_MAX_TEXT);
	struct json *page = NULL;
	const char *token = "";
	int rc;

	do {
		format_path(l, token, &path);
		json_free(page);
		page = NULL;
		rc = visit_page(c, l, &path, &page, e);
		token = json_text_at(page, "metadata.continue");
	} while (rc == 0 && token[0] != '\0');
	json_free(page);
	buf_close(&path);
	return rc;
}
