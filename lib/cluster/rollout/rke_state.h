/* rke_state.h - the copy of the cluster state, with all keys, that RKE stores
 * in the cluster.
 *
 * It gives administrator access to anyone who can read ConfigMaps in
 * kube-system or, with later RKE releases, Secrets there (CVE-2023-32191). */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Check whether the cluster has RKE's copy of the state. */
int rke_state_find(const struct session *session, bool *out,
                   struct err *e) MUST_USE;
/* Remove RKE's copy. The state file next to cluster.yml and the copies in
 * snapshots are sufficient. */
int rke_state_remove(struct rollout *r, struct err *e) MUST_USE;
