/* deletion_search.h - find the last state before an object's deletion began.
 *
 * A deletion begins when the object gets a deletionTimestamp or, without one,
 * when its key is removed.  The search goes back from the newest state: through
 * the change log, and across its gaps through the snapshots. */
#pragma once

#include "backup/query/selector.h"
#include "restore/objects/backups.h"
#include "restore/objects/object_export.h"

/* A point in the history at which the object was gone or Terminating. */
struct deletion_search_point {
	uint64_t revision;
	int64_t time_ms;                /* at or after it; 0: unknown */
	bool changed;                   /* it is a revision of the object */
	bool timed;                     /* `time_ms` is that of the revision */
};

struct deletion_search {
	/* Set these first.  All are borrowed. */
	struct backups *backups;
	struct object_export *reader;
	const struct selector *subject; /* it must select one object by name */

	struct resource_key names;      /* of the object; empty if never seen */
	char key[1024];
	bool exists;                    /* it is live in the newest state */
	bool found;
	/* The earliest known point of the deletion.  If that is not the
	 * revision after the state that was found, it began between the two. */
	struct deletion_search_point gone;
	struct deletion_search_point earlier;   /* a previous deletion, if
	                                         * `changed` is set */
	const char *snapshot;           /* the last one opened; NULL: newest */
	int64_t state_ms;               /* its time; 0: unknown */
	size_t next_entry;              /* for snapshots without a revision */
};

/* Only look the object up in the newest state, and set `s->exists`. */
int deletion_search_start(struct deletion_search *s, struct database *newest,
                          struct err *e) MUST_USE;
/* Search back from the open database `newest`.  If `s->found` is set
 * afterwards, `d` is the last recoverable state in which the object was live.
 * Several matching objects are ERR_USAGE.  Warnings go to standard error. */
int deletion_search_run(struct deletion_search *s, struct database *newest,
                        struct database *d, struct err *e) MUST_USE;
/* Set `s->earlier` to a deletion shortly before the revision `created`.  An
 * unreadable history causes only a warning. */
int deletion_search_earlier(struct deletion_search *s, uint64_t created,
                            struct err *e) MUST_USE;
/* Search back from `d` without opening another state: in the change log, unless
 * `s->backups` is NULL, and in the history of `d`.  Sets `s->gone`, and
 * `s->found` unless compaction hides an earlier step of the deletion. */
int deletion_search_within(struct deletion_search *s, struct database *d,
                           struct err *e) MUST_USE;
