/* fleet_connect.h - log in to the hosts of a fleet, a few at a time.
 *
 * sshd starts dropping connections when about ten are unauthenticated. With a
 * jump host, all connections count against that one limit. */
#ifndef HOSTS_FLEET_CONNECT_H
#define HOSTS_FLEET_CONNECT_H

#include "cluster/hosts/fleet.h"

/* Choose each host's transport, service manager and image store, and log in to
 * those that f->options selects. Fails only if out of memory; check `up` and
 * `err` of each host. */
int fleet_connect(struct fleet *f, struct err *e) MUST_USE;

#endif
