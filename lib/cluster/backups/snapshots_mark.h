/* snapshots_mark.h - save a verification record next to a cluster's
 * snapshot. */
#ifndef BACKUPS_SNAPSHOTS_MARK_H
#define BACKUPS_SNAPSHOTS_MARK_H

#include "cluster/session/session.h"

/* Record that a snapshot from `host` (or from the store, if `host` is past the
 * last host) is damaged for the reason `why`; see sidecar.h. A host verifies
 * the file again first, because the transfer may have caused the damage.
 * Failures are reported as warnings. */
void snapshots_mark(struct session *session, size_t host, const char *name,
                    const char *why);
/* Withdraw that record, because the snapshot has passed a drill. */
void snapshots_mark_intact(struct session *session, size_t host,
                           const char *name);

#endif
