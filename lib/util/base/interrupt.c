/* interrupt.c - handlers for SIGINT and SIGTERM. */
#include "util/base/interrupt.h"

#define MESSAGE "stopped by a signal"

static volatile sig_atomic_t flag;
static char exit_message[80];

static void on_signal(int number)
{
	flag = number;
}

volatile sig_atomic_t *interrupt_by_signal(void)
{
	(void)signal(SIGINT, on_signal);
	(void)signal(SIGTERM, on_signal);
	return &flag;
}

const volatile sig_atomic_t *interrupt_flag(void)
{
	return &flag;
}

int interrupt_check(struct err *e)
{
	return flag == 0 ? 0 : err_set(e, ERR_STOPPED, MESSAGE);
}

void interrupt_end(void)
{
	if (flag == 0)
		return;
	(void)signal(flag, SIG_DFL);
	(void)raise(flag);
}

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

/* The raised signal is blocked until this handler returns. */
static void on_fatal_signal(int number)
{
	(void)!write(STDERR_FILENO, exit_message, strlen(exit_message));
	(void)signal(number, SIG_DFL);
	(void)raise(number);
}

static void report_if_default(int number)
{
	struct sigaction current;

	if (sigaction(number, NULL, &current) == 0 &&
	    current.sa_handler == SIG_DFL)
		(void)signal(number, on_fatal_signal);
}

void interrupt_report(const char *program)
{
	/* A terminal has echoed "^C", so start a new line. */
	(void)snprintf(exit_message, sizeof(exit_message),
	               "%s%.40s: " MESSAGE "\n",
	               isatty(STDERR_FILENO) ? "\n" : "", program);
	report_if_default(SIGINT);
	report_if_default(SIGTERM);
}
