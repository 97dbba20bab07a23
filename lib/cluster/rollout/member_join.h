/* member_join.h - join a host's etcd to the cluster that runs on the other
 * hosts. */
#pragma once

#include "cluster/unmanaged/unmanaged.h"

/* The host's previous member is removed from the cluster, and its data is moved
 * aside within the data directory. The new member joins as a learner and is
 * promoted once it is in sync. Dead members that are not in cluster.yml are
 * also removed. Fails with ERR_REFUSED if the other members have no quorum. The
 * next run finishes an interrupted join. */
int member_join_host(struct session *session, struct fleet_host *h,
                     struct err *e) MUST_USE;
/* The same without a cluster.yml.  Of the other members, only lost ones are
 * removed.  The new member runs with temporary flags until it is promoted, and
 * is then restarted with its own configuration, followed by the host's API
 * server. */
int member_join_unmanaged(struct unmanaged *u, struct fleet_host *h,
                          struct err *e) MUST_USE;
/* The same for a stopped etcd whose own configuration has the flags for
 * joining.  Nothing is restarted. */
int member_join_prepared(struct unmanaged *u, struct fleet_host *h,
                         struct err *e) MUST_USE;
