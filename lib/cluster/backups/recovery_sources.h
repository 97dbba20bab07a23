/* recovery_sources.h - find the files on the etcd hosts and in the object store
 * that reach a point in time. See changelog/recovery_points.h. */
#ifndef BACKUPS_RECOVERY_SOURCES_H
#define BACKUPS_RECOVERY_SOURCES_H

#include "backup/changelog/recovery_points.h"
#include "cluster/backups/snapshots.h"

struct recovery_sources_one {
	const struct snapshots_one *base;       /* snapshot to start from */
	size_t host;                    /* as in struct snapshots_one */
	const char *where;              /* its address */
	uint64_t revision;              /* last revision that is reached */
	const struct json *files;
	uint64_t chain;                 /* which sequence of change log files to
	                                 * replay; see struct pitr */
	_Bool trusted;
	/* The source was not recording at the target time, and received those
	 * changes later. */
	_Bool late;
};

struct recovery_sources {
	struct recovery_sources_one *list;  /* best source first */
	size_t count;
	struct recovery_points_spans spans;  /* the recovery windows */
	_Bool abandoned;                /* a host knows a later timeline */
	struct json **of;               /* responses of the hosts and store */
	size_t hosts;
};
#define RECOVERY_SOURCES_INIT { .list = NULL }

/* `base` is the snapshot to start from, or NULL for any. The store is queried
 * if `all` includes it. A source that cannot be queried causes a warning. Fails
 * with ERR_REFUSED if the request matches several timelines. Call
 * recovery_sources_clear() even on failure. */
int recovery_sources_find(struct recovery_sources *out, struct session *session,
                          const struct snapshots *all,
                          const struct recovery_points_request *w,
                          const struct snapshots_one *base, struct err *e)
	MUST_USE;
void recovery_sources_clear(struct recovery_sources *w);

#endif
