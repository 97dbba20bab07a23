/* rolling_update.h - update the components on nodes, a few nodes at a time. */
#pragma once

#include "cluster/rollout/deploy.h"

/* Run deploy_host() on all hosts. A node on which something must be replaced is
 * cordoned, or drained if `upgrade_strategy` says so, and must be ready again
 * before the next one starts. `max_unavailable_worker` limits how many are
 * updated in parallel. After a failure, the waiting nodes are left
 * unchanged. */
int rolling_update_run(struct session *session, struct deploy *p,
                       struct err *e) MUST_USE;
/* Check whether host `h`, whose kubelet has version `from`, will be drained.
 * Unless cluster.yml decides, it is drained if its runtime changes, or if all
 * its pods would restart and can move elsewhere. A NULL `h` means that the
 * runtime is unchanged, and a NULL `from` that the version is. */
bool rolling_update_drains(const struct session *session,
                           const struct fleet_host *h,
                           const struct version *from);
