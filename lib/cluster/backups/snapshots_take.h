/* snapshots_take.h - take a snapshot on a cluster's etcd hosts. */
#pragma once

#include "cluster/session/session.h"

/* Take a snapshot on every etcd host now, even right after a restore. `name`
 * may be NULL. With `local_only` no copies are uploaded, so that an unreachable
 * destination cannot fail a restore; the daemons upload them later. The JSON
 * output of each host goes to `output`, indexed by host number, unless that is
 * NULL. A host that fails keeps its error in the fleet.
 *
 * Hosts run in parallel, but for a named snapshot they run one at a time until
 * one has uploaded the copy. */
void snapshots_take(struct session *session, const char *name, bool local_only,
                    struct buf *output);
/* Like snapshots_take() without a name or uploads, on one host. */
void snapshots_take_one(struct session *session, size_t host);
/* Like snapshots_take() with uploads, but also confirm to the hosts that etcd
 * was emptied on purpose. */
void snapshots_take_reset(struct session *session, const char *name,
                          struct buf *output);
