/* interrupt_scope.h - catch SIGINT and SIGTERM during one operation that has to
 * clean up, in a command that these signals otherwise terminate. */
#pragma once

#include "util/base/interrupt.h"

struct interrupt_scope {
	struct sigaction on_int, on_term;
};

/* `stop` is the flag that the operation polls.  The handlers change only if it
 * is interrupt_flag(). */
void interrupt_scope_begin(struct interrupt_scope *s,
                           const volatile sig_atomic_t *stop);
/* Restore the handlers.  Returns `rc`, or fails with ERR_STOPPED. */
int interrupt_scope_end(const struct interrupt_scope *s, int rc,
                        struct err *e) MUST_USE;
