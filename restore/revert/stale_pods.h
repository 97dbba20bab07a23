/* stale_pods.h - find the Pods that do not pick up a revert by themselves. */
#ifndef RESTORE_STALE_PODS_H
#define RESTORE_STALE_PODS_H

#include "restore/revert/revert_plan.h"

/* For the pending steps, advise a restart of the workloads that use a reverted
 * ConfigMap or Secret, and the deletion of unready StatefulSet Pods.  Blocks.
 * If a kind cannot be listed, a warning says so. */
void stale_pods_advise(struct revert_plan *p);

#endif
