/* node_remove.h - remove the nodes that cluster.yml no longer lists. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Check that the unlisted etcd members can be removed. Fails with ERR_REFUSED
 * if the remaining members would have no quorum. */
int node_remove_check(struct session *session, struct err *e) MUST_USE;
/* Drain the nodes, remove their etcd members and Node objects, and clean their
 * hosts. Nodes that were never in cluster.yml are left alone. */
int node_remove_rollout(struct rollout *r, struct err *e) MUST_USE;
