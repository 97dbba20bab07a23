/* revert_merge.c - compute the reverted version of one object. */
#include "restore/revert/revert_merge.h"

#include <string.h>

#include "restore/revert/field_set.h"
#include "restore/revert/kept_fields.h"
#include "restore/revert/three_way.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

/* ---- the content of an object ---- */

/* Stored and served objects differ in these fields. */
static _Bool is_representation(const char *owner, const char *key)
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

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
		json_edit_remove(annotations, all[i]);
	if (json_count(annotations) == 0)
		json_edit_remove(metadata, "annotations");
}

static int copy_metadata(const struct json *object, struct json *to,
                         struct err *e)
{
	const struct json *from = json_find(object, "metadata");
	struct json *metadata = NULL;
	int rc = json_edit_new_object(&metadata, e);

	if (rc == 0)
		rc = json_edit_set(metadata, "labels",
		                   json_find(from, "labels"), e);
	if (rc == 0)
		rc = json_edit_set(metadata, "annotations",
		                   json_find(from, "annotations"), e);
	remove_controller_annotations(metadata);
	if (rc == 0)
		rc = json_edit_set(to, "metadata", metadata, e);
	json_free(metadata);
	return rc;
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

int revert_merge_is_same(const struct json *a, const struct json *b, _Bool *out,
                         struct err *e)
{
	struct json *x = NULL, *y = NULL;
	int rc = revert_merge_content(a, &x, e);

	if (rc == 0)
		rc = revert_merge_content(b, &y, e);
	*out = json_edit_is_equal(x, y);
	json_free(x);
	json_free(y);
	return rc;
}

_Bool revert_merge_is_recreated(const struct revert_step *s)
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

static void set_state(struct revert_step *s, _Bool is_same)
{
	s->why = (struct err)ERR_INIT;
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

int revert_merge_step(struct revert_step *s, struct err *e)
{
	struct change c = { .before = NULL };
	_Bool is_same = 0;
	int rc = read_change(&c, s->before, s->after, s->live, e);

	json_free(s->merged);
	s->merged = NULL;
	strvec_clear(&s->conflicts);
	strvec_clear(&s->notes);
	if (rc == 0)
		rc = kept_fields_exclude(s, c.before, c.after, e);
	if (rc == 0)
		rc = undo_change(&c, s->live, &s->merged, &s->conflicts, e);
	if (rc == 0)
		rc = revert_merge_is_same(s->merged, s->live, &is_same, e);
	if (rc == 0)
		set_state(s, is_same);
	clear_change(&c);
	return rc;
}

/* Repeating the write would change nothing. */
int revert_merge_has_lasted(const struct revert_step *s, const struct json *now,
                            _Bool *out, struct err *e)
{
	struct strvec conflicts = STRVEC_INIT;
	struct change c = { .before = NULL };
	struct json *again = NULL;
	int rc = read_change(&c, s->merged, s->live, now, e);

	/* The autoscaler takes over as soon as the workload runs again. */
	if (s->keeps_replicas != NULL &&
	    json_lookup_number(s->merged, "spec.replicas", 0) > 0 &&
	    json_lookup_number(now, "spec.replicas", 0) > 0) {
		json_edit_remove(json_edit_find(c.before, "spec"), "replicas");
		json_edit_remove(json_edit_find(c.after, "spec"), "replicas");
	}
	if (rc == 0)
		rc = undo_change(&c, now, &again, &conflicts, e);
	if (rc == 0)
		rc = revert_merge_is_same(again, now, out, e);
	if (conflicts.count > 0)
		*out = 0;
	json_free(again);
	strvec_clear(&conflicts);
	clear_change(&c);
	return rc;
}
