/* deploy.c - bring a host's containers to their desired state. */
#include "cluster/rollout/deploy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/config/reservations.h"
#include "cluster/hosts/agent.h"
#include "cluster/hosts/component.h"
#include "cluster/hosts/kubeadm_host.h"
#include "cluster/rollout/component_health.h"
#include "cluster/rollout/runtime_switch.h"

/* When stopped, an API server or etcd finishes its requests quickly, but then
 * waits a long time for watches that never close. */
enum { STOP_S = 30, SOON_S = 2 };

struct update {
	struct fleet_host *h;
	struct deploy *p;
	const struct desired_container *want;
	char digest[65];
	char old_name[120];                /* for the replaced container, as in
	                                 * RKE */
	unsigned stop_s;                /* grace period */
};

static void report(const struct update *j, const char *what)
{
	(void)__atomic_add_fetch(&j->p->changed, 1, __ATOMIC_RELAXED);
	reporter_change(&j->p->session->events, j->h->node->address,
	                j->want->name, what);
}

/* ---- comparing ---- */

/* Check whether the container runs the image that want->image now refers to.
 * The result is false if the host lacks that image. */
static int is_newest(struct fleet_host *h, const struct desired_container *want,
                     const struct observed_container *r, _Bool *out,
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
                      const struct observed_container *r, _Bool *out,
                      struct err *e)
{
	struct reservations_limit all[RESERVATIONS_LIMITS];
	int n = reservations_limits(&session->c, all);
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
	struct observed running = OBSERVED_INIT;
	struct drift drift = DRIFT_INIT;
	const struct observed_container *r;
	const char *files;
	_Bool newest = 1, limited = 0;
	int rc = component_read(h, want->name, &running, e);

	if (rc < 0 && e->kind == ERR_MISSING)
		rc = 0;
	if (rc == 0)
		rc = drift_compare(&d, &running, &drift, e);
	r = observed_find(&running, want->name);
	if (rc == 0 && r != NULL) {
		*out = drift.list[0].verdict;
		files = strvec_get(&r->labels, DESIRED_DIGEST);
		if (!r->kubeadm && want->kind == DESIRED_CONTAINER)
			rc = is_newest(h, want, r, &newest, e) < 0 ? -1
			     : is_limited(session, h, r, &limited, e);
		if (!newest || limited ||
		    (files == NULL ? r->kubeadm : strcmp(files, digest) != 0))
			*out = DRIFT_DIFFERENT;
	} else if (rc == 0) {
		*out = DRIFT_MISSING;
	}
	drift_clear(&drift);
	observed_clear(&running);
	return rc;
}

/* ---- Docker containers ---- */

_Bool deploy_migrates(const struct deploy *p)
{
	return p->proof.run != NULL;
}

/* Also check a component that is already up to date, because the run that
 * replaced it may have been killed before the migration check. */
static int wait_healthy(const struct update *j, enum drift_verdict v,
                        struct err *e)
{
	const struct deploy_check *proof = &j->p->proof;

	if (component_health_wait(j->h, &j->p->session->id, j->want, e) < 0)
		return -1;
	return v == DRIFT_MISSING || !deploy_migrates(j->p) ? 0
	       : proof->run(j->h, j->want->name, proof->arg, e);
}

/* Create the container if necessary, start it, and wait until it is healthy. */
static int bring_up(const struct update *j, enum drift_verdict v, struct err *e)
{
	if ((v == DRIFT_DIFFERENT || v == DRIFT_MISSING) &&
	    j->h->services->create(j->h, j->want, j->digest, e) < 0)
		return -1;
	if (!j->want->runs)
		return 0;
	if (v != DRIFT_SAME &&
	    j->h->services->start(j->h, j->want->name, e) < 0)
		return -1;
	return wait_healthy(j, v, e);
}

unsigned deploy_stop_s(const char *name)
{
	return strcmp(name, "kube-apiserver") == 0 ? SOON_S : STOP_S;
}

/* Stop the old container and rename it. It must not start at boot any more,
 * because two instances must never run together. */
