/* empty_etcd_guard.h - refuse to start an empty etcd for an existing cluster.
 *
 * Kubelets that are connected to an empty etcd stop all their pods. */
#pragma once

#include "cluster/session/session.h"

/* Call this when no member responds. Fails with ERR_REFUSED if cluster
 * components exist but no host with the etcd role has the data. */
int empty_etcd_guard_check(struct session *session, struct err *e) MUST_USE;
