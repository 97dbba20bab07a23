/* interrupt.h - graceful handling of SIGINT and SIGTERM. */
#pragma once

#include "util/base/err.h"

/* Make SIGINT and SIGTERM store their number in the returned flag instead of
 * terminating the process. A caller that must continue anyway resets it to
 * 0. */
volatile sig_atomic_t *interrupt_by_signal(void);
/* Return the same flag without installing the handlers. */
const volatile sig_atomic_t *interrupt_flag(void);
/* Fail with ERR_STOPPED if the flag is set. */
int interrupt_check(struct err *e) MUST_USE;
/* Terminate the process with the signal that was caught, so that a calling
 * shell also aborts its loop. Call it after cleaning up. Returns if no signal
 * was caught. */
void interrupt_end(void);

/* Catches the signals during one operation that has to clean up, in a command
 * that they otherwise terminate. */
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

/* For programs that need no cleanup: print a message in the name of `program`
 * before SIGINT or SIGTERM terminates it. Ignored signals stay ignored. */
void interrupt_report(const char *program);
