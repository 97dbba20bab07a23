/* rollouts.c - recognise a workload whose Pods do not all match its template.
 */
#include "restore/objects/rollouts.h"

#include "restore/objects/controller_owned.h"
#include "util/formats/json_lookup.h"

static bool has_old_pods(const struct json *j, const char *all,
                         const char *updated)
{
	return json_lookup_number(j, updated, 0) <
	       json_lookup_number(j, all, 0);
}

const char *rollouts_held_revision(const struct json *j)
{
	const char *current = json_text_at(j, "status.currentRevision");

	if (!json_is_text(j, "kind", "StatefulSet") || current[0] == '\0' ||
	    json_is_text(j, "status.updateRevision", current) ||
	    !has_old_pods(j, "status.replicas", "status.updatedReplicas"))
		return NULL;
	return current;
}

static bool is_mixed_deployment(const struct json *j)
{
	return json_is_text(j, "kind", "Deployment") &&
	       has_old_pods(j, "status.replicas", "status.updatedReplicas");
}

bool rollouts_is_unfinished(const struct json *j)
{
	return is_mixed_deployment(j) || rollouts_held_revision(j) != NULL;
}

bool rollouts_is_complete(const struct json *j)
{
	return !rollouts_is_unfinished(j) &&
	       json_lookup_number(j, "status.updatedReplicas", 0) > 0 &&
	       !has_old_pods(j, "spec.replicas", "status.updatedReplicas");
}

void rollouts_note(const struct json *j, bool sets_status, struct buf *notes)
{
	if (is_mixed_deployment(j))
		buf_puts(notes, "it was in a rollout, so its ReplicaSets are "
		         "restored too\n");
	if (rollouts_held_revision(j) != NULL)
		buf_printf(notes, "it was in a rollout, so its Pods and "
		           "revisions are restored too%s\n", sets_status ? ""
		           : "; without --apply, a Pod that is recreated later "
		             "gets the new version");
	if (json_is_text(j, "kind", "DaemonSet") &&
	    has_old_pods(j, "status.currentNumberScheduled",
	                 "status.updatedNumberScheduled"))
		buf_puts(notes, "it was in a rollout, but all its Pods now get "
		         "the new version\n");
}

static bool may_be_part(const struct resource_key *n)
{
	return strcmp(n->resource, "replicasets") == 0 ||
	       strcmp(n->resource, "controllerrevisions") == 0 ||
	       strcmp(n->resource, "pods") == 0;
}

/* Return the resource of the workload that can need this object, or NULL. */
static const char *workload_of(const struct resource_key *n,
                               const struct json *j)
{
	const struct json *owner = controller_owned_owner(j);

	if (!may_be_part(n))
		return NULL;
	if (strcmp(n->resource, "replicasets") == 0)
		return json_is_text(owner, "kind", "Deployment") &&
		       json_lookup_number(j, "spec.replicas", 0) > 0
		       ? "deployments" : NULL;
	return json_is_text(owner, "kind", "StatefulSet") &&
	       json_is_text(owner, "apiVersion", "apps/v1") ? "statefulsets"
	                                                    : NULL;
}

/* The Deployment `owner` may have been recreated without its ReplicaSet.
 * It then no longer has the UID `uid`. */
static int is_left_paused(struct deleted_objects *m, const struct document *one,
                          const struct record *owner, const char *uid,
                          bool *out, struct err *e)
{
	struct resource_key n;
	AUTO_JSON struct json *now = NULL;

	if (!selector_has(&m->pick, owner, &n) &&
	    !selector_has(&m->pick, &one->at, &n))
		return 0;
	if (strcmp(one->names.resource, "replicasets") != 0 ||
	    !live_objects_is_lost(live_objects_look(&m->now, &one->at,
	                                            &one->names)))
		return 0;
	if (live_objects_read(&m->now, owner, &now, e) < 0)
		return err_wrap(e, "cannot read its Deployment");
	*out = json_lookup_flag(now, "spec.paused") &&
	       !json_is_text(now, "metadata.uid", uid);
	return 0;
}

int rollouts_needs(struct deleted_objects *m, const struct document *one,
                   bool *out, struct err *e)
{
	const char *resource = workload_of(&one->names, one->json);
	const struct json *owner = controller_owned_owner(one->json);
	AUTO(object_export_free) struct document workload = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct record found;
	size_t at;

	*out = false;
	if (resource == NULL)
		return 0;
	at = deleted_objects_find(m, &one->at, "%s/%s/%.300s", resource,
	                          one->names.space,
	                          json_text_at(owner, "name"));
	if (at == m->d.view.count)
		return 0;
	keyspace_get(&m->d.view, at, &found);
	if (m->ranks[at] >= DELETED_OBJECTS_RANKS)
		return is_left_paused(m, one, &found,
		                      json_text_at(owner, "uid"), out, e);
	/* An unreadable workload is reported when it is printed. */
	if (object_export_read(m->reader, &found, &workload, &unused) == 0)
		*out = json_lookup_flag(workload.json, "spec.paused") ||
		       rollouts_is_unfinished(workload.json);
	return 0;
}

static int add_if_needed(struct deleted_objects *m, size_t i,
                         const struct record *r, const struct resource_key *n,
                         struct err *e)
{
	AUTO(object_export_free) struct document one = DOCUMENT_INIT;
	struct err unused = ERR_INIT;
	struct resource_key same;
	bool needed = false;

	/* An unreadable object was not requested, and may be unrelated. */
	if (object_export_read(m->reader, r, &one, &unused) == 0 &&
	    rollouts_needs(m, &one, &needed, e) < 0)
		return -1;
	if (!needed)
		return 0;
	/* deleted_objects_choose() has already counted a requested object. */
	if (live_objects_look(&m->now, r, n) == LIVE_OBJECTS_UNKNOWN &&
	    !selector_has(&m->pick, r, &same))
		return tally_add(&m->unknown, n->resource, 0, e);
	m->ranks[i] = DELETED_OBJECTS_NOT;
	deleted_objects_add(m, i);
	return 0;
}

void rollouts_add(struct deleted_objects *m)
{
	for (size_t i = 0; i < m->d.view.count; i++) {
		struct err why = ERR_INIT;
		struct resource_key n;
		struct record r;

		if (m->ranks[i] <= DELETED_OBJECTS_EXCLUDED)
			continue;
		if (deleted_objects_get(m, i, &r, &n) &&
		    may_be_part(&n) &&
		    (m->pick.space == NULL ||
		     strcmp(m->pick.space, n.space) == 0) &&
		    add_if_needed(m, i, &r, &n, &why) < 0)
			object_export_fail(m->reader, &r, &why);
	}
}
