/* cgroup.h - remove the cgroup limits that an earlier kubelet set. */
#ifndef ROLLOUT_CGROUP_H
#define ROLLOUT_CGROUP_H

#include "cluster/session/session.h"

/* Limits outlive the kubelet that set them. Before replacing a kubelet, remove
 * those that cluster.yml no longer requests; the new kubelet sets its own. */
int cgroup_free(const struct session *session, struct fleet_host *h,
                struct err *e) MUST_USE;

#endif
