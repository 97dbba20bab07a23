/* recovery_restart.c - restart the control plane and the nodes after a
 * restore. */

#include "cluster/engine/component.h"
#include "cluster/kube/kube_api.h"
#include "cluster/rollout/addons.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/deploy.h"
#include "cluster/rollout/load_balancer.h"
#include "restore/cluster/recovery.h"
#include "util/base/wait.h"

/* The grace period for stopping a component. Killing it loses nothing, because
 * all its state comes from the API. */
enum { STOP_S = 10 };
enum { HEAD_START_MS = 10000, RBAC_MS = 10000 };
enum { KUBELETS_MS = 30000 };           /* they report every 10 s */

/* May this run apply cluster.yml to the hosts and to the cluster? */
static bool applies_config(const struct recovery *r)
{
	return !recovery_undoes(r) && !r->session.c.unmanaged;
}

/* ---- containers that refer to old hosts ---- */

/* Is the comma-separated list `a` a subset of `b`? */
static bool is_within(const char *a, const char *b)
{
	while (a[0] != '\0') {
		size_t n = strcspn(a, ",");
		const char *at = b;

		while (at[0] != '\0' && (strncmp(at, a, n) != 0 ||
		                         (at[n] != ',' && at[n] != '\0'))) {
			at += strcspn(at, ",");
			at += at[0] == ',';
		}
		if (at[0] == '\0')
			return false;
		a += n + (a[n] == ',');
	}
	return true;
}

/* Recreate a container from cluster.yml if its `flag` lists different hosts,
 * and set *out if so. Otherwise, an API server could read stale data from a
 * former member that comes back. */
static int renew(struct recovery *r, struct fleet_host *h, const char *name,
                 const char *flag, bool *out, struct err *e)
{
	const char *const names[] = { name, NULL };
	struct deploy p = { .session = &r->session, .names = names };
	AUTO(observed_clear) struct observed all = OBSERVED_INIT;
	AUTO(desired_clear) struct desired d = { .count = 0 };
	const struct desired_container *want;
	const char *has, *wants;

	*out = false;
	if (component_read(h, name, &all, e) < 0)
		return e->kind == ERR_MISSING ? 0 : -1;
	if (desired_node(&r->session.c, &r->session.k, h->number, &d, e) < 0)
		return -1;
	want = desired_find(&d, all.list[0].name);
	has = observed_flag(&all.list[0], flag);
	wants = desired_flag(want, flag);
	if (want != NULL && (has == NULL || wants == NULL))
		*out = has != wants;
	else if (want != NULL)
		*out = !is_within(has, wants) || !is_within(wants, has);
	return *out ? deploy_host(h, &p, e) : 0;
}

/* ---- the control plane ---- */

/* May a running component have cached data that etcd no longer serves? A
 * restore swaps the data even if the components of a node still run. */
static bool may_be_stale(const struct recovery *r, const char *name)
{
	if (r->task == RECOVERY_RESUME_REST)
		return strcmp(name, "kubelet") == 0 ||
		       strcmp(name, "kube-proxy") == 0;
	return r->task != RECOVERY_UNDO_REST;
}

/* Start a container, or restart it if the data has changed. Does nothing if the
 * host has no such container. */
static int restart(struct recovery *r, struct fleet_host *h, const char *name,
                   struct err *e)
{
	bool exists = false, runs = false;

	if (component_runs(h, name, &runs, e) < 0 ||
	    (!runs && component_has(h, name, &exists, e) < 0))
		return -1;
	/* A stop that was interrupted may have disabled its start at boot. */
	if (runs && !may_be_stale(r, name))
		return component_start(h, name, e);
	/* Leave a kube-proxy that was migrated to kubeadm alone. */
	if (!runs &&
	    (!exists || (!engine_traits(r->session.k.engine)->runs_kube_proxy &&
	                 !desired_is_component(name))))
		return 0;
	reporter_change(&r->session.events, h->node->address, name, "starting");
	return runs && component_pause(h, name, STOP_S, e) < 0 ? -1
	       : component_start(h, name, e);
}

static int wait_api(struct recovery *r, struct fleet_host *h,
                    const char *health, struct err *e)
{
	struct desired_container c = { .name = "kube-apiserver" };
	bool exists = false;

	(void)snprintf(c.health, sizeof(c.health), "https://127.0.0.1:6443/%s",
	               health);
	if (component_has(h, c.name, &exists, e) < 0)
		return -1;
	return exists ? component_health_wait(h, &r->session.id, &c, e) : 0;
}

/* Only wait until the API server responds, because the controllers also take
 * several seconds to start. */
