/* deploy.c - bring a host's containers to their desired state. */
#include "cluster/rollout/deploy.h"

#include "cluster/config/reservations.h"
#include "cluster/engine/component.h"
#include "cluster/hosts/agent.h"
#include "cluster/rollout/added_flags.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/service_move.h"
#include "util/base/str.h"

/* When stopped, an API server or etcd finishes its requests quickly, but then
 * waits a long time for watches that never close. */
enum { STOP_S = 30, SOON_S = 2 };

static void report(struct deploy *p, const struct fleet_host *h,
                   const char *name, const char *what)
{
	(void)__atomic_add_fetch(&p->changed, 1, __ATOMIC_RELAXED);
	reporter_change(&p->session->events, h->node->address, name, what);
}

/* ---- comparing ---- */

/* Check whether the container runs the image that want->image now refers to.
 * The result is false if the host lacks that image. */
static int is_newest(struct fleet_host *h, const struct desired_container *want,
                     const struct observed_container *r, bool *out,
                     struct err *e)
{
	char id[IMAGE_STORE_ID] = "";

	if (h->images->find(h, want->image, id, e) < 0 &&
	    e->kind != ERR_MISSING)
		return -1;
	*out = r->image_id[0] == '\0' || strcmp(id, r->image_id) == 0;
	return 0;
}

/* Check whether one of our containers is in the cgroup that the kubelet limits,
 * and so must be recreated. RKE's containers stay there until another change
 * replaces them, because adopting a cluster must not restart anything. */
static int is_limited(const struct session *session, struct fleet_host *h,
                      const struct observed_container *r, bool *out,
                      struct err *e)
{
	struct reservations_limit all[RESERVATIONS_LIMITS];
	int n = reservations_limits_on(&session->c, h->node, all);
	const char *group = "";

	if (strvec_get(&r->labels, DESIRED_DIGEST) == NULL ||
	    r->group[0] != '\0')
		return 0;
	for (int i = 0; i < n; i++) {
		if (!reservations_is_systems(&all[i]))
			continue;
		if (h->services->cgroup(h, &group, e) < 0)
			return -1;
		*out = group[0] != '\0';
	}
	return 0;
}

int deploy_compare(const struct session *session, struct fleet_host *h,
                   const struct desired_container *want, const char *digest,
                   enum drift_verdict *out, struct err *e)
{
	const struct desired d = { .list = { *want }, .count = 1 };
	AUTO(observed_clear) struct observed running = OBSERVED_INIT;
	AUTO(drift_clear) struct drift drift = DRIFT_INIT;
	const struct observed_container *r;
	const char *files;
	bool newest = true, limited = false;

	if (component_read(h, want->name, &running, e) < 0 &&
	    e->kind != ERR_MISSING)
		return -1;
	if (drift_compare(&d, &running, &drift, e) < 0)
		return -1;
	r = observed_find(&running, want->name);
	*out = r == NULL ? DRIFT_MISSING : drift.list[0].verdict;
	if (r == NULL)
		return 0;
	files = strvec_get(&r->labels, DESIRED_DIGEST);
	if (r->engine == ENGINE_RKE && want->kind == DESIRED_CONTAINER &&
	    (is_newest(h, want, r, &newest, e) < 0 ||
	     is_limited(session, h, r, &limited, e) < 0))
		return -1;
	if (!newest || limited ||
	    (files == NULL ? r->engine == ENGINE_KUBEADM
	     : strcmp(files, digest) != 0))
		*out = DRIFT_DIFFERENT;
	return 0;
}

/* ---- changing a component ---- */

bool deploy_migrates(const struct deploy *p)
{
	return p->check.run != NULL;
}

unsigned deploy_stop_s(const char *name)
{
	return strcmp(name, "kube-apiserver") == 0 ? SOON_S : STOP_S;
}

static bool is_pod_service(const struct fleet_host *h,
                           const struct desired_container *want)
{
	return want->kind == DESIRED_CONTAINER && h->services->is_pod != NULL &&
	       h->services->is_pod(want);
}

static int wait_serving(const struct engine_change *c, struct err *e)
{
	const struct deploy *p = c->arg;
	struct desired_container want = *c->want;

	/* As a static pod, nginx-proxy starts some time after it is created.
	 * Wait until it forwards a request to an API server. */
	if (is_pod_service(c->h, &want))
		(void)snprintf(want.health, sizeof(want.health),
		               "https://localhost:6443/version");
	return component_health_wait(c->h, &p->session->id, &want, e);
}

