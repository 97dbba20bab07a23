/* deletion_log.h - the deletions of Kubernetes objects in the backups.
 *
 * The history is read from its end, and only as far back as the caller asks.  A
 * deletion has no value, so its facts come from the object's last version in
 * the change log, or else in a snapshot.  Where the log has a gap, consecutive
 * states are compared.  No values are kept, and large lists are spilled to
 * disk. */
#pragma once

#include "db/mvcc/spill_arena.h"
#include "restore/deletions/deletion_facts.h"
#include "restore/objects/backups_log.h"

struct deletion_log {
	/* Set these first.  All are borrowed.  Routine kinds are read only if
	 * `backups->filter` keeps them. */
	struct backups *backups;
	struct object_export *reader;
	const char *labels;             /* a selector, or NULL */
	bool skips_routine, skips_nodes, skips_snapshots;

	struct backups_log changes;
	uint64_t after;                 /* later deletions are known */
	int64_t since_ms;               /* and from then on, their facts too */
	bool is_incomplete;             /* a backup could not be read */
	struct deletion *list;          /* by key, and then by revision */
	size_t count;

	struct spill_array steps, deletions;
	size_t n_steps;
	struct spill_arena texts;
	uint64_t *recent;               /* the last facts of some keys */
	struct database states[2];      /* around the last gap */
	struct database *later;
};

/* Call this once the backups are listed.  Call deletion_log_close() even on
 * failure; it also accepts a zeroed struct. */
int deletion_log_open(struct deletion_log *l, struct err *e) MUST_USE;
/* Read the change log back to a snapshot from `since_ms` or earlier, or to a
 * gap.  At a gap, and if `crosses_gaps`, compare two states instead.  Returns 1
 * and replaces `l->list`, or returns 0 at the end.  An unreadable backup causes
 * a warning, unless it is the newest log. */
int deletion_log_extend(struct deletion_log *l, int64_t since_ms,
                        bool crosses_gaps, struct err *e) MUST_USE;
/* Return the deletions of the key of `r`, oldest first, and their number. */
size_t deletion_log_find(const struct deletion_log *l, const struct record *r,
                         const struct deletion **out);
/* Return the last of them that is chosen, or NULL. */
const struct deletion *deletion_log_chosen(const struct deletion_log *l,
                                           const struct record *r);
void deletion_log_close(struct deletion_log *l);

/* Parse the key, and return true for any object but an Event or a Lease. */
bool deletion_log_parse(const struct record *r, struct resource_key *n);
/* Visit the rows of those objects after the revision `after` in order, if
 * `filter` is NULL or keeps them.  Gaps are skipped. */
struct deletion_log_row {
	const struct changelog_reader_item *item;
	struct record record;
	struct resource_key names;
};
typedef int (*deletion_log_row_fn)(void *arg,
                                   const struct deletion_log_row *row,
                                   struct err *e);
int deletion_log_each_row(const struct backups_log *l, uint64_t after,
                          const struct keyspace_filter *filter,
                          deletion_log_row_fn take, void *arg, struct err *e)
	MUST_USE;
