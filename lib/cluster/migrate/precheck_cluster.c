/* precheck_cluster.c - find the objects in the cluster that block a
 * migration. */

#include "cluster/config/reservations.h"
#include "cluster/kube/kube_api.h"
#include "cluster/kube/nodes.h"
#include "cluster/migrate/precheck.h"
#include "cluster/plan/desired_builder.h"

#define APPS "/apis/apps/v1/"

/* The CPU requests of kubeadm's static pods, in millicores. */
enum { ETCD_CPU = 100, CONTROL_CPU = 550 };

static bool reads_keys(const struct json *set)
{
	const struct json *all = json_find(set, "spec.template.spec.volumes");

	for (size_t i = 0; i < json_count(all); i++) {
		const char *path = json_text(json_find(json_item(all, i),
		                                       "hostPath.path"));

		if (path != NULL && strncmp(path, DESIRED_SSL,
		                            strlen(DESIRED_SSL) - 1) == 0)
			return true;
	}
	return false;
}

/* Report a DaemonSet that affects the migration. Rancher's node agent, for
 * example, shows that Rancher provisioned the cluster. */
static void check_set(const struct json *set, struct diag *notes)
{
	const char *namespace = json_text(json_find(set, "metadata.namespace"));
	const char *name = json_text(json_find(set, "metadata.name"));
	char where[DIAG_PATH];

	if (namespace == NULL || name == NULL)
		return;
	(void)snprintf(where, sizeof(where), "%.63s/%.90s", namespace, name);
	if (strcmp(where, "cattle-system/cattle-node-agent") == 0)
		diag_add(notes, DIAG_ERROR, 0, 0, where,
		         "Rancher manages this cluster and would restart its "
		         "containers; detach the cluster from Rancher first");
	else if (strcmp(where, "kube-system/kube-proxy") == 0)
		diag_add(notes, DIAG_ERROR, 0, 0, where, "kubeadm's DaemonSet "
		         "would replace this one; delete it, or keep it by "
		         "setting 'kubeadm: {kube_proxy: false}'");
	else if (reads_keys(set))
		diag_add(notes, DIAG_WARNING, 0, 0, where,
		         "its pods read " DESIRED_SSL ", whose keys no longer "
		         "give access to etcd after the migration; kubeadm's "
		         "keys are in /etc/kubernetes/pki");
}

static int check_sets(const struct session *session, struct diag *notes,
                      struct err *e)
{
	AUTO_JSON struct json *all = NULL;
	int rc = kube_api_get(session, APPS "daemonsets", &all, e);
	const struct json *items = json_member(all, "items");

	for (size_t i = 0; i < json_count(items); i++)
		if (config_bool(&session->c, "kubeadm.kube_proxy") ||
		    !json_is_text(json_item(items, i), "metadata.name",
		                  "kube-proxy"))
			check_set(json_item(items, i), notes);
	return rc;
}

/* A dry run passes through all admission controllers without storing
 * anything. */
static void check_admission(const struct session *session, struct diag *notes)
{
	static const char pod[] =
		"{\"metadata\":{\"name\":\"kube-proxy-trial\",\"labels\":{"
		"\"k8s-app\":\"kube-proxy\"}},\"spec\":{\"hostNetwork\":true,"
		"\"priorityClassName\":\"system-node-critical\",\"volumes\":[{"
		"\"name\":\"modules\",\"hostPath\":{\"path\":\"/lib/modules\"}"
		"}],\"containers\":[{\"name\":\"kube-proxy\",\"image\":\"%s\","
		"\"securityContext\":{\"privileged\":true}}]}}";
	struct err why = ERR_INIT;
	char image[160], text[sizeof(pod) + sizeof(image)];

	k8s_release_kubeadm_image(&session->k, &session->c, "kube-proxy",
	                          image);
	(void)snprintf(text, sizeof(text), pod, image);
	if (kube_api_send(session, "POST", KUBE_API_SYSTEM "pods?"
	                  "dryRun=All", text, &why) < 0)
		diag_add(notes, DIAG_ERROR, 0, 0, "kube-system",
		         "this namespace rejects pods like kubeadm's: %.280s",
		         ERR_TEXT(&why));
}

static int64_t cpu_of(const struct json *j, const char *path)
{
	const char *text = json_text(json_find(j, path));
	int64_t milli = 0;

	return text != NULL && reservations_quantity(text, &milli) ? milli : 0;
}

/* A kubelet evicts other pods to make room for static pods. */
static int check_cpu(const struct session *session, const struct nodes_one *n,
                     struct diag *notes, struct err *e)
{
	int64_t left = cpu_of(n->json, "status.allocatable.cpu");
	int64_t wanted = ((n->of->roles & CONFIG_ETCD) != 0 ? ETCD_CPU : 0) +
	                 ((n->of->roles & CONFIG_CONTROL) != 0 ? CONTROL_CPU
	                  : 0);
	const struct json *pods;
	AUTO_JSON struct json *all = NULL;
	char path[400];

	(void)snprintf(path, sizeof(path), "/api/v1/pods?resourceVersion=0&"
	               "fieldSelector=status.phase%%3DRunning,spec.nodeName%%3D"
	               "%s", n->name);
	if (wanted == 0)
		return 0;
	if (kube_api_get(session, path, &all, e) < 0)
		return -1;
	pods = json_member(all, "items");
	for (size_t i = 0; i < json_count(pods); i++) {
		const struct json *list = json_find(json_item(pods, i),
		                                    "spec.containers");

		for (size_t k = 0; k < json_count(list); k++)
			left -= cpu_of(json_item(list, k),
			               "resources.requests.cpu");
	}
	if (left < wanted)
		diag_add(notes, DIAG_ERROR, 0, 0, n->of->address,
		         "kubeadm's pods request %lldm CPU, but only %lldm is "
		         "available; move other pods off the node, or they "
		         "will be evicted", (long long)wanted, (long long)left);
	return 0;
}

static int check_nodes(const struct session *session, struct diag *notes,
                       struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	int rc = nodes_read(&all, session, e);

	for (size_t i = 0; rc == 0 && i < all.count; i++) {
		const struct nodes_one *n = &all.list[i];

		if (n->of == NULL)
			diag_add(notes, DIAG_ERROR, 0, 0, n->name,
			         "this Node is not in cluster.yml; to remove "
			         "it, first run 'lifeboat cluster up' without "
			         "'engine: kubeadm'");
		else
			rc = check_cpu(session, n, notes, e);
	}
	return rc;
}

int precheck_cluster(struct session *session, struct diag *notes, struct err *e)
{
	if (check_nodes(session, notes, e) < 0 ||
	    check_sets(session, notes, e) < 0)
		return -1;
	check_admission(session, notes);
	return 0;
}
