/* status_daemon.h - ask the daemon on this host for its status. */
#ifndef SNAPSHOTD_STATUS_DAEMON_H
#define SNAPSHOTD_STATUS_DAEMON_H

#include "snapshotd/conf/settings.h"

/* Append the daemon's report to `out`, as text or JSON.  This blocks for up to
 * ten seconds, and fails only if there is no report. */
int status_daemon_fetch(const struct settings *s, bool json, struct buf *out,
                        bool *out_healthy, struct err *e) MUST_USE;

#endif
