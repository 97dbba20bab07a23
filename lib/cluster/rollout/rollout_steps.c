/* rollout_steps.c - the steps that turn hosts into a running cluster. */
#include "cluster/rollout/rollout_steps.h"

#include "cluster/config/network_plugin.h"
#include "cluster/engine/component.h"
#include "cluster/kube/drain.h"
#include "cluster/kube/kubelet_rbac.h"
#include "cluster/kube/nodes.h"
#include "cluster/members/empty_etcd_guard.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/kubeadm_objects.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/rollout/member_join.h"
#include "cluster/rollout/node_remove.h"
#include "cluster/rollout/rolling_update.h"
#include "cluster/rollout/route_network.h"

static int finish(const struct rollout *r, size_t failed, struct err *e)
{
	return failed == 0 ? 0 : fleet_failure(&r->session->fleet, ~0U, e);
}

int rollout_steps_images(struct rollout *r, struct err *e)
{
	struct session *s = r->session;
	AUTO(images_close) struct images all = IMAGES_INIT;
	size_t failed;

	if (images_open(&all, &s->c, &s->k, s->file, e) < 0)
		return -1;
	all.events = &s->events;
	failed = fleet_each(&s->fleet, ~0U, agent_bundle_send, &s->own);
	failed += fleet_each(&s->fleet, ~0U, images_host, &all);
	r->changed += all.sent;
	return finish(r, failed, e);
}

int rollout_steps_files(struct rollout *r, struct err *e)
{
	struct file_sync in = { .session = r->session };
	int rc = fleet_all(&r->session->fleet, ~0U, file_sync_host, &in, e);

	r->changed += in.changed;
	return rc;
}

/* ---- containers ---- */

/* Deploy to all hosts in parallel; used when nothing is running yet. */
static int deploy_all(struct rollout *r, unsigned roles, struct deploy *p,
                      struct err *e)
{
	size_t failed = fleet_each(&r->session->fleet, roles, deploy_host, p);

	r->changed += p->changed;
	return finish(r, failed, e);
}

/* Check whether running API servers would delay the restart of etcd's static
 * pod. With fewer than three members, etcd is down meanwhile. The kubelet
 * queries the API twice before it starts a static pod, and an API server
 * without etcd blocks each request for half a minute. */
static bool blocks_kubelet(const struct session *session,
                           const struct fleet_host *h)
{
	return engine_traits(h->engine)->has_static_pods &&
	       config_count(&session->c, CONFIG_ETCD) < 3;
}

static int switch_servers(struct session *session, bool run, struct err *e)
{
	static const char name[] = "kube-apiserver";
	struct fleet_host *h = NULL;

	while ((h = fleet_next(&session->fleet, CONFIG_CONTROL, h)) != NULL) {
		bool exists = false;

		if (component_has(h, name, &exists, e) < 0)
			return -1;
		if (!exists)
			continue;
		if ((run ? component_start(h, name, e)
		         : component_stop(h, name, 1, e)) < 0)
			return -1;
	}
	return 0;
}

static int may_stop_etcd(struct fleet_host *h, const char *, void *arg,
                         struct err *e)
{
	return quorum_can_stop(h, arg, e);
}

/* Prepare to stop a member of a running etcd cluster. If this stops the API
 * servers, rollout_steps_control() starts them again. */
static int may_stop_live_etcd(struct fleet_host *h, const char *name, void *arg,
                              struct err *e)
{
	struct session *session = arg;

	if (may_stop_etcd(h, name, session, e) < 0)
		return -1;
	if (blocks_kubelet(session, h))
		return switch_servers(session, false, e);
	return quorum_step_down(h, session) ? DEPLOY_SOON : 0;
}

static bool is_down(const struct session *session, const struct fleet_host *h)
{
	struct etcd_maintenance_status status;
	struct err ignored = ERR_INIT;

	return h->up && (h->node->roles & CONFIG_ETCD) != 0 &&
	       member_status(h, &session->id, &status, &ignored) < 0;
}

