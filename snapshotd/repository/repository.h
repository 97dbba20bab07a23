/* repository.h - operations on the snapshot directory, shared by the commands
 * and the daemon. */
#pragma once

#include "backup/catalog/catalog.h"
#include "backup/catalog/sidecar.h"
#include "snapshotd/conf/settings.h"
#include "util/files/lock.h"

/* Locks in the snapshot directory. They allow one daemon, one snapshot and one
 * change log writer at a time, and keep pinning and pruning apart. */
#define REPOSITORY_DAEMON "daemon"
#define REPOSITORY_SAVE "save"
#define REPOSITORY_CHANGES "changes"
#define REPOSITORY_PRUNE SIDECAR_LOCK

/* The snapshot directory or a destination, with its listing. */
struct repository {
	bool is_recent;                 /* optional; see store_recent.h */
	struct store *store;            /* NULL unless it is open */
	struct catalog list;
	/* Set by repository_read_local(): for a destination, `local` points to
	 * `originals`, the listing of the snapshot directory. */
	struct catalog originals;
	const struct catalog *local;
	struct lock lock;               /* taken by callers that need one */
};
#define REPOSITORY_INIT { .list = CATALOG_INIT, .lock = LOCK_INIT }

/* Set the error (ERR_MISSING) for a missing snapshot directory; return -1. */
int repository_missing(const char *dir, struct err *e);
/* Take one of the locks above, without waiting. */
int repository_lock(struct lock *l, const char *dir, const char *name,
                    struct err *e) MUST_USE;
/* Does a daemon hold its lock?  Unlike taking the lock, this writes nothing. */
bool repository_has_daemon(const char *dir);
/* Open and list the directory, or the destination given by --destination. */
int repository_open(struct repository *r, const struct settings *s,
                    struct err *e) MUST_USE;
/* If `r` is a destination, also list the snapshot directory. A missing one
 * counts as empty. */
int repository_read_local(struct repository *r, const struct settings *s,
                          struct err *e) MUST_USE;
/* Close `r` and drop its lock.  Safe on REPOSITORY_INIT. */
void repository_close(struct repository *r);
/* The directory or the destination, for messages. */
const char *repository_name(const struct settings *s);
/* Wait for any running snapshot, remove the leftovers of killed runs, and take
 * a snapshot. */
int repository_save(const struct settings *s, const struct take_options *how,
                    struct take_result *out, struct err *e) MUST_USE;

/* Add `f` to a snapshot's verification record. NULL records that the whole
 * snapshot was read and is intact. Waits for the directory's lock. */
int repository_record(const struct settings *s, struct store *store,
                      const char *name, const struct sidecar_finding *f,
                      struct err *e) MUST_USE;
