/* revert_merge.c - compute the reverted version of one object. */
#include "restore/revert/revert_merge.h"

#include "restore/revert/field_set.h"
#include "restore/revert/three_way.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

/* ---- the content of an object ---- */

/* Stored and served objects differ in these fields. */
static bool is_representation(const char *owner, const char *key)
{
	if (strcmp(owner, "volumeClaimTemplates") == 0)
		return strcmp(key, "kind") == 0 ||
		       strcmp(key, "apiVersion") == 0;
	return strcmp(owner, "metadata") == 0 &&
	       strcmp(key, "creationTimestamp") == 0;
}

static void remove_controller_annotations(struct json *metadata)
{
	static const char *const all[] = {
		"deployment.kubernetes.io/revision",
		"deprecated.daemonset.template.generation",
		"autoscaling.alpha.kubernetes.io/conditions",
		"autoscaling.alpha.kubernetes.io/current-metrics",
		"control-plane.alpha.kubernetes.io/leader",
	};
	struct json *annotations = json_edit_member(metadata, "annotations");

	for (size_t i = 0; i < COUNT(all); i++)
		json_edit_remove(annotations, all[i]);
	if (json_count(annotations) == 0)
		json_edit_remove(metadata, "annotations");
}

static int copy_metadata(const struct json *object, struct json *to,
                         struct err *e)
{
	const struct json *from = json_find(object, "metadata");
	AUTO_JSON struct json *metadata = NULL;

	if (json_edit_new_object(&metadata, e) < 0 ||
	    json_edit_set(metadata, "labels",
	                  json_find(from, "labels"), e) < 0 ||
	    json_edit_set(metadata, "annotations",
	                  json_find(from, "annotations"), e) < 0)
		return -1;
	remove_controller_annotations(metadata);
	return json_edit_set(to, "metadata", metadata, e);
}

/* The API server does not add or remove fields in custom resources, which may
 * use any name for their own fields. */
static void normalize(struct json *object)
{
	const char *version = json_text_at(object, "apiVersion");

	/* A role without rules is served with null. */
	if (strcmp(version, "rbac.authorization.k8s.io/v1") == 0 &&
	    json_find(object, "rules") == NULL)
		json_edit_remove(object, "rules");
	if (strchr(version, '.') == NULL)
		json_edit_prune(json_edit_find(object, "spec"), "spec",
		                is_representation);
	if (strcmp(version, "v1") == 0)
		json_edit_prune(json_edit_find(object, "template"), "template",
		                is_representation);
}

int revert_merge_content(const struct json *object, struct json **out,
                         struct err *e)
{
	if ((object != NULL ? json_edit_copy(object, out, e)
	                    : json_edit_new_object(out, e)) < 0)
		return -1;
	normalize(*out);
	json_edit_remove(*out, "status");
	return copy_metadata(object, *out, e);
}

int revert_merge_is_same(const struct json *a, const struct json *b, bool *out,
                         struct err *e)
{
	AUTO_JSON struct json *x = NULL;
	AUTO_JSON struct json *y = NULL;

	if (revert_merge_content(a, &x, e) < 0 ||
	    revert_merge_content(b, &y, e) < 0)
		return -1;
	*out = json_edit_is_equal(x, y);
	return 0;
}

bool revert_merge_is_recreated(const struct revert_step *s)
{
	return s->after != NULL &&
	       !json_is_text(s->after, "metadata.uid",
	                     json_text_at(s->before, "metadata.uid"));
}

/* ---- merging ---- */

/* The contents of two versions, and the fields of all managers. */
struct change {
	struct json *before, *after, *fields;
};

static int read_change(struct change *c, const struct json *before,
                       const struct json *after, const struct json *live,
                       struct err *e)
{
	if (revert_merge_content(before, &c->before, e) < 0 ||
	    revert_merge_content(after, &c->after, e) < 0 ||
	    json_edit_new_object(&c->fields, e) < 0 ||
	    field_set_add_object(c->fields, before, e) < 0 ||
	    field_set_add_object(c->fields, after, e) < 0)
		return -1;
	return field_set_add_object(c->fields, live, e);
}

static int undo_change(const struct change *c, const struct json *live,
                       struct json **out, struct strvec *conflicts,
                       struct err *e)
{
	const struct three_way change = { c->before, c->after, c->fields };

	if (json_edit_copy(live, out, e) < 0)
		return -1;
	normalize(*out);
	return three_way_revert(&change, *out, conflicts, e);
}

static void clear_change(struct change *c)
{
	json_free(c->before);
	json_free(c->after);
	json_free(c->fields);
}

