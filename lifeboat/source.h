/* source.h - resolves the SNAPSHOT argument in the same way for all commands.
 *
 * A path, a URL and "DESTINATION:NAME" are used as given (see locator.h). A
 * bare name is looked up in --destination, in --dir, or on the hosts of
 * --cluster; without these options, in the snapshot directory. */
#ifndef LIFEBOAT_SOURCE_H
#define LIFEBOAT_SOURCE_H

#include <limits.h>

#include "lifeboat/invocation.h"

#define SOURCE_CLUSTER "cluster.yml"    /* in the current directory */

struct source {
	char text[PATH_MAX];    /* the argument for the backend */
	int fd;                 /* a download from the hosts, or -1 */
};
#define SOURCE_INIT { .fd = -1 }

/* What a command needs from its snapshot. */
enum source_need {
	SOURCE_FILE,            /* the file alone, without the change log */
	SOURCE_NEWEST,          /* "latest" includes the change log */
	/* As SOURCE_NEWEST, and --at, --revision and --timeline apply. */
	SOURCE_AT_TIME,
	/* As SOURCE_NEWEST, and --until and --to-revision apply. */
	SOURCE_TO_TIME,
};

/* Is `arg` a bare name for which no option selects a directory or a
 * destination?  Commands that work on a cluster look for it on the hosts. */
_Bool source_is_on_hosts(const struct invocation *inv, const char *arg);
/* Combine `arg` with --destination or --dir. */
int source_locate(struct source *out, const struct invocation *inv,
                  const char *arg, struct err *e) MUST_USE;
/* Like source_locate(), but with --cluster a bare name is downloaded from the
 * hosts.  Call source_close() afterwards, even on failure. */
int source_open(struct source *out, struct invocation *inv, const char *arg,
                enum source_need need, struct err *e) MUST_USE;
void source_close(struct source *s);

/* Reduce all arguments to bare names, and set --dir or --destination to the
 * location that they share.  It is an error if their locations differ. */
int source_select_store(struct invocation *inv, struct err *e) MUST_USE;
/* If `text` is a form of "latest", report on standard error that it means the
 * newest snapshot file here. */
void source_note_latest(const struct invocation *inv, const char *text);

#endif
