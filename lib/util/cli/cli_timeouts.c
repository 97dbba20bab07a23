/* cli_timeouts.c - the --timeout-factor option of commands that use hosts. */
#include "util/cli/cli_timeouts.h"

#include "util/base/progress.h"

static void print_report(const char *line)
{
	progress_clear_line();
	(void)fprintf(stderr, "%s\n", line);
	progress_resume();
}

void cli_timeouts_apply(const struct cli *cli)
{
	const char *factor = cli_typed(cli, CLI_TIMEOUTS);
	const bool is_silent = cli_first_typed(cli, "quiet json") != NULL;

	wait_set_reporter(is_silent ? NULL : print_report);
	wait_postpone_report();
	/* The parser has checked the value. */
	wait_set_factor(factor ? (unsigned)strtoul(factor, NULL, 10) : 0);
}

bool cli_timeouts_helps(const struct cli *cli, const struct err *e)
{
	return e->kind == ERR_REMOTE && wait_timed_out() &&
	       cli_own_option(cli, CLI_TIMEOUTS) != NULL;
}