static void set_state(struct revert_step *s, bool is_same)
{
	s->why = (struct err_record)ERR_INIT;
	if (s->conflicts.count > 0)
		revert_plan_leave(s, REVERT_CONFLICT, "%s", s->after == NULL
		                  ? "it was deleted, and recreated later with "
		                    "other values"
		                  : "these fields were changed again later");
	else if (!is_same)
		s->state = REVERT_PENDING;
	else if (own_manager_remains(s->live, OWN_MANAGER_REVERT))
		s->state = REVERT_UNFINISHED;
	else
		s->state = REVERT_UNCHANGED;
}

/* The fields that keep their live value in a reverted object, because the old
 * value would destroy data or is no longer valid. */
struct exclusion {
	struct revert_step *s;
	struct json *before;
	const struct json *after;
	struct err *e;
};

/* Keep the member `name` of the object at the path `parent`. */
static int keep(const struct exclusion *x, const char *parent, const char *name,
                const char *reason)
{
	const struct json *after = json_member(json_find(x->after, parent),
	                                       name);
	const struct json *live = json_member(json_find(x->s->live, parent),
	                                      name);
	struct json *owner = json_edit_find(x->before, parent);
	const struct json *before = json_member(owner, name);

	if (!json_edit_is_object(owner) || json_edit_is_equal(before, after))
		return 0;
	if (!json_edit_is_equal(before, live))
		strvec_add(&x->s->notes, "%s%s%s is not reverted: %s", parent,
		           parent[0] != '\0' ? "." : "", name, reason);
	return json_edit_set(owner, name, after, x->e);
}

/* ---- workloads ---- */

static bool is_scaled_to_zero(const struct json *workload)
{
	return json_lookup_number(workload, "spec.replicas", 1) == 0;
}

/* An autoscaler neither starts nor stops a workload: at zero replicas, it is
 * disabled.  A workload is stopped only by name, as in the undo command. */
static int keep_autoscaled(const struct exclusion *x)
{
	if (x->s->keeps_replicas == NULL ||
	    (is_scaled_to_zero(x->after) && is_scaled_to_zero(x->s->live)) ||
	    (is_scaled_to_zero(x->before) && x->s->is_named))
		return 0;
	return keep(x, "spec", "replicas", x->s->keeps_replicas);
}

static int keep_claims(const struct exclusion *x)
{
	static const char policy[] = "persistentVolumeClaimRetentionPolicy";
	static const char reason[] = "that could delete volumes";
	const struct json *old = json_member(json_find(x->before, "spec"),
	                                     policy);
	const int64_t replicas = json_lookup_number(x->before, "spec.replicas",
	                                            1);

	if (replicas != json_lookup_number(x->after, "spec.replicas", 1) &&
	    replicas < json_lookup_number(x->s->live, "spec.replicas", 1)) {
		x->s->lowers_replicas = true;
		if (keep(x, "spec", "replicas", reason) < 0)
			return -1;
	}
	if ((json_is_text(old, "whenScaled", "Delete") ||
	     json_is_text(old, "whenDeleted", "Delete")) &&
	    keep(x, "spec", policy, reason) < 0)
		return -1;
	return keep(x, "spec", "ordinals", reason);
}

/* ---- Services ---- */

static const struct json *find_port(const struct json *ports,
                                    const struct json *port)
{
	for (size_t i = 0; i < json_count(ports); i++) {
		const struct json *other = json_item(ports, i);

		if (json_edit_is_equal(json_find(other, "port"),
		                       json_find(port, "port")) &&
		    json_edit_is_equal(json_find(other, "protocol"),
		                       json_find(port, "protocol")))
			return other;
	}
	return NULL;
}

static int keep_addresses(const struct exclusion *x)
{
	static const char *const all[] = {
		"clusterIP", "clusterIPs", "ipFamilies", "healthCheckNodePort",
	};
	static const char reason[] = "the recreated Service has its own";
	struct json *ports = json_edit_find(x->before, "spec.ports");

	for (size_t i = 0; i < COUNT(all); i++)
		if (json_member(json_find(x->before, "spec"), all[i]) != NULL &&
		    json_member(json_find(x->after, "spec"), all[i]) != NULL &&
		    keep(x, "spec", all[i], reason) < 0)
			return -1;
	for (size_t i = 0; i < json_count(ports); i++) {
		struct json *port = json_edit_item(ports, i);
		const struct json *old = json_find(port, "nodePort");
		const struct json *now = json_find(find_port(
			json_find(x->after, "spec.ports"), port), "nodePort");

		if (old == NULL || now == NULL || json_edit_is_equal(old, now))
			continue;
		strvec_add(&x->s->notes, "spec.ports[%zu].nodePort is not "
		           "reverted: %s", i, reason);
		if (json_edit_set(port, "nodePort", now, x->e) < 0)
			return -1;
	}
	return 0;
}

