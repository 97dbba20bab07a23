/* apply_set.c - apply a set of Kubernetes objects, and delete those that were
 * removed from it. */
#include "cluster/rollout/apply_set.h"

#include "cluster/config/kube_manifests.h"
#include "cluster/kube/kube_api.h"
#include "cluster/session/session.h"
#include "util/base/str.h"
#include "util/base/wait.h"
#include "util/formats/jsonout.h"
#include "util/net/url.h"

#define NAMESPACE "kube-system"

enum { UID_SIZE = 64 };

/* ---- the record in the cluster ---- */

int apply_set_read(struct apply_set *a, struct err *e)
{
	AUTO_JSON struct json *kept = NULL;
	char path[200];
	const char *list;

	(void)snprintf(path, sizeof(path), KUBE_API_SYSTEM "configmaps/%s",
	               a->name);
	if (kube_api_get(a->session, path, &kept, e) < 0)
		return -1;
	STR_COPY(a->last_digest, json_text_at(kept, "data.digest"));
	STR_COPY(a->last_note, json_text_at(kept, "data.note"));
	list = json_text_at(kept, "data.objects");
	while (*list != '\0') {
		size_t n = strcspn(list, "\n");

		strvec_add(&a->last, "%.*s", (int)n, list);
		list += n + (list[n] == '\n');
	}
	return strvec_check(&a->last, e);
}

static void print_list(const struct apply_set *a, const char *digest,
                       const char *objects, struct buf *out)
{
	struct jsonout o = JSONOUT_INIT(out, 0);

	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", "v1");
	jsonout_str(&o, "kind", "ConfigMap");
	jsonout_object(&o, "metadata");
	jsonout_str(&o, "name", a->name);
	jsonout_str(&o, "namespace", NAMESPACE);
	jsonout_end(&o);
	jsonout_object(&o, "data");
	jsonout_str(&o, "digest", digest);
	jsonout_str_if_set(&o, "note", a->note);
	jsonout_str(&o, "objects", objects);
	jsonout_end(&o);
	jsonout_end(&o);
}

/* ---- finding an object's API path ---- */

static int find_kind(const struct session *session, const char *base,
                     const char *kind, char plural[80], bool *out_namespaced,
                     struct err *e)
{
	AUTO_JSON struct json *j = NULL;
	struct tunnel_http_call c = { .path = base, .out = &j };
	const struct json *all;

	if (kube_api_call(session, &c, e) < 0)
		return -1;
	plural[0] = '\0';
	all = json_member(j, "resources");
	for (size_t i = 0; i < json_count(all); i++) {
		const struct json *r = json_item(all, i);
		const char *name = json_text(json_member(r, "name"));

		/* Names such as "pods/status" are subresources. */
		if (!json_is_text(r, "kind", kind) || name == NULL ||
		    strchr(name, '/') != NULL)
			continue;
		(void)snprintf(plural, 80, "%s", name);
		if (json_get_bool(r, "namespaced", out_namespaced, e) < 0)
			return -1;
	}
	if (plural[0] == '\0')
		return err_set(e, ERR_MISSING, "the cluster has no resource "
		               "kind '%.79s' in '%s'", kind, base);
	return 0;
}

static int find_path(const struct session *session, const struct kube_object *o,
                     bool is_new_kind, struct buf *out, struct err *e)
{
	struct wait w = wait_begin(WAIT_KIND);
	char base[200], plural[80];
	bool namespaced = false;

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

/* A fallback for server-side apply, which panics on an APIService until
 * Kubernetes 1.21 (kubernetes/kubernetes#89264). */
static int merge_patch(const struct session *session,
                       const struct kube_object *o, struct buf *path,
                       struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_RPC);

	if (kube_manifests_json(o, &body, e) < 0)
		return -1;
	if (kube_api_send(session, "PATCH", path->data, body.data, e) == 0)
		return 0;
	if (e->kind != ERR_MISSING)
		return -1;
	*strrchr(path->data, '/') = '\0';
	return kube_api_send(session, "POST", path->data, body.data, e);
}

/* Create or update an object. Fields that other clients set are kept unless the
 * manifest also sets them. An unknown kind gives ERR_MISSING. With
 * `is_new_kind`, wait for the kind, because the API serves it only shortly
 * after its CRD is created. */
static int kube_apply(const struct session *session,
                      const struct kube_object *o, bool is_new_kind,
                      struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);
	const struct buf body = { .data = (char *)o->text, .len = o->len };
	struct tunnel_http_call c = {
		.method = "PATCH", .type = "application/apply-patch+yaml",
		.body = &body,
	};

	if (find_path(session, o, is_new_kind, &path, e) < 0)
		return -1;
	if (str_has_prefix(o->api, "apiregistration.k8s.io/"))
		return merge_patch(session, o, &path, e);
	/* The server tracks which fields Lifeboat manages. Only the fields in
	 * the manifest are overwritten. */
	buf_puts(&path, "?fieldManager=lifeboat&force=true");
	if (buf_check(&path, e) < 0)
		return -1;
	c.path = path.data;
	return kube_api_call(session, &c, e);
}

