/* cli_timeouts.h - the --timeout-factor option of commands that use hosts. */
#pragma once

#include "util/base/wait.h"
#include "util/cli/cli.h"

/* The option's row.  cli_main() applies it, and cli_fail() recommends it after
 * a timeout. */
#define CLI_TIMEOUTS "timeout-factor"
#define CLI_TIMEOUTS_ROW(owner) \
	.name = CLI_TIMEOUTS, .alias = "patience", .arg = "N", \
	CLI_FIELD(owner, timeout_factor), .min = 1, .max = WAIT_FACTOR_MAX, \
	.help = "multiply all timeouts by N, for slow machines; overrides " \
	"the value in cluster.yml"

/* Scale all timeouts by the option's value, and report long waits on standard
 * error unless --quiet or --json is given. */
void cli_timeouts_apply(const struct cli *cli);
/* Could a larger --timeout-factor have prevented the failure `e`? */
bool cli_timeouts_helps(const struct cli *cli, const struct err *e);
