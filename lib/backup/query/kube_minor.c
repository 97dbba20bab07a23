/* kube_minor.c - detect the Kubernetes minor version of a snapshot. */
#include "backup/query/kube_minor.h"

#include "db/objects/object.h"
#include "db/objects/resource_key.h"

unsigned kube_minor_read(const char *version)
{
	unsigned minor = 0;
	int end = 0;

	version += version[0] == 'v';
	return sscanf(version, "1.%3u%n", &minor, &end) == 1 &&
	       strchr(".+-", version[end]) != NULL ? minor : 0;
}

int kube_minor_wanted(const char *version, unsigned *out, struct err *e)
{
	*out = version != NULL ? kube_minor_read(version) : 0;
	return version == NULL || *out != 0 ? 0
	       : err_set(e, ERR_USAGE,
	                 "invalid Kubernetes version '%s' (example: 1.34)",
	                 version);
}

unsigned kube_minor_of_service(const char *name)
{
	static const struct { const char *name; unsigned minor; } all[] = {
		{ "v1.apiextensions.k8s.io", 16 },
		{ "v1beta1.discovery.k8s.io", 17 },
		{ "v1.certificates.k8s.io", 19 }, { "v1.node.k8s.io", 20 },
		{ "v1.policy", 21 }, { "v2.autoscaling", 23 },
		{ "v1beta3.flowcontrol.apiserver.k8s.io", 26 },
		{ "v1.flowcontrol.apiserver.k8s.io", 29 },
		{ "v1.resource.k8s.io", 34 },
	};

	for (size_t i = 0; i < COUNT(all); i++)
		if (strcmp(all[i].name, name) == 0)
			return all[i].minor;
	return 0;
}

static unsigned of_node(const struct proto_schema *t, const struct record *r)
{
	struct object_print print = { .types = t };
	struct err ignored = ERR_INIT;
	AUTO_JSON struct json *node = NULL;
	const char *version = NULL;
	struct object o;

	object_read(&o, r->value, r->value_len);
	if (object_json_parse(&o, &print, &node, &ignored) == 0)
		version = json_text(json_find(
			node, "status.nodeInfo.kubeletVersion"));
	return version == NULL ? 0 : kube_minor_read(version);
}

/* Return the highest version that any object under `directory` indicates. */
static unsigned newest(const struct keyspace *v, const struct proto_schema *t,
                       const struct record *key, const char *directory)
{
	const char *at = (const char *)key->key;
	const size_t n = resource_key_prefix_len(at, key->key_len);
	char prefix[256];
	unsigned found = 0, one;
	struct record r;
	struct resource_key name;

	if (n == 0 || n > 100)
		return 0;
	(void)snprintf(prefix, sizeof(prefix), "%.*s/%s/", (int)n, at,
	               directory);
	for (size_t i = keyspace_from(v, prefix, strlen(prefix)); i < v->count;
	     i++) {
		keyspace_get(v, i, &r);
		if (!record_has_prefix(&r, prefix) ||
		    !resource_key_parse(&name, r.key, r.key_len))
			break;
		one = strcmp(name.resource, "nodes") == 0 ? of_node(t, &r)
		      : kube_minor_of_service(name.name);
		found = one > found ? one : found;
	}
	return found;
}

/* Kubelets may be older than the API server, and a cluster may have no nodes
 * yet, so the APIServices are consulted too. */
unsigned kube_minor_in(const struct keyspace *v, const struct proto_schema *t,
                       const struct record *key)
{
	const unsigned nodes = newest(v, t, key, "minions");
	const unsigned services = newest(v, t, key, "apiregistration.k8s.io/"
	                                 "apiservices");

	return nodes > services ? nodes : services;
}
