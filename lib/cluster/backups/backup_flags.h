/* backup_flags.h - the options that say where the backups are. */
#ifndef BACKUPS_BACKUP_FLAGS_H
#define BACKUPS_BACKUP_FLAGS_H

#include "backup/source/locator.h"
#include "cluster/plan/s3_flags.h"

#define BACKUP_FLAGS_CLUSTER "cluster.yml"      /* in the current directory */

/* An option that was not given is NULL. */
struct backup_flags {
	char *config;                   /* snapshotd.yml */
	char *dir, *destination, *versions_at;
	char *cluster, *ssh;
	const struct s3_flags *store;   /* overrides the cluster's bucket */
	bool accept_new_hosts;
	bool legacy;                    /* called by an old program name */
};

/* Rows for a schema; `at` is the offset of the struct.  The ID of each option
 * is its name and "/source". */
#define BACKUP_FLAGS_ROW(flag, kind, at, field, value) \
	.name = flag, .id = flag "/source", .type = kind, .arg = value, \
	.offset = (at) + offsetof(struct backup_flags, field)
#define BACKUP_FLAGS(at) \
	{ BACKUP_FLAGS_ROW("config", CLI_PATH, at, config, "FILE"), \
	  .letter = 'c', .help = "snapshotd.yml that defines the snapshot " \
	  "directory and the destinations (default $" LOCATION_CONFIG_ENV \
	  ", then " LOCATION_CONFIG ")" }, \
	{ BACKUP_FLAGS_ROW("dir", CLI_PATH, at, dir, "DIR"), .letter = 'd', \
	  .similar = "directory path", \
	  .help = "read the backups in this directory" }, \
	{ BACKUP_FLAGS_ROW("destination", CLI_TEXT, at, destination, "DEST"), \
	  .alias = "place", .help = "read the backups in this destination: a " \
	  "name from snapshotd.yml, or a URL" }, \
	{ BACKUP_FLAGS_ROW("versions-at", CLI_TEXT, at, versions_at, "TIME"), \
	  .help = "read a versioned S3 bucket as it was at this time, before " \
	  "its objects were deleted or overwritten" }, \
	{ BACKUP_FLAGS_ROW("cluster", CLI_PATH, at, cluster, "FILE"), \
	  .excludes = "dir destination ssh", .help = "read the backups on " \
	  "the etcd hosts and in the S3 bucket of this cluster.yml" }, \
	{ BACKUP_FLAGS_ROW("ssh", CLI_LIST, at, ssh, "HOST,..."), \
	  .excludes = "dir destination", .help = "read the backups on these " \
	  "etcd hosts, each as [USER@]HOST[:PORT]" }, \
	BACKUP_FLAGS_NEW_HOSTS("accept-new-hosts/source", \
		(at) + offsetof(struct backup_flags, accept_new_hosts))
#define BACKUP_FLAGS_NEW_HOSTS(key, at) \
	{ .name = "accept-new-hosts", .id = key, .type = CLI_FLAG, \
	  .offset = (at), .help = "trust the SSH keys of hosts that are not " \
	  "in known_hosts yet; a changed key is still refused" }
/* The --cluster that a command works on, rather than reads backups from. */
#define BACKUP_FLAGS_TARGET(at) \
	{ .name = "cluster", .type = CLI_PATH, .offset = (at), .arg = "FILE", \
	  .dflt = BACKUP_FLAGS_CLUSTER, .excludes = "endpoints", .help = \
	  "path to cluster.yml; the cluster state is stored next to it" }

/* Return a locator that borrows `f`.  If no option selects a location, and this
 * machine has no snapshot directory, a cluster.yml in the current directory
 * selects its hosts. */
struct locator backup_flags_locator(const struct backup_flags *f, bool quiet,
                                    notice_fn notice);
/* Return the cluster.yml that was given, or whose hosts such a locator has
 * opened; or NULL. */
const char *backup_flags_cluster(const struct locator *l);

#endif
