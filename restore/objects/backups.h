/* backups.h - open the recoverable states of a snapshot directory, a
 * destination or a cluster's hosts, one after another.
 *
 * The states form one history: a timeline, and its recorded ancestors up to
 * their forks (lineage.h).  A revision bump appears as a gap. */
#pragma once

#include "backup/datadir/database.h"
#include "backup/query/etcd_prefix.h"

struct backups {
	/* Set these first.  All are borrowed. */
	struct backup_set *set;
	const char *identity;           /* age identity file, or NULL */
	struct keyspace_filter filter;
	struct etcd_prefix *prefix;     /* or NULL */
	/* Optional: the database for backups_open_newest(), if it stays open
	 * while the others are read.  They may then share its snapshot. */
	struct database *newest;
	const char *timeline_name;      /* NULL: the current timeline */

	const struct timelines_one *timeline;   /* the selected one, or NULL */
};

/* Index the set, and select the timeline.  The listing then changes only in
 * backups_extend(). */
int backups_list(struct backups *b, struct err *e) MUST_USE;
/* List some older files and return 1, unless the listing is complete or has a
 * snapshot before `at_ms` and up to `revision`, of which 0 means any.  That
 * invalidates all entries, chains and open change logs. */
int backups_extend(struct backups *b, int64_t at_ms, uint64_t revision,
                   struct err *e) MUST_USE;
/* Repeat backups_extend() until it returns 0 or fails. */
int backups_reach(struct backups *b, int64_t at_ms, uint64_t revision,
                  struct err *e) MUST_USE;
/* Open the newest recoverable state, then call backups_list(). */
int backups_open_newest(struct backups *b, struct database *d, struct err *e)
	MUST_USE;
/* Close `d`, and open the snapshot `name`, or for NULL the newest state, in it.
 * `revision` is 0 or selects an earlier state. */
int backups_open(struct backups *b, const char *name, uint64_t revision,
                 struct database *d, struct err *e) MUST_USE;
/* Is `en` a usable snapshot of the history? */
bool backups_is_current(const struct backups *b,
                        const struct catalog_entry *en);

/* Find an intact change log of the history with the changes of
 * `revision`.  Returns 1, or 0 if there is none.  Damage is reported on
 * standard error, and invalidates all pointers to chains. */
int backups_find_file(struct backups *b, uint64_t revision,
                      struct changelog_reader_input *out, struct err *e)
	MUST_USE;
/* Return the first fork revision from `revision` on, or UINT64_MAX.  A file's
 * changes after that are not part of the history. */
uint64_t backups_next_fork(const struct backups *b, uint64_t revision);
/* Warn if `revision` is on an ancestor that continued after the fork. */
void backups_warn_of_fork(const struct backups *b, uint64_t revision);

struct backups_log_end {
	uint64_t last;                  /* a revision; 0: there is none */
	int64_t until_ms;
	int64_t stopped_ms;             /* later, if changes were discarded */
};
/* Find the recoverable change log that ends last before `revision`. */
struct backups_log_end backups_previous_log(const struct backups *b,
                                            uint64_t revision);
/* Return the oldest revision that can be recovered through the chains that
 * contain `revision`, or UINT64_MAX. */
uint64_t backups_earliest(const struct backups *b, uint64_t revision);

struct backups_state {
	const char *name;               /* NULL: the end of a change log */
	uint64_t revision;              /* 0: there is none */
	int64_t time_ms;
};
/* Find the last snapshot before `revision`. */
struct backups_state backups_snapshot_before(const struct backups *b,
                                             uint64_t revision);
/* Likewise, but prefer a change log that ends later. */
struct backups_state backups_state_before(const struct backups *b,
                                          uint64_t revision);
int backups_open_state(struct backups *b, struct backups_state s,
                       struct database *d, struct err *e) MUST_USE;