/* Replace one member at a time to keep quorum. Members that are down come
 * first, because the quorum needs them while the others restart. The leader
 * comes last, because each leader change fails the requests in flight. */
static int replace_members(struct rollout *r, struct deploy *p, struct err *e)
{
	size_t last = quorum_leader(r->session), failed = 0;
	struct fleet *f = &r->session->fleet;
	struct err ignored = ERR_INIT;
	bool was_down[CONFIG_NODES_MAX] = {};

	p->may_stop = may_stop_live_etcd;
	p->arg = r->session;
	for (size_t i = 0; i < f->count && failed == 0; i++) {
		was_down[i] = is_down(r->session, &f->hosts[i]);
		if (was_down[i])
			failed = fleet_one(f, i, CONFIG_ETCD, deploy_host, p);
	}
	for (size_t i = 0; i < f->count && failed == 0; i++)
		if (i != last && !was_down[i])
			failed = fleet_one(f, i, CONFIG_ETCD, deploy_host, p);
	if (last < f->count && !was_down[last] && failed == 0)
		failed = fleet_one(f, last, CONFIG_ETCD, deploy_host, p);
	r->changed += p->changed;
	if (failed > 0 && blocks_kubelet(r->session, f->hosts))
		(void)!switch_servers(r->session, true, &ignored);
	for (size_t i = 0; i < f->count && failed > 0; i++)
		if (f->hosts[i].up)
			component_health_hint_etcd(&f->hosts[i],
			                           &f->hosts[i].err);
	return finish(r, failed, e);
}

/* Add one member at a time; each must be promoted before the next joins. */
static int join_all(struct rollout *r, struct err *e)
{
	struct fleet_host *h;

	while (quorum_newcomer(r->session, &h, e) == 0) {
		if (h == NULL)
			return 0;
		if (member_join_host(r->session, h, e) < 0)
			return -1;
		r->changed++;
	}
	return -1;
}

int rollout_steps_etcd(struct rollout *r, struct err *e)
{
	static const char *const names[] = { "etcd", NULL };
	struct deploy p = {
		.session = r->session, .names = names, .check = r->check};

	if (quorum_has_leader(r->session)) {
		if (node_remove_check(r->session, e) < 0 ||
		    join_all(r, e) < 0 || replace_members(r, &p, e) < 0)
			return -1;
		return quorum_check(r->session, e);
	}
	/* If an etcd host is unreachable, check the quorum before stopping a
	 * member. If all are connected, skip the check, so that an etcd that is
	 * down, as with expired certificates, can be repaired. */
	if (fleet_count(&r->session->fleet, CONFIG_ETCD) <
	    config_count(&r->session->c, CONFIG_ETCD)) {
		p.may_stop = may_stop_etcd;
		p.arg = r->session;
	}
	return empty_etcd_guard_check(r->session, e) < 0 ||
	       deploy_all(r, CONFIG_ETCD, &p, e) < 0 ? -1
	       : quorum_check(r->session, e);
}

/* Take an API server off the load balancer before it stops, or clients that
 * have just connected would see an error. */
static int unbalance_api(struct fleet_host *h, const char *name, void *arg,
                         struct err *)
{
	struct session *session = arg;

	if (strcmp(name, "kube-apiserver") != 0)
		return 0;
	if ((h->node->roles & CONFIG_CONTROL) == 0)
		load_balancer_skip(session, NULL);
	else if (config_count(&session->c, CONFIG_CONTROL) > 1)
		load_balancer_skip(session, h->node);
	return 0;
}

/* Remove the control plane from hosts that have lost that role. */
static int remove_control(struct rollout *r, struct deploy *p, struct err *e)
{
	size_t before = p->changed, failed;

	p->may_stop = unbalance_api;
	p->arg = r->session;
	failed = fleet_each(&r->session->fleet, ~0U, deploy_leave, p);
	r->changed += p->changed - before;
	return finish(r, failed, e);
}