static int start_api(struct recovery *r, struct fleet_host *h, struct err *e)
{
	bool renewed = false;

	if (applies_config(r) &&
	    renew(r, h, "kube-apiserver", "--etcd-servers", &renewed, e) < 0)
		return -1;
	if (renewed)
		return 0;
	return restart(r, h, "kube-apiserver", e) < 0 ? -1
	       : wait_api(r, h, "healthz/ping", e);
}

struct start {
	struct recovery *r;
	unsigned started, finished;
};

/* One API server gets a head start. Each one reads all the data, and control
 * plane nodes often share hardware, so starting them together delays the first
 * response. */
static int start_in_turn(struct fleet_host *h, void *arg, struct err *e)
{
	struct wait w = wait_begin_ms(HEAD_START_MS);
	struct start *s = arg;
	int rc;

	w.what = "the first API server to start";
	if (__atomic_fetch_add(&s->started, 1, __ATOMIC_RELAXED) > 0)
		while (__atomic_load_n(&s->finished, __ATOMIC_RELAXED) == 0 &&
		       wait_more(&w))
			;
	rc = start_api(s->r, h, e);
	(void)__atomic_add_fetch(&s->finished, 1, __ATOMIC_RELAXED);
	return rc;
}

static int finish_api(struct fleet_host *h, void *arg, struct err *e)
{
	return wait_api(arg, h, "healthz", e);
}

/* The controllers and the scheduler cache the old data in memory. */
static int restart_controllers(struct fleet_host *h, void *arg, struct err *e)
{
	return restart(arg, h, "kube-controller-manager", e) < 0 ? -1
	       : restart(arg, h, "kube-scheduler", e);
}

/* A running kubelet would report to the restored cluster that its pods have
 * terminated, and pods that were being deleted would stay "Failed". A failure
 * must not block the API servers; restart_node() tries again. Under kubeadm,
 * the kubelet restarts with the first static pod. */
static int stop_kubelet(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	bool *exists = &r->of[h->number].had_kubelet;

	if (component_has(h, "kubelet", exists, e) < 0 ||
	    (*exists && component_pause(h, "kubelet", 1, e) < 0))
		reporter_warn(&r->session.events, h->node->address,
		              "cannot stop the kubelet, which may mark "
		              "restored pods as failed: %s", ERR_TEXT(e));
	return 0;
}

void recovery_restart_stop_kubelets(struct recovery *r)
{
	(void)fleet_each(&r->session.fleet, ~0U, stop_kubelet, r);
}

/* The kubelet and kube-proxy also cache the old objects. */
static int restart_node(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	bool renewed;

	if (applies_config(r) &&
	    renew(r, h, "nginx-proxy", "CP_HOSTS", &renewed, e) < 0)
		return -1;
	return restart(r, h, "kubelet", e) < 0 ? -1
	       : restart(r, h, "kube-proxy", e);
}

/* A kubelet has restarted once its node status differs from the restored one.
 * The API server denies requests until it has loaded the RBAC rules. */
static void read_status(struct recovery *r)
{
	struct wait w = wait_begin_ms(RBAC_MS);
	struct err why = ERR_INIT;

	while (nodes_read(&r->before, &r->session, &why) < 0 &&
	       r->new_hosts < r->session.fleet.count) {
		if (wait_retry(&w, &why))
			continue;
		reporter_warn(&r->session.events, "nodes", "cannot read their "
		              "status before the kubelets restart, so a Ready "
		              "status may be stale: %s", ERR_TEXT(&why));
		break;
	}
}

/* A restarted kubelet first reports that its node is not ready. A controller
 * manager that starts then removes the node's pods from their Services. A node
 * may depend on the controllers, so they also start if the wait fails. */
static void await_kubelets(const struct recovery *r)
{
	AUTO(nodes_clear) struct nodes now = NODES_INIT;
	struct wait w = wait_begin_ms(KUBELETS_MS);
	struct err ignored = ERR_INIT;

	w.what = "the kubelets to report";
	for (size_t i = 0; i < r->session.c.count; i++) {
		const struct nodes_one *old =
			nodes_of(&r->before, &r->session.c.nodes[i]);

		while (r->of[i].had_kubelet && old != NULL && old->ready &&
		       !nodes_is_ready_since(&now, old) && wait_more(&w))
			(void)!nodes_read(&now, &r->session, &ignored);
	}
}

/* The restored leader election leases belong to stopped processes. Delete them,
 * so that the new leaders need not wait for them to expire. A failure only
 * costs that wait. */
