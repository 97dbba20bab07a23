/* plan_migration.h - the plan for a migration to kubeadm or a rollback to RKE.
 * It queries the hosts but changes nothing. */
#pragma once

#include "cluster/session/cluster_flags.h"

/* Print what `up` would do on each host. Fails with ERR_REFUSED, after printing
 * them, if there are blocking problems. */
int plan_migration_print(const struct cluster_flags *cluster, bool json,
                         struct err *e) MUST_USE;