/* ---- CA bundles ---- */

static const char rotated[] = "it may have been rotated; name the object to "
	"revert it";

static int keep_webhook_bundles(const struct exclusion *x)
{
	struct json *hooks = json_edit_find(x->before, "webhooks");

	for (size_t i = 0; i < json_count(hooks); i++) {
		struct json *hook = json_edit_item(hooks, i);
		struct json *config = json_edit_find(hook, "clientConfig");
		const char *name = json_text_at(hook, "name");
		const struct json *after = json_lookup_item(
			json_find(x->after, "webhooks"), "name", name);
		const struct json *bundle = json_find(after,
		                                      "clientConfig.caBundle");

		if (after == NULL || config == NULL ||
		    json_edit_is_equal(json_find(config, "caBundle"), bundle))
			continue;
		strvec_add(&x->s->notes, "the caBundle of %s is not reverted: "
		           "%s", name, rotated);
		if (json_edit_set(config, "caBundle", bundle, x->e) < 0)
			return -1;
	}
	return 0;
}

/* ---- all kinds ---- */

static int keep_by_kind(const struct exclusion *x)
{
	static const char only_labels[] = "only the labels of a node are safe";
	const struct revert_step *s = x->s;

	if (revert_plan_is(s, "statefulsets"))
		return keep_claims(x);
	if (revert_plan_is(s, "nodes")) {
		if (keep(x, "metadata", "annotations", only_labels) < 0)
			return -1;
		return keep(x, "", "spec", only_labels);
	}
	if (revert_plan_is(s, "services") && revert_merge_is_recreated(s))
		return keep_addresses(x);
	if (revert_plan_is(s, "serviceaccounts") &&
	    revert_merge_is_recreated(s))
		return keep(x, "", "secrets", "the old tokens no longer exist");
	if (revert_plan_is(s, "clusterroles") &&
	    json_find(x->before, "aggregationRule") != NULL)
		return keep(x, "", "rules", "a controller aggregates them");
	return 0;
}

/* Edit `before` so that these fields do not differ from `after`.  Both are
 * results of revert_merge_content().  Each change that is thereby not undone
 * gets a note in `s`, whose notes must be empty, and counts as withheld. */
static int exclude_kept(struct revert_step *s, struct json *before,
                        const struct json *after, struct err *e)
{
	const struct exclusion x = { s, before, after, e };

	s->lowers_replicas = false;
	if (keep_autoscaled(&x) < 0)
		return -1;
	if (!s->is_named && (keep(&x, "spec", "caBundle", rotated) < 0 ||
	                     keep_webhook_bundles(&x) < 0))
		return -1;
	if (keep_by_kind(&x) < 0)
		return -1;
	s->withheld = s->notes.count;
	return strvec_check(&s->notes, e);
}

int revert_merge_step(struct revert_step *s, struct err *e)
{
	AUTO(clear_change) struct change c = { .before = NULL };
	bool is_same = false;

	json_free(s->merged);
	s->merged = NULL;
	strvec_clear(&s->conflicts);
	strvec_clear(&s->notes);
	if (read_change(&c, s->before, s->after, s->live, e) < 0 ||
	    exclude_kept(s, c.before, c.after, e) < 0 ||
	    undo_change(&c, s->live, &s->merged, &s->conflicts, e) < 0 ||
	    revert_merge_is_same(s->merged, s->live, &is_same, e) < 0)
		return -1;
	set_state(s, is_same);
	return 0;
}

/* Repeating the write would change nothing. */
int revert_merge_has_lasted(const struct revert_step *s, const struct json *now,
                            bool *out, struct err *e)
{
	AUTO(strvec_clear) struct strvec conflicts = STRVEC_INIT;
	AUTO(clear_change) struct change c = { .before = NULL };
	AUTO_JSON struct json *again = NULL;

	if (read_change(&c, s->merged, s->live, now, e) < 0)
		return -1;
	/* The autoscaler takes over as soon as the workload runs again. */
	if (s->keeps_replicas != NULL &&
	    json_lookup_number(s->merged, "spec.replicas", 0) > 0 &&
	    json_lookup_number(now, "spec.replicas", 0) > 0) {
		json_edit_remove(json_edit_find(c.before, "spec"), "replicas");
		json_edit_remove(json_edit_find(c.after, "spec"), "replicas");
	}
	if (undo_change(&c, now, &again, &conflicts, e) < 0 ||
	    revert_merge_is_same(again, now, out, e) < 0)
		return -1;
	if (conflicts.count > 0)
		*out = false;
	return 0;
}
