/* burst_list.h - `undelete --list`: show the recent bursts of deletions. */
#ifndef RESTORE_BURST_LIST_H
#define RESTORE_BURST_LIST_H

#include "restore/objects/object_export.h"
#include "restore/objects/query_args.h"

/* Print the bursts in the backups of `q` to standard output, newest first.  No
 * snapshot is read.  ERR_MISSING if there is no change log. */
int burst_list_print(const struct query_args *q, struct object_export *reader,
                     struct err *e) MUST_USE;

#endif
