/* cli_help.h - generates the --help pages from a program's table. */
#ifndef CLI_CLI_HELP_H
#define CLI_CLI_HELP_H

#include "util/base/buf.h"
#include "util/cli/cli.h"

void cli_help_program(const struct cli_program *p, struct buf *b);
/* The page for all commands whose first word is `group`. */
void cli_help_group(const struct cli_program *p, const char *group,
                    struct buf *b);
void cli_help_command(const struct cli_program *p, const struct cli_cmd *c,
                      struct buf *b);

/* The parts below are shared with the man page and the Markdown reference. */

/* Append the description of a command, in sentences. */
void cli_help_about(const struct cli_cmd *c, struct buf *b);
/* Append the description of an option, with its choices, in sentences. */
void cli_help_option(const struct cli_opt *o, struct buf *b);
/* Return an option table entry that documents --print-config. It is listed for
 * the commands that read a key of the configuration file. */
struct cli_opt cli_help_print_config(const struct cli_program *p);
/* Append the meaning of an exit code; return false if it is not used. */
enum { CLI_HELP_EXIT_MAX = 15 };
_Bool cli_help_exit(int code, struct buf *b);
/* Is `o` the first option in the table with its name? */
_Bool cli_help_is_first(const struct cli_program *p, const struct cli_opt *o);

#endif
