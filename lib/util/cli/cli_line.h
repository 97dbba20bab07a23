/* cli_line.h - splits a command line into command, options and arguments. */
#pragma once

#include "util/cli/cli.h"

/* Fill in the command, the options and the arguments of `cli`. */
int cli_line_parse(struct cli *cli, int argc, char **argv,
                   struct err *e) MUST_USE;
/* Choose the command's target, and check that it accepts what was given. */
int cli_line_check(struct cli *cli, struct err *e) MUST_USE;
