/* cli_markdown.h - generates reference pages from a program's table. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

/* Both append sections only; the caller supplies the page's title. */

/* Describe the commands, their options, the aliases and the exit codes. */
void cli_markdown_commands(const struct cli_program *p, struct buf *b);
/* Describe the keys of the configuration file and their aliases. */
void cli_markdown_config(const struct cli_program *p, struct buf *b);
