/* namespace_filter.h - read only the namespaces that an accident affects.
 *
 * Without -n, a query keeps the whole database, twice.  A first search shows
 * which namespaces an ID, a range of revisions or a deleted CRD needs. */
#pragma once

#include "restore/deletions/accident_search.h"

struct namespace_filter {
	struct keyspace_filter inner;   /* unset if nothing is left out */
	const char *definition;
	struct tally spaces;            /* "" is not among them */
};

/* Narrow the filter of the backups if the result of `s` allows it.  `f` starts
 * zeroed, and must outlive them. */
int namespace_filter_install(struct namespace_filter *f,
                             struct accident_search *s, struct err *e) MUST_USE;
/* Fail with ERR_REFUSED if `v` has an object of the CRD in a namespace that was
 * left out, because the objects that it owned would be missing. */
int namespace_filter_check(const struct namespace_filter *f,
                           const struct keyspace *v, struct err *e) MUST_USE;
void namespace_filter_close(struct namespace_filter *f);
