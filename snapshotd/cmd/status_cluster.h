/* status_cluster.h - the forms of `lifeboat status` that show one row for each
 * etcd member.  Both return the exit code. */
#ifndef SNAPSHOTD_STATUS_CLUSTER_H
#define SNAPSHOTD_STATUS_CLUSTER_H

#include "snapshotd/conf/settings.h"

/* Ask the daemon on each host of --ssh. */
int status_cluster_ssh(const struct settings *s);
/* Read the backups in --destination. */
int status_cluster_destination(const struct settings *s);

#endif
