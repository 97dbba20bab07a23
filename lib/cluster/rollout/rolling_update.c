/* rolling_update.c - update the components on nodes, a few nodes at a time. */
#include "cluster/rollout/rolling_update.h"

#include <pthread.h>
#include <semaphore.h>

#include "cluster/config/reservations.h"
#include "cluster/engine/component.h"
#include "cluster/engine/runtime_switch.h"
#include "cluster/hosts/agent.h"
#include "cluster/kube/drain.h"
#include "cluster/members/quorum.h"
#include "cluster/plan/upgrade_path.h"
#include "cluster/rollout/load_balancer.h"
#include "cluster/session/session.h"
#include "util/base/embed.h"
#include "util/base/wait.h"

#define DRAIN "upgrade_strategy.drain"
#define MAX_UNAVAILABLE "upgrade_strategy.max_unavailable_worker"

enum { DEFAULT_PERCENT = 10, MAX_PARALLEL = 50 };

struct turn {
	bool started, ready, new_kubelet;
	bool counts;                    /* holds a max_unavailable slot */
	bool drained;
	bool alone;                     /* holds cp_lock */
	bool restarts;                  /* the new kubelet restarts all pods */
	bool pods_stopped;                     /* its static pods are stopped */
	char heartbeat[32];             /* the old kubelet's last heartbeat */
};

struct update {
	struct session *session;
	struct deploy deploy;
	struct drain_pods_rules rules;
	sem_t free;
	pthread_mutex_t cp_lock;        /* one control plane node at a time */
	struct turn *of;                /* indexed by host number */
	pthread_mutex_t lock;
	struct err why;                 /* first failure; guarded by `lock` */
};

/* Return how many nodes may be unavailable at a time. The setting is a number
 * or a percentage such as "10%"; the minimum is one. */
static unsigned max_unavailable(const struct config *c)
{
	const char *text = config_text(c, MAX_UNAVAILABLE);
	char *end;
	unsigned long n = strtoul(text, &end, 10);

	if (text[0] == '\0')
		n = c->count * DEFAULT_PERCENT / 100;
	else if (*end == '%')
		n = c->count * (n < 100 ? n : 100) / 100;
	if (n < 1)
		return 1;
	return n < MAX_PARALLEL ? (unsigned)n : MAX_PARALLEL;
}

/* ---- an earlier kubelet's cgroup limits ---- */

EMBED_FILE(remove_limits_script, "share/hosts/remove_limits.sh");

/* Add the arguments for one cgroup. systemd maps "/a-b" to "a-b.slice", which
 * is nested in a.slice. */
static void add_group(struct strvec *args, const char *group)
{
	const char *slash = strrchr(group, '/');
	char name[200], path[600] = "";
	size_t n;

	STR_COPY(name, slash == NULL ? group : slash + 1);
	n = strlen(name);
	if (n > 6 && strcmp(name + n - 6, ".slice") == 0)
		name[n - 6] = '\0';
	for (const char *dash = name; dash != NULL;) {
		size_t len = strlen(path);

		dash = strchr(dash + 1, '-');
		n = dash == NULL ? strlen(name) : (size_t)(dash - name);
		(void)snprintf(path + len, sizeof(path) - len, "/%.*s.slice",
		               (int)n, name);
	}
	strvec_add(args, "%s", group);
	strvec_add(args, "%s.slice", name);
	strvec_add(args, "%s", path);
}

static void find_obsolete(const struct session *session,
                          const struct config_node *node,
                          const struct observed_container *r,
                          struct strvec *args)
{
	static const char *const flags[] = {
		"system-reserved", "kube-reserved",
	};
	const char *enforced = observed_flag(r, "--enforce-node-allocatable");
	struct reservations_limit now[RESERVATIONS_LIMITS];
	int count = reservations_limits_on(&session->c, node, now);
	char flag[40];

	for (int i = 0; i < 2; i++) {
		const char *group;
		bool same = false;

		(void)snprintf(flag, sizeof(flag), "--%s-cgroup", flags[i]);
		group = observed_flag(r, flag);
		if (enforced == NULL || group == NULL)
			continue;
		for (int k = 0; k < count; k++)
			same = same || strcmp(now[k].group, group) == 0;
		if (!same && group[0] != '\0' &&
		    strstr(enforced, flags[i]) != NULL)
			add_group(args, group);
	}
}

/* Limits outlive the kubelet that set them. Before replacing a kubelet, remove
 * those that cluster.yml no longer requests; the new kubelet sets its own. */
static int free_cgroups(const struct session *session, struct fleet_host *h,
                        struct err *e)
{
	AUTO(observed_clear) struct observed all = OBSERVED_INIT;
	AUTO(strvec_clear) struct strvec args = STRVEC_INIT;
	struct err why = ERR_INIT;

