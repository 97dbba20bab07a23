/* last_versions.h - give each object its last version from before its own
 * deletion began.
 *
 * No single revision has these versions, because objects are created and
 * changed while others are already being deleted. */
#pragma once

#include "restore/deletions/deletion_log.h"
#include "restore/objects/deleted_objects.h"

struct last_versions {
	/* Set these first.  The log is borrowed. */
	struct deletion_log *log;
	uint64_t first, until;          /* the revisions of the accident */

	struct spill_arena records;     /* the view points into them */
};

/* `m->d` is a state before the accident, and `m->now.d` the newest state.
 * Replace the view of `m->d`.  A chosen object keeps its deleted version, even
 * if it was recreated.  `v` must outlive the view. */
int last_versions_apply(struct last_versions *v, struct deleted_objects *m,
                        struct err *e) MUST_USE;
void last_versions_close(struct last_versions *v);
