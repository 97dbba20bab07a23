/* component_health.h - check the health of a component on a host. */
#pragma once

#include "cluster/hosts/tunnel_http.h"
#include "cluster/plan/desired.h"

/* Wait until the check at `c->health` succeeds. Fails with ERR_REMOTE when the
 * component's time limit expires (base/wait.h), or as soon as the container
 * exits, with the error from its log. */
int component_health_wait(struct fleet_host *h,
                          const struct tunnel_http_identity *id,
                          const struct desired_container *c, struct err *e)
	MUST_USE;
/* Fail with ERR_REMOTE and the error from its log if the container has exited
 * or keeps crashing. The cause is ERR_CAUSE_FULL if the host's disk is full. */
int component_health_check_state(struct fleet_host *h, const char *name,
                                 struct err *e) MUST_USE;
/* `e` is the failure of the etcd member on `h`, in a cluster that has quorum.
 * If that member keeps exiting, add a hint to replace it. */
void component_health_hint_etcd(struct fleet_host *h, struct err *e);

/* Wait until etcd has a leader or the API server is ready, or check that
 * another static pod has not exited. */
int component_health_wait_for(struct fleet_host *h,
                              const struct tunnel_http_identity *id,
                              const char *name, struct err *e) MUST_USE;
/* A fleet_step: query the API server under every name in `authentication.sans`
 * and under the load balancer's name.  Waits for a server that has not loaded a
 * new certificate yet.  `arg` is the session. */
int component_health_wait_sans(struct fleet_host *h, void *arg, struct err *e);
/* Return the last error in the tail of a log, or else its last line.  `log` is
 * modified, and may be NULL. */
const char *component_health_find_error(char *log);
