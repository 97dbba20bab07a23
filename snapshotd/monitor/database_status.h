/* database_status.h - how close etcd's database is to its quota. */
#ifndef SNAPSHOTD_DATABASE_STATUS_H
#define SNAPSHOTD_DATABASE_STATUS_H

#include "backup/query/db_usage.h"

enum { DATABASE_STATUS_TEXT = 800 };

struct database_status {
	_Bool known;                    /* the next three fields are valid */
	_Bool no_space;                 /* the NOSPACE alarm is raised */
	uint64_t size, quota;           /* bytes; quota 0: unknown */
	/* What fills the database, and the monotonic time at which that was
	 * read.  Both are set only while database_status_warns(). */
	struct db_usage usage;
	int64_t usage_ms;
	char why[160];                  /* why the size or usage is unknown */
};

/* Is the database full, or nearly so? */
_Bool database_status_warns(const struct database_status *s);
void database_status_set_error(struct database_status *s, const struct err *e);
/* Describe the status in one line, with the remedy, and return `out`. */
const char *database_status_format(const struct database_status *s,
                                   char out[DATABASE_STATUS_TEXT]);

#endif
