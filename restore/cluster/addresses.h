/* addresses.h - `restore addresses`: repair kubeadm nodes whose hosts have got
 * new addresses.
 *
 *	addresses_plan.c  adapt and check each node's files, and stage them
 *	addresses.c       swap the files in, and repair etcd and the endpoint
 *
 * No node changes until a host has committed its record (node_host.h).  From
 * then on, each run takes the plan from the records, and repeats all steps. */
#pragma once

#include "cluster/rebuild/node_host.h"
#include "restore/cluster/recovery.h"

/* Connect to the hosts, repair the cluster or resume that, and print the
 * result. */
int addresses_run(struct recovery *r, const struct recovery_flags *s,
                  struct err *e) MUST_USE;
/* Return the number of nodes that have moved, or -1.  If there are any, the
 * cluster is discovered and, except in a dry run, the files are staged. */
int addresses_plan(struct recovery *r, const struct recovery_flags *s,
                   const struct node_host_set *hosts, struct err *e) MUST_USE;
