/* drain_pods.c - decide which pods a drain evicts and which pods block it. */
#include "cluster/kube/drain_pods.h"

#include "cluster/config/type_check.h"
#include "util/formats/json_lookup.h"

enum { TIMEOUT_S = 120, MAX_NAMED = 4 };

/* Read a number from cluster.yml; for these keys, 0 differs from unset. */
static long long number(const struct yaml_node *map, const char *key,
                        long long missing)
{
	const struct yaml_node *n = yaml_get(map, key);
	long long v;

	return n != NULL && type_check_number(n, &v) ? v : missing;
}

void drain_pods_read(struct drain_pods_rules *out, const struct config *c)
{
	const struct yaml_node *map = config_find(c, DRAIN_PODS_KEY);

	*out = (struct drain_pods_rules){
		.force = config_bool(c, DRAIN_PODS_KEY ".force"),
		.local_data = config_bool(c, DRAIN_PODS_KEY
		                          ".delete_local_data"),
		.daemon_sets = config_find(c, DRAIN_PODS_KEY
		                           ".ignore_daemonsets") == NULL ||
		               config_bool(c, DRAIN_PODS_KEY
		                           ".ignore_daemonsets"),
		.grace_s = number(map, "grace_period", -1),
		.timeout_s = number(map, "timeout", TIMEOUT_S),
	};
}

static bool has_terminated(const struct json *pod)
{
	return json_is_text(pod, "status.phase", "Succeeded") ||
	       json_is_text(pod, "status.phase", "Failed");
}

/* The kind of the object that controls the pod, or "". */
static const char *controller(const struct json *pod)
{
	const struct json *owners = json_find(pod, "metadata.ownerReferences");

	for (size_t i = 0; i < json_count(owners); i++) {
		const struct json *o = json_item(owners, i);
		const char *kind = json_text(json_member(o, "kind"));

		if (json_lookup_flag(o, "controller") && kind != NULL)
			return kind;
	}
	return "";
}

/* Check whether this is a static pod. Before Kubernetes 1.17 such pods have no
 * owner. */
static bool is_static(const struct json *pod)
{
	return json_member(json_find(pod, "metadata.annotations"),
	                   "kubernetes.io/config.mirror") != NULL ||
	       strcmp(controller(pod), "Node") == 0;
}

static bool has_local_data(const struct json *pod)
{
	const struct json *all = json_find(pod, "spec.volumes");

	for (size_t i = 0; i < json_count(all); i++)
		if (json_member(json_item(all, i), "emptyDir") != NULL)
			return true;
	return false;
}

bool drain_pods_evicts(const struct json *pod, const struct drain_pods_rules *r)
{
	if (r->spares && ((!r->force && controller(pod)[0] == '\0') ||
	                  (!r->local_data && has_local_data(pod))))
		return false;
	return !has_terminated(pod) && !is_static(pod) &&
	       strcmp(controller(pod), "DaemonSet") != 0;
}

enum reason { UNMANAGED, LOCAL, DAEMON_SET, REASONS };

static const struct {
	const char *what, *key;
} reasons[REASONS] = {
	[UNMANAGED] = { "without a controller", "force" },
	[LOCAL] = { "with data in an emptyDir", "delete_local_data" },
	[DAEMON_SET] = { "of a DaemonSet", "ignore_daemonsets" },
};

/* Check whether the pod blocks the drain for the reason `why`. A pod that is
 * already terminating never does. */
static bool blocks_drain(const struct json *pod, enum reason why,
                         const struct drain_pods_rules *r)
{
	if (r->spares || has_terminated(pod) || is_static(pod) ||
	    json_find(pod, "metadata.deletionTimestamp") != NULL)
		return false;
	if (strcmp(controller(pod), "DaemonSet") == 0)
		return why == DAEMON_SET && !r->daemon_sets;
	if (why == UNMANAGED)
		return !r->force && controller(pod)[0] == '\0';
	return why == LOCAL && !r->local_data && has_local_data(pod);
}

/* Append "default/a, default/b without a controller (force)", or nothing if no
 * pod blocks the drain for that reason. */
static void append_kept(const struct json *pods, enum reason why,
                        const struct drain_pods_rules *r, struct buf *out)
{
	size_t n = 0;

	for (size_t i = 0; i < json_count(pods); i++) {
		const struct json *pod = json_item(pods, i);

		if (!blocks_drain(pod, why, r) || n++ >= MAX_NAMED)
			continue;
		if (n > 1)
			buf_puts(out, ", ");
		else
			buf_puts(out, out->len > 0 ? "; " : "");
		buf_printf(out, "%.63s/%.100s",
		           json_text_at(pod, "metadata.namespace"),
		           json_text_at(pod, "metadata.name"));
	}
	if (n > MAX_NAMED)
		buf_printf(out, " and %zu more", n - MAX_NAMED);
	if (n > 0)
		buf_printf(out, " %s (%s)", reasons[why].what,
		           reasons[why].key);
}

void drain_pods_kept(const struct json *pods, const struct drain_pods_rules *r,
                     struct buf *out)
{
	for (int i = 0; i < REASONS; i++)
		append_kept(pods, (enum reason)i, r, out);
}
