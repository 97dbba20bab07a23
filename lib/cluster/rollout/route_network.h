/* route_network.h - a simple pod network with a bridge on each host and routes
 * between the hosts.
 *
 * It is used for a new cluster whose cluster.yml names no plugin, or `routes`.
 * A cluster that already has a network keeps it. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Check the requirements for a new cluster. Fails with ERR_MISSING if the CNI
 * plugins are missing, and with ERR_USAGE if the cluster uses IPv6. */
int route_network_check_new(const struct session *s, struct err *e) MUST_USE;
/* A rollout step that runs once all Node objects exist. A kubelet that starts
 * afterwards is ready at once. */
int route_network_rollout(struct rollout *r, struct err *e) MUST_USE;
