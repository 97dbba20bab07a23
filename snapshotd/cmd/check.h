/* check.h - validate the configuration of `run` and `save`.
 *
 * All invalid values are reported together, before any work starts. `lifeboat
 * daemon check` also checks the files and directories, which may appear or
 * disappear while the daemon runs, and contacts etcd and each destination
 * once. */
#ifndef SNAPSHOTD_CHECK_H
#define SNAPSHOTD_CHECK_H

#include "snapshotd/conf/settings.h"

/* The `finish` function of the schema; `config` is a struct settings. */
void check_settings(struct cli *cli, void *config);

#endif
