/* cli_line.h - splits a command line into command, options and arguments. */
#ifndef CLI_CLI_LINE_H
#define CLI_CLI_LINE_H

#include "util/cli/cli.h"

/* Store the options in `config` and the rest in `cli`. */
int cli_line_parse(struct cli *cli, void *config, int argc, char **argv,
                   struct err *e) MUST_USE;
/* Check that there is a command, and that it accepts what was given. */
int cli_line_check(const struct cli *cli, struct err *e) MUST_USE;

/* An advisor explains an unknown command ("snapshot status"), an unknown option
 * ("--snapshot") or a surplus argument that the user may know from another
 * tool. It adds a hint to `e` and returns true, or returns false. */
enum cli_unknown { CLI_UNKNOWN_COMMAND, CLI_UNKNOWN_OPTION, CLI_UNKNOWN_ARG };
typedef _Bool (*cli_advisor)(const struct cli *cli, enum cli_unknown what,
                             const char *text, struct err *e);
/* Set the advisor for all programs of this process. */
void cli_line_set_advisor(cli_advisor advisor);

#endif
