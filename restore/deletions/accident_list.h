/* accident_list.h - show accidents, one in each row. */
#pragma once

#include "restore/deletions/accident_choice.h"
#include "restore/objects/backups_log.h"

enum { ACCIDENT_LIST_MAX = 20 };        /* rows, unless --since is given */

void accident_list_row(FILE *out, const struct accident *one, bool is_first);
/* Return the newest accident for which the list has no room, or NULL. */
const struct accident *accident_list_end(const struct accident_choice *c);
/* `undelete --list`: print the accidents since `since_ms` to standard output.
 * `log` has the gaps, and `command` is `undelete` with the user's options. */
int accident_list_print(const struct accident_choice *c,
                        const struct backups_log *log, int64_t since_ms,
                        const struct buf *command, struct err *e) MUST_USE;
