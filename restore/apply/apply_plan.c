/* apply_plan.c - the objects that `undelete --apply` creates, in order. */
#include "restore/apply/apply_plan.h"

#include "restore/apply/apply_order.h"
#include "restore/apply/permissions.h"
#include "restore/objects/rollouts.h"
#include "restore/recreate/namespace_copy.h"
#include "restore/recreate/recreate.h"
#include "util/base/array.h"

/* ---- objects ---- */

static int add_step(void *arg, const struct document *one, unsigned rank,
                    struct json *object, struct err *e)
{
	struct apply_plan *p = arg;
	const char *held = rollouts_held_revision(one->json);
	struct apply_step *s;

	if (ARRAY_RESERVE(p->steps, p->count, p->capacity, e) < 0) {
		json_free(object);
		return -1;
	}
	s = &p->steps[p->count++];
	*s = (struct apply_step){
		.at = one->at, .object = object,
		.resource = strdup(one->names.resource),
		.is_custom = rank == DELETED_OBJECTS_CUSTOM,
		.last = rank == DELETED_OBJECTS_LAST,
		.held_revision = held != NULL ? strdup(held) : NULL,
		.state = object != NULL ? APPLY_PENDING : APPLY_UNFINISHED,
	};
	if (s->is_custom && one->names.space[0] == '\0')
		s->claim = json_find(object, "spec.claimRef");
	if (p->is_copy)
		s->starts = namespace_copy_starts(object, s->is_custom);
	STR_COPY(s->old_uid, json_text_at(one->json, "metadata.uid"));
	if (s->resource == NULL || (held != NULL && s->held_revision == NULL))
		return err_nomem(e);
	return ownership_read(&s->ownership, one->json, e);
}

static void clear_step(struct apply_step *s)
{
	free(s->resource);
	free(s->held_revision);
	json_free(s->object);
	ownership_clear(&s->ownership);
}

/* Add the objects that an interrupted run has created, but not finished. */
static int add_unfinished(struct apply_plan *p, struct live_cluster *c,
                          struct err *e)
{
	for (size_t i = 0; c->unfinished.count > 0 && i < c->m->d.view.count;
	     i++) {
		AUTO(object_export_free) struct document old = DOCUMENT_INIT;
		char path[LIVE_CLUSTER_PATH];

		if (c->m->ranks[i] != DELETED_OBJECTS_NOT ||
		    !deleted_objects_get(c->m, i, &old.at, &old.names))
			continue;
		live_cluster_path_of(c, &old.at, &old.names, path);
		if (tally_find(&c->unfinished, path) == NULL)
			continue;
		if (deleted_objects_read(c->m, i, &old, e) < 0 ||
		    add_step(p, &old, 0, NULL, e) < 0)
			return -1;
	}
	return 0;
}

static int add_steps(struct apply_plan *p, struct live_cluster *c,
                     struct err *e)
{
	AUTO(undelete_hints_close) struct undelete_hints hints = {};
	AUTO(recreate_clear) struct recreate objects = {
		.m = c->m, .todo = &hints, .sink = add_step, .arg = p,
		.lists_omitted = c->m->query->undo.show_omitted,
	};

	undelete_hints_init(&hints);
	recreate_all(&objects);
	recreate_report(&objects);
	p->has_omitted = objects.has_omitted;
	p->replaced = objects.replaced;
	object_export_warn(c->m->reader);
	/* These steps are only needed with kubectl. */
	buf_clear(&hints.lists[UNDELETE_HINTS_WAIT]);
	buf_clear(&hints.lists[UNDELETE_HINTS_REBIND]);
	hints.custom = hints.big = 0;
	if (live_cluster_check(c, e) < 0)
		return -1;
	return undelete_hints_print(&hints, c->m, e);
}

/* An object without a step could not block the objects that need it. An
 * operator might then replace a missing Secret with a new password. */
static int check_exported(const struct object_export *reader, struct err *e)
{
	if (reader->failed == 0)
		return 0;
	(void)err_set(e, reader->why, "%zu of the objects could not be "
	              "exported; nothing was changed", reader->failed);
	secret_keys_hint(&reader->keys, e);
	return err_hint(e, "resolve the warnings above; to restore only the "
	                "other objects, add --exclude or omit --apply");
}

/* ---- volumes ---- */

void apply_plan_volume_path(const struct apply_step *claim,
                            char out[LIVE_CLUSTER_PATH])
{
	live_cluster_path("v1", "persistentvolumes", "",
	                  json_text_at(claim->object, "spec.volumeName"), out);
}

bool apply_plan_is_reserved(const struct apply_step *claim,
                            const struct json *ref)
{
	const struct json *meta = json_find(claim->object, "metadata");

	return json_is_text(ref, "name", json_text_at(meta, "name")) &&
	       json_is_text(ref, "namespace", json_text_at(meta, "namespace"));
}

/* A volume that names the claim with another UID is released, even if its phase
 * does not show that yet.  A missing claim has no UID. */
static int plan_rebind(struct apply_step *claim, struct live_cluster *c,
                       struct err *e)
{
	const struct json *meta = json_find(claim->object, "metadata"), *ref;
	const struct document one = { .at = claim->at, .json = claim->object };
	char path[LIVE_CLUSTER_PATH];
	AUTO_JSON struct json *volume = NULL;

