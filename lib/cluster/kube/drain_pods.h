/* drain_pods.h - decide which pods a drain evicts and which pods block it. The
 * rules are those of kubectl and of RKE's
 * `upgrade_strategy.node_drain_input`. */
#pragma once

#include "cluster/config/config.h"
#include "util/formats/json.h"

#define DRAIN_PODS_KEY "upgrade_strategy.node_drain_input"

struct drain_pods_rules {
	bool force;                     /* evict pods without a controller */
	bool local_data;                /* evict pods with emptyDir data */
	bool daemon_sets;               /* ignore DaemonSet pods */
	bool spares;                    /* leave protected pods running instead
	                                 * of refusing the drain */
	long long grace_s;              /* per pod; -1: the pod's own */
	long long timeout_s;            /* for all pods; 0: no limit */
};

void drain_pods_read(struct drain_pods_rules *out, const struct config *c);
/* Check whether the pod must be evicted. Static pods and DaemonSet pods
 * stay. */
bool drain_pods_evicts(const struct json *pod,
                       const struct drain_pods_rules *r);
/* Append the pods of the API list `pods` that block a drain, with the keys that
 * would allow their eviction. Appends nothing if there are none. */
void drain_pods_kept(const struct json *pods, const struct drain_pods_rules *r,
                     struct buf *out);
