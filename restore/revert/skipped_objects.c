/* skipped_objects.c - the objects that `revert` leaves alone. */
#include "restore/revert/skipped_objects.h"

#include "restore/objects/controller_owned.h"
#include "restore/objects/helm_record.h"
#include "util/base/str.h"

bool skipped_objects_is_state(const struct resource_key *n)
{
	static const char *const all[] = {
		"pods", "jobs", "endpoints", "endpointslices", NULL,
	};

	return str_is_one_of(n->resource, all) ||
	       (deleted_objects_is_generated(n) &&
	        strcmp(n->resource, "nodes") != 0);
}

static bool may_be_rotated(const struct json *secret)
{
	static const char *const types[] = {
		"kubernetes.io/tls", "kubernetes.io/service-account-token",
		"bootstrap.kubernetes.io/token", NULL,
	};

	return str_is_one_of(json_text_at(secret, "type"), types) ||
	       json_member(json_find(secret, "data"), "tls.crt") != NULL ||
	       json_count(json_find(secret, "metadata.ownerReferences")) > 0;
}

static const char *reason_by_kind(const struct revert_step *s,
                                  const struct resource_key *n)
{
	if (skipped_objects_is_state(n))
		return "Kubernetes maintains it";
	if (str_has_prefix(s->resource, "customresourcedefinitions."))
		return "an older definition can drop fields from all of its "
		       "objects";
	if (revert_plan_is(s, "persistentvolumes") ||
	    revert_plan_is(s, "persistentvolumeclaims"))
		return "an older version can unbind or delete a volume";
	if (revert_plan_is(s, "nodes") && !s->is_kind_named)
		return "to revert the labels of nodes, name the kind";
	if (custom_resource_is(n) && !s->is_kind_named)
		return "its operator could downgrade or shrink what it "
		       "manages; to revert it, name the kind";
	return NULL;
}

const char *skipped_objects_reason(const struct revert_step *s,
                                   const struct resource_key *n)
{
	const char *reason = reason_by_kind(s, n);

	if (reason != NULL)
		return reason;
	if (json_find(s->live, "metadata.deletionTimestamp") != NULL)
		return "it is being deleted; afterwards, use 'lifeboat "
		       "undelete'";
	if (helm_record_is(n))
		return "it is Helm's release history; use 'helm rollback'";
	if (!revert_plan_is(s, "secrets"))
		return controller_owned_owner(s->live) == NULL ? NULL
		       : "a controller manages it; revert its owner instead";
	if (!s->is_named &&
	    (may_be_rotated(s->before) || may_be_rotated(s->live)))
		return "it may have been rotated; to revert it, name it";
	return NULL;
}
