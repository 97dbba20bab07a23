/* accident.h - the burst of deletions that `undelete` undoes, and the state
 * that has the deleted objects. */
#ifndef RESTORE_ACCIDENT_H
#define RESTORE_ACCIDENT_H

#include "restore/deletions/last_versions.h"

struct accident {
	struct deletion_log log;        /* open it first */
	struct burst_scope scope;
	struct burst burst, surroundings;
	uint64_t from_revision;         /* 0, unless the user chose a range */
	struct last_versions versions;
};

/* Each of these functions sets `a->burst`, whose `first` is 0 if the change log
 * has no such burst. */

/* Find the last burst in which the scope's container was deleted or, in a
 * namespace, an object that `pick` selects. */
int accident_find(struct accident *a, const struct selector *pick,
                  struct err *e) MUST_USE;
/* Find the burst that includes `revision`. */
int accident_find_at(struct accident *a, uint64_t revision, struct err *e)
	MUST_USE;
int accident_find_range(struct accident *a, uint64_t first, uint64_t last,
                        struct err *e) MUST_USE;

/* Open a state before the burst as `m->d`.  Returns 1, or 0 if none can be
 * recovered.  If the start of the burst is outside the recovery window, the
 * burst is shortened with a warning. */
int accident_open(struct accident *a, struct deleted_objects *m, struct err *e)
	MUST_USE;
/* Then give the objects their last versions, and exclude those that were
 * deleted at another time from the selection. */
int accident_select(struct accident *a, struct deleted_objects *m,
                    struct err *e) MUST_USE;
/* Undo that.  `m->d` is closed. */
void accident_deselect(struct accident *a, struct deleted_objects *m);
/* Fail with ERR_REFUSED if a snapshot that the change log does not cover has a
 * newer version of a missing object than `m->d`. */
int accident_check_snapshots(struct accident *a, struct deleted_objects *m,
                             struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if the cluster lacks an object that the newest backup
 * has in a newer version than `m->d`. */
int accident_check_live(const struct accident *a, struct deleted_objects *m,
                        struct err *e) MUST_USE;
void accident_close(struct accident *a);

#endif