	if (component_read(h, "kubelet", &all, e) < 0)
		return -1;
	find_obsolete(session, h->node, &all.list[0], &args);
	if (strvec_check(&args, e) < 0)
		return -1;
	if (args.count == 0)
		return 0;
	reporter_change(&session->events, h->node->address, "control groups",
	                "removing old limits");
	/* The new kubelet also works with the old limits. */
	if (agent_shell(h, remove_limits_script, (const char *const *)args.list,
	                &why) < 0)
		reporter_warn(&session->events, h->node->address,
		              "cannot remove the previous kubelet's limits; "
		              "they apply until the host reboots: %s",
		              ERR_TEXT(&why));
	return 0;
}

/* ---- one node ---- */

static int read_node(const struct update *j, const struct fleet_host *h,
                     struct nodes *all, const struct nodes_one **out,
                     struct err *e)
{
	if (nodes_read(all, j->session, e) < 0)
		return -1;
	*out = nodes_of(all, h->node);
	return 0;
}

static bool has_failed(struct update *j, struct err *out)
{
	(void)pthread_mutex_lock(&j->lock);
	*out = j->why;
	(void)pthread_mutex_unlock(&j->lock);
	return out->kind != ERR_NONE;
}

static void note_failure(struct update *j, const struct err *why)
{
	(void)pthread_mutex_lock(&j->lock);
	if (j->why.kind == ERR_NONE)
		j->why = *why;
	(void)pthread_mutex_unlock(&j->lock);
}

bool rolling_update_drains(const struct session *session,
                           const struct fleet_host *h,
                           const struct version *from)
{
	if (config_find(&session->c, DRAIN) != NULL)
		return config_bool(&session->c, DRAIN);
	return (h != NULL &&
	        runtime_switch_changes(session_for_engine(session), h)) ||
	       (from != NULL &&
	        upgrade_path_restart(from, &session->k.version) &&
	        config_count(&session->c, CONFIG_WORKER) > 1);
}

/* Check whether the node counts against max_unavailable. During a migration, a
 * node that is not a worker and is not drained does not, so it need not wait
 * for the workers. */
static bool counts(const struct update *j, const struct fleet_host *h)
{
	return !deploy_migrates(&j->deploy) ||
	       (h->node->roles & CONFIG_WORKER) != 0 ||
	       rolling_update_drains(j->session, h, NULL);
}

/* Wait until few enough other nodes are unavailable, then cordon or drain this
 * one. */
static int begin_turn(struct update *j, struct fleet_host *h, struct err *e)
{
	struct turn *t = &j->of[h->number];
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	const struct nodes_one *n = NULL;
	struct version from;

	/* With kubeadm, the control plane depends on the kubelets of its
	 * nodes. */
	t->alone = engine_traits(h->engine)->has_static_pods &&
	           h->node->roles != CONFIG_WORKER;
	if (t->alone)
		(void)pthread_mutex_lock(&j->cp_lock);
	t->counts = !t->alone || counts(j, h);
	while (t->counts && sem_wait(&j->free) < 0 && errno == EINTR)
		;
	t->started = true;
	if (has_failed(j, e))
		return err_wrap(e, "%s was not updated because another node "
		                "failed", h->node->address);
	if (read_node(j, h, &all, &n, e) < 0)
		return -1;
	if (n == NULL)
		return 0;
	if (!version_parse(n->version, &from))
		from = j->session->k.version;
	t->restarts = upgrade_path_restart(&from, &j->session->k.version);
	t->ready = n->ready;
	(void)memcpy(t->heartbeat, n->heartbeat, sizeof(t->heartbeat));
	t->drained = rolling_update_drains(j->session, h, &from);
	if (t->drained)
		return drain_node(j->session, n, &j->rules, e);
	return drain_cordon(j->session, n, e);
}

/* The static pods, in the order in which they are stopped. */
static const char *const pods[] = {
	"kube-controller-manager", "kube-scheduler", "kube-apiserver", "etcd",
	NULL,
};

/* Stop the static pods in an orderly way. Like all other pods, they restart
 * when the kubelet switches runtimes or its upgrade restarts the containers. */
static int stop_static_pods(struct update *j, struct fleet_host *h,
                            struct err *e)
{
	struct turn *t = &j->of[h->number];

	for (const char *const *name = pods; *name != NULL; name++) {
		bool exists = false;

		if (component_is_kubeadms(h, *name, &exists, e) < 0)
			return -1;
		if (!exists)
			continue;
		if (!t->pods_stopped && (h->node->roles & CONFIG_ETCD) != 0 &&
		    quorum_can_stop(h, j->session, e) < 0)
			return -1;
		if (!t->pods_stopped &&
		    config_count(&j->session->c, CONFIG_CONTROL) > 1)
			load_balancer_skip(j->session, h->node);
		t->pods_stopped = true;
		if (component_stop(h, *name, deploy_stop_s(*name), e) < 0)
			return -1;
	}
	return 0;
}

