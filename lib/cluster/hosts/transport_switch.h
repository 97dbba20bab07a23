/* transport_switch.h - switch a connected host from Docker to sudo.
 *
 * The switch lasts for this run.  Later runs choose sudo once the host has a
 * service outside of Docker, or after transport_switch_commit(). */
#pragma once

#include "cluster/hosts/fleet.h"

/* Switch a host that uses Docker; on failure it keeps doing so.  The run keeps
 * its cluster lock.  If it does not change the cluster, nothing is
 * installed. */
int transport_switch_to_sudo(struct fleet_host *h, struct err *e) MUST_USE;
/* Make later runs use sudo, even if the host has no services. */
int transport_switch_commit(struct fleet_host *h, struct err *e) MUST_USE;
/* Make later runs use Docker again.  The caller must have removed all services
 * outside of Docker. */
int transport_switch_cancel(struct fleet_host *h, struct err *e) MUST_USE;

/* Get a host that uses sudo as the Docker transport sees it.  *out belongs to
 * `h`, and is NULL if Docker is not installed.  Fails if Docker does not
 * respond. */
int transport_switch_docker(struct fleet_host *h, struct fleet_host **out,
                            struct err *e) MUST_USE;
