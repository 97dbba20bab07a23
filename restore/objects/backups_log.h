/* backups_log.h - search the change log of a history, from its end.
 *
 * Each step reads one file, so the caller stops as soon as it has its answer.
 * The files come newest first, and the rows of each file oldest first. */
#pragma once

#include "backup/changelog/changelog_scan.h"
#include "restore/objects/backups.h"

/* The log lacks the revisions from `after` + 1 to `last`. */
struct backups_log_gap {
	uint64_t after, last;
	int64_t from_ms, until_ms;
};

struct backups_log {
	struct backups *backups;
	struct changelog_scan scan;
	uint64_t after, newest;         /* the revisions that were searched */
	int64_t since_ms, until_ms;     /* their period */
	bool exhausted;                 /* there is no older log */
	struct backups_log_gap *gaps;   /* the newest first */
	size_t n_gaps, gaps_room;
};

/* Start at the revision `newest`, or for 0 at the end of the log.  `b` must be
 * listed, and outlive `l`.  See struct changelog_scan for `filter`. */
void backups_log_open(struct backups_log *l, struct backups *b, uint64_t newest,
                      struct keyspace_filter filter);
/* Pass one file's rows up to `l->after` to `take`, and move `l->after` to the
 * file's start.  Returns 1, or 0 at a gap or at the start of the log. */
int backups_log_previous(struct backups_log *l, changelog_scan_fn take,
                         void *arg, struct err *e) MUST_USE;
/* Record the gap and continue before it, or else set `l->exhausted`.  With
 * `gives_up`, all older logs count as missing. */
int backups_log_skip_gap(struct backups_log *l, bool gives_up, struct err *e)
	MUST_USE;
/* Pass the rows after the revision `after` to `take` in order, and skip the
 * recorded gaps. */
int backups_log_forward(const struct backups_log *l, uint64_t after,
                        struct keyspace_filter filter, changelog_scan_fn take,
                        void *arg, struct err *e) MUST_USE;
/* Return the revision of the last snapshot before `revision` that was taken by
 * `time_ms`, or 0. */
uint64_t backups_log_base(const struct backups *b, uint64_t revision,
                          int64_t time_ms);
/* This also accepts a zeroed struct. */
void backups_log_close(struct backups_log *l);
