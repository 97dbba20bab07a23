/* apply_order.c - the dependencies between the steps of a plan. */
#include "restore/apply/apply_order.h"

#include "restore/deletions/dependents.h"
#include "restore/objects/pod_spec.h"
#include "restore/recreate/volume_snapshots.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

enum { OWNER_LEVELS_MAX = 8 };          /* references can form a cycle */

static const char *name_of(const struct apply_step *s)
{
	return json_text_at(s->object, "metadata.name");
}

static const char *space_of(const struct apply_step *s)
{
	return json_text_at(s->object, "metadata.namespace");
}

static bool is(const struct apply_step *s, const char *resource)
{
	return strcmp(s->resource, resource) == 0;
}

static bool owns(const struct apply_step *owner, const struct apply_step *s)
{
	if (s->claim != NULL && apply_plan_is_reserved(owner, s->claim) &&
	    json_is_text(owner->object, "kind", json_text_at(s->claim, "kind")))
		return true;
	return json_lookup_item(s->ownership.owners, "uid",
	                        owner->old_uid) != NULL;
}

static bool owns_any(const struct apply_step *owner,
                     const struct apply_step *others, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (&others[i] != owner && owns(owner, &others[i]))
			return true;
	return false;
}

/* Each pass moves the owners of one more level to the end. */
void apply_order_owners_last(struct apply_plan *p)
{
	size_t first = 0, end;
	bool any_owned = false;

	while (first < p->count && !p->steps[first].is_custom)
		first++;
	for (end = first; end < p->count && p->steps[end].is_custom; end++)
		any_owned |= p->steps[end].ownership.owners != NULL ||
		             p->steps[end].claim != NULL;
	for (int level = 0; any_owned && level < OWNER_LEVELS_MAX; level++)
		for (size_t i = first; i < end; i++) {
			const struct apply_step s = p->steps[i];

			if (owns_any(&p->steps[i], p->steps + first,
			             end - first))
				continue;
			p->steps[i] = p->steps[first];
			p->steps[first++] = s;
		}
}

bool apply_order_is_definition(const struct apply_step *step,
                               const struct apply_step *earlier)
{
	return str_has_prefix(earlier->resource, "customresourcedefinitions") &&
	       is(step, name_of(earlier));
}

/* A StatefulSet would replace a missing claim, which is named
 * TEMPLATE-SET-ORDINAL, with one that has an empty disk. */
static bool is_claim_of(const struct apply_step *set, const char *claim)
{
	const struct json *all = json_find(set->object,
	                                   "spec.volumeClaimTemplates");

	for (size_t i = 0; i < json_count(all); i++) {
		const char *rest = str_skip_prefix(
			claim, json_text_at(json_item(all, i),
			                    "metadata.name"));

		if (rest == NULL || rest[0] != '-')
			continue;
		rest = str_skip_prefix(rest + 1, name_of(set));
		if (rest != NULL && rest[0] == '-' &&
		    rest[1 + strspn(rest + 1, "0123456789")] == '\0')
			return true;
	}
	return false;
}

/* A webhook without its server can block requests in the whole cluster. */
static bool may_serve(const struct apply_step *server,
                      const struct apply_step *hook)
{
	return (is(server, "services") ||
	        pod_spec_find(server->object) != NULL) &&
	       dependents_is_served_from(hook->object, space_of(server));
}

bool apply_order_needs(const struct apply_step *step,
                       const struct apply_step *earlier)
{
	const struct json *annotations = json_find(step->object,
	                                           "metadata.annotations");

	if (step->last)
		return may_serve(earlier, step);
	if (is(earlier, "namespaces"))
		return strcmp(name_of(earlier), space_of(step)) == 0;
	if (apply_order_is_definition(step, earlier))
		return true;
	if (is(earlier, VOLUME_SNAPSHOTS_CONTENTS) &&
	    json_is_text(step->object, "spec.source.volumeSnapshotContentName",
	                 name_of(earlier)))
		return true;
	/* A controller would replace what it owns with an empty or new one. */
	if (owns(step, earlier))
		return true;
	if (strcmp(space_of(step), space_of(earlier)) != 0)
		return false;
	/* A token Secret without its ServiceAccount is deleted at once. */
	if (is(step, "secrets") && is(earlier, "serviceaccounts"))
		return json_is_text(json_member(
			annotations, "kubernetes.io/service-account.name"), "",
			name_of(earlier));
	return is(step, "statefulsets") &&
	       is(earlier, "persistentvolumeclaims") &&
	       is_claim_of(step, name_of(earlier));
}
