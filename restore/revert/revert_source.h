/* revert_source.h - the selected objects in the backups, at the start and at
 * the end of the period that `revert` undoes. */
#pragma once

#include "restore/objects/backups.h"
#include "restore/objects/deleted_objects.h"
#include "restore/objects/query_args.h"
#include "restore/revert/revert_plan.h"

struct revert_source {
	struct query_args *q;           /* located; set it before opening */
	struct deleted_objects m;       /* `m.d` is the start of the period */
	struct object_export reader;
	struct keyspace_filter matches;
	struct backups backups;

	/* The end of the period is either in `changes` or in `end`. */
	bool has_end;
	void *changes;                  /* a tsearch() tree of log rows */
	struct database end;
	bool is_end_open;
};
#define REVERT_SOURCE_INIT { .m = DELETED_OBJECTS_INIT, \
	.reader = OBJECT_EXPORT_INIT, .end = DATABASE_INIT }

/* Read the backups.  The database is read a second time only if the change log
 * does not lead from the start to the end.  Call revert_source_close() even on
 * failure. */
int revert_source_open(struct revert_source *src, struct err *e) MUST_USE;
/* With `has_end`, find the version of `start` at the end of the period.
 * Returns false if it did not exist then. */
bool revert_source_find_end(const struct revert_source *src,
                            const struct record *start, struct record *out);
/* Decode a record in an API version that the cluster serves.  Fails with
 * ERR_REFUSED if that would lose fields.  Free *out with json_free(). */
int revert_source_read(struct revert_source *src, const struct record *r,
                       struct json **out, struct err *e) MUST_USE;
/* Does the location of the backups have a change log? */
bool revert_source_has_log(struct revert_source *src);
/* Set `is_backed_up` in the steps from `first` on whose live version the change
 * log is known to have. */
void revert_source_find_live(struct revert_source *src, struct revert_plan *p,
                             size_t first);
void revert_source_close(struct revert_source *src);
