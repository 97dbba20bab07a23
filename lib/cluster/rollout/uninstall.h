/* uninstall.h - remove a cluster's containers and files from a host. */
#pragma once

#include "cluster/session/session.h"

struct uninstall {
	struct session *session;
	bool purge;                     /* also remove snapshots and images */
	bool keep_data;                 /* keep the etcd data */
	bool keep_old_data;             /* that a restore has moved aside */
	/* Keep the CA certificate, so that a later run can identify the owner
	 * of the remaining files. */
	bool keep_owner;
};

/* The number of cluster components and of pod containers on a host. */
struct uninstall_count {
	size_t own, pods;
};

int uninstall_look(struct fleet_host *h, struct uninstall_count *out,
                   struct err *e) MUST_USE;
/* The next three functions are fleet_steps whose `arg` is a struct uninstall.
 *
 * Check that the host may be cleaned. Fails with ERR_REFUSED if it does or
 * might belong to another cluster (ownership.h). */
int uninstall_check(struct fleet_host *h, void *arg, struct err *e);
/* Clean the host after the same check. Anything already removed is skipped, so
 * the next run finishes an interrupted one. */
int uninstall_host(struct fleet_host *h, void *arg, struct err *e);
/* Remove only the load balancer, because its host may also be a node of another
 * cluster. A load balancer that forwards to none of our nodes is kept. */
int uninstall_balancer(struct fleet_host *h, void *arg, struct err *e);