/* Delete an object. A missing object is not an error. */
static int delete(const struct apply_set *a, const struct kube_object *o,
                  struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);

	if (find_path(a->session, o, false, &path, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	return kube_api_delete(a->session, path.data, NULL, e);
}

/* Get the UID of the object in the cluster, or "" if it does not exist. */
static int read_uid(const struct session *session, const struct kube_object *o,
                    char out[UID_SIZE], struct err *e)
{
	AUTO(buf_close) struct buf path = BUF_INIT(BUF_MAX_LINE);
	AUTO_JSON struct json *object = NULL;
	const char *uid = "";

	out[0] = '\0';
	if (find_path(session, o, false, &path, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (kube_api_get(session, path.data, &object, e) < 0)
		return -1;
	if (object != NULL && json_get_str(object, "metadata.uid", &uid, e) < 0)
		return -1;
	(void)snprintf(out, UID_SIZE, "%s", uid);
	return 0;
}

/* With an empty digest, the next run applies everything again. */
static int save_list(const struct apply_set *a, const char *digest,
                     struct err *e)
{
	AUTO(buf_close) struct buf body = BUF_INIT(BUF_MAX_RPC);
	AUTO(buf_close) struct buf all = BUF_INIT(BUF_MAX_RPC);
	struct kube_object kept = {
		.api = "v1", .kind = "ConfigMap", .space = NAMESPACE,
	};
	char id[KUBE_MANIFESTS_ID];

	for (size_t i = 0; i < a->text.objects.count; i++) {
		kube_manifests_id(&a->text.objects.list[i], id);
		buf_printf(&all, "%s\n", id);
	}
	/* The next run deletes what this one could not. */
	for (size_t i = 0; a->failed > 0 && i < a->last.count; i++)
		if (!kube_manifests_has(&a->text.objects, a->last.list[i]))
			buf_printf(&all, "%s\n", a->last.list[i]);
	print_list(a, digest, buf_text(&all), &body);
	if (buf_check(&all, e) < 0 || buf_check(&body, e) < 0)
		return -1;
	STR_COPY(kept.name, a->name);
	kept.text = body.data;
	kept.len = body.len;
	return kube_apply(a->session, &kept, false, e);
}

/* ---- applying ---- */

static bool defines_kinds(const struct kube_manifests *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->list[i].kind, "CustomResourceDefinition") == 0)
			return true;
	return false;
}

static int apply(const struct apply_set *a, const struct kube_object *o,
                 struct err *e)
{
	return kube_apply(a->session, o, defines_kinds(&a->text.objects), e);
}

static void change_object(struct apply_set *a, const struct kube_object *o,
                          int (*change)(const struct apply_set *a,
                               const struct kube_object *o, struct err *e),
                 const char *how)
{
	char what[450];
	struct err why = ERR_INIT;

	(void)snprintf(what, sizeof(what), "%s %s%s%s", o->kind, o->space,
	               o->space[0] == '\0' ? "" : "/", o->name);
	reporter_change(&a->session->events, NULL, what, how);
	a->changed++;
	if (change(a, o, &why) == 0)
		return;
	reporter_warn(&a->session->events, o->kind, "%s: %s", o->name,
	              ERR_TEXT(&why));
	if (a->failed++ == 0)
		a->first = why;
}

/* Another API version, or an explicit default namespace, changes the ID of an
 * object but not its UID. */
static int is_still_listed(const struct apply_set *a,
                           const struct kube_object *old, bool *out,
                           struct err *e)
{
	const struct kube_manifests *m = &a->text.objects;
	char old_uid[UID_SIZE], uid[UID_SIZE];

	*out = false;
	for (size_t i = 0; !*out && i < m->count; i++) {
		if (strcmp(m->list[i].kind, old->kind) != 0 ||
		    strcmp(m->list[i].name, old->name) != 0)
			continue;
		if (read_uid(a->session, old, old_uid, e) < 0 ||
		    read_uid(a->session, &m->list[i], uid, e) < 0)
			return -1;
		*out = old_uid[0] == '\0' || strcmp(old_uid, uid) == 0;
	}
	return 0;
}

/* This is safe because Lifeboat applied the object, the operator has removed it
 * from the set, and its manifest can recreate it.  No manifest recreates the
 * contents of a namespace or a volume, or the objects of a CRD. */
static int prune(struct apply_set *a, const struct kube_object *old,
                 struct err *e)
{
	bool listed;

	if (is_still_listed(a, old, &listed, e) < 0)
		return -1;
	if (listed)
		return 0;
	if (str_list_has("Namespace,PersistentVolume,PersistentVolumeClaim,"
	                 "CustomResourceDefinition", ",", old->kind))
		reporter_warn(&a->session->events, old->kind, "%s%s%s is no "
		              "longer an addon, but is kept because it may "
		              "hold data", old->space,
		              old->space[0] == '\0' ? "" : "/", old->name);
	else
		change_object(a, old, delete, "deleting");
	return 0;
}

int apply_set_change(struct apply_set *a, struct err *e)
{
	const struct kube_manifests *m = &a->text.objects;
	struct kube_object old;

	/* Record the objects first, so that the next run recognizes them if
	 * this one is killed. */
	if (a->last.count == 0 && save_list(a, "", e) < 0)
		return -1;
	for (size_t i = 0; i < m->count; i++)
		change_object(a, &m->list[i], apply, "applying");
	/* Delete in reverse order, because later objects depend on earlier
	 * ones.  A rejected object may be the replacement of an old one. */
	for (size_t i = a->failed == 0 ? a->last.count : 0; i-- > 0;)
		if (!kube_manifests_has(m, a->last.list[i]) &&
		    kube_manifests_parse_id(a->last.list[i], &old) &&
		    prune(a, &old, e) < 0)
			return -1;
	if (save_list(a, a->failed > 0 ? "" : a->digest, e) < 0)
		return -1;
	if (a->failed == 0)
		return 0;
	return err_from(e, ERR_REMOTE, &a->first,
	                "%zu of %zu addon objects failed", a->failed,
	                a->changed);
}

void apply_set_clear(struct apply_set *a)
{
	addons_load_clear(&a->text);
	strvec_clear(&a->last);
}
