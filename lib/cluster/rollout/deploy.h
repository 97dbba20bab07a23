/* deploy.h - bring a host's containers to their desired state.
 *
 * Only containers that differ are changed, and those that are no longer wanted
 * are removed. A replaced container is kept under another name until the new
 * one is healthy, and is restored if that fails. The same applies to components
 * that kubeadm runs, and to those that move between engines. */
#pragma once

#include "cluster/plan/drift.h"
#include "cluster/session/session.h"

/* Checks that a migrated component must pass in addition to its health
 * check. */
struct deploy_check {
	int (*run)(struct fleet_host *h, const char *name, void *arg,
	           struct err *e);
	/* Checks whether the host's new kubelet has started a pod. */
	bool (*has_pod)(const struct fleet_host *h, void *arg);
	void *arg;
};

enum { DEPLOY_SOON = 1 };

struct deploy {
	const struct session *session;
	const char *const *names;       /* container names, NULL-terminated */
	/* Called before container `name` is stopped; may be NULL. If it returns
	 * DEPLOY_SOON, a replaced container gets only a short grace period. */
	int (*may_stop)(struct fleet_host *h, const char *name, void *arg,
	                struct err *e);
	void *arg;
	struct deploy_check check;      /* optional */
	size_t changed;                 /* number of changed containers */
};

/* Check whether the deployment is part of a migration or its rollback. */
bool deploy_migrates(const struct deploy *p);
/* A fleet_step; `arg` is the struct deploy. */
int deploy_host(struct fleet_host *h, void *arg, struct err *e);
/* A fleet_step with the same `arg`: remove the containers in `names` that the
 * host should no longer run, and the files that only they use. */
int deploy_leave(struct fleet_host *h, void *arg, struct err *e);
/* Return the container's grace period in seconds. */
unsigned deploy_stop_s(const char *name);
/* Deploy a single container, which need not come from cluster.yml. `digest`
 * covers the files that it reads. */
int deploy_one(struct fleet_host *h, struct deploy *p,
               const struct desired_container *want, const char *digest,
               struct err *e) MUST_USE;
/* Compare the container on the host with `want`, without changing anything. */
int deploy_compare(const struct session *session, struct fleet_host *h,
                   const struct desired_container *want, const char *digest,
                   enum drift_verdict *out, struct err *e) MUST_USE;
