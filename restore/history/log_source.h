/* log_source.h - the store whose change log `log` reads. */
#ifndef RESTORE_LOG_SOURCE_H
#define RESTORE_LOG_SOURCE_H

#include <limits.h>

#include "backup/snapshot/catalog.h"

struct log_source {
	const char *label;              /* for messages */
	struct store *store;
	const struct catalog *snapshots;
	/* Prefix this to a snapshot's name to open it (locator.h).  It is empty
	 * if the caller has supplied the store. */
	char location[PATH_MAX];
	struct catalog listing;         /* owns `snapshots`, unless supplied */
};

/* Open a local or remote directory, "DESTINATION:", or the store of a snapshot.
 * Call log_source_close() even on failure. */
int log_source_open(struct log_source *s, const char *text,
                    struct err *e) MUST_USE;
/* List the snapshots again. */
int log_source_refresh(struct log_source *s, struct err *e) MUST_USE;
void log_source_close(struct log_source *s);

#endif
