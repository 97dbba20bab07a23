/* rescue_histories.h - let the user choose among the histories of a rescue. */
#ifndef RESTORE_RESCUE_HISTORIES_H
#define RESTORE_RESCUE_HISTORIES_H

#include "backup/rescue/rescue.h"
#include "restore/conf/settings.h"

/* Print each history with the command that rescues it, and add a hint to the
 * refusal in `e`.  `arguments` are the sources as the user has named them, in
 * the order of rescue_history.has_argument.  Returns -1. */
int rescue_histories_fail(const struct settings *s,
                          const struct rescue_report *r, char *const *arguments,
                          size_t count, struct err *e);

#endif
