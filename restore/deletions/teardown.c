/* teardown.c - recognise the steps of a deletion, and routine deletions. */
#include "restore/deletions/teardown.h"

#include "restore/objects/controller_owned.h"
#include "restore/objects/one_time.h"
#include "restore/objects/own_manager.h"
#include "restore/objects/rollouts.h"
#include "util/base/str.h"
#include "util/formats/json_edit.h"

bool teardown_is_routine(const struct resource_key *n)
{
	static const char *const kinds[] = {
		"pods", "replicasets", "jobs", "endpoints", "endpointslices",
		"resourceclaims", "ciliumendpoints.cilium.io",
		"ciliumidentities.cilium.io",
		"certificaterequests.cert-manager.io", NULL,
	};
	static const char *const groups[] = {
		".acme.cert-manager.io", ".wgpolicyk8s.io",
		".reports.kyverno.io", ".aquasecurity.github.io", NULL,
	};
	const char *group = strchr(n->resource, '.');

	/* An upgrade prunes the oldest revision of a release. */
	return deleted_objects_is_generated(n) || helm_record_is(n) ||
	       str_is_one_of(n->resource, kinds) ||
	       (group != NULL && str_is_one_of(group, groups)) ||
	       ((strcmp(n->resource, "secrets") == 0 ||
	         strcmp(n->resource, "configmaps") == 0) &&
	        controller_owned_is_token_name(n->name));
}

int teardown_has_begun(struct object_export *reader, const struct record *r,
                       const struct resource_key *n, struct err *e)
{
	AUTO(object_export_free) struct document release = DOCUMENT_INIT;
	struct err unused = ERR_INIT;   /* it is reported when it is restored */
	struct object_meta meta;

	if (object_export_meta(reader, r, &meta, e) < 0)
		return -1;
	if (!meta.ending && helm_record_is(n) &&
	    object_export_read(reader, r, &release, &unused) == 0)
		meta.ending = str_has_prefix(
			json_text_at(release.json, "metadata.labels.status"),
			"uninstall");
	return meta.ending;
}

bool teardown_is_hook(const struct json *object)
{
	const char *events = json_text(json_member(
		json_find(object, "metadata.annotations"), "helm.sh/hook"));

	return events != NULL && (str_list_has(events, ",", "pre-delete") ||
	                          str_list_has(events, ",", "post-delete"));
}

static bool is_status(const char *owner, const char *key)
{
	if (owner[0] == '\0')
		return strcmp(key, "status") == 0;
	return strcmp(owner, "metadata") == 0 &&
	       (strcmp(key, "managedFields") == 0 ||
	        strcmp(key, "resourceVersion") == 0);
}

static bool is_half_restored(const struct json *object)
{
	return own_manager_remains(object, OWN_MANAGER_UNDELETE) ||
	       own_manager_remains(object, OWN_MANAGER_REVERT);
}

bool teardown_is_side_effect(struct document *before, struct document *now)
{
	/* The older version of a finished Job would run again.  Fields that
	 * could not be decoded may differ. */
	if (one_time_has_run(&now->names, now->json) || now->lost.len > 0)
		return false;
	if (is_half_restored(before->json) && !is_half_restored(now->json))
		return false;
	/* Only the status shows that a rollout has begun or ended since. */
	if (rollouts_is_unfinished(before->json)
	    ? rollouts_is_complete(now->json)
	    : rollouts_is_unfinished(now->json))
		return false;
	json_edit_prune(before->json, "", is_status);
	json_edit_prune(now->json, "", is_status);
	return json_edit_is_equal(before->json, now->json);
}
