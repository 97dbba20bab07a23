/* kube_api.c - Kubernetes API requests through any reachable API server. */
#include "cluster/kube/kube_api.h"

#include "util/base/wait.h"
#include "util/formats/json_edit.h"
#include "util/formats/jsonout.h"

enum { LIST_PAGE = 50 };                /* about 1 MB of Nodes */

static int request(const struct session *session, struct tunnel_http_call *c,
                   struct err *e)
{
	const struct fleet_host *h = NULL;

	c->status = 0;
	(void)err_set(e, ERR_REMOTE, "no control plane node is reachable");
	c->way = FLEET_API;
	c->reuses = true;
	while ((h = fleet_next(&session->fleet, CONFIG_CONTROL, h)) != NULL) {
		if (tunnel_http_send(h, &session->id, c, e) == 0)
			return 0;
		if (c->status != 0 || e->kind == ERR_STOPPED)
			return -1;
	}
	return -1;
}

int kube_api_call(const struct session *session, struct tunnel_http_call *c,
                  struct err *e)
{
	struct wait w = wait_begin(WAIT_API_LEADER);

	/* After a timeout it is unknown whether the change was made, so changes
	 * get a longer limit. */
	if (c->method != NULL && c->limit_ms == 0)
		c->limit_ms = wait_ms(WAIT_API_CHANGE);
	while (request(session, c, e) < 0) {
		if (c->status < 500 || !wait_more_after(&w, e))
			return -1;
		if (c->text != NULL)
			/* it holds the error response */
			buf_clear(c->text);
	}
	return 0;
}

int kube_api_get(const struct session *session, const char *path,
                 struct json **out, struct err *e)
{
	struct tunnel_http_call c = { .path = path, .out = out };

	*out = NULL;
	if (kube_api_call(session, &c, e) < 0 && e->kind != ERR_MISSING)
		return -1;
	return 0;
}

int kube_api_has(const struct session *session, const char *path, bool *out,
                 struct err *e)
{
	struct tunnel_http_call c = { .path = path };

	*out = kube_api_call(session, &c, e) == 0;
	return *out || e->kind == ERR_MISSING ? 0 : -1;
}

static int get_page(const void *session, const char *path, struct json **out,
                    struct err *e)
{
	struct tunnel_http_call c = { .path = path, .out = out };

	return kube_api_call(session, &c, e);
}

int kube_api_each(const struct session *session, const char *collection,
                  unsigned limit, kube_pager_visit visit, void *arg,
                  struct err *e)
{
	const struct kube_pager p = {
		.collection = collection, .limit = limit, .get = get_page,
		.client = session,
	};

	return kube_pager_each(&p, visit, arg, e);
}

static int append(void *list, const struct json *item, struct err *e)
{
	return json_edit_insert(list, json_count(list), item, e);
}

int kube_api_list(const struct session *session, const char *collection,
                  struct json **out, struct err *e)
{
	static const char empty[] = "{\"items\":[]}";

	*out = NULL;
	if (json_parse(out, empty, strlen(empty), sizeof(empty), e) == 0 &&
	    kube_api_each(session, collection, LIST_PAGE, append,
	                  json_edit_member(*out, "items"), e) == 0)
		return 0;
	json_free(*out);
	*out = NULL;
	return -1;
}

int kube_api_send(const struct session *session, const char *method,
                  const char *path, const char *text, struct err *e)
{
	const struct buf body = {
		.data = (char *)(uintptr_t)text, .len = strlen(text),
	};
	struct tunnel_http_call c = {
		.method = method, .path = path, .body = &body,
		.type = strcmp(method, "PATCH") == 0
		        ? "application/merge-patch+json" : NULL,
	};

	if (kube_api_call(session, &c, e) == 0)
		return 0;
	return strcmp(method, "POST") == 0 && c.status == 409 ? 0 : -1;
}

int kube_api_set_data(const struct session *session, const char *path,
                      const char *key, const char *text, struct err *e)
{
	AUTO(buf_close) struct buf patch = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&patch, 0);

	jsonout_object(&o, NULL);
	jsonout_object(&o, "data");
	jsonout_str(&o, key, text);
	jsonout_end(&o);
	jsonout_end(&o);
	if (buf_check(&patch, e) < 0)
		return -1;
	return kube_api_send(session, "PATCH", path, patch.data, e);
}

int kube_api_delete(const struct session *session, const char *path,
                    size_t *out_count, struct err *e)
{
	struct tunnel_http_call c = { .method = "DELETE", .path = path };

	if (kube_api_call(session, &c, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (out_count != NULL)
		++*out_count;
	return 0;
}

int kube_api_put(const struct session *session, const char *path,
                 const char *name, const char *text, size_t *out_count,
                 struct err *e)
{
	char one[600];
	bool exists;

	(void)snprintf(one, sizeof(one), "%s/%s", path, name);
	if (kube_api_has(session, one, &exists, e) < 0)
		return -1;
	if (!exists && kube_api_send(session, "POST", path, text, e) < 0)
		return -1;
	*out_count += !exists;
	return 0;
}
