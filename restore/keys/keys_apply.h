/* keys_apply.h - show a plan for plain keys and, with --apply, carry it out. */
#pragma once

#include "restore/keys/keys_plan.h"

/* Check the cluster, show the plan, ask for confirmation, write, and print the
 * result.  Blocks.  `etcd->client` is NULL if the plan compares two backups.
 * `cluster_id` is that of the backup, or 0.  A conflict is ERR_REFUSED, unless
 * --skip-conflicts is set. */
int keys_apply_run(struct keys_plan *p, const struct keys_etcd *etcd,
                   uint64_t cluster_id, struct err *e) MUST_USE;
