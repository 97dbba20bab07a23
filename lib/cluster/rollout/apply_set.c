/* apply_set.c - apply a set of Kubernetes objects, and delete those that were
 * removed from it. */
#include "cluster/rollout/apply_set.h"

#include <stdio.h>
#include <string.h>

#include "cluster/kube/kube_api.h"
#include "cluster/kube/kube_apply.h"
#include "util/base/str.h"
#include "util/formats/jsonout.h"

#define NAMESPACE "kube-system"

/* ---- the record in the cluster ---- */

static void copy(const struct json *kept, const char *path, char *out,
                 size_t size)
{
	const char *text = json_text(json_find(kept, path));

	(void)snprintf(out, size, "%s", text == NULL ? "" : text);
}

int apply_set_read(struct apply_set *a, struct err *e)
{
	struct json *kept = NULL;
	char path[200];
	struct tunnel_http_call c = { .path = path, .out = &kept };
	const char *list;
	int rc;

	(void)snprintf(path, sizeof(path), "/api/v1/namespaces/" NAMESPACE
	               "/configmaps/%s", a->name);
	rc = kube_api_call(a->session, &c, e);
	if (rc < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	copy(kept, "data.digest", a->last_digest, sizeof(a->last_digest));
	copy(kept, "data.note", a->last_note, sizeof(a->last_note));
	list = json_text(json_find(kept, "data.objects"));
	while (list != NULL && *list != '\0') {
		size_t n = strcspn(list, "\n");

		strvec_add(&a->last, "%.*s", (int)n, list);
		list += n + (list[n] == '\n');
	}
	json_free(kept);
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
	if (a->note[0] != '\0')
		jsonout_str(&o, "note", a->note);
	jsonout_str(&o, "objects", objects);
	jsonout_end(&o);
	jsonout_end(&o);
}

/* With an empty digest, the next run applies everything again. */
static int save_list(const struct apply_set *a, const char *digest,
                     struct err *e)
{
	struct buf body = BUF_INIT(BUF_MAX_RPC), all = BUF_INIT(BUF_MAX_RPC);
	struct kube_object kept = {
		.api = "v1", .kind = "ConfigMap", .space = NAMESPACE,
	};
	char id[KUBE_MANIFESTS_ID];
	int rc;

	for (size_t i = 0; i < a->text.objects.count; i++) {
		kube_manifests_id(&a->text.objects.list[i], id);
		buf_printf(&all, "%s\n", id);
	}
	/* The next run deletes what this one could not. */
	for (size_t i = 0; a->failed > 0 && i < a->last.count; i++)
		if (!kube_manifests_has(&a->text.objects, a->last.list[i]))
			buf_printf(&all, "%s\n", a->last.list[i]);
	print_list(a, digest, all.data == NULL ? "" : all.data, &body);
	rc = buf_check(&all, e) < 0 ? -1 : buf_check(&body, e);
	if (rc == 0) {
		(void)snprintf(kept.name, sizeof(kept.name), "%s", a->name);
		kept.text = body.data;
		kept.len = body.len;
		rc = kube_apply(a->session, &kept, 0, e);
	}
	buf_close(&all);
	buf_close(&body);
	return rc;
}

/* ---- applying ---- */

static _Bool defines_kinds(const struct kube_manifests *all)
{
	for (size_t i = 0; i < all->count; i++)
		if (strcmp(all->list[i].kind, "CustomResourceDefinition") == 0)
			return 1;
	return 0;
}

static int apply(const struct apply_set *a, const struct kube_object *o,
                 struct err *e)
{
	return kube_apply(a->session, o, defines_kinds(&a->text.objects), e);
}

static int delete(const struct apply_set *a, const struct kube_object *o,
                  struct err *e)
{
	return kube_apply_delete(a->session, o, e);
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
	reporter_warn(&a->session->events, o->kind, "%s: %.200s", o->name,
	              why.text);
	if (a->failed++ == 0)
		a->first = why;
}

/* Another API version, or an explicit default namespace, changes the ID of an
 * object but not its UID. */
static int is_still_listed(const struct apply_set *a,
                           const struct kube_object *old, _Bool *out,
                           struct err *e)
{
	const struct kube_manifests *m = &a->text.objects;
	char old_uid[KUBE_APPLY_UID], uid[KUBE_APPLY_UID];

	*out = 0;
	for (size_t i = 0; !*out && i < m->count; i++) {
		if (strcmp(m->list[i].kind, old->kind) != 0 ||
		    strcmp(m->list[i].name, old->name) != 0)
			continue;
		if (kube_apply_uid(a->session, old, old_uid, e) < 0 ||
		    kube_apply_uid(a->session, &m->list[i], uid, e) < 0)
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
	_Bool listed;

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
	return a->failed == 0 ? 0
	       : err_set(e, ERR_REMOTE,
	                 "%zu of %zu addon objects failed: %.300s",
	                 a->failed, a->changed,
	                 a->first.text);
}

void apply_set_clear(struct apply_set *a)
{
	addons_load_clear(&a->text);
	strvec_clear(&a->last);
}
