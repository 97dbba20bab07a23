/* once.h - one round of the daemon's tasks, for a job that keeps no state. */
#pragma once

#include "snapshotd/daemon/daemon.h"

/* Take and compare one snapshot, reconcile each destination, and send a ping.
 * No step is retried.  Returns the exit code: 0 if every step has succeeded and
 * the health check passes.  The caller stops any task that is still running. */
int once_run(struct daemon *d);
