/* cluster_lock.h - a lock that lets only one run at a time change a cluster,
 * whichever machine it is started on.
 *
 * The transport locks every reachable etcd host, and these must be a majority
 * of the etcd hosts in cluster.yml. With an external etcd, the control plane
 * nodes are used instead.
 *
 * The majority excludes a run that reaches other hosts of the same cluster.yml.
 * Locking all reachable hosts also excludes a run whose cluster.yml lists fewer
 * hosts, as after quorum loss, and older releases, which lock only one host. */
#pragma once

#include "cluster/session/session.h"

#define CLUSTER_LOCK_LOST_HOST_HINT \
	"if a host is permanently lost, remove it from the cluster.yml first"

/* Take the lock, waiting up to WAIT_CLUSTER_LOCK for its holder; ERR_BUSY names
 * that holder.  Any other error on a reachable host is a failure, too.  The
 * lock, or the part that was taken, is held until fleet_close(). */
int cluster_lock_take(struct session *session, struct err *e) MUST_USE;
