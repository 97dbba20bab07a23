/* recovery_switch.c - stop etcd, swap in the restored data, and start etcd. */

#include "cluster/engine/component.h"
#include "cluster/members/member.h"
#include "cluster/members/quorum.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/deploy.h"
#include "db/etcd/etcd_digest.h"
#include "restore/cluster/recovery.h"
#include "util/base/wait.h"

/* Containers are killed immediately. An API server would wait for its watchers,
 * and the etcd leader for a successor, until Docker kills them anyway. Their
 * last writes are discarded by the restore, and the old data survives a
 * kill. */
enum { STOP_S = 0 };

/* The control plane is stopped before any swap. So once all hosts have swapped,
 * a component that runs has seen only the new data. */
static bool may_keep_running(const struct recovery *r,
                             const struct fleet_host *h, const char *name)
{
	return r->task == RECOVERY_RESUME_REST ||
	       (r->task == RECOVERY_RESUME && strcmp(name, "etcd") == 0 &&
	        r->of[h->number].in_place);
}

/* A component that has exited is always stopped, which resets its restart
 * delay. */
static int stop(struct recovery *r, struct fleet_host *h, const char *name,
                struct err *e)
{
	bool exists = false, stays = false;

	if (component_has(h, name, &exists, e) < 0 ||
	    (may_keep_running(r, h, name) &&
	     component_runs(h, name, &stays, e) < 0))
		return -1;
	if (!exists || stays)
		return 0;
	reporter_change(&r->session.events, h->node->address, name, "stopping");
	return component_stop(h, name, STOP_S, e);
}

static int stop_control(struct fleet_host *h, void *arg, struct err *e)
{
	/* Without an API server, these two would waste time on retries. */
	if (stop(arg, h, "kube-controller-manager", e) < 0 ||
	    stop(arg, h, "kube-scheduler", e) < 0)
		return -1;
	return stop(arg, h, "kube-apiserver", e);
}

static int stop_etcd(struct fleet_host *h, void *arg, struct err *e)
{
	return stop(arg, h, "etcd", e);
}

static int start_etcd(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;

	if (!r->of[h->number].etcd.has_container)
		return 0;
	reporter_change(&r->session.events, h->node->address, "etcd",
	                "starting");
	return component_start(h, "etcd", e);
}

/* Create the etcd container on a host that has none, as `lifeboat cluster up`
 * does. */
static int deploy_etcd(struct fleet_host *h, void *arg, struct err *e)
{
	static const char *const names[] = { "etcd", NULL };
	struct recovery *r = arg;
	struct deploy p = { .session = &r->session, .names = names };

	return r->of[h->number].etcd.has_container ? 0 : deploy_host(h, &p, e);
}

static int wait_etcd(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	struct desired_container c = { .name = "etcd" };

	(void)snprintf(c.health, sizeof(c.health), "https://%.50s:2379/health",
	               h->node->internal);
	return component_health_wait(h, &r->session.id, &c, e);
}

/* Does the member hold what was staged?  A failure rolls the restore back, so
 * one slow response must not count. */
static int check_content(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	const struct recovery_host *own = &r->of[h->number];
	const struct etcd_digest want = {
		.revision = own->revision, .hash = own->hash, .keys = own->keys,
	};
	struct etcd_client *c = member_client(h, &r->session.id, e);
	struct wait w = wait_begin(WAIT_LEADER);
	int rc = -1;

	while (c != NULL && (rc = etcd_digest_check(c, &want, e)) < 0 &&
	       wait_retry(&w, e))
		;
	etcd_client_free(c);
	return rc == 0 ? 0 : err_wrap(e, "%s", h->node->address);
}

static int start_all(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;

	if (fleet_all(f, CONFIG_ETCD, start_etcd, r, e) < 0 ||
	    fleet_all(f, CONFIG_ETCD, deploy_etcd, r, e) < 0 ||
	    fleet_all(f, CONFIG_ETCD, wait_etcd, r, e) < 0)
		return -1;
	return quorum_check(&r->session, e);
}

static int swap(struct recovery *r, struct fleet_host *h, const char *what,
                enum recovery_phase then, struct err *e)
{
	if (recovery_swap(r, h, what, r->id, NULL, e) < 0)
		return -1;
	r->of[h->number].phase = then;
	return 0;
}

/* Set the phase first, because a failed swap may have moved part of the
 * data. */
static int swap_in(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;

	if (r->task != RECOVERY_NEW && r->of[h->number].in_place)
		return 0;
	r->of[h->number].phase = RECOVERY_MOVED;
	return swap(r, h, "forth", RECOVERY_MOVED, e);
}

static int commit(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;

	return r->of[h->number].phase != RECOVERY_MOVED ? 0
	       : swap(r, h, "end", RECOVERY_ENDED, e);
}

/* A later run may have dropped the staged data of the restore that stopped this
 * member. With --ssh, the host itself records what was stopped. */
static int start_unstaged(struct recovery *r, struct fleet_host *h,
                          struct err *e)
{
	bool runs = false;

	if (!recovery_undoes(r) || r->session.c.unmanaged ||
	    !r->of[h->number].etcd.has_container)
		return 0;
	if (component_runs(h, "etcd", &runs, e) < 0)
		return -1;
	/* An interrupted stop may have disabled its start at boot. */
	return runs ? component_start(h, "etcd", e) : start_etcd(h, r, e);
}

/* Put the old data back. A member whose data is only staged need not be
 * stopped, but must still be started, because this restore may have stopped
 * it. */
static int roll_back(struct fleet_host *h, void *arg, struct err *e)
{
	struct recovery *r = arg;
	enum recovery_phase phase = r->of[h->number].phase;

	if (phase == RECOVERY_NONE)
		return start_unstaged(r, h, e);
	if (phase != RECOVERY_STAGED &&
	    (stop_etcd(h, r, e) < 0 || recovery_files_swap(h, r, e) < 0 ||
	     swap(r, h, "back", RECOVERY_STAGED, e) < 0))
		return -1;
	return start_etcd(h, r, e);
}

void recovery_switch_back(struct recovery *r)
{
	fleet_clear_errors(&r->session.fleet);
	(void)fleet_each(&r->session.fleet, CONFIG_ETCD, roll_back, r);
}

int recovery_switch_stop_control(struct recovery *r, struct err *e)
{
	return fleet_all(&r->session.fleet, CONFIG_CONTROL, stop_control, r, e);
}

static int stop_all(struct recovery *r, struct err *e)
{
	if (recovery_rebuilds_unmanaged(r) && r->task == RECOVERY_NEW)
		return 0;
	/* Stop the kubelets before the outage begins.  Static pods also stop
	 * faster without one. */
	if (r->task != RECOVERY_RESUME_REST)
		recovery_restart_stop_kubelets(r);
	if (recovery_switch_stop_control(r, e) < 0)
		return -1;
	return fleet_all(&r->session.fleet, CONFIG_ETCD, stop_etcd, r, e);
}

int recovery_switch(struct recovery *r, struct err *e)
{
	struct fleet *f = &r->session.fleet;

	if (stop_all(r, e) < 0 ||
	    fleet_all(f, CONFIG_ETCD, swap_in, r, e) < 0 ||
	    fleet_all(f, CONFIG_ETCD, recovery_files_swap, r, e) < 0 ||
	    start_all(r, e) < 0)
		return -1;
	return fleet_all(f, CONFIG_ETCD, check_content, r, e);
}

int recovery_switch_keep(struct recovery *r, struct err *e)
{
	fleet_clear_errors(&r->session.fleet);
	return fleet_all(&r->session.fleet, CONFIG_ETCD, commit, r, e);
}
