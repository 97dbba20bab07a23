/* kube_apply.c - apply or delete a Kubernetes object. */
#include "cluster/kube/kube_apply.h"

#include <stdio.h>
#include <string.h>

#include "cluster/kube/kube_api.h"
#include "util/base/wait.h"
#include "util/net/url.h"

/* ---- finding an object's API path ---- */

static int find_kind(const struct session *session, const char *base,
                     const char *kind, char plural[80], _Bool *out_namespaced,
                     struct err *e)
{
	struct json *j = NULL;
	struct tunnel_http_call c = { .path = base, .out = &j };
	const struct json *all;
	int rc = kube_api_call(session, &c, e);

	plural[0] = '\0';
	all = json_member(j, "resources");
	for (size_t i = 0; rc == 0 && i < json_count(all); i++) {
		const struct json *r = json_item(all, i);
		const char *name = json_text(json_member(r, "name"));

		/* Names such as "pods/status" are subresources. */
		if (!json_is_text(r, "kind", kind) || name == NULL ||
		    strchr(name, '/') != NULL)
			continue;
		(void)snprintf(plural, 80, "%s", name);
		rc = json_get_bool(r, "namespaced", out_namespaced, e);
	}
	json_free(j);
	if (rc < 0)
		return -1;
	if (plural[0] == '\0')
		return err_set(e, ERR_MISSING, "the cluster has no resource "
		               "kind '%.79s' in '%s'", kind, base);
	return 0;
}

static int find_path(const struct session *session, const struct kube_object *o,
                     _Bool is_new_kind, struct buf *out, struct err *e)
{
	struct wait w = wait_begin(WAIT_KIND);
	char base[200], plural[80];
	_Bool namespaced = 0;

	(void)snprintf(base, sizeof(base), "/%s/%s",
	               strchr(o->api, '/') == NULL ? "api" : "apis", o->api);
	while (find_kind(session, base, o->kind, plural, &namespaced, e) < 0) {
		if (e->kind != ERR_MISSING || !is_new_kind || !wait_more(&w))
			return -1;
	}
	buf_puts(out, base);
	if (namespaced) {
		buf_puts(out, "/namespaces/");
		url_escape(out, o->space[0] == '\0' ? "default"
		           : o->space, "/");
	}
	buf_printf(out, "/%s/", plural);
	url_escape(out, o->name, "/");
	return buf_check(out, e);
}

/* ---- applying and deleting ---- */

static int send(const struct session *session, const char *method,
                const char *path, const char *type, const struct buf *body,
                struct err *e)
{
	struct buf response = BUF_INIT(BUF_MAX_RPC);
	struct tunnel_http_call c = {
		.method = method, .path = path, .type = type, .body = body,
		.text = &response,
	};
	int rc = kube_api_call(session, &c, e);

	buf_close(&response);
	return rc;
}

/* The server tracks which fields Lifeboat manages. Only the fields in the
 * manifest are overwritten. */
static int server_side_apply(const struct session *session,
                             const struct kube_object *o, struct buf *path,
                             struct err *e)
{
	const struct buf body = { .data = (char *)o->text, .len = o->len };

	buf_puts(path, "?fieldManager=lifeboat&force=true");
	return buf_check(path, e) < 0
	               ? -1
	               : send(session, "PATCH", path->data,
	                      "application/apply-patch+yaml", &body, e);
}

/* A fallback for server-side apply, which panics on an APIService until
 * Kubernetes 1.21 (kubernetes/kubernetes#89264). */
static int merge_patch(const struct session *session,
                       const struct kube_object *o, struct buf *path,
                       struct err *e)
{
	struct buf body = BUF_INIT(BUF_MAX_RPC);
	int rc = kube_manifests_json(o, &body, e);

	if (rc == 0)
		rc = send(session, "PATCH", path->data,
		          "application/merge-patch+json", &body, e);
	if (rc < 0 && e->kind == ERR_MISSING) {
		*strrchr(path->data, '/') = '\0';
		rc = kube_api_send(session, "POST", path->data, body.data, e);
	}
	buf_close(&body);
	return rc;
}

int kube_apply(const struct session *session, const struct kube_object *o,
               _Bool is_new_kind, struct err *e)
{
	struct buf path = BUF_INIT(BUF_MAX_LINE);
	int rc = find_path(session, o, is_new_kind, &path, e);

	if (rc == 0)
		rc = strncmp(o->api, "apiregistration.k8s.io/", 23) == 0
		     ? merge_patch(session, o, &path, e)
		     : server_side_apply(session, o, &path, e);
	buf_close(&path);
	return rc;
}

int kube_apply_delete(const struct session *session,
                      const struct kube_object *o, struct err *e)
{
	struct buf path = BUF_INIT(BUF_MAX_LINE);
	int rc = find_path(session, o, 0, &path, e);

	if (rc == 0)
		rc = send(session, "DELETE", path.data, NULL, NULL, e);
	buf_close(&path);
	return rc < 0 && e->kind != ERR_MISSING ? -1 : 0;
}

int kube_apply_uid(const struct session *session, const struct kube_object *o,
                   char out[KUBE_APPLY_UID], struct err *e)
{
	struct buf path = BUF_INIT(BUF_MAX_LINE);
	struct json *object = NULL;
	const char *uid = "";
	int rc = find_path(session, o, 0, &path, e);

	if (rc == 0)
		rc = kube_api_get(session, path.data, &object, e);
	else if (e->kind == ERR_MISSING)
		rc = 0;
	if (object != NULL)
		rc = json_get_str(object, "metadata.uid", &uid, e);
	(void)snprintf(out, KUBE_APPLY_UID, "%s", rc == 0 ? uid : "");
	json_free(object);
	buf_close(&path);
	return rc;
}
