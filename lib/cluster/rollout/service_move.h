/* service_move.h - replace one of Lifeboat's Docker containers with a systemd
 * unit or a static pod, on a host that has switched to sudo.
 *
 * The container is removed last, so every later deployment of the service
 * finishes an interrupted move. */
#pragma once

#include "cluster/engine/engine.h"

/* Check whether the host uses sudo, but Docker still has this service.  A
 * Docker that does not respond counts as having none. */
int service_move_is_pending(struct fleet_host *h, const char *name, bool *out,
                            struct err *e) MUST_USE;
/* Move a pending service and wait until it is healthy.  If it is not, restart
 * the container, and fail. */
int service_move_apply(const struct engine_change *c, struct err *e) MUST_USE;
