/* cli_help.h - generates the --help pages, the other documentation and the
 * completion scripts from a program's table. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

void cli_help_program(const struct cli_program *p, struct buf *b);
/* The page for all commands whose first word is `group`. */
void cli_help_group(const struct cli_program *p, const char *group,
                    struct buf *b);
void cli_help_command(const struct cli_program *p, const struct cli_cmd *c,
                      struct buf *b);

/* The man page is in roff. */
void cli_man_page(const struct cli_program *p, struct buf *b);

/* These describe the commands and the configuration file, including former
 * names.  They append sections only; the caller supplies the page's title. */
void cli_markdown_commands(const struct cli_program *p, struct buf *b);
void cli_markdown_config(const struct cli_program *p, struct buf *b);

void cli_completion_bash(const struct cli_program *p, struct buf *b);
void cli_completion_zsh(const struct cli_program *p, struct buf *b);
void cli_completion_fish(const struct cli_program *p, struct buf *b);

/* The parts below are shared by all generators. */

/* Append the description of a command, in sentences. */
void cli_help_about(const struct cli_cmd *c, struct buf *b);
/* Append the description of an option, with its choices, in sentences. */
void cli_help_option(const struct cli_opt *o, struct buf *b);
/* List the documented options of `c`, or for NULL the distinct ones of all
 * commands.  The list ends with a NULL name. */
void cli_help_options(const struct cli_program *p, const struct cli_cmd *c,
                      struct cli_opt out[CLI_OPTIONS_MAX]);
/* Does such a list have an option that is documented like `o`? */
bool cli_help_lists(const struct cli_opt *list, const struct cli_opt *o);
/* Return the first option in it with this name, or its end. */
const struct cli_opt *cli_help_first(const struct cli_opt *list,
                                     const char *name);
/* Return the program's configuration file, or NULL. */
const struct cli_file *cli_help_file(const struct cli_program *p);
/* The two strings that follow a command's name in a usage line. */
#define CLI_HELP_ARGS(c) (c)->args ? " " : "", (c)->args ? (c)->args : ""
/* Append the meaning of an exit code; return false if it is not used. */
enum { CLI_HELP_EXIT_MAX = 15 };
bool cli_help_exit(int code, struct buf *b);