/* Also check a component that is already up to date, because the run that
 * replaced it may have been killed before the migration check. */
static int wait_healthy(const struct engine_change *c, struct err *e)
{
	const struct deploy *p = c->arg;

	if (wait_serving(c, e) < 0)
		return -1;
	return c->verdict == DRIFT_MISSING || !deploy_migrates(p) ? 0
	       : p->check.run(c->h, c->want->name, p->check.arg, e);
}

/* An API server, for example, must not rejoin the load balancer before it
 * serves.  The previous minor version also answers at the new health URL. */
static void wait_reverted(const struct engine_change *c)
{
	const struct reporter *events = c->cluster.events;
	const char *host = c->h->node->address, *name = c->want->name;
	struct err e = ERR_INIT;

	reporter_change(events, host, name, "reverting");
	if (wait_serving(c, &e) < 0 && e.kind != ERR_STOPPED)
		reporter_warn(events, host, "%s has not recovered from the "
		              "failed change: %s", name, ERR_TEXT(&e));
}

/* A static pod needs kubeadm's kubelet, so a new host gets that first. */
static int ensure_kubelet(struct fleet_host *h, const struct session *session,
                          struct err *e)
{
	static const char *const names[] = { "kubelet", NULL };
	struct deploy p = { .session = session, .names = names };
	bool exists = false, by_kubeadm = false;

	if (component_has(h, "kubelet", &exists, e) < 0 ||
	    component_is_kubeadms(h, "kubelet", &by_kubeadm, e) < 0)
		return -1;
	if (!exists || by_kubeadm)
		return exists ? 0 : deploy_host(h, &p, e);
	(void)err_set(e, ERR_REFUSED,
	              "%s: the kubelet has not been migrated to kubeadm yet",
	              h->node->address);
	return err_hint(e,
	                "run 'lifeboat cluster up' to continue the migration");
}

static int compare(const struct session *session, struct engine_change *c,
                   struct err *e)
{
	struct desired_container want = *c->want;

	/* Added flags count as a difference only if they are to be removed. */
	want.known_kubeadm = want.known_kubeadm && session->removes_flags;
	return deploy_compare(session, c->h, &want, c->digest, &c->verdict, e);
}

static int stage(const struct session *session, const struct engine *to,
                 struct engine_change c, struct err *e)
{
	struct desired_container merged;
	int rc;

	if (c.verdict != DRIFT_DIFFERENT || c.want->kind != DESIRED_POD)
		return to->stage(&c, e);
	rc = added_flags_merge(session, c.h, c.want, &merged, e);
	c.want = &merged;
	if (rc == 0)
		rc = to->stage(&c, e);
	added_flags_clear(&merged);
	return rc;
}

int deploy_one(struct fleet_host *h, struct deploy *p,
               const struct desired_container *want, const char *digest,
               struct err *e)
{
	static const char *const doing[DRIFT_COUNT] = {
		[DRIFT_MISSING] = "creating", [DRIFT_STOPPED] = "starting",
		[DRIFT_DIFFERENT] = "replacing",
	};
	const struct engine *to = engine_of(desired_engine(want));
	struct engine_change c = {
		.cluster = session_for_engine(p->session), .h = h, .want = want,
		.digest = digest, .wait_healthy = wait_healthy,
		.wait_reverted = wait_reverted, .arg = p,
	};
	bool moves = false;
	int may = 0;

	if ((want->kind == DESIRED_POD || is_pod_service(h, want)) &&
	    ensure_kubelet(h, p->session, e) < 0)
		return -1;
	if (compare(p->session, &c, e) < 0 ||
	    component_engine(h, want->name, &c.from, e) < 0 ||
	    (want->kind == DESIRED_CONTAINER &&
	     service_move_is_pending(h, want->name, &moves, e) < 0))
		return -1;
	if ((c.verdict == DRIFT_DIFFERENT || c.verdict == DRIFT_MISSING) &&
	    to->stage != NULL && stage(p->session, to, c, e) < 0)
		return -1;
	if (c.verdict == DRIFT_DIFFERENT && p->may_stop != NULL)
		may = p->may_stop(h, want->name, p->arg, e);
	if (may < 0)
		return -1;
	c.grace_s = may == DEPLOY_SOON ? SOON_S : deploy_stop_s(want->name);
	if (moves) {
		report(p, h, want->name, "moving out of Docker");
		return service_move_apply(&c, e);
	}
	if (c.verdict == DRIFT_DIFFERENT && to != c.from)
		report(p, h, want->name, to->takeover);
	else if (c.verdict != DRIFT_SAME)
		report(p, h, want->name, doing[c.verdict]);
	return to->apply(&c, e);
}

