/* burst_filter.h - read only the namespaces that a burst of deletions affects.
 *
 * Without -n, a query keeps the whole database, twice.  The change log shows
 * beforehand which namespaces a range of revisions or a deleted CRD needs. */
#ifndef RESTORE_BURST_FILTER_H
#define RESTORE_BURST_FILTER_H

#include "backup/query/tally.h"
#include "restore/conf/undo_flags.h"
#include "restore/deletions/burst.h"

struct burst_filter {
	struct keyspace_filter inner;   /* unset if nothing is left out */
	const char *definition;
	struct tally spaces;
};

/* Narrow `b->filter` if the change log allows it.  `f` starts zeroed, and must
 * outlive `b`. */
int burst_filter_install(struct burst_filter *f, struct backups *b,
                         struct object_export *reader,
                         const struct burst_scope *scope,
                         const struct undo_flags *s, struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if `v` has an object of the CRD in a namespace that was
 * left out, because the objects that it owned would be missing. */
int burst_filter_check(const struct burst_filter *f, const struct keyspace *v,
                       struct err *e) MUST_USE;
void burst_filter_close(struct burst_filter *f);

#endif
