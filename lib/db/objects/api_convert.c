/* api_convert.c - the conversion rules for removed Kubernetes API versions.
 *
 * A rule names only the fields that it moves. Every object that it opens goes
 * through put_members(), which copies the other fields, including future
 * ones. */
#include "db/objects/api_convert.h"

#include "util/base/str.h"
#include "util/files/file.h"
#include "util/formats/json_edit.h"
#include "util/formats/jsonout.h"

/* ---- copying ---- */

/* Write the JSON in `text`, and release it. */
static void put_text(struct jsonout *o, const char *key, struct buf *text)
{
	if (text->failed || text->data == NULL)
		o->b->failed = true;
	else
		jsonout_raw(o, key, text->data);
	file_wipe(text);
}

static void put(struct jsonout *o, const char *key, const struct json *value)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);

	if (value == NULL)
		return;
	json_print(value, &text, false);
	put_text(o, key, &text);
}

/* Copy all members except those in the space-separated list `without`. */
static void put_members(struct jsonout *o, const struct json *from,
                        const char *without)
{
	const struct json *value;
	const char *key;
	void *it = NULL;

	while ((key = json_each(from, &it, &value)) != NULL)
		if (!str_list_has(without, " ", key))
			put(o, key, value);
}

/* Convert a list of objects, whose members `put_item` writes. */
static void put_list(struct jsonout *o, const char *key,
                     const struct json *list,
                     void (*put_item)(struct jsonout *, const struct json *))
{
	jsonout_list(o, key);
	for (size_t i = 0; i < json_count(list); i++) {
		jsonout_object(o, NULL);
		put_item(o, json_item(list, i));
		jsonout_end(o);
	}
	jsonout_end(o);
}

static const struct json *either(const struct json *a, const struct json *b)
{
	return a != NULL ? a : b;
}

/* ---- CustomResourceDefinition ---- */

static void put_column(struct jsonout *o, const struct json *column)
{
	put_members(o, column, "JSONPath");
	put(o, "jsonPath", json_member(column, "JSONPath"));
}

#define PRESERVE "x-kubernetes-preserve-unknown-fields"

static void put_preserving(struct jsonout *o, const char *key,
                           const struct json *schema, bool root);

static void put_properties(struct jsonout *o, const struct json *properties,
                           bool root)
{
	const struct json *schema;
	const char *name;
	void *it = NULL;

	jsonout_object(o, "properties");
	while ((name = json_each(properties, &it, &schema)) != NULL) {
		/* The API server itself defines the schema of metadata. */
		if (root && strcmp(name, "metadata") == 0)
			put(o, name, schema);
		else
			put_preserving(o, name, schema, false);
	}
	jsonout_end(o);
}

/* v1beta1 preserves unknown fields with one setting. v1 prunes them in every
 * object whose own schema does not preserve them. Each level has its own
 * writer, because a schema can be deeper than JSONOUT_DEPTH. */
static void put_preserving(struct jsonout *o, const char *key,
                           const struct json *schema, bool root)
{
	struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout level = JSONOUT_INIT(&text, 0);
	const bool untyped =
		json_member(schema, "type") == NULL &&
		json_member(schema, "x-kubernetes-int-or-string") == NULL;
	const bool preserve = untyped ||
	                      json_is_text(schema, "type", "object");
	const struct json *value;
	const char *name;
	void *it = NULL;

	if (!root && !json_edit_is_object(schema)) {
		put(o, key, schema);
		return;
	}
	jsonout_object(&level, NULL);
	while ((name = json_each(schema, &it, &value)) != NULL) {
		if (strcmp(name, "properties") == 0)
			put_properties(&level, value, root);
		else if (str_list_has("items additionalProperties", " ", name))
			put_preserving(&level, name, value, false);
		else if (!preserve || strcmp(name, PRESERVE) != 0)
			put(&level, name, value);
	}
	if (root && untyped)
		jsonout_str(&level, "type", "object");
	if (preserve)
		jsonout_bool(&level, PRESERVE, true);
	jsonout_end(&level);
	put_text(o, key, &text);
}

