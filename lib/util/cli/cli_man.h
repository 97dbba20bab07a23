/* cli_man.h - generates a man page, in roff, from a program's table. */
#pragma once

#include "util/base/buf.h"
#include "util/cli/cli.h"

void cli_man_page(const struct cli_program *p, struct buf *b);
