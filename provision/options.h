/* options.h - the options of the cluster management commands. */
#ifndef PROVISION_OPTIONS_H
#define PROVISION_OPTIONS_H

#include "util/cli/cli.h"

extern const struct cli_schema provision_schema;

#endif
