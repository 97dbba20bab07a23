/* cluster_backups.h - the backups on a cluster's hosts and in its bucket. */
#pragma once

#include "backup/source/backup_set.h"
#include "cluster/session/session.h"

/* Add the etcd hosts to `s`, and any bucket of cluster.yml or the profile.  The
 * session must outlive it.  A host that fails has its error in the fleet. */
int cluster_backups_add(struct backup_set *s, struct session *session,
                        struct err *e) MUST_USE;
/* Create such a set and backup_set_read() it, for a caller that needs only the
 * catalog.  Call backup_set_free() even on failure. */
int cluster_backups_list(struct backup_set **out, struct session *session,
                         enum backup_set_scope scope, struct err *e) MUST_USE;
/* Return the address of the entry's host, or the URL of the bucket. */
const char *cluster_backups_where(const struct backup_set *s,
                                  const struct catalog_entry *en);
/* Count the hosts that have an eligible snapshot about as recent as `as`. */
size_t cluster_backups_count_current(const struct backup_set *s,
                                     const struct catalog_entry *as);