/* New control plane nodes start first, so that they serve clients while the
 * others are replaced. */
static int deploy_if_new(struct fleet_host *h, void *arg, struct err *e)
{
	bool exists = false;

	if (component_has(h, "kube-apiserver", &exists, e) < 0)
		return -1;
	return exists ? 0 : deploy_host(h, arg, e);
}

/* Create the Node objects before the API servers are replaced. The controller
 * manager that assigns pod CIDRs may exit along with its API server, and
 * electing another takes a while. Errors are ignored because a later step tries
 * again. An engine with static pods must start those first; see nodes.h. */
static void make_nodes_early(struct rollout *r)
{
	struct err ignored = ERR_INIT;
	bool all;

	if (!engine_traits(r->session->k.engine)->has_static_pods)
		(void)!nodes_create(r->session, &r->changed, &all, &ignored);
}

/* On a former worker, nginx-proxy still holds the API server's port. */
#define SERVER "nginx-proxy", "service-sidekick", "kube-apiserver"
#define CONTROLLERS "kube-controller-manager", "kube-scheduler"

struct round {
	struct deploy server, controllers;
	const struct fleet_host *now, *before;  /* or NULL */
};

static int take_turn(struct fleet_host *h, void *arg, struct err *e)
{
	struct round *t = arg;

	if (h == t->now)
		return deploy_host(h, &t->server, e);
	if (h == t->before)
		return deploy_host(h, &t->controllers, e);
	return 0;
}

/* Replace one API server at a time, in parallel with the controllers of the
 * previous node. No two instances of a component are ever down together. */
static size_t replace_control_plane(struct fleet *f, struct deploy *p)
{
	static const char *const server[] = { SERVER, NULL };
	static const char *const controllers[] = { CONTROLLERS, NULL };
	struct round t = { .server = *p, .controllers = *p };
	size_t failed = 0;

	t.server.names = server;
	t.controllers.names = controllers;
	t.server.changed = t.controllers.changed = 0;
	for (size_t i = 0; i <= f->count && failed == 0; i++) {
		const struct fleet_host *h = i < f->count ? &f->hosts[i] : NULL;

		if (h != NULL && (h->node->roles & CONFIG_CONTROL) == 0)
			continue;
		t.before = t.now;
		t.now = h;
		failed = fleet_each(f, CONFIG_CONTROL, take_turn, &t);
	}
	p->changed += t.server.changed + t.controllers.changed;
	return failed;
}

int rollout_steps_control(struct rollout *r, struct err *e)
{
	static const char *const names[] = { SERVER, CONTROLLERS, NULL };
	struct deploy p = {
		.session = r->session, .names = names, .check = r->check};
	struct fleet *f = &r->session->fleet;
	int rc;

	if (quorum_api_is_healthy(r->session)) {
		make_nodes_early(r);
		p.may_stop = unbalance_api;
		p.arg = r->session;
		rc = finish(r, fleet_each(f, CONFIG_CONTROL, deploy_if_new, &p),
		            e);
		if (rc == 0)
			rc = finish(r, replace_control_plane(f, &p), e);
		r->changed += p.changed;
		if (p.changed > 0)
			load_balancer_skip(r->session, NULL);
	} else {
		rc = deploy_all(r, CONFIG_CONTROL, &p, e);
	}
	if (rc < 0 || remove_control(r, &p, e) < 0)
		return -1;
	return fleet_all(f, CONFIG_CONTROL, component_health_wait_sans,
	                 r->session, e);
}

/* A kubelet reports its status every ten seconds. If its Node and the pod
 * network exist when it starts, its first report is already "ready". */
int rollout_steps_nodes(struct rollout *r, struct err *e)
{
	bool all = false;

	if (kubelet_rbac_put(r->session, &r->changed, e) < 0 ||
	    nodes_create(r->session, &r->changed, &all, e) < 0)
		return -1;
	r->unmade = !all;
	if (r->unmade)
		return 0;
	if (nodes_mark(r->session, &r->changed, e) < 0)
		return -1;
	return route_network_rollout(r, e);
}

