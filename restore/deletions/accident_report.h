/* accident_report.h - explain on standard error what is uncertain about a burst
 * of deletions, and which deletions `undelete` does not undo. */
#ifndef RESTORE_ACCIDENT_REPORT_H
#define RESTORE_ACCIDENT_REPORT_H

#include "restore/deletions/accident.h"
#include "restore/objects/query_args.h"

/* Warn about gaps, unknown times, and objects with several versions to choose
 * from.  Gaps after the burst matter only if its objects `may_exist` then. */
void accident_report_doubts(const struct accident *a, struct deleted_objects *m,
                            bool may_exist);
/* The change log lacks the deletion of the namespace `m->pick.space`, which was
 * created at revision `created`.  Say that its contents may have been deleted
 * before the state `m->d`. */
int accident_report_unlogged(struct deleted_objects *m, uint64_t created,
                             struct err *e) MUST_USE;
/* Once the objects are chosen, name the others that are missing since the burst
 * or the previous one, with the commands that restore them.  A previous burst
 * that begins at the revision `known` is left out. */
int accident_report_others(struct accident *a, struct deleted_objects *m,
                           const struct query_args *q, uint64_t known,
                           struct err *e) MUST_USE;

#endif
