/* kept_fields.c - the fields that keep their live value in a revert. */
#include "restore/revert/kept_fields.h"

#include <stdio.h>
#include <string.h>

#include "restore/revert/revert_merge.h"
#include "util/formats/json_edit.h"
#include "util/formats/json_lookup.h"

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

static _Bool is_scaled_to_zero(const struct json *workload)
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
		x->s->lowers_replicas = 1;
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

	for (size_t i = 0; i < sizeof(all) / sizeof(all[0]); i++)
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

int kept_fields_exclude(struct revert_step *s, struct json *before,
                        const struct json *after, struct err *e)
{
	const struct exclusion x = { s, before, after, e };

	s->lowers_replicas = 0;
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
