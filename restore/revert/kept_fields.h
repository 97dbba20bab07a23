/* kept_fields.h - the fields that keep their live value in a reverted object,
 * because the old value would destroy data or is no longer valid. */
#ifndef RESTORE_KEPT_FIELDS_H
#define RESTORE_KEPT_FIELDS_H

#include "restore/revert/revert_plan.h"

/* Edit `before` so that these fields do not differ from `after`.  Both are
 * results of revert_merge_content().  Each change that is thereby not undone
 * gets a note in `s`, whose notes must be empty, and counts as withheld. */
int kept_fields_exclude(struct revert_step *s, struct json *before,
                        const struct json *after, struct err *e) MUST_USE;

#endif
