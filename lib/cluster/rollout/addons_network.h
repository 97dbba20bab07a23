/* addons_network.h - deploy a pod network from its upstream manifest.
 *
 * The manifest comes from the upstream URL or from the location in cluster.yml,
 * and must match its known digest. */
#pragma once

#include "cluster/config/kube_manifests.h"
#include "cluster/rollout/rollout_steps.h"

/* For a new cluster, check before any host is changed that the manifest can be
 * read and matches its digest. An unreachable upstream URL is not an error at
 * this point. */
int addons_network_check(const struct session *session, struct err *e) MUST_USE;
/* Apply the manifest if it or its settings have changed, unless the cluster has
 * its network from elsewhere, such as the user's `own` addons. Sets
 * r->no_manifest if no manifest is known or the upstream URL is unreachable. */
int addons_network_rollout(struct rollout *r, const struct kube_manifests *own,
                           struct err *e) MUST_USE;
