/* empty_etcd_guard.c - refuse to start an empty etcd for an existing
 * cluster. */
#include "cluster/members/empty_etcd_guard.h"

#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/plan/etcd_paths.h"

struct survey {
	const struct session *session;
	const struct fleet_host *in_cluster;  /* has a kubelet or API server */
	const struct fleet_host *old_etcd; /* has etcd, but not the etcd role */
	bool has_etcd, has_data;        /* on a host with the etcd role */
};

static int check_data(struct fleet_host *h, struct survey *j, struct err *e)
{
	struct etcd_paths planned;
	const struct agent o = AGENT_CALL("look", AGENT_ROOT, planned.data);
	AUTO_JSON struct json *host = NULL;
	bool data = false;

	if (etcd_paths_planned(&planned, &j->session->c, &j->session->k,
	                       h->number, e) < 0 ||
	    agent_ask(h, &o, &host, e) < 0 ||
	    json_opt_bool(host, "etcdData", &data, e) < 0)
		return -1;
	if (data)
		__atomic_store_n(&j->has_data, true, __ATOMIC_RELAXED);
	return 0;
}

static int inspect_host(struct fleet_host *h, void *arg, struct err *e)
{
	bool kubelet = false, api = false, etcd = false;
	struct survey *j = arg;

	if (component_has(h, "kubelet", &kubelet, e) < 0 ||
	    component_has(h, "kube-apiserver", &api, e) < 0 ||
	    component_has(h, "etcd", &etcd, e) < 0)
		return -1;
	if (kubelet || api)
		__atomic_store_n(&j->in_cluster, h, __ATOMIC_RELAXED);
	if ((h->node->roles & CONFIG_ETCD) == 0) {
		if (etcd)
			__atomic_store_n(&j->old_etcd, h, __ATOMIC_RELAXED);
		return 0;
	}
	if (etcd)
		__atomic_store_n(&j->has_etcd, true, __ATOMIC_RELAXED);
	return check_data(h, j, e);
}

int empty_etcd_guard_check(struct session *session, struct err *e)
{
	struct survey j = { .session = session };

	if (fleet_all(&session->fleet, ~0U, inspect_host, &j, e) < 0)
		return -1;
	/* If etcd still exists on a host without the etcd role, data on the
	 * other hosts proves nothing: it may be a former member's stale
	 * data. */
	if (j.has_etcd ||
	    (j.old_etcd == NULL && (j.has_data || j.in_cluster == NULL)))
		return 0;
	(void)err_set(e, ERR_REFUSED,
	              "a cluster is running on %s, but no host with the etcd "
	              "role has its data; continuing would lose all of it",
	              (j.old_etcd != NULL ? j.old_etcd : j.in_cluster)
	                      ->node->address);
	e->cause = ERR_CAUSE_ABSENT;
	(void)err_hint(e, "keep the etcd role on a current member until the "
	               "new ones have joined");
	return err_fallback(e, "if all members are lost, run 'lifeboat restore "
	                    "rebuild'");
}
