/* etcd_membership.h - adds and removes members of a running cluster.
 *
 * etcd rejects membership changes while the cluster is unsettled: members must
 * have been connected for five seconds, and a stopped leader must be replaced
 * by an election first.
 *
 * A response can be lost, so each change also succeeds if it is already
 * made. */
#pragma once

#include "db/etcd/etcd_cluster.h"
#include "util/base/strvec.h"

/* Runs before a request is repeated, with its error in `e`.  Returning -1 ends
 * the retries. */
typedef int (*etcd_membership_hook)(void *arg, struct err *e);

/* Add a learner with the comma-separated `peer_urls`, with retries. */
int etcd_membership_add(struct etcd_client *c, const char *peer_urls,
                        etcd_membership_hook before_retry, void *arg,
                        uint64_t *out_id, struct err *e) MUST_USE;
/* Make a learner a voting member.  There is no time limit while etcd reports
 * that it is not in sync.  The hook may replace the client. */
int etcd_membership_promote(struct etcd_client *const *c, uint64_t id,
                            etcd_membership_hook before_retry, void *arg,
                            struct err *e) MUST_USE;
/* Remove a member, with retries. Succeeds if it does not exist. */
int etcd_membership_remove(struct etcd_client *c, uint64_t id,
                           struct err *e) MUST_USE;
/* Append the "NAME=URL" entries of --initial-cluster for the new member `id`,
 * which will be called `name`. */
void etcd_membership_initial(const struct etcd_cluster *all, uint64_t id,
                             const char *name, struct strvec *out);
/* Disarm the alarms of members that are not in `all`, which would otherwise
 * block writes forever. `notify` is called before each alarm is disarmed. */
int etcd_membership_disarm_stale(struct etcd_client *c,
                                 const struct etcd_cluster *all,
                                 void (*notify)(const void *arg),
                                 const void *arg, struct err *e) MUST_USE;