static void put_schema(struct jsonout *o, const struct json *validation,
                       bool keep_unknown)
{
	if (validation != NULL && !keep_unknown) {
		put(o, "schema", validation);
		return;
	}
	jsonout_object(o, "schema");
	put_members(o, validation, "openAPIV3Schema");
	put_preserving(o, "openAPIV3Schema",
	               json_member(validation, "openAPIV3Schema"), true);
	jsonout_end(o);
}

/* In v1, each entry of `versions` has the fields that v1beta1 kept in the
 * spec. */
static void put_version(struct jsonout *o, const struct json *spec,
                        const struct json *version)
{
	const struct json *columns =
		either(json_member(version, "additionalPrinterColumns"),
		       json_member(spec, "additionalPrinterColumns"));
	struct err ignored = ERR_INIT;
	bool keep = true;               /* the default of v1beta1 */

	(void)!json_opt_bool(spec, "preserveUnknownFields", &keep, &ignored);
	jsonout_object(o, NULL);
	if (version == NULL) {
		put(o, "name", json_member(spec, "version"));
		jsonout_bool(o, "served", true);
		jsonout_bool(o, "storage", true);
	}
	put_members(o, version, "schema subresources "
	            "additionalPrinterColumns selectableFields");
	put_schema(o, either(json_member(version, "schema"),
	                     json_member(spec, "validation")), keep);
	put(o, "subresources", either(json_member(version, "subresources"),
	                              json_member(spec, "subresources")));
	put(o, "selectableFields",
	    either(json_member(version, "selectableFields"),
	           json_member(spec, "selectableFields")));
	if (columns != NULL)
		put_list(o, "additionalPrinterColumns", columns, put_column);
	jsonout_end(o);
}

