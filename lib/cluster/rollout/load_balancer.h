/* load_balancer.h - the nginx load balancer in front of the API servers. It
 * runs on the host that `load_balancer` in cluster.yml names, in a container
 * or, without Docker, as a systemd unit. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Configure it for the API servers in cluster.yml. A new nginx.conf is tested
 * first, and then loaded without dropping connections. */
int load_balancer_rollout(struct rollout *r, struct err *e) MUST_USE;
/* Stop sending new connections to the API server on `resting`, or use all
 * servers again if it is NULL. Does nothing if the load balancer does not exist
 * yet. A failure is only a warning, because clients retry. */
void load_balancer_skip(struct session *session,
                        const struct config_node *resting);
/* Check that an API server responds through the load balancer, under the load
 * balancer's name. */
int load_balancer_check(struct session *session, struct err *e) MUST_USE;

/* Run `step` on the load balancer's host, if cluster.yml has one. */
int load_balancer_host(struct session *session, fleet_step step, void *arg,
                       struct err *e) MUST_USE;
