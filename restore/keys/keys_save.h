/* keys_save.h - keep the live values that a plan would destroy. */
#ifndef RESTORE_KEYS_SAVE_H
#define RESTORE_KEYS_SAVE_H

#include "restore/keys/keys_plan.h"

enum { KEYS_SAVE_NAME = 96 };

/* Write each value that the plan overwrites or deletes, and that the newest
 * backup lacks, to a new file with mode 0600 in the current directory.  Each
 * line is a JSON object.  `out_name` is "" if there is no such value. */
int keys_save_unrecorded(const struct keys_plan *p,
                         char out_name[KEYS_SAVE_NAME], struct err *e) MUST_USE;

#endif
