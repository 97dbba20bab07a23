/* options.h - the options of the backup commands and the daemon. */
#ifndef SNAPSHOTD_OPTIONS_H
#define SNAPSHOTD_OPTIONS_H

#include "util/cli/cli.h"

extern const struct cli_schema snapshotd_schema;
/* The same options, for a command that must not depend on snapshotd.yml. */
extern const struct cli_schema snapshotd_schema_no_file;

#endif
