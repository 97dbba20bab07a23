/* drain.c - cordon, drain and uncordon nodes. */
#include "cluster/kube/drain.h"

#include "cluster/kube/kube_api.h"
#include "util/base/wait.h"
#include "util/formats/jsonout.h"
#include "util/net/url.h"

/* Marks the nodes that Lifeboat cordoned; it uncordons only those. */
#define CORDONED "lifeboat.closed"

enum { POLICY_V1_SINCE = 22 };

static int patch(const struct session *session, const char *name,
                 const char *mark, const char *closed, struct err *e)
{
	char path[300], body[200];

	(void)snprintf(path, sizeof(path), "/api/v1/nodes/%.253s", name);
	(void)snprintf(body, sizeof(body), "{\"metadata\":{\"annotations\":{\""
	               CORDONED "\":%s}},\"spec\":{\"unschedulable\":%s}}",
	               mark, closed);
	return kube_api_send(session, "PATCH", path, body, e);
}

int drain_cordon(const struct session *session, const struct nodes_one *n,
                 struct err *e)
{
	return n->closed ? 0 : patch(session, n->name, "\"true\"", "true", e);
}

int drain_uncordon(const struct session *session, const struct nodes *all,
                   const char *name, struct err *e)
{
	for (size_t i = 0; i < all->count; i++) {
		const struct json *annotations =
			json_find(all->list[i].json, "metadata.annotations");

		if (json_member(annotations, CORDONED) != NULL &&
		    (name == NULL || strcmp(name, all->list[i].name) == 0) &&
		    patch(session, all->list[i].name, "null", "null", e) < 0)
			return -1;
	}
	return 0;
}

static int evict(const struct session *session, const struct json *pod,
                 long long grace_s, struct err *e)
{
	const char *name = json_text(json_find(pod, "metadata.name"));
	const char *namespace = json_text(json_find(pod, "metadata.namespace"));
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_TEXT);
	struct jsonout o = JSONOUT_INIT(&body, 0);
	AUTO(buf_close) struct buf response = BUF_INIT(BUF_MAX_TEXT);
	struct tunnel_http_call c = {
		.method = "POST", .body = &body, .text = &response,
	};

	buf_puts(&path, "/api/v1/namespaces/");
	url_escape(&path, namespace == NULL ? "" : namespace, "/");
	buf_puts(&path, "/pods/");
	url_escape(&path, name == NULL ? "" : name, "/");
	buf_puts(&path, "/eviction");
	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", session->k.version.minor < POLICY_V1_SINCE
	            ? "policy/v1beta1" : "policy/v1");
	jsonout_str(&o, "kind", "Eviction");
	jsonout_object(&o, "metadata");
	jsonout_str(&o, "name", name);
	jsonout_str(&o, "namespace", namespace);
	jsonout_end(&o);
	if (grace_s >= 0) {
		jsonout_object(&o, "deleteOptions");
		jsonout_i64(&o, "gracePeriodSeconds", grace_s);
		jsonout_end(&o);
	}
	jsonout_end(&o);
	if (buf_check(&path, e) < 0 || buf_check(&body, e) < 0)
		return -1;
	c.path = path.data;
	/* 429 means that a PodDisruptionBudget blocks the eviction; it is
	 * retried later.  A terminating namespace rejects evictions, but is
	 * about to delete the pod. */
	if (kube_api_call(session, &c, e) == 0 || c.status == 429 ||
	    e->kind == ERR_MISSING ||
	    (c.status == 403 && response.len > 0 &&
	     strstr(response.data, "being terminated") != NULL))
		return 0;
	return -1;
}

/* Free *out with json_free(). */
static int read_pods(const struct session *session, const char *node,
                     struct json **out, struct err *e)
{
	char path[400];
	struct tunnel_http_call c = { .path = path, .out = out };

	(void)snprintf(path, sizeof(path), "/api/v1/pods?fieldSelector="
	               "spec.nodeName%%3D%.253s", node);
	return kube_api_call(session, &c, e);
}

/* Request the eviction of the pods that remain on the node, and count them. */
static int evict_all(const struct session *session, const char *node,
                     const struct drain_pods_rules *r, size_t *out_left,
                     struct err *e)
{
	AUTO_JSON struct json *all = NULL;
	int rc = read_pods(session, node, &all, e);
	const struct json *items = json_member(all, "items");

	*out_left = 0;
	for (size_t i = 0; rc == 0 && i < json_count(items); i++) {
		const struct json *pod = json_item(items, i);

		if (!drain_pods_evicts(pod, r))
			continue;
		(*out_left)++;
		if (json_find(pod, "metadata.deletionTimestamp") == NULL)
			rc = evict(session, pod, r->grace_s, e);
	}
	return rc;
}

int drain_kept(const struct session *session, const char *node,
               const struct drain_pods_rules *r, struct buf *out,
               struct err *e)
{
	AUTO_JSON struct json *all = NULL;

	if (read_pods(session, node, &all, e) < 0)
		return -1;
	drain_pods_kept(json_member(all, "items"), r, out);
	return buf_check(out, e);
}

int drain_check(const struct session *session, const char *node,
                const struct drain_pods_rules *r, struct err *e)
{
	AUTO(buf_close) struct buf kept = BUF_INIT(BUF_MAX_TEXT);

	if (drain_kept(session, node, r, &kept, e) < 0)
		return -1;
	if (kept.len == 0)
		return 0;
	(void)err_set(e, ERR_REFUSED, "cannot drain node '%.60s' because pods "
	              "would be lost: %.250s", node, kept.data);
	return err_hint(e, "to drain it anyway, set the keys in parentheses to "
	                "true in " DRAIN_PODS_KEY);
}

/* Uncordon the node if this drain cordoned it, and report the remaining
 * pods. */
static int give_up(const struct session *session, const struct nodes_one *n,
                   size_t left, long long after_s, struct err *e)
{
	struct err ignored = ERR_INIT;

	if (!n->closed)
		(void)!patch(session, n->name, "null", "null", &ignored);
	(void)err_set(e, ERR_REMOTE,
	              "%zu pods on node '%s' have not terminated after %lld s",
	              left, n->name, after_s);
	return err_hint(e, "a PodDisruptionBudget may block the eviction; to "
	                "wait longer, raise " DRAIN_PODS_KEY ".timeout (0: no "
	                "limit)");
}

int drain_node(const struct session *session, const struct nodes_one *n,
               const struct drain_pods_rules *r, struct err *e)
{
	struct wait w = wait_begin_ms(r->timeout_s > 0 ? r->timeout_s * 1000
	                              : INT64_MAX / 2);
	size_t left = 0;

	w.what = "pods to be evicted";
	if (drain_check(session, n->name, r, e) < 0 ||
	    drain_cordon(session, n, e) < 0)
		return -1;
	while (evict_all(session, n->name, r, &left, e) == 0) {
		if (left == 0)
			return 0;
		if (!wait_more(&w))
			return give_up(session, n, left, r->timeout_s, e);
	}
	return -1;
}
