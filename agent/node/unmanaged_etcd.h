/* unmanaged_etcd.h - the etcd member of a host that Lifeboat does not manage;
 * requires host_ns_enter(). */
#pragma once

#include "db/distro/distro.h"

struct unmanaged_etcd {
	bool exists;
	bool is_unit;                   /* a systemd service, not a pod */
	struct distro_etcd found;
	struct launch launch;
	/* These paths have no symbolic links. */
	char data[PATH_MAX];
	char wal[PATH_MAX];             /* "" if in the data directory */
};

/* Fails with ERR_REFUSED if the host has an etcd that cannot be restored.  Call
 * launch_clear() on out->launch even on failure. */
int unmanaged_etcd_find(struct unmanaged_etcd *out, struct err *e) MUST_USE;

/* Get the path of the database, and that of the directory of the WAL. */
void unmanaged_etcd_database(const struct unmanaged_etcd *etcd,
                             char out[PATH_MAX]);
void unmanaged_etcd_wal(const struct unmanaged_etcd *etcd, char out[PATH_MAX]);
/* Check whether the member has no data, and would start a cluster of its
 * own. */
bool unmanaged_etcd_would_bootstrap(const struct unmanaged_etcd *etcd);
/* Wait until no process has the database open, or fail with ERR_BUSY. */
int unmanaged_etcd_wait_closed(const struct unmanaged_etcd *etcd,
                               struct err *e) MUST_USE;
