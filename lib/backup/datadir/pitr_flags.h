/* pitr_flags.h - the options that select a point in time. */
#ifndef DATADIR_PITR_FLAGS_H
#define DATADIR_PITR_FLAGS_H

#include "util/cli/cli.h"

/* Rows for a schema.  The arguments are the offsets of the three values. */
#define PITR_FLAGS(time, number, id) \
	{ .name = "at", .similar = "time target-time", .type = CLI_TEXT, \
	  .offset = (time), .arg = "TIME", \
	  .help = "use the change log to recover the data as of this time: " \
	  "14:32, \"2026-12-24 14:32:10\", RFC 3339, or an age such as 10m; " \
	  "'latest' applies the whole log; with two snapshots, it applies " \
	  "to the first" }, \
	{ .name = "revision", .similar = "rev", .type = CLI_COUNT, \
	  .offset = (number), .dflt = "0", .arg = "N", .max = INT64_MAX, \
	  .help = "recover the data as of this etcd revision; 0 is the " \
	  "newest" }, \
	{ .name = "timeline", .type = CLI_TEXT, .offset = (id), .arg = "ID", \
	  .help = "use this timeline, such as the one before a restore; " \
	  "'lifeboat snapshot list' and 'lifeboat log' show the IDs" }

#endif