static void delete_leader_leases(const struct recovery *r)
{
	static const char *const names[] = {
		"kube-controller-manager", "kube-scheduler",
	};
	struct err ignored = ERR_INIT;
	char path[120];

	for (size_t i = 0; i < 2; i++) {
		struct tunnel_http_call c = {.method = "DELETE", .path = path};

		(void)snprintf(path, sizeof(path), "/apis/coordination.k8s.io"
		               "/v1/namespaces/kube-system/leases/%s",
		               names[i]);
		(void)!kube_api_call(&r->session, &c, &ignored);
	}
}

/* Create objects that cluster.yml defines and the snapshot lacks, such as newer
 * nodes. The cluster works without them, so a failure is only a warning. */
static void complete(struct recovery *r, const char *what,
                     int (*step)(struct rollout *all, struct err *e))
{
	struct err why = ERR_INIT;

	if (applies_config(r) && step(&r->rollout, &why) < 0)
		reporter_warn(&r->session.events, what,
		              "%.300s; run 'lifeboat cluster up' to retry",
		              ERR_TEXT(&why));
}

int recovery_restart(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;
	struct start start = { .r = r };

	/* For a restore, recovery_switch() has stopped them. */
	if (r->task == RECOVERY_UNDO)
		recovery_restart_stop_kubelets(r);
	(void)fleet_each(f, CONFIG_CONTROL, start_in_turn, &start);
	nodes_clear(&r->before);
	if (r->task != RECOVERY_UNDO_REST)
		read_status(r);
	(void)fleet_each(f, ~0U, restart_node, r);
	await_kubelets(r);
	/* A controller that keeps running may hold its lease. */
	if (may_be_stale(r, "kube-controller-manager"))
		delete_leader_leases(r);
	(void)fleet_each(f, CONFIG_CONTROL, restart_controllers, r);
	if (r->new_hosts == 0)
		complete(r, "nodes", rollout_steps_nodes);
	(void)fleet_each(f, CONFIG_CONTROL, finish_api, r);
	return fleet_failure(f, CONFIG_ETCD | CONFIG_CONTROL, e);
}

/* ---- new hosts ---- */

/* If all hosts are new, nodes with other names no longer exist. */
static int remove_lost_nodes(const struct recovery *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	int rc = nodes_read(&all, &r->session, e);

	for (size_t i = 0; rc == 0 && i < all.count; i++) {
		const char *name = all.list[i].name;

		if (all.list[i].of != NULL)
			continue;
		reporter_change(&r->session.events, name, "node", "removing");
		rc = nodes_remove(&r->session, name, e);
	}
	return rc;
}

int recovery_restart_new_hosts(struct recovery *r, struct err *e)
{
	struct rollout *all = &r->rollout;
	struct err why = ERR_INIT;

	if (r->new_hosts == 0)
		return 0;
	all->bare = r->new_hosts == r->session.fleet.count;
	if (rollout_steps_control(all, e) < 0 ||
	    (all->bare && remove_lost_nodes(r, e) < 0) ||
	    rollout_steps_workers(all, e) < 0)
		return -1;
	/* The API is also reachable without the load balancer. */
	if (load_balancer_rollout(all, &why) < 0)
		reporter_warn(&r->session.events, "load balancer", "%s",
		              ERR_TEXT(&why));
	return rollout_steps_snapshots(all, e);
}

/* ---- nodes ---- */

/* The data may have nodes that left the cluster after the snapshot. */
static void warn_of_lost_nodes(const struct recovery *r,
                               const struct nodes *all)
{
	for (size_t i = 0; i < all->count; i++) {
		char node[DIAG_PATH];

		if (all->list[i].of != NULL)
			continue;
		(void)snprintf(node, sizeof(node), "node %.100s",
		               all->list[i].name);
		reporter_warn(
			&r->session.events, node,
			"this node is in the restored data but not in "
			"cluster.yml: run 'kubectl delete node' to reschedule "
			"its pods, and wipe the host before it reconnects");
	}
}

int recovery_restart_nodes(struct recovery *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	const struct fleet *f = &r->session.fleet;

	if (nodes_wait(&all, &r->session,
	               r->rollout.wants_network ? NODES_SEEN : NODES_READY,
	               &r->before, WAIT_NODE, e) < 0)
		return -1;
	warn_of_lost_nodes(r, &all);
	complete(r, "nodes", rollout_steps_nodes_rest);
	complete(r, "nodes", rollout_steps_ready);
	complete(r, "addons", addons_rollout);
	if (r->rollout.wants_network)
		reporter_warn(&r->session.events, "nodes",
		              "they become Ready once you install a pod "
		              "network, which Lifeboat does not manage for "
		              "this network.plugin");
	for (size_t i = 0; i < f->count; i++)
		if (f->hosts[i].up && f->hosts[i].err.kind != ERR_NONE)
			return err_copy(e, &f->hosts[i].err);
	return 0;
}
