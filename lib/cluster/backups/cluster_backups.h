/* cluster_backups.h - the backups on a cluster's hosts and in its bucket. */
#ifndef BACKUPS_CLUSTER_BACKUPS_H
#define BACKUPS_CLUSTER_BACKUPS_H

#include "backup/source/backup_set.h"
#include "cluster/session/session.h"

/* Add the etcd hosts and the bucket, if any, to the empty set `s`.  The session
 * must outlive it.  A host that cannot be listed has its error in the fleet. */
int cluster_backups_add(struct backup_set *s, struct session *session,
                        struct err *e) MUST_USE;

#endif
