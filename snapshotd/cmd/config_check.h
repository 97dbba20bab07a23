/* config_check.h - validate the configuration of `run` and `save`.
 *
 * All invalid values are reported together, before any work starts. `lifeboat
 * daemon check` also checks the files and directories, which may appear or
 * disappear while the daemon runs, and contacts etcd and each destination
 * once. */
#ifndef SNAPSHOTD_CONFIG_CHECK_H
#define SNAPSHOTD_CONFIG_CHECK_H

#include "snapshotd/conf/settings.h"

/* The check callback of cli_program; `config` is a struct settings. */
void config_check_config(struct cli *cli, void *config);
/* Finish `lifeboat daemon check` after the values have passed: check etcd and
 * the destinations, and print the next snapshot time and any warnings. Return
 * the exit code. */
int config_check_report(struct settings *s);

#endif
