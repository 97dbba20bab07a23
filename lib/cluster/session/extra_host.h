/* extra_host.h - connect to a host that is not a node in cluster.yml, as a
 * fleet of one. */
#pragma once

#include "cluster/session/session.h"

struct extra_host {
	struct config c;                /* cluster.yml with only this host */
	struct config_node node;
	struct fleet fleet;
};
#define EXTRA_HOST_INIT { .fleet = FLEET_INIT }

/* Connect to `n`. SSH keys, user and ports default to those of the first
 * control plane node. Fails if the host is unreachable. Call extra_host_close()
 * even on failure. */
int extra_host_open(struct extra_host *l, const struct session *session,
                    const struct config_node *n, struct err *e) MUST_USE;
void extra_host_close(struct extra_host *l);
