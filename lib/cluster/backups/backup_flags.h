/* backup_flags.h - the options that say where the backups are. */
#ifndef BACKUPS_BACKUP_FLAGS_H
#define BACKUPS_BACKUP_FLAGS_H

#include "backup/source/locator.h"
#include "cluster/plan/s3_flags.h"

#define BACKUP_FLAGS_CLUSTER "cluster.yml"      /* in the current directory */

/* An option that was not given is NULL. */
struct backup_flags {
	char *config;                   /* snapshotd.yml */
	char *dir, *destination;
	char *cluster, *ssh;
	const struct s3_flags *store;   /* overrides the cluster's bucket */
	_Bool accept_new_hosts;
	_Bool legacy;                   /* called by an old program name */
};

/* The front end passes the options under these names. */
#define BACKUP_FLAGS_ROW(at, field, kind, value) \
	{ .name = "backups-" #field, .type = (kind), .dflt = (value), \
	  .offset = (at) + offsetof(struct backup_flags, field), \
	  .arg = "X", .help = "internal", .hidden = 1, .cmds = UINT64_MAX }
#define BACKUP_FLAGS(at) \
	BACKUP_FLAGS_ROW(at, config, CLI_PATH, NULL), \
	BACKUP_FLAGS_ROW(at, dir, CLI_PATH, NULL), \
	BACKUP_FLAGS_ROW(at, destination, CLI_TEXT, NULL), \
	BACKUP_FLAGS_ROW(at, cluster, CLI_PATH, NULL), \
	BACKUP_FLAGS_ROW(at, ssh, CLI_LIST, NULL), \
	BACKUP_FLAGS_ROW(at, accept_new_hosts, CLI_FLAG, NULL), \
	BACKUP_FLAGS_ROW(at, legacy, CLI_FLAG, "true")

/* Return a locator that borrows `f`.  If no option selects a location, and this
 * machine has no snapshot directory, a cluster.yml in the current directory
 * selects its hosts. */
struct locator backup_flags_locator(const struct backup_flags *f, _Bool quiet,
                                    notice_fn notice);
/* Return the cluster.yml that was given, or whose hosts such a locator has
 * opened; or NULL. */
const char *backup_flags_cluster(const struct locator *l);

#endif
