/* cluster_origin.c - recognise a Kubernetes distribution by its keys in
 * etcd. */
#include "backup/query/cluster_origin.h"

#include "db/secrets/k3s_bootstrap.h"

#define NODES "/registry/minions/"

static bool has_prefix(const struct keyspace *v, size_t i, const char *prefix,
                       struct record *out)
{
	if (i >= v->count)
		return false;
	keyspace_get(v, i, out);
	return record_has_prefix(out, prefix);
}

static bool has_keys(const struct keyspace *v, const char *prefix)
{
	struct record r;

	return has_prefix(v, keyspace_from(v, prefix, strlen(prefix)), prefix,
	                  &r);
}

/* Count the Nodes that contain `text`.  Strings are stored literally in both
 * protobuf and JSON. */
static size_t count_nodes(const struct keyspace *v, const char *text)
{
	struct record r;
	size_t count = 0;

	for (size_t i = keyspace_from(v, NODES, strlen(NODES));
	     has_prefix(v, i, NODES, &r); i++)
		count += r.value_len > 0 &&
		         memmem(r.value, r.value_len, text,
		                strlen(text)) != NULL;
	return count;
}

/* k3s and RKE2 each store their API server addresses under a key with their own
 * name. If that does not decide it, return both. */
static unsigned k3s_or_rke2(const struct keyspace *v)
{
	const bool k3s = has_keys(v, "k3s/apiaddresses");

	if (k3s == has_keys(v, "rke2/apiaddresses"))
		return CLUSTER_ORIGIN_K3S | CLUSTER_ORIGIN_RKE2;
	return k3s ? CLUSTER_ORIGIN_K3S : CLUSTER_ORIGIN_RKE2;
}

unsigned cluster_origin_of(const struct keyspace *v)
{
	const size_t nodes = count_nodes(v, "");
	const size_t talos = count_nodes(v, "Talos (v");  /* in osImage */

	if (k3s_bootstrap_exists(v))
		return k3s_or_rke2(v);
	if (nodes == 0 && has_keys(v, "/openshift.io/"))
		return CLUSTER_ORIGIN_OPENSHIFT;
	if (nodes == 0)
		return CLUSTER_ORIGIN_ETCD;
	if (talos == nodes)
		return CLUSTER_ORIGIN_TALOS;
	/* Encrypted Nodes do not show their operating system. */
	if (talos > 0 || count_nodes(v, "k8s:enc:") == nodes)
		return CLUSTER_ORIGIN_ETCD | CLUSTER_ORIGIN_TALOS;
	return CLUSTER_ORIGIN_ETCD;
}
