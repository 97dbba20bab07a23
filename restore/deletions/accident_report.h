/* accident_report.h - explain on standard error what is uncertain about the
 * chosen accident, and which related deletions `undelete` does not undo. */
#pragma once

#include "restore/deletions/accident_state.h"

/* Say which part of the history or of the range was not searched. */
void accident_report_unsearched(const struct accident_search *a);
/* Warn about gaps, unknown times, and objects with several versions to choose
 * from.  Later gaps matter only if the objects `may_exist` then. */
void accident_report_doubts(const struct accident_search *a,
                            struct deleted_objects *m, bool may_exist);
/* The change log lacks the deletion of the namespace `m->pick.space`, which was
 * created at revision `created`.  Say that its contents may have been deleted
 * before the state `m->d`. */
int accident_report_unlogged(struct deleted_objects *m, uint64_t created,
                             struct err *e) MUST_USE;
/* Once the objects are chosen, name the rest of the accident, with the command
 * that restores it.  For a deleted namespace, do the same for its neighbours,
 * and for the separate deletions of objects that refer to it. */
int accident_report_others(const struct accident_state *a,
                           struct deleted_objects *m, struct err *e) MUST_USE;
