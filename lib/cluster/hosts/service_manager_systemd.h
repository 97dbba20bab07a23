/* service_manager_systemd.h - what a transport needs from the services of a
 * host without Docker.  The host must have the agent bundle. */
#pragma once

#include <limits.h>

#include "cluster/hosts/fleet.h"

/* Remove the temporary services whose run no longer holds a lease. */
int service_manager_systemd_sweep(struct fleet_host *h, struct err *e) MUST_USE;
/* Convert a path in the file system of service `name` to one in the agent's.
 * Fails with ERR_MISSING if the service does not exist. */
int service_manager_systemd_path(struct fleet_host *h, const char *name,
                                 const char *path, char out[PATH_MAX],
                                 struct err *e) MUST_USE;
