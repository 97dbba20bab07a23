/* kube_pager.c - read a Kubernetes list page by page. */
#include "cluster/kube/kube_pager.h"

#include "util/net/url.h"

static void format_path(const struct kube_pager *p, const char *token,
                        struct buf *out)
{
	buf_clear(out);
	buf_printf(out, "%s?limit=%u", p->collection, p->limit);
	if (p->labels != NULL) {
		buf_puts(out, "&labelSelector=");
		url_escape(out, p->labels, "");
	}
	if (token[0] != '\0') {
		buf_puts(out, "&continue=");
		url_escape(out, token, "");
	}
}

int kube_pager_each(const struct kube_pager *p, kube_pager_visit visit,
                    void *arg, struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_TEXT);

	format_path(p, "", &path);
	for (;;) {
		AUTO_JSON struct json *page = NULL;
		const struct json *items;
		const char *token;

		if (buf_check(&path, e) < 0 ||
		    p->get(p->client, path.data, &page, e) < 0)
			return -1;
		items = json_member(page, "items");
		for (size_t i = 0; i < json_count(items); i++)
			if (visit(arg, json_item(items, i), e) < 0)
				return -1;
		token = json_text_at(page, "metadata.continue");
		if (token[0] == '\0')
			return 0;
		format_path(p, token, &path);
	}
}
