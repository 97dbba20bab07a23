/* changelog_hosts.h - the change logs of all etcd hosts as one read-only store.
 *
 * The hosts list their files with the headers.  A file is downloaded only when
 * it is opened, so the session must outlive the store. */
#ifndef BACKUPS_CHANGELOG_HOSTS_H
#define BACKUPS_CHANGELOG_HOSTS_H

#include "cluster/backups/snapshots.h"

/* `all` is the result of snapshots_read().  A host that fails keeps its error
 * in the fleet. */
int changelog_hosts_open(struct store **out, struct session *session,
                         const struct snapshots *all, struct err *e) MUST_USE;
int changelog_hosts_catalog(struct catalog *out, struct store *s, struct err *e)
	MUST_USE;

#endif