static void put_conversion(struct jsonout *o, const struct json *conversion)
{
	const struct json *client = json_member(conversion,
	                                        "webhookClientConfig");

	if (conversion == NULL)
		return;
	jsonout_object(o, "conversion");
	put_members(o, conversion,
	            "webhookClientConfig conversionReviewVersions");
	if (client != NULL) {
		jsonout_object(o, "webhook");
		put(o, "clientConfig", client);
		put(o, "conversionReviewVersions",
		    json_member(conversion, "conversionReviewVersions"));
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void put_definition(struct jsonout *o, const struct json *spec)
{
	const struct json *versions = json_member(spec, "versions");

	put_members(o, spec, "version versions validation subresources "
	            "additionalPrinterColumns selectableFields conversion "
	            "preserveUnknownFields");
	put_conversion(o, json_member(spec, "conversion"));
	jsonout_list(o, "versions");
	for (size_t i = 0; i < json_count(versions); i++)
		put_version(o, spec, json_item(versions, i));
	if (json_count(versions) == 0)
		put_version(o, spec, NULL);
	jsonout_end(o);
}

/* ---- Ingress ---- */

static void put_backend(struct jsonout *o, const char *key,
                        const struct json *backend)
{
	const struct json *port = json_member(backend, "servicePort");

	if (backend == NULL)
		return;
	jsonout_object(o, key);
	put_members(o, backend, "serviceName servicePort");
	if (json_member(backend, "serviceName") != NULL) {
		jsonout_object(o, "service");
		put(o, "name", json_member(backend, "serviceName"));
		jsonout_object(o, "port");
		put(o, json_text(port) != NULL ? "name" : "number", port);
		jsonout_end(o);
		jsonout_end(o);
	}
	jsonout_end(o);
}

static void put_path(struct jsonout *o, const struct json *path)
{
	put_members(o, path, "backend");
	if (json_member(path, "pathType") == NULL)
		jsonout_str(o, "pathType", "ImplementationSpecific");
	put_backend(o, "backend", json_member(path, "backend"));
}

static void put_rule(struct jsonout *o, const struct json *rule)
{
	const struct json *http = json_member(rule, "http");

	put_members(o, rule, "http");
	if (json_edit_is_object(http)) {
		jsonout_object(o, "http");
		put_members(o, http, "paths");
		put_list(o, "paths", json_member(http, "paths"), put_path);
		jsonout_end(o);
	}
}

static void put_ingress(struct jsonout *o, const struct json *spec)
{
	const struct json *rules = json_member(spec, "rules");

	put_members(o, spec, "backend rules");
	put_backend(o, "defaultBackend", json_member(spec, "backend"));
	if (json_count(rules) > 0)
		put_list(o, "rules", rules, put_rule);
}

/* ---- devices ---- */

/* v1 moves the details of a device request into `exactly`. A request with
 * alternatives has no details, and its device class is empty. */
static void put_request(struct jsonout *o, const struct json *request)
{
	if (json_text_at(request, "deviceClassName")[0] == '\0') {
		put_members(o, request, "deviceClassName");
	} else {
		put(o, "name", json_member(request, "name"));
		put(o, "firstAvailable",
		    json_member(request, "firstAvailable"));
		jsonout_object(o, "exactly");
		put_members(o, request, "name firstAvailable");
		jsonout_end(o);
	}
}

static void put_claim(struct jsonout *o, const struct json *spec)
{
	const struct json *devices = json_member(spec, "devices");
	const struct json *all = json_member(devices, "requests");

	put_members(o, spec, "devices");
	if (devices == NULL)
		return;
	jsonout_object(o, "devices");
	put_members(o, devices, "requests");
	if (all != NULL)
		put_list(o, "requests", all, put_request);
	jsonout_end(o);
}

static void put_claim_template(struct jsonout *o, const struct json *spec)
{
	put_members(o, spec, "spec");
	jsonout_object(o, "spec");
	put_claim(o, json_member(spec, "spec"));
	jsonout_end(o);
}

static void put_device(struct jsonout *o, const struct json *device)
{
	put_members(o, device, "basic");
	put_members(o, json_member(device, "basic"), "");
}

static void put_slice(struct jsonout *o, const struct json *spec)
{
	const struct json *all = json_member(spec, "devices");

	put_members(o, spec, "devices");
	if (all != NULL)
		put_list(o, "devices", all, put_device);
}

/* ---- others ---- */

static void put_priority(struct jsonout *o, const struct json *spec)
{
	const struct json *limited = json_member(spec, "limited");

	put_members(o, spec, "limited");
	if (limited == NULL)
		return;
	jsonout_object(o, "limited");
	put_members(o, limited, "assuredConcurrencyShares");
	put(o, "nominalConcurrencyShares",
	    json_member(limited, "assuredConcurrencyShares"));
	jsonout_end(o);
}

/* An empty selector matches no pods in v1beta1, but all pods in v1. In v1, a
 * missing selector matches no pods. */
static void put_budget(struct jsonout *o, const struct json *spec)
{
	put_members(o, spec, "selector");
	if (json_count(json_member(spec, "selector")) > 0)
		put(o, "selector", json_member(spec, "selector"));
}

static void put_same(struct jsonout *o, const struct json *spec)
{
	put_members(o, spec, "");
}

/* ---- choosing the version ---- */

#define FLOW(version) "flowcontrol.apiserver.k8s.io/" version
#define LEVEL "PriorityLevelConfiguration"
#define ADMISSION(version) "admissionregistration.k8s.io/" version
#define POLICY "MutatingAdmissionPolicy"
#define BINDING "MutatingAdmissionPolicyBinding"

/* The first matching row that the server supports is used. So newer versions
 * come first, and a specific kind precedes the rest of its group. */
static const struct served {
	const char *kind, *from, *to;
	unsigned since;                 /* first minor version that serves
	                                 * `to` */
	void (*put_spec)(struct jsonout *o, const struct json *spec);
} all[] = {
	{ "CustomResourceDefinition", "apiextensions.k8s.io/v1beta1",
	  "apiextensions.k8s.io/v1", 16, put_definition },
	{ "Ingress", "networking.k8s.io/v1beta1", "networking.k8s.io/v1", 19,
	  put_ingress },
	{ "Ingress", "extensions/v1beta1", "networking.k8s.io/v1", 19,
	  put_ingress },
	{ "PodDisruptionBudget", "policy/v1beta1", "policy/v1", 21,
	  put_budget },
	{ "PodSecurityPolicy", "extensions/v1beta1", "policy/v1beta1", 10,
	  put_same },
	{ "CronJob", "batch/v1beta1", "batch/v1", 21, put_same },
	{ "CronJob", "batch/v2alpha1", "batch/v1", 21, put_same },
	{ "HorizontalPodAutoscaler", "autoscaling/v2beta2", "autoscaling/v2",
	  23, put_same },
	{ "NetworkPolicy", "extensions/v1beta1", "networking.k8s.io/v1", 8,
	  put_same },
	{ "MutatingWebhookConfiguration",
	  "admissionregistration.k8s.io/v1beta1",
	  "admissionregistration.k8s.io/v1", 16, put_same },
	{ "ValidatingWebhookConfiguration",
	  "admissionregistration.k8s.io/v1beta1",
	  "admissionregistration.k8s.io/v1", 16, put_same },
	{ POLICY, ADMISSION("v1alpha1"), ADMISSION("v1"), 36, put_same },
	{ POLICY, ADMISSION("v1alpha1"), ADMISSION("v1beta1"), 34, put_same },
	{ POLICY, ADMISSION("v1beta1"), ADMISSION("v1"), 36, put_same },
	{ BINDING, ADMISSION("v1alpha1"), ADMISSION("v1"), 36, put_same },
	{ BINDING, ADMISSION("v1alpha1"), ADMISSION("v1beta1"), 34, put_same },
	{ BINDING, ADMISSION("v1beta1"), ADMISSION("v1"), 36, put_same },
	{ "ClusterTrustBundle", "certificates.k8s.io/v1beta1",
	  "certificates.k8s.io/v1", 37, put_same },
	{ "DeviceTaintRule", "resource.k8s.io/v1beta2", "resource.k8s.io/v1",
	  37, put_same },
	{ "IngressClass", "networking.k8s.io/v1beta1", "networking.k8s.io/v1",
	  19, put_same },
	{ "StorageClass", "storage.k8s.io/v1beta1", "storage.k8s.io/v1", 6,
	  put_same },
	{ "CSIDriver", "storage.k8s.io/v1beta1", "storage.k8s.io/v1", 18,
	  put_same },
	{ "ResourceClaim", "resource.k8s.io/v1beta1", "resource.k8s.io/v1", 34,
	  put_claim },
	{ "ResourceClaimTemplate", "resource.k8s.io/v1beta1",
	  "resource.k8s.io/v1", 34, put_claim_template },
	{ "ResourceSlice", "resource.k8s.io/v1beta1", "resource.k8s.io/v1", 34,
	  put_slice },
	{ LEVEL, FLOW("v1alpha1"), FLOW("v1"), 29, put_priority },
	{ LEVEL, FLOW("v1alpha1"), FLOW("v1beta3"), 26, put_priority },
	{ LEVEL, FLOW("v1alpha1"), FLOW("v1beta2"), 23, put_same },
	{ LEVEL, FLOW("v1alpha1"), FLOW("v1beta1"), 20, put_same },
	{ LEVEL, FLOW("v1beta1"), FLOW("v1"), 29, put_priority },
	{ LEVEL, FLOW("v1beta1"), FLOW("v1beta3"), 26, put_priority },
	{ LEVEL, FLOW("v1beta1"), FLOW("v1beta2"), 23, put_same },
	{ LEVEL, FLOW("v1beta2"), FLOW("v1"), 29, put_priority },
	{ LEVEL, FLOW("v1beta2"), FLOW("v1beta3"), 26, put_priority },
	/* All other kinds of the group. */
	{ NULL, "admissionregistration.k8s.io/v1beta1",
	  "admissionregistration.k8s.io/v1", 30, put_same },
	{ NULL, "coordination.k8s.io/v1beta1", "coordination.k8s.io/v1", 14,
	  put_same },
	{ NULL, "extensions/v1beta1", "apps/v1", 9, put_same },
	{ NULL, "apps/v1beta1", "apps/v1", 9, put_same },
	{ NULL, "apps/v1beta2", "apps/v1", 9, put_same },
	{ NULL, FLOW("v1alpha1"), FLOW("v1"), 29, put_same },
	{ NULL, FLOW("v1alpha1"), FLOW("v1beta3"), 26, put_same },
	{ NULL, FLOW("v1alpha1"), FLOW("v1beta2"), 23, put_same },
	{ NULL, FLOW("v1alpha1"), FLOW("v1beta1"), 20, put_same },
	{ NULL, FLOW("v1beta1"), FLOW("v1"), 29, put_same },
	{ NULL, FLOW("v1beta1"), FLOW("v1beta3"), 26, put_same },
	{ NULL, FLOW("v1beta1"), FLOW("v1beta2"), 23, put_same },
	{ NULL, FLOW("v1beta2"), FLOW("v1"), 29, put_same },
	{ NULL, FLOW("v1beta2"), FLOW("v1beta3"), 26, put_same },
	{ NULL, FLOW("v1beta3"), FLOW("v1"), 29, put_same },
	{ NULL, "networking.k8s.io/v1beta1", "networking.k8s.io/v1", 33,
	  put_same },
	{ NULL, "node.k8s.io/v1beta1", "node.k8s.io/v1", 20, put_same },
	{ NULL, "rbac.authorization.k8s.io/v1beta1",
	  "rbac.authorization.k8s.io/v1", 8, put_same },
	{ NULL, "resource.k8s.io/v1beta1", "resource.k8s.io/v1", 34, put_same },
	{ NULL, "resource.k8s.io/v1beta2", "resource.k8s.io/v1", 34, put_same },
	{ NULL, "scheduling.k8s.io/v1beta1", "scheduling.k8s.io/v1", 14,
	  put_same },
	{ NULL, "storage.k8s.io/v1beta1", "storage.k8s.io/v1", 34, put_same },
};

static const struct served *find(const struct json *j, unsigned minor)
{
	const char *version = json_text(json_member(j, "apiVersion"));
	const char *kind = json_text(json_member(j, "kind"));

	/* Set once a row names this kind; rows with a NULL kind then do not
	 * apply. */
	bool named = false;

	for (size_t i = 0; version != NULL && kind != NULL && i < COUNT(all);
	     i++) {
		if (strcmp(all[i].from, version) != 0 ||
		    (all[i].kind == NULL ? named
		     : strcmp(all[i].kind, kind) != 0))
			continue;
		if (minor == 0 || minor >= all[i].since)
			return &all[i];
		named = all[i].kind != NULL;
	}
	return NULL;
}

bool api_convert_is_old(const struct json *j, unsigned minor)
{
	return find(j, minor) == NULL && find(j, 0) != NULL;
}

int api_convert_object(const struct json *j, unsigned minor, struct json **out,
                       struct err *e)
{
	const struct served *s = find(j, minor);
	AUTO(file_wipe) struct buf text = BUF_INIT(BUF_MAX_RPC);
	struct jsonout o = JSONOUT_INIT(&text, 0);

	*out = NULL;
	if (s == NULL)
		return 0;
	jsonout_object(&o, NULL);
	jsonout_str(&o, "apiVersion", s->to);
	put_members(&o, j, "apiVersion spec");
	if (json_member(j, "spec") != NULL) {
		jsonout_object(&o, "spec");
		s->put_spec(&o, json_member(j, "spec"));
		jsonout_end(&o);
	}
	jsonout_end(&o);
	if (buf_check(&text, e) < 0)
		return -1;
	return json_parse_stored(out, text.data, text.len, text.max, e);
}