/* ---- removing components ---- */

/* Find the files of a container that the host no longer runs, by planning the
 * host as if it had all roles. */
static int find_files(const struct session *session, size_t host,
                      const char *name, struct node_files *out, struct err *e)
{
	struct config c = session->c;
	AUTO_FREE struct config_node *nodes = calloc(c.count, sizeof(*nodes));
	AUTO(desired_clear) struct desired all = { .count = 0 };
	struct desired one = { .count = 1 };
	const struct desired_container *d;

	if (nodes == NULL)
		return err_nomem(e);
	c.nodes = memcpy(nodes, c.nodes, c.count * sizeof(*nodes));
	nodes[host].roles = CONFIG_ETCD | CONFIG_CONTROL | CONFIG_WORKER;
	if (desired_node(&c, &session->k, host, &all, e) < 0)
		return -1;
	d = desired_find(&all, name);
	if (d == NULL)
		return 0;
	one.list[0] = *d;
	return node_files_list(&c, &session->k, host, &one, out, e);
}

/* Remove a container's files, so that no key stays on a host that does not need
 * it. They are generated, and the remaining components read only `in_use`. */
static int remove_files(struct fleet_host *h, const struct session *session,
                        const char *name, const struct node_files *in_use,
                        struct err *e)
{
	const char *prefix = config_prefix(&session->c);
	AUTO(node_files_clear) struct node_files f = NODE_FILES_INIT;
	AUTO(strvec_clear) struct strvec paths = STRVEC_INIT;

	if (find_files(session, h->number, name, &f, e) < 0)
		return -1;
	for (size_t i = 0; i < f.count; i++)
		if (!node_files_have(in_use, f.list[i].path))
			strvec_add(&paths, "%s%s", prefix, f.list[i].path);
	return agent_clean(h, &paths, e);
}

/* Remove the container last: if this run is killed, the container shows the
 * next run that the removal is unfinished. */
static int remove_container(struct fleet_host *h, struct deploy *p,
                            const char *name, const struct node_files *in_use,
                            struct err *e)
{
	bool exists = false;

	if (component_has(h, name, &exists, e) < 0)
		return -1;
	/* Keep service-sidekick under kubeadm: RKE's containers need its volume
	 * after a rollback. */
	if (!exists || (p->session->k.engine == ENGINE_KUBEADM &&
	                strcmp(name, "service-sidekick") == 0))
		return 0;
	if (p->may_stop != NULL && p->may_stop(h, name, p->arg, e) < 0)
		return -1;
	report(p, h, name, "removing");
	if (component_stop(h, name, deploy_stop_s(name), e) < 0 ||
	    remove_files(h, p->session, name, in_use, e) < 0)
		return -1;
	return component_remove(h, name, e);
}

int deploy_leave(struct fleet_host *h, void *arg, struct err *e)
{
	struct deploy *p = arg;
	const struct session *s = p->session;
	AUTO(node_files_clear) struct node_files in_use = NODE_FILES_INIT;
	AUTO(desired_clear) struct desired d = { .count = 0 };

	if (desired_node(&s->c, &s->k, h->number, &d, e) < 0 ||
	    node_files_list(&s->c, &s->k, h->number, &d, &in_use, e) < 0)
		return -1;
	for (size_t i = 0; p->names[i] != NULL; i++)
		if (desired_find(&d, p->names[i]) == NULL &&
		    remove_container(h, p, p->names[i], &in_use, e) < 0)
			return -1;
	return 0;
}

/* ---- deploying to a host ---- */

int deploy_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct deploy *p = arg;
	char digest[65];
	AUTO(desired_clear) struct desired d = { .count = 0 };

	if (deploy_leave(h, p, e) < 0 ||
	    desired_node(&p->session->c, &p->session->k, h->number, &d, e) < 0)
		return -1;
	for (size_t i = 0; i < d.count; i++) {
		if (!str_is_one_of(d.list[i].name, p->names) ||
		    d.list[i].kind == DESIRED_DAEMON_SET)
			continue;
		if (file_contents_digest(&p->session->contents, &p->session->c,
		                         &p->session->k, h->number, &d.list[i],
		                         digest, e) < 0 ||
		    deploy_one(h, p, &d.list[i], digest, e) < 0)
			return -1;
	}
	return 0;
}