static int retire_old(const struct update *j, struct err *e)
{
	struct fleet_host *h = j->h;
	const char *name = j->want->name;

	if (h->services->remove(h, j->old_name, e) < 0 ||
	    h->services->enable(h, name, 0, e) < 0 ||
	    h->services->stop(h, name, j->stop_s, e) < 0)
		return -1;
	return h->services->rename(h, name, j->old_name, e);
}

/* Add the outcome of the revert (`rc` and `why`) to the failure in `e`. */
static int report_revert(const struct update *j, int rc, const struct err *why,
                         struct err *e)
{
	const char *name = j->want->name;

	if (rc == 0)
		return err_wrap(e, "the new %s failed, so the old one was "
		                "restarted", name);
	return err_wrap(e, "the new %s failed, and the old one could not be "
	                "restarted (%.100s)", name, why->text);
}

/* Remove the new container and start the old one. */
static int restore_old(const struct update *j, struct err *e)
{
	struct fleet_host *h = j->h;
	const char *name = j->want->name;

	return h->services->remove(h, name, e) < 0 ||
	       h->services->rename(h, j->old_name, name, e) < 0 ||
	       (j->want->runs && component_start(j->h, name, e) < 0) ? -1 : 0;
}

static int apply_container(const struct update *j, enum drift_verdict v,
                           struct err *e)
{
	struct err why = ERR_INIT;
	_Bool has_old = 1;

	/* Even if nothing is replaced now, an interrupted run may have left an
	 * old container. */
	if ((v == DRIFT_DIFFERENT ? retire_old(j, e)
	     : j->h->services->has(j->h, j->old_name, &has_old, e)) < 0)
		return -1;
	if (bring_up(j, v, e) == 0)
		return !has_old ? 0
		       : j->h->services->remove(j->h, j->old_name, e);
	return has_old ? report_revert(j, restore_old(j, &why), &why, e) : -1;
}

/* ---- components that kubeadm runs ---- */

static int call(const struct update *j, const char *verb, struct err *e)
{
	return kubeadm_host_call(j->h, verb, j->want->name, "0", NULL, e);
}

/* Stop the old component, whichever engine runs it. A kubelet that switches
 * runtimes would not see the pods in the old runtime, so remove them. */
static int stop_old(const struct update *j, struct err *e)
{
	const char *name = j->want->name;

	if (component_stop(j->h, name, j->stop_s, e) < 0)
		return -1;
	if (strcmp(name, "kubelet") == 0)
		runtime_switch_leave(j->p->session, j->h,
		                     j->h->node->host.runtime);
	return 0;
}

/* Likewise, the old kubelet would not see the pods of a new one that failed. */
static void clear_new_runtime(const struct update *j)
{
	if (strcmp(j->want->name, "kubelet") == 0)
		runtime_switch_leave(
			j->p->session, j->h,
			runtime_switch_of(j->p->session, j->h->node));
}

/* Start a staged static pod or service. A container that it replaces is kept,
 * stopped. */
static int apply_kubeadm(const struct update *j, enum drift_verdict v,
                         struct err *e)
{
	struct err why = ERR_INIT;
	int rc;

	if (v == DRIFT_DIFFERENT && stop_old(j, e) < 0)
		return report_revert(j, component_start(j->h, j->want->name,
		                                        &why), &why, e);
	if ((v == DRIFT_SAME ||
	     call(j, v == DRIFT_STOPPED ? "start" : "place", e) == 0) &&
	    wait_healthy(j, v, e) == 0)
		return 0;
	if (v != DRIFT_DIFFERENT)
		return -1;
	rc = call(j, "stop", &why);
	clear_new_runtime(j);
	if (rc == 0)
		rc = call(j, "undo", &why) < 0 ? -1
		     : component_start(j->h, j->want->name, &why);
	return report_revert(j, rc, &why, e);
}

/* Replace a kubeadm component with a container. The container from before the
 * migration is not reused, because its keys and flags are outdated. */
static int roll_back(const struct update *j, struct err *e)
{
	struct fleet_host *h = j->h;
	struct err why = ERR_INIT;
	int rc;

	if (stop_old(j, e) < 0 || h->services->remove(h, j->want->name, e) < 0)
		return report_revert(j, call(j, "start", &why), &why, e);
	if (call(j, "remove", e) == 0 && bring_up(j, DRIFT_DIFFERENT, e) == 0)
		return 0;
	rc = h->services->remove(h, j->want->name, &why);
	clear_new_runtime(j);
	return report_revert(j, rc < 0 ? -1 : call(j, "undo", &why), &why, e);
}

