/* advice.h - hints for commands and options that users know from elsewhere. */
#pragma once

#include "util/cli/cli.h"

/* The `advise` function of lifeboat and of all of its links. */
bool advice_give(const struct cli *cli, enum cli_unknown what,
                 const char *text, struct err *e);
