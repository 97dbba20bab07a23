/* preflight_ports.h - check that hosts can reach the ports they need on each
 * other, and no others. */
#pragma once

#include "cluster/config/diag.h"
#include "cluster/hosts/fleet.h"

/* Add findings to `notes`. With `exposure`, workers also try the etcd ports,
 * which takes a while if a firewall correctly blocks them. */
void preflight_ports_check(struct fleet *f, bool exposure, struct diag *notes);
/* Stop the listeners that an interrupted run left behind. */
void preflight_ports_free(struct fleet *f);
