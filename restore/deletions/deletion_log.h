/* deletion_log.h - the deletions of Kubernetes objects in the change log.
 *
 * The log of the current timeline is read from its end, and only as far back as
 * the caller asks.  No values are kept, and large lists are spilled to disk. */
#ifndef RESTORE_DELETION_LOG_H
#define RESTORE_DELETION_LOG_H

#include "db/mvcc/spill_arena.h"
#include "restore/objects/backups.h"
#include "restore/objects/object_export.h"

/* A deletion lasts from the first step that teardown_has_begun() recognises to
 * the removal of the key. */
struct deletion {
	const char *key;
	uint64_t first, last;           /* revisions; equal if not removed */
	int64_t first_ms, last_ms;
	uint64_t recreated;             /* the next creation of the key, or 0 */
	bool routine;                   /* see teardown_is_routine() */
	bool removed;
	bool late;                      /* it began before `first_ms` */
};

/* The log lacks the revisions from `after` + 1 to `last`. */
struct deletion_log_gap {
	uint64_t after, last;
	int64_t from_ms, until_ms;
};

struct deletion_log {
	/* Set these first.  All are borrowed. */
	struct backups *backups;
	struct object_export *reader;
	const char *space;              /* if set, the routine deletions of
	                                 * other namespaces are left out */

	uint64_t after, newest;         /* the revisions that were searched */
	int64_t since_ms, until_ms;     /* their period */
	bool exhausted;                 /* there is no older log */
	struct deletion *list;          /* by key, and then by revision */
	size_t count;
	struct deletion_log_gap *gaps;  /* the newest first */
	size_t n_gaps, gaps_room;

	bool is_open;
	struct spill_array steps, deletions;
	size_t n_steps;
	struct spill_arena keys;
};

/* Call this once the backups are listed.  `newest` is the revision at which the
 * search starts, or 0 for the end of the log.  Call deletion_log_close() even
 * on failure; it also accepts a zeroed struct. */
int deletion_log_open(struct deletion_log *l, uint64_t newest, struct err *e)
	MUST_USE;
/* Read at least one more file, and continue back to the time `since_ms`.  This
 * invalidates `l->list`.  An unreadable file ends the search with a warning,
 * unless it is the first. */
int deletion_log_extend(struct deletion_log *l, int64_t since_ms, struct err *e)
	MUST_USE;
/* Likewise, but read only until the log includes `revision`. */
int deletion_log_reach(struct deletion_log *l, uint64_t revision, struct err *e)
	MUST_USE;
/* Return the deletions of the key of `r`, oldest first, and their number. */
size_t deletion_log_find(const struct deletion_log *l, const struct record *r,
                         const struct deletion **out);
void deletion_log_names(const struct deletion *d, struct resource_key *out);

/* Visit the rows of objects after the revision `after` in order, except those
 * of Events and Leases.  Gaps are skipped. */
struct deletion_log_row {
	const struct changelog_reader_item *item;
	struct record record;
	struct resource_key names;
};
typedef int (*deletion_log_row_fn)(void *arg,
                                   const struct deletion_log_row *row,
                                   struct err *e);
int deletion_log_each_row(struct deletion_log *l, uint64_t after,
                          deletion_log_row_fn take, void *arg, struct err *e)
	MUST_USE;
void deletion_log_close(struct deletion_log *l);

#endif
