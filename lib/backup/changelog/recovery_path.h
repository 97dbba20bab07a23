/* recovery_path.h - search for the files that reach a point in time.
 *
 * The change logs of a path are verified, and those that fail are replaced by
 * others (recovery_faults.h).  Its snapshot is not read: if that fails, the
 * caller excludes it and searches again. */
#pragma once

#include "backup/changelog/recovery_clock.h"

enum { RECOVERY_PATH_PARTS = 16 };

struct recovery_path {
	const struct timelines_one *timeline;   /* NULL: there is none */
	/* The snapshot.  NULL if there is none, or the request set `from`. */
	const struct catalog_entry *base;
	/* The changes to replay, oldest first.  There are several parts if one
	 * node's log fills a gap in another's. */
	struct recovery_path_part {
		const struct changelog_index_chain *chain;
		uint64_t after, last;
	} parts[RECOVERY_PATH_PARTS];
	size_t count;
	/* Unless this is set, the target cannot be reached.  Without parts, it
	 * is the snapshot's revision or an earlier one. */
	bool found;
	struct changelog_index_point point;
	struct recovery_clock clock;    /* for a request by time */
	/* For the newest state: why a later one may exist but is out of reach.
	 * The path then leads to an earlier state than was requested. */
	struct err incomplete;
};
#define RECOVERY_PATH_INIT { .point = CHANGELOG_INDEX_POINT_INIT }

/* Replace `path` with the best one that is left.  Fails as timeline_select()
 * and recovery_clock_choose() do.  Always call recovery_path_clear(). */
int recovery_path_find(struct recovery_points *m,
                       const struct recovery_points_request *w,
                       struct recovery_path *path, struct err *e) MUST_USE;
/* Open the change logs of all parts.  The caller frees the array, even on
 * failure. */
int recovery_path_open(struct recovery_points *m,
                       const struct recovery_path *path,
                       struct changelog_reader_input **out, size_t *out_n,
                       struct err *e) MUST_USE;
/* The chain of the last part, or NULL. */
const struct changelog_index_chain *
recovery_path_end(const struct recovery_path *path);
void recovery_path_clear(struct recovery_path *path);
