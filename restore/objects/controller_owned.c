/* controller_owned.c - detect objects that undelete does not need to
 * restore. */
#include "restore/objects/controller_owned.h"

#include "restore/objects/custom_resource.h"
#include "restore/objects/one_time.h"
#include "restore/objects/rollouts.h"
#include "util/base/str.h"
#include "util/formats/json_lookup.h"

static const char *label(const struct json *j, const char *key)
{
	return json_text_at(json_member(json_find(j, "metadata.labels"), key),
	                    "");
}

static const char *annotation(const struct json *j, const char *key)
{
	return json_text_at(json_member(json_find(j, "metadata.annotations"),
	                                key), "");
}

/* The controller creates the Endpoints of a Service that has a selector. */
static bool has_selector(const struct deleted_objects *m,
                         const struct document *endpoints)
{
	const size_t at = deleted_objects_find(
		m, &endpoints->at, "services/specs/%s/%s",
		endpoints->names.space, endpoints->names.name);
	AUTO(object_export_free) struct document service = DOCUMENT_INIT;
	struct err unused = ERR_INIT;

	/* If the Service is unreadable, restoring its Endpoints is safe. */
	return deleted_objects_read(m, at, &service, &unused) == 0 &&
	       json_count(json_find(service.json, "spec.selector")) > 0;
}

enum { TOKEN_SUFFIX = sizeof("-token-x7k2p") - 1 };

bool controller_owned_is_token_name(const char *name)
{
	const size_t len = strlen(name);

	return len > TOKEN_SUFFIX &&
	       str_has_prefix(name + len - TOKEN_SUFFIX, "-token-") &&
	       strspn(name + len - 5, "bcdfghjklmnpqrstvwxz2456789") == 5;
}

bool controller_owned_is_token(const struct document *secret)
{
	const char *name = secret->names.name;
	const char *account =
		annotation(secret->json, "kubernetes.io/service-account.name");

	return json_is_text(secret->json, "type",
	                    "kubernetes.io/service-account-token") &&
	       controller_owned_is_token_name(name) &&
	       strlen(name) == strlen(account) + TOKEN_SUFFIX &&
	       str_has_prefix(name, account);
}

/* The API server maintains its default flow control objects unless the
 * annotation disables that. */
static bool is_flow_of_server(const struct resource_key *n,
                              const struct json *j)
{
	static const char *const names[] = {
		"exempt", "catch-all", "system", "system-nodes",
		"system-node-high", "node-high", "probes", "leader-election",
		"system-leader-election", "workload-leader-election",
		"endpoint-controller", "kube-controller-manager",
		"kube-scheduler", "kube-system-service-accounts",
		"service-accounts", "global-default", "workload-high",
		"workload-low", NULL,
	};
	const char *kept = annotation(j, "apf.kubernetes.io/autoupdate-spec");

	return kept[0] != '\0' ? strcmp(kept, "true") == 0
	       : str_is_one_of(n->name, names);
}

/* The controller creates the default ServiceAccount in every new namespace, so
 * restoring it would fail with AlreadyExists. It is still restored if it was
 * customized. */
static bool is_plain_account(const struct resource_key *n, const struct json *j)
{
	return strcmp(n->name, "default") == 0 &&
	       json_count(json_find(j, "imagePullSecrets")) == 0 &&
	       json_find(j, "automountServiceAccountToken") == NULL &&
	       json_count(json_find(j, "metadata.labels")) == 0 &&
	       json_count(json_find(j, "metadata.annotations")) == 0;
}

bool controller_owned_is_system(const struct deleted_objects *m,
                                const struct document *one)
{
	static const char *const controllers[] = {
		"endpointslice-controller.k8s.io",
		"endpointslicemirroring-controller.k8s.io", NULL,
	};
	const struct resource_key *n = &one->names;
	const struct json *j = one->json;

	if (strcmp(n->resource, "endpoints") == 0)
		return annotation(j, "control-plane.alpha.kubernetes.io/"
		                  "leader")[0] != '\0' || has_selector(m, one);
	if (strcmp(n->resource, "endpointslices") == 0)
		return str_is_one_of(label(j, "endpointslice.kubernetes.io/"
		                           "managed-by"), controllers);
	if (strcmp(n->resource, "apiservices.apiregistration.k8s.io") == 0)
		return label(j, "kube-aggregator.kubernetes.io/automanaged")[0]
		       != '\0';
	if (strcmp(n->resource, "flowschemas") == 0 ||
	    strcmp(n->resource, "prioritylevelconfigurations") == 0)
		return is_flow_of_server(n, j);
	if (strcmp(n->resource, "serviceaccounts") == 0)
		return is_plain_account(n, j);
	return strcmp(n->resource, "secrets") == 0 &&
	       controller_owned_is_token(one);
}

const struct json *controller_owned_owner(const struct json *j)
{
	const struct json *all = json_find(j, "metadata.ownerReferences");

	for (size_t i = 0; i < json_count(all); i++)
		if (json_lookup_flag(json_item(all, i), "controller"))
			return json_item(all, i);
	return NULL;
}

/* An operator may keep its state in any object, and would recreate a Secret
 * with a new password, or a claim with an empty disk.  Only its Pods and Jobs
 * have no state.  A claim that a StatefulSet owns must be restored as well,
 * whereas one that a Pod owns is recreated with the Pod. */
bool controller_owned_is_recreated(const struct document *one)
{
	static const char *const own_groups[] = {
		"v1", "apps/v1", "apps/v1beta1", "apps/v1beta2", "batch/v1",
		"batch/v1beta1", "extensions/v1beta1", NULL,
	};
	static const char *const with_data[] = {
		"secrets", "configmaps", "persistentvolumes",
		"persistentvolumeclaims", NULL,
	};
	const struct json *owner = controller_owned_owner(one->json);

	if (owner == NULL)
		return false;
	if (json_is_text(owner, "kind", "Pod") ||
	    strcmp(one->names.resource, "pods") == 0 ||
	    strcmp(one->names.resource, "jobs") == 0)
		return true;
	return str_is_one_of(json_text_at(owner, "apiVersion"), own_groups) &&
	       !str_is_one_of(one->names.resource, with_data);
}

int controller_owned_look(struct deleted_objects *m, const struct document *one,
                          enum controller_owned *out, struct err *e)
{
	const struct json *owner = controller_owned_owner(one->json);
	bool held, returns = false;

	*out = CONTROLLER_OWNED_NOT;
	if (deleted_objects_is_named(m, &one->at))
		return 0;
	if (rollouts_needs(m, one, &held, e) < 0)
		return -1;
	if (controller_owned_is_recreated(one) && !held &&
	    deleted_objects_returns(m, json_text_at(owner, "uid"), &returns,
	                            e) < 0)
		return -1;
	/* The owner of a finished custom resource does not recreate it. */
	if ((!returns || custom_resource_is(&one->names)) &&
	    one_time_has_run(&one->names, one->json))
		*out = CONTROLLER_OWNED_ENDED;
	else if (returns || controller_owned_is_system(m, one))
		*out = CONTROLLER_OWNED_BY_CLUSTER;
	return 0;
}
