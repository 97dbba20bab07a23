/* quorum.h - check the health, leadership and membership of the etcd
 * cluster. */
#pragma once

#include "cluster/session/session.h"
#include "db/etcd/etcd_cluster.h"

/* Check whether any etcd member has a leader, and whether any API server is
 * healthy. */
bool quorum_has_leader(struct session *session);
bool quorum_api_is_healthy(struct session *session);
/* Check that the member on `h` can be restarted. Fails with ERR_REFUSED if that
 * would cause quorum loss because other members are unhealthy. */
int quorum_can_stop(const struct fleet_host *h, struct session *session,
                    struct err *e) MUST_USE;
/* Count the members that have a leader, skipping `except` (may be NULL). Waits
 * for an election if enough members are running to hold one. */
size_t quorum_healthy(struct session *session, const struct fleet_host *except);
/* Return the number of the leader's host, or the host count if there is no
 * leader. */
size_t quorum_leader(struct session *session);
/* Prepare the member on `h` to be killed, transferring leadership if necessary.
 * Returns false if that fails, if there are fewer than three members, or if its
 * version may lose data when killed. */
bool quorum_step_down(const struct fleet_host *h,
                      const struct session *session);
/* Read the member list with a linearizable request, skipping `except` (may be
 * NULL). Returns the client of the member that responded, for
 * etcd_client_free(), or NULL. */
struct etcd_client *quorum_list(const struct session *session,
                                const struct fleet_host *except,
                                struct etcd_cluster *out, struct err *e);
/* Find the first host that should be a member but is not one yet, or NULL. */
int quorum_newcomer(struct session *session, struct fleet_host **out,
                    struct err *e) MUST_USE;
/* Check whether the member runs on that node, or on any etcd node in
 * cluster.yml. */
bool quorum_is_at(const struct etcd_cluster_member *m,
                  const struct config_node *n);
bool quorum_is_known(const struct config *c,
                     const struct etcd_cluster_member *m);
/* Check that all connected members belong to one cluster and follow one leader.
 * The error names a member that does not. */
int quorum_check(struct session *session, struct err *e) MUST_USE;
/* Check that no alarm makes etcd reject writes. */
int quorum_check_alarms(const struct session *session, struct err *e) MUST_USE;
