/* fleet_connect.h - log in to the hosts of a fleet, a few at a time.
 *
 * sshd starts dropping connections when about ten are unauthenticated. With a
 * jump host, all connections count against that one limit. */
#pragma once

#include "cluster/hosts/fleet.h"

/* Log in to the hosts that f->options selects. All hosts get the Docker
 * transport, until transport_choice_open() decides. Fails only if out of
 * memory; check `up` and `err` of each host. */
int fleet_connect(struct fleet *f, struct err *e) MUST_USE;
