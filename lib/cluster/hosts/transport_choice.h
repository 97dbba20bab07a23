/* transport_choice.h - choose between Docker and sudo for a host. */
#pragma once

#include "cluster/hosts/fleet.h"

/* Select Docker for all three interfaces, without opening the transport. */
void transport_choice_default(struct fleet_host *h);

/* Open the transport of a host that is logged in, and set its service manager
 * and image store to match.
 *
 * A host that has Docker uses it.  If Docker is installed but does not respond,
 * the host is down: its services may still exist there.  For the same reason, a
 * host keeps using sudo if Docker is installed after Lifeboat's services.
 * The load balancer's host uses sudo if it has no Docker, or has that unit. */
int transport_choice_open(struct fleet_host *h, struct err *e) MUST_USE;

/* If Docker was chosen only because the host's shell failed, check through
 * Docker that the host has no systemd services.  Requires the agent. */
int transport_choice_confirm(struct fleet_host *h, struct err *e) MUST_USE;
