/* drain.h - cordon, drain and uncordon nodes. */
#pragma once

#include "cluster/kube/drain_pods.h"
#include "cluster/kube/nodes.h"

/* Cordon a node until drain_uncordon(). A node that is already cordoned is left
 * alone. */
int drain_cordon(const struct session *session, const struct nodes_one *n,
                 struct err *e) MUST_USE;
/* Append the pods that block draining the node, as drain_pods_kept() does. */
int drain_kept(const struct session *session, const char *node,
               const struct drain_pods_rules *r, struct buf *out,
               struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if any pod blocks draining the node. Changes
 * nothing. */
int drain_check(const struct session *session, const char *node,
                const struct drain_pods_rules *r, struct err *e) MUST_USE;
/* Cordon a node and evict its pods like `kubectl drain`, respecting disruption
 * budgets. Fails as drain_check() does. If pods remain after the timeout, the
 * node is uncordoned and the call fails. */
int drain_node(const struct session *session, const struct nodes_one *n,
               const struct drain_pods_rules *r, struct err *e) MUST_USE;
/* Uncordon the nodes of `all` that drain_cordon() or drain_node() cordoned, in
 * this run or an interrupted one. If `name` is set, only that node. */
int drain_uncordon(const struct session *session, const struct nodes *all,
                   const char *name, struct err *e) MUST_USE;