/* ---- choosing the action ---- */

static int apply(struct update *j, struct err *e)
{
	static const char *const doing[DRIFT_COUNT] = {
		[DRIFT_MISSING] = "creating", [DRIFT_STOPPED] = "starting",
		[DRIFT_DIFFERENT] = "replacing",
	};
	_Bool to_kubeadm = j->want->kind != DESIRED_CONTAINER, by_kubeadm = 0;
	enum drift_verdict v = DRIFT_SAME;
	int may = 0;

	(void)snprintf(j->old_name, sizeof(j->old_name), "old-%.100s",
	               j->want->name);
	if (deploy_compare(j->p->session, j->h, j->want, j->digest, &v, e) <
	            0 ||
	    component_is_kubeadms(j->h, j->want->name, &by_kubeadm, e) < 0)
		return -1;
	if (to_kubeadm && (v == DRIFT_DIFFERENT || v == DRIFT_MISSING) &&
	    kubeadm_host_stage(j->p->session, j->h, j->want, e) < 0)
		return -1;
	if (v == DRIFT_DIFFERENT && j->p->may_stop != NULL)
		may = j->p->may_stop(j->h, j->want->name, j->p->arg, e);
	if (may < 0)
		return -1;
	j->stop_s = may == DEPLOY_SOON ? SOON_S : deploy_stop_s(j->want->name);
	if (v == DRIFT_DIFFERENT && to_kubeadm != by_kubeadm)
		report(j, to_kubeadm ? "handing over" : "taking back");
	else if (v != DRIFT_SAME)
		report(j, doing[v]);
	if (to_kubeadm)
		return apply_kubeadm(j, v, e);
	return by_kubeadm ? roll_back(j, e) : apply_container(j, v, e);
}

/* A static pod needs kubeadm's kubelet, so a new host gets that first. */
static int ensure_kubelet(const struct update *j, struct err *e)
{
	static const char *const names[] = { "kubelet", NULL };
	struct deploy p = { .session = j->p->session, .names = names };
	_Bool exists = 0, by_kubeadm = 0;

	if (j->want->kind != DESIRED_POD)
		return 0;
	if (component_has(j->h, "kubelet", &exists, e) < 0 ||
	    component_is_kubeadms(j->h, "kubelet", &by_kubeadm, e) < 0)
		return -1;
	if (!exists || by_kubeadm)
		return exists ? 0 : deploy_host(j->h, &p, e);
	(void)err_set(e, ERR_REFUSED,
	              "%s: the kubelet has not been migrated to kubeadm yet",
	              j->h->node->address);
	return err_hint(e,
	                "run 'lifeboat cluster up' to continue the migration");
}

/* ---- removing components ---- */

struct removal {
	struct fleet_host *h;
	struct deploy *p;
	struct node_files in_use;         /* files of the other containers */
};

/* Find the files of a container that the host no longer runs, by planning the
 * host as if it had all roles. */
static int find_files(const struct removal *j, const struct config *c,
                      const char *name, struct node_files *out, struct err *e)
{
	const struct k8s_release *k = &j->p->session->k;
	struct desired all = { .count = 0 }, one = { .count = 0 };
	const struct desired_container *d;
	int rc = desired_node(c, k, j->h->number, &all, e);

	d = desired_find(&all, name);
	if (rc == 0 && d != NULL) {
		one.list[one.count++] = *d;
		rc = node_files_list(c, k, j->h->number, &one, out, e);
	}
	desired_clear(&all);
	return rc;
}

static int clean(const struct removal *j, const struct node_files *f,
                 struct err *e)
{
	const char *prefix = config_prefix(&j->p->session->c);
	struct strvec paths = STRVEC_INIT;
	int rc;

	for (size_t i = 0; i < f->count; i++)
		if (!node_files_have(&j->in_use, f->list[i].path))
			strvec_add(&paths, "%s%s", prefix, f->list[i].path);
	rc = agent_clean(j->h, &paths, e);
	strvec_clear(&paths);
	return rc;
}