static int start_static_pods(const struct update *j, struct fleet_host *h,
                             struct err *e)
{
	struct deploy p = { .session = j->session, .names = pods };
	int rc = deploy_host(h, &p, e);

	load_balancer_skip(j->session, NULL);
	return rc;
}

/* Called before one of the node's containers is stopped. */
static int may_stop(struct fleet_host *h, const char *container, void *arg,
                    struct err *e)
{
	struct update *j = arg;
	struct turn *t = &j->of[h->number];

	if (!t->started && begin_turn(j, h, e) < 0)
		return -1;
	if (strcmp(container, "kubelet") != 0)
		return 0;
	t->new_kubelet = true;
	if ((t->restarts ||
	     runtime_switch_changes(session_for_engine(j->session), h)) &&
	    stop_static_pods(j, h, e) < 0)
		return -1;
	return free_cgroups(j->session, h, e);
}

/* Let the next node begin. */
static void pass_turn(struct update *j, struct turn *t)
{
	if (t->counts)
		(void)sem_post(&j->free);
	if (t->alone)
		(void)pthread_mutex_unlock(&j->cp_lock);
	t->counts = t->alone = false;
}

/* Wait until the node is as ready as it was before, and uncordon it. A replaced
 * kubelet must report its status first, because the old kubelet's report no
 * longer counts. Other kubelets report rarely and are not waited for.
 *
 * A new kubelet often reports "not ready" for its first ten seconds. If all
 * pods keep running and a new pod starts, the next node need not wait for
 * that. */
static int end_turn(struct update *j, const struct fleet_host *h, struct err *e)
{
	const struct deploy_check *check = &j->deploy.check;
	struct turn *t = &j->of[h->number];
	bool probe = deploy_migrates(&j->deploy) && !t->drained && !t->restarts;
	struct wait w = wait_begin(WAIT_NODE);
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	const struct nodes_one *n = NULL;

	while (read_node(j, h, &all, &n, e) == 0) {
		if (n == NULL)
			return 0;
		if ((n->ready || !t->ready) &&
		    (!t->new_kubelet ||
		     strcmp(n->heartbeat, t->heartbeat) != 0))
			return drain_uncordon(j->session, &all, n->name, e);
		if (probe && !n->ready && check->has_pod(h, check->arg))
			pass_turn(j, t);
		probe = probe && n->ready;
		if (!wait_more(&w))
			return err_set(e, ERR_REMOTE, "node '%s' is not ready: "
			               "%.200s", n->name, n->why);
	}
	return -1;
}

/* After a failure the old container runs again, so the node can accept pods as
 * before. */
static void uncordon(const struct update *j, const struct fleet_host *h)
{
	AUTO(nodes_clear) struct nodes all = NODES_INIT;
	const struct nodes_one *n = NULL;
	struct err why = ERR_INIT;

	if (read_node(j, h, &all, &n, &why) < 0 ||
	    (n != NULL && drain_uncordon(j->session, &all, n->name, &why) < 0))
		reporter_warn(&j->session->events, h->node->address,
		              "the node may "
		              "still be cordoned; run 'kubectl uncordon %s': "
		              "%s",
		              h->node->name, ERR_TEXT(&why));
}

static int step(struct fleet_host *h, void *arg, struct err *e)
{
	struct update *j = arg;
	struct turn *t = &j->of[h->number];
	struct err later = ERR_INIT;
	int rc = deploy_host(h, &j->deploy, e);

	if (!t->started)
		return rc;
	if (t->pods_stopped &&
	    start_static_pods(j, h, rc == 0 ? e : &later) < 0)
		rc = -1;
	if (rc == 0)
		rc = end_turn(j, h, e);
	else
		uncordon(j, h);
	if (rc < 0)
		note_failure(j, e);
	pass_turn(j, t);
	return rc;
}

/* ---- all nodes ---- */

int rolling_update_run(struct session *session, struct deploy *p, struct err *e)
{
	struct update j = {
		.session = session, .deploy = *p,
		.of = calloc(session->fleet.count + 1, sizeof(*j.of)),
		.lock = PTHREAD_MUTEX_INITIALIZER,
		.cp_lock = PTHREAD_MUTEX_INITIALIZER,
	};
	int rc;

	if (j.of == NULL)
		return err_nomem(e);
	drain_pods_read(&j.rules, &session->c);
	/* A drain that the user did not request must not lose any data. */
	j.rules.spares = !config_bool(&session->c, DRAIN);
	(void)sem_init(&j.free, 0, max_unavailable(&session->c));
	j.deploy.may_stop = may_stop;
	j.deploy.arg = &j;
	rc = fleet_all(&session->fleet, ~0U, step, &j, e);
	p->changed = j.deploy.changed;
	(void)sem_destroy(&j.free);
	(void)pthread_mutex_destroy(&j.lock);
	(void)pthread_mutex_destroy(&j.cp_lock);
	free(j.of);
	return rc;
}
