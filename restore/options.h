/* options.h - the options of the restore and inspection commands. */
#ifndef RESTORE_OPTIONS_H
#define RESTORE_OPTIONS_H

#include "util/cli/cli.h"

extern const struct cli_schema restore_schema;

#endif
