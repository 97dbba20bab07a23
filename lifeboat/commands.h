/* commands.h - the command tree of lifeboat. */
#ifndef LIFEBOAT_COMMANDS_H
#define LIFEBOAT_COMMANDS_H

#include "util/cli/cli.h"

extern const struct cli_program commands_program;

#endif
