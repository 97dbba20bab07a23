/* interrupt_scope.c - replace the signal handlers temporarily. */
#include "util/process/interrupt_scope.h"

void interrupt_scope_begin(struct interrupt_scope *s,
                           const volatile sig_atomic_t *stop)
{
	(void)sigaction(SIGINT, NULL, &s->on_int);
	(void)sigaction(SIGTERM, NULL, &s->on_term);
	if (stop == interrupt_flag())
		(void)interrupt_by_signal();
}

int interrupt_scope_end(const struct interrupt_scope *s, int rc, struct err *e)
{
	(void)sigaction(SIGINT, &s->on_int, NULL);
	(void)sigaction(SIGTERM, &s->on_term, NULL);
	return interrupt_check(e) < 0 ? -1 : rc;
}
