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
/* Record the result of a drill: `why` is the reason that etcd did not start, or
 * NULL if it did. */
void snapshots_mark_drilled(struct session *session, size_t host,
                            const char *name, const char *why);

#endif