int rollout_steps_nodes_rest(struct rollout *r, struct err *e)
{
	if (r->unmade && (route_network_rollout(r, e) < 0 ||
	                  nodes_mark(r->session, &r->changed, e) < 0))
		return -1;
	return kubeadm_objects_rollout(r, false, e);
}

int rollout_steps_workers(struct rollout *r, struct err *e)
{
	static const char *const names[] = {
		"service-sidekick", "nginx-proxy", "kubelet", "kube-proxy",
		NULL,
	};
	struct deploy p = {
		.session = r->session, .names = names, .check = r->check};

	if (rollout_steps_nodes(r, e) < 0 ||
	    rolling_update_run(r->session, &p, e) < 0)
		return -1;
	r->changed += p.changed;
	return rollout_steps_nodes_rest(r, e);
}

/* A kubelet rejects pods while its node is short of resources, and only the
 * kubelet knows when that ends. */
static void check_schedulable(struct rollout *r, const struct nodes *all)
{
	size_t open = 0;

	for (size_t i = 0; i < all->count; i++) {
		const struct nodes_one *n = &all->list[i];

		open += n->pressure[0] == '\0' && !n->closed;
		if (n->pressure[0] != '\0')
			reporter_warn(&r->session->events, n->name,
			              "no pod can start "
			              "on this node: %s",
			              n->pressure);
	}
	r->no_place = all->count > 0 && open == 0;
}

/* Warn if a node reports an address that is not in cluster.yml, and so not in
 * its serving certificate. By default, a kubelet reports the address of the
 * interface with the default route. */
static void check_addresses(const struct rollout *r, const struct nodes *all)
{
	const struct config *c = &r->session->c;

	for (size_t i = 0;
	     config_kubelet_certs(c, &c->hardening) && i < all->count; i++) {
		const struct nodes_one *n = &all->list[i];

		if (n->of != NULL && n->address[0] != '\0' &&
		    strcmp(n->address, n->of->address) != 0 &&
		    strcmp(n->address, n->of->internal) != 0)
			reporter_warn(&r->session->events, n->name,
			              "'kubectl logs' and 'kubectl exec' will "
			              "fail on this node: the kubelet's "
			              "address %s is not in its certificate; "
			              "set it as internal_address", n->address);
	}
}

int rollout_steps_ready(struct rollout *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	enum nodes_state state = r->wants_network ? NODES_SEEN : NODES_READY;
	size_t ready = 0;

	if (nodes_wait(&all, r->session, state, NULL, WAIT_NODE, e) < 0 ||
	    drain_uncordon(r->session, &all, NULL, e) < 0)
		return -1;
	while (ready < all.count && all.list[ready].ready)
		ready++;
	r->wants_network = r->wants_network && ready < all.count;
	check_schedulable(r, &all);
	check_addresses(r, &all);
	return 0;
}

int rollout_steps_network_ready(struct rollout *r, struct err *e)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;

	if (!r->wants_network || r->no_manifest ||
	    !network_plugin_comes_later(&r->session->c))
		return 0;
	reporter_step(&r->session->events, "pod network");
	r->wants_network = false;
	return nodes_wait(&all, r->session, NODES_READY, NULL, WAIT_NODE, e);
}

int rollout_steps_snapshots(struct rollout *r, struct err *e)
{
	static const char *const names[] = {
		DESIRED_PROGRAMS, "etcd-rolling-snapshots", NULL,
	};
	struct deploy p = {
		.session = r->session, .names = names, .check = r->check};

	if (deploy_all(r, CONFIG_ETCD, &p, e) < 0)
		return -1;
	return fleet_all(&r->session->fleet, ~0U, file_sync_sweep, r->session,
	                 e);
}
