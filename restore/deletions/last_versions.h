/* last_versions.h - give each object its last version from before its own
 * deletion began.
 *
 * No single revision has these versions, because objects are created and
 * changed while others are already being deleted. */
#pragma once

#include "restore/deletions/deletion_log.h"
#include "restore/objects/deleted_objects.h"

/* `m->d` is a state before the accident, which spans the revisions `first` to
 * `until`, and `m->now.d` is the newest state.  Replace the view of `m->d`.  A
 * chosen object keeps its deleted version, even if it was recreated.  The view
 * then points into `records`. */
int last_versions_apply(struct deleted_objects *m,
                        const struct deletion_log *log, uint64_t first,
                        uint64_t until, struct spill_arena *records,
                        struct err *e) MUST_USE;
