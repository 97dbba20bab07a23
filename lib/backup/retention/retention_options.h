/* retention_options.h - option rows for the retention rules of the snapshot
 * directory and of each destination. */
#pragma once

#include "backup/retention/retention.h"
#include "util/cli/cli.h"

/* Turn an entry of RETENTION_RULES into an option.  A plain duration, as in
 * "retention: 7d", sets the age rule. */
#define RETENTION_OPTION(kind, option, at, preset, key, text) \
	{ .name = option, .type = RETENTION_TYPE_##kind, .offset = at, \
	  .dflt = preset, .arg = RETENTION_ARG_##kind, .help = text, \
	  .yaml = "retention." key, \
	  .max = RETENTION_MAX_##kind, \
	  .shorthand = RETENTION_TYPE_##kind == CLI_SPAN },
#define RETENTION_AT_LEAST(option, at) \
	{ .name = option, .type = CLI_COUNT, .offset = at, .dflt = "3", \
	  .arg = "N", \
	  .help = "always keep at least this many verified snapshots", \
	  .yaml = "retention.at_least", .min = 1, \
	  .max = RETENTION_MAX_COUNT }

#define RETENTION_TYPE_COUNT CLI_COUNT
#define RETENTION_ARG_COUNT "N"
#define RETENTION_MAX_COUNT 1000000
#define RETENTION_TYPE_PERIOD CLI_COUNT
#define RETENTION_ARG_PERIOD RETENTION_ARG_COUNT
#define RETENTION_MAX_PERIOD RETENTION_MAX_COUNT
#define RETENTION_TYPE_SPAN CLI_SPAN
#define RETENTION_ARG_SPAN "TIME"
#define RETENTION_MAX_SPAN 0
