/* backup_flags.h - the options that say where the backups are. */
#pragma once

#include "backup/source/locator.h"
#include "cluster/plan/s3_flags.h"
#include "cluster/session/cluster_flags.h"

/* An option that was not given is NULL. */
struct backup_flags {
	char *config;                   /* snapshotd.yml */
	char *dir, *destination, *versions_at;
	char *cluster, *ssh;
	const struct s3_flags *store;   /* overrides the cluster's bucket */
	char *identity;                 /* age identity files, one per line */
	char *signers;
	bool accept_new_hosts, accept_unsigned;
	bool accept_loss;               /* the group has no row for it */
	bool legacy;                    /* called by an old program name */
};
extern const struct cli_group backup_flags_group;

/* A row for the commands that can read a member's own database. */
#define BACKUP_FLAGS_ACCEPT_LOSS(owner) \
	.name = "accept-loss", CLI_FIELD(owner, backups.accept_loss), \
	.help = "use a member's database even if it is behind its WAL or has " \
	"stale or zeroed pages; the missing data is lost"

/* Return a locator that borrows `f`.  If no option selects a location, and this
 * machine has no snapshot directory, a cluster.yml in the current directory
 * selects its hosts. */
struct locator backup_flags_locator(const struct backup_flags *f, bool quiet,
                                    notice_fn notice);
/* Return the cluster.yml that was given, or whose hosts such a locator has
 * opened; or NULL. */
const char *backup_flags_cluster(const struct locator *l);
