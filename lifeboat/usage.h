/* usage.h - checks of lifeboat's command line that precede the choice of data.
 * The earlier program names do not have them. */
#ifndef LIFEBOAT_USAGE_H
#define LIFEBOAT_USAGE_H

#include "util/cli/cli.h"

/* Check --config and --print-config, for every command. */
int usage_config(const struct cli *cli, struct err *e) MUST_USE;
/* The `check` of 'snapshot save' and 'snapshot list'. */
int usage_save(const struct cli *cli, struct err *e) MUST_USE;
int usage_list(const struct cli *cli, struct err *e) MUST_USE;

#endif
