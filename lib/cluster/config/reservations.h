/* reservations.h - a node's allocatable resources, as the kubelet computes
 * them. */
#pragma once

#include "cluster/config/config.h"

struct reservations_size {
	int64_t cpu;                    /* millicores */
	int64_t memory, storage;        /* bytes */
};

/* Parse a Kubernetes quantity ("1", "100m", "1.5Gi") into thousandths. Return
 * false if it is invalid. */
bool reservations_quantity(const char *text, int64_t *out_milli);
/* Parse cores, memory and disk: "32,64Gi,100Gi". */
int reservations_parse_size(const char *text, struct reservations_size *out,
                            struct err *e) MUST_USE;
/* Subtract the kubelet's `kube-reserved`, `system-reserved` and `eviction-hard`
 * flags from `node`. Fails with ERR_USAGE if a flag is invalid or nothing is
 * left. */
int reservations_allocatable(const struct config *c,
                             const struct reservations_size *node,
                             struct reservations_size *out,
                             struct err *e) MUST_USE;

/* A cgroup on which the kubelet enforces a reservation. */
struct reservations_limit {
	const char *flag;               /* "system-reserved" */
	const char *group;              /* "/system.slice" */
	int64_t memory;                 /* limit in bytes; 0 if unlimited */
};

enum { RESERVATIONS_LIMITS = 2 };
/* List the enforced reservations and return their number. The flags of `node`,
 * which may be NULL, override the shared ones. */
int reservations_limits_on(const struct config *c,
                           const struct config_node *node,
                           struct reservations_limit out[RESERVATIONS_LIMITS]);
/* Return true for system.slice, which has systemd services and Docker. */
bool reservations_is_systems(const struct reservations_limit *l);
/* Return true if the limit is too low for that cgroup, with a warning in
 * `out`. */
bool reservations_is_tight(const struct reservations_limit *l, char out[300]);
