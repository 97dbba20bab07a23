/* addons.h - deploy the cluster's addons: `addons` and `addons_include` from
 * cluster.yml, DNS and the metrics server. */
#pragma once

#include "cluster/rollout/rollout_steps.h"

/* Apply the addons if they changed since the last run, and delete those that
 * were removed. A rejected object does not keep the others from being
 * applied. */
int addons_rollout(struct rollout *r, struct err *e) MUST_USE;
