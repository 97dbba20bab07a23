/* fetch.h - downloads a snapshot from the hosts or from a destination. */
#ifndef LIFEBOAT_FETCH_H
#define LIFEBOAT_FETCH_H

#include "backup/catalog/catalog.h"
#include "backup/datadir/pitr.h"
#include "restore/objects/backups.h"

struct fetch_request {
	const char *cluster;    /* path of cluster.yml */
	const char *name;       /* of a snapshot, or "latest" */
	const char *identity;   /* age identity file, or NULL */
	struct pitr time;       /* a point in time, if one is set */
	_Bool with_changes;     /* "latest" includes the change log */
	_Bool accept_new_hosts, quiet;
};

/* Download from the etcd hosts or the S3 bucket of a cluster to an unnamed
 * file.  Nothing on the hosts is stopped.  The caller closes *out_fd. */
int fetch_from_hosts(const struct fetch_request *request, int *out_fd,
                     struct err *e) MUST_USE;

/* Call `use` with the change logs of a cluster's etcd hosts, and with their
 * snapshots.  If the hosts have none, those in the cluster's S3 bucket are
 * used.  Return the result of `use`, which must not be negative, or -1. */
int fetch_backups(const struct fetch_request *request,
                  int (*use)(void *arg, const struct backups_hosts *hosts),
                  void *arg, struct err *e) MUST_USE;
/* Does the cluster have the named snapshot?  False if that is unknown. */
_Bool fetch_has_snapshot(const struct fetch_request *request);

/* Copy the snapshot that `text` names (see locator.h) to the file or directory
 * `output`, which is the current directory if NULL, and print its path.  The
 * copy is verified first, and an existing file is never overwritten. */
int fetch_snapshot(const char *text, const char *output,
                   struct err *e) MUST_USE;

#endif
