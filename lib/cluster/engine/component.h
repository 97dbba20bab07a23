/* component.h - control etcd, the control plane and the kubelet on a host,
 * whichever engine runs them.
 *
 * A migrated host has both variants. RKE's container is the active one if it is
 * running or set to restart while kubeadm's is not running. Any other name
 * refers to a service, which the RKE engine treats like a component. */
#pragma once

#include "cluster/engine/engine.h"

/* Get the engine of the active variant; it is RKE's if there is none. */
int component_engine(struct fleet_host *h, const char *name,
                     const struct engine **out, struct err *e) MUST_USE;
int component_is_kubeadms(struct fleet_host *h, const char *name, bool *out,
                          struct err *e) MUST_USE;
/* Check whether the component exists, running or not. */
int component_has(struct fleet_host *h, const char *name, bool *out,
                  struct err *e) MUST_USE;
int component_runs(struct fleet_host *h, const char *name, bool *out,
                   struct err *e) MUST_USE;
/* Add the component's settings to `out`, or fail with ERR_MISSING. Call
 * observed_clear() even on failure. */
int component_read(struct fleet_host *h, const char *name, struct observed *out,
                   struct err *e) MUST_USE;

/* Stop the component and keep it from starting at boot. It is killed if it has
 * not exited after `grace_s`. */
int component_stop(struct fleet_host *h, const char *name, unsigned grace_s,
                   struct err *e) MUST_USE;
/* Stop the component temporarily; a kubelet or a container starts again at
 * boot. */
int component_pause(struct fleet_host *h, const char *name, unsigned grace_s,
                    struct err *e) MUST_USE;
/* Start the component and have it restart whenever it exits. It is not an error
 * if it is already running. */
int component_start(struct fleet_host *h, const char *name,
                    struct err *e) MUST_USE;
/* Remove both variants of a stopped component, if they exist. */
int component_remove(struct fleet_host *h, const char *name,
                     struct err *e) MUST_USE;
/* With `pods`, remove the containers of all pods. Otherwise remove all
 * containers that RKE or Lifeboat created. */
int component_remove_containers(struct fleet_host *h, bool pods,
                                struct err *e) MUST_USE;
/* Wait for the old component if the revert has succeeded. Add the outcome (`rc`
 * and `why`) to `e`, and return -1. */
int component_finish_revert(const struct engine_change *c, int rc,
                            const struct err *why, struct err *e);
