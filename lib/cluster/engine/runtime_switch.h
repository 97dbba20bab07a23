/* runtime_switch.h - move a node's pods between Docker and containerd. */
#pragma once

#include "cluster/engine/engine.h"

/* Return the runtime endpoint that the node's kubelet should use, with either
 * engine. */
const char *runtime_switch_of(struct engine_cluster cluster,
                              const struct config_node *n);
/* Check whether the runtime changes, which restarts all pods on the node. */
bool runtime_switch_changes(struct engine_cluster cluster,
                            const struct fleet_host *h);
/* Stop the old component, whichever engine runs it. A kubelet that switches
 * runtimes would not see the pods in the old runtime, so they are removed. */
int runtime_switch_stop_old(const struct engine_change *c,
                            struct err *e) MUST_USE;
/* Remove the pods from the new runtime after its kubelet has failed, because
 * the old kubelet would not see them. */
void runtime_switch_undo(const struct engine_change *c);
