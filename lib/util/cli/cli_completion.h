/* cli_completion.h - generates completion scripts for bash, zsh and fish. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

void cli_completion_bash(const struct cli_program *p, struct buf *b);
void cli_completion_zsh(const struct cli_program *p, struct buf *b);
void cli_completion_fish(const struct cli_program *p, struct buf *b);