/* Remove a container's files, so that no key stays on a host that does not need
 * it. */
static int remove_files(const struct removal *j, const char *name,
                        struct err *e)
{
	struct config c = j->p->session->c;
	struct node_files f = NODE_FILES_INIT;
	int rc;

	c.nodes = calloc(c.count, sizeof(*c.nodes));
	if (c.nodes == NULL)
		return err_nomem(e);
	(void)memcpy(c.nodes, j->p->session->c.nodes,
	             c.count * sizeof(*c.nodes));
	c.nodes[j->h->number].roles = CONFIG_ETCD | CONFIG_CONTROL |
	                              CONFIG_WORKER;
	rc = find_files(j, &c, name, &f, e);
	if (rc == 0)
		rc = clean(j, &f, e);
	node_files_clear(&f);
	free(c.nodes);
	return rc;
}

/* Remove the container last: if this run is killed, the container shows the
 * next run that the removal is unfinished. */
static int remove_container(const struct removal *j, const char *name,
                            struct err *e)
{
	_Bool exists = 0;

	if (component_has(j->h, name, &exists, e) < 0)
		return -1;
	/* RKE's containers need the sidekick after a rollback. */
	if (!exists || (j->p->session->k.kubeadm &&
	                strcmp(name, "service-sidekick") == 0))
		return 0;
	if (j->p->may_stop != NULL &&
	    j->p->may_stop(j->h, name, j->p->arg, e) < 0)
		return -1;
	(void)__atomic_add_fetch(&j->p->changed, 1, __ATOMIC_RELAXED);
	reporter_change(&j->p->session->events, j->h->node->address, name,
	                "removing");
	if (component_stop(j->h, name, deploy_stop_s(name), e) < 0 ||
	    remove_files(j, name, e) < 0)
		return -1;
	return component_remove(j->h, name, e);
}

int deploy_leave(struct fleet_host *h, void *arg, struct err *e)
{
	struct deploy *p = arg;
	struct removal j = { .h = h, .p = p, .in_use = NODE_FILES_INIT };
	struct desired d = { .count = 0 };
	int rc = desired_node(&p->session->c, &p->session->k, h->number, &d, e);

	if (rc == 0)
		rc = node_files_list(&p->session->c, &p->session->k, h->number,
		                     &d, &j.in_use, e);
	for (size_t i = 0; rc == 0 && p->names[i] != NULL; i++)
		if (desired_find(&d, p->names[i]) == NULL)
			rc = remove_container(&j, p->names[i], e);
	node_files_clear(&j.in_use);
	desired_clear(&d);
	return rc;
}

/* ---- deploying to a host ---- */

static _Bool is_selected(const struct deploy *p, const char *name)
{
	for (size_t i = 0; p->names[i] != NULL; i++)
		if (strcmp(p->names[i], name) == 0)
			return 1;
	return 0;
}

int deploy_host(struct fleet_host *h, void *arg, struct err *e)
{
	struct deploy *p = arg;
	struct update j = { .h = h, .p = p };
	struct desired d = { .count = 0 };
	int rc = deploy_leave(h, p, e);

	if (rc == 0)
		rc = desired_node(&p->session->c, &p->session->k, h->number, &d,
		                  e);
	for (size_t i = 0; rc == 0 && i < d.count; i++) {
		if (!is_selected(p, d.list[i].name) ||
		    d.list[i].kind == DESIRED_DAEMON_SET)
			continue;
		j.want = &d.list[i];
		rc = file_contents_digest(&p->session->contents, &p->session->c,
		                          &p->session->k, h->number, j.want,
		                          j.digest, e);
		if (rc == 0)
			rc = ensure_kubelet(&j, e) < 0 ? -1 : apply(&j, e);
	}
	desired_clear(&d);
	return rc;
}

int deploy_one(struct fleet_host *h, struct deploy *p,
               const struct desired_container *want, const char *digest,
               struct err *e)
{
	struct update j = { .h = h, .p = p, .want = want };

	(void)snprintf(j.digest, sizeof(j.digest), "%s", digest);
	return ensure_kubelet(&j, e) < 0 ? -1 : apply(&j, e);
}