	if (strcmp(claim->resource, "persistentvolumeclaims") != 0 ||
	    json_text_at(claim->object, "spec.volumeName")[0] == '\0' ||
	    c->m->ranks[deleted_objects_find_volume(c->m, &one)] ==
	            DELETED_OBJECTS_EXCLUDED)
		return 0;
	apply_plan_volume_path(claim, path);
	if (live_cluster_get(c, path, &volume, e) < 0)
		return err_wrap(e, "cannot check the volume of a claim, so "
		                "nothing was changed");
	ref = json_find(volume, "spec.claimRef");
	if (apply_plan_is_reserved(claim, ref) &&
	    !json_is_text(ref, "uid", json_text_at(meta, "uid")))
		STR_COPY(claim->old_claim_uid, json_text_at(ref, "uid"));
	return 0;
}

/* A claim that was recreated from a manifest stays Pending while its volume is
 * reserved for the old claim. */
static int add_pending_claim(struct apply_plan *p, struct live_cluster *c,
                             const struct document *old, struct err *e)
{
	char path[LIVE_CLUSTER_PATH];
	struct apply_step *step;
	struct json *claim;

	live_cluster_path_of(c, &old->at, &old->names, path);
	if (live_cluster_get(c, path, &claim, e) < 0)
		return err_wrap(e, "cannot check a claim, so nothing was "
		                "changed");
	if (!json_is_text(claim, "status.phase", "Pending")) {
		json_free(claim);
		return 0;
	}
	if (add_step(p, old, 0, claim, e) < 0)
		return -1;
	step = &p->steps[p->count - 1];
	step->only_rebinds = true;
	/* The claim exists, so it must not block a namespace's admin. */
	if (plan_rebind(step, c, e) < 0 &&
	    (e->cause != ERR_CAUSE_DENIED ||
	     tally_add(&c->m->unchecked, "persistentvolumes", 0, e) < 0))
		return -1;
	if (step->old_claim_uid[0] == '\0')
		clear_step(&p->steps[--p->count]);
	return 0;
}

static int add_pending_claims(struct apply_plan *p, struct live_cluster *c,
                              struct err *e)
{
	struct deleted_objects *m = c->m;

	for (size_t i = 0; i < m->d.view.count; i++) {
		struct document old = DOCUMENT_INIT;

		keyspace_get(&m->d.view, i, &old.at);
		if (deleted_objects_is_selected(m, &old.at, &old.names) &&
		    strcmp(old.names.resource, "persistentvolumeclaims") == 0 &&
		    live_objects_look(&m->now, &old.at, &old.names) ==
		            LIVE_OBJECTS_YES &&
		    add_pending_claim(p, c, &old, e) < 0)
			return -1;
	}
	return 0;
}

/* ---- permissions ---- */

static int review_step(struct permissions *r, const struct apply_step *s,
                       struct err *e)
{
	const struct permission create = {
		"create", json_text_at(s->object, "apiVersion"), s->resource,
		json_text_at(s->object, "metadata.namespace"),
	}, rebind = { "patch", "v1", "persistentvolumes", "" };

	if (s->object != NULL && !s->only_rebinds &&
	    permissions_require(r, &create, e) < 0)
		return -1;
	if (s->old_claim_uid[0] == '\0')
		return 0;
	return permissions_require(r, &rebind, e);
}

static int check_permissions(const struct apply_plan *p, struct live_cluster *c,
                             struct err *e)
{
	const struct tally *unreadable = &c->m->unknown;
	struct permissions r = { .cluster = c, .asked = TALLY_INIT };
	char text[300];
	int rc = 0;

	for (size_t i = 0; i < unreadable->count; i++) {
		(void)snprintf(text, sizeof(text), "get %s",
		               unreadable->list[i].name);
		permissions_deny(&r, text);
	}
	for (size_t i = 0; rc == 0 && i < p->count; i++)
		rc = review_step(&r, &p->steps[i], e);
	return permissions_finish(&r, rc, e);
}

/* ---- the plan ---- */

int apply_plan_make(struct apply_plan *p, struct live_cluster *c, struct err *e)
{
	if (add_pending_claims(p, c, e) < 0 || add_steps(p, c, e) < 0 ||
	    check_exported(c->m->reader, e) < 0 ||
	    add_unfinished(p, c, e) < 0)
		return -1;
	apply_order_owners_last(p);
	for (size_t i = 0; i < p->count; i++)
		if (!p->steps[i].only_rebinds &&
		    plan_rebind(&p->steps[i], c, e) < 0)
			return -1;
	return check_permissions(p, c, e);
}

void apply_plan_print(const struct apply_plan *p, const struct live_cluster *c)
{
	(void)fprintf(p->out, "plan for %s (context %s):\n", c->client.server,
	              SHOWN_NAME(c->client.context));
	for (size_t i = 0; i < p->count; i++) {
		const struct apply_step *s = &p->steps[i];
		const char *volume = json_text_at(s->object, "spec.volumeName");

		if (s->old_claim_uid[0] != '\0')
			(void)fprintf(p->out, "  rebind persistentvolumes/%s\n",
			              SHOWN_NAME(volume));
		if (!s->only_rebinds)
			(void)fprintf(p->out, "  %s %s%s%s\n",
			              s->object != NULL ? "create" : "finish",
			              SHOWN_OBJECT(&s->at),
			              s->starts != NULL ? ": starts " : "",
			              s->starts != NULL ? s->starts : "");
	}
}

void apply_plan_clear(struct apply_plan *p)
{
	for (size_t i = 0; i < p->count; i++)
		clear_step(&p->steps[i]);
	free(p->steps);
	*p = (struct apply_plan){ .steps = NULL };
}
