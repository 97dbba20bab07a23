/* data_dir_steps.h - the printed commands that replace a data directory. */
#pragma once

#include "backup/datadir/data_dir.h"

/* Append a command, without a newline, that moves the contents of `dir` to a
 * new directory next to it.  `dir` is absolute and has no final slash. */
void data_dir_steps_move_aside(const char *dir, struct buf *out);
/* Append the steps that restore `file` on members whose names are unknown. */
void data_dir_steps_restore(const char *file, struct buf *out);
/* Append the steps that undo the restore `o`. */
void data_dir_steps_undo(const struct data_dir_options *o, struct buf *out);
