/* revert_object.c - plan the revert of one object. */
#include "restore/revert/revert_object.h"

#include "db/objects/label_selector.h"
#include "restore/objects/controller_owned.h"
#include "restore/revert/helm_release.h"
#include "restore/revert/live_list.h"
#include "restore/revert/revert_advice.h"
#include "restore/revert/revert_merge.h"
#include "restore/revert/skipped_objects.h"
#include "util/formats/json_edit.h"

struct candidate {
	struct revert_plan *p;
	struct revert_source *src;
	struct revert_step *s;
	const struct record *r;
	struct resource_key names;
};

static int read_version(struct candidate *c, const struct record *r,
                        struct json **out, struct err *e)
{
	if (revert_source_read(c->src, r, out, e) == 0)
		return 0;
	(void)err_wrap(e, "cannot read %.200s from the backup",
	               SHOWN_STEP(c->s));
	secret_keys_hint(&c->src->reader.keys, e);
	return -1;
}

/* If the live object is the version at the end of the period, it is used as it
 * is served, because the API server adds defaults when it reads an object. */
static int read_after(struct candidate *c, struct err *e)
{
	struct revert_step *s = c->s;
	struct record end;

	if (!c->src->has_end)
		return json_edit_copy(s->live, &s->after, e);
	if (!revert_source_find_end(c->src, c->r, &end))
		return 0;
	if (read_version(c, &end, &s->after, e) < 0)
		return -1;
	if ((uint64_t)end.mod_revision != revert_plan_revision(s->live) ||
	    !json_is_text(s->live, "metadata.uid",
	                  json_text_at(s->after, "metadata.uid")))
		return 0;
	json_free(s->after);
	s->after = NULL;
	return json_edit_copy(s->live, &s->after, e);
}

/* The change may have added or removed the label. */
static bool has_labels(const struct candidate *c)
{
	const char *labels = c->src->q->s.labels;

	return labels == NULL ||
	       label_selector_matches(labels, json_find(c->s->before,
	                                                "metadata.labels")) ||
	       (c->s->live != NULL &&
	        label_selector_matches(labels, json_find(c->s->live,
	                                                 "metadata.labels")));
}

/* A custom resource may exist in another version of its definition. */
static int check_served(struct candidate *c, struct err *e)
{
	const char *version = json_text_at(c->s->before, "apiVersion");
	char path[LIVE_CLUSTER_PATH];
	AUTO_JSON struct json *collection = NULL;

	live_cluster_path(version, c->s->resource, c->s->space, "", path);
	(void)strncat(path, "?limit=1", sizeof(path) - strlen(path) - 1);
	if (live_cluster_get(&c->p->cluster, path, &collection, e) < 0)
		return err_wrap(e, "cannot list %.200s", c->s->resource);
	if (collection == NULL)
		revert_plan_leave(c->s, REVERT_SKIPPED, "the cluster no longer "
		                  "serves its API version %.200s; if its "
		                  "definition was deleted, use 'lifeboat "
		                  "undelete'", version);
	return 0;
}

static int plan_missing(struct candidate *c, struct err *e)
{
	struct revert_step *s = c->s;

	if (!s->is_named && (controller_owned_owner(s->before) != NULL ||
	                     helm_record_is(&c->names)))
		return tally_add(&c->p->ignored, s->resource, 0, e);
	revert_plan_leave(s, REVERT_DELETED, "it was deleted since");
	if (custom_resource_is(&c->names) && check_served(c, e) < 0)
		return -1;
	return s->state == REVERT_DELETED
	       ? revert_advice_undelete(c->p, c->src, s, e) : 0;
}

static int match_autoscaler(void *arg, const struct json *item, struct err *)
{
	const struct json *target = json_find(item, "spec.scaleTargetRef");
	struct revert_step *s = arg;

	if (json_is_text(target, "name", s->name) &&
	    json_is_text(target, "kind", json_text_at(s->live, "kind")))
		s->keeps_replicas = "a HorizontalPodAutoscaler sets it";
	return 0;
}

static int find_autoscaler(struct candidate *c, struct err *e)
{
	struct revert_step *s = c->s;
	struct live_list list = {
		.api_version = "autoscaling/v1", .space = s->space,
		.resource = "horizontalpodautoscalers",
		.visit = match_autoscaler, .arg = s,
	};

	if (s->space[0] == '\0' ||
	    json_edit_is_equal(json_find(s->before, "spec.replicas"),
	                       json_find(s->after, "spec.replicas")) ||
	    live_list_each(&c->p->cluster, &list, e) == 0)
		return 0;
	s->keeps_replicas = "a HorizontalPodAutoscaler may set it, and this "
		"user cannot list them";
	return list.status == 403 ? 0 : -1;
}

static int plan_existing(struct candidate *c, struct err *e)
{
	const char *reason = skipped_objects_reason(c->s, &c->names);
	struct revert_step *s = c->s;

	if (read_after(c, e) < 0 ||
	    (reason == NULL && find_autoscaler(c, e) < 0) ||
	    revert_merge_step(s, e) < 0)
		return -1;
	if (s->state == REVERT_UNCHANGED && s->notes.count == 0)
		return 0;
	if (reason == NULL && s->after != NULL &&
	    !json_is_text(s->after, "apiVersion",
	                  json_text_at(s->before, "apiVersion")))
		reason = "its stored API version changed during the period; "
			"omit --until and --to-revision";
	if (reason != NULL)
		revert_plan_leave(s, REVERT_SKIPPED, "%s", reason);
	else if (helm_release_check(c->p, c->src, s, e) < 0)
		return -1;
	if (s->state != REVERT_SKIPPED)
		return revert_advice_step(c->p, s, e);
	strvec_clear(&s->conflicts);
	strvec_clear(&s->notes);
	return 0;
}

static int plan(struct candidate *c, struct err *e)
{
	struct revert_step *s = c->s;
	char path[LIVE_CLUSTER_PATH];

	if (skipped_objects_is_state(&c->names)) {
		revert_plan_leave(s, REVERT_SKIPPED, "%s",
		                  skipped_objects_reason(s, &c->names));
		return 1;
	}
	if (read_version(c, c->r, &s->before, e) < 0)
		return -1;
	live_cluster_path(json_text_at(s->before, "apiVersion"), s->resource,
	                  s->space, s->name, path);
	s->path = strdup(path);
	if (s->path == NULL)
		return err_nomem(e);
	if (live_cluster_get(&c->p->cluster, path, &s->live, e) < 0)
		return err_wrap(e, "cannot read %.200s from the cluster",
		                SHOWN_STEP(s));
	if (!has_labels(c))
		return 0;
	if ((s->live == NULL ? plan_missing(c, e) : plan_existing(c, e)) < 0)
		return -1;
	return 1;
}

int revert_object_plan(struct revert_plan *p, struct revert_source *src,
                       const struct record *r, struct err *e)
{
	const struct selector *pick = &src->m.pick;
	struct candidate c = { .p = p, .src = src, .r = r };
	int rc;

	(void)resource_key_parse(&c.names, r->key, r->key_len);
	if (revert_plan_has(p, &c.names))
		return 1;
	c.s = revert_plan_add(p, &c.names, e);
	if (c.s == NULL)
		return -1;
	c.s->is_named = pick->name != NULL;
	c.s->is_kind_named = pick->word[0] != '\0' &&
	                     strcmp(pick->word, "all") != 0;
	rc = plan(&c, e);
	if (rc < 0 || (c.s->state == REVERT_UNCHANGED && c.s->notes.count == 0))
		revert_plan_drop(p);
	return rc;
}
