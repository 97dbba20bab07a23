/* backlog.h - can etcd serve the missed revisions through a watch without
 * blocking its clients?
 *
 * For a watch that starts in the past, etcd (syncWatchers in its
 * watchable_store.go) copies the entire remaining history into memory while it
 * holds the lock that every write needs.  It sends 1000 revisions, and repeats
 * this 100 ms later.  The size of the backlog therefore determines how long
 * writers wait and how much memory etcd needs, and the number of revisions how
 * often this happens.  docs/reference/benchmarks.md has the measurements behind
 * the limits.
 *
 * etcd does not report the size of its history, so it is estimated from the
 * growth of the database since the change log was last up to date. */
#pragma once

#include "backup/changelog/changelog_reader.h"
#include "util/files/lock.h"

enum { BACKLOG_MAX_REVISIONS = 5000, BACKLOG_MAX_BYTES = 16 << 20 };

struct backlog {
	/* The last file of the change log. */
	const struct changelog_reader_extent *log;
	uint64_t revision;                      /* etcd's current revision */
	uint64_t in_use;                        /* database bytes in use now */
	/* `in_use` when the change log was last up to date; 0 if unknown. */
	uint64_t baseline;
};

bool backlog_is_small(const struct backlog *b);

/* The baseline database size survives restarts in the change log's lock file.
 * Load it before taking the lock, which empties the file. Both calls ignore
 * errors: without a baseline the estimate is merely higher. */
uint64_t backlog_load_baseline(int dir);
void backlog_save_baseline(const struct lock *l, uint64_t in_use);
