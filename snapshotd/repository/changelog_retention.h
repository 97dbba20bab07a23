/* changelog_retention.h - the retention policy for change log files. */
#pragma once

#include "snapshotd/repository/prune_plan.h"

/* A change log file covers at most this time. */
enum { CHANGELOG_RETENTION_FILE_S = 3600 };

/* Return the Unix time before which change log files can be deleted while the
 * last `keep_s` seconds stay recoverable. A replay starts from a snapshot, so
 * this depends on the snapshots that `plan` keeps. A snapshot more than `gap_s`
 * before the window is kept for another reason, and needs no change log, unless
 * an outage followed it. If `keep_s` is 0, files are deleted together with
 * their snapshots. */
int64_t changelog_retention_end(const struct prune_plan *plan, int64_t now,
                                int64_t keep_s, int64_t gap_s);

/* Get that time for this node's timeline in the store that `plan` was made for.
 * No node has pruned a file that reaches beyond it.  INT64_MIN: keep all. */
int changelog_retention_own_end(const struct settings *s,
                                const struct prune_plan *plan, int64_t *out,
                                struct err *e) MUST_USE;
/* Delete the expired change logs in the store that `plan` was made for. Each
 * timeline keeps the logs after its last snapshot, and those of another cluster
 * or of a lost one are never deleted. Continues after an error, and returns the
 * first. */
int changelog_retention_remove(const struct settings *s, struct store *store,
                               const struct prune_plan *plan,
                               uint64_t *out_removed, struct err *e) MUST_USE;
