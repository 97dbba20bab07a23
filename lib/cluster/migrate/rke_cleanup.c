/* rke_cleanup.c - remove the containers, keys and permissions that RKE left in
 * a migrated cluster. */
#include "cluster/migrate/rke_cleanup.h"

#include "cluster/hosts/agent.h"
#include "cluster/kube/kube_api.h"
#include "cluster/plan/drift.h"
#include "cluster/session/file_sync.h"

#define BINDINGS "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings/"
#define JOB(name) "/apis/batch/v1/namespaces/kube-system/jobs/rke-" name \
	"-deploy-job"

struct cleanup {
	struct session *session;
	bool dry;
	size_t count;
};

static void report(struct cleanup *j, const char *host, const char *what)
{
	(void)__atomic_add_fetch(&j->count, 1, __ATOMIC_RELAXED);
	reporter_change(&j->session->events, host, what,
	                j->dry ? "would be removed" : "removing");
}

static int remove_containers(struct cleanup *j, struct fleet_host *h,
                             struct err *e)
{
	AUTO(desired_clear) struct desired d = { .count = 0 };
	AUTO(service_names_clear) struct service_names names = {};

	if (desired_node(&j->session->c, &j->session->k, h->number, &d,
	                 e) < 0 ||
	    h->services->list(h, &names, e) < 0)
		return -1;
	for (size_t i = 0; i < names.all.count; i++) {
		const char *name = names.all.list[i];
		const struct desired_container *want = desired_find(&d, name);

		if (!drift_is_rke(name) ||
		    (want != NULL && want->kind == DESIRED_CONTAINER))
			continue;
		report(j, h->node->address, name);
		if (!j->dry && h->services->remove(h, name, e) < 0)
			return -1;
	}
	return 0;
}

/* RKE keeps copies of all keys in .tmp. */
static int remove_files(struct cleanup *j, struct fleet_host *h, struct err *e)
{
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

	strvec_add(&paths, "/etc/kubernetes/.tmp");
	if (file_sync_find_rkes(h, j->session, &paths, e) < 0)
		return -1;
	if (paths.count > 1)
		report(j, h->node->address, "keys in /etc/kubernetes/ssl");
	return j->dry ? 0 : agent_clean(h, &paths, e);
}

static int clear_host(struct fleet_host *h, void *arg, struct err *e)
{
	return remove_containers(arg, h, e) < 0 ? -1 : remove_files(arg, h, e);
}

static int remove_object(struct cleanup *j, const char *path, struct err *e)
{
	bool exists;
	char all[200];

	if (kube_api_has(j->session, path, &exists, e) < 0)
		return -1;
	if (!exists)
		return 0;
	report(j, NULL, strrchr(path, '/') + 1);
	(void)snprintf(all, sizeof(all), "%s?propagationPolicy=Background",
	               path);
	return j->dry ? 0 : kube_api_delete(j->session, all, NULL, e);
}

/* Remove RKE's grant from the system:node ClusterRoleBinding. RKE's kubelets
 * share a certificate, so each has the permissions of all. The binding itself
 * is built into Kubernetes, where it has no subjects by default. */
static int unbind_nodes(struct cleanup *j, struct err *e)
{
	static const char path[] = BINDINGS "system:node";
	AUTO_JSON struct json *object = NULL;
	int rc = kube_api_get(j->session, path, &object, e);

	if (json_is_text(object, "subjects[0].name", "system:nodes") &&
	    json_count(json_member(object, "subjects")) == 1) {
		report(j, NULL, "the shared kubelet permissions");
		rc = j->dry ? 0 : kube_api_send(j->session, "PATCH", path,
		                                "{\"subjects\":null}", e);
	}
	return rc;
}

/* The migration is complete, and the operator has given up the rollback. Only
 * RKE's fixed names are deleted, and its jobs do not own the addons that they
 * applied. */
int rke_cleanup_remove(struct session *session, bool dry, size_t *out_count,
                       struct err *e)
{
	/* The service account of RKE's jobs has full access. */
	static const char *const objects[] = {
		BINDINGS "job-deployer",
		KUBE_API_SYSTEM "serviceaccounts/"
		"rke-job-deployer",
		JOB("network-plugin"), JOB("coredns-addon"),
		JOB("metrics-addon"), JOB("ingress-controller"),
		JOB("user-addon"), JOB("user-includes-addons"),
	};
	struct cleanup j = { .session = session, .dry = dry };
	int rc = fleet_all(&session->fleet, ~0U, clear_host, &j, e);

	for (size_t i = 0; rc == 0 && i < COUNT(objects); i++)
		rc = remove_object(&j, objects[i], e);
	if (rc == 0)
		rc = unbind_nodes(&j, e);
	*out_count = j.count;
	return rc;
}
