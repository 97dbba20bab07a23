/* cli_timeouts.c - the --timeout-factor option of commands that use hosts. */
#include "util/cli/cli_timeouts.h"

#include <stdlib.h>

void cli_timeouts_apply(const struct cli *cli)
{
	const char *factor = cli_typed(cli, CLI_TIMEOUTS);

	/* The parser has checked the value. */
	wait_set_factor(factor ? (unsigned)strtoul(factor, NULL, 10) : 0);
}

_Bool cli_timeouts_helps(const struct cli *cli, const struct err *e)
{
	return e->kind == ERR_REMOTE && wait_timed_out() &&
	       cli->handler != NULL &&
	       cli_find_option(cli->program, cli->handler,
	                       CLI_TIMEOUTS) != NULL;
}
